#include "store/stack_recorder.h"
#include "swarm/stacks/deployment_tracker.h"
#include "swarm/stacks/stack_cluster_test.h"

namespace panal::test {

TEST_CASE("stack history: a rollback restores each of the last ten revisions, also after a snapshot") {
  for (uint64_t seed = 1; seed <= seed_count(30); ++seed) {
    CAPTURE(seed);
    StackCluster cluster(seed);
    std::vector<StackImages> revisions;
    for (int step = 0; step < 25; ++step) {
      StackImages wanted;
      if (!revisions.empty() && cluster.random.chance(30)) {
        const size_t index =
            revisions.size() - 1 - cluster.random.below(std::min(revisions.size(), kMaxRevisions));
        wanted = revisions[index];
        cluster.apply(*stacks::roll_back_stack(cluster.context(), "shop", {index + 1}));
      } else {
        for (int i = 0; i < 3; ++i)
          wanted["s" + std::to_string(cluster.random.below(4))] =
              "image:" + std::to_string(cluster.random.below(2));
        cluster.deploy(wanted, std::to_string(step));
      }
      if (revisions.empty() || revisions.back() != wanted) revisions.push_back(wanted);
      REQUIRE(cluster.images() == wanted);
      REQUIRE(cluster.history().latest() == revisions.size());
      REQUIRE(cluster.history().revisions.size() == std::min(revisions.size(), kMaxRevisions));
      REQUIRE(cluster.history().specs.size() <= 3 * kMaxRevisions);
    }
    Store copy;
    REQUIRE(copy.restore(cluster.store.snapshot()));
    CHECK(copy.hash() == cluster.store.hash());
    CHECK(copy.stacks.at("shop").latest() == revisions.size());
  }
}

TEST_CASE("stack history: autoscaling and scheduled runs create no revision") {
  StackCluster cluster;
  ServiceSpec job = cluster.spec_of("job", "image:1"), web = cluster.spec_of("web", "image:1");
  job.mode = ServiceMode::kReplicatedJob;
  job.labels["panal.schedule"] = "* * * * *";
  web.labels["panal.autoscale"] = "1..5 cpu=50%";
  cluster.should_complete = [](const ClusterTask& task) { return task.belongs_to_job; };
  cluster.write(job, "first");
  cluster.write(web, "first");
  cluster.advance(5min);
  Service scaled = **control::find_service(cluster.store, "shop_web");
  scaled.scaled_replicas = 4;
  cluster.put(Kind::kService, scaled);
  CHECK((*control::find_service(cluster.store, "shop_job"))->spec_version > 3);
  CHECK(cluster.history().latest() == 1);
}

TEST_CASE(
    "stack history: the default rollback skips a failed deployment, even one that rolled a service back") {
  StackCluster cluster;
  cluster.deploy({{"a", "image:1"}, {"b", "image:1"}}, "first");
  cluster.settle();
  ServiceSpec bad = cluster.spec_of("a", "bad");
  bad.update = UpdateConfig{.failure_action = FailureAction::kRollback};
  cluster.write(bad, "second");
  cluster.settle();
  cluster.write(cluster.spec_of("b", "image:2"), "second");
  CHECK(cluster.history().latest() == 3);
  CHECK(cluster.history().revisions.back().cause == RevisionCause::kServiceRollback);
  CHECK(previous_revision(cluster.history()) == 1);
}

TEST_CASE("stack history: two services trade a port in a rollback") {
  StackCluster cluster;
  ServiceSpec a = cluster.spec_of("a", "image:1"), b = cluster.spec_of("b", "image:1");
  a.ports = {{.target = 80, .published = 8080}};
  for (const char* id : {"first", "second"}) {
    cluster.write(a, id);
    cluster.settle();
    cluster.write(b, id);
    cluster.settle();
    std::swap(a.ports, b.ports);
  }
  const auto command = stacks::roll_back_stack(cluster.context(), "shop", {1});
  REQUIRE(command);
  cluster.apply(*command);
  cluster.settle();
  CHECK((*control::find_service(cluster.store, "shop_a"))->ports == a.ports);
  CHECK((*control::find_service(cluster.store, "shop_b"))->ports.empty());
}

TEST_CASE("stack history: that of a removed stack expires, and an older manager ends all") {
  StackCluster cluster;
  cluster.deploy({{"a", "image:1"}}, "first");
  cluster.deploy({}, "second");
  cluster.now += kRemovedStackRetention;
  cluster.add_node("other");
  CHECK(cluster.store.stacks.empty());

  cluster.deploy({{"a", "image:1"}}, "third");
  Node old = *cluster.store.node("other");
  old.raft_id = 7;
  old.description.engine_version = "0.10.0";
  cluster.put(Kind::kNode, old);
  cluster.deploy({{"a", "image:2"}}, "fourth");
  CHECK(cluster.store.stacks.empty());

  old.description.engine_version = "0.11.0";
  cluster.put(Kind::kNode, old);
  cluster.deploy({{"a", "image:3"}}, "fifth");
  CHECK(cluster.history().specs_of(1).at("shop_a")->spec.task.container.image == "image:2");
  CHECK(cluster.history().latest() == 2);
}

TEST_CASE("atomic deployment: the leader decides how it ends") {
  const StackImages good = {{"a", "image:1"}, {"b", "image:1"}};
  StackCluster cluster;
  cluster.deploy(good, "first");
  cluster.settle();
  cluster.announce("second", DeploymentState::kSending);
  StackImages expected = good;
  DeploymentState outcome = DeploymentState::kRolledBack;

  SUBCASE("all services work") {
    cluster.deploy(expected = {{"a", "image:2"}, {"c", "image:1"}}, "second");
    cluster.announce("second", DeploymentState::kWatching);
    outcome = DeploymentState::kSucceeded;
  }
  SUBCASE("an update fails") { cluster.deploy({{"a", "image:2"}, {"b", "bad"}}, "second"); }
  SUBCASE("a new service fails") {
    cluster.deploy({{"a", "image:2"}, {"c", "bad"}}, "second");
    cluster.announce("second", DeploymentState::kWatching);
  }
  SUBCASE("a new service exits with 0") {
    cluster.should_complete = [](const ClusterTask& task) { return task.spec.container.image == "brief"; };
    ServiceSpec spec = cluster.spec_of("c", "brief");
    SUBCASE("and is restarted") { spec.task.restart.condition = RestartCondition::kAny; }
    SUBCASE("and is done") {
      spec.task.restart.condition = RestartCondition::kOnFailure;
      expected["c"] = "brief";
      outcome = DeploymentState::kSucceeded;
    }
    cluster.write(spec, "second");
    cluster.announce("second", DeploymentState::kWatching);
  }
  SUBCASE("a new service has no node") {
    ServiceSpec spec = cluster.spec_of("c", "image:1");
    spec.task.placement.constraints = {"node.hostname==none"};
    cluster.write(spec, "second");
    cluster.announce("second", DeploymentState::kWatching);
  }
  SUBCASE("a network has no free address") {
    ServiceSpec spec = cluster.spec_of("c", "image:1");
    spec.replicas = 7;
    spec.task.networks = {{.target = cluster.add_network("small", "10.9.0.0/29"), .aliases = {}}};
    cluster.write(spec, "second");
    cluster.announce("second", DeploymentState::kWatching);
  }
  SUBCASE("a job fails") {
    ServiceSpec spec = cluster.spec_of("c", "bad");
    spec.mode = ServiceMode::kReplicatedJob;
    spec.task.restart.condition = RestartCondition::kNone;
    cluster.write(spec, "second");
    cluster.announce("second", DeploymentState::kWatching);
  }
  SUBCASE("the client goes") { cluster.write(cluster.spec_of("a", "image:2"), "second"); }
  SUBCASE("a request arrives after the rollback") {
    cluster.write(cluster.spec_of("a", "bad"), "second");
    cluster.watch(30s);
    cluster.write(cluster.spec_of("b", "image:2"), "second");
  }
  SUBCASE("a second deployment fails before the first has ended") {
    cluster.write(cluster.spec_of("a", "image:2"), "second");
    cluster.announce("third", DeploymentState::kSending);
    cluster.write(cluster.spec_of("b", "bad"), "third");
  }
  SUBCASE("an operator steps in") {
    cluster.write(cluster.spec_of("a", "bad"), "second");
    cluster.write(cluster.spec_of("a", expected["a"] = "image:3"), "");
    outcome = DeploymentState::kSuperseded;
  }
  cluster.watch(2min);
  CHECK(cluster.deployment().state == outcome);
  CHECK(cluster.images() == expected);
  CHECK(cluster.store.indexes.deploying_stacks.members().empty());
}

TEST_CASE("atomic deployment: it waits for a port that is likely to stay closed, and for no other") {
  StackCluster cluster;
  cluster.listeners = {{"right", {3000}}, {"wrong", {80}}, {"silent", {}}};
  const auto deploy = [&cluster](const std::string& image, Duration time) {
    ServiceSpec spec = cluster.spec_of("web", image);
    spec.ports = {{.target = 3000, .published = 8080}};
    cluster.announce(image, DeploymentState::kSending);
    cluster.write(spec, image);
    cluster.announce(image, DeploymentState::kWatching);
    cluster.watch(time);
    return cluster.deployment().state;
  };

  SUBCASE("a first deployment listens on nothing") {
    CHECK(deploy("silent", 20s) == DeploymentState::kSucceeded);
  }
  SUBCASE("the listeners are unknown") { CHECK(deploy("hidden", 20s) == DeploymentState::kSucceeded); }
  SUBCASE("an update listens elsewhere") {
    REQUIRE(deploy("right", 20s) == DeploymentState::kSucceeded);
    CHECK(deploy("wrong", 1min) == DeploymentState::kRolledBack);
    CHECK(cluster.deployment().failure.message ==
          "service shop_web: nothing listens on port 3000; the task listens on 80");
  }
  SUBCASE("an update needs three minutes to listen") {
    REQUIRE(deploy("right", 20s) == DeploymentState::kSucceeded);
    CHECK(deploy("silent", 3min) == DeploymentState::kWatching);
    cluster.listeners["silent"] = {3000};
    cluster.watch(2s);
    CHECK(cluster.deployment().state == DeploymentState::kSucceeded);
  }
}

TEST_CASE("deployment tracker: a deployment writes each service once, after its removals") {
  SeededEntropy entropy(1);
  stacks::DeploymentTracker tracker(entropy);
  const MonoTime now;
  CHECK(tracker.on_write("ci", "shop", "a", now).empty());
  tracker.on_stack_listed("ci", "shop", now);
  const std::string id = tracker.on_write("ci", "shop", "", now);
  tracker.on_stack_listed("ci", "shop", now);
  CHECK(tracker.on_write("ci", "shop", "a", now) == id);
  CHECK(tracker.on_write("other", "shop", "b", now).empty());
  CHECK(tracker.on_write("ci", "shop", "b", now) == id);
  CHECK(tracker.on_write("ci", "shop", "a", now).empty());
  tracker.on_stack_listed("ci", "shop", now);
  CHECK(tracker.on_write("ci", "shop", "a", now + 2min).empty());
}

}  // namespace panal::test
