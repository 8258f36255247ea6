// Finds the services with routes in the store, and describes them as route sources. Pure.
#pragma once
#include "store/store.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// Returns the IDs of the services that have routing labels. It does not scan the other services.
std::set<std::string> routed_services(const Store& store);
// Returns nullopt if the service has no routing labels.
std::optional<RouteSource> route_source(const Store& store, const Service& service);
std::vector<RouteSource> route_sources(const Store& store);

// Returns true unless the node's label turns its proxy off, or its release has none.
bool runs_http_ingress(const Node& node);

}  // namespace panal
