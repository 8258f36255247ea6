// The body of POST /panal/ingress/settings, which the client and the daemon share. A member that is unset
// keeps its value, so that concurrent commands do not undo each other.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "model/ingress_settings_json.h"

namespace panal {

struct AcmeSettingsUpdate {
  // An empty directory turns ACME off, and clears the other settings.
  std::optional<std::string> directory = {}, email = {}, ca_bundle = {}, dns_job = {};
  bool accepts_terms = false;  // required whenever the directory changes
  // The external account binding. Both are set together, and empty values remove it. The key is base64url.
  std::optional<std::string> eab_key_id = {}, eab_hmac_key = {};
  // A provider replaces the DNS job, and an empty name removes the provider with its credentials.
  std::optional<std::string> dns_provider = {};
  std::optional<std::map<std::string, std::string>> dns_credentials = {};  // variables, by name
  // The domains in which the daemon tests the credentials. By default, they are those of the routes.
  std::vector<std::string> dns_test_domains = {};
};

struct IngressSettingsUpdate {
  std::optional<AcmeSettingsUpdate> acme = {};
  std::optional<std::vector<std::string>> trusted_ranges = {};
  std::optional<bool> traefik_labels = {};
  std::optional<std::vector<std::string>> proxy_protocol_ranges = {};
  std::optional<bool> access_log = {};
  std::optional<std::map<std::string, std::string>> traefik_options = {};  // replaces the whole map
};

// The response.
struct UpdatedIngressSettings : IngressSettings {
  bool is_dns_verified = false;  // The name servers returned each test record.
  std::vector<std::string> warnings = {};
};

template <class A>
void fields(A& a, UpdatedIngressSettings& updated) {
  fields(a, static_cast<IngressSettings&>(updated));
  a.opt("DNSVerified", updated.is_dns_verified);
  a.opt("Warnings", updated.warnings);
}
template <class A>
void fields(A& a, AcmeSettingsUpdate& u) {
  a.opt("Directory", u.directory);
  a.opt("Email", u.email);
  a.opt("CACert", u.ca_bundle);
  a.opt("DNSJob", u.dns_job);
  a.opt("AcceptTerms", u.accepts_terms);
  a.opt("EABKeyID", u.eab_key_id);
  a.opt("EABHMACKey", u.eab_hmac_key);
  a.opt("DNSProvider", u.dns_provider);
  a.opt("DNSCredentials", u.dns_credentials);
  a.opt("DNSTestDomains", u.dns_test_domains);
}
template <class A>
void fields(A& a, IngressSettingsUpdate& u) {
  a.opt("ACME", u.acme);
  a.opt("TrustedRanges", u.trusted_ranges);
  a.opt("TraefikLabels", u.traefik_labels);
  a.opt("ProxyProtocolRanges", u.proxy_protocol_ranges);
  a.opt("AccessLog", u.access_log);
  a.opt("TraefikOptions", u.traefik_options);
}

}  // namespace panal
