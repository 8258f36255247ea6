// Keeps the DNS provider's credentials with the ACME account. A manager uses the swarm's for its standalone
// containers, too, so that its own database has none once it can become a worker or is locked.
#pragma once
#include "io/web_crypto.h"
#include "node/http_ingress/swarm_store.h"

namespace panal {

class DnsCredentialStore {
 public:
  struct Deps {
    Loop& loop;
    WebCrypto& crypto;
    SwarmNode& swarm;
    SwarmCertificateStore& shared;
    LocalCertificateStore& local;
  };
  explicit DnsCredentialStore(Deps deps) : deps_(deps) {}

  // Returns the swarm's credentials, or else this node's, which may be empty.
  Task<DnsCredentials> get();
  // Returns true if this node has no copy, and no access to the swarm's. An unlock would give it that.
  bool is_unavailable() const;
  // Empty credentials remove the stored ones.
  Task<Result<>> set(DnsCredentials credentials);
  // Call this after each command that the manager has applied.
  void on_applied();

 private:
  bool keeps_local_copy() const;
  Task<Result<>> write(CertificateStore& store, DnsCredentials credentials);
  Task<void> remove_local_copy();

  Deps deps_;
  Scope scope_;
};

}  // namespace panal
