#include "ca/config.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr std::string_view kCertificateEnd = "-----END CERTIFICATE-----\n";
static constexpr Duration kMinRootValidity = 365 * 24h;  // As in Docker.

static std::unexpected<Error> invalid_argument(const std::string& reason) {
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + reason);
}

std::vector<std::string> split_certificates(const std::string& text) {
  std::vector<std::string> out;
  size_t from = 0;
  for (size_t at = 0; (at = text.find(kCertificateEnd, from)) != std::string::npos;
       from = at + kCertificateEnd.size())
    out.push_back(text.substr(from, at + kCertificateEnd.size() - from));
  return out;
}

static Result<> normalize_external_ca(Crypto& crypto, ExternalCa& external) {
  external.protocol = lower(external.protocol);
  if (external.protocol != "cfssl")
    return fail(Code::kInvalid, "invalid protocol: \"" + external.protocol + "\"");
  // The URL must have more than the 8 characters of "https://".
  if (!lower(external.url).starts_with("https://") || external.url.size() <= 8)
    return invalid_argument("the URL of the external CA \"" + external.url + "\" must begin with https://");
  if (external.ca_certificate.empty()) return {};
  // Docker stores any text here. An entry whose certificate does not match a root of the swarm is never used.
  if (auto parsed = crypto.parse_ca(external.ca_certificate, ""))
    external.ca_certificate = parsed->certificate;
  return {};
}

Result<CaConfig> normalize_ca_config(Crypto& crypto, CaConfig config, WallTime now) {
  for (ExternalCa& external : config.external) TRYV(normalize_external_ca(crypto, external));
  if (config.root.certificate.empty()) {
    if (!config.root.key.empty())
      return invalid_argument("if a signing CA key is provided, the signing CA cert must also be provided");
    return config;
  }
  auto parsed = crypto.parse_ca(config.root.certificate, config.root.key);
  if (!parsed) return invalid_argument(parsed.error().message);
  config.root = std::move(*parsed);
  TRY(const auto subject, crypto.subject(config.root.certificate));
  if (subject.expires < now)
    return invalid_argument("the CA certificate expired on " + rfc3339(subject.expires));
  if (subject.expires < now + kMinRootValidity) return invalid_argument("CA certificate expires too soon");
  return config;
}

std::vector<ExternalRoot> required_external_roots(const ClusterSettings& settings, const CaConfig& config) {
  if (!config.root.certificate.empty() && config.root.key.empty())
    return {{config.root.certificate, "desired"}};
  std::vector<ExternalRoot> out;
  if (!config.root.certificate.empty() || config.generate_root || config.external == settings.external_cas)
    return out;
  if (settings.ca_key.empty()) out.push_back({settings.ca_certificate, "current"});
  if (!settings.next_ca_certificate.empty() && settings.next_ca_key.empty())
    out.push_back({settings.next_ca_certificate, "next"});
  return out;
}

std::vector<std::string> external_ca_urls(const std::vector<ExternalCa>& external,
                                          const std::string& certificate, const ClusterSettings& settings) {
  std::vector<std::string> out;
  for (const ExternalCa& e : external)
    // An entry without a certificate signs with the swarm's current root.
    if ((e.ca_certificate.empty() ? settings.ca_certificate : e.ca_certificate) == certificate)
      out.push_back(e.url);
  return out;
}

// Fails if another trusted root has the key of `certificate`. If two roots share a key, some verifiers accept
// a chain and others reject it.
static Result<> check_key_is_new(Crypto& crypto, const std::string& certificate,
                                 const ClusterSettings& settings) {
  TRY(const auto next, crypto.issuer_info(certificate));
  for (const auto& known : split_certificates(ca_bundle(settings))) {
    TRY(const auto names, crypto.issuer_info(known));
    if (known != certificate && names.public_key == next.public_key)
      return invalid_argument("Cannot update to a cert with an identical key");
  }
  return {};
}

Result<> update_ca_settings(Crypto& crypto, const CaConfig& config, const std::string& serial,
                            ClusterSettings& settings) {
  const std::string& requested_root = config.root.certificate;
  settings.external_cas = config.external;
  if (requested_root.empty() && !config.generate_root) return {};
  // Requesting the current root cancels a pending rotation. Requesting the next root only sets its key.
  if (requested_root == settings.ca_certificate) {
    settings.ca_key = config.root.key;
    settings.next_ca_certificate.clear();  // The next root has not issued a certificate yet.
    settings.next_ca_key.clear();
    return {};
  }
  if (!requested_root.empty() && requested_root == settings.next_ca_certificate) {
    settings.next_ca_key = config.root.key;
    return {};
  }
  // A rotation may start during another one. The next root has not issued a certificate yet, so it can be
  // replaced. Every root that has signed stays trusted until all nodes have a certificate from the newest.
  KeyPair next = config.root;
  if (requested_root.empty()) {
    TRY(next, crypto.create_ca(serial));
  } else {
    TRYV(check_key_is_new(crypto, requested_root, settings));
  }
  // An external CA without a certificate signs with the current root, not with the next one.
  for (ExternalCa& external : settings.external_cas)
    if (external.ca_certificate.empty()) external.ca_certificate = settings.ca_certificate;
  settings.next_ca_certificate = next.certificate;
  settings.next_ca_key = next.key;
  return {};
}

// All earlier signers stay trusted. If the swarm rotates back to one of them, it leaves that list.
void promote_next_root(ClusterSettings& settings) {
  std::string previous;
  for (const auto& certificate :
       split_certificates(settings.ca_certificate + settings.previous_ca_certificate))
    if (certificate != settings.next_ca_certificate) previous += certificate;
  settings.previous_ca_certificate = std::move(previous);
  settings.ca_certificate = std::exchange(settings.next_ca_certificate, {});
  settings.ca_key = std::exchange(settings.next_ca_key, {});
  if (std::exchange(settings.has_current_backup, false)) settings.has_outdated_backup = true;
}

}  // namespace panal
