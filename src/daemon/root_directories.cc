#include "daemon/root_directories.h"

#include <sys/stat.h>

#include "base/fd.h"
#include "base/log.h"

namespace panal {

std::string panal_data_root(const std::string& configured) {
  const std::string own = configured + "/panal";
  const bool of_docker = exists(configured + "/image") || exists(configured + "/volumes/metadata.db");
  if (!exists(own + "/node.db") && (!of_docker || exists(configured + "/node.db"))) return configured;
  log::info("msg=\"the data root contains Docker's data; using a subdirectory\" directory={}", own);
  return own;
}

// Also what an older version or somebody else has made.
static Result<> set_mode(const std::string& path, mode_t mode) {
  if (::chmod(path.c_str(), mode) != 0) return fail(sys_error(errno, "chmod", path));
  return {};
}

Result<> make_roots(const std::string& data, const std::string& exec) {
  for (const auto& path : {data, exec}) TRYV(make_dirs(path, 0711));  // the folders above belong to all
  TRYV(set_mode(data, 0700));
  return set_mode(exec, 0711);
}

}  // namespace panal
