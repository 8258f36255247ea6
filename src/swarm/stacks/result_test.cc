#include "swarm/stacks/result.h"

#include "swarm/orchestrator/spec_change.h"
#include "swarm/stacks/queue.h"
#include "swarm/stacks/stack_cluster_test.h"

namespace panal::test {
namespace {

// Images that start with "once" exit with code 0 while `may_jobs_end` is set.
struct ResultCluster : DeployingCluster {
  ResultCluster() {
    listeners = {{"web:1", {80}}, {"web:2", {80}}, {"silent", {}}};
    should_complete = [this](const ClusterTask& task) {
      return may_jobs_end && !should_fail(task) &&
             (task.belongs_to_job || task.spec.container.image.starts_with("once"));
    };
    on_write = [this](const Store& before) {
      for (const auto& [id, task] : store.tasks)
        if (!before.task(id)) started.push_back(task.spec.container.image);
    };
  }

  DeploymentPlan plan_with(const StackImages& wanted, const std::string& name,
                           const std::function<void(RecordedSpec&)>& change) {
    DeploymentPlan plan = steps_of(wanted);
    for (DeploymentStep& step : plan.steps)
      if (step.service.spec.name == "shop_" + name) {
        change(step.service);
        step.dependencies = step.service.dependencies;
      }
    return plan;
  }
  DeploymentResult run_atomic(const DeploymentPlan& plan) {
    run(plan);
    return deployment().result;
  }
  void rotate_secret(const std::string& content) {
    apply(*stacks::deploy_secret(context(), "shop", Kind::kSecret,
                                 {"shop_pw", base64_encode(content), {{kStackLabel, "shop"}}}));
    watch(30s);
  }
  // With code 0.
  void exit_task(const std::string& name, FailureCause cause) {
    ClusterTask task = running(id_of(name)).at(0);
    apply_task_status(task, {.state = TaskState::kComplete, .exit_code = 0, .failure_cause = cause}, now);
    Command command;
    command.put(Kind::kTask, std::move(task));
    apply(std::move(command));
    watch(30s);
  }
  int64_t count_starts(const std::string& image) const { return std::ranges::count(started, image); }

  std::vector<std::string> started;  // the image of each task
};

void publish_port(RecordedSpec& recorded) { recorded.spec.ports = {{.target = 80, .published = 8080}}; }
void allow_finish(RecordedSpec& recorded) {
  recorded.spec.task.restart.condition = RestartCondition::kOnFailure;
}
void mount_secret(RecordedSpec& recorded) {
  recorded.spec.task.container.secrets = {{"pw", "0", "0", "", "shop_pw"}};
}
void mount_data(RecordedSpec& recorded) {
  Mount& mount = recorded.spec.task.container.mounts.emplace_back();
  mount.type = "bind";
  mount.source = mount.target = "/data";
}

}  // namespace

TEST_CASE("deployment result: a port that the last release served is required, also by a new leader") {
  ResultCluster cluster;
  REQUIRE(cluster.run_atomic(cluster.plan_with({{"web", "web:1"}}, "web", publish_port)) ==
          DeploymentResult::kSucceeded);
  SUBCASE("after an update") { cluster.start(cluster.plan_with({{"web", "silent"}}, "web", publish_port)); }
  SUBCASE("after a rename") {
    DeploymentPlan plan = cluster.plan_with({{"front", "silent"}}, "front", publish_port);
    plan.displaced = {cluster.id_of("web")};
    cluster.start(plan);
  }
  cluster.watch(2s);
  cluster.replace_leader();
  cluster.finish();
  CHECK(cluster.deployment().result == DeploymentResult::kRestored);
  CHECK(cluster.deployment().failure.message.contains("nothing listens on port 80"));
  CHECK(cluster.images()["web"] == "web:1");
}

TEST_CASE("deployment result: a port stays closed while the exit of its task is on the way") {
  ResultCluster cluster;
  cluster.run(cluster.plan_with({{"web", "web:1"}}, "web", publish_port));
  cluster.start(cluster.plan_with({{"web", "silent"}}, "web", publish_port));
  cluster.watch(15s);
  cluster.listeners.erase("silent");
  cluster.watch(2s);
  CHECK(cluster.deployment().result == DeploymentResult::kOpen);
}

TEST_CASE("rollback: it awaits the ports of its target, also after a secret has changed") {
  ResultCluster cluster;
  const auto serves_with_secret = [](RecordedSpec& recorded) {
    publish_port(recorded);
    mount_secret(recorded);
  };
  for (const char* image : {"web:1", "web:2"})
    cluster.run(cluster.plan_with({{"web", image}}, "web", serves_with_secret), DeploymentMode::kAtomic,
                "one");
  cluster.rotate_secret("two");
  cluster.listeners["web:1"] = {};
  CHECK(cluster.roll_back() == DeploymentResult::kFailed);
}

TEST_CASE("deployment result: a service outside the file that rejects a new secret fails the deployment") {
  ResultCluster cluster;
  cluster.run(cluster.plan_with({{"a", "image:1"}}, "a", mount_secret), DeploymentMode::kAtomic, "one");
  ServiceSpec outside = cluster.spec("a");
  outside.name = "outside";
  outside.labels.clear();
  cluster.write(outside, "");
  cluster.watch(30s);
  for (const char* password : {"two", "three"}) {
    DeploymentPlan plan = cluster.plan_with({{"a", "image:1"}}, "a", mount_secret);
    plan.is_awaited = true;
    cluster.start(plan, DeploymentMode::kPlain, password);
    Service service = **control::find_service(cluster.store, "outside");
    roll_back_service(service, "its tasks have failed", cluster.now);
    Command rollback;
    rollback.put(Kind::kService, std::move(service));
    cluster.apply(std::move(rollback));
    cluster.finish();
    CHECK(cluster.deployment().result == DeploymentResult::kRestored);
    CHECK(cluster.deployment().failure.service == "outside");
  }
}

TEST_CASE("deployment result: a stop does not make a server a one-time command") {
  ResultCluster cluster;
  cluster.run(cluster.plan_with({{"c", "image:1"}}, "c", allow_finish));
  cluster.watch(20min);
  cluster.exit_task("c", FailureCause::kStopped);
  CHECK(cluster.run_awaited(cluster.plan_with({{"c", "image:2"}}, "c", allow_finish)) ==
        DeploymentResult::kSucceeded);
  CHECK(cluster.roll_back() == DeploymentResult::kSucceeded);
  CHECK(cluster.count_starts("image:1") == 2);
}

TEST_CASE("deployment result: a command that a deployment has interrupted is one-time once it has finished") {
  ResultCluster cluster;
  cluster.run(cluster.plan_with({{"c", "image:1"}}, "c", allow_finish));
  const DeploymentPlan next = cluster.plan_with({{"c", "once:2"}}, "c", allow_finish);
  REQUIRE(cluster.run_atomic(next) == DeploymentResult::kRestored);
  cluster.exit_task("c", FailureCause::kNone);
  CHECK(cluster.run_atomic(next) == DeploymentResult::kSucceeded);
  CHECK(cluster.count_starts("image:1") == 2);
}

TEST_CASE("deployment result: an exit that no earlier release explains gives a warning") {
  ResultCluster cluster;
  cluster.run_awaited(cluster.plan_with({{"c", "bad"}}, "c", allow_finish));
  cluster.run_awaited(cluster.plan_with({{"c", "once:2"}}, "c", allow_finish));
  CHECK(cluster.deployment().warnings.size() == 1);
  cluster.run_awaited(cluster.plan_with({{"c", "once:3"}}, "c", allow_finish));
  CHECK(cluster.deployment().warnings.empty());
}

TEST_CASE("deployment result: a new service that is never restarted counts as a server only with a warning") {
  ResultCluster cluster;
  const auto runs_once = [](RecordedSpec& recorded) {
    recorded.spec.task.restart.condition = RestartCondition::kNone;
  };
  cluster.run(cluster.plan_with({{"c", "image:1"}}, "c", runs_once));
  CHECK(cluster.deployment().warnings.size() == 1);
  cluster.run(cluster.plan_with({{"c", "image:2"}}, "c", runs_once));
  CHECK(cluster.deployment().warnings.empty());
}

TEST_CASE("rollback: it passes over a release that was replaced while a client waited for it") {
  ResultCluster cluster;
  DeploymentPlan plan = cluster.steps_of({{"a", "image:2"}});
  SUBCASE("awaited") { plan.is_awaited = true; }
  SUBCASE("detached") {}
  cluster.start(plan, DeploymentMode::kPlain);
  cluster.watch(2s);
  cluster.run_awaited(cluster.steps_of({{"a", "image:3"}}));
  cluster.roll_back();
  CHECK(cluster.images()["a"] == (plan.is_awaited ? "image:1" : "image:2"));
}

TEST_CASE("rollback: a new secret does not run the one-time command that it has withheld") {
  ResultCluster cluster;
  const auto runs_once_with_secret = [](RecordedSpec& recorded) {
    allow_finish(recorded);
    mount_secret(recorded);
  };
  for (const char* image : {"once:1", "once:2"})
    cluster.run(cluster.plan_with({{"c", image}}, "c", runs_once_with_secret), DeploymentMode::kAtomic,
                "one");
  REQUIRE(cluster.roll_back() == DeploymentResult::kSucceeded);
  cluster.rotate_secret("two");
  CHECK(cluster.count_starts("once:1") == 1);
}

TEST_CASE("deployment result: a service that may finish must do what its last release did") {
  struct Row {
    const char *last, *next;
    DeploymentResult result;
  };
  for (const Row& row : {Row{"image:1", "image:2", DeploymentResult::kSucceeded},
                         Row{"image:1", "once:2", DeploymentResult::kFailed},
                         Row{"once:1", "once:2", DeploymentResult::kSucceeded},
                         Row{"once:1", "image:2", DeploymentResult::kOpen},
                         Row{"bad", "image:2", DeploymentResult::kSucceeded},
                         Row{"bad", "once:2", DeploymentResult::kSucceeded}}) {
    CAPTURE(row.last);
    CAPTURE(row.next);
    ResultCluster cluster;
    cluster.run_awaited(cluster.plan_with({{"c", row.last}}, "c", allow_finish));
    CHECK(cluster.run_awaited(cluster.plan_with({{"c", row.next}}, "c", allow_finish)) == row.result);
  }
}

TEST_CASE("deployment result: neither an undo nor a rollback runs a one-time command again") {
  ResultCluster cluster;
  for (const char* version : {"1", "2"})
    cluster.run(cluster.plan_with(
        {{"a", std::string("image:") + version}, {"c", std::string("once:") + version}}, "c", allow_finish));
  CHECK(cluster.run_atomic(cluster.plan_with({{"a", "bad"}, {"c", "once:3"}}, "c", allow_finish)) ==
        DeploymentResult::kRestored);
  CHECK(cluster.images()["c"] == "once:2");
  CHECK(cluster.roll_back() == DeploymentResult::kSucceeded);
  CHECK(cluster.images() == StackImages{{"a", "image:1"}, {"b", "image:1"}, {"c", "once:1"}});
  for (const char* image : {"once:1", "once:2", "once:3"}) CHECK(cluster.count_starts(image) == 1);

  CHECK(cluster.run_atomic(cluster.plan_with({{"c", "once:4"}}, "c", allow_finish)) ==
        DeploymentResult::kSucceeded);
  CHECK(cluster.count_starts("once:4") == 1);
}

TEST_CASE("deployment result: only a timeout fails a running job, and nothing kills it") {
  ResultCluster cluster;
  cluster.may_jobs_end = false;
  DeploymentPlan plan = cluster.steps_of({{"0job", "image:1"}});
  plan.is_awaited = true;
  plan.timeout_seconds = 1200;
  cluster.start(plan, DeploymentMode::kPlain);
  cluster.watch(19min);
  CHECK(cluster.deployment().result == DeploymentResult::kOpen);
  CHECK_FALSE(cluster.deployment().is_active());
  cluster.watch(2min);
  CHECK(cluster.deployment().result == DeploymentResult::kFailed);

  const std::string task = cluster.running(cluster.id_of("0job")).at(0).meta.id;
  cluster.start(plan, DeploymentMode::kPlain);
  cluster.watch(1min);
  CHECK(cluster.running(cluster.id_of("0job")).at(0).meta.id == task);
}

TEST_CASE("deployment result: the deadline outlasts a leader, but not the time without one") {
  ResultCluster cluster;
  DeploymentPlan plan = cluster.steps_of({{"c", "bad"}});
  plan.steps[0].service.spec.task.restart.delay = Duration(10h).count();
  cluster.start(plan);
  cluster.watch(5min);
  bool has_failed = true;
  SUBCASE("an election") {}
  SUBCASE("a power cut") {
    cluster.now += 1h;
    has_failed = false;
  }
  cluster.replace_leader();
  cluster.watch(3min);
  CHECK(cluster.deployment().is_open() != has_failed);
}

TEST_CASE("deployment result: a service that was already down is named, and nothing is undone or pruned") {
  ResultCluster cluster;
  const auto pin = [](RecordedSpec& recorded) {
    recorded.spec.task.placement.constraints = {"node.hostname==off"};
  };
  cluster.run(cluster.plan_with({{"c", "image:1"}}, "c", pin), DeploymentMode::kPlain);
  DeploymentPlan plan = cluster.plan_with({{"a", "image:2"}, {"c", "image:1"}}, "c", pin);
  plan.pruned = {cluster.id_of("b")};
  CHECK(cluster.run_atomic(plan) == DeploymentResult::kFailed);
  CHECK(cluster.deployment().failure.service == "shop_c");
  CHECK(cluster.images() == StackImages{{"a", "image:2"}, {"b", "image:1"}, {"c", "image:1"}});
  CHECK_FALSE(has_revision_failed(cluster.history(), cluster.history().revisions.back()));
}

TEST_CASE("deployment result: an unchanged service that the release breaks undoes it") {
  ResultCluster cluster;
  cluster.should_fail = [&cluster](const ClusterTask& task) {
    return task.service_name == "shop_b" && cluster.images()["a"] == "image:2";
  };
  CHECK(cluster.run_atomic(cluster.steps_of({{"a", "image:2"}, {"b", "image:1"}})) ==
        DeploymentResult::kRestored);
  CHECK(cluster.images() == cluster.first);
}

TEST_CASE("deployment result: an awaited one prunes last, and never after a later one has begun") {
  ResultCluster cluster;
  DeploymentPlan plan = cluster.steps_of({{"a", "image:2"}});
  plan.pruned = {cluster.id_of("b")};
  plan.is_awaited = true;
  cluster.start(plan, DeploymentMode::kPlain);
  const std::string id = cluster.deployment().id;
  cluster.watch(1s);
  CHECK(cluster.images().contains("b"));
  DeploymentResult result = DeploymentResult::kSucceeded;
  bool is_pruned = false;
  SUBCASE("alone") { is_pruned = true; }
  SUBCASE("before one that keeps the service") {
    cluster.start(cluster.steps_of({{"a", "image:2"}, {"b", "image:1"}}));
  }
  SUBCASE("before another release") {
    cluster.start(cluster.steps_of({{"a", "image:3"}}));
    result = DeploymentResult::kSuperseded;
  }
  cluster.finish();
  CHECK(cluster.history().find_deployment(id)->result == result);
  CHECK(cluster.images().contains("b") != is_pruned);
}

TEST_CASE("deployment result: the swarm's own rollback counts once the previous version works") {
  ResultCluster cluster;
  const auto rolls_back = [](RecordedSpec& recorded) {
    recorded.spec.update = UpdateConfig{.failure_action = FailureAction::kRollback};
  };
  CHECK(cluster.run_awaited(cluster.plan_with({{"a", "bad"}}, "a", rolls_back)) ==
        DeploymentResult::kRestored);
  CHECK(cluster.images() == cluster.first);
}

TEST_CASE("deployment result: a service whose earlier version refuses its data returns to the newer one") {
  ResultCluster cluster;
  cluster.run(cluster.plan_with({{"a", "app:1"}}, "a", mount_data));
  cluster.should_fail = [&cluster](const ClusterTask& task) {
    const std::string& image = task.spec.container.image;
    return image == "bad" || (image == "app:1" && cluster.count_starts("app:2") > 0);
  };
  SUBCASE("in an undo") {
    cluster.run(cluster.plan_with({{"a", "app:2"}, {"b", "bad"}}, "a", mount_data));
    CHECK(cluster.deployment().undo_error.contains("has returned to the newer one"));
  }
  SUBCASE("in a rollback") {
    cluster.run(cluster.plan_with({{"a", "app:2"}, {"b", "image:2"}}, "a", mount_data));
    cluster.roll_back();
  }
  CHECK(cluster.deployment().result == DeploymentResult::kFailed);
  CHECK(cluster.images() == StackImages{{"a", "app:2"}, {"b", "image:1"}});
  CHECK(cluster.running(cluster.id_of("a")).size() == 1);
}

TEST_CASE("rollback: it follows the stored dependencies") {
  ResultCluster cluster;
  const auto needs_b = [](RecordedSpec& recorded) { recorded.dependencies = {{.service = "shop_b"}}; };
  for (const char* image : {"image:4", "image:5"}) {
    DeploymentPlan plan = cluster.plan_with({{"a", image}, {"b", image}}, "a", needs_b);
    std::swap(plan.steps[0], plan.steps[1]);
    cluster.run(plan);
  }
  const uint64_t latest = cluster.history().latest();
  cluster.start_rollback();
  cluster.watch(2s);
  CHECK(cluster.images() == StackImages{{"a", "image:5"}, {"b", "image:4"}});
  cluster.finish();
  CHECK(cluster.images() == StackImages{{"a", "image:4"}, {"b", "image:4"}});
  CHECK(cluster.history().latest() == latest + 1);
}

TEST_CASE("rollback: an unchanged service keeps its dependency on one that a later release has renamed") {
  ResultCluster cluster;
  const auto deploy = [&cluster](const std::string& image, const std::string& database) {
    const auto needs_database = [&database](RecordedSpec& recorded) {
      recorded.dependencies = {{.service = "shop_" + database}};
    };
    DeploymentPlan plan = cluster.plan_with({{"a", image}, {database, image}}, "a", needs_database);
    std::swap(plan.steps[0], plan.steps[1]);
    REQUIRE(cluster.run_atomic(plan) == DeploymentResult::kSucceeded);
  };
  deploy("image:4", "b");
  const uint64_t first = cluster.history().latest();
  deploy("image:4", "c");
  const std::vector<StepDependency> recorded = cluster.history().specs_of(first).at("shop_a")->dependencies;
  CHECK(std::ranges::count(recorded, "shop_b", &StepDependency::service) == 1);
}

TEST_CASE("deployment result: an undo keeps a change of a service that it has still to write") {
  ResultCluster cluster;
  const auto needs_b = [](RecordedSpec& recorded) { recorded.dependencies = {{.service = "shop_b"}}; };
  const auto release = [&](const std::string& a, const std::string& b) {
    DeploymentPlan plan = cluster.plan_with({{"a", a}, {"b", b}}, "a", needs_b);
    std::swap(plan.steps[0], plan.steps[1]);
    return plan;
  };
  cluster.run(release("image:2", "image:2"));
  cluster.start(release("bad", "image:3"));
  for (int seconds = 0; seconds < 600 && !cluster.deployment().undo; ++seconds) cluster.watch(1s);
  REQUIRE(cluster.images()["a"] == "bad");
  cluster.scale("a", 2);
  cluster.finish();
  CHECK(cluster.deployment().result == DeploymentResult::kRestored);
  CHECK(cluster.images() == StackImages{{"a", "image:2"}, {"b", "image:2"}});
  CHECK(cluster.spec("a").replicas == 2);
}

TEST_CASE("rollback: it does not create a service that another request has removed meanwhile") {
  ResultCluster cluster;
  const auto needs_b = [](RecordedSpec& recorded) { recorded.dependencies = {{.service = "shop_b"}}; };
  for (const char* image : {"image:2", "image:3"})
    cluster.run(cluster.plan_with({{"a", image}, {"b", image}}, "a", needs_b));
  cluster.start_rollback();
  cluster.watch(2s);
  cluster.apply(*control::remove_service(cluster.context(), "shop_a"));
  cluster.finish();
  CHECK(cluster.images() == StackImages{{"b", "image:2"}});
  CHECK(cluster.deployment().result == DeploymentResult::kSuperseded);
}

TEST_CASE("rollback: its default target is the previous release, and a rotated secret stays") {
  ResultCluster cluster;
  for (const char* image : {"image:2", "image:3"})
    cluster.run(cluster.plan_with({{"a", image}}, "a", mount_secret), DeploymentMode::kAtomic, "one");
  cluster.scale("b", 3);
  cluster.rotate_secret("two");
  CHECK(cluster.roll_back() == DeploymentResult::kSucceeded);
  CHECK(cluster.images()["a"] == "image:2");
  CHECK(cluster.store.secrets.at(cluster.spec("a").task.container.secrets.at(0).id).data == "two");
  CHECK(cluster.password() == "two");
}

TEST_CASE("rollback: a stack that was pruned to nothing returns, and a removed one does not") {
  ResultCluster cluster;
  cluster.run({.pruned = {cluster.id_of("a"), cluster.id_of("b")}});
  REQUIRE(cluster.images().empty());
  cluster.now += 1h;
  cluster.add_node("other");
  cluster.set_availability("other", Availability::kDrain);
  CHECK(cluster.roll_back() == DeploymentResult::kSucceeded);
  CHECK(cluster.images() == cluster.first);
  cluster.deploy({}, "");
  CHECK_FALSE(stacks::choose_rollback(cluster.history(), 1));
}

TEST_CASE("deployment queue: turns follow the arrivals, and a client that has gone loses its place") {
  ResultCluster cluster;
  const auto ahead = [&cluster](const std::string& id) {
    const auto position = stacks::find_queue_position(cluster.store, "shop", id);
    return position ? static_cast<int>(position->ahead) : -1;
  };
  const auto begin = [&cluster](const std::string& id) {
    cluster.apply(stacks::begin_deployment(cluster.context(), "shop",
                                           {id, DeploymentMode::kPlain, cluster.deployment().id}));
    return cluster.deployment().id == id;
  };
  for (const char* id : {"gone", "second", "third"})
    cluster.apply(*stacks::join_queue(cluster.context(), "shop", id));
  CHECK_FALSE(begin("second"));
  CHECK_FALSE(begin("without a place"));
  cluster.watch(stacks::kTurnTimeout + 2s);
  CHECK(std::vector{ahead("gone"), ahead("second"), ahead("third")} == std::vector{-1, 0, 1});
  CHECK(begin("second"));
  CHECK(ahead("third") == 1);

  for (size_t i = 1; i < kMaxQueuedDeployments; ++i)
    cluster.apply(*stacks::join_queue(cluster.context(), "shop", std::to_string(i)));
  CHECK_FALSE(stacks::join_queue(cluster.context(), "shop", "too many"));
}

}  // namespace panal::test
