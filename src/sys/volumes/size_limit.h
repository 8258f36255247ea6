// Limits a volume's data directory with a project quota. XFS refuses to rename or link a file into a
// directory of another project, so all files of the directory must belong to its project. All calls block.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"

namespace panal {

// Gives an empty directory on the pool's image a project of its own, without a limit.
Result<> create_quota_project(const std::string& dir);
// Sets the limit, or lifts it if `bytes` is 0. If the directory has no project yet, its files are moved into
// a new one. The file `marker_path` exists meanwhile, so that any later call completes that after a crash.
// Fails with kUnsupported if the file system enforces no project quotas, unless `bytes` is 0.
Result<> limit_directory_size(const std::string& dir, int64_t bytes, const std::string& marker_path);

}  // namespace panal
