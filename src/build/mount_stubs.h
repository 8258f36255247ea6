// What a RUN's mounts leave in its layer: the runtime makes a file to mount on where the image has none.
// Without this an image would tell that a secret was there. Folders stay: people rely on them.
#pragma once
#include <string>
#include <vector>

namespace panal {

/// `changes`: what the command has changed, no longer mounted. `targets`: absolute paths in the container.
void remove_mount_stubs(const std::string& upper_dir, const std::vector<std::string>& targets);

}  // namespace panal
