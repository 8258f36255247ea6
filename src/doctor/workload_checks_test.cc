#include "doctor/workload_checks.h"

#include "base/json.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
namespace {

// The findings reach the checks as they reach a follower.
struct JudgedCluster : test::Cluster {
  JudgedCluster() {
    add_node("a");
    add_network("ingress", "10.0.0.0/24", /*ingress=*/true);
    facts.record("a", {});
  }

  void listen(const std::vector<uint16_t>& ports, Uptime uptime) {
    NodeFacts reported;
    for (const ClusterTask& task : running("")) reported.tasks[task.meta.id] = {ports, {}, uptime};
    facts.record("a", reported);
    served.record(store, facts, "a");
  }

  void report_container(const ContainerFacts& container) {
    NodeFacts reported;
    reported.containers = {container};
    facts.record("a", reported);
  }

  WorkloadFindings findings(const FindingQuery& query) const {
    const std::string response = encode_json(collect_findings(store, {facts, served}, query, now));
    WorkloadFindings decoded = decode_json<WorkloadFindings>(response).value();
    decoded.source = WorkloadFindings::Source::kLeader;
    return decoded;
  }

  DoctorReport report() const {
    DoctorReport result;
    check_workloads(&store, findings({}), result);
    return result;
  }

  WorkloadVerdict workload() const {
    return list_workloads(&store, findings({.lists_all_containers = true}), now).workloads.at(0);
  }

  // Returns the state and the reason of the first workload, as in "failing/exited".
  std::string verdict() const {
    const WorkloadVerdict first = workload();
    return std::string(name_of(first.state)) + "/" + std::string(name_of(first.reason));
  }

  ReportedFacts facts;
  ServedPorts served;
};

}  // namespace

TEST_CASE("verdict: a service's wrong port is a problem after the grace period, unless a label says no") {
  JudgedCluster c;
  ServiceSpec spec = c.make_spec("web", 2);
  spec.ports = {{.target = 80, .published = 8080}};
  const std::string id = c.add_service(spec);
  c.advance(1min);
  CHECK(c.verdict() == "working/");
  c.listen({}, Uptime::kSettled);
  CHECK(c.verdict() == "starting/");
  c.listen({3000}, Uptime::kShort);
  CHECK(c.verdict() == "starting/port-closed");
  CHECK(c.report().problems.empty());

  c.listen({3000}, Uptime::kSettled);
  CHECK(c.verdict() == "failing/port-closed");
  const Problem problem = c.report().problems.at(0);
  CHECK(problem.kind == ProblemKind::kServicePortClosed);
  CHECK(problem.commands.at(0) == "panal service update --publish-rm 80 --publish-add 8080:3000 web");
  CHECK(problem.fix.starts_with("A server that starts slowly needs a health check. Only if 3000 is"));
  CHECK(problem.alerting == Alerting::kHeld);
  c.listen({3000}, Uptime::kLong);
  CHECK(c.report().problems.at(0).alerting == Alerting::kNormal);

  spec.labels[kCheckPortsLabel] = "no";
  c.update(id, spec);
  CHECK(c.verdict() == "working/");
  c.scale(id, 0);
  c.advance(1min);
  CHECK(c.verdict() == "stopped/");
}

TEST_CASE("verdict: a UDP port does not hide a wrong TCP port with another number") {
  const auto verdict = [](uint16_t udp_port, const std::vector<uint16_t>& listeners) {
    JudgedCluster c;
    ServiceSpec spec = c.make_spec("web", 1);
    spec.ports = {{.target = 80, .published = 8080}, {.target = udp_port, .published = 8081}};
    spec.ports[1].protocol = "udp";
    c.add_service(spec);
    c.advance(1min);
    c.listen(listeners, Uptime::kLong);
    return c.verdict();
  };
  CHECK(verdict(53, {3000}) == "failing/port-closed");
  CHECK(verdict(53, {80, 3000}) == "working/");
  CHECK(verdict(53, {}) == "working/");
  CHECK(verdict(80, {3000}) == "working/");
}

TEST_CASE("verdict: a port that the previous release served matters, but not to a new leader") {
  JudgedCluster c;
  ServiceSpec spec = c.make_spec("web", 1);
  spec.ports = {{.target = 80, .published = 8080}, {.target = 443, .published = 8443}};
  const std::string id = c.add_service(spec);
  c.advance(1min);
  c.listen({80, 443}, Uptime::kLong);
  spec.task.container.image = "image:2";
  c.update(id, spec);
  c.advance(1min);
  c.listen({80}, Uptime::kSettled);
  CHECK(c.verdict() == "starting/port-closed");
  c.listen({80}, Uptime::kLong);
  CHECK(c.verdict() == "failing/port-closed");

  c.served.clear();
  c.listen({80}, Uptime::kLong);
  CHECK(c.verdict() == "working/");
}

TEST_CASE("verdict: a service with only a route waits for its port once a release has listened") {
  JudgedCluster c;
  ServiceSpec spec = c.make_spec("web", 1);
  spec.task.networks = {{.target = c.add_network("front", "10.0.1.0/24")}};
  spec.labels["panal.ingress"] = "web.localhost port=3000";
  const std::string id = c.add_service(spec);
  c.advance(1min);
  c.listen({3000}, Uptime::kLong);
  SUBCASE("the same port") {}
  SUBCASE("another port") { spec.labels["panal.ingress"] = "web.localhost port=80"; }
  for (const char* image : {"image:2", "image:3"}) {
    spec.task.container.image = image;
    c.update(id, spec);
    c.advance(1min);
    c.listen({}, Uptime::kShort);
    CHECK(c.verdict() == "starting/port-closed");
  }

  c.listen({80, 3000}, Uptime::kLong);
  CHECK(c.verdict() == "working/");
  Service rolled_back = c.store.services.at(id);
  change_spec(rolled_back, *rolled_back.previous, SpecChange::kRollback, c.now);
  c.put(Kind::kService, rolled_back);
  c.advance(1min);
  c.listen({}, Uptime::kShort);
  CHECK(c.verdict() == "starting/port-closed");
}

TEST_CASE("verdict: a service fails if neither its route nor its image determines a port") {
  JudgedCluster c;
  ServiceSpec spec = c.make_spec("web", 1);
  spec.task.networks = {{.target = c.add_network("front", "10.0.1.0/24")}};
  spec.labels["panal.ingress"] = "web.localhost";
  c.add_service(spec);
  c.advance(1min);
  c.listen({}, Uptime::kShort);
  CHECK(c.verdict() == "starting/port-closed");
  c.listen({80}, Uptime::kSettled);
  CHECK(c.verdict() == "failing/port-closed");
  CHECK(c.workload().message.starts_with("a route must name its port"));
}

TEST_CASE("verdict: a failed update says that the earlier tasks serve") {
  JudgedCluster c;
  ServiceSpec spec = c.make_spec("web", 2);
  spec.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
  const std::string id = c.add_service(spec);
  c.advance(1min);
  c.should_fail = [](const ClusterTask& task) { return task.spec.container.image == "image:2"; };
  spec.task.container.image = "image:2";
  c.update(id, spec);
  c.advance(1min);
  CHECK(c.verdict().starts_with("failing/"));
  CHECK(c.workload().working == 2);
  CHECK(c.workload().message.ends_with("the earlier version still runs in 2 of 2 tasks"));
}

TEST_CASE("verdict: a job works while it runs, and is stopped once it has finished") {
  JudgedCluster c;
  ServiceSpec spec = c.make_spec("job", 1);
  spec.mode = ServiceMode::kReplicatedJob;
  c.add_service(spec);
  CHECK(c.verdict() == "starting/");
  c.advance(1min);
  CHECK(c.verdict() == "working/");
  c.should_complete = [](const ClusterTask&) { return true; };
  c.advance(1min);
  CHECK(c.verdict() == "stopped/");
}

TEST_CASE("verdict: a container is a problem only if it should run and does not") {
  using enum ContainerStatus;
  JudgedCluster c;
  const auto judge = [&c](ContainerStatus status, bool has_restart_policy, int exit_code, uint32_t failures) {
    ContainerFacts container;
    container.status = status;
    container.has_restart_policy = has_restart_policy;
    container.exit_code = exit_code;
    container.failures = failures;
    c.report_container(container);
    CHECK(c.report().problems.size() == (c.verdict().starts_with("failing/") ? 1u : 0u));
    return c.verdict();
  };
  CHECK(judge(kRestarting, true, 1, 1) == "starting/");
  CHECK(judge(kRestarting, true, 0, 5) == "failing/crash-loop");
  CHECK(judge(kRunning, true, 1, 3) == "failing/crash-loop");
  CHECK(judge(kUnhealthy, false, 0, 0) == "failing/unhealthy");
  CHECK(judge(kExited, true, 1, 1) == "failing/exited");
  CHECK(judge(kExited, true, 0, 0) == "stopped/");
  CHECK(judge(kExited, false, 1, 1) == "stopped/");
  CHECK(judge(kNotStarted, true, 0, 0) == "failing/not-started");
  CHECK(judge(kStopped, true, 137, 0) == "stopped/");
  CHECK(judge(kPaused, true, 0, 0) == "stopped/");
}

TEST_CASE("verdict: a container's problem outlasts its recreation and the loss of its node") {
  JudgedCluster c;
  ContainerFacts container;
  container.name = "0123456789ab_shop-web-1";
  container.project = "shop";
  container.service = "web";
  container.status = ContainerStatus::kUnhealthy;
  c.report_container(container);
  c.set_state("a", NodeState::kDown);
  CHECK(c.verdict() == "unknown/node-down");
  const Problem problem = c.report().problems.at(0);
  CHECK(problem.object == "container/a/shop-web-1");
  CHECK(problem.run_on == "a");
  CHECK(problem.caused_by.contains(ProblemSubject::node("a")));
}

TEST_CASE("verdict: a node without facts gets a note") {
  JudgedCluster c;
  CHECK(c.report().notes.empty());
  c.add_node("b");
  CHECK(c.report().notes.at(0).ends_with("have not reported yet: b."));
}

TEST_CASE("verdict: a paused task does not work, also without ports") {
  JudgedCluster c;
  c.add_service(c.make_spec("web", 2));
  c.advance(1min);
  NodeFacts reported;
  for (const ClusterTask& task : c.running("")) {
    reported.paused_tasks.push_back(task.meta.id);
    c.facts.record("a", reported);
    CHECK(c.verdict() == "failing/paused");
    CHECK(c.workload().working == 2 - reported.paused_tasks.size());
    const Problem problem = c.report().problems.at(0);
    CHECK(problem.extent == (c.workload().working > 0 ? ProblemExtent::kPartial : ProblemExtent::kTotal));
    CHECK(problem.commands.at(0).starts_with("panal unpause web."));
  }
  c.facts.record("a", {});
  CHECK(c.verdict() == "working/");
}

TEST_CASE("verdict: a lost network explains a failing health check, and a failed start") {
  JudgedCluster c;
  ContainerFacts container;
  container.name = container.service = "app";
  container.project = "media";
  container.network_loss = NetworkLoss::kRemoved;
  for (const ContainerStatus status : {ContainerStatus::kUnhealthy, ContainerStatus::kNotStarted}) {
    container.status = status;
    c.report_container(container);
    CHECK(c.report().problems.at(0).commands ==
          std::vector<std::string>{"panal compose -p media up -d --force-recreate app"});
  }
  container.status = ContainerStatus::kStopped;
  c.report_container(container);
  CHECK(c.report().problems.empty());
}

TEST_CASE("verdict: a service that has left its local data behind does not work") {
  JudgedCluster c;
  ServiceSpec spec = c.make_spec("db", 1);
  Mount& mount = spec.task.container.mounts.emplace_back();
  mount.type = "volume";
  mount.source = "data";
  mount.target = "/data";
  const std::string id = c.add_service(spec);
  c.advance(1min);
  c.add_node("b");
  CHECK(c.verdict() == "working/");
  spec.labels["panal.volume-affinity"] = "preferred";
  spec.task.placement.constraints = {"node.hostname==b"};
  c.update(id, spec);
  c.advance(1min);
  CHECK(c.verdict() == "failing/data-left");
  CHECK(c.workload().working == 0U);
}

}  // namespace panal
