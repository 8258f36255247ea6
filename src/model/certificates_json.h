// The JSON encoding of model/certificates.h. Include this header only in .cc files.
#pragma once
#include "model/certificates.h"
#include "model/cluster_json.h"

namespace panal {

template <class A>
void fields(A& a, IssuedCertificate& c) {
  a.opt("Chain", c.chain);
  a.opt("Key", c.key);
  optional_time_field(a, "NotBefore", c.not_before);
  optional_time_field(a, "NotAfter", c.not_after);
}
template <class A>
void fields(A& a, AcmeOrder& o) {
  a.opt("URL", o.url);
  a.opt("Key", o.key);
  optional_time_field(a, "StartedAt", o.started);
  a.opt("DNSName", o.dns_name);
  a.opt("DNSValue", o.dns_value);
  a.opt("Over", o.is_over);
}
template <class A>
void fields(A& a, AcmeState& s) {
  a.opt("Certificate", s.certificate);
  a.opt("Directory", s.directory);
  optional_time_field(a, "RenewAt", s.renew_at);
  a.opt("Requested", s.is_requested);
  a.opt("Order", s.order);
  a.opt("Failures", s.failures);
  a.opt("TransientFailures", s.transient_failures);
  optional_time_field(a, "RetryAt", s.retry_at);
  a.opt("Proxies", s.proxy_count);
  a.opt("Error", s.error);
  a.opt("ErrorCause", s.error_cause);
}
template <class A>
void fields(A& a, HostCertificate& c) {
  a("Meta", c.meta);
  a("Source", c.source);
  a("Routed", c.is_routed);
  a.opt("Secret", c.secret);
  a.opt("FromSecret", c.from_secret);
  a.opt("SecretError", c.secret_error);
  a.opt("Internal", c.internal);
  a.opt("ACME", c.acme);
  a.opt("Imported", c.imported);
  a.opt("ImportedNames", c.imported_names);
  a.opt("ImportError", c.import_error);
}
template <class A>
void fields(A& a, AccountBinding& b) {
  a.opt("KeyID", b.key_id);
  a.opt("HMACKey", b.hmac_key);
}
template <class A>
void fields(A& a, DnsCredentials& c) {
  a.opt("Provider", c.provider);
  a.opt("Variables", c.variables);
}
template <class A>
void fields(A& a, AcmeAccount& c) {
  a.opt("Key", c.key);
  a.opt("Thumbprint", c.thumbprint);
  a.opt("URL", c.url);
  a.opt("Settings", c.settings);
  optional_time_field(a, "RetryAt", c.retry_at);
  a.opt("Budgets", c.budgets);
  a.opt("Binding", c.binding);
  a.opt("DNSCredentials", c.dns_credentials);
}
template <class A>
void fields(A& a, CertificateIssuer& i) {
  a("Meta", i.meta);
  a("CACertificate", i.ca_certificate);
  a("CAKey", i.ca_key);
  a.opt("Account", i.account);
}
template <class A>
void fields(A& a, ServedCertificate& c) {
  a("Host", c.host);
  a("PEM", c.pem);
  a.opt("Thumbprint", c.acme_thumbprint);
}

PANAL_JSON(extern, HostCertificate)
PANAL_JSON(extern, CertificateIssuer)

}  // namespace panal
