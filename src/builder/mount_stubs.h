// Removes the empty files that the runtime creates as mount points for a RUN step. Otherwise the layer would
// reveal that a secret was mounted. Directory mount points are kept, because Dockerfiles rely on them.
#pragma once
#include <string>
#include <vector>

namespace panal {

// `upper_dir` is the unmounted overlayfs upper directory of the container. `targets` are absolute paths in
// the container.
void remove_mount_stubs(const std::string& upper_dir, const std::vector<std::string>& targets);

}  // namespace panal
