// What users may make the swarm's certificate authority, with real certificates.
#include "ca/config.h"
#include "sys/tls/openssl_crypto.h"

#undef CHECK
#include <doctest/doctest.h>

namespace panal {

static const std::unique_ptr<Crypto> kCrypto = make_openssl_crypto();
static constexpr WallTime kNow{1'800'000'000s};

static KeyPair authority() { return *kCrypto->make_ca("users'"); }

static ClusterSettings settings() {
  const KeyPair ca = *kCrypto->make_ca("");
  ClusterSettings c;
  c.ca_certificate = ca.certificate;
  c.ca_key = ca.key;
  return c;
}

static std::string refusal(const KeyPair& own, WallTime now = kNow) {
  const auto checked = kCrypto ? check_wish(*kCrypto, {own, {}, false}, now) : std::unexpected(Error{});
  return checked ? "" : checked.error().message.substr(checked.error().message.find("desc = ") + 7);
}

static std::string replaced(std::string text, const std::string& from, const std::string& to) {
  for (size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
  return text;
}

static std::string utf16(const std::string& text) {
  std::string out = "\xff\xfe";
  for (const char c : text) out += {c, '\0'};
  return out;
}

TEST_CASE("a CA's files count by what they hold, whatever an editor made of them") {
  const KeyPair clean = authority();
  const auto windows = [](const std::string& text) { return "\xef\xbb\xbf" + replaced(text, "\n", "\r\n"); };
  const auto commented = [](const std::string& text) { return "# our CA\n\n" + text + "\n\n"; };
  const auto same = [&](const KeyPair& given) {
    const auto checked = check_wish(*kCrypto, {given, {}, false}, kNow);
    return checked && checked->own.certificate == clean.certificate && checked->own.key == clean.key;
  };
  CHECK(same(clean));
  CHECK(same({windows(clean.certificate), windows(clean.key)}));
  CHECK(same({commented(clean.certificate), commented(clean.key)}));
  CHECK(same({utf16(clean.certificate), utf16(clean.key)}));
  CHECK(same({replaced(clean.certificate, "\n", "\r"), clean.key}));
}

TEST_CASE("a CA that cannot sign for the swarm is refused, and why") {
  const KeyPair ca = authority();
  CHECK(refusal({ca.certificate, authority().key}).starts_with("certificate key mismatch"));
  CHECK(refusal({"rubbish", ca.key}).starts_with("the CA certificate cannot be read"));
  CHECK(refusal({ca.certificate, "rubbish"}).starts_with("the CA key cannot be read"));
  CHECK(refusal({"", ca.key}) ==
        "if a signing CA key is provided, the signing CA cert must also be provided");
  CHECK(refusal({ca.certificate + authority().certificate, ca.key}) ==
        "the desired CA certificate cannot contain multiple certificates");
  const WallTime end = kCrypto->subject(ca.certificate)->expires;
  CHECK(refusal(ca, end + 24h).starts_with("the CA certificate expired on "));
  CHECK(refusal(ca, end - 300 * 24h) == "CA certificate expires too soon");
  CHECK(refusal(ca, end - 400 * 24h).empty());
  const KeyPair request = *kCrypto->make_request("");
  const std::string leaf = *kCrypto->sign(request.certificate, ca, "n", "worker", "c", kNow, 10'000 * 24h);
  CHECK(refusal({leaf, request.key}).starts_with("the certificate is not a CA certificate"));
}

TEST_CASE("an external CA is named by protocol and URL") {
  const auto refused = [](const ExternalCa& external) {
    const auto checked = check_wish(*kCrypto, {{}, {external}, false}, kNow);
    return checked ? "" : checked.error().message;
  };
  CHECK(refused({"CFSSL", "https://ca.example/sign", "", {}}).empty());
  CHECK(refused({"acme", "https://ca.example/sign", "", {}}) == "invalid protocol: \"acme\"");
  CHECK(refused({"cfssl", "http://ca.example/sign", "", {}}).ends_with("must begin with https://"));
  CHECK(refused({"cfssl", "https://ca.example/sign", "rubbish", {}}).empty());  // as in Docker
}

TEST_CASE("another authority signs once all trust it, and the old one is trusted until nobody needs it") {
  ClusterSettings c = settings();
  const std::string first = c.ca_certificate;
  const KeyPair own = authority();
  REQUIRE(take_wish(*kCrypto, {own, {}, false}, "2", c).has_value());
  CHECK((c.ca_certificate == first && c.next_ca_certificate == own.certificate));
  let_next_sign(c);
  CHECK((c.ca_certificate == own.certificate && c.ca_key == own.key && c.last_ca_certificate == first));
  CHECK(c.next_ca_certificate.empty());
}

TEST_CASE("a CA rotation can start during another one") {
  ClusterSettings c = settings();
  const std::string first = c.ca_certificate;
  const KeyPair abandoned = authority();
  REQUIRE(take_wish(*kCrypto, {abandoned, {}, false}, "2", c).has_value());
  REQUIRE(take_wish(*kCrypto, {{}, {}, true}, "3", c).has_value());  // before the next CA signs
  CHECK(!authorities(c).contains(abandoned.certificate));
  let_next_sign(c);
  const std::string second = c.ca_certificate;
  REQUIRE(take_wish(*kCrypto, {{}, {}, true}, "4", c).has_value());  // and after
  let_next_sign(c);
  CHECK(c.last_ca_certificate == second + first);
}

TEST_CASE("a change of authority can be taken back") {
  ClusterSettings c = settings();
  const KeyPair first{c.ca_certificate, c.ca_key}, own = authority();
  REQUIRE(take_wish(*kCrypto, {own, {}, false}, "2", c).has_value());
  REQUIRE(take_wish(*kCrypto, {first, {}, false}, "2", c).has_value());  // before it signs
  CHECK((c.next_ca_certificate.empty() && c.ca_certificate == first.certificate));
  REQUIRE(take_wish(*kCrypto, {own, {}, false}, "2", c).has_value());
  let_next_sign(c);
  REQUIRE(take_wish(*kCrypto, {first, {}, false}, "2", c).has_value());  // and after
  let_next_sign(c);
  CHECK((c.ca_certificate == first.certificate && c.last_ca_certificate == own.certificate));
}

TEST_CASE("an external CA must answer for a certificate whose key the swarm does not have") {
  ClusterSettings c = settings();
  const KeyPair own = authority();
  const ExternalCa external{"cfssl", "https://ca.example/sign", own.certificate, {}};
  const AuthorityWish wish{{own.certificate, ""}, {external}, false};
  REQUIRE(must_answer(c, wish).size() == 1);
  CHECK(must_answer(c, wish)[0].name == "desired");
  REQUIRE(take_wish(*kCrypto, wish, "2", c).has_value());
  CHECK(urls_for(c.external_cas, c.ca_certificate, c).empty());
  let_next_sign(c);
  CHECK(urls_for(c.external_cas, c.ca_certificate, c) == std::vector<std::string>{"https://ca.example/sign"});
  CHECK(must_answer(c, {{}, {external}, false}).empty());  // other settings of the swarm
  REQUIRE(must_answer(c, {{}, {}, false}).size() == 1);
  CHECK(must_answer(c, {{}, {}, false})[0].name == "current");
  // It may be gone for good: then the swarm gets another one all the same.
  CHECK(must_answer(c, {{}, {external}, true}).empty());
  CHECK(take_wish(*kCrypto, {{}, {external}, true}, "3", c).has_value());
}

TEST_CASE("a request proves who has the key of a certificate") {
  const KeyPair own = authority();
  CHECK(kCrypto->proves(kCrypto->make_request(own.key)->certificate, own.certificate));
  CHECK(!kCrypto->proves(kCrypto->make_request("")->certificate, own.certificate));
  CHECK(!kCrypto->proves("rubbish", own.certificate));
}

}  // namespace panal
