// Provides the loader with the local environment, working directory and files, and prints its warnings.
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

static Variables process_environment() {
  Variables out;
  for (char** entry = environ; *entry; ++entry) {
    const std::string variable = *entry;
    const size_t equals = variable.find('=');
    if (equals != std::string::npos) out[variable.substr(0, equals)] = variable.substr(equals + 1);
  }
  return out;
}

LoadOptions default_load_options() {
  LoadOptions out;
  out.working_dir = std::filesystem::current_path();
  out.environment = process_environment();
  return out;
}

LoadOptions load_options_from(const Args& global) {
  LoadOptions out = default_load_options();
  out.files = global.get_list("file");
  out.env_files = global.get_list("env-file");
  out.profiles = global.get_list("profile");
  out.name = global.get("project-name");
  out.project_dir = global.get("project-directory");
  out.keep_unused_resources = global.get_bool("all-resources");
  return out;
}

constexpr size_t kMaxProjectFileBytes = 16 << 20;

Result<std::string> read_project_file(const std::string& path) {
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
    if (out.size() > kMaxProjectFileBytes)
      return fail(Code::kTooLarge, path + ": the file exceeds the size limit of 16 MB");
  }
}

void warn(const std::string& text) {
  std::string quoted;
  for (const char c : text) quoted += c == '"' || c == '\\' ? std::string{'\\', c} : std::string{c};
  const WallTime now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const std::string time = rfc3339(std::chrono::floor<std::chrono::seconds>(now));
  const OutputLock turn;
  std::fprintf(stderr, "time=\"%s\" level=warning msg=\"%s\"\n", time.c_str(), quoted.c_str());
}

bool should_use_colors(const CommandContext& ctx) {
  if (ctx.args.get_bool("no-color") || ctx.ansi == "never") return false;
  return ctx.ansi == "always" || (::isatty(1) && !ctx.load_options.environment.contains("NO_COLOR"));
}

Result<Project> load_command_project(const CommandContext& ctx, std::vector<std::string> services) {
  LoadOptions options = ctx.load_options;
  options.services = std::move(services);
  options.skip_interpolation = ctx.args.get_bool("no-interpolate") || ctx.args.get_bool("variables");
  options.skip_path_resolution = ctx.args.get_bool("no-path-resolution");
  options.skip_env_resolution = ctx.args.get_bool("no-env-resolution") || ctx.args.has("hash");
  options.skip_normalization = ctx.args.get_bool("no-normalize");
  options.skip_consistency_check = ctx.args.get_bool("no-consistency");
  // Profiles and references cannot be evaluated while names contain variables.
  if (options.skip_interpolation) {
    options.profiles = {"*"};
    options.keep_unused_resources = true;
    options.skip_consistency_check = true;
  }
  TRY(Project project, options.dialect == Dialect::kStack ? load_stack(options, read_project_file)
                                                          : load_project(options, read_project_file));
  project.default_environment = ctx.parent_cli.proxy_variables;
  for (const std::string& warning : project.warnings) warn(warning);
  return project;
}

std::string sha256(std::string_view text) { return cli::sha256(text); }

}  // namespace panal::compose
