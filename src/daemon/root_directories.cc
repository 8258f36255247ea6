#include "daemon/root_directories.h"

#include <sys/stat.h>

#include "base/fd.h"
#include "base/log.h"

namespace panal {

std::string resolve_data_root(const std::string& configured) {
  std::string subdirectory = configured + "/panal";
  const bool has_docker_data = exists(configured + "/image") || exists(configured + "/volumes/metadata.db");
  // node.db marks a directory that Panal already uses. Panal creates "image" too, so that directory indicates
  // Docker's data only where node.db is absent.
  if (!exists(subdirectory + "/node.db") && (!has_docker_data || exists(configured + "/node.db")))
    return configured;
  log::info("the data root contains Docker's data; using a subdirectory", {{"directory", subdirectory}});
  return subdirectory;
}

// Also corrects a directory that an older release or an administrator created.
static Result<> set_mode(const std::string& path, mode_t mode) {
  if (::chmod(path.c_str(), mode) != 0) return fail(sys_error(errno, "chmod", path));
  return {};
}

Result<> make_root_directories(const std::string& data_root, const std::string& exec_root) {
  // Parent directories are searchable by all.
  for (const auto& path : {data_root, exec_root}) TRYV(make_dirs(path, 0711));
  TRYV(set_mode(data_root, 0700));
  return set_mode(exec_root, 0711);
}

}  // namespace panal
