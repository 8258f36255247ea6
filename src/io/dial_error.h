// The reasons for which a connection could not be established. The peer has then received nothing, so the
// caller can safely retry any request.
#pragma once
#include "base/result.h"

namespace panal {

inline constexpr ErrorReason kDialFailed{"dial failed"};
inline constexpr ErrorReason kNoRouteToHost{"no route to host"};

inline bool is_dial_failure(const Error& error) { return error.is(kDialFailed) || error.is(kNoRouteToHost); }

}  // namespace panal
