// SetDirectoryQuota (io/layer_store.h) on project quotas: the file system must be mounted with prjquota (xfs:
// pquota).
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"

namespace panal {

Result<> set_directory_quota(const std::string& dir, int64_t size_bytes);

}  // namespace panal
