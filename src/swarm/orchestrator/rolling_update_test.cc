#include "swarm/orchestrator/rolling_update.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static ServiceSpec next_image(ServiceSpec s) {
  s.task.container.image += "+";
  return s;
}
static bool is_new(const ClusterTask& task) { return task.spec.container.image == "image:1+"; }

static std::string start_service(Cluster& c, uint64_t replicas, const UpdateConfig& config) {
  ServiceSpec s = c.make_spec("web", replicas);
  s.update = config;
  s.task.restart.delay = 1'000'000'000;
  const auto id = c.add_service(s);
  c.settle();
  return id;
}
static void update_image(Cluster& c, const std::string& id) {
  c.update(id, next_image(c.store.services.at(id).spec));
}

// Does what POST /services/{id}/update?rollback=previous does.
static void roll_back(Cluster& c, const std::string& id) {
  Service s = c.store.services.at(id);
  REQUIRE(s.previous.has_value());
  ServiceSpec previous = *s.previous;
  change_spec(s, std::move(previous), SpecChange::kRollback, c.now);
  c.put(Kind::kService, s);
}

// Drops the fields that a manager of release 0.3.0 does not preserve.
static void rewrite_as_old_manager(Cluster& c, const std::string& id) {
  Service s = c.store.services.at(id);
  s.update->target_version = 0;
  s.update->slot_count = 0;
  s.update->failures = 0;
  c.put(Kind::kService, s);
  for (ClusterTask task : c.tasks(id)) {
    task.verdict = {};
    task.restarts.clear();
    c.put(Kind::kTask, task);
  }
}

TEST_CASE("an update that continues past failures completes, and old start-first tasks keep serving") {
  Cluster c;
  c.add_node("a");
  const auto id =
      start_service(c, 3, {.failure_action = FailureAction::kContinue, .order = UpdateOrder::kStartFirst});
  bool broken = true;
  c.should_fail = [&](const ClusterTask& task) { return broken && is_new(task); };
  update_image(c, id);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  CHECK(c.running(id).size() == 3);
  for (const auto& task : c.running(id)) CHECK(!is_new(task));
  broken = false;
  c.settle(1min);
  CHECK(c.running(id).size() == 3);
  for (const auto& task : c.running(id)) CHECK(is_new(task));
}

TEST_CASE("a slot keeps its number during an update step, even if a lower one is free") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 3, {});
  ClusterTask lost = c.tasks(id, [](const ClusterTask& task) { return task.slot == 1; }).front();
  lost.status.state = TaskState::kFailed;
  c.put(Kind::kTask, lost);
  c.scale(id, 2);
  c.settle_now();
  REQUIRE(c.running(id).size() == 2);
  update_image(c, id);
  size_t min_count = 2;
  c.on_write = [&](const Store&) { min_count = std::min(min_count, c.running(id).size()); };
  c.settle(1min);
  CHECK(min_count == 1);
  REQUIRE(c.running(id).size() == 2);
  for (const auto& task : c.running(id)) CHECK((is_new(task) && task.slot > 1));
}

TEST_CASE("an update step continues when its task is moved before it runs") {
  Cluster c;
  for (const char* node : {"a", "b", "c", "free"}) c.add_node(node);
  const auto id = start_service(c, 3, {.order = UpdateOrder::kStartFirst});
  size_t max_count = 0;
  c.on_write = [&](const Store&) {
    const auto is_starting = [](const ClusterTask& task) {
      return is_new(task) && task.desired_state == TaskState::kRunning &&
             task.status.state < TaskState::kRunning;
    };
    max_count = std::max(max_count, c.tasks(id, is_starting).size());
  };
  update_image(c, id);
  REQUIRE(c.reconcile_once());
  const auto first = c.tasks(id, is_new);
  REQUIRE(first.size() == 1);
  REQUIRE(first[0].node_id == "free");
  c.set_availability("free", Availability::kDrain);
  c.settle(1min);
  CHECK(max_count == 1);
  CHECK(c.update_state(id) == "completed");
}

TEST_CASE("an update continues while an old task serves, even if the previous version was unschedulable") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 2, {.parallelism = 2, .order = UpdateOrder::kStartFirst});
  ServiceSpec unschedulable = next_image(c.store.services.at(id).spec);
  unschedulable.task.placement.constraints = {"node.labels.zone==none"};
  c.update(id, unschedulable);
  c.settle(1min);
  REQUIRE(c.running(id).size() == 2);
  unschedulable.task.container.image += "+";
  c.update(id, unschedulable);
  c.settle(1min);
  CHECK(c.update_state(id) == "paused");
  CHECK(c.running(id).size() == 2);
  unschedulable.task.placement.constraints.clear();
  c.update(id, unschedulable);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
}

TEST_CASE("an update is monitored after a failed and an unschedulable version") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(
      c, 3, {.parallelism = 3, .failure_action = FailureAction::kPause, .order = UpdateOrder::kStartFirst});
  c.should_fail = [](const ClusterTask& task) { return task.spec_version > 1; };
  update_image(c, id);
  c.settle(1min);
  ServiceSpec spec = next_image(c.store.services.at(id).spec);
  spec.task.placement.constraints = {"node.labels.zone==none"};
  c.update(id, spec);
  c.settle(1min);
  REQUIRE(c.running(id).size() == 3);

  spec.task.placement.constraints.clear();
  spec.update = UpdateConfig{
      .parallelism = 1, .failure_action = FailureAction::kPause, .order = UpdateOrder::kStopFirst};
  c.update(id, next_image(spec));
  c.settle(1min);
  CHECK(c.update_state(id) == "paused");
  CHECK(c.running(id).size() == 2);
}

TEST_CASE("a resumed update does not count earlier failures") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 4, {.failure_action = FailureAction::kPause});
  c.should_fail = [](const ClusterTask& task) { return task.slot == 1 && is_new(task); };
  update_image(c, id);
  c.settle(1min);
  REQUIRE(c.update_state(id) == "paused");
  CHECK(c.store.services.at(id).update->failures == 1);
  c.update(id, c.store.services.at(id).spec);
  CHECK(c.update_state(id) == "updating");
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  CHECK(std::ranges::count_if(c.running(id), is_new) == 3);
}

TEST_CASE("a late failure does not count, even if an older manager recorded the start") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 2, {.delay = 3'600'000'000'000, .failure_action = FailureAction::kPause});
  update_image(c, id);
  c.settle_now();
  for (ClusterTask task : c.tasks(id, is_new)) {
    task.started_at = {};
    task.first_started_at = {};
    c.put(Kind::kTask, task);
  }
  c.now += 10min;
  c.should_fail = is_new;
  c.step_agents();  // the first status that this manager receives is the failure
  c.should_fail = [](const ClusterTask&) { return false; };
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  CHECK(c.store.services.at(id).update->failures == 0);
}

TEST_CASE("a task that a rollback kept restarts by its policy") {
  Cluster c;
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", 2);
  s.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
  s.task.restart.condition = RestartCondition::kNone;
  const auto id = c.add_service(s);
  c.settle();
  c.should_fail = is_new;
  update_image(c, id);
  c.settle(1min);
  REQUIRE(c.update_state(id) == "paused");
  roll_back(c, id);
  c.settle(1min);
  CHECK(c.update_state(id) == "rollback_completed");
  REQUIRE(c.running(id).size() == 2);
  const auto kept =
      c.tasks(id, [](const ClusterTask& task) { return task.slot == 1 && Cluster::is_up(task); });
  REQUIRE(kept.size() == 1);
  c.should_fail = [&](const ClusterTask& task) { return task.meta.id == kept[0].meta.id; };
  c.settle(1min);
  CHECK(c.running(id).size() == 1);
}

TEST_CASE("a completed task does not run again when its node goes down") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec s = c.make_spec("batch", 2);
  s.task.restart.condition = RestartCondition::kOnFailure;
  c.should_complete = [](const ClusterTask&) { return true; };
  const auto id = c.add_service(s);
  c.settle();
  REQUIRE(c.tasks(id).size() == 2);
  c.set_state("a", NodeState::kDown);
  c.settle();
  CHECK(c.tasks(id).size() == 2);
}

TEST_CASE("a slot that was scaled away does not make its update fail") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 5, {.failure_action = FailureAction::kPause, .max_failure_ratio = 0.2});
  c.should_fail = [](const ClusterTask& task) { return task.slot == 1 && is_new(task); };
  update_image(c, id);
  c.settle_now();
  REQUIRE(c.store.services.at(id).update->failures == 1);
  REQUIRE(c.update_state(id) == "updating");
  c.scale(id, 4);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  CHECK(c.running(id).size() == 4);
}

TEST_CASE("an automatic rollback restores the credentials, and there is nothing else to roll back to") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 2, {.failure_action = FailureAction::kRollback});
  c.should_fail = is_new;
  Service s = c.store.services.at(id);
  s.registry_auth = "old";
  change_spec(s, next_image(s.spec), SpecChange::kUpdate, c.now);
  s.registry_auth = "new";
  c.put(Kind::kService, s);
  c.settle(1min);
  const Service& back = c.store.services.at(id);
  CHECK(c.update_state(id) == "rollback_completed");
  CHECK(back.registry_auth == "old");
  CHECK(back.previous_auth.empty());
  CHECK(!back.previous.has_value());
  CHECK(back.spec.task.container.image == "image:1");
}

TEST_CASE("a change from start-first to stop-first stops no old task whose new one does not run") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(
      c, 4,
      {.parallelism = 0, .failure_action = FailureAction::kContinue, .order = UpdateOrder::kStartFirst});
  c.should_fail = is_new;
  update_image(c, id);
  c.settle(30s);
  REQUIRE(c.running(id).size() == 4);
  size_t min_count = 4;
  c.on_write = [&](const Store&) {
    min_count = std::min<size_t>(min_count, c.tasks(id, [](const ClusterTask& task) {
                                               return Cluster::is_up(task) && task.serving;
                                             }).size());
  };
  ServiceSpec s = c.store.services.at(id).spec;
  s.update->order = UpdateOrder::kStopFirst;
  c.update(id, s);
  c.settle(30s);
  CHECK(min_count == 4);
}

TEST_CASE("failures outside an update do not count against the next one") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 3, {});
  c.should_fail = [](const ClusterTask& task) { return task.slot == 2; };
  c.settle(20s);
  c.scale(id, 4);
  c.settle(20s);
  roll_back(c, id);  // the tasks already match the previous spec
  c.settle(20s);
  CHECK(c.update_state(id) == "rollback_completed");
}

TEST_CASE("an update of a global service skips paused nodes and completes") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec s = c.make_spec("agent", 1);
  s.mode = ServiceMode::kGlobal;
  const auto id = c.add_service(s);
  c.settle();
  c.set_availability("b", Availability::kPause);
  update_image(c, id);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  REQUIRE(c.running(id).size() == 2);
  for (const auto& task : c.running(id)) CHECK(is_new(task) == (task.node_id == "a"));
  c.set_availability("b", Availability::kActive);
  c.settle(1min);
  CHECK(std::ranges::count_if(c.running(id), is_new) == 2);
}

TEST_CASE("a new placement replaces only tasks whose node does not fit it") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = start_service(c, 4, {});
  std::set<std::string> on_a;
  for (const auto& task : c.running(id))
    if (task.node_id == "a") on_a.insert(task.meta.id);
  REQUIRE(on_a.size() == 2);
  ServiceSpec s = c.store.services.at(id).spec;
  s.task.placement.constraints = {"node.id==a"};
  c.update(id, s);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  REQUIRE(c.running(id).size() == 4);
  for (const auto& task : c.running(id)) {
    CHECK(task.node_id == "a");
    on_a.erase(task.meta.id);
  }
  CHECK(on_a.empty());
}

TEST_CASE("pending replicas do not block an update") {
  for (const UpdateOrder order : {UpdateOrder::kStopFirst, UpdateOrder::kStartFirst}) {
    CAPTURE(name_of(order));
    Cluster c;
    c.add_node("a");
    c.add_node("b");
    c.add_node("c");
    ServiceSpec s = c.make_spec("web", 3);
    s.task.placement.max_replicas = 1;
    s.update = UpdateConfig{.order = order};
    const auto id = c.add_service(s);
    c.settle();
    c.set_availability("c", Availability::kDrain);
    c.settle();
    REQUIRE(c.running(id).size() == 2);
    update_image(c, id);
    c.settle(1min);
    CHECK(c.update_state(id) == "completed");
    CHECK(std::ranges::count_if(c.running(id), is_new) == 2);
  }
}

TEST_CASE("an unschedulable update stops no task") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 4, {});
  ServiceSpec s = next_image(c.store.services.at(id).spec);
  s.task.placement.constraints = {"node.id==nowhere"};
  c.update(id, s);
  c.settle(5min);
  CHECK(c.running(id).size() == 4);
  CHECK(c.update_state(id) == "paused");
}

TEST_CASE("a failed update pauses with a reason if its rollback needs a removed secret") {
  Cluster c;
  c.add_node("a");
  SecretObject key;
  key.meta.id = "key";
  c.put(Kind::kSecret, key);
  ServiceSpec s = c.make_spec("web", 3);
  s.update = UpdateConfig{.failure_action = FailureAction::kRollback};
  s.task.container.secrets = {{.id = "key"}};
  const auto id = c.add_service(s);
  c.settle();
  s.task.container.secrets.clear();
  c.should_fail = is_new;
  c.update(id, next_image(s));
  c.remove(Kind::kSecret, "key");
  c.settle(1min);
  CHECK(c.update_state(id) == "paused");
  CHECK(c.store.services.at(id).update->message.ends_with("that the previous version needs was removed"));
  CHECK(c.running(id).size() == 2);
}

TEST_CASE("an update from an older release continues, or stays paused") {
  for (const bool breaks : {false, true}) {
    Cluster c;
    c.add_node("a");
    const auto id = start_service(c, 4, {.delay = 1'000'000'000});
    c.should_fail = [&](const ClusterTask& task) { return breaks && is_new(task); };
    update_image(c, id);
    for (int i = 0; i < 12; ++i) i % 2 ? c.step_agents() : c.reconcile_once();
    rewrite_as_old_manager(c, id);
    c.settle(5min);
    CHECK(c.update_state(id) == (breaks ? "paused" : "completed"));
    CHECK(std::ranges::count_if(c.running(id), is_new) == (breaks ? 0 : 4));
    if (!breaks) continue;
    rewrite_as_old_manager(c, id);
    c.settle(1min);
    CHECK(c.update_state(id) == "paused");
  }
}

TEST_CASE("scaling during an update keeps the spec from before the update for a rollback") {
  Cluster c;
  c.add_node("a");
  const auto id = start_service(c, 3, {.delay = 10'000'000'000});
  update_image(c, id);
  c.settle_now();
  c.scale(id, 4);
  REQUIRE(c.update_state(id) == "updating");
  roll_back(c, id);
  c.settle(5min);
  CHECK(c.running(id).size() == 3);
  for (const auto& task : c.running(id)) CHECK(!is_new(task));
}

}  // namespace panal
