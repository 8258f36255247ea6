#include "swarm/stacks/deployment.h"

#include "store/references.h"
#include "swarm/stacks/placement_preview.h"
#include "swarm/stacks/stack_cluster_test.h"

namespace panal::test {

TEST_CASE("deployment: the verdict covers unchanged services and jobs") {
  DeployingCluster cluster;
  const char* name = "c";
  DeploymentState state = DeploymentState::kApplied;
  SUBCASE("a service that was already down undoes nothing") {}
  SUBCASE("a job runs again") {
    name = "0job";
    state = DeploymentState::kRolledBack;
  }
  const DeploymentPlan plan = cluster.steps_of({{name, "bad"}});
  REQUIRE(cluster.run(plan, DeploymentMode::kPlain) == DeploymentState::kApplied);
  CHECK(cluster.run(plan) == state);
  CHECK(cluster.deployment().failure.service == std::string("shop_") + name);
  CHECK(has_revision_failed(cluster.history(), *cluster.history().find(2)));
  for (const auto& [id, task] : cluster.store.tasks)
    CHECK_FALSE((task.belongs_to_job && should_run(task) && !is_terminal(task.status.state)));
}

TEST_CASE("deployment: a task counts only once its node has reported to this leader") {
  DeployingCluster cluster;
  cluster.start(cluster.steps_of({{"c", "image:1"}}));
  cluster.facts.clear();
  cluster.is_node_connected = false;
  cluster.watch(30s);
  CHECK(cluster.running("").size() > cluster.first.size());
  CHECK(cluster.deployment().is_active());

  SUBCASE("the node connects") {
    cluster.is_node_connected = true;
    CHECK(cluster.finish() == DeploymentState::kSucceeded);
  }
  SUBCASE("the node stays silent") {
    CHECK(cluster.finish() == DeploymentState::kRolledBack);
    CHECK(cluster.deployment().failure.message.contains("has not reported"));
  }
}

TEST_CASE("deployment: a global service needs a node") {
  DeployingCluster cluster;
  DeploymentPlan plan = cluster.steps_of({{"c", "image:1"}});
  plan.steps[0].service.spec.mode = ServiceMode::kGlobal;
  REQUIRE(cluster.run(plan) == DeploymentState::kSucceeded);
  plan.steps[0].service.spec.task.placement.constraints = {"node.hostname==typo"};
  CHECK(cluster.run(plan) == DeploymentState::kRolledBack);
  CHECK(cluster.history().latest() == 2);
}

TEST_CASE("deployment: an undo does not downgrade a working service that has data") {
  DeployingCluster cluster;
  DeploymentPlan plan = cluster.steps_of(cluster.failing);
  Mount& mount = plan.steps[0].service.spec.task.container.mounts.emplace_back();
  mount.type = "bind";
  mount.source = mount.target = "/data";
  SUBCASE("beside one that has failed") { cluster.run(plan, DeploymentMode::kPlain); }
  SUBCASE("that has crashed since") {
    cluster.run({.steps = {plan.steps[0]}});
    cluster.start(plan);
    Command crash = stacks::fail_deployment(cluster.context(), "shop", cluster.deployment(), {"failed"});
    crash.stack_observations = {{.stack = "shop", .failed = {"shop_a"}}};
    cluster.apply(crash);
    cluster.finish();
  }
  plan.steps[1].service.spec.task.container.env = {"ATTEMPT=2"};
  CHECK(cluster.run(plan) == DeploymentState::kRolledBack);
  CHECK(cluster.images() == StackImages{{"a", "image:2"}, {"b", "image:1"}});
}

TEST_CASE("deployment: an undo goes back no further than its user's rights") {
  DeployingCluster cluster;
  cluster.run(cluster.steps_of(cluster.failing), DeploymentMode::kPlain);
  cluster.start(cluster.steps_of({{"a", "image:3"}, {"b", "bad"}}));
  cluster.store.stacks.at("shop").deployments.back().user = "ci";
  cluster.permission = fail(Code::kForbidden, "denied");
  CHECK(cluster.finish() == DeploymentState::kRolledBack);
  CHECK(cluster.images() == cluster.failing);
}

TEST_CASE("deployment: a service that waits for a long restart delay has a deadline") {
  DeployingCluster cluster;
  DeploymentPlan plan = cluster.steps_of({{"c", "bad"}});
  plan.steps[0].service.spec.task.restart.delay = Duration(1h).count();
  CHECK(cluster.run(plan) == DeploymentState::kRolledBack);
}

TEST_CASE("deployment: an undo keeps the writes of others") {
  DeployingCluster cluster;
  DeploymentPlan plan = cluster.steps_of({{"a", "image:2"}, {"c", "bad"}});
  plan.steps[0].service.spec.task.container.env = {"NEW=1"};
  cluster.start(plan);
  cluster.watch(3s);
  for (uint64_t replicas = 14; replicas > 1; --replicas) cluster.scale("b", replicas);
  cluster.write(cluster.spec_of("d", "image:1"), "");
  ServiceSpec edited = cluster.spec("a");
  edited.task.container.env.emplace_back("DEBUG=1");
  cluster.write(edited, "", "ci");
  std::vector<std::string> expected = {"DEBUG=1"};
  SUBCASE("of a user with the rights for the result") {}
  SUBCASE("except those of any other user") {
    cluster.permission = fail(Code::kForbidden, "denied");
    expected.clear();
  }

  Store copy;
  REQUIRE(copy.restore(cluster.store.snapshot()));
  CHECK(copy.hash() == cluster.store.hash());
  CHECK(cluster.finish() == DeploymentState::kRolledBack);
  CHECK(cluster.images() == StackImages{{"a", "image:1"}, {"b", "image:1"}, {"d", "image:1"}});
  CHECK(cluster.spec("a").task.container.env == expected);
  CHECK(cluster.spec("b").replicas == 2);
}

TEST_CASE("deployment: one runs at a time, and the removal of the stack ends it") {
  DeployingCluster cluster;
  cluster.start(cluster.steps_of(cluster.failing));
  const std::string id = cluster.deployment().id;
  cluster.apply(stacks::begin_deployment(cluster.context(), "shop", {"second", DeploymentMode::kPlain, id}));
  cluster.announce("third", DeploymentState::kSending);
  CHECK(cluster.deployment().id == id);
  cluster.deploy({}, "");
  CHECK(cluster.finish() == DeploymentState::kSuperseded);
  CHECK(cluster.images().empty());
}

TEST_CASE("deployment: an undo repairs the failed service at once, and the rest after a running job") {
  DeployingCluster cluster;
  cluster.may_jobs_end = false;
  cluster.start(cluster.steps_of({{"0job", "image:2"}, {"a", "image:2"}, {"b", "bad"}}));
  cluster.watch(2min);
  CHECK(cluster.images() == StackImages{{"0job", "image:2"}, {"a", "image:2"}, {"b", "image:1"}});
  cluster.may_jobs_end = true;
  CHECK(cluster.finish() == DeploymentState::kRolledBack);
  CHECK(cluster.images() == cluster.first);
}

TEST_CASE("deployment: what a waiting step needs stays") {
  DeployingCluster cluster;
  cluster.may_jobs_end = false;
  const std::string network = cluster.add_network("back", "10.9.0.0/24");
  DeploymentPlan plan = cluster.steps_of({{"0job", "image:1"}, {"a", "image:2"}});
  plan.steps[1].dependencies = {{.service = "shop_0job", .must_complete = true}};
  plan.steps[1].service.spec.task.networks = {{.target = "back", .aliases = {}}};
  cluster.start(plan);
  cluster.watch(10min);
  CHECK(cluster.images()["a"] == "image:1");
  CHECK_FALSE(check_references(cluster.store, control::removal(cluster.context(), Kind::kNetwork, network)));
  CHECK(specs_with_images(cluster.store).back()->spec.task.container.image == "image:2");
  cluster.may_jobs_end = true;
  CHECK(cluster.finish() == DeploymentState::kSucceeded);
}

TEST_CASE("deployment: neither an undo nor a rollback returns to a spec that has failed") {
  DeployingCluster cluster;
  cluster.run(cluster.steps_of(cluster.failing), DeploymentMode::kPlain);
  cluster.scale("a", 3);
  cluster.watch(30s);
  SUBCASE("an undo") {
    DeploymentPlan plan = cluster.steps_of({{"a", "image:3"}, {"b", "bad"}});
    plan.steps[1].service.spec.task.container.env = {"ATTEMPT=2"};
    CHECK(cluster.run(plan) == DeploymentState::kRolledBack);
    CHECK(cluster.images() == cluster.first);
    CHECK(cluster.spec("a").replicas == 3);
    CHECK(cluster.deployment().base_revision == 1);
  }
  SUBCASE("a rollback") {
    cluster.scale("b", 0);
    cluster.watch(30s);
    CHECK(cluster.run(cluster.steps_of({{"a", "image:3"}, {"b", "image:3"}})) == DeploymentState::kSucceeded);
    CHECK(previous_revision(cluster.history()) == 1);
  }
}

TEST_CASE("deployment: three working releases outlast any number of scales and failures") {
  DeployingCluster cluster;
  for (const char* image : {"image:2", "image:3"}) cluster.run(cluster.steps_of({{"a", image}}));
  for (int i = 0; i < 6; ++i) cluster.run(cluster.steps_of({{"a", "bad"}}));
  CHECK(previous_revision(cluster.history()) == 2);
  for (uint64_t replicas = 2; replicas < 14; ++replicas) cluster.scale("b", replicas);
  CHECK(std::ranges::includes(revisions_with_images(cluster.history()), std::set<uint64_t>{1, 2}));
  CHECK(cluster.history().revisions.size() <= kMaxRevisions + kKeptReleases);
  cluster.apply(*stacks::roll_back_stack(cluster.context(), "shop", {1}));
  CHECK(cluster.images() == cluster.first);
}

TEST_CASE("deployment: a secret that no service mounts is restored, too") {
  DeployingCluster cluster;
  for (const char* password : {"one", "two"})
    cluster.run(cluster.steps_of(cluster.first), DeploymentMode::kAtomic, password);
  cluster.run(cluster.steps_of(cluster.failing), DeploymentMode::kAtomic, "three");
  CHECK(cluster.password() == "two");
  for (const char* password : {"one", "two"}) {
    cluster.apply(
        *stacks::roll_back_stack(cluster.context(), "shop", {previous_revision(cluster.history())}));
    CHECK(cluster.password() == password);
  }
}

TEST_CASE("deployment: an undo keeps the rotation of a secret that the deployment had unmounted") {
  DeployingCluster cluster;
  cluster.run(cluster.steps_of(cluster.first), DeploymentMode::kAtomic, "one");
  const auto current_id = [&] {
    return (*control::find_secret(cluster.store, Kind::kSecret, "shop_pw"))->meta.id;
  };
  DeploymentPlan mounted = cluster.steps_of(cluster.first);
  mounted.steps[0].service.spec.task.container.secrets = {{"pw", "0", "0", current_id(), "shop_pw"}};
  REQUIRE(cluster.run(mounted) == DeploymentState::kSucceeded);
  cluster.start(cluster.steps_of(cluster.failing));
  while (!cluster.spec("a").task.container.secrets.empty()) cluster.watch(1s);
  cluster.apply(*stacks::deploy_secret(cluster.context(), "shop", Kind::kSecret,
                                       {"shop_pw", base64_encode("two"), {{kStackLabel, "shop"}}}));
  CHECK(cluster.finish() == DeploymentState::kRolledBack);
  CHECK(cluster.password() == "two");
  CHECK(cluster.spec("a").task.container.secrets.at(0).id == current_id());
}

TEST_CASE("deployment: a renamed server that exits with 0 does not prune its predecessor") {
  DeployingCluster cluster;
  cluster.should_complete = [](const ClusterTask& task) { return task.service_name == "shop_c"; };
  DeploymentPlan plan = cluster.steps_of({{"a", "image:1"}, {"c", "image:2"}});
  plan.steps[1].service.spec.task.restart.condition = RestartCondition::kOnFailure;
  plan.pruned = {(*control::find_service(cluster.store, "shop_b"))->meta.id};
  CHECK(cluster.run(plan) == DeploymentState::kRolledBack);
  CHECK(cluster.images() == cluster.first);
  plan.steps[1].service.spec.task.container.image = "tool:1";
  for (int attempt = 0; attempt < 2; ++attempt) CHECK(cluster.run_awaited(plan) == DeploymentResult::kFailed);
  CHECK(cluster.images().contains("b"));
  ServiceSpec& tool = plan.steps[1].service.spec;
  tool.mode = ServiceMode::kReplicatedJob;
  REQUIRE(stacks::becomes_job(cluster.spec("c"), tool));
  plan.displaced = {cluster.id_of("c")};
  CHECK(cluster.run(plan) == DeploymentState::kSucceeded);
}

TEST_CASE("deployment: one that its manager has not handed over is undone") {
  DeployingCluster cluster;
  cluster.apply(stacks::begin_deployment(cluster.context(), "shop",
                                         {"lost", DeploymentMode::kAtomic, cluster.deployment().id}));
  CHECK(cluster.finish() == DeploymentState::kRolledBack);
  CHECK_FALSE(stacks::hand_over_deployment(cluster.context(), "shop", "lost", {}));
}

TEST_CASE("deployment: a preview finds the tasks that no node can run") {
  DeployingCluster cluster;
  ServiceSpec removed = cluster.spec_of("gone", "image:1");
  removed.labels[kStackLabel] = "gone";
  cluster.write(removed, "");
  cluster.apply(*control::remove_service(cluster.context(), removed.name));
  ServiceSpec a = cluster.spec("a"), b = cluster.spec_of("b", "image:2");
  SUBCASE("a constraint") { a.task.placement.constraints = {"node.hostname==none"}; }
  SUBCASE("a network without enough addresses") {
    a.replicas = 7;
    a.task.networks = {{.target = cluster.add_network("small", "10.9.0.0/29"), .aliases = {}}};
  }
  cluster.write(a, "");
  cluster.write(b, "");
  const auto reasons =
      stacks::find_unplaceable_services(cluster.store, cluster.context(), {"shop_a", "shop_b"});
  CHECK(reasons.size() == 1);
  CHECK(reasons.contains("shop_a"));
}

}  // namespace panal::test
