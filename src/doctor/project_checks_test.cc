#include "doctor/project_checks.h"

#include "doctor/deployment_checks.h"
#include "doctor/node_checks.h"
#include "doctor/workload_checks.h"
#include "manager/project_findings.h"
#include "swarm/stacks/home.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
namespace {

// The project "shop" has a database and a finished migration on the node "a". Its history is written by hand.
struct ShopAtHome : test::Cluster {
  ShopAtHome() {
    add_node("a").description.machine_id = "machine";
    add_node("b");
    StackHistory& shop = store.stacks["shop"];
    shop.meta.id = "shop";
    shop.home = stacks::make_project_home(*store.node("a"));
    shop.revisions.push_back({.number = 1, .time = now, .has_worked = true});
    shop.home_releases.push_back({.release = {.services = {{"db"}, {"migrate"}}},
                                  .first_revision = 1,
                                  .one_time = {"migrate"},
                                  .containers = {"db1", "migrate1"}});
    add_container("db", "db1");
  }

  StackHistory& history() { return store.stacks.at("shop"); }

  void add_container(const std::string& service, const std::string& id) {
    ContainerFacts& container = home_facts.containers.emplace_back();
    container.id = container.name = id;
    container.project = "shop";
    container.service = service;
  }

  StackDeployment& add_deployment(DeploymentState state, DeploymentResult result) {
    return history().deployments.emplace_back(StackDeployment{.id = "deployment",
                                                              .mode = DeploymentMode::kAtomic,
                                                              .state = state,
                                                              .base_revision = 1,
                                                              .started = now,
                                                              .state_changed = now,
                                                              .failure = {"it has crashed", "shop_db"},
                                                              .result = result});
  }

  DoctorReport check() const {
    ReportedFacts reported;
    reported.record("a", home_facts);
    if (!other_facts.containers.empty()) reported.record("b", other_facts);
    if (is_stale) reported.mark_stale("a");
    WorkloadFindings findings{.source = WorkloadFindings::Source::kLeader};
    add_changed_containers(store, reported, now, findings);
    add_unstarted_containers(store, reported, now, findings);
    DoctorReport report;
    check_workloads(&store, findings, report);
    check_projects(store, findings, now, report);
    check_deployments(store, now, report);
    return report;
  }
  bool is_quiet() const { return check().hints.empty() && check().problems.empty(); }

  NodeFacts home_facts, other_facts;
  bool is_stale = false;
};

}  // namespace

TEST_CASE("doctor: a container that a deployment has not created is a hint") {
  ShopAtHome c;
  c.add_container("other", "other1");
  CHECK(c.is_quiet());
  c.home_facts.containers.front().id = "db2";
  CHECK(c.check().problems.empty());
  CHECK(c.check().hints.at(0).kind == ProblemKind::kProjectChanged);

  SUBCASE("it is a problem beside swarm services") {
    c.history().specs.push_back({.spec = c.make_spec("shop_web", 2), .first_revision = 1});
    CHECK(c.check().problems.at(0).kind == ProblemKind::kProjectChanged);
  }
  SUBCASE("the node's facts are outdated") {
    c.is_stale = true;
    CHECK(c.is_quiet());
  }
  SUBCASE("a deployment is open") {
    c.add_deployment(DeploymentState::kWatching, DeploymentResult::kOpen);
    c.now += 1min;
    CHECK(c.is_quiet());
  }
  SUBCASE("the home has just moved") {
    c.history().meta.updated = c.now;
    CHECK(c.is_quiet());
    c.now += 5s;
    CHECK(c.check().hints.size() == 1);
  }
  SUBCASE("the last deployment has not seen all containers") {
    c.history().home_releases.back().containers.pop_back();
    CHECK(c.is_quiet());
  }
}

TEST_CASE("doctor: a project that also runs outside its home is a problem") {
  ShopAtHome c;
  ContainerFacts& copy = c.other_facts.containers.emplace_back(c.home_facts.containers.front());
  copy.status = ContainerStatus::kStopped;
  CHECK(c.is_quiet());
  copy.status = ContainerStatus::kRunning;
  CHECK(c.check().problems.at(0).kind == ProblemKind::kProjectHome);
  CHECK(c.check().problems.at(0).fix.contains("`panal compose -p shop down`"));
  // The copy may be the successor of a restore that has yet to move the home.
  c.store.nodes.at("a").state = NodeState::kDown;
  CHECK(c.is_quiet());
}

TEST_CASE("doctor: a container is missing only if its node has reported all") {
  ShopAtHome c;
  c.home_facts.containers.clear();
  CHECK(c.check().hints.at(0).message.contains(": db."));
  c.home_facts.omitted_containers = 1;
  CHECK(c.is_quiet());
}

TEST_CASE("doctor: a deployment that has failed at home stays a problem, and its container is the cause") {
  ShopAtHome c;
  c.add_deployment(DeploymentState::kApplied, DeploymentResult::kFailed);
  const Problem problem = c.check().problems.at(0);
  CHECK(problem.fix.contains("`panal deploy`"));
  CHECK(problem.caused_by == ProblemCauses{container_subject("a", "shop/db")});
}

TEST_CASE("doctor: a service that a failed undo has not started is down, and nobody else is blamed") {
  ShopAtHome c;
  c.home_facts.containers.clear();
  StackDeployment& deployment = c.add_deployment(DeploymentState::kRolledBack, DeploymentResult::kFailed);
  deployment.undo.emplace();
  deployment.home.verdicts["db"] = {HomeState::kFailed};
  c.now += 1min;

  SUBCASE("the undo has ended") {
    CHECK(c.check().problems.at(0).message.contains("The service db of the project shop is down"));
    CHECK(c.check().problems.at(0).commands.front() == "panal stack rollback shop 1");
  }
  SUBCASE("it is repeated") {
    deployment.state = DeploymentState::kFailed;
    deployment.result = DeploymentResult::kOpen;
    deployment.home.runs.assign(2, {.action = HomeAction::kRestore, .ended = c.now, .error = "no space"});
    CHECK(c.check().problems.at(0).kind == ProblemKind::kContainer);
    CHECK(c.check().problems.at(1).message.contains("no space; it is repeated"));
  }
  SUBCASE("a person has started the container") {
    c.add_container("db", "db1");
    CHECK(c.check().problems.at(0).kind == ProblemKind::kDeploymentFailed);
  }
  SUBCASE("the service was stopped before the deployment") {
    deployment.result = DeploymentResult::kRestored;
    deployment.home.verdicts["db"] = {HomeState::kServing};
    CHECK(c.check().problems.at(0).kind == ProblemKind::kDeploymentFailed);
  }
  CHECK(c.check().hints.empty());
}

TEST_CASE("doctor: an overdue deployment names its job at home") {
  ShopAtHome c;
  c.add_deployment(DeploymentState::kWatching, DeploymentResult::kOpen).home.verdicts["migrate"] = {
      HomeState::kJob};
  c.now += 20min;
  const Problem problem = c.check().problems.at(0);
  CHECK(problem.message.contains("the job shop_migrate"));
  CHECK(problem.fix.contains("panal compose -p shop logs migrate"));
  CHECK(problem.commands.back() == "panal stack cancel --force shop");
}

TEST_CASE("doctor: no program removes a home, and a project without one is a problem") {
  ShopAtHome c;
  c.store.nodes.at("a").state = NodeState::kDown;
  c.store.nodes.at("a").down_cause = DownCause::kLeftSwarm;
  CHECK(c.is_quiet());
  CHECK(check_is_no_home(c.store, *c.store.node("a")).error().message.contains("the project shop"));
  CHECK(check_is_no_home(c.store, *c.store.node("b")));
  DoctorReport nodes;
  check_nodes(c.store, nodes);
  CHECK(nodes.problems.at(0).remedy == Remedy::kManual);

  c.store.nodes.erase("a");
  CHECK(c.check().problems.at(0).kind == ProblemKind::kProjectHome);
  c.store.nodes.at("b").description.machine_id = "machine";
  CHECK(c.is_quiet());
  c.store.nodes.at("b").state = NodeState::kDown;
  CHECK(c.is_quiet());
}

TEST_CASE("doctor: a home that has joined again is not on the overlay of the swarm services") {
  ShopAtHome c;
  c.store.networks["overlay"].network.name = "shop_default_swarm";
  c.history().specs.push_back({.spec = c.make_spec("shop_web", 2), .first_revision = 1});
  c.history().specs.back().spec.task.networks.emplace_back().target = "overlay";
  CHECK(c.is_quiet());
  c.store.nodes.at("a").meta.created = c.now += 1min;
  CHECK(c.check().problems.at(0).message.contains("has joined the swarm since"));
  c.add_deployment(DeploymentState::kSucceeded, DeploymentResult::kSucceeded);
  c.now += 1min;
  CHECK(c.is_quiet());
}

}  // namespace panal
