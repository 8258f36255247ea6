// Tests when acme::Issuer tries again after an error, and how it waits for the proxies.
#include <doctest/doctest.h>
#include "ca/acme/http_challenge.h"
#include "ca/hosts/fake_node_test.h"

namespace panal::acme_retries_test {
namespace {

using test::FakeCa;
using TestNode = test::FakeCertificateNode;
constexpr auto kAcme = CertificateSource::kAcme;
constexpr const char* kShop = "shop.example.org";

TEST_CASE("an error that uses no validation is retried within seconds, however often it repeats") {
  HttpResponse busy = FakeCa::problem(503, "rateLimited");
  busy.headers["retry-after"] = "2";
  const HttpResponse failed = FakeCa::problem(500, "serverInternal"), page{.status = 200, .body = "<html>"};
  using Fault = std::pair<std::string, HttpResponse>;
  for (const Fault& fault : {Fault{"/directory", failed}, Fault{"/directory", page}, Fault{"/account", busy},
                             Fault{"/new", busy}, Fault{"/new", failed}, Fault{"/authorization/0", busy}})
    for (const int count : {1, 5}) {
      CAPTURE(fault.first);
      TestNode node;
      int left = count;
      node.ca.on_response = [&](const std::string& path, HttpResponse& response) {
        if (path == fault.first && left-- > 0) response = fault.second;
      };
      node.route_acme({kShop});
      node.loop.run_for(count == 1 ? 10s : 90s);
      CHECK(node.served(kShop) == kAcme);
      CHECK(node.ca.validations == 1);
    }
}

TEST_CASE("an order survives a 404 from a CA whose replica lags") {
  for (const std::string resource : {"/order", "/authorization", "/challenge", "/finalize", "/certificate"}) {
    CAPTURE(resource);
    TestNode node;
    int left = 5;
    node.ca.on_response = [&](const std::string& path, HttpResponse& response) {
      if (path.starts_with(resource) && left-- > 0) response = FakeCa::problem(404, "malformed");
    };
    node.route_acme({kShop});
    node.loop.run_for(1min);
    CHECK(node.served(kShop) == kAcme);
    CHECK(node.ca.orders.size() == 1);
    CHECK(node.ca.certified.size() == 1);
  }
}

TEST_CASE("a lasting 404 replaces an order, unless its certificate has been issued") {
  for (const std::string lost : {"/new", "/order/0", "/certificate/0"}) {
    CAPTURE(lost);
    TestNode node;
    node.ca.on_response = [&](const std::string& path, HttpResponse& response) {
      if (path == lost) response = FakeCa::problem(404, "malformed");
    };
    node.route_acme({kShop});
    node.loop.run_for(10min);
    CHECK(node.ca.orders.size() == 1);
    node.ca.on_response = nullptr;
    node.loop.run_for(20min);
    CHECK(node.served(kShop) == kAcme);
    CHECK(node.ca.orders.size() == (lost == "/certificate/0" ? 1U : 2U));
  }
}

TEST_CASE("an outage of the CA does not lengthen the backoff after a failed validation") {
  TestNode node;
  node.ca.is_down = true;
  node.ca.invalid_hosts = {kShop};
  node.route_acme({kShop});
  node.loop.run_for(24h);
  node.ca.is_down = false;
  node.loop.run_for(31min);
  CHECK(node.ca.validations == 2);
}

TEST_CASE("a conflict over a challenge means that the CA is validating it") {
  TestNode node;
  node.ca.on_response = [](const std::string& path, HttpResponse& response) {
    if (path.starts_with("/challenge")) response = FakeCa::problem(409, "conflict");
  };
  node.route_acme({kShop});
  node.loop.run_for(10s);
  CHECK(node.served(kShop) == kAcme);
  CHECK(node.ca.orders.size() == 1);
}

TEST_CASE("the backoff ends before the certificate expires") {
  TestNode node;
  node.ca.lifetime = 120h;
  node.route_acme({kShop});
  node.loop.run_for(1min);
  node.ca.invalid_hosts = {kShop};
  node.loop.run_for(118h);
  REQUIRE(node.ca.certified.size() == 1);
  node.ca.invalid_hosts.clear();
  node.loop.run_for(110min);
  CHECK(node.ca.certified.size() == 2);
  CHECK(node.ca.violations == 0);
}

TEST_CASE("an HTTP-01 order waits without an attempt while no proxy serves, and says so") {
  TestNode node;
  node.store().set_proxy_serving(false);
  node.route_acme({kShop});
  node.loop.run_for(24h);
  CHECK(node.ca.requests == 0);
  CHECK(node.host(kShop).acme.error.starts_with("waiting for a proxy"));

  node.store().set_proxy_serving(true);
  node.loop.run_for(0s);
  CHECK(node.host(kShop).acme.error.empty());
  node.loop.run_for(10s);
  CHECK(node.served(kShop) == kAcme);
}

TEST_CASE("an order is not validated if the proxy fails to start while it waits") {
  TestNode node;
  bool is_current = false;
  node.store().is_proxy_current = [&is_current] { return is_current; };
  node.route_acme({kShop});
  node.loop.run_for(5s);
  node.store().set_proxy_serving(false);
  node.loop.run_for(1h);
  CHECK(node.ca.validations == 0);
  CHECK(node.host(kShop).acme.failures == 0);

  is_current = true;
  node.store().set_proxy_serving(true);
  node.loop.run_for(10s);
  CHECK(node.served(kShop) == kAcme);
  CHECK(node.ca.orders.size() == 1);
}

TEST_CASE("a DNS-01 order needs no proxy") {
  TestNode node;
  node.settings.acme.dns_job = "dns";
  node.store().set_proxy_serving(false);
  node.route_acme({kShop});
  node.loop.run_for(10min);
  CHECK(node.served(kShop) == kAcme);
}

TEST_CASE("the backoff of a host ends when another proxy starts") {
  const WallTime now(1'800'000'000s);
  const AcmeAccount account{.settings = {.directory = "https://ca.test/dir"}};
  HostCertificate host{.meta = {.id = kShop}, .source = kAcme};
  acme::record_failure(host, {.error = {Code::kForbidden, "not found"}, .proxy_count = 2}, now);
  const auto is_due = [&](size_t proxy_count) {
    return !acme::make_agenda(account, {{kShop, host}}, proxy_count, now + 1s).due.empty();
  };
  CHECK(!is_due(1));
  CHECK(!is_due(2));
  CHECK(is_due(3));
}

TEST_CASE("the CA validates once the proxy answers the challenge, or after a limited wait") {
  TestNode node;
  Result<HttpResponse> answer = HttpResponse{.status = 200, .body = "the application"};
  node.ca.proxy = [&answer](const HttpClientRequest&) { return answer; };
  node.route_acme({kShop});
  node.loop.run_for(30s);
  CHECK(node.ca.validations == 0);

  SUBCASE("a correct answer") {
    node.ca.proxy = [&node](const HttpClientRequest& request) { return node.answer_challenge(request); };
    node.loop.run_for(1500ms);
  }
  SUBCASE("an unreachable proxy") {
    answer = fail(Code::kUnavailable, "no route to host");
    node.loop.run_for(5s);
  }
  SUBCASE("a wrong answer") { node.loop.run_for(40s); }
  CHECK(node.ca.validations == 1);
  node.loop.run_for(10s);
  CHECK(node.served(kShop) == kAcme);
}

TEST_CASE("only a few of many proxies are asked for a challenge, and the worst answer counts") {
  TestNode node;
  std::vector<std::string> urls;
  node.ca.proxy = [&urls](const HttpClientRequest& request) {
    urls.push_back(request.url);
    return HttpResponse{.status = request.url.contains("192.0.2.2") ? 404 : 200, .body = "token.print"};
  };
  const auto probe = [&node](const std::vector<std::string>& addresses) {
    return node.wait(acme::probe_proxies(node.loop, node.ca, {kShop, "token", "print"}, addresses));
  };
  CHECK(probe({"2001:db8::1"}) == acme::ProbeOutcome::kCorrect);
  CHECK(urls.at(0) == "http://[2001:db8::1]:80/.well-known/acme-challenge/token");
  CHECK(probe({"192.0.2.1", "192.0.2.2", "192.0.2.3"}) == acme::ProbeOutcome::kWrong);
  urls.clear();
  CHECK(probe(std::vector<std::string>(100, "192.0.2.1")) == acme::ProbeOutcome::kUnknown);
  CHECK(urls.size() == 8);
}

}  // namespace
}  // namespace panal::acme_retries_test
