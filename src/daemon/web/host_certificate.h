// Obtains and renews the certificate for the web UI's host name, with the ACME account of the HTTP ingress.
// It is the stored object "web-ui-certificate", which only managers have. The ingress's own tables go to
// every proxy.
#pragma once
#include "node/http_ingress/certificates.h"
#include "node/object_store.h"
#include "swarm/http_ingress/reserved_host.h"

namespace panal::web {

// Must live until the process exits.
class HostCertificateStore final : public CertificateStore, public acme::DnsJob {
 public:
  HostCertificateStore(ObjectStore& objects, IngressCertificates& ingress)
      : objects_(objects), ingress_(ingress), ordering_(ingress.ordering_deps(*this, *this)) {}

  // Starts whatever is due, if this node is the leader or in no swarm. Call it every few seconds.
  void reconcile();
  void stop();
  // Returns the state of the reserved name's certificate.
  AcmeState state() const;

  bool is_active() const override;
  bool is_rehearsal() const override { return objects_.is_rehearsal(); }
  const IngressSettings& settings() const override { return ingress_.current_store().settings(); }
  const CertificateIssuer* issuer() const override { return ingress_.current_store().issuer(); }
  const std::map<std::string, HostCertificate>& hosts() const override;
  std::vector<CertificateRequest> requests() const override { return {}; }
  ServingProxies proxies() const override { return ingress_.current_store().proxies(); }
  Task<Result<>> commit(CertificateChanges changes) override;

  Result<> check_exists(const std::string& name) const override {
    return ingress_.current_dns_job().check_exists(name);
  }
  Task<Result<>> run(std::string name, acme::DnsStep step, acme::DnsRecord record) override {
    return ingress_.current_dns_job().run(std::move(name), step, std::move(record));
  }

 private:
  Result<> follow_settings(ObjectEdit& objects) const;
  Task<void> store_changes();

  ObjectStore& objects_;
  IngressCertificates& ingress_;
  acme::Issuer ordering_;
  mutable std::map<std::string, HostCertificate> hosts_;  // decoded from the object with `checksum_`
  mutable std::string checksum_;
  bool is_stopped_ = false;
  Scope writing_;
};

}  // namespace panal::web
