#include "sys/tls/openssl_web_crypto.h"

#include <doctest/doctest.h>
#include "base/text.h"

namespace panal {
namespace {

struct TestCertificate {
  static constexpr WallTime kNow{1'800'000'000s};
  const std::unique_ptr<WebCrypto> crypto = make_openssl_web_crypto();
  const KeyPair ca = crypto->create_ca(kNow).value();
  const IssuedCertificate leaf = crypto->issue(ca, "*.example.org", kNow, kNow + 24h).value();

  std::string error_of(const std::string& text, const std::string& host = "shop.example.org") const {
    const auto parsed = crypto->parse_bundle(text, host);
    return parsed ? "" : parsed.error().message;
  }
};

std::string with_line_ends(const std::string& text, const std::string& line_end) {
  return join(split(text, '\n'), line_end);
}

TEST_CASE_FIXTURE(TestCertificate, "a PEM bundle is read however it was saved") {
  const std::string plain = leaf.chain + ca.certificate + leaf.key;
  const std::string stranger = crypto->create_ca(kNow)->certificate;
  std::string utf16 = "\xff\xfe";
  for (const char c : plain) utf16 += {c, '\0'};
  const std::string without_newlines =
      std::string(trim(leaf.key)) + std::string(trim(ca.certificate)) + std::string(trim(leaf.chain));

  for (const std::string& text :
       {plain, leaf.key + ca.certificate + leaf.chain, "\xef\xbb\xbf" + with_line_ends(plain, "\r\n"),
        with_line_ends(plain, "\r"), with_line_ends(plain, " \n\n    "), utf16, without_newlines,
        "Bag Attributes\n  friendlyName: caf\xc3\xa9\n" + stranger + plain + plain}) {
    const auto parsed = crypto->parse_bundle(text, "shop.example.org");
    REQUIRE_MESSAGE(parsed.has_value(), text);
    CHECK(*parsed == IssuedCertificate{leaf.chain + ca.certificate, leaf.key, kNow, kNow + 24h});
  }
}

TEST_CASE_FIXTURE(TestCertificate, "the error for an unusable PEM bundle names its cause") {
  const std::string plain = leaf.chain + leaf.key, other_key = crypto->create_key().value();
  CHECK(error_of("").contains("not in PEM format"));
  CHECK(error_of(leaf.chain).contains("no private key"));
  CHECK(error_of(leaf.key).contains("no certificate"));
  CHECK(error_of(leaf.chain + other_key).contains("belongs to none"));
  CHECK(error_of(plain + other_key).contains("more than one private key"));
  CHECK(error_of(plain.substr(0, plain.size() - 40)).contains("truncated"));
  CHECK(error_of(std::string(plain).erase(40, 100)).contains("certificate 1 is damaged"));
  CHECK(error_of(leaf.chain +
                 "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAA==\n-----END ENCRYPTED PRIVATE KEY-----")
            .contains("passphrase"));
  CHECK(error_of(ca.certificate + ca.key).contains("no DNS name"));
  CHECK(error_of(plain, "*.example.org").empty());
  CHECK(crypto->parse_named_bundle(plain).value().names == std::vector<std::string>{"*.example.org"});
  CHECK(!crypto->parse_named_bundle(leaf.chain + other_key));
  for (const std::string host : {"example.org", "a.b.example.org", "*.b.example.org"})
    CHECK(error_of(plain, host) == "the certificate is for *.example.org, not for " + host);
}

TEST_CASE_FIXTURE(TestCertificate,
                  "a host cannot add names to its certificate, and may exceed a common name") {
  CHECK(!crypto->issue(ca, "a.test,DNS:b.test", kNow, kNow + 1h));
  const std::string host = std::string(60, 'a') + ".example.org";
  const auto issued = crypto->issue(ca, host, kNow, kNow + 1h).value();
  CHECK(error_of(issued.chain + issued.key, host).empty());
  CHECK(crypto->create_csr(issued.key, host)->contains(host));
  CHECK(crypto->sign_es256(issued.key, "message")->size() == 64);
}

TEST_CASE_FIXTURE(TestCertificate,
                  "a certificate's ID for renewals has the serial number as DER encodes it") {
  const auto id = crypto->certificate_id(R"(-----BEGIN CERTIFICATE-----
MIIBTDCB9KADAgECAgUAh2VDITAKBggqhkjOPQQDAjAMMQowCAYDVQQDDAFhMB4X
DTI2MTIyNjE5NDkyOVoXDTI2MTIyNzE5NDkyOVowDDEKMAgGA1UEAwwBYTBZMBMG
ByqGSM49AgEGCCqGSM49AwEHA0IABHPebIdxTXC6hd0Whx6siaJGHAhSp9HW1oub
HL/m68Hw3Cg3sNUIBCbaMytq5HGNiILk8qOvwR5+MoE7xyZXHVGjQzBBMA8GA1Ud
EwEB/wQFMAMBAf8wHwYDVR0jBBgwFoAUzgGy4AazvM5KnEmgY65LQTegDfswDQYD
VR0OBAYEBGmIW2swCgYIKoZIzj0EAwIDRwAwRAIgUO0yfzc3QtA8nR+WKDaAedez
AwAbAj2PbgGjHJQkr0oCIE3OB57fu9PYy4l2f98jL663CbyCU3CDh2A4NJ24jESZ
-----END CERTIFICATE-----
)");
  REQUIRE(id.has_value());
  CHECK(hex(id->authority_key_id) == "ce01b2e006b3bcce4a9c49a063ae4b4137a00dfb");
  CHECK(hex(id->serial_number) == "0087654321");
}

TEST_CASE("the HMAC of an external account binding matches RFC 4231") {
  CHECK(hex(make_openssl_web_crypto()->hmac_sha256("Jefe", "what do ya want for nothing?").value()) ==
        "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}

}  // namespace
}  // namespace panal
