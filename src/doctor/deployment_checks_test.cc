#include "doctor/deployment_checks.h"

#include "doctor/problem_list.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
namespace {

// The history of the stack "shop" is written by hand. Its first revision has worked.
struct DeployedShop : test::Cluster {
  DeployedShop() {
    ServiceSpec spec = make_spec("shop_web", 1);
    spec.labels[kStackLabel] = "shop";
    web = add_service(spec);
    history().revisions.back().has_worked = true;
  }

  StackHistory& history() { return store.stacks.at("shop"); }

  Revision& add_revision(RevisionCause cause, const std::string& deployment, bool has_worked) {
    return history().revisions.emplace_back(Revision{.number = history().latest() + 1,
                                                     .time = now += 1s,
                                                     .cause = cause,
                                                     .deployment = deployment,
                                                     .has_worked = has_worked});
  }

  StackDeployment& add_deployment(DeploymentState state, DeploymentResult result) {
    const std::string id = "deployment" + std::to_string(history().deployments.size());
    const uint64_t base = history().latest();
    add_revision(RevisionCause::kDeploy, id, /*has_worked=*/false);
    if (state == DeploymentState::kRolledBack)
      add_revision(RevisionCause::kRollback, id, /*has_worked=*/true);
    return history().deployments.emplace_back(StackDeployment{.id = id,
                                                              .mode = DeploymentMode::kAtomic,
                                                              .state = state,
                                                              .base_revision = base,
                                                              .started = now,
                                                              .state_changed = now,
                                                              .applied_steps = 1,
                                                              .failure = {"it has crashed", "shop_web"},
                                                              .result = result});
  }

  DoctorReport check(DoctorReport report = {}) const {
    check_deployments(store, now, report);
    return report;
  }
  bool has_problem() const { return !check().problems.empty(); }

  std::string web;
};

}  // namespace

TEST_CASE("doctor: an undone deployment is a problem until a later release works") {
  DeployedShop c;
  StackDeployment& undone = c.add_deployment(DeploymentState::kRolledBack, DeploymentResult::kRestored);
  const Problem problem = c.check().problems.at(0);
  CHECK(problem.kind == ProblemKind::kDeploymentFailed);
  CHECK(problem.object == "stack/shop");
  CHECK(problem.message.contains("it has crashed"));
  CHECK(problem.caused_by.empty());

  SUBCASE("a deployment of an earlier release has no result") {
    undone.result = DeploymentResult::kNone;
    CHECK_FALSE(c.has_problem());
  }
  SUBCASE("a client has received the result") {
    undone.acknowledgment = Acknowledgment::kReceived;
    CHECK_FALSE(c.has_problem());
    CHECK(c.check().hints.size() == 1);
    CHECK(problem_warnings(c.check()).empty());
  }
  SUBCASE("it is dismissed") {
    undone.acknowledgment = Acknowledgment::kDismissed;
    CHECK_FALSE(c.has_problem());
    CHECK(c.check().hints.empty());
  }
  SUBCASE("a later deployment") {
    StackDeployment& later = c.add_deployment(DeploymentState::kApplied, DeploymentResult::kOpen);
    c.history().revisions.back().has_worked = true;
    CHECK(c.has_problem());
    later.result = DeploymentResult::kSucceeded;
    CHECK_FALSE(c.has_problem());
  }
  SUBCASE("a scale is no release") {
    c.add_revision(RevisionCause::kUpdate, "", /*has_worked=*/true);
    CHECK(c.has_problem());
  }
  SUBCASE("Docker's client deploys") {
    Revision& revision = c.add_revision(RevisionCause::kDeploy, "docker", /*has_worked=*/false);
    CHECK(c.has_problem());
    revision.has_worked = true;
    CHECK_FALSE(c.has_problem());
    c.add_revision(RevisionCause::kUpdate, "", /*has_worked=*/false);
    CHECK_FALSE(c.has_problem());
  }
  SUBCASE("the stack is removed, and deployed again") {
    c.remove(Kind::kService, c.web);
    CHECK_FALSE(c.has_problem());
    c.history().revisions.clear();
    c.history().specs = {RecordedSpec{.first_revision = 1}};
    c.add_deployment(DeploymentState::kWatching, DeploymentResult::kOpen);
    CHECK_FALSE(c.has_problem());
  }
}

TEST_CASE("doctor: a first deployment that was undone stays a problem") {
  DeployedShop c;
  c.remove(Kind::kService, c.web);
  c.history().revisions.clear();
  c.add_deployment(DeploymentState::kRolledBack, DeploymentResult::kRestored);
  CHECK(c.has_problem());
  c.history().revisions.clear();
  c.history().specs = {RecordedSpec{.first_revision = 1}};
  c.add_deployment(DeploymentState::kWatching, DeploymentResult::kOpen);
  CHECK(c.has_problem());
}

TEST_CASE("doctor: a failed deployment that was applied in full is a problem until it works") {
  DeployedShop c;
  StackDeployment& failed = c.add_deployment(DeploymentState::kApplied, DeploymentResult::kFailed);
  CHECK(c.check().problems.at(0).caused_by == ProblemCauses{ProblemSubject::service(c.web)});
  CHECK(c.check().problems.at(0).alerting == Alerting::kNormal);
  const Problem paused{.kind = ProblemKind::kUpdatePaused, .object = "service/shop_web"};
  CHECK(c.check({.problems = {paused}}).problems.at(1).alerting == Alerting::kExplained);
  const Problem silent{
      .kind = ProblemKind::kServicePortClosed, .object = "service/shop_web", .alerting = Alerting::kHeld};
  CHECK(c.check({.problems = {silent}}).problems.at(1).alerting == Alerting::kNormal);

  c.history().revisions.back().has_worked = true;
  CHECK_FALSE(c.has_problem());
  SUBCASE("a step is left out") { failed.state = DeploymentState::kStopped; }
  SUBCASE("it is a rollback") { failed.plan.restored_revision = 1; }
  SUBCASE("a prune is left out") { failed.plan.pruned = {c.web}; }
  SUBCASE("a service is rolled back") {
    c.add_revision(RevisionCause::kServiceRollback, failed.id, /*has_worked=*/true);
  }
  CHECK(c.has_problem());
}

TEST_CASE("doctor: a deployment is overdue after 15 minutes") {
  DeployedShop c;
  StackDeployment& open = c.add_deployment(DeploymentState::kWatching, DeploymentResult::kOpen);
  open.user = "ci";
  c.now += 14min;
  CHECK_FALSE(c.has_problem());
  c.now += 1min;
  const Problem problem = c.check().problems.at(0);
  CHECK(problem.kind == ProblemKind::kDeploymentOverdue);
  CHECK(problem.fix.contains("the user ci or an admin"));
  CHECK(problem.commands.back() == "panal stack cancel shop");

  SUBCASE("it waits for a job") {
    ServiceSpec job = c.make_spec("shop_migrate", 1);
    job.mode = ServiceMode::kReplicatedJob;
    job.labels[kStackLabel] = "shop";
    c.add_node("a");
    c.add_service(job);
    c.settle();
    c.history().deployments.back().plan.judged = {"shop_migrate"};
    CHECK(c.check().problems.at(0).message.contains("the job shop_migrate"));
    CHECK(c.check().problems.at(0).commands.back() == "panal stack cancel --force shop");
  }
  SUBCASE("it is dismissed") {
    open.acknowledgment = Acknowledgment::kDismissed;
    CHECK_FALSE(c.has_problem());
  }
  SUBCASE("its turn has ended") {
    open.mode = DeploymentMode::kPlain;
    open.state = DeploymentState::kApplied;
    CHECK_FALSE(c.has_problem());
    open.plan.is_awaited = true;
    CHECK(c.has_problem());
  }
}

}  // namespace panal
