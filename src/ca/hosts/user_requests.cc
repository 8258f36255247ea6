#include "ca/hosts/user_requests.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "ca/acme/dns_challenge.h"
#include "ca/acme/rate_limits.h"
#include "ca/acme/schedule.h"
#include "ca/hosts/host_reconciler.h"
#include "model/dns_credentials.h"
#include "network/subnet.h"
#include "swarm/http_ingress/values.h"

namespace panal {

// Every node receives the settings, so they must stay small.
static constexpr size_t kMaxTrustedRanges = 256;
static constexpr size_t kMaxCaBundleBytes = 64 << 10;
static constexpr size_t kMaxEmailBytes = 254;
static constexpr size_t kMaxBindingValueBytes = 1024;
static constexpr size_t kMaxTraefikOptionCount = 2000, kMaxTraefikOptionsBytes = 256 << 10;

// ---- Settings

// The address becomes a mailto URL, in which the excluded characters would add recipients or header fields.
static bool is_plain_email(const std::string& email) {
  const auto is_plain = [](char c) {
    return c > ' ' && c <= '~' && !std::string_view(",;:?#%<>\"").contains(c);
  };
  return email.size() <= kMaxEmailBytes && std::ranges::all_of(email, is_plain) &&
         std::ranges::count(email, '@') == 1 && !email.starts_with('@') && !email.ends_with('@');
}

static Result<std::string> normalized_ca_bundle(const std::string& text, WebCrypto& crypto) {
  if (text.empty()) return "";
  if (text.size() > kMaxCaBundleBytes)
    return fail(Code::kInvalid,
                "invalid CA file: it is larger than 64 KiB: include only the ACME server's root");
  auto bundle = crypto.parse_certificates(text);
  if (!bundle) return fail(wrap("invalid CA file", bundle.error()));
  return bundle;
}

// The errors do not quote the values, because a user may have swapped the ID and the key.
static Result<> check_binding(const std::string& key_id, const std::string& hmac_key) {
  if (key_id.empty() != hmac_key.empty())
    return fail(Code::kInvalid,
                "an external account binding needs both --eab-key-id and --eab-hmac-key-file");
  if (key_id.empty()) return {};
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (key_id.size() > kMaxBindingValueBytes || !std::ranges::all_of(key_id, is_visible))
    return fail(Code::kInvalid,
                "invalid EAB key ID: it must be at most 1024 ASCII characters without spaces");
  if (hmac_key.size() > kMaxBindingValueBytes || base64_decode(hmac_key).value_or("").empty())
    return fail(Code::kInvalid, "invalid EAB HMAC key: it must be at most 1024 characters of base64url");
  return {};
}

// A DNS provider and a DNS job replace each other.
static Result<> update_challenge(AcmeSettings& settings, const AcmeSettingsUpdate& update) {
  const bool names_job = !update.dns_job.value_or("").empty();
  const bool names_provider = !update.dns_provider.value_or("").empty();
  if (names_job && names_provider)
    return fail(Code::kInvalid, "--dns-provider and --dns-job cannot be combined");
  settings.dns_job = update.dns_job.value_or(settings.dns_job);
  // The DNS job is the user's service or container that sets the records for DNS-01 challenges. Panal runs a
  // copy of it under this reserved name.
  if (settings.dns_job == acme::kDnsJobName)
    return fail(Code::kInvalid, settings.dns_job + " is the name of the DNS job's copy: name the original");

  settings.dns_provider = names_job ? "" : lower(update.dns_provider.value_or(settings.dns_provider));
  if (names_provider) settings.dns_job.clear();
  if (settings.dns_provider.empty() && (update.dns_credentials || !update.dns_test_domains.empty()))
    return fail(Code::kInvalid, "--dns-credentials and --dns-test need --dns-provider");
  if (update.dns_credentials) return check_dns_credentials({settings.dns_provider, *update.dns_credentials});
  return names_provider ? check_dns_credentials({settings.dns_provider}) : Result<>{};
}

// Applies and validates a change of the ACME settings. The directory is the URL that identifies the CA.
static Result<AcmeSettings> updated_acme(AcmeSettings settings, const AcmeSettingsUpdate& update,
                                         WebCrypto& crypto) {
  // An empty directory turns ACME off, whereas an unset one keeps the current CA.
  if (update.directory == "") return AcmeSettings{};
  if (update.directory && *update.directory != settings.directory) {
    if (!acme::is_https_url(*update.directory))
      return fail(Code::kInvalid, "invalid ACME directory: it must be an HTTPS URL without credentials");
    if (!update.accepts_terms)
      return fail(Code::kInvalid, "the CA at " + *update.directory +
                                      " requires you to accept its terms of service: add --accept-terms");
    settings.directory = *update.directory;
    // These belong to the previous CA.
    settings.ca_bundle.clear();
    settings.eab_key_id.clear();
  }
  if (!settings.is_enabled())
    return fail(Code::kInvalid, "ACME is off: name the CA's directory to turn it on");

  settings.email = update.email.value_or(settings.email);
  if (!settings.email.empty() && !is_plain_email(settings.email))
    return fail(Code::kInvalid, "invalid email address: it must have the form me@example.org");
  TRYV(update_challenge(settings, update));
  if (update.ca_bundle) {
    TRY(settings.ca_bundle, normalized_ca_bundle(*update.ca_bundle, crypto));
  }
  if (update.eab_key_id || update.eab_hmac_key) {
    settings.eab_key_id = update.eab_key_id.value_or("");
    TRYV(check_binding(settings.eab_key_id, update.eab_hmac_key.value_or("")));
  }
  return settings;
}

// Returns the trusted ranges as canonical CIDRs without duplicates. A single address becomes a /32 or a /128.
static Result<std::vector<std::string>> normalized_ranges(const std::vector<std::string>& ranges) {
  if (ranges.size() > kMaxTrustedRanges)
    return fail(Code::kInvalid, "at most " + std::to_string(kMaxTrustedRanges) + " ranges can be trusted");
  std::vector<std::string> out;
  for (const std::string& range : ranges) {
    const auto subnet =
        parse_subnet(range.contains('/') ? range : range + (is_ipv6_address(range) ? "/128" : "/32"));
    if (!subnet)
      return fail(Code::kInvalid,
                  "invalid range \"" + range + "\": it must be an address or a CIDR, such as 192.0.2.0/24");
    if (std::string text = format_subnet(*subnet); std::ranges::find(out, text) == out.end())
      out.push_back(std::move(text));
  }
  return out;
}

Result<> check_traefik_options_size(const std::map<std::string, std::string>& options) {
  size_t bytes = 0;
  for (const auto& [key, value] : options) bytes += key.size() + value.size();
  if (options.size() <= kMaxTraefikOptionCount && bytes <= kMaxTraefikOptionsBytes) return {};
  return fail(Code::kInvalid,
              "Traefik's configuration is too large: the limits are 2000 options and 256 KiB");
}

Result<IngressSettings> updated_settings(IngressSettings settings, const IngressSettingsUpdate& update,
                                         WebCrypto& crypto) {
  settings.is_configured = true;
  settings.traefik_labels = update.traefik_labels.value_or(settings.traefik_labels);
  settings.access_log = update.access_log.value_or(settings.access_log);
  if (update.acme) {
    TRY(settings.acme, updated_acme(settings.acme, *update.acme, crypto));
  }
  if (update.trusted_ranges) {
    TRY(settings.trusted_ranges, normalized_ranges(*update.trusted_ranges));
  }
  if (update.proxy_protocol_ranges) {
    TRY(settings.proxy_protocol_ranges, normalized_ranges(*update.proxy_protocol_ranges));
  }
  if (update.traefik_options) {
    TRYV(check_traefik_options_size(*update.traefik_options));
    settings.traefik_options = *update.traefik_options;
  }
  return settings;
}

// ---- The external account binding

std::optional<AccountBinding> updated_binding(const AcmeSettings& updated, const AcmeSettingsUpdate& update) {
  if (updated.eab_key_id.empty()) return AccountBinding{};
  if (!update.eab_hmac_key) return std::nullopt;
  return AccountBinding{updated.eab_key_id, *update.eab_hmac_key};
}

Result<CertificateChanges> binding_changes(const CertificateStore& store, const AccountBinding& binding,
                                           WebCrypto& crypto, WallTime now) {
  if (binding == (store.issuer() ? store.issuer()->account.binding : AccountBinding{}))
    return CertificateChanges{};
  TRY(CertificateIssuer issuer, find_or_create_issuer(store, crypto, now));
  issuer.account.binding = binding;
  // A corrected key under the same ID counts as a change of the settings, which ends the backoffs.
  if (issuer.account.settings.eab_key_id == binding.key_id) issuer.account.settings.eab_key_id.clear();
  return CertificateChanges{.issuer = std::move(issuer)};
}

// ---- The DNS provider

static constexpr size_t kMaxDnsTestHosts = 8;

Result<std::vector<std::string>> dns_test_hosts(const std::vector<std::string>& named,
                                                const std::vector<const CertificateStore*>& stores) {
  if (named.size() > kMaxDnsTestHosts) return fail(Code::kInvalid, "at most 8 domains can be tested at once");
  std::vector<std::string> hosts;
  for (const std::string& name : named) {
    TRY(std::string host, parse_route_host(name));
    hosts.push_back(std::move(host));
  }
  // A provider of public zones has no private ones.
  if (!std::ranges::all_of(hosts, is_private_host)) std::erase_if(hosts, is_private_host);
  if (!hosts.empty()) return hosts;

  std::set<std::string> domains;
  for (const CertificateStore* store : stores)
    for (const CertificateRequest& request : store->requests()) {
      // Without DNS-01, the routes that are about to use ACME may still request the internal CA.
      const AcmeSettings& acme = store->settings().acme;
      const bool may_switch = request.source == CertificateSource::kInternal &&
                              !is_private_host(request.host) &&
                              (!acme.is_enabled() || (!acme.uses_dns() && request.host.starts_with("*.")));
      if ((request.source == CertificateSource::kAcme || may_switch) && hosts.size() < kMaxDnsTestHosts &&
          domains.insert(acme::registered_domain(request.host)).second)
        hosts.push_back(request.host);
    }
  if (hosts.empty())
    return fail(Code::kInvalid,
                "no route has a domain in which to test the DNS credentials: add --dns-test DOMAIN");
  return hosts;
}

Result<CertificateChanges> dns_credential_changes(const CertificateStore& store,
                                                  const DnsCredentials& credentials, WebCrypto& crypto,
                                                  WallTime now) {
  if (credentials.empty() && !store.issuer()) return CertificateChanges{};
  TRY(CertificateIssuer issuer, find_or_create_issuer(store, crypto, now));
  issuer.account.dns_credentials = credentials;
  issuer.account.settings.dns_provider.clear();  // This counts as a change of the settings.
  if (store.issuer() && issuer.account == store.issuer()->account) return CertificateChanges{};
  return CertificateChanges{.issuer = std::move(issuer)};
}

// ---- Renewals

Result<CertificateChanges> renewal_changes(const CertificateStore& store, const HostCertificate& host,
                                           WebCrypto& crypto, WallTime now) {
  const std::string& name = host.meta.id;
  if (host.source == CertificateSource::kSecret)
    return fail(Code::kConflict, "the certificate of " + name +
                                     " comes from a secret: run panal secret update " + host.secret);
  // Visitors would not trust the certificate from the internal CA.
  if (host.source == CertificateSource::kInternal && !host.imported.empty())
    return fail(Code::kConflict, "the certificate of " + name +
                                     " is imported: to replace it, run panal ingress acme, or give the route "
                                     "tls=acme or tls=secret:NAME");
  TRY(const CertificateIssuer issuer, find_or_create_issuer(store, crypto, now));
  HostCertificate renewed = host;
  if (host.source == CertificateSource::kInternal) {
    TRY(renewed.internal, issue_internal_certificate(issuer, crypto, name, now));
    return CertificateChanges{.hosts = {std::move(renewed)}};
  }

  if (const std::string error = acme::settings_error(store.settings().acme, name); !error.empty())
    return fail(Code::kConflict, "cannot renew " + name + ": " + error);
  if (const auto delay = acme::order_delay(issuer.account, host, now))
    return fail(Code::kConflict, "cannot renew " + name + " before " +
                                     rfc3339(std::chrono::ceil<std::chrono::seconds>(delay->until)) + ": " +
                                     delay->reason);
  // The renewal becomes due at once, because the start of the validity lies in the past on every manager's
  // clock.
  renewed.acme.renew_at = host.acme.certificate.not_before;
  renewed.acme.is_requested = !host.imported.empty();
  renewed.acme.retry_at = {};
  renewed.acme.error.clear();
  renewed.acme.error_cause = CertificateFailure::kUnknown;
  return CertificateChanges{.hosts = {std::move(renewed)}};
}

}  // namespace panal
