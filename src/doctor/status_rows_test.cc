#include "doctor/status_rows.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("status: a node that is down is never omitted for a ready one") {
  Store store;
  for (size_t i = 0; i < kMaxStatusNodes + 5; ++i) {
    Node node;
    node.meta.id = node.description.hostname = "n" + std::to_string(1000 + i);
    node.state = i == kMaxStatusNodes + 4 ? NodeState::kDown : NodeState::kReady;
    node.raft_id = i == 7 ? 42 : 0;
    store.nodes.emplace(node.meta.id, node);
  }
  StatusReport status;
  add_node_rows(store, 42, status);
  CHECK(status.omitted_nodes == 5U);
  CHECK(status.nodes.at(0).state == "down");
  CHECK(status.nodes.at(1).role == "leader");

  doubt_silent_nodes({"n1007"}, status);
  CHECK(status.nodes.at(0).state == "down");
  CHECK(status.nodes.at(1).state == "unknown");
  CHECK(status.nodes.back().state == "ready");
}

TEST_CASE("status: a site follows from its route, its certificate and its workload") {
  IngressReport ingress;
  ingress.routes.push_back({.host = "shop.example.org",
                            .path = "/",
                            .service = "shop",
                            .service_id = "s1",
                            .tasks = 1,
                            .serving_nodes = 2,
                            .expected_nodes = 2,
                            .certificate = "acme"});
  RouteReport& route = ingress.routes.front();
  WorkloadVerdict workload;
  workload.id = "s1";
  workload.state = WorkloadState::kWorking;
  workload.working = 1;
  const auto state = [&] {
    StatusReport status;
    status.workloads.push_back(workload);
    add_site_rows(ingress, {{"blog/web", {"c1"}}}, WallTime{}, status);
    return std::string(name_of(status.sites.at(0).state));
  };
  CHECK(state() == "working");

  SUBCASE("a failing task matters only if it receives requests") {
    workload.state = WorkloadState::kFailing;
    workload.reason = WorkloadReason::kCrashLoop;
    CHECK(state() == "working");
    workload.reason = WorkloadReason::kPortClosed;
    CHECK(state() == "failing");
    route.avoids_closed_port = true;
    CHECK(state() == "working");
  }
  SUBCASE("no task") {
    route.tasks = 0;
    route.error = "no task is ready";
    CHECK(state() == "failing");
    workload.state = WorkloadState::kStarting;
    CHECK(state() == "starting");
    route.is_stopped = true;
    CHECK(state() == "stopped");
  }
  SUBCASE("the certificate") {
    route.certificate_error = "ACME is not configured";
    CHECK(state() == "failing");
    route.certificate = "imported";
    route.expires = "2030-03-04T05:06:07Z";
    CHECK(state() == "working");
  }
  SUBCASE("a failed renewal matters only without a valid certificate") {
    route.certificate_error = "the CA could not validate the host";
    route.expires = "2030-03-04T05:06:07Z";
    for (const char* source : {"acme", "secret"}) {
      route.certificate = source;
      CHECK(state() == "working");
    }
    route.certificate = "internal";
    CHECK(state() == "failing");
    route.awaits_certificate = true;
    CHECK(state() == "starting");
  }
  SUBCASE("a route that only returns 503") {
    route.tasks = 0;
    route.is_blocking = true;
    CHECK(state() == "stopped");
  }
  SUBCASE("no leader") {
    ingress.knows_proxies = false;
    CHECK(state() == "unknown");
  }
  SUBCASE("a Compose service") {
    route.service = "blog/web";
    route.service_id.clear();
    CHECK(state() == "unknown");
    workload.id = "c1";
    CHECK(state() == "working");
  }
}

TEST_CASE("status: backups work only after a complete one") {
  const WallTime now = WallTime{} + std::chrono::hours(100);
  BackupStatus backups;
  DoctorReport report;
  const auto state = [&] { return std::string(name_of(backup_protection(backups, report, now).state)); };
  CHECK(state() == "stopped");
  backups.target = "/mnt/backups";
  CHECK(state() == "starting");
  backups.state.last.finished = now - std::chrono::hours(3);
  CHECK(state() == "failing");
  backups.state.last.id = "b1";
  backups.state.last.uncovered = {"bind mount /srv"};
  CHECK(state() == "working");
  CHECK(backup_protection(backups, report, now).message ==
        "complete, 3 hours ago; not covered: bind mount /srv");
  report.problems.emplace_back().kind = ProblemKind::kBackupOverdue;
  CHECK(state() == "failing");
  CHECK(std::string(name_of(backup_protection(fail(Code::kUnavailable, "no leader"), report, now).state)) ==
        "unknown");
}

TEST_CASE("status: alerts need a channel, and an unknown volume is not protected") {
  AlertStatus alerts;
  const auto state = [&] { return std::string(name_of(alert_protection(alerts).state)); };
  CHECK(state() == "stopped");
  alerts.channels.emplace_back();
  CHECK(state() == "working");
  alerts.channels.back().error = "connection refused";
  CHECK(state() == "failing");

  std::vector<VolumeSummary> volumes(2);
  volumes[0].state = VolumeState::kHealthy;
  volumes[1].state = VolumeState::kUnknown;
  CHECK(std::string(name_of(volume_protection(volumes).state)) == "unknown");
  CHECK(volume_protection(volumes).message == "1 healthy, 1 unknown; 1 without a replica");
}

}  // namespace panal
