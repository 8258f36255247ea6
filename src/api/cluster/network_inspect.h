// Who is on a network of the cluster, as its managers know it.
#pragma once
#include "base/json.h"
#include "store/store.h"

namespace panal {

/// "Peers" of `docker network inspect`: the nodes that have somebody on the network.
JsonArray network_peers(const Store& store, const std::string& network_id);
/// "Services" of `docker network inspect --verbose`. Plain containers stand below an empty name, as in
/// Docker.
JsonObject network_services(const Store& store, const std::string& network_id);

}  // namespace panal
