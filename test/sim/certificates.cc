#include "sim/certificates.h"

#include <algorithm>

#include "base/text.h"

namespace panal::sim {

static constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----\n",
                                  kEnd = "-----END CERTIFICATE-----\n",
                                  kKey = "-----BEGIN PRIVATE KEY-----\n",
                                  kKeyEnd = "-----END PRIVATE KEY-----\n";
static constexpr Duration kLifeOfCa = 20 * 365 * 24h;

static std::string key_text(const std::string& key) {
  return std::string(kKey) + key + "\n" + std::string(kKeyEnd);
}
static std::string key_of(const std::string& text) {
  return text.starts_with(kKey) ? text.substr(kKey.size(), text.find('\n', kKey.size()) - kKey.size()) : "";
}

static int64_t number(WallTime t) { return t.time_since_epoch().count(); }
static WallTime time(const std::string& text) {
  return WallTime(Duration(std::strtoll(text.c_str(), nullptr, 10)));
}

std::string SimCertificate::text() const {
  std::string out(kBegin);
  for (const auto* part : {&key, &issuer, &node_id, &role, &cluster}) out += *part + " ";
  return out + std::to_string(number(issued)) + " " + std::to_string(number(expires)) + "\n" +
         std::string(kEnd);
}

std::optional<SimCertificate> SimCertificate::read(const std::string& pem) {
  const size_t begin = pem.find(kBegin);
  if (begin == std::string::npos) return std::nullopt;
  const size_t from = begin + kBegin.size();
  const auto words = split(pem.substr(from, pem.find('\n', from) - from), ' ');
  if (words.size() != 7) return std::nullopt;
  return SimCertificate{words[0], words[1], words[2], words[3], words[4], time(words[5]), time(words[6])};
}

std::vector<SimCertificate> SimCertificate::read_all(const std::string& pem) {
  std::vector<SimCertificate> out;
  for (size_t at = 0; (at = pem.find(kBegin, at)) != std::string::npos; at += kBegin.size())
    if (auto one = read(pem.substr(at, pem.find(kEnd, at) - at))) out.push_back(std::move(*one));
  return out;
}

static std::unexpected<Error> unreadable() { return fail(Code::kInvalid, "certificate: not readable"); }

Result<KeyPair> SimCrypto::make_ca(const std::string&) {
  const std::string key = hex(entropy_.bytes(8));
  const SimCertificate ca{key, key, "swarm-ca", "ca", "-", {}, WallTime(kLifeOfCa * 10)};
  return KeyPair{ca.text(), key_text(key)};
}

Result<KeyPair> SimCrypto::make_request(const std::string& given) {
  const std::string key = given.empty() ? hex(entropy_.bytes(8)) : key_of(given);
  return KeyPair{"request " + key, key_text(key)};
}

bool SimCrypto::proves(const std::string& request, const std::string& certificate) {
  const auto c = SimCertificate::read(certificate);
  return c && request == "request " + c->key;
}

Result<std::string> SimCrypto::sign(const std::string& request, const KeyPair& ca, const std::string& node_id,
                                    const std::string& role, const std::string& cluster, WallTime now,
                                    Duration validity) {
  const auto issuer = SimCertificate::read(ca.certificate);
  if (!issuer || issuer->key != key_of(ca.key)) return fail(Code::kInvalid, "sign certificate: no such key");
  if (!request.starts_with("request ")) return fail(Code::kInvalid, "certificate request: not readable");
  return SimCertificate{request.substr(8), issuer->key, node_id, role, cluster, now, now + validity}.text();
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

Result<std::string> SimCrypto::issuer(const std::string& certificate, const std::string& authorities) {
  const auto c = SimCertificate::read(certificate);
  for (const auto& authority : SimCertificate::read_all(authorities))
    if (c && authority.key == c->issuer) return authority.text();
  return fail(Code::kInvalid, "the node's certificate is from none of the swarm's authorities");
}

Result<Crypto::Names> SimCrypto::names(const std::string& certificate) {
  const auto c = SimCertificate::read(certificate);
  if (!c) return unreadable();
  return Names{c->node_id, c->key};
}

Result<KeyPair> SimCrypto::read_ca(const std::string& certificate, const std::string& key) {
  const auto c = SimCertificate::read(certificate);
  if (!c) return unreadable();
  if (!key.empty() && key_of(key) != c->key) return fail(Code::kInvalid, "certificate key mismatch");
  return KeyPair{certificate, key};
}

Result<> check_certificate(const SimCertificate& shown, const SimCertificate& own,
                           const std::vector<SimCertificate>& authorities, WallTime now,
                           bool forgives_ended) {
  if (std::ranges::none_of(authorities, [&](const auto& a) { return a.key == shown.issuer; }))
    return fail(Code::kUnavailable, "tls handshake: certificate signed by unknown authority");
  if (now >= shown.expires && now < own.expires && !forgives_ended)
    return fail(Code::kUnavailable, "tls handshake: certificate has expired");
  return {};
}

}  // namespace panal::sim
