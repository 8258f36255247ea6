// Tests acme::Issuer together with the reconciler that creates its hosts.
#include <doctest/doctest.h>
#include "ca/hosts/fake_node_test.h"

namespace panal {
namespace {

using test::FakeCa;
using TestNode = test::FakeCertificateNode;
constexpr auto kAcme = CertificateSource::kAcme, kInternal = CertificateSource::kInternal;
constexpr const char* kShop = "shop.example.org";

std::vector<std::string> numbered_hosts(int count, const std::string& domain) {
  std::vector<std::string> hosts;
  hosts.reserve(static_cast<size_t>(count));
  for (int i = 0; i < count; ++i) hosts.push_back("h" + std::to_string(i) + "." + domain);
  return hosts;
}

TEST_CASE("a host gets an internal certificate at once, and an ACME one despite rejected nonces") {
  TestNode node;
  node.ca.reject_nonce_every = 3;
  node.route_acme({kShop});
  node.loop.run_for(0s);
  REQUIRE(node.store().served().size() == 1);
  CHECK(node.store().served()[0].pem.starts_with("internal"));
  CHECK(!node.store().served()[0].acme_thumbprint.empty());

  node.loop.run_for(1min);
  CHECK(node.store().served()[0].pem.starts_with("public"));
  CHECK(node.ca.orders.size() == 1);
  CHECK(node.ca.violations == 0);

  const int writes = node.database.writes;
  node.loop.run_for(59 * 24h);
  CHECK(node.database.writes == writes);
}

TEST_CASE("an ACME certificate is renewed after two thirds of any lifetime") {
  for (const Duration lifetime : {90 * 24h, 45 * 24h, 160h}) {
    TestNode node;
    node.ca.lifetime = lifetime;
    node.route_acme({kShop});
    node.loop.run_for(lifetime * 2 / 3 - 1min);
    CHECK(node.ca.certified.size() == 1);
    node.loop.run_for(2min);
    CHECK(node.ca.certified.size() == 2);
    node.loop.run_for(lifetime * 6);
    CHECK(node.ca.certified.size() == 11);
    CHECK(node.ca.violations == 0);
  }
}

TEST_CASE("the CA's renewal window moves a renewal, which names the certificate that it replaces") {
  TestNode node;
  const WallTime start = node.loop.wall_now();
  node.ca.window = {start + 70 * 24h, start + 72 * 24h};
  node.route_acme({kShop});
  node.loop.run_for(1min);
  const WallTime planned = node.host(kShop).acme.renew_at;
  CHECK((planned >= node.ca.window->start && planned <= node.ca.window->end));

  const int writes = node.database.writes;
  node.restart();
  node.loop.run_for(10 * 24h);
  CHECK(node.database.writes == writes);

  // A CA that is about to revoke a certificate suggests a window in the past. This one keeps doing so.
  node.ca.window = {start, start + 1h};
  node.loop.run_for(6h + 1min);
  CHECK(node.ca.replacements >= 1);
  node.loop.run_for(14 * 24h);
  CHECK(node.ca.violations == 0);
}

TEST_CASE("a failing host backs off from 15 minutes to a day, also across restarts and a flapping route") {
  TestNode node;
  node.ca.invalid_hosts = {kShop};
  node.route_acme({kShop});
  node.loop.run_for(1min);
  CHECK(node.host(kShop).acme.error == "the CA could not validate the host: because (unauthorized)");
  CHECK((node.host(kShop).acme.error_cause == CertificateFailure::kHttpChallenge));
  CHECK(node.served(kShop) == kInternal);

  for (int minute = 1; minute < 60; ++minute) {
    node.route({});
    node.loop.run_for(10s);
    node.restart();
    node.route_acme({kShop});
    node.loop.run_for(50s);
  }
  CHECK(node.ca.validations == 3);  // after 0, 15 and 45 minutes
  node.loop.run_for(10 * 24h);
  const int validations = node.ca.validations;
  node.loop.run_for(10 * 24h + 10min);
  CHECK(node.ca.validations == validations + 10);

  node.ca.invalid_hosts.clear();
  CHECK(node.renew(kShop).has_value());
  node.loop.run_for(1min);
  CHECK(node.served(kShop) == kAcme);
  CHECK(node.host(kShop).acme.error.empty());
}

TEST_CASE("a route that comes back gets its ACME certificate again, which is dropped when it expires") {
  TestNode node;
  for (int i = 0; i < 10; ++i) {
    node.route_acme({kShop});
    node.loop.run_for(1min);
    node.route({});
    node.loop.run_for(1h);
    CHECK(node.store().served().empty());
  }
  node.loop.run_for(90 * 24h);
  CHECK(node.ca.orders.size() == 1);
  CHECK(node.store().hosts().empty());
}

TEST_CASE("neither renew commands nor changes of the settings exhaust the CA's limits") {
  TestNode node;
  node.ca.invalid_hosts = {"bad.example.org"};
  node.route_acme({kShop, "bad.example.org"});
  int rejected = 0;
  for (int i = 0; i < 100; ++i) {
    node.loop.run_for(2min);
    rejected += !node.renew(kShop);
    node.settings.acme.email = std::to_string(i) + "@example.org";
    node.apply();
  }
  CHECK(node.ca.certified.size() == 4);
  CHECK(rejected > 90);
  CHECK(node.ca.accounts.size() == 1);
  CHECK(node.ca.violations == 0);
}

TEST_CASE("many hosts of one domain wait for its weekly limit and say so") {
  TestNode node;
  node.route_acme(numbered_hosts(60, "example.org"));
  node.loop.run_for(1h);
  CHECK(node.ca.certified.size() == 40);
  CHECK(node.host("h9.example.org").acme.error.contains("new certificates for one domain"));
  CHECK((node.host("h9.example.org").acme.error_cause == CertificateFailure::kRateLimit));
  node.loop.run_for(4 * 24h);
  CHECK(node.ca.certified.size() == 60);
  CHECK(node.ca.violations == 0);
}

TEST_CASE("orders that an outage has left pending wait for the domain's limit when they resume") {
  TestNode node;
  node.ca.on_response = [](const std::string& path, HttpResponse& response) {
    if (path.starts_with("/authorization")) response.status = 502;
  };
  node.route_acme(numbered_hosts(60, "example.org"));
  node.loop.run_for(10min);
  REQUIRE(node.ca.orders.size() == 60);
  node.ca.on_response = nullptr;
  node.loop.run_for(1h);
  CHECK(node.ca.certified.size() == 40);
  node.loop.run_for(4 * 24h);
  CHECK(node.ca.certified.size() == 60);
  CHECK(node.ca.violations == 0);
}

TEST_CASE("a certificate that the CA refuses does not count against the limits") {
  for (const HttpResponse& refusal : {FakeCa::problem(403, "caa"), FakeCa::problem(500, "serverInternal"),
                                      FakeCa::problem(429, "rateLimited"), HttpResponse{.status = 200}}) {
    CAPTURE(refusal.status);
    TestNode node;
    node.ca.refusal = refusal;
    node.route_acme({kShop});
    for (int hour = 0; hour < 9; ++hour) {
      node.loop.run_for(1h);
      node.restart();
    }
    REQUIRE(node.host(kShop).acme.failures + node.host(kShop).acme.transient_failures >= 5);
    node.ca.refusal.reset();
    for (int i = 0; i < 6; ++i) {
      CHECK(node.renew(kShop).has_value() == (i < 4));
      node.loop.run_for(30min);
    }
    CHECK(node.ca.certified.size() == 4);
    CHECK(node.ca.violations == 0);
  }
}

TEST_CASE("a certificate counts against the limits if it is issued but unusable") {
  TestNode node;
  node.ca.on_response = [](const std::string& path, HttpResponse& response) {
    if (path.starts_with("/certificate")) response.body += "\nrubbish";
  };
  node.route_acme({kShop});
  node.loop.run_for(24h);
  CHECK(node.ca.certified.size() == 4);
}

TEST_CASE("many failing hosts neither exhaust the account's orders nor delay a renewal") {
  TestNode node;
  node.ca.lifetime = 6h;
  node.route_acme({kShop});
  node.loop.run_for(1min);
  std::vector<std::string> hosts = numbered_hosts(110, "example.com");
  node.ca.invalid_hosts = {hosts.begin(), hosts.end()};
  hosts.emplace_back(kShop);
  node.route_acme(hosts);
  node.loop.run_for(4h + 5min);
  CHECK(node.ca.certified.size() == 2);
  CHECK(node.ca.orders.size() > 250);
  CHECK(node.ca.violations == 0);
}

TEST_CASE("an order resumes after a restart at any of its requests, with one certificate") {
  for (const char* job : {"", "dns"})
    for (int crash_at = 1; crash_at <= 13; ++crash_at) {
      CAPTURE(crash_at);
      TestNode node;
      node.settings.acme.dns_job = job;
      node.ca.on_response = [&](const std::string&, HttpResponse&) {
        if (node.ca.requests == crash_at) node.restart();
      };
      node.route_acme({kShop});
      node.loop.run_for(14min);
      CHECK(node.served(kShop) == kAcme);
      CHECK(!node.host(kShop).acme.order);
      CHECK(node.ca.certified.size() == 1);
      CHECK(node.ca.validations == 1);
      CHECK(node.ca.accounts.size() == 1);
      CHECK(node.ca.violations == 0);
    }
}

TEST_CASE("a leader that always dies before it stores the order's URL stays within the limits") {
  TestNode node;
  node.ca.on_response = [&](const std::string& path, HttpResponse&) {
    if (path == "/new") node.restart();
  };
  node.route_acme({kShop});
  node.loop.run_for(3h + 1min);
  CHECK(node.ca.orders.size() == 13);  // four at once, and three more in each hour
}

TEST_CASE("an unreachable CA fails all due hosts with one request, and the old certificate stays") {
  TestNode node;
  node.route_acme(numbered_hosts(5, "example.org"));
  node.loop.run_for(60 * 24h - 1min);
  node.ca.is_down = true;
  node.loop.run_for(5min);
  CHECK(node.host("h4.example.org").acme.error == "cannot reach the CA: connection refused");
  CHECK(node.served("h4.example.org") == kAcme);

  const int requests = node.ca.requests;
  node.settings.acme.email = "me@example.org";
  node.apply();
  node.loop.run_for(1s);
  CHECK(node.ca.requests == requests + 1);
  node.loop.run_for(14min);
  CHECK(node.ca.requests == requests + 9);  // The delay doubles from 2 seconds.
  node.ca.is_down = false;
  node.loop.run_for(5min);
  CHECK(node.ca.certified.size() == 10);
}

TEST_CASE("Retry-After delays one host after a rate limit, and all hosts after an overload") {
  for (const int status : {429, 503}) {
    TestNode node;
    node.ca.on_response = [&](const std::string& path, HttpResponse& response) {
      if (path != "/new" || node.ca.orders.size() > 1) return;
      response = FakeCa::problem(status, status == 429 ? "rateLimited" : "serverInternal");
      response.headers["retry-after"] = "7200";
    };
    node.route_acme({"a.example.org", "b.example.org"});
    node.loop.run_for(1h);
    node.restart();
    CHECK(!node.renew("a.example.org"));
    node.loop.run_for(59min);
    CHECK(node.served("a.example.org") == kInternal);
    CHECK(node.served("b.example.org") == (status == 429 ? kAcme : kInternal));
    node.loop.run_for(2min);
    CHECK(node.ca.certified.size() == 2);
  }
}

TEST_CASE("a finalized order is kept while its certificate cannot be downloaded") {
  TestNode node;
  node.ca.on_response = [](const std::string& path, HttpResponse& response) {
    if (path.starts_with("/certificate")) response.status = 502;
  };
  node.route_acme({kShop});
  node.loop.run_for(1h);
  CHECK(node.host(kShop).acme.error == "the CA responded: HTTP status 502");
  CHECK((node.host(kShop).acme.error_cause == CertificateFailure::kCaUnavailable));
  node.ca.on_response = nullptr;
  node.loop.run_for(1h);
  CHECK(node.served(kShop) == kAcme);
  CHECK(node.ca.orders.size() == 1);
}

TEST_CASE(
    "an account that the CA has forgotten is registered again, and another CA replaces the certificate") {
  TestNode node;
  node.route_acme({kShop});
  node.loop.run_for(1min);
  node.ca.accounts.clear();
  CHECK(node.renew(kShop).has_value());
  node.loop.run_for(1min);
  CHECK(node.ca.certified.size() == 2);

  node.settings.acme.directory += "2";
  node.apply();
  node.loop.run_for(1min);
  CHECK(node.ca.certified.size() == 3);
}

TEST_CASE("a full disk stops orders before they reach the CA") {
  TestNode node;
  node.route_acme({kShop});
  node.loop.run_for(1min);
  node.database.is_full = true;
  node.loop.run_for(60 * 24h + 1h);
  CHECK(node.ca.orders.size() == 1);
  node.database.is_full = false;
  node.loop.run_for(6min);
  CHECK(node.ca.certified.size() == 2);
}

TEST_CASE("a node without the DNS provider's credentials uses HTTP-01, and reports a wildcard") {
  TestNode node;
  node.settings.acme.dns_provider = "cloudflare";
  node.route_acme({"*.example.org", "shop.example.net"});
  node.loop.run_for(1min);
  CHECK(node.served("shop.example.net") == kAcme);
  CHECK(node.host("*.example.org").acme.error == acme::kNoDnsCredentials);
  CHECK(node.dns_job.steps.empty());

  // The report does not wait for the renewal, and ends without an order.
  for (const bool has_credentials : {true, false, true}) {
    node.dns_credentials =
        has_credentials ? DnsCredentials{"cloudflare", {{"CF_Token", "token"}}} : DnsCredentials{};
    node.restart();
    node.loop.run_for(25min);
    CHECK(node.served("*.example.org") == kAcme);
    CHECK(node.host("*.example.org").acme.error.empty() == has_credentials);
    CHECK(node.dns_job.steps.size() == 2);
  }
}

TEST_CASE("a test of DNS credentials warns if the script succeeds, but its record does not appear") {
  TestNode node;
  const DnsCredentials credentials{"cloudflare", {{"CF_Token", "token"}}};
  const auto result = node.wait(node.dns_provider().test(credentials, "example.org", 2s)).value();
  CHECK(!result.has_record_appeared);
  REQUIRE(result.warnings.size() == 1);
  const std::string& warning = result.warnings.front();
  CHECK(warning.contains("not verified"));
  CHECK(warning.contains("the script's output"));
  CHECK(node.dns_job.steps.at(1) == "ACME_STEP=cleanup ACME_NAME=_acme-challenge.example.org");
}

TEST_CASE("a node stores only the swarm's wildcards that use ACME, and none with autolock") {
  TestNode node;
  const ServedCertificate wildcard{"*.example.org", "pem", "thumbprint"};
  for (const bool is_allowed : {true, false}) {
    node.store().may_keep_swarm_keys = [is_allowed] { return is_allowed; };
    node.store().keep_swarm_wildcards(
        {{"*.example.net", "from a secret"}, wildcard, {kShop, "pem", "thumbprint"}});
    node.restart();
    CHECK(node.store().swarm_wildcards() == std::vector<ServedCertificate>(is_allowed ? 1 : 0, wildcard));
  }
}

TEST_CASE("a DNS provider cleans up after a failure, hides its output, and needs no view of the zone") {
  TestNode node;
  node.settings.acme.dns_provider = "cloudflare";
  node.dns_credentials = {"cloudflare", {{"CF_Token", "token"}}};
  node.dns_job.fails = true;
  node.route_acme({"*.example.org"});
  node.loop.run_for(1min);
  CHECK(node.host("*.example.org").acme.error.ends_with("--dns-test example.org"));
  CHECK(!node.host("*.example.org").acme.error.contains("output"));
  CHECK(node.dns_job.steps.size() == 2);

  node.dns_job = {};
  node.loop.run_for(25min);
  CHECK(node.served("*.example.org") == kAcme);
}

TEST_CASE("a wildcard needs the DNS job, whose record is removed after a success and after a failure") {
  TestNode node;
  node.route_acme({"*.example.org"});
  node.loop.run_for(1min);
  CHECK(node.host("*.example.org").acme.error.contains("--dns-job"));
  CHECK(node.ca.requests == 0);

  node.settings.acme.dns_job = "dns";
  node.dns_job.fails = true;
  node.apply();
  node.loop.run_for(1min);
  CHECK(node.host("*.example.org").acme.error == "the DNS job has failed");
  CHECK((node.host("*.example.org").acme.error_cause == CertificateFailure::kDnsChallenge));
  CHECK(node.ca.validations == 0);

  node.dns_job = {};
  node.ca.invalid_hosts = {"*.example.org"};
  node.loop.run_for(25min);
  node.ca.invalid_hosts.clear();
  node.loop.run_for(40min);
  CHECK(node.served("*.example.org") == kAcme);
  const std::string present = "ACME_STEP=present ACME_NAME=_acme-challenge.example.org";
  const std::string cleanup = "ACME_STEP=cleanup ACME_NAME=_acme-challenge.example.org";
  CHECK(node.dns_job.steps == std::vector{present, cleanup, present, cleanup});
}

TEST_CASE("the DNS record is removed if the route goes away while the job creates it") {
  TestNode node;
  node.settings.acme.dns_job = "dns";
  node.dns_job.on_step = [&node] { node.route({}); };
  node.route_acme({kShop});
  node.loop.run_for(10min);
  REQUIRE(node.dns_job.steps.size() == 2);
  CHECK(node.dns_job.steps.back().starts_with("ACME_STEP=cleanup"));
}

TEST_CASE("a private name uses ACME only while it has a certificate from the current CA") {
  TestNode node;
  node.route_acme({"old.lan"});
  node.loop.run_for(1min);
  node.route({{.host = "new.lan", .keeps_acme = true}, {.host = "old.lan", .keeps_acme = true}});
  node.loop.run_for(61 * 24h);
  CHECK(node.ca.certified == std::vector<std::string>{"old.lan", "old.lan"});
  CHECK(node.served("old.lan") == kAcme);
  CHECK(node.served("new.lan") == kInternal);
  CHECK(certificate_error(node.host("new.lan")).empty());

  node.settings.acme.directory += "2";
  node.apply();
  node.loop.run_for(1min);
  CHECK(node.served("old.lan") == kInternal);
  CHECK(node.ca.orders.size() == 2);
}

TEST_CASE("an account is bound to the CA's customer, and a corrected key ends the backoff") {
  TestNode node;
  node.ca.required_binding = AccountBinding{"customer", "cmlnaHQ"};
  const auto bind = [&node](const char* key) {
    const AcmeSettingsUpdate update{.eab_key_id = "customer", .eab_hmac_key = key};
    node.settings = updated_settings(node.settings, {.acme = update}, node.crypto).value();
    const AccountBinding binding = updated_binding(node.settings.acme, update).value();
    const auto changes = binding_changes(node.store(), binding, node.crypto, node.loop.wall_now());
    REQUIRE(node.wait(node.store().commit(changes.value())).has_value());
    node.restart();
    node.loop.run_for(1min);
  };
  node.route_acme({kShop});
  node.loop.run_for(1min);
  CHECK(node.host(kShop).acme.error.contains("--eab-key-id"));
  bind("d3Jvbmc");
  CHECK(node.host(kShop).acme.error.contains("unauthorized"));
  bind("cmlnaHQ");
  CHECK(node.served(kShop) == kAcme);
}

}  // namespace
}  // namespace panal
