// Marks the errors that the same files may not cause later.
#pragma once
#include "base/result.h"

namespace panal::compose {

// An image cannot be pulled, an external network, volume, secret or config does not exist, or a name or port
// is not free.
inline constexpr ErrorReason kAbsentResource{"absent resource"};

}  // namespace panal::compose
