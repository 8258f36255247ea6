// Who is on a network of the cluster, as its managers know it.
#pragma once
#include "base/json.h"
#include "store/store.h"

namespace panal {

/// "Peers" of `docker network inspect`: the nodes that have somebody on the network.
JsonArray peers_on(const Store& store, const std::string& network_id);
/// "Services" of `docker network inspect --verbose`. Plain containers stand below an empty name, as in
/// Docker.
JsonObject services_on(const Store& store, const std::string& network_id);

}  // namespace panal
