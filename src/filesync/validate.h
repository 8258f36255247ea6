// Validates the file list that a sender provides. The list is untrusted, and the receiver creates files at
// its paths.
#pragma once
#include <cstdint>
#include <vector>

#include "base/file_mode.h"
#include "base/result.h"
#include "buildkit.pb.h"

namespace panal {

// Rejects a path that escapes the root, is listed twice, or does not follow its parent directory. Each entry
// of a valid list can be created without following a symlink.
Result<> validate_file_list(const std::vector<buildkit::Stat>& entries);

}  // namespace panal
