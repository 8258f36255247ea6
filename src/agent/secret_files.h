// The lifetime of the files that hold a task's secrets and configs. They are in `secrets_dir/TASK_ID/`.
#pragma once
#include "model/container.h"

namespace panal {

/// Called for every change of a container, whoever caused it. A task's container runs only once, so its
/// files are emptied when it exits. They are deleted with the container, because `docker cp` mounts them.
void release_secret_files(const std::string& secrets_dir, const Container& container);

}  // namespace panal
