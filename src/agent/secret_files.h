// Manages the lifetime of the files that hold a task's secrets and configs. They are in
// `secrets_dir/TASK_ID/`.
#pragma once
#include "model/container.h"

namespace panal {

// Call this after every change of a container. A task's container runs only once, so its files are emptied
// when it exits. They are deleted only with the container, because `docker cp` mounts them.
void release_secret_files(const std::string& secrets_dir, const Container& container);

}  // namespace panal
