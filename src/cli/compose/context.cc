// A command's view of this machine: where it runs, files, time, warnings.
#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "base/time.h"
#include "cli/compose/compose.h"
#include "cli/compose/log_printer.h"
#include "client/sha256.h"
#include "compose/stack/stack.h"

extern char** environ;

namespace panal::compose {

static Variables shell() {
  Variables out;
  for (char** each = environ; *each; ++each) {
    const std::string variable = *each;
    const size_t equals = variable.find('=');
    if (equals != std::string::npos) out[variable.substr(0, equals)] = variable.substr(equals + 1);
  }
  return out;
}

Wish surrounding_wish() {
  Wish out;
  out.here = std::filesystem::current_path();
  out.shell = shell();
  return out;
}

Wish wish_of(const Args& global) {
  Wish out = surrounding_wish();
  out.files = global.all("file");
  out.env_files = global.all("env-file");
  out.profiles = global.all("profile");
  out.name = global.get("project-name");
  out.folder = global.get("project-directory");
  out.keeps_unused = global.on("all-resources");
  return out;
}

constexpr size_t kLargest = 16 << 20;  // nobody writes a larger file of these by hand

Result<std::string> read_file(const std::string& path) {
  const Fd file(path == "-" ? ::dup(0) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return fail(sys_error(errno, "open", path));
  std::string out;
  std::string chunk(1 << 16, '\0');
  for (;;) {
    const ssize_t n = ::read(file.get(), chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno == EISDIR) return fail(Code::kConflict, "read " + path + ": is a directory");
    if (n < 0) return fail(sys_error(errno, "read", path));
    if (n == 0) return out;
    out.append(chunk.data(), static_cast<size_t>(n));
    if (out.size() > kLargest)
      return fail(Code::kTooLarge, path + ": the file exceeds the size limit of 16 MB");
  }
}

void warn(const std::string& text) {
  std::string quoted;
  for (const char c : text) quoted += c == '"' || c == '\\' ? std::string{'\\', c} : std::string{c};
  const WallTime now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const std::string time = rfc3339(std::chrono::floor<std::chrono::seconds>(now));
  const Printing turn;
  std::fprintf(stderr, "time=\"%s\" level=warning msg=\"%s\"\n", time.c_str(), quoted.c_str());
}

bool has_colors(const Call& call) {
  if (call.args.on("no-color") || call.ansi == "never") return false;
  return call.ansi == "always" || (::isatty(1) && !call.wish.shell.contains("NO_COLOR"));
}

Result<Project> project_of(const Call& call, std::vector<std::string> services) {
  Wish wish = call.wish;
  wish.services = std::move(services);
  wish.keeps_variables = call.args.on("no-interpolate") || call.args.on("variables");
  wish.keeps_paths = call.args.on("no-path-resolution");
  wish.keeps_env_files = call.args.on("no-env-resolution") || call.args.has("hash");
  wish.keeps_gaps = call.args.on("no-normalize");
  wish.keeps_faults = call.args.on("no-consistency");
  if (wish.keeps_variables) {  // nothing can be chosen or found by a name that is still open
    wish.profiles = {"*"};
    wish.keeps_unused = true;
    wish.keeps_faults = true;
  }
  TRY(Project project,
      wish.dialect == Dialect::kStack ? load_stack(wish, read_file) : load_project(wish, read_file));
  project.default_environment = call.origin.proxies;
  for (const std::string& warning : project.warnings) warn(warning);
  return project;
}

std::string sha256(std::string_view text) { return cli::sha256(text); }

}  // namespace panal::compose
