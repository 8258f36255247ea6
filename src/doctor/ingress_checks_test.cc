#include "doctor/ingress_checks.h"

#include <doctest/doctest.h>

#include "swarm/http_ingress/reserved_host.h"

namespace panal {

TEST_CASE("doctor: a route is a problem without a task, a proxy or a certificate") {
  IngressReport ingress{{{.host = "shop.test",
                          .path = "/",
                          .label = "panal.ingress",
                          .service = "shop",
                          .tasks = 1,
                          .serving_nodes = 1,
                          .expected_nodes = 2,
                          .certificate = "internal"}}};
  RouteReport& route = ingress.routes[0];
  const auto objects = [&ingress] {
    DoctorReport report;
    check_http_ingress(ingress, WallTime{}, report);
    std::string out;
    for (const Problem& problem : report.problems) out += problem.object + ";";
    return out;
  };
  CHECK(objects() == "");

  SUBCASE("no task") {
    route.error = "no task is ready";
    CHECK(objects() == "route/shop/panal.ingress;");
  }
  SUBCASE("a stopped workload, and a container of the same name on another node") {
    route.error = "no container is ready";
    ingress.remote_routes = {route};
    ingress.remote_routes[0].node = "b";
    route.is_stopped = true;
    DoctorReport report;
    check_http_ingress(ingress, WallTime{}, report);
    CHECK(report.problems.at(0).run_on == "b");
    CHECK(report.problems.at(0).alerting == Alerting::kNormal);
    CHECK(report.problems.at(1).alerting == Alerting::kNever);
  }
  SUBCASE("no proxy") {
    route.serving_nodes = 0;
    CHECK(objects() == "route/shop/panal.ingress;");
    ingress.proxy_errors = {{"a", "port 80 is in use"}};
    CHECK(objects() == "proxy/a;");
  }
  SUBCASE("the web UI does not wait for its redirect") {
    route.label = kReservedHostLabel;
    route.serving_nodes = 0;
    CHECK(objects() == "");
  }
  SUBCASE("an imported certificate") {
    route.certificate = "imported";
    route.expires = "2030-03-04T05:06:07Z";
    CHECK(objects() == "");
    route.certificate_error = "ACME is not configured";
    DoctorReport report;
    check_http_ingress(ingress, WallTime{}, report);
    CHECK(report.problems.at(0).message.contains("valid until 2030-03-04, and is not being renewed"));
  }
  SUBCASE("a failed renewal, and a wait for a DNS record") {
    route.certificate_error = "failed";
    route.expires = "2030-03-04T05:06:07Z";
    const auto problem = [&ingress] {
      DoctorReport report;
      check_http_ingress(ingress, WallTime{}, report);
      return report.problems.at(0);
    };
    CHECK(problem().message.contains("lacks a current certificate"));
    route.awaits_certificate = true;
    CHECK((problem().remedy == Remedy::kWait));
    route.awaits_certificate = false;
    route.certificate = "acme";
    CHECK(problem().message.contains("valid until 2030-03-04"));
    CHECK(problem().commands == std::vector<std::string>{"panal ingress renew shop.test"});
  }
  SUBCASE("an ACME error") {
    route.certificate_error = "failed";
    for (size_t i = 0; i < kCertificateFailureNames.size(); ++i) {
      route.certificate_error_cause = static_cast<CertificateFailure>(i);
      DoctorReport report;
      check_http_ingress(ingress, WallTime{}, report);
      CHECK(report.problems.at(0).fix.contains("port 80") ==
            (route.certificate_error_cause == CertificateFailure::kHttpChallenge));
    }
  }
  SUBCASE("no certificate") {
    route.certificate = "pending";
    CHECK(objects() == "certificate/shop.test;");
  }
}

}  // namespace panal
