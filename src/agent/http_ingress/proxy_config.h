// Owns the proxy's configuration files and certificates, and knows what the running HAProxy has loaded. It
// changes the worker through its socket where it can. If HAProxy rejects a reload, it keeps the old
// configuration, and this class finds the offending routes and certificates and excludes them from the next
// attempt.
#pragma once
#include "agent/http_ingress/haproxy_client.h"
#include "agent/http_ingress/proxy_container.h"
#include "model/ingress_status.h"
#include "swarm/http_ingress/haproxy_config.h"

namespace panal {

class ProxyConfig {
 public:
  struct Desired {
    std::vector<HttpRoute> routes;
    std::vector<ServedCertificate> certificates;
    std::vector<std::string> trusted_ranges, proxy_protocol_ranges;
    bool writes_access_log = false;
    std::map<uint16_t, std::vector<std::string>> trusted_ranges_by_port = {};  // See HaproxyOptions.
    std::map<uint16_t, std::vector<std::string>> clients_by_port = {};
    bool uses_default_certificate = false;
    std::set<std::string> hosts_with_tls_options = {};
    std::string trusted_cas = {};
    bool operator==(const Desired&) const = default;
  };
  ProxyConfig(ProxyContainer& proxy, HaproxyClient& haproxy) : proxy_(proxy), haproxy_(haproxy) {}

  // Reads from the container's files what its worker has loaded, and forgets the desired state. Call this for
  // each container, whether it is new or adopted, and then set_desired().
  void reset();
  // Must not be called while one of the coroutines runs.
  void set_desired(Desired desired);

  // Returns false until the first reload, which opens the proxy's ports.
  bool is_listening() const { return is_listening_; }
  bool needs_reload() const { return is_reload_requested_ || !map_changes_; }
  void request_reload() { is_reload_requested_ = true; }
  // Returns whether the worker needs neither a reload nor a map change. is_current() also checks the
  // certificates.
  bool has_current_routes() const { return !is_reload_requested_ && map_changes_ && map_changes_->empty(); }
  bool is_current() const { return has_current_routes() && loaded_certificates_ == pem_files_; }
  std::string backend_of(const std::string& route_id) const { return worker_.backend_of(route_id); }
  // Returns the servers under the names of the running worker's backends.
  ServersByBackend worker_servers(const ServersByBackend& by_route) const;
  const std::vector<HttpRoute>& routes() const { return routes_; }
  // Lists the excluded routes and certificates.
  std::vector<RouteProblem> problems() const;

  // Changes the maps and the certificates of the running worker, and requests a reload if that fails. It does
  // nothing if a reload is already needed. It returns early once `has_other_work` is true, and the next
  // call continues.
  Task<void> update_worker(std::function<bool()> has_other_work);
  // Writes all files and reloads HAProxy. Fails with kProxyConfigRejected if it has excluded something, so
  // that another attempt can succeed.
  Task<Result<>> reload(RouteServers servers);

 private:
  template <class T>
  struct Rejection {
    T value;  // The exclusion ends when the route or the certificate changes.
    std::string error;
  };
  using PemFiles = std::map<std::string, std::string>;  // By file name.
  using MayChange = std::function<bool()>;              // Is asked before each change of the worker.

  void apply_exclusions();
  void plan_map_changes();
  HaproxyOptions options(const std::string& dir) const;
  Result<> write_files(const std::string& dir, std::map<std::string, std::string> contents,
                       std::span<const ServedCertificate> certificates);
  Task<Result<>> apply_map_changes(const MayChange& may_change);
  Task<Result<>> apply_certificates(const MayChange& may_change);
  Task<Result<>> exclude_offenders();
  Task<Result<>> find_offenders(std::span<const HttpRoute> routes,
                                std::span<const ServedCertificate> certificates);
  Task<Result<>> check(std::span<const HttpRoute> routes, std::span<const ServedCertificate> certificates);

  ProxyContainer& proxy_;
  HaproxyClient& haproxy_;
  std::optional<Desired> desired_;
  std::map<std::string, Rejection<HttpRoute>> rejected_routes_;                // By ID.
  std::map<std::string, Rejection<ServedCertificate>> rejected_certificates_;  // By host.

  // What HAProxy should have: `desired_` after the exclusions.
  std::vector<HttpRoute> routes_;
  std::vector<ServedCertificate> certificates_;
  PemFiles pem_files_;
  std::optional<std::vector<MapChange>> map_changes_;  // Unset if only a reload can give it the routes.

  // What HAProxy has.
  WorkerConfig worker_;
  bool is_reload_requested_ = false;
  PemFiles loaded_certificates_;
  bool is_listening_ = false;
};

}  // namespace panal
