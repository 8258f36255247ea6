// The ingress settings of this node, and the certificates of its standalone containers, in the node's
// database. It works the same in a swarm and outside one, except that a swarm's settings replace the node's.
// It writes nothing until a container has a route with TLS or a user changes the settings.
#pragma once
#include "ca/http_ingress/certificate_store.h"
#include "io/database.h"
#include "swarm/http_ingress/route.h"

namespace panal {

class LocalCertificateStore final : public CertificateStore {
 public:
  explicit LocalCertificateStore(Database& database) : database_(database) {}
  // Call this once, when the daemon starts.
  Result<> load();

  // ---- For the proxy

  // Sets the hosts of the standalone containers. Nothing is issued or dropped before the first call, and a
  // call that changes nothing is cheap.
  void set_requests(std::vector<CertificateRequest> requests);
  // Takes the settings from the node's assignments. Those of a swarm that has never been configured are
  // ignored. The others are stored, so they also apply without a manager and after the node has left.
  void adopt_swarm_settings(const IngressSettings& settings);
  // Returns the certificates of the requested hosts, sorted by host.
  std::vector<ServedCertificate> served() const;
  // Stores the swarm's wildcard certificates that standalone containers use, for a reboot without a manager.
  // The node cannot order these itself. They are sorted by host, and replace all earlier ones.
  void keep_swarm_wildcards(std::vector<ServedCertificate> certificates);
  const std::vector<ServedCertificate>& swarm_wildcards() const { return swarm_wildcards_; }
  // Returns false outside a swarm, and on a manager with autolock.
  std::function<bool()> may_keep_swarm_keys = [] { return false; };
  // Makes NodeIngress update the proxy after settings() or served() may have changed.
  std::function<void()> on_served_changed = [] {};
  // Returns whether the proxy is running with the latest routes and certificates. An ACME order waits for
  // this, up to a timeout, before it asks the CA to validate an HTTP-01 challenge.
  std::function<bool()> is_proxy_current = [] { return true; };
  // Reports whether the proxy has port 80. No HTTP-01 order starts while it does not.
  void set_proxy_serving(bool is_serving);

  // ---- For the API and the issuer

  Task<Result<>> set_settings(IngressSettings settings);
  // The name of the web UI outside a swarm. It is stored with the web UI's settings.
  void set_reserved_host(std::optional<RouteSource> source);
  const std::optional<RouteSource>& reserved_host() const { return reserved_host_; }
  // Wakes the certificate issuers after the settings, the requests or a stored object have changed.
  std::function<void()> on_changed = [] {};
  // Publishes the certificate events for each host that commit() writes. `before` is null for a new one.
  std::function<void(const HostCertificate* before, const HostCertificate& after)> on_host_written = nullptr;
  // Returns whether this node rehearses a restore.
  std::function<bool()> has_rehearsal = [] { return false; };
  // Deactivates the store permanently, before the daemon stops its containers.
  void stop() { stopping_ = true; }

  bool is_active() const override { return requests_ && !stopping_; }
  bool is_rehearsal() const override { return has_rehearsal(); }
  const IngressSettings& settings() const override { return settings_; }
  const CertificateIssuer* issuer() const override { return issuer_ ? &*issuer_ : nullptr; }
  const std::map<std::string, HostCertificate>& hosts() const override { return hosts_; }
  std::vector<CertificateRequest> requests() const override;
  ServingProxies proxies() const override;
  Task<Result<>> commit(CertificateChanges changes) override;

 private:
  Result<> write_settings(IngressSettings settings);
  Result<> write(CertificateChanges changes);
  void notify() const;

  Database& database_;
  IngressSettings settings_;
  std::optional<CertificateIssuer> issuer_;
  std::map<std::string, HostCertificate> hosts_;
  std::vector<ServedCertificate> swarm_wildcards_;
  std::optional<std::vector<CertificateRequest>> requests_;
  std::optional<RouteSource> reserved_host_;
  bool is_proxy_serving_ = true;  // Until the first report, is_proxy_current() holds orders back.
  bool stopping_ = false;
};

}  // namespace panal
