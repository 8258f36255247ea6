#include <doctest/doctest.h>
#include "ca/hosts/fake_node_test.h"

namespace panal {

TEST_CASE("nothing is stored for the ingress before the first route") {
  test::FakeCertificateNode node;
  const int writes = node.database.writes;
  node.loop.run_for(24h);
  CHECK(node.database.writes == writes);
  CHECK(node.store().issuer() == nullptr);
}

TEST_CASE("an internal certificate survives a restart, is renewed in time, and goes with its route") {
  test::FakeCertificateNode node;
  node.route({{.host = "a.test"}});
  node.loop.run_for(0s);
  const IssuedCertificate first = node.host("a.test").internal;
  node.restart();
  node.loop.run_for(59 * 24h);
  CHECK(node.host("a.test").internal == first);
  node.loop.run_for(24h);
  CHECK(node.host("a.test").internal.not_after > first.not_after + 59 * 24h);

  const IssuedCertificate second = node.host("a.test").internal;
  CHECK(node.renew("a.test").has_value());
  CHECK(node.host("a.test").internal.key != second.key);
  node.route({});
  node.loop.run_for(0s);
  CHECK(node.store().hosts().empty());
  CHECK(node.ca.requests == 0);
}

TEST_CASE("an unusable secret is reported while the last good certificate or an internal one is served") {
  test::FakeCertificateNode node;
  const auto use = [&](std::optional<std::string> data) {
    node.route({{"a.test", CertificateSource::kSecret, "tls", std::move(data)}});
    node.loop.run_for(0s);
    return certificate_error(node.host("a.test"));
  };
  CHECK(use(std::nullopt) == "secret tls does not exist");
  CHECK(node.served("a.test") == CertificateSource::kInternal);
  CHECK(use(test::fake_chain("bought", node.loop.wall_now(), node.loop.wall_now() + 48h) + "\nkey").empty());
  node.loop.run_for(48h);
  CHECK(certificate_error(node.host("a.test")).starts_with("the certificate in secret tls expired on"));
  CHECK(use("garbage") == "secret tls is unusable: it is not in PEM format");
  CHECK(node.store().served().at(0).pem.starts_with("bought"));
  CHECK(!node.renew("a.test"));
}

TEST_CASE("after a restart, the last of many unchanged secrets is still reported when it expires") {
  test::FakeCertificateNode node;
  const std::string bundle =
      test::fake_chain("bought", node.loop.wall_now(), node.loop.wall_now() + 2h) + "\nkey";
  std::vector<CertificateRequest> requests(60, {"", CertificateSource::kSecret, "tls", bundle});
  for (size_t i = 0; i < requests.size(); ++i) requests[i].host = "h" + std::to_string(i) + ".test";
  node.route(requests);
  node.loop.run_for(0s);
  node.restart();
  node.loop.run_for(1h);
  CHECK(certificate_error(node.host("h59.test")).empty());
  node.loop.run_for(1h);
  CHECK(certificate_error(node.host("h59.test")).contains("expired"));
}

}  // namespace panal
