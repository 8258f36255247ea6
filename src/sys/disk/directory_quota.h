// Implements SetDirectoryQuota with project quotas. The filesystem must be mounted with prjquota, or pquota
// for XFS.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"

namespace panal {

Result<> set_directory_quota(const std::string& dir, int64_t size_bytes);

}  // namespace panal
