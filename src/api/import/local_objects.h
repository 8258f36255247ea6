// Decodes Docker's inspect output for the objects of one host.
#pragma once
#include "base/json.h"
#include "model/container.h"
#include "model/network.h"
#include "model/volume.h"

namespace panal {

// The container is stopped, whatever its state was. It prefers its former addresses at the next start.
Result<Container> decode_inspected_container(const Json& json);
// Also decodes a swarm's network. It fails for a plugin's driver.
Result<Network> decode_inspected_network(const Json& json);
Volume decode_inspected_volume(const Json& json);
// Returns the epoch for a missing time.
WallTime decode_inspected_time(const Json& json, std::string_view key);

}  // namespace panal
