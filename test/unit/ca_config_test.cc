// Tests the validation of CA configurations and the steps of a root rotation, with real certificates.
#include "ca/config.h"
#include "node/root_rotation.h"
#include "sys/tls/openssl_crypto.h"

#include <doctest/doctest.h>

namespace panal {

static const std::unique_ptr<Crypto> kCrypto = make_openssl_crypto();
static constexpr WallTime kNow{1'800'000'000s};

static KeyPair make_root() { return *kCrypto->create_ca("users'"); }

static ClusterSettings make_settings() {
  const KeyPair ca = *kCrypto->create_ca("");
  ClusterSettings c;
  c.ca_certificate = ca.certificate;
  c.ca_key = ca.key;
  return c;
}

static std::string rejection(const KeyPair& custom, WallTime now = kNow) {
  const auto checked =
      kCrypto ? normalize_ca_config(*kCrypto, {custom, {}, false}, now) : std::unexpected(Error{});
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

TEST_CASE("CA files are normalized regardless of encoding, line endings and comments") {
  const KeyPair clean = make_root();
  const auto windows = [](const std::string& text) { return "\xef\xbb\xbf" + replaced(text, "\n", "\r\n"); };
  const auto commented = [](const std::string& text) { return "# our CA\n\n" + text + "\n\n"; };
  const auto normalizes = [&](const KeyPair& input) {
    const auto checked = normalize_ca_config(*kCrypto, {input, {}, false}, kNow);
    return checked && checked->root.certificate == clean.certificate && checked->root.key == clean.key;
  };
  CHECK(normalizes(clean));
  CHECK(normalizes({windows(clean.certificate), windows(clean.key)}));
  CHECK(normalizes({commented(clean.certificate), commented(clean.key)}));
  CHECK(normalizes({utf16(clean.certificate), utf16(clean.key)}));
  CHECK(normalizes({replaced(clean.certificate, "\n", "\r"), clean.key}));
}

TEST_CASE("a CA that cannot sign for the swarm is rejected with the reason") {
  const KeyPair ca = make_root();
  CHECK(rejection({ca.certificate, make_root().key}).starts_with("certificate key mismatch"));
  CHECK(rejection({"rubbish", ca.key}).starts_with("the CA certificate cannot be read"));
  CHECK(rejection({ca.certificate, "rubbish"}).starts_with("the CA key cannot be read"));
  CHECK(rejection({"", ca.key}) ==
        "if a signing CA key is provided, the signing CA cert must also be provided");
  CHECK(rejection({ca.certificate + make_root().certificate, ca.key}) ==
        "the desired CA certificate cannot contain multiple certificates");
  const WallTime end = kCrypto->subject(ca.certificate)->expires;
  CHECK(rejection(ca, end + 24h).starts_with("the CA certificate expired on "));
  CHECK(rejection(ca, end - 300 * 24h) == "CA certificate expires too soon");
  CHECK(rejection(ca, end - 400 * 24h).empty());
  const KeyPair csr = *kCrypto->create_csr("");
  const std::string leaf = *kCrypto->sign(csr.certificate, ca, "n", "worker", "c", kNow, 10'000 * 24h);
  CHECK(rejection({leaf, csr.key}).starts_with("the certificate is not a CA certificate"));
}

TEST_CASE("the protocol and URL of an external CA are validated") {
  const auto external_rejection = [](const ExternalCa& external) {
    const auto checked = normalize_ca_config(*kCrypto, {{}, {external}, false}, kNow);
    return checked ? "" : checked.error().message;
  };
  CHECK(external_rejection({"CFSSL", "https://ca.example/sign", "", {}}).empty());
  CHECK(external_rejection({"acme", "https://ca.example/sign", "", {}}) == "invalid protocol: \"acme\"");
  CHECK(
      external_rejection({"cfssl", "http://ca.example/sign", "", {}}).ends_with("must begin with https://"));
  CHECK(external_rejection({"cfssl", "https://ca.example/sign", "rubbish", {}}).empty());  // As in Docker.
}

TEST_CASE("promoting the next root keeps the old root trusted") {
  ClusterSettings c = make_settings();
  const std::string first = c.ca_certificate;
  const KeyPair custom = make_root();
  REQUIRE(update_ca_settings(*kCrypto, {custom, {}, false}, "2", c).has_value());
  CHECK((c.ca_certificate == first && c.next_ca_certificate == custom.certificate));
  promote_next_root(c);
  CHECK((c.ca_certificate == custom.certificate && c.ca_key == custom.key &&
         c.previous_ca_certificate == first));
  CHECK(c.next_ca_certificate.empty());
}

TEST_CASE("a root rotation advances only when every node has reported the current phase") {
  Store store;
  store.cluster = make_settings();
  const KeyPair custom = make_root();
  const std::string old_root = kCrypto->fingerprint(store.cluster.ca_certificate).value();
  const std::string new_root = kCrypto->fingerprint(custom.certificate).value();
  NodeDescription& node = store.nodes["a"].description;
  node.trusted_fingerprints = old_root;
  node.issuer_fingerprint = old_root;
  const auto advance = [&] {
    const auto next = next_rotation_phase(store, *kCrypto);
    if (next) store.cluster = *next;
    return next.has_value();
  };
  CHECK(!advance());

  REQUIRE(update_ca_settings(*kCrypto, {custom, {}, false}, "2", store.cluster).has_value());
  CHECK(!advance());
  node.trusted_fingerprints = old_root + " " + new_root;
  CHECK(advance());
  CHECK(store.cluster.ca_certificate == custom.certificate);

  node.trusted_fingerprints = new_root + " " + old_root;
  CHECK(!advance());
  node.issuer_fingerprint = new_root;
  CHECK(advance());
  CHECK(store.cluster.previous_ca_certificate.empty());
  CHECK(!advance());
}

TEST_CASE("a CA rotation can start during another one") {
  ClusterSettings c = make_settings();
  const std::string first = c.ca_certificate;
  const KeyPair abandoned = make_root();
  REQUIRE(update_ca_settings(*kCrypto, {abandoned, {}, false}, "2", c).has_value());
  REQUIRE(update_ca_settings(*kCrypto, {{}, {}, true}, "3", c).has_value());  // Before the next root signs.
  CHECK(!ca_bundle(c).contains(abandoned.certificate));
  promote_next_root(c);
  const std::string second = c.ca_certificate;
  REQUIRE(update_ca_settings(*kCrypto, {{}, {}, true}, "4", c).has_value());  // After it signs.
  promote_next_root(c);
  CHECK(c.previous_ca_certificate == second + first);
}

TEST_CASE("a root rotation names the nodes that it waits for") {
  Store store;
  store.cluster = make_settings();
  const KeyPair custom = make_root();
  const std::string old_root = kCrypto->fingerprint(store.cluster.ca_certificate).value();
  store.nodes["off"].description.trusted_fingerprints = old_root;
  store.nodes["on"].description.trusted_fingerprints =
      old_root + " " + kCrypto->fingerprint(custom.certificate).value();
  CHECK(rotation_status(store, *kCrypto).blocking_nodes.empty());

  REQUIRE(update_ca_settings(*kCrypto, {custom, {}, false}, "2", store.cluster).has_value());
  const RotationStatus status = rotation_status(store, *kCrypto);
  CHECK(status.is_in_progress);
  CHECK((status.blocking_nodes == std::vector<const Node*>{&store.nodes["off"]}));
}

TEST_CASE("a backup is outdated once a new root signs, until the next backup") {
  Store store;
  store.cluster = make_settings();
  store.cluster.meta.id = "swarm";
  const auto rotate = [&] {
    REQUIRE(update_ca_settings(*kCrypto, {make_root(), {}, false}, "2", store.cluster).has_value());
    promote_next_root(store.cluster);
  };
  const auto back_up = [&] {
    REQUIRE(store.apply(store.index + 1, record_swarm_backup(store, kNow)).has_value());
  };
  const auto is_outdated = [&] { return rotation_status(store, *kCrypto).has_outdated_backup; };
  rotate();
  CHECK(!is_outdated());  // The swarm has no backup.

  back_up();
  CHECK(record_swarm_backup(store, kNow).empty());
  rotate();
  CHECK(is_outdated());
  rotate();
  CHECK(is_outdated());
  back_up();
  CHECK(!is_outdated());
}

TEST_CASE("a root rotation can be reverted") {
  ClusterSettings c = make_settings();
  const KeyPair first{c.ca_certificate, c.ca_key}, custom = make_root();
  REQUIRE(update_ca_settings(*kCrypto, {custom, {}, false}, "2", c).has_value());
  REQUIRE(
      update_ca_settings(*kCrypto, {first, {}, false}, "2", c).has_value());  // Before the new root signs.
  CHECK((c.next_ca_certificate.empty() && c.ca_certificate == first.certificate));
  REQUIRE(update_ca_settings(*kCrypto, {custom, {}, false}, "2", c).has_value());
  promote_next_root(c);
  REQUIRE(update_ca_settings(*kCrypto, {first, {}, false}, "2", c).has_value());  // After it signs.
  promote_next_root(c);
  CHECK((c.ca_certificate == first.certificate && c.previous_ca_certificate == custom.certificate));
}

TEST_CASE("a root without a private key requires an external CA") {
  ClusterSettings c = make_settings();
  const KeyPair custom = make_root();
  const ExternalCa external{"cfssl", "https://ca.example/sign", custom.certificate, {}};
  const CaConfig config{{custom.certificate, ""}, {external}, false};
  REQUIRE(required_external_roots(c, config).size() == 1);
  CHECK(required_external_roots(c, config)[0].name == "desired");
  REQUIRE(update_ca_settings(*kCrypto, config, "2", c).has_value());
  CHECK(external_ca_urls(c.external_cas, c.ca_certificate, c).empty());
  promote_next_root(c);
  CHECK(external_ca_urls(c.external_cas, c.ca_certificate, c) ==
        std::vector<std::string>{"https://ca.example/sign"});
  CHECK(required_external_roots(c, {{}, {external}, false}).empty());  // An update of other settings.
  REQUIRE(required_external_roots(c, {{}, {}, false}).size() == 1);
  CHECK(required_external_roots(c, {{}, {}, false})[0].name == "current");
  // The external CA may be permanently lost, so rotating away from it must not need it.
  CHECK(required_external_roots(c, {{}, {external}, true}).empty());
  CHECK(update_ca_settings(*kCrypto, {{}, {external}, true}, "3", c).has_value());
}

TEST_CASE("a CSR proves possession of a certificate's key") {
  const KeyPair custom = make_root();
  CHECK(kCrypto->csr_matches_certificate(kCrypto->create_csr(custom.key)->certificate, custom.certificate));
  CHECK(!kCrypto->csr_matches_certificate(kCrypto->create_csr("")->certificate, custom.certificate));
  CHECK(!kCrypto->csr_matches_certificate("rubbish", custom.certificate));
}

}  // namespace panal
