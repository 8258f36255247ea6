// LimitFolder (ports/layers.h) on project quotas: the file system must be mounted with prjquota (xfs:
// pquota).
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"

namespace panal {

Result<> limit_folder(const std::string& folder, int64_t size_bytes);

}  // namespace panal
