// The certificates of the swarm's services, in the replicated store. It is active while this node is the
// leader. It watches the store only once the swarm has a route or a certificate, so that other swarms pay
// nothing for it.
#pragma once
#include "ca/http_ingress/local_store.h"
#include "node/swarm_node.h"
#include "swarm/spec/rehearsal.h"

namespace panal {

class SwarmCertificateStore final : public CertificateStore {
 public:
  // A swarm in which this node is alone inherits the settings, the issuer, the ACME certificates and the
  // imports of `local`, unless it has its own. `docker swarm init` therefore changes nothing for a site's
  // visitors.
  SwarmCertificateStore(Loop& loop, SwarmNode& swarm, const LocalCertificateStore& local)
      : loop_(loop), swarm_(swarm), local_(local) {}

  // Call this after each command that the manager has applied.
  void on_applied(const Store& store);
  void stop() { stop_.cancel(); }
  // Called on the leader after the requests, the settings or a stored object may have changed. It wakes the
  // certificate issuers.
  std::function<void()> on_changed = [] {};
  // Called on the leader after proxies() has gained an address.
  std::function<void()> on_proxy_started = [] {};
  // Runs when this node has gained or lost access to the store.
  std::function<void()> on_role_changed = [] {};

  // Fails with kOutOfSequence if another write has changed the swarm's settings at the same time.
  Task<Result<>> set_settings(IngressSettings settings);

  bool is_active() const override;
  bool is_rehearsal() const override { return panal::is_rehearsal(store()); }
  const IngressSettings& settings() const override { return store().cluster.ingress; }
  const CertificateIssuer* issuer() const override { return store().issuer(); }
  const std::map<std::string, HostCertificate>& hosts() const override { return store().certificates; }
  std::vector<CertificateRequest> requests() const override;
  ServingProxies proxies() const override;
  Task<Result<>> commit(CertificateChanges changes) override;

 private:
  // Returns an empty store unless this node is a manager.
  const Store& store() const;
  Task<void> watch(ManagerPtr manager);
  bool can_inherit() const;
  std::vector<const HostCertificate*> missing_imports() const;
  Command make_inheritance_command() const;
  Task<Result<>> propose(Command command);

  Loop& loop_;
  SwarmNode& swarm_;
  const LocalCertificateStore& local_;
  const Manager* watched_ = nullptr;
  uint64_t settings_version_ = 0;
  bool has_changed_ = false;
  // The requests without the contents of secrets. Deriving them parses the labels of all routes.
  mutable std::optional<std::vector<CertificateRequest>> requests_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
