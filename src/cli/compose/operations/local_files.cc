#include "cli/compose/operations/local_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "base/fd.h"
#include "compose/stack/stack.h"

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

constexpr size_t kMaxProjectFileBytes = 16 << 20;

Result<std::string> read_project_file(const std::string& path) {
  const Fd file(path == "-" ? ::dup(0) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return fail(sys_error(errno, "open", path));
  std::string out;
  std::string chunk(1 << 16, '\0');
  for (;;) {
    const ssize_t n = ::read(file.get(), chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) continue;
    // kConflict lets the loader ignore a directory named .env, such as a Python virtual environment.
    if (n < 0 && errno == EISDIR) return fail(Code::kConflict, "read " + path + ": is a directory");
    if (n < 0) return fail(sys_error(errno, "read", path));
    if (n == 0) return out;
    out.append(chunk.data(), static_cast<size_t>(n));
    if (out.size() > kMaxProjectFileBytes)
      return fail(Code::kTooLarge, path + ": the file exceeds the size limit of 16 MB");
  }
}

Result<Project> load_local_project(const LoadOptions& options, void (*print_warning)(const std::string&)) {
  TRY(Project project, options.dialect == Dialect::kStack ? load_stack(options, read_project_file)
                                                          : load_project(options, read_project_file));
  for (const std::string& warning : project.warnings) print_warning(warning);
  return project;
}

}  // namespace panal::compose
