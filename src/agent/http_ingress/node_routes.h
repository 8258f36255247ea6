// The routes that this node should serve, with their endpoints and certificates. It merges the swarm's routes
// with those of the standalone containers, and requests the certificates of the latter. Inputs only mark it
// as stale, so its results change only in update().
#pragma once
#include "agent/http_ingress/container_routes.h"
#include "agent/http_ingress/routed_ports.h"
#include "agent/http_ingress/saved_routes.h"
#include "ca/http_ingress/local_store.h"

namespace panal {

class NodeRoutes {
 public:
  NodeRoutes(Containers& containers, const Images& images, const Networks& networks,
             LocalCertificateStore& certificates)
      : containers_(containers), images_(images), networks_(networks), local_store_(certificates) {}

  // These two return whether the routes or their endpoints may have changed. set_tables() also passes the
  // swarm's ingress settings to the local certificate store, which saves them.
  bool set_tables(const RouteTables& tables);
  bool on_container_changed(const Container& container);
  // Takes the routes that an earlier daemon has received.
  void restore(SwarmRoutes swarm);
  // Makes the next update() read the secret files of the standalone containers again, if there are any.
  void expire_secret_files() { is_stale_ |= reads_secret_files_; }
  void mark_stale() { is_stale_ = true; }
  bool is_stale() const { return is_stale_; }
  // Derives the routes, endpoints, networks and certificates again if they are stale.
  void update();

  // Returns the state that SavedRoutes keeps for the next daemon. Unlike the other results, it changes with
  // the tables.
  const SwarmRoutes& swarm() const { return swarm_; }
  std::span<const HttpRoute> routes() const { return std::span(backends_).first(route_count_); }
  // routes(), followed by the backends of their authentication services.
  const std::vector<HttpRoute>& backends() const { return backends_; }
  // The route_digests() of the services' routes, sorted.
  const std::vector<uint32_t>& digests() const { return digests_; }
  // Those from which routes() are derived.
  const IngressSettings& settings() const { return settings_; }
  const std::set<std::string>& hosts_with_tls_options() const { return hosts_with_tls_options_; }
  const RouteEndpoints& endpoints() const { return endpoints_; }
  const UpstreamNames& upstream_names() const { return upstream_names_; }
  RoutedPorts& ports() { return ports_; }
  const std::vector<ServedCertificate>& certificates() const { return certificates_; }
  // Sorted by host. After a reboot, these are the stored wildcards until a manager responds.
  const std::vector<ServedCertificate>& swarm_certificates() const {
    return swarm_.table ? swarm_.table->certificates : local_store_.swarm_wildcards();
  }
  // The names of the networks that the proxy must be on, by ID.
  const std::map<std::string, std::string>& networks() const { return route_networks_; }
  // Returns whether the route is that of a standalone container.
  bool is_local(const HttpRoute& route) const { return local_source_ids_.contains(route.source_id); }
  // Considers only standalone containers, so it is false for every route of a service.
  bool has_running_standalone_container(const HttpRoute& route) const {
    return running_source_ids_.contains(route.source_id);
  }
  // Returns whether a person has stopped or paused all standalone containers of the route.
  bool is_stopped(const HttpRoute& route) const {
    return route.has_servers && (route.upstreams.empty() || route.is_suspended) &&
           route.source_id.starts_with(kContainerSourcePrefix) &&
           !wanted_source_ids_.contains(route.source_id);
  }

  // Checks the labels of a container that a user is about to create. Returns the warnings for the user.
  Result<std::vector<std::string>> check(const std::string& name, const ContainerConfig& config,
                                         const HostConfig& host,
                                         const std::map<std::string, Endpoint>& endpoints) const;

 private:
  IngressSettings label_settings() const;
  void update_digests();
  void update_networks();
  void update_certificates();

  Containers& containers_;
  const Images& images_;
  const Networks& networks_;
  LocalCertificateStore& local_store_;
  bool is_stale_ = true;

  SwarmRoutes swarm_;
  bool has_tables_ = false;                               // set_tables() has been called.
  std::map<std::string, std::string> routed_containers_;  // See ContainerRoutes; as of the last update().
  bool reads_secret_files_ = false;
  bool has_own_settings_ = false;  // They date from a time without a swarm, and no swarm has replaced them.

  // `backends_` is derived from these two.
  std::vector<RouteSource> sources_;
  IngressSettings settings_;
  std::vector<HttpRoute> backends_;
  size_t route_count_ = 0;
  std::vector<uint32_t> digests_;
  std::set<std::string> hosts_with_tls_options_;  // Empty without a default certificate.
  std::set<std::string> local_source_ids_, running_source_ids_,
      wanted_source_ids_;  // Of standalone containers.
  RouteEndpoints endpoints_;
  UpstreamNames upstream_names_;
  RoutedPorts ports_;
  std::vector<ServedCertificate> certificates_;
  std::map<std::string, std::string> route_networks_;
};

}  // namespace panal
