// cAdvisor skips a container unless DATA_ROOT/image/overlay2/layerdb/mounts/ID/mount-id exists, and measures
// DATA_ROOT/overlay2/<the file's content>/diff. The daemon links that mounts directory to the containers'.
#pragma once
#include <string>

#include "base/fd.h"

namespace panal {

inline Result<> ensure_mount_id(const std::string& container_dir, const std::string& id) {
  const std::string file = container_dir + "/mount-id";
  return exists(file) ? Result<>{} : write_file(file, "../containers/" + id + "/rootfs");
}

}  // namespace panal
