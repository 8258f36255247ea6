// Tests what the report of the ingress says about the orders of acme::Issuer.
#include <doctest/doctest.h>

#include "ca/hosts/fake_node_test.h"
#include "swarm/http_ingress/report.h"

namespace panal {

TEST_CASE("the report shows a long wait for a DNS record, for each host that lacks its certificate") {
  test::FakeCertificateNode node;
  node.settings.acme.dns_job = "dns";
  const auto waiting_hosts = [&node] {
    const HttpRoute route{.matches = {{.host = "a.org"}, {.host = "b.org"}}, .tls = RouteTls::kAcme};
    IngressReport report;
    add_route_reports(route, {}, node.store().hosts(), node.loop.wall_now(), report);
    return std::ranges::count_if(report.routes, [](const RouteReport& entry) {
      return entry.awaits_certificate && entry.certificate_error.contains("_acme-challenge.");
    });
  };
  node.route_acme({"a.org", "b.org"});
  node.loop.run_for(10s);
  CHECK(waiting_hosts() == 0);
  node.loop.run_for(1min);
  CHECK(waiting_hosts() == 2);
  node.loop.run_for(6min);
  CHECK(waiting_hosts() == 1);
  node.loop.run_for(6min);
  CHECK(node.served("b.org") == CertificateSource::kAcme);
  REQUIRE(node.renew("a.org"));
  node.loop.run_for(1min);
  CHECK(waiting_hosts() == 0);
}

}  // namespace panal
