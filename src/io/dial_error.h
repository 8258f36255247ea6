// The reasons for which a connection could not be established. The peer has then received nothing, so the
// caller can safely retry any request.
#pragma once
#include "base/result.h"

namespace panal {

inline constexpr ErrorReason kDialFailed{"dial failed"};
inline constexpr ErrorReason kNoRouteToHost{"no route to host"};
// The server claims to be a manager of this node's swarm, but this node does not trust its CA. The reason
// says how that CA's age compares with that of the one that issued this node's certificate.
inline constexpr ErrorReason kOlderSwarmCa{"older swarm CA"};
inline constexpr ErrorReason kNewerSwarmCa{"newer swarm CA"};

inline bool is_dial_failure(const Error& error) { return error.is(kDialFailed) || error.is(kNoRouteToHost); }

}  // namespace panal
