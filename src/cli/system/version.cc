// Implements `panal version`.
#include "cli/system/version.h"

#include <cerrno>
#include <cstdio>

#include "base/version.h"
#include "cli/format/inspect.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"
#include "cli/system/commands.h"
#include "client/system.h"
#include "model/api_version.h"

namespace panal::cli {

bool is_called_as_docker() {
  const std::string_view name = program_invocation_short_name;
  return name == "docker" || name == "docker-compose";
}

std::string client_version() { return is_called_as_docker() ? kDockerCliRelease : kVersion; }

std::string version_line() {
  if (!is_called_as_docker()) return "Panal version " + client_version();
  return "Docker version " + client_version() + ", build Panal-" + kVersion;
}

#if defined(__aarch64__)
static constexpr const char* kArchitecture = "arm64";
#else
static constexpr const char* kArchitecture = "amd64";
#endif

// Prints a name and its value. The name is padded to `width` columns, which aligns the values.
static void print_line(const char* indent, const char* name, const std::string& value, int width) {
  std::printf("%s%-*s %s\n", indent, width, name, escape_control_characters(value).c_str());
}

static void print_server(const Json& server) {
  const std::string platform = string_at(server, {"Platform", "Name"});
  std::printf("\nServer:%s\n", platform.empty() ? "" : (" " + escape_control_characters(platform)).c_str());
  for (const auto& component : array_at(server, {"Components"})) {
    std::printf(" %s:\n", escape_control_characters(string_at(component, {"Name"})).c_str());
    const auto detail = [&](const char* name) { return string_at(component, {"Details", name}); };
    print_line("  ", "Version:", string_at(component, {"Version"}), 17);
    // Other components, such as the OCI runtime, are listed with only their version and commit.
    if (string_at(component, {"Name"}) != "Engine") {
      print_line("  ", "GitCommit:", detail("GitCommit"), 17);
      continue;
    }
    print_line("  ",
               "API version:", detail("ApiVersion") + " (minimum version " + detail("MinAPIVersion") + ")",
               17);
    print_line("  ", "Go version:", detail("GoVersion"), 17);
    print_line("  ", "Git commit:", detail("GitCommit"), 17);
    print_line("  ", "Built:", detail("BuildTime"), 17);
    print_line("  ", "OS/Arch:", detail("Os") + "/" + detail("Arch"), 17);
    print_line("  ", "Experimental:", detail("Experimental"), 17);
  }
}

Result<int> show_version(Session& session) {
  const std::string format = session.args.get("format");
  // If the daemon is unreachable, the client's part is still printed, and the error is reported at the end.
  auto server = session.client.system().version();
  const auto api_version = session.client.negotiate_version();
  const std::string context = client::current_context(session.config, session.connection),
                    version = api_version ? *api_version : kDefaultApiVersion;
  const JsonObject client{{"Platform", JsonObject{{"Name", "Panal " + std::string(kVersion)}}},
                          {"Version", client_version()},
                          {"ApiVersion", version},
                          {"DefaultAPIVersion", kDefaultApiVersion},
                          {"GitCommit", ""},
                          {"GoVersion", ""},
                          {"Os", "linux"},
                          {"Arch", kArchitecture},
                          {"BuildTime", ""},
                          {"Context", context}};
  if (!format.empty()) {
    const JsonObject document{{"Client", client}, {"Server", server ? *server : Json()}};
    if (format == "json") {
      std::puts(dump(document).c_str());
    } else {
      const auto parsed = Template::parse("", format, value_functions(/*escape_html=*/false));
      if (!parsed) {
        print_error("template parsing error: " + parsed.error().message);
        // The Docker CLI exits with 64 (EX_USAGE) for an invalid template.
        return 64;
      }
      const auto text = render_inspect_template(*parsed, document, RawFallback::kNo);
      if (!text && server) return fail(text.error());
      // Without a daemon, a template that reads .Server fails; the connection error below explains why.
      std::puts(text.value_or("").c_str());
    }
  } else {
    std::puts("Client: Panal");
    for (const auto& [name, key] : {std::pair{"Version:", "Version"}, {"API version:", "ApiVersion"}})
      print_line(" ", name, str(client.at(key)), 18);
    print_line(" ", "OS/Arch:", std::string("linux/") + kArchitecture, 18);
    print_line(" ", "Context:", context, 18);
    if (server) print_server(*server);
  }
  std::fflush(stdout);
  if (!server) print_error(server.error().message);
  return server ? 0 : 1;
}

}  // namespace panal::cli
