#include "doctor/swarm_checks.h"

#include <doctest/doctest.h>

#include "base/text.h"
#include "doctor/node_checks.h"
#include "doctor/problem_list.h"

namespace panal {
namespace {

struct SurveyedSwarm {
  Store store;
  SwarmFacts facts{.self_id = "a", .data_port = 4789};

  void put(Kind kind, Object object) {
    Command command;
    command.put(kind, std::move(object));
    REQUIRE(store.apply(store.index + 1, command));
  }

  NodeSurvey& add(const std::string& id, NodeRole role, NodeState state = NodeState::kReady) {
    Node node;
    node.meta.id = id;
    node.spec.role = role;
    node.state = state;
    put(Kind::kNode, node);
    const bool is_down = state == NodeState::kDown;
    return facts.nodes[id] = {is_down ? NodeSurvey::Status::kUnreachable : NodeSurvey::Status::kChecked};
  }

  // "CHECK@NODE" for each problem.
  std::string summary() const {
    std::vector<std::string> items;
    for (const Problem& problem : check_swarm(store, facts).problems)
      items.push_back(problem.kind.check() + "@" + problem.node);
    return join(items, " ");
  }

  std::string last_command() const { return check_swarm(store, facts).problems.back().commands.back(); }
};

}  // namespace

TEST_CASE("doctor: an even number of managers is fixed by a promotion, or else by a demotion") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  CHECK(swarm.summary() == "");
  swarm.add("b", NodeRole::kManager);
  CHECK(swarm.last_command() == "panal node demote b");
  CHECK(check_swarm(swarm.store, swarm.facts).problems.back().fix.starts_with("Add a manager, or demote"));
  swarm.add("c", NodeRole::kManager);
  CHECK(swarm.summary() == "");
  swarm.add("d", NodeRole::kManager, NodeState::kDown);
  CHECK(swarm.summary() == "node-down@d managers@");
  CHECK(swarm.last_command() == "panal node demote d");
  swarm.add("e", NodeRole::kWorker);
  CHECK(swarm.last_command() == "panal node promote e");
}

TEST_CASE("doctor: a node that is down with a release before 0.22.0 needs an upgrade") {
  Store store;
  Node& node = store.nodes["b"];
  node.description = {.hostname = "pi", .engine_version = "0.16.1"};
  node.state = NodeState::kDown;
  DoctorReport report;
  check_nodes(store, report);
  CHECK(report.problems.at(0).message ==
        "The node pi is down, and it runs Panal 0.16.1, but 0.22.0 or later is required: upgrade it.");
}

TEST_CASE("doctor: the clock that differs from the majority is the wrong one") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  swarm.add("b", NodeRole::kWorker).clock_offset = -1min;
  CHECK(swarm.summary() == "clock@b");
  swarm.add("c", NodeRole::kWorker).clock_offset = -1min + 2s;
  CHECK(swarm.summary() == "clock@a");
}

TEST_CASE("doctor: a node cannot make its problem that of another object, or have commands run elsewhere") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  swarm.add("b", NodeRole::kWorker).problems = {
      {.kind = ProblemKind::kDiskFull, .object = "swarm", .run_on = "a"}};
  const Problem problem = check_swarm(swarm.store, swarm.facts).problems.at(0);
  CHECK(problem.object == "node/b/swarm");
  CHECK(problem.run_on == "b");
}

TEST_CASE(
    "doctor: a reinstalled node's old entry is to be removed, unless a namesake may be another machine") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  Node node;
  node.description.hostname = "pi";
  node.address = "192.0.2.1";
  node.meta.id = "old";
  node.state = NodeState::kDown;
  swarm.put(Kind::kNode, node);
  const auto problem = [&swarm] { return check_swarm(swarm.store, swarm.facts).problems.at(0); };
  CHECK(problem().remedy == Remedy::kStartNode);

  Node departed = node;
  departed.down_cause = DownCause::kLeftSwarm;
  swarm.put(Kind::kNode, departed);
  CHECK(problem().remedy == Remedy::kRun);
  swarm.put(Kind::kNode, node);

  node.meta.id = "new";
  node.state = NodeState::kReady;
  swarm.put(Kind::kNode, node);
  CHECK(problem().kind == ProblemKind::kNodeReplaced);
  CHECK(problem().remedy == Remedy::kRun);
  CHECK(swarm.last_command() == "panal node rm old");

  node.address = "192.0.2.2";
  swarm.put(Kind::kNode, node);
  CHECK(problem().remedy == Remedy::kManual);
}

TEST_CASE("doctor: a manager that has left is not counted") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  swarm.add("b", NodeRole::kManager, NodeState::kDown);
  CHECK(swarm.summary() == "node-down@b managers@");
  Node departed = *swarm.store.node("b");
  departed.down_cause = DownCause::kLeftSwarm;
  swarm.put(Kind::kNode, departed);
  CHECK(swarm.summary() == "node-down@b");
}

TEST_CASE("doctor: a manager of the swarm before a restore must not be started") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  swarm.add("b", NodeRole::kWorker, NodeState::kDown);
  Node former = *swarm.store.node("b");
  former.down_cause = DownCause::kFormerManager;
  swarm.put(Kind::kNode, former);
  const Problem problem = check_swarm(swarm.store, swarm.facts).problems.at(0);
  CHECK(problem.remedy == Remedy::kManual);
  CHECK(problem.fix.contains("panal swarm leave --force"));
  CHECK(swarm.last_command() == "panal node rm b");
}

TEST_CASE("doctor: a CA rotation is a problem when a node that is down or slow blocks it") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  swarm.add("b", NodeRole::kWorker);
  swarm.facts.ca_rotation = {.blocking_nodes = {"a", "b"}};
  CHECK(swarm.summary() == "");
  swarm.facts.now += 2min;
  CHECK(check_swarm(swarm.store, swarm.facts).problems.at(0).message.ends_with("It waits for a, b."));
  swarm.facts.now = {};
  swarm.add("b", NodeRole::kWorker, NodeState::kDown);
  CHECK(swarm.summary() == "node-down@b certificate@");
  CHECK(check_swarm(swarm.store, swarm.facts).problems.at(1).message.ends_with("It waits for b."));
}

TEST_CASE("doctor: a node whose battery closes its published ports gets a hint until it has a label") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  Node laptop = swarm.store.nodes.at("a");
  laptop.description.has_battery = true;
  swarm.put(Kind::kNode, laptop);
  const auto hints = [&swarm] { return check_swarm(swarm.store, swarm.facts).hints.size(); };
  swarm.store.cluster.transport.phase = TransportPhase::kWireGuard;
  CHECK(hints() == 0);

  Service service;
  service.meta.id = "s";
  service.ports = {{.target = 5432, .published = 5432}};
  swarm.put(Kind::kService, service);
  REQUIRE(hints() == 1);
  CHECK(check_swarm(swarm.store, swarm.facts).hints[0].message.contains("cannot reach"));
  CHECK(swarm.summary() == "");
  SUBCASE("roaming") { laptop.spec.labels["panal.roaming"] = "yes"; }
  SUBCASE("stationary") { laptop.spec.labels["panal.publish"] = "yes"; }
  swarm.put(Kind::kNode, laptop);
  CHECK(hints() == 0);
}

TEST_CASE("doctor: each of 10,000 nodes can have a problem") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  for (int i = 0; i < 10'000; ++i) swarm.add("n" + std::to_string(i), NodeRole::kWorker, NodeState::kDown);
  CHECK(check_swarm(swarm.store, swarm.facts).problems.size() == 10'000);
}

TEST_CASE("doctor: a service is a problem when its tasks fail or its update pauses, not while it starts") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  Service service;
  service.meta.id = "s";
  service.spec.name = "web";
  swarm.put(Kind::kService, service);
  ClusterTask task;
  task.meta.id = "t";
  task.service_id = "s";
  task.status.state = TaskState::kPreparing;
  swarm.put(Kind::kTask, task);
  CHECK(swarm.summary() == "");

  task.status = {.state = TaskState::kRejected, .error = "No such image: web"};
  swarm.put(Kind::kTask, task);
  service.update = UpdateStatus{.state = UpdateState::kPaused};
  swarm.put(Kind::kService, service);
  CHECK(swarm.summary() == "service@ update@");
  CHECK(swarm.last_command() == "panal service rollback web");
}

TEST_CASE("doctor: two managers tolerate no failure, and a node whose demotion waits is not promoted") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  swarm.add("b", NodeRole::kManager);
  swarm.add("c", NodeRole::kWorker);
  swarm.store.nodes.at("c").raft_id = 3;
  CHECK(check_swarm(swarm.store, swarm.facts).problems.at(0).message.contains("Losing either"));
  CHECK(swarm.last_command() == "panal node demote b");
}

TEST_CASE("doctor: three nodes that stay have a hint about their single manager, which info omits") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  swarm.add("b", NodeRole::kWorker);
  swarm.add("c", NodeRole::kWorker);
  const DoctorReport report = check_swarm(swarm.store, swarm.facts);
  CHECK(report.hints.at(0).commands.at(0) == "panal node promote b c");
  CHECK(report.problems.empty());
  CHECK(problem_warnings(report).empty());

  Node& node = swarm.store.nodes.at("c");
  SUBCASE("down") { node.state = NodeState::kDown; }
  SUBCASE("roaming") { node.spec.labels["panal.roaming"] = "yes"; }
  SUBCASE("chosen") { swarm.store.cluster.labels["panal.managers"] = "1"; }
  CHECK(check_swarm(swarm.store, swarm.facts).hints.empty());
}

TEST_CASE("doctor: a locked manager is not a closed port") {
  SurveyedSwarm swarm;
  swarm.add("a", NodeRole::kManager);
  swarm.add("b", NodeRole::kManager);
  NodeSurvey& survey = swarm.add("c", NodeRole::kManager);
  survey.status = NodeSurvey::Status::kUnreachable;
  survey.closed_to[2377] = {"a"};
  survey.closed_to[7946] = {"a"};
  swarm.store.nodes.at("c").raft_id = 3;
  swarm.store.nodes.at("c").reachable = false;
  CHECK(swarm.summary() == "ports@c ports@c");
  swarm.store.cluster.unlock_key = "key";
  CHECK(swarm.summary() == "connection@c");
  CHECK(check_swarm(swarm.store, swarm.facts).problems.at(0).fix.contains("panal swarm unlock"));
}

}  // namespace panal
