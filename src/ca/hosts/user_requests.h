// Validates what users request for the ingress settings and certificates, and derives the new state. It does
// no I/O, and serves a swarm and a node without one alike.
#pragma once
#include "ca/http_ingress/certificate_store.h"
#include "io/web_crypto.h"
#include "model/ingress_settings_update.h"

namespace panal {

Result<> check_traefik_options_size(const std::map<std::string, std::string>& options);
Result<IngressSettings> updated_settings(IngressSettings settings, const IngressSettingsUpdate& update,
                                         WebCrypto& crypto);

// Returns the external account binding after a valid update that has led to `updated`, or nullopt if it
// stays.
std::optional<AccountBinding> updated_binding(const AcmeSettings& updated, const AcmeSettingsUpdate& update);
// Returns the changes that give the store's ACME account this binding. Commit them before the settings that
// name it, so that no registration lacks the key.
Result<CertificateChanges> binding_changes(const CertificateStore& store, const AccountBinding& binding,
                                           WebCrypto& crypto, WallTime now);

// Returns the hosts for which a DNS provider is tested: the `named` ones, or else one for each domain in
// which the routes of the stores need ACME.
Result<std::vector<std::string>> dns_test_hosts(const std::vector<std::string>& named,
                                                const std::vector<const CertificateStore*>& stores);
// Like binding_changes(), for the DNS provider's credentials. The changes also end the backoffs.
Result<CertificateChanges> dns_credential_changes(const CertificateStore& store,
                                                  const DnsCredentials& credentials, WebCrypto& crypto,
                                                  WallTime now);

// Returns the changes that renew a host's certificate now. An internal one is issued right away. An ACME
// order becomes due, unless a rate limit forbids it.
Result<CertificateChanges> renewal_changes(const CertificateStore& store, const HostCertificate& host,
                                           WebCrypto& crypto, WallTime now);

}  // namespace panal
