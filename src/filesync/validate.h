// What a client says lies in a folder of its own: a list, sorted, folders before what is in them.
#pragma once
#include <cstdint>
#include <vector>

#include "base/file_mode.h"
#include "base/result.h"
#include "kit.pb.h"

namespace panal {

/// Refuses names that lead out of the folder or past something that is no folder, and two files of one name:
/// then each can be made where it stands.
Result<> validate_file_list(const std::vector<kit::Stat>& entries);

}  // namespace panal
