#include "swarm/orchestrator/replacement_gate.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

constexpr int64_t kCpu = 1'000'000'000;

std::set<std::string> serving_ids(const Cluster& c, const std::string& id) {
  std::set<std::string> ids;
  for (const ClusterTask& task : c.running(id))
    if (task.serving) ids.insert(task.meta.id);
  return ids;
}

const std::string& update_message(const Cluster& c, const std::string& id) {
  return c.store.services.at(id).update->message;
}

PortConfig host_port(uint32_t number) { return {"", "tcp", PublishMode::kHost, 80, number}; }

struct ObstacleCase {
  const char* reason;
  void (*apply)(ServiceSpec&);
};
constexpr ObstacleCase kObstacleCases[] = {
    {"unsupported platform", [](ServiceSpec& s) { s.task.placement.image_platforms = {"linux/arm64"}; }},
    {"insufficient resources", [](ServiceSpec& s) { s.task.reservations.nano_cpus = 5 * kCpu; }},
    {"port 9000/tcp in use", [](ServiceSpec& s) { s.ports.push_back(host_port(9000)); }},
    {"/dev/stick", [](ServiceSpec& s) { s.task.devices.paths = {{.path_on_host = "/dev/stick"}}; }},
    {"lacks label zone=a", [](ServiceSpec& s) { s.task.placement.constraints = {"node.labels.zone==a"}; }},
    {"No such image", [](ServiceSpec& s) { s.task.container.image = "missing"; }},
};

// Updates a service on one node, and checks that its task serves throughout. The task holds a host port, so
// that start-first has a reason to stop it, too.
void check_blocked_update(const ObstacleCase& obstacle, ServiceMode mode, const UpdateConfig& config) {
  Cluster c;
  c.add_node("a");
  ServiceSpec spec = c.make_spec("other", 1);
  spec.ports = {host_port(9000)};
  c.add_service(spec);
  spec.name = "web";
  spec.ports = {host_port(8000)};
  spec.mode = mode;
  spec.update = config;
  const std::string id = c.add_service(spec);
  c.settle();
  c.is_image_prefetched = [](const ClusterTask&) { return true; };
  c.prefetch_error = [&](const ClusterTask&) {
    return c.store.services.at(id).spec.task.container.image == "missing" ? "No such image" : "";
  };
  const std::set<std::string> before = serving_ids(c, id);
  REQUIRE(before.size() == 1);
  std::string last_reason;
  c.on_write = [&](const Store&) {
    CHECK(serving_ids(c, id) == before);
    if (update_message(c, id).contains(obstacle.reason)) last_reason = update_message(c, id);
  };

  obstacle.apply(spec);
  c.update(id, spec);
  c.settle_now();
  CHECK(last_reason.starts_with("update in progress; waiting: "));
  c.settle();
  if (config.failure_action == FailureAction::kRollback) {
    CHECK(c.update_state(id) == "rollback_completed");
    CHECK(last_reason.starts_with("rollback completed; update rolled back: "));
  } else {
    CHECK(c.update_state(id) == (config.failure_action == FailureAction::kPause ? "paused" : "updating"));
    CHECK(update_message(c, id).contains(obstacle.reason));
  }
}

}  // namespace

TEST_CASE("blocked updates: the task keeps serving, and the failure action applies") {
  for (const ObstacleCase& obstacle : kObstacleCases)
    for (const ServiceMode mode : {ServiceMode::kReplicated, ServiceMode::kGlobal})
      for (const UpdateOrder order : {UpdateOrder::kStopFirst, UpdateOrder::kStartFirst})
        for (const auto action :
             {FailureAction::kPause, FailureAction::kRollback, FailureAction::kContinue}) {
          const std::string reason = obstacle.reason;
          if (mode == ServiceMode::kGlobal && reason.contains("label")) continue;
          INFO(reason, ", ", std::string(mode == ServiceMode::kGlobal ? "global" : "replicated"), ", ",
               name_of(order), ", ", name_of(action));
          check_blocked_update(obstacle, mode, {.failure_action = action, .order = order});
        }
}

TEST_CASE("blocked updates: the constraints of a global service still evict its tasks") {
  Cluster c;
  c.add_node("a");
  ServiceSpec spec = c.make_spec("agent", 1);
  spec.mode = ServiceMode::kGlobal;
  const std::string id = c.add_service(spec);
  c.settle();
  spec.task.placement.constraints = {"node.labels.zone==a"};
  c.update(id, spec);
  c.settle();
  CHECK(c.running(id).empty());
  CHECK(c.update_state(id) == "completed");
}

TEST_CASE("blocked updates: an update or a rollback resumes once a node fits") {
  for (const SpecChange change : {SpecChange::kUpdate, SpecChange::kRollback})
    for (const UpdateOrder order : {UpdateOrder::kStopFirst, UpdateOrder::kStartFirst}) {
      const bool is_rollback = change == SpecChange::kRollback;
      Cluster c;
      c.add_node("a");
      ServiceSpec spec = c.make_spec("web", 2);
      spec.update = UpdateConfig{.order = order};
      spec.rollback = spec.update;
      const std::string id = c.add_service(spec);
      c.settle();
      spec.task.placement.constraints = {"node.id==b"};
      Service service = c.store.services.at(id);
      change_spec(service, spec, change, c.now);
      c.put(Kind::kService, service);
      c.settle();
      CHECK(c.update_state(id) == (is_rollback ? "rollback_paused" : "paused"));
      CHECK(serving_ids(c, id).size() == 2);

      c.add_node("b");
      c.settle();
      CHECK(c.update_state(id) == (is_rollback ? "rollback_completed" : "completed"));
      CHECK(c.count_on("b", id) == 2);
    }
}

TEST_CASE("blocked updates: the old task's resources count as free, but spare ones only once") {
  Cluster c;
  c.add_node("a");
  ServiceSpec spec = c.make_spec("web", 3);
  spec.task.reservations.nano_cpus = kCpu;
  spec.update = UpdateConfig{.parallelism = 0};
  const std::string id = c.add_service(spec);
  c.settle();
  spec.task.reservations.nano_cpus = 2 * kCpu;
  c.update(id, spec);
  c.settle();
  CHECK(c.update_state(id) == "paused");
  CHECK(serving_ids(c, id).size() == 3);
  CHECK(c.tasks(id, [](const ClusterTask& task) { return task.spec_version == 2; }).size() == 1);
}

TEST_CASE("blocked updates: with the action continue, the other nodes of a global service are updated") {
  Cluster c;
  Node pi = c.add_node("a");
  pi.description.architecture = "aarch64";
  c.put(Kind::kNode, pi);
  c.add_node("b");
  ServiceSpec spec = c.make_spec("agent", 1);
  spec.mode = ServiceMode::kGlobal;
  spec.update = UpdateConfig{.failure_action = FailureAction::kContinue};
  const std::string id = c.add_service(spec);
  c.settle();
  spec.task.container.image = "image:2";
  spec.task.placement.image_platforms = {"linux/amd64"};
  c.update(id, spec);
  c.settle();
  REQUIRE(c.running(id).size() == 2);
  for (const ClusterTask& task : c.running(id))
    CHECK(task.spec.container.image == (task.node_id == "a" ? "image:1" : "image:2"));
  CHECK(update_message(c, id).contains("linux/arm64, which the image does not support"));
}

TEST_CASE("blocked updates: services can swap host ports, or take that of a removed service") {
  Cluster c;
  c.add_node("a");
  std::vector<ServiceSpec> specs = {c.make_spec("one", 1), c.make_spec("two", 1)};
  std::vector<std::string> ids;
  for (ServiceSpec& spec : specs) {
    spec.ports = {host_port(8000 + static_cast<uint32_t>(ids.size()))};
    spec.update = UpdateConfig{.failure_action = FailureAction::kRollback};
    ids.push_back(c.add_service(spec));
  }
  c.settle();
  std::swap(specs[0].ports, specs[1].ports);
  c.update(ids[0], specs[0]);
  c.update(ids[1], specs[1]);
  c.settle();
  for (const std::string& id : ids) CHECK(c.update_state(id) == "completed");

  c.remove(Kind::kService, ids[1]);
  specs[0].ports = specs[1].ports;
  c.update(ids[0], specs[0]);
  // The other task takes longer to stop than the monitor period.
  for (int i = 0; i < 5; ++i) {
    c.reconcile_once();
    c.now += 10s;
  }
  CHECK(serving_ids(c, ids[0]).size() == 1);
  c.settle();
  CHECK(c.update_state(ids[0]) == "completed");
}

}  // namespace panal
