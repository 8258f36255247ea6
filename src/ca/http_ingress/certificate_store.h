// The state from which the certificates of the HTTP ingress are issued. A swarm implements it on Raft for the
// hosts of services, and each node on its database for the hosts of standalone containers.
#pragma once
#include <functional>

#include "base/result.h"
#include "base/task.h"
#include "model/certificates.h"

namespace panal {

// A host that a route serves over HTTPS.
struct CertificateRequest {
  std::string host = {};  // lowercase; may start with "*."
  CertificateSource source = CertificateSource::kInternal;
  // For CertificateSource::kSecret: the secret's name, and its content unless it does not exist.
  std::string secret = {};
  std::optional<std::string> secret_data = {};
  // For CertificateSource::kInternal: the host uses ACME instead if it has a certificate from the current CA.
  bool keeps_acme = false;
  bool operator==(const CertificateRequest&) const = default;
};

// Each object is a modified copy of a stored one and keeps its `meta.version`, which is 0 for a new object.
struct CertificateChanges {
  std::optional<CertificateIssuer> issuer = {};
  std::vector<HostCertificate> hosts = {};
  std::vector<std::string> removed_hosts = {};

  bool empty() const { return !issuer && hosts.empty() && removed_hosts.empty(); }
};

// The proxies that can answer the HTTP-01 challenges of a store's hosts.
struct ServingProxies {
  std::vector<std::string> addresses = {};  // one for each proxy that has port 80; it may be unreachable
  bool is_starting = false;                 // some proxy has yet to start or to load its configuration
};

// References and pointers to the state are valid until the next suspension.
class CertificateStore {
 public:
  virtual ~CertificateStore() = default;
  // Whether this daemon issues the store's certificates at the moment. In a swarm, only the leader does.
  virtual bool is_active() const = 0;
  // The rehearsal of a restore has the account and the hosts of the original, so it never contacts the CA.
  virtual bool is_rehearsal() const { return false; }
  virtual const IngressSettings& settings() const = 0;
  // Returns null until the first host has needed a certificate.
  virtual const CertificateIssuer* issuer() const = 0;
  virtual const std::map<std::string, HostCertificate>& hosts() const = 0;
  // If several requests have the same host, the first one counts.
  virtual std::vector<CertificateRequest> requests() const = 0;
  virtual ServingProxies proxies() const = 0;
  // Returns once the changes are durable. Fails with kOutOfSequence, and changes nothing, if an object has
  // another version.
  virtual Task<Result<>> commit(CertificateChanges changes) = 0;

  const HostCertificate* find_host(const std::string& name) const;
};

// Commits the changes that `build` derives from the current state, and derives them again if a concurrent
// write got in between.
Task<Result<>> commit_with_retry(CertificateStore& store, std::function<Result<CertificateChanges>()> build);

}  // namespace panal
