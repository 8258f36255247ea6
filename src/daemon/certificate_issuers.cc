#include "daemon/certificate_issuers.h"

#include "agent/http_ingress/node_ingress.h"
#include "daemon/system_info.h"
#include "node/http_ingress/certificates.h"
#include "sys/tls/openssl_web_crypto.h"

namespace panal {

// Returns the functions through which the ACME client sends DNS queries and finds the host's resolvers.
static acme::NameServers::Deps host_dns(ApiDeps& deps) {
  const auto exchange = [&deps](std::string query, const std::vector<std::string>& addresses) {
    std::vector<KernelNetwork::DnsUpstream> servers;
    servers.reserve(addresses.size());
    for (const std::string& address : addresses) servers.push_back({.address = address});
    return deps.networks.kernel().forward_dns(std::move(query), std::move(servers),
                                              KernelNetwork::DnsTransport::kUdp);
  };
  return {deps.entropy, exchange, [] { return host_resolver().servers; }};
}

static std::unique_ptr<IngressCertificates> make_ingress_certificates(ApiDeps& deps, WebCrypto& crypto) {
  return std::make_unique<IngressCertificates>(IngressCertificates::Deps{
      deps.loop, deps.entropy, crypto, deps.http, deps.events, deps.containers, deps.swarm,
      deps.swarm.executor().ingress->local_certificates(), host_dns(deps)});
}

CertificateIssuers::CertificateIssuers(Api& api)
    : crypto_(make_openssl_web_crypto()), certificates_(make_ingress_certificates(api.deps(), *crypto_)) {
  add_ingress_settings_routes(api, *certificates_);
}

CertificateIssuers::~CertificateIssuers() = default;

// Stops the local and the swarm issuer, and their stores, when the daemon shuts down.
void CertificateIssuers::stop() { certificates_->stop(); }

}  // namespace panal
