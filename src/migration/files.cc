#include "migration/files.h"

#include <sys/stat.h>

#include <algorithm>
#include <deque>
#include <filesystem>

namespace panal::migration {

Result<std::set<std::string>> read_names(const std::string& directory) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error))
    names.insert(it->path().filename());
  if (error && error.value() != ENOENT) return fail(sys_error(error.value(), "readdir", directory));
  return names;
}

bool may_exist(const std::string& path) {
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

bool is_real_directory(const std::string& path) {
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
}

bool is_same_inode(const std::string& first, const std::string& second) {
  std::error_code error;
  return std::filesystem::equivalent(first, second, error);
}

Result<bool> has_data(const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0) {
    if (errno == ENOENT || errno == ENOTDIR) return false;
    return fail(sys_error(errno, "lstat", path));
  }
  if (!S_ISDIR(status.st_mode)) return true;
  std::error_code error;
  const bool is_empty = std::filesystem::is_empty(path, error);
  if (error) return fail(sys_error(error.value(), "readdir", path));
  return !is_empty;
}

std::vector<std::string> trace_path(const std::string& path) {
  constexpr size_t kMaxSymlinks = 40;  // as in the kernel
  const std::filesystem::path start = path;
  std::deque<std::filesystem::path> remaining(start.begin(), start.end());
  std::filesystem::path current = "/";
  std::vector<std::string> trace;
  while (!remaining.empty() && trace.size() < kMaxSymlinks) {
    const std::filesystem::path name = remaining.front();
    remaining.pop_front();
    if (name.empty() || name == ".") continue;
    current = name == ".." ? current.parent_path() : current / name;
    std::error_code error;
    const std::filesystem::path target = std::filesystem::read_symlink(current, error);
    if (error) continue;
    trace.push_back(current);
    current = current.parent_path();
    remaining.insert(remaining.begin(), target.begin(), target.end());
  }
  trace.push_back(current);
  return trace;
}

std::vector<std::string> trace_path_into(const std::string& path,
                                         const std::vector<std::string>& directories) {
  std::vector<std::string> trace = trace_path(path);
  for (std::string& step : trace)
    for (std::string above = step; above.size() > 1; above.erase(above.rfind('/'))) {
      if (!is_real_directory(above)) continue;
      const auto same = std::ranges::find_if(
          directories, [&above](const std::string& directory) { return is_same_inode(above, directory); });
      if (same == directories.end()) continue;
      step.replace(0, above.size(), *same);
      break;
    }
  return trace;
}

}  // namespace panal::migration
