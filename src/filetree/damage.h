// Defines the error reason that distinguishes a manifest or journal with invalid content from one that could
// not be read at the moment.
#pragma once
#include "base/result.h"

namespace panal {

inline constexpr ErrorReason kRecordFileDamaged{"the file is damaged"};

}  // namespace panal
