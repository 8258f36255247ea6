#include "ca/hosts/imports.h"

#include <doctest/doctest.h>
#include "ca/hosts/fake_node_test.h"

namespace panal {
namespace {

struct ImportingNode : test::FakeCertificateNode {
  using Names = std::vector<std::string>;

  // Returns a certificate for 90 days.
  ImportedCertificate certificate(const std::string& names, Duration age = 0s) const {
    const WallTime issued = loop.wall_now() - age;
    return {test::fake_chain(names, issued, issued + 90 * 24h), "key"};
  }
  Result<Names> add(std::vector<ImportedCertificate> certificates) {
    const auto imports = wait(parse_imports(loop, crypto, std::move(certificates)));
    TRYV(check_imports_fit(store(), imports));
    TRYV(wait(store_imports(store(), crypto, imports, loop.wall_now())));
    return covered_names(imports);
  }
  std::string_view source(const std::string& name) { return name_of(served(name)); }
};

TEST_CASE_FIXTURE(ImportingNode, "an import skips the certificates that cannot be served") {
  const auto names = add({certificate("b.test,*.a.test,bad\x1b.test"),
                          certificate("expired.test", 91 * 24h),
                          certificate("future.test", -1h),
                          {certificate("large.test").chain, std::string(32 << 10, 'k')},
                          {"damaged\n", ""}});
  CHECK(names.value() == Names{"*.a.test", "b.test"});
  CHECK(store().hosts().size() == 1);
  CHECK(store().served().empty());
}

TEST_CASE_FIXTURE(ImportingNode, "an import is the first certificate of each host that it covers") {
  REQUIRE(add({certificate("*.a.test"), certificate("x.a.test,b.test", 24h)}).has_value());
  restart();
  loop.run_for(24h);
  std::set<std::string> ever_internal;
  store().on_host_written = [&](const HostCertificate*, const HostCertificate& after) {
    if (!after.internal.empty()) ever_internal.insert(after.meta.id);
  };
  route({{"*.a.test"},
         {"x.a.test", CertificateSource::kAcme},
         {"y.a.test"},
         {"b.test"},
         {"a.test"},
         {"deep.y.a.test"},
         {"secret.a.test", CertificateSource::kSecret, "tls"}});
  loop.run_for(1h);
  CHECK(ever_internal == std::set<std::string>{"a.test", "deep.y.a.test", "secret.a.test"});
  for (const char* name : {"*.a.test", "x.a.test", "y.a.test", "b.test"}) {
    CHECK(source(name) == "imported");
    CHECK(certificate_error(host(name)).empty());
  }
  CHECK(served_certificate(host("x.a.test")).chain.starts_with("x.a.test"));
  CHECK(ca.requests == 0);

  route({});
  loop.run_for(0s);
  CHECK(store().hosts().size() == 2);
  loop.run_for(90 * 24h);
  CHECK(store().hosts().empty());
}

TEST_CASE_FIXTURE(ImportingNode, "ACME replaces an import in the last third of its life, or on request") {
  REQUIRE(add({certificate("*.a.test")}).has_value());
  route_acme({"x.a.test", "y.a.test"});
  loop.run_for(24h);
  CHECK(renew("x.a.test").has_value());
  loop.run_for(59 * 24h - 1min);
  CHECK(ca.certified == Names{"x.a.test"});
  CHECK(source("x.a.test") == "acme");
  CHECK(source("y.a.test") == "imported");
  loop.run_for(2min);
  CHECK(source("y.a.test") == "acme");
}

TEST_CASE_FIXTURE(ImportingNode, "an import ends a host's failure, and a later one is reported in time") {
  ca.invalid_hosts = {"a.test"};
  route_acme({"a.test"});
  loop.run_for(1min);
  REQUIRE(add({certificate("a.test")}).has_value());
  loop.run_for(59 * 24h);
  CHECK(certificate_error(host("a.test")).empty());
  CHECK(ca.validations == 1);
  loop.run_for(25h);
  CHECK(certificate_error(host("a.test")).contains("could not validate"));
  CHECK(source("a.test") == "imported");
}

TEST_CASE_FIXTURE(ImportingNode, "an import that nothing renews is reported, and served until it expires") {
  settings.acme = {};
  route({{"a.test"}});
  REQUIRE(add({certificate("a.test")}).has_value());
  loop.run_for(59 * 24h);
  CHECK(certificate_error(host("a.test")).empty());
  CHECK(!renew("a.test"));
  loop.run_for(25h);
  CHECK(certificate_error(host("a.test")).contains("does not use ACME"));
  CHECK(source("a.test") == "imported");
  loop.run_for(30 * 24h);
  CHECK(source("a.test") == "internal");
  CHECK(store().served().size() == 1);
  CHECK(certificate_error(host("a.test")).empty());
}

TEST_CASE_FIXTURE(ImportingNode, "a renewed certificate replaces its import, and imports are limited") {
  std::vector<ImportedCertificate> many;
  many.reserve(kMaxImportedCertificates);
  for (size_t i = 0; i < kMaxImportedCertificates; ++i)
    many.push_back(certificate("h" + std::to_string(i) + ".test", 24h));
  REQUIRE(add(many).has_value());
  CHECK(!add({certificate("more.test")}));

  const ImportedCertificate renewed = certificate("h0.test");
  CHECK(add({many.front(), renewed}).has_value());
  CHECK(add({many.front()}).has_value());
  route({{"h0.test"}});
  loop.run_for(0s);
  CHECK(served_certificate(host("h0.test")).chain == renewed.chain);
}

}  // namespace
}  // namespace panal
