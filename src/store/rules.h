// What may not be true of the store whatever two users ask for at the same time: names given twice, ports
// published twice, a swarm without a manager. The API asks these rules early for a clear refusal; apply()
// asks them again, where nothing can come between.
#pragma once
#include "store/store.h"

namespace panal {

/// Is the change a user asks for in keeping with what is stored?
Result<> check_change(const Store& store, const Change& change);
/// Ports that another service has published already, in SwarmKit's words.
Result<> check_ports(const Store& store, const std::string& service_id, const std::vector<PortConfig>& ports);
/// The object changed since it was read.
std::unexpected<Error> out_of_sequence();

/// By id or name; null when there is none.
const ClusterNetwork* find_network(const Store& store, const std::string& name);
/// The one that published ports need; null when it has been removed.
const ClusterNetwork* find_ingress(const Store& store);
/// A task that keeps the network from being removed. One on its way out does not, nor one whose service is
/// gone: the network goes on for them on their nodes.
const ClusterTask* find_task_using(const Store& store, const ClusterNetwork& network);
/// The same of a service, whose spec names it.
const Service* find_service_using(const Store& store, const ClusterNetwork& network);

}  // namespace panal
