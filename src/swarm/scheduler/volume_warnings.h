// The warnings about `local` volumes that a user gets when writing a service. It does no I/O.
#pragma once
#include "store/store.h"

namespace panal {

// Says which volumes tie the service to one node, and which it shares with services that run on other nodes.
// Within a stack, only one of the services that mount a volume gets each warning. The store is that before
// the write.
std::vector<std::string> local_volume_warnings(const Store& store, const ServiceSpec& spec);

}  // namespace panal
