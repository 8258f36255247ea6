#include "ca/config.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr std::string_view kEnd = "-----END CERTIFICATE-----\n";
static constexpr Duration kShortestLife = 365 * 24h;  // Docker's

static std::unexpected<Error> invalid(const std::string& why) {
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + why);
}

std::vector<std::string> single_certificates(const std::string& text) {
  std::vector<std::string> out;
  size_t from = 0;
  for (size_t at = 0; (at = text.find(kEnd, from)) != std::string::npos; from = at + kEnd.size())
    out.push_back(text.substr(from, at + kEnd.size() - from));
  return out;
}

static Result<> check_external(Crypto& crypto, ExternalCa& external) {
  external.protocol = lower(external.protocol);
  if (external.protocol != "cfssl")
    return fail(Code::kInvalid, "invalid protocol: \"" + external.protocol + "\"");
  if (!lower(external.url).starts_with("https://") || external.url.size() <= 8)
    return invalid("the URL of the external CA \"" + external.url + "\" must begin with https://");
  if (external.ca_certificate.empty()) return {};
  // Docker stores any text. An entry whose certificate is not one of the swarm's is never used.
  if (auto read = crypto.read_ca(external.ca_certificate, "")) external.ca_certificate = read->certificate;
  return {};
}

Result<AuthorityWish> check_wish(Crypto& crypto, AuthorityWish wish, WallTime now) {
  for (ExternalCa& external : wish.external) TRYV(check_external(crypto, external));
  if (wish.own.certificate.empty()) {
    if (!wish.own.key.empty())
      return invalid("if a signing CA key is provided, the signing CA cert must also be provided");
    return wish;
  }
  auto read = crypto.read_ca(wish.own.certificate, wish.own.key);
  if (!read) return invalid(read.error().message);
  wish.own = std::move(*read);
  TRY(const auto life, crypto.subject(wish.own.certificate));
  if (life.expires < now) return invalid("the CA certificate expired on " + rfc3339(life.expires));
  if (life.expires < now + kShortestLife) return invalid("CA certificate expires too soon");
  return wish;
}

std::vector<KeyElsewhere> must_answer(const ClusterSettings& c, const AuthorityWish& wish) {
  if (!wish.own.certificate.empty() && wish.own.key.empty()) return {{wish.own.certificate, "desired"}};
  std::vector<KeyElsewhere> out;
  if (!wish.own.certificate.empty() || wish.fresh || wish.external == c.external_cas) return out;
  if (c.ca_key.empty()) out.push_back({c.ca_certificate, "current"});
  if (!c.next_ca_certificate.empty() && c.next_ca_key.empty()) out.push_back({c.next_ca_certificate, "next"});
  return out;
}

std::vector<std::string> urls_for(const std::vector<ExternalCa>& external, const std::string& certificate,
                                  const ClusterSettings& c) {
  std::vector<std::string> out;
  for (const ExternalCa& e : external)
    if ((e.ca_certificate.empty() ? c.ca_certificate : e.ca_certificate) == certificate) out.push_back(e.url);
  return out;
}

// A chain in which two certificates have the same key is valid for some and not for others.
static Result<> check_fresh_key(Crypto& crypto, const std::string& certificate, const ClusterSettings& c) {
  TRY(const auto next, crypto.names(certificate));
  for (const auto& known : single_certificates(authorities(c))) {
    TRY(const auto names, crypto.names(known));
    if (known != certificate && names.public_key == next.public_key)
      return invalid("Cannot update to a cert with an identical key");
  }
  return {};
}

Result<> take_wish(Crypto& crypto, const AuthorityWish& wish, const std::string& number, ClusterSettings& c) {
  const std::string& own = wish.own.certificate;
  c.external_cas = wish.external;
  if (own.empty() && !wish.fresh) return {};
  if (own == c.ca_certificate) {
    c.ca_key = wish.own.key;
    c.next_ca_certificate.clear();  // nobody has a certificate of it yet
    c.next_ca_key.clear();
    return {};
  }
  if (!own.empty() && own == c.next_ca_certificate) {
    c.next_ca_key = wish.own.key;
    return {};
  }
  // A rotation may start during another one. No certificate comes from a next CA yet, so it can be replaced,
  // and every CA that has signed stays trusted until all nodes have a certificate from the newest.
  KeyPair next = wish.own;
  if (own.empty()) {
    TRY(next, crypto.make_ca(number));
  } else {
    TRYV(check_fresh_key(crypto, own, c));
  }
  // Who stands there without a certificate signs for the authority that goes, not for the next one.
  for (ExternalCa& external : c.external_cas)
    if (external.ca_certificate.empty()) external.ca_certificate = c.ca_certificate;
  c.next_ca_certificate = next.certificate;
  c.next_ca_key = next.key;
  return {};
}

void let_next_sign(ClusterSettings& c) {
  std::string last;
  for (const auto& certificate : single_certificates(c.ca_certificate + c.last_ca_certificate))
    if (certificate != c.next_ca_certificate) last += certificate;
  c.last_ca_certificate = std::move(last);
  c.ca_certificate = std::exchange(c.next_ca_certificate, {});
  c.ca_key = std::exchange(c.next_ca_key, {});
}

}  // namespace panal
