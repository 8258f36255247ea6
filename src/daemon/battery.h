// Detects whether the host runs on a battery of its own, as a laptop does.
#pragma once

namespace panal {

// The batteries of devices such as a wireless mouse do not count, and neither does a UPS. The swarm warns
// about a manager with a battery, because a laptop that sleeps endangers the quorum.
bool has_battery();

}  // namespace panal
