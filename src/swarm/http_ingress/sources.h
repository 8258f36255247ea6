// Finds the services with routes in the store, and describes them as route sources. This code does no I/O.
#pragma once
#include "store/store.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// Returns the IDs of the services that have routing labels. It does not scan the other services.
std::set<std::string> routed_services(const Store& store);
// Returns the IDs of the services with any of Traefik's labels, whether or not those apply.
std::set<std::string> services_with_traefik_labels(const Store& store);
// Returns true if a service or Traefik's stored configuration has routes.
bool has_swarm_routes(const Store& store);
bool is_on_host_network(const TaskSpec& task);
// Returns true if the task and its service's current spec are on the host's network, and the service has
// routes.
bool is_routed_host_task(const Store& store, const ClusterTask& task);
// Returns nullopt if the service has no routing labels.
std::optional<RouteSource> route_source(const Store& store, const Service& service);
std::vector<RouteSource> route_sources(const Store& store);
// Returns the sources that the swarm would have with other settings.
std::vector<RouteSource> route_sources(const Store& store, const IngressSettings& settings);

// Returns true if the spec has routing labels, but no overlay network on which a proxy can reach its tasks.
// It is false for a service on the "host" or the "none" network.
bool needs_http_network(const Store& store, const ServiceSpec& spec);
// Returns the names of the services whose routes take a certificate or passwords from the secret.
std::vector<std::string> services_routing_with_secret(const Store& store, const std::string& secret_name);

// Fails if `settings` add routes from Traefik's labels, and those would exceed a limit.
Result<> check_traefik_routes_fit(const Store& store, const IngressSettings& settings);

// Returns true unless a label of the node turns its proxy off, or its release has none.
bool runs_http_ingress(const Node& node);
// Fails unless the label is absent, "yes" or "no".
Result<> check_http_ingress_node_label(const Labels& labels);

}  // namespace panal
