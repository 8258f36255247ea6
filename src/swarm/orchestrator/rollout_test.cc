#include "swarm/orchestrator/rollout.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static ServiceSpec next_image(ServiceSpec s) {
  s.task.container.image += "+";
  return s;
}
static bool is_new(const ClusterTask& t) { return t.spec.container.image == "image:1+"; }

static std::string started(Cluster& c, uint64_t replicas, const UpdateConfig& config) {
  ServiceSpec s = c.spec("web", replicas);
  s.update = config;
  s.task.restart.delay = 1'000'000'000;
  const auto id = c.service(s);
  c.settle();
  return id;
}
static void update_image(Cluster& c, const std::string& id) {
  c.update(id, next_image(c.store.services.at(id).spec));
}

// POST /services/ID/update?rollback=previous.
static void roll_back(Cluster& c, const std::string& id) {
  Service s = c.store.services.at(id);
  REQUIRE(s.previous.has_value());
  ServiceSpec previous = *s.previous;
  change_spec(s, std::move(previous), true, c.now);
  c.put(Kind::kService, s);
}

// What a manager of 0.3.0 leaves of what it writes.
static void write_as_before(Cluster& c, const std::string& id) {
  Service s = c.store.services.at(id);
  s.update->target = 0;
  s.update->slots = 0;
  s.update->failures = 0;
  c.put(Kind::kService, s);
  for (ClusterTask t : c.tasks(id)) {
    t.verdict = {};
    t.restarts.clear();
    c.put(Kind::kTask, t);
  }
}

TEST_CASE(
    "an update that goes on past failures ends, and the old tasks of start-first serve until new ones run") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 3, {.failure_action = "continue", .order = "start-first"});
  bool broken = true;
  c.breaks = [&](const ClusterTask& t) { return broken && is_new(t); };
  update_image(c, id);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  CHECK(c.running(id).size() == 3);
  for (const auto& t : c.running(id)) CHECK(!is_new(t));
  broken = false;
  c.settle(1min);
  CHECK(c.running(id).size() == 3);
  for (const auto& t : c.running(id)) CHECK(is_new(t));
}

TEST_CASE("a slot keeps its number in the middle of its turn, though a lower one is free") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 3, {});
  ClusterTask lost = c.tasks(id, [](const ClusterTask& t) { return t.slot == 1; }).front();
  lost.status.state = TaskState::kFailed;
  c.put(Kind::kTask, lost);
  c.scale(id, 2);
  c.settle_now();
  REQUIRE(c.running(id).size() == 2);
  update_image(c, id);
  size_t fewest = 2;
  c.check = [&](const Store&) { fewest = std::min(fewest, c.running(id).size()); };
  c.settle(1min);
  CHECK(fewest == 1);
  REQUIRE(c.running(id).size() == 2);
  for (const auto& t : c.running(id)) CHECK((is_new(t) && t.slot > 1));
}

TEST_CASE("a turn goes on when its task is moved before it ran") {
  Cluster c;
  for (const char* node : {"a", "b", "c", "free"}) c.node(node);
  const auto id = started(c, 3, {.order = "start-first"});
  size_t most = 0;
  c.check = [&](const Store&) {
    const auto begins = [](const ClusterTask& t) {
      return is_new(t) && t.desired == TaskState::kRunning && t.status.state < TaskState::kRunning;
    };
    most = std::max(most, c.tasks(id, begins).size());
  };
  update_image(c, id);
  REQUIRE(c.decide());
  const auto first = c.tasks(id, is_new);
  REQUIRE(first.size() == 1);
  REQUIRE(first[0].node_id == "free");
  c.available("free", Availability::kDrain);
  c.settle(1min);
  CHECK(most == 1);
  CHECK(c.update_state(id) == "completed");
}

TEST_CASE("an update goes on while an old task serves, though the version before found no node") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 2, {.parallelism = 2, .order = "start-first"});
  ServiceSpec nowhere = next_image(c.store.services.at(id).spec);
  nowhere.task.placement.constraints = {"node.labels.zone==none"};
  c.update(id, nowhere);
  c.settle(1min);
  REQUIRE(c.running(id).size() == 2);
  nowhere.task.container.image += "+";
  c.update(id, nowhere);
  c.settle(1min);
  CHECK(c.update_state(id) == "updating");
  CHECK(c.running(id).size() == 2);
  nowhere.task.placement.constraints.clear();
  c.update(id, nowhere);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
}

TEST_CASE("a paused update that is taken up again does not pause for what failed before") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 4, {.failure_action = "pause"});
  c.breaks = [](const ClusterTask& t) { return t.slot == 1 && is_new(t); };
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

TEST_CASE("a task that ran for long fails late, also if an older manager wrote that it runs") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 2, {.delay = 3'600'000'000'000, .failure_action = "pause"});
  update_image(c, id);
  c.settle_now();
  for (ClusterTask t : c.tasks(id, is_new)) {
    t.came_up = {};
    t.turn = {};
    c.put(Kind::kTask, t);
  }
  c.now += 10min;
  c.breaks = is_new;
  c.act();  // its first news for this manager: it ended
  c.breaks = [](const ClusterTask&) { return false; };
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  CHECK(c.store.services.at(id).update->failures == 0);
}

TEST_CASE("a task that a rollback kept restarts by its policy") {
  Cluster c;
  c.node("a");
  ServiceSpec s = c.spec("web", 2);
  s.update = UpdateConfig{.order = "start-first"};
  s.task.restart.condition = "none";
  const auto id = c.service(s);
  c.settle();
  c.breaks = is_new;
  update_image(c, id);
  c.settle(1min);
  REQUIRE(c.update_state(id) == "paused");
  roll_back(c, id);
  c.settle(1min);
  CHECK(c.update_state(id) == "rollback_completed");
  REQUIRE(c.running(id).size() == 2);
  const auto kept = c.tasks(id, [](const ClusterTask& t) { return t.slot == 1 && Cluster::up(t); });
  REQUIRE(kept.size() == 1);
  c.breaks = [&](const ClusterTask& t) { return t.meta.id == kept[0].meta.id; };
  c.settle(1min);
  CHECK(c.running(id).size() == 1);
}

TEST_CASE("what has ended as it should does not run again when its node goes down") {
  Cluster c;
  c.node("a");
  c.node("b");
  ServiceSpec s = c.spec("batch", 2);
  s.task.restart.condition = "on-failure";
  c.ends = [](const ClusterTask&) { return true; };
  const auto id = c.service(s);
  c.settle();
  REQUIRE(c.tasks(id).size() == 2);
  c.state("a", NodeState::kDown);
  c.settle();
  CHECK(c.tasks(id).size() == 2);
}

TEST_CASE("a slot that was scaled away does not make its update fail") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 5, {.failure_action = "pause", .max_failure_ratio = 0.2});
  c.breaks = [](const ClusterTask& t) { return t.slot == 1 && is_new(t); };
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
  c.node("a");
  const auto id = started(c, 2, {.failure_action = "rollback"});
  c.breaks = is_new;
  Service s = c.store.services.at(id);
  s.registry_auth = "old";
  change_spec(s, next_image(s.spec), false, c.now);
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
  c.node("a");
  const auto id = started(c, 4, {.parallelism = 0, .failure_action = "continue", .order = "start-first"});
  c.breaks = is_new;
  update_image(c, id);
  c.settle(30s);
  REQUIRE(c.running(id).size() == 4);
  size_t least = 4;
  c.check = [&](const Store&) {
    least = std::min<size_t>(
        least, c.tasks(id, [](const ClusterTask& t) { return Cluster::up(t) && t.serving; }).size());
  };
  ServiceSpec s = c.store.services.at(id).spec;
  s.update->order = "stop-first";
  c.update(id, s);
  c.settle(30s);
  CHECK(least == 4);
}

TEST_CASE("what failed while there was no update counts in none") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 3, {});
  c.breaks = [](const ClusterTask& t) { return t.slot == 2; };
  c.settle(20s);
  c.scale(id, 4);
  c.settle(20s);
  roll_back(c, id);  // the tasks have all that it asks for
  c.settle(20s);
  CHECK(c.update_state(id) == "rollback_completed");
}

TEST_CASE("an update of a global service leaves paused nodes alone and ends") {
  Cluster c;
  c.node("a");
  c.node("b");
  ServiceSpec s = c.spec("agent", 1);
  s.mode = ServiceMode::kGlobal;
  const auto id = c.service(s);
  c.settle();
  c.available("b", Availability::kPause);
  update_image(c, id);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  REQUIRE(c.running(id).size() == 2);
  for (const auto& t : c.running(id)) CHECK(is_new(t) == (t.node_id == "a"));
  c.available("b", Availability::kActive);
  c.settle(1min);
  CHECK(std::ranges::count_if(c.running(id), is_new) == 2);
}

TEST_CASE("a new placement replaces only tasks whose node does not fit it") {
  Cluster c;
  c.node("a");
  c.node("b");
  const auto id = started(c, 4, {});
  std::set<std::string> on_a;
  for (const auto& t : c.running(id))
    if (t.node_id == "a") on_a.insert(t.meta.id);
  REQUIRE(on_a.size() == 2);
  ServiceSpec s = c.store.services.at(id).spec;
  s.task.placement.constraints = {"node.id==a"};
  c.update(id, s);
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  REQUIRE(c.running(id).size() == 4);
  for (const auto& t : c.running(id)) {
    CHECK(t.node_id == "a");
    on_a.erase(t.meta.id);
  }
  CHECK(on_a.empty());
}

TEST_CASE("replicas that wait for a node hold up no update") {
  for (const std::string order : {"stop-first", "start-first"}) {
    CAPTURE(order);
    Cluster c;
    c.node("a");
    c.node("b");
    c.node("c");
    ServiceSpec s = c.spec("web", 3);
    s.task.placement.max_replicas = 1;
    s.update = UpdateConfig{.order = order};
    const auto id = c.service(s);
    c.settle();
    c.available("c", Availability::kDrain);
    c.settle();
    REQUIRE(c.running(id).size() == 2);
    update_image(c, id);
    c.settle(1min);
    CHECK(c.update_state(id) == "completed");
    CHECK(std::ranges::count_if(c.running(id), is_new) == 2);
  }
}

TEST_CASE("an update that no node can take stops one task, not all") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 4, {});
  ServiceSpec s = next_image(c.store.services.at(id).spec);
  s.task.placement.constraints = {"node.id==nowhere"};
  c.update(id, s);
  c.settle(5min);
  CHECK(c.running(id).size() == 3);
  CHECK(c.update_state(id) == "updating");
}

TEST_CASE("a failed update pauses, and says why, where a rollback would need a secret that was removed") {
  Cluster c;
  c.node("a");
  SecretObject key;
  key.meta.id = "key";
  c.put(Kind::kSecret, key);
  ServiceSpec s = c.spec("web", 3);
  s.update = UpdateConfig{.failure_action = "rollback"};
  s.task.container.secrets = {{.id = "key"}};
  const auto id = c.service(s);
  c.settle();
  s.task.container.secrets.clear();
  c.breaks = is_new;
  c.update(id, next_image(s));
  c.remove(Kind::kSecret, "key");
  c.settle(1min);
  CHECK(c.update_state(id) == "paused");
  CHECK(c.store.services.at(id).update->message.ends_with("that the previous version needs was removed"));
  CHECK(c.running(id).size() == 2);
}

TEST_CASE("an update that an earlier release began goes on, and one that it paused stays paused") {
  for (const bool breaks : {false, true}) {
    Cluster c;
    c.node("a");
    const auto id = started(c, 4, {.delay = 1'000'000'000});
    c.breaks = [&](const ClusterTask& t) { return breaks && is_new(t); };
    update_image(c, id);
    for (int i = 0; i < 12; ++i) i % 2 ? c.act() : c.decide();
    write_as_before(c, id);
    c.settle(5min);
    CHECK(c.update_state(id) == (breaks ? "paused" : "completed"));
    CHECK(std::ranges::count_if(c.running(id), is_new) == (breaks ? 0 : 4));
    if (!breaks) continue;
    write_as_before(c, id);
    c.settle(1min);
    CHECK(c.update_state(id) == "paused");
  }
}

TEST_CASE("a change beside the tasks, made while an update runs, leaves the way back to before it") {
  Cluster c;
  c.node("a");
  const auto id = started(c, 3, {.delay = 10'000'000'000});
  update_image(c, id);
  c.settle_now();
  c.scale(id, 4);
  REQUIRE(c.update_state(id) == "updating");
  roll_back(c, id);
  c.settle(5min);
  CHECK(c.running(id).size() == 3);
  for (const auto& t : c.running(id)) CHECK(!is_new(t));
}

}  // namespace panal
