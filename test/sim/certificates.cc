#include "sim/certificates.h"

#include <algorithm>

#include "base/text.h"

namespace panal::sim {

static constexpr std::string_view kCertificateBegin = "-----BEGIN CERTIFICATE-----\n",
                                  kCertificateEnd = "-----END CERTIFICATE-----\n",
                                  kKeyBegin = "-----BEGIN PRIVATE KEY-----\n",
                                  kKeyEnd = "-----END PRIVATE KEY-----\n";
static constexpr Duration kRootValidity = 20 * 365 * 24h;

static std::string key_text(const std::string& key) {
  return std::string(kKeyBegin) + key + "\n" + std::string(kKeyEnd);
}
static std::string key_of(const std::string& text) {
  return text.starts_with(kKeyBegin)
             ? text.substr(kKeyBegin.size(), text.find('\n', kKeyBegin.size()) - kKeyBegin.size())
             : "";
}

static int64_t number(WallTime t) { return t.time_since_epoch().count(); }
static WallTime time(const std::string& text) {
  return WallTime(Duration(std::strtoll(text.c_str(), nullptr, 10)));
}

std::string SimCertificate::text() const {
  std::string out(kCertificateBegin);
  for (const auto* part : {&key, &issuer, &node_id, &role, &cluster}) out += *part + " ";
  return out + std::to_string(number(issued)) + " " + std::to_string(number(expires)) + "\n" +
         std::string(kCertificateEnd);
}

std::optional<SimCertificate> SimCertificate::read(const std::string& pem) {
  const size_t begin = pem.find(kCertificateBegin);
  if (begin == std::string::npos) return std::nullopt;
  const size_t from = begin + kCertificateBegin.size();
  const auto columns = split(pem.substr(from, pem.find('\n', from) - from), ' ');
  if (columns.size() != 7) return std::nullopt;
  return SimCertificate{columns[0], columns[1],       columns[2],      columns[3],
                        columns[4], time(columns[5]), time(columns[6])};
}

std::vector<SimCertificate> SimCertificate::read_all(const std::string& pem) {
  std::vector<SimCertificate> out;
  for (size_t at = 0; (at = pem.find(kCertificateBegin, at)) != std::string::npos;
       at += kCertificateBegin.size())
    if (auto one = read(pem.substr(at, pem.find(kCertificateEnd, at) - at))) out.push_back(std::move(*one));
  return out;
}

static std::unexpected<Error> unreadable() { return fail(Code::kInvalid, "certificate: not readable"); }

Result<KeyPair> SimCrypto::create_ca(const std::string&) {
  const std::string key = hex(entropy_.bytes(8));
  const SimCertificate ca{key, key, "swarm-ca", "ca", "-", {}, WallTime(kRootValidity * 10)};
  return KeyPair{ca.text(), key_text(key)};
}

Result<KeyPair> SimCrypto::create_csr(const std::string& existing_key) {
  const std::string key = existing_key.empty() ? hex(entropy_.bytes(8)) : key_of(existing_key);
  return KeyPair{"request " + key, key_text(key)};
}

bool SimCrypto::csr_matches_certificate(const std::string& csr, const std::string& certificate) {
  const auto c = SimCertificate::read(certificate);
  return c && csr == "request " + c->key;
}

Result<std::string> SimCrypto::sign(const std::string& csr, const KeyPair& ca, const std::string& node_id,
                                    const std::string& role, const std::string& cluster, WallTime now,
                                    Duration validity) {
  const auto issuer = SimCertificate::read(ca.certificate);
  if (!issuer || issuer->key != key_of(ca.key)) return fail(Code::kInvalid, "sign certificate: no such key");
  if (!csr.starts_with("request ")) return fail(Code::kInvalid, "certificate request: not readable");
  return SimCertificate{csr.substr(8), issuer->key, node_id, role, cluster, now, now + validity}.text();
}

Result<std::string> SimCrypto::fingerprint(const std::string& certificate) {
  const auto c = SimCertificate::read(certificate);
  if (!c) return unreadable();
  return std::string(64 - c->key.size(), '0') + c->key;
}

Result<Crypto::Subject> SimCrypto::subject(const std::string& certificate) {
  const auto c = SimCertificate::read(certificate);
  if (!c) return unreadable();
  return Subject{c->node_id, c->role, c->cluster, c->issued, c->expires};
}

Result<std::string> SimCrypto::find_issuer(const std::string& certificate, const std::string& trusted_cas) {
  const auto c = SimCertificate::read(certificate);
  for (const auto& root : SimCertificate::read_all(trusted_cas))
    if (c && root.key == c->issuer) return root.text();
  return fail(Code::kInvalid, "the node's certificate is from none of the swarm's authorities");
}

Result<Crypto::IssuerInfo> SimCrypto::issuer_info(const std::string& certificate) {
  const auto c = SimCertificate::read(certificate);
  if (!c) return unreadable();
  return IssuerInfo{c->node_id, c->key};
}

Result<KeyPair> SimCrypto::parse_ca(const std::string& certificate, const std::string& key) {
  const auto c = SimCertificate::read(certificate);
  if (!c) return unreadable();
  if (!key.empty() && key_of(key) != c->key) return fail(Code::kInvalid, "certificate key mismatch");
  return KeyPair{certificate, key};
}

static std::string signature_of(const std::string& key_id, const std::string& message) {
  return key_id + " " + std::to_string(std::hash<std::string>{}(message));
}

Result<std::string> SimCrypto::sign_message(const std::string& key, const std::string& message) {
  return signature_of(key_of(key), message);
}

bool SimCrypto::verify_message(const std::string& certificate, const std::string& message,
                               const std::string& signature) {
  const auto signer = SimCertificate::read(certificate);
  return signer && signature == signature_of(signer->key, message);
}

Result<> check_certificate(const SimCertificate& presented, const SimCertificate& own,
                           const std::vector<SimCertificate>& trusted_cas, WallTime now,
                           bool accept_expired) {
  if (std::ranges::none_of(trusted_cas, [&](const auto& a) { return a.key == presented.issuer; }))
    return fail(Code::kUnavailable, "tls handshake: certificate signed by unknown authority");
  if (now >= presented.expires && now < own.expires && !accept_expired)
    return fail(Code::kUnavailable, "tls handshake: certificate has expired");
  return {};
}

}  // namespace panal::sim
