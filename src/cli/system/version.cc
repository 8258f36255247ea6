#include <cstdio>

#include "base/version.h"
#include "cli/format/inspect.h"
#include "cli/format/json.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"
#include "cli/system/client_version.h"
#include "cli/system/commands.h"

namespace panal::cli {

#if defined(__aarch64__)
static constexpr const char* kMachine = "arm64";
#else
static constexpr const char* kMachine = "amd64";
#endif

static void print_line(const char* indent, const char* name, const std::string& value, int width) {
  std::printf("%s%-*s %s\n", indent, width, name, harmless(value).c_str());
}

static void print_server(const Json& server) {
  const std::string platform = text_at(server, {"Platform", "Name"});
  std::printf("\nServer:%s\n", platform.empty() ? "" : (" " + harmless(platform)).c_str());
  for (const auto& part : array_at(server, {"Components"})) {
    std::printf(" %s:\n", harmless(text_at(part, {"Name"})).c_str());
    const auto detail = [&](const char* name) { return text_at(part, {"Details", name}); };
    print_line("  ", "Version:", text_at(part, {"Version"}), 17);
    if (text_at(part, {"Name"}) != "Engine") {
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

Result<int> show_version(Session& s) {
  const std::string format = s.args.get("format");
  auto server = s.engine.get("/version");
  const auto api = s.engine.settle_version();
  const std::string context = current_context(s.config, s.choice), version = api ? *api : "1.51";
  const JsonObject client{{"Platform", JsonObject{{"Name", "Panal " + std::string(kVersion)}}},
                          {"Version", client_version()},
                          {"ApiVersion", version},
                          {"DefaultAPIVersion", "1.51"},
                          {"GitCommit", ""},
                          {"GoVersion", ""},
                          {"Os", "linux"},
                          {"Arch", kMachine},
                          {"BuildTime", ""},
                          {"Context", context}};
  if (!format.empty()) {
    const JsonObject both{{"Client", client}, {"Server", server ? *server : Json()}};
    if (format == "json") {
      std::puts(dump(both).c_str());
    } else {
      const auto parsed = Template::parse("", format, value_functions(false));
      if (!parsed) {
        complain("template parsing error: " + parsed.error().message);
        return 64;
      }
      const auto text = inspect_text(*parsed, both, SecondTry::kNo);
      if (!text && server) return fail(text.error());
      // Without a daemon, a template that reads .Server fails; the connection error below explains why.
      std::puts(text.value_or("").c_str());
    }
  } else {
    std::puts("Client: Panal");
    for (const auto& [name, key] : {std::pair{"Version:", "Version"}, {"API version:", "ApiVersion"}})
      print_line(" ", name, str(client.at(key)), 18);
    print_line(" ", "OS/Arch:", std::string("linux/") + kMachine, 18);
    print_line(" ", "Context:", context, 18);
    if (server) print_server(*server);
  }
  std::fflush(stdout);
  if (!server) complain(server.error().message);
  return server ? 0 : 1;
}

}  // namespace panal::cli
