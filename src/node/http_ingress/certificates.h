// Issues the certificates of the HTTP ingress on this node: always those of its standalone containers, and
// those of the swarm's services while it is the leader. It is the API's entry point for the ingress settings,
// which are the swarm's on a manager and the node's own outside a swarm.
#pragma once
#include "ca/acme/issuer.h"
#include "ca/hosts/host_reconciler.h"
#include "model/certificate_import.h"
#include "model/ingress_settings_update.h"
#include "node/http_ingress/dns_credential_store.h"
#include "node/http_ingress/dns_jobs.h"
#include "node/http_ingress/swarm_store.h"

namespace panal {

// Must be created before the swarm resumes, and must live until the process exits.
class IngressCertificates {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    WebCrypto& crypto;
    HttpClient& http;
    Events& events;
    Containers& containers;
    SwarmNode& swarm;
    LocalCertificateStore& local;
    acme::NameServers::Deps dns;
    DnsScriptRunner run_dns_script;
  };
  explicit IngressCertificates(Deps deps);
  // Starts no more work, and aborts requests to the CA. An order in progress resumes after the restart.
  void stop();
  // Returns the name of the web UI, which no import may cover, or an empty string.
  std::function<std::string()> find_reserved_host = [] { return ""; };

  // On a manager, these first catch up with the leader.
  Task<Result<IngressSettings>> settings();
  Task<Result<UpdatedIngressSettings>> update_settings(IngressSettingsUpdate update);
  // Returns the root of the internal CA in PEM, and creates the CA if there is none yet, except that a worker
  // or a locked manager then fails. On a manager, the root for the node's standalone containers follows if it
  // is another one.
  Task<Result<std::string>> internal_roots();
  // See renewal_changes(). Returns the source of the host's certificate.
  Task<Result<CertificateSource>> renew(std::string host);
  // Stores the usable certificates, on a manager both for the swarm and for this node's standalone
  // containers.
  Task<Result<CertificateImportResult>> import_certificates(CertificateImport request);

  // For a certificate that is stored elsewhere, but uses the same account. The store and the job are the
  // swarm's on a manager, and otherwise the node's own.
  CertificateStore& current_store();
  acme::DnsJob& current_dns_job();
  acme::Deps ordering_deps(CertificateStore& store, acme::DnsJob& job);

 private:
  // The two issuers that work on one store.
  struct Issuers {
    explicit Issuers(const acme::Deps& deps)
        : reconciler(deps.loop, deps.store, deps.crypto), ordering(deps) {}
    void wake();
    void stop();

    HostReconciler reconciler;
    acme::Issuer ordering;
  };
  void on_applied(const Store& store);
  // On a manager, catches up with the leader and returns the swarm's store. Any other node gets the local
  // one.
  Task<Result<CertificateStore*>> synced_store();
  // Fails on a worker, and on a manager that is locked.
  Result<> check_owns_settings() const;
  Task<Result<DnsCredentials>> test_dns_provider(IngressSettingsUpdate update, AcmeSettingsUpdate acme,
                                                 std::vector<std::string>& warnings);
  Task<Result<>> store_binding(AcmeSettingsUpdate update);
  Task<Result<>> store_settings(IngressSettingsUpdate update);

  Deps deps_;
  SwarmCertificateStore swarm_store_;
  acme::NameServers name_servers_;
  DnsCredentialStore dns_credentials_;
  acme::DnsProvider dns_provider_;
  ServiceDnsJob service_job_;
  ContainerDnsJob container_job_;
  Issuers swarm_issuers_, local_issuers_;
};

}  // namespace panal
