// Describes this node's standalone containers as sources of routes. The replicas of a Compose service form
// one source. A stopped container keeps its routes, like a service without tasks, unless a running one claims
// the same host and path.
#pragma once
#include "agent/http_ingress/route_endpoints.h"
#include "engine/containers/containers.h"
#include "engine/images/images.h"
#include "model/ingress_settings.h"

namespace panal {

struct ContainerRoutes {
  std::vector<RouteSource> sources;
  RouteEndpoints endpoints;
  std::set<std::string> running_sources;  // The IDs of the sources that have a running container.
  std::set<std::string> wanted_sources;   // Those with a container that no person has stopped or paused.
  // The IDs of the sources, by container ID. A change of one of these containers makes the routes stale.
  std::map<std::string, std::string> container_sources;
};

// Returns PROJECT/SERVICE for a Compose container, and otherwise the container's name. Names stay the same
// when a container is recreated, so its routes do too, and the proxy needs no reload.
std::string source_name_of(const Container& container);
// Returns whether the container is a standalone one with routing labels.
bool has_container_routes(const Networks& networks, const Container& container,
                          const IngressSettings& settings);
// Returns the container's labels, and those that stand for Traefik's default rule.
std::map<std::string, std::string> labels_with_default_rule(const Networks& networks,
                                                            const Container& container,
                                                            const IngressSettings& settings);
ContainerRoutes collect_container_routes(Containers& containers, const Images& images,
                                         const Networks& networks, const IngressSettings& settings);
// Returns the source of the container alone, which need not exist yet.
RouteSource container_route_source(Containers& containers, const Networks& networks,
                                   const Container& container, const IngressSettings& settings);
// Returns as much of the container that a create request describes as its routes depend on.
// NodeRoutes::check() validates the labels with it before the container exists.
Container preview_container(const std::string& name, const ContainerConfig& config, const HostConfig& host,
                            const std::map<std::string, Endpoint>& endpoints);

// What the names of upstreams stand for on this node. As in a container, containers come before the host's
// DNS.
struct UpstreamNames {
  UpstreamAddresses containers;  // By upstream_container_key(). An address may be kHostGatewayName.
  std::map<std::string, std::string> networks;  // The names of the running ones' networks, by ID.
  std::set<std::string> others;
};
UpstreamNames find_upstream_names(const Containers& containers, const Networks& networks,
                                  std::span<const HttpRoute> routes, const IngressSettings& settings);

// Reads the TLS certificate that a route takes from a secret. A standalone container has no swarm secrets, so
// this is the file that it mounts at /run/secrets/NAME, as Compose does. Returns nullopt if no container of
// the source has it.
std::optional<std::string> read_container_secret(Containers& containers, const std::string& source_id,
                                                 const std::string& name);

}  // namespace panal
