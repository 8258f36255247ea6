// Tests that a single-replica service stays with its `local` volumes, and is never silently separated from
// them.
#include "swarm/scheduler/volume_affinity.h"

#include "swarm/scheduler/left_data_advice.h"
#include "swarm/scheduler/volume_warnings.h"
#include "swarm/testing/leaving_data_test.h"

namespace panal {
namespace {

Mount volume_mount(const std::string& name) {
  Mount mount;
  mount.type = "volume";
  mount.source = name;
  mount.target = "/" + name;
  return mount;
}

// The service "db" runs on node "a", which is the most loaded of three nodes.
struct Fixture : test::Cluster {
  ServiceSpec spec = make_spec("db", 1);
  std::string id;

  explicit Fixture(const std::function<void(ServiceSpec&)>& adjust = [](ServiceSpec&) {}) {
    add_node("a");
    spec.task.container.mounts = {volume_mount("data")};
    adjust(spec);
    id = add_service(spec);
    add_service(make_spec("ballast", 3));
    settle();
    add_node("b");
    add_node("c");
    settle();
    REQUIRE(node_of(id) == "a");
  }

  std::string node_of(const std::string& service_id) const {
    const auto up = running(service_id);
    return up.size() == 1 ? up.front().node_id : std::to_string(up.size()) + " tasks";
  }
  std::string warning() const { return running(id).at(0).volume_warning; }
  std::string pending_error() const {
    const auto is_pending = [](const ClusterTask& task) { return task.status.state == TaskState::kPending; };
    return tasks(id, is_pending).at(0).status.error;
  }
  void replace_task() {
    ++spec.task.force_update;
    update(id, spec);
    settle();
  }
  void edit_node(const std::string& node_id, const std::function<void(Node&)>& edit) {
    Node node = store.nodes.at(node_id);
    edit(node);
    put(Kind::kNode, node);
  }
  void remove_node(const std::string& node_id) {
    Command command;
    command.remove(Kind::kNode, node_id);
    keep_local_volume_records(store, store.nodes.at(node_id), command);
    apply(std::move(command));
  }
};

void bind_directory(ServiceSpec& spec) {
  spec.task.container.mounts[0].type = "bind";
  spec.task.container.mounts[0].source = "/srv/data";
}
void require_node(ServiceSpec& spec) { spec.labels[kVolumeAffinityLabel] = "required"; }
void prefer_node(ServiceSpec& spec) { spec.labels[kVolumeAffinityLabel] = "preferred"; }

}  // namespace

TEST_CASE("volume affinity: updates, restarts, scaling and recreation keep the node") {
  Fixture f;
  f.is_image_prefetched = [](const ClusterTask&) { return true; };
  SUBCASE("an update") { f.replace_task(); }
  SUBCASE("a start-first update") {
    f.spec.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
    f.replace_task();
  }
  SUBCASE("repeated failures") {
    f.should_fail = [&](const ClusterTask& task) { return task.service_id == f.id; };
    f.advance(1min);
    CHECK(f.tasks(f.id, [](const ClusterTask& task) { return task.node_id > "a"; }).empty());
    f.should_fail = [](const ClusterTask&) { return false; };
  }
  SUBCASE("scaling to zero and back") {
    f.scale(f.id, 0);
    f.settle();
    f.scale(f.id, 1);
  }
  SUBCASE("another service with the volume") {
    f.remove(Kind::kService, f.id);
    f.settle();
    f.spec.name = "renamed";
    f.id = f.add_service(f.spec);
  }
  f.settle();
  CHECK(f.node_of(f.id) == "a");
  CHECK(f.warning().empty());
}

TEST_CASE("volume affinity: it applies only to volumes whose data the next task would miss") {
  const auto node_after_update = [](const std::function<void(ServiceSpec&)>& adjust) {
    Fixture f(adjust);
    f.replace_task();
    return f.node_of(f.id);
  };
  const auto named = [](const char* name) {
    return [name](ServiceSpec& spec) { spec.task.container.mounts[0].source = name; };
  };
  CHECK(node_after_update(named("{{.Service.Name}}-{{.Task.Slot}}")) == "a");
  CHECK(node_after_update(named("")) == "b");
  CHECK(node_after_update(named("{{.Task.ID}}")) == "b");
  CHECK(node_after_update(named("{{.Node.Hostname}}")) == "b");
  CHECK(node_after_update([](ServiceSpec& spec) { spec.labels[kVolumeAffinityLabel] = "none"; }) == "b");
  CHECK(node_after_update([](ServiceSpec& spec) {
          spec.task.container.mounts[0].driver_options["device"] = ":/export";
        }) == "b");
}

TEST_CASE(
    "volume affinity: a task that has to leave its data gets a warning, and then stays on its new node") {
  Fixture f;
  f.set_availability("a", Availability::kDrain);
  test::settle_leaving_data(f);
  const std::string node = f.node_of(f.id);
  CHECK(f.warning() == "data left on a: volume data is empty or outdated on this node");
  CHECK(f.store.nodes.at("a").local_volumes.empty());
  CHECK(f.store.nodes.at(node).local_volumes.at(0).previous_hostname == "a");

  f.set_availability("a", Availability::kActive);
  f.replace_task();
  CHECK(f.node_of(f.id) == node);
  CHECK(f.warning().empty());
}

TEST_CASE("volume affinity: each node with earlier data stays on record") {
  Fixture f;
  const auto left = [&] {
    std::string nodes;
    for (const LeftData& data : find_left_data(f.store)) nodes += data.node_id;
    return nodes;
  };
  f.set_availability("c", Availability::kPause);
  f.set_availability("a", Availability::kDrain);
  test::settle_leaving_data(f);
  f.set_availability("c", Availability::kActive);
  f.set_availability("b", Availability::kDrain);
  test::settle_leaving_data(f);
  CHECK(left() == "ab");
  f.set_availability("a", Availability::kActive);
  f.set_availability("c", Availability::kDrain);
  test::settle_leaving_data(f);
  CHECK(left() == "bc");
  f.remove_node("b");
  CHECK(left() == "c");
}

TEST_CASE("volume affinity: only a writable mount outside the system's directories is data") {
  const auto path_of = [](const char* source, bool is_read_only = false) {
    Mount mount;
    mount.type = "bind";
    mount.source = source;
    mount.read_only = is_read_only;
    return bound_data_path(mount);
  };
  CHECK(path_of("/srv//data/") == "/srv/data");
  CHECK(path_of("/running") == "/running");
  CHECK(path_of("/srv/data", true).empty());
  for (const char* path : {"/var/run/docker.sock", "/dev/ttyUSB0", "/etc/localtime", "/"})
    CHECK(path_of(path).empty());
  Mount volume = volume_mount("data");
  volume.driver_options = {{"type", "none"}, {"o", "rw,bind"}, {"device", "/srv/data"}};
  CHECK(bound_data_path(volume) == "/srv/data");
}

TEST_CASE("volume affinity: a task leaves mounts that its node has found to be portable") {
  for (const bool is_bind : {true, false}) {
    Fixture f([is_bind](ServiceSpec& spec) {
      if (is_bind) bind_directory(spec);
    });
    ClusterTask task = f.running(f.id).at(0);
    task.status.has_portable_mounts = true;
    f.put(Kind::kTask, task);
    f.settle();
    CHECK(drain_warnings(f.store, f.store.nodes.at("a")).empty());
    f.set_availability("a", Availability::kDrain);
    f.settle();
    CHECK(f.running(f.id).at(0).node_id != "a");
    CHECK(f.warning().empty());
  }
}

TEST_CASE("volume affinity: a task that never runs on its empty volume returns to its data") {
  Fixture f(prefer_node);
  f.should_fail = [&](const ClusterTask& task) { return task.service_id == f.id && task.node_id != "a"; };
  f.set_availability("a", Availability::kDrain);
  f.advance(1min);
  f.set_availability("a", Availability::kActive);
  f.settle();
  CHECK(f.node_of(f.id) == "a");
}

TEST_CASE("volume affinity: a required node is awaited, also as the swarm's default") {
  Fixture f;
  SUBCASE("on the service") {
    require_node(f.spec);
    f.update(f.id, f.spec);
  }
  SUBCASE("on the swarm") {
    ClusterSettings settings = f.store.cluster;
    settings.labels[kVolumeAffinityLabel] = "required";
    f.put(Kind::kCluster, settings);
  }
  f.set_availability("a", Availability::kDrain);
  f.advance(1h);
  CHECK(f.pending_error() ==
        "waiting for a, which has volume data but is drained (panal.volume-affinity=required)");
  f.set_availability("a", Availability::kActive);
  f.settle();
  CHECK(f.node_of(f.id) == "a");
}

TEST_CASE("volume affinity: the record outlives the node") {
  Fixture f(require_node);
  f.set_history_limit(0);
  f.remove_node("a");
  f.settle();
  CHECK(f.pending_error().starts_with("waiting for a, which has volume data but was removed from the swarm"));
  SUBCASE("the user gives up the data") {
    prefer_node(f.spec);
    f.update(f.id, f.spec);
    f.settle();
    CHECK(f.warning().starts_with("data left on a"));
  }
  SUBCASE("the machine joins again") {
    f.add_node("z");
    f.edit_node("z", [](Node& node) { node.description.hostname = "a"; });
    f.settle();
    CHECK(f.pending_error().contains("joined the swarm again as a new node"));
    f.spec.labels.clear();
    f.update(f.id, f.spec);
    f.settle();
    CHECK(f.node_of(f.id) == "z");
    CHECK(f.warning() == "a joined the swarm again: volume data is empty if the machine was reinstalled");
    require_node(f.spec);
    f.replace_task();
    CHECK(f.node_of(f.id) == "z");
    CHECK(f.warning().empty());
  }
}

TEST_CASE("volume affinity: a task waits for its data until its label says otherwise") {
  using Event = void (*)(Fixture&);
  const std::map<std::string, Event> events = {
      {"is down", [](Fixture& f) { f.set_state("a", NodeState::kDown); }},
      {"is drained", [](Fixture& f) { f.set_availability("a", Availability::kDrain); }},
      {"was removed from the swarm", [](Fixture& f) { f.remove_node("a"); }},
      {"", [](Fixture& f) { f.edit_node("a", [](Node& node) { node.spec.labels["zone"] = "x"; }); }}};
  for (const std::string data : {"volume data", "bind mount /srv/data"})
    for (const auto& [obstacle, happen] : events) {
      Fixture f([&data](ServiceSpec& spec) {
        if (data != "volume data") bind_directory(spec);
        spec.task.placement.constraints = {"node.labels.zone!=x"};
      });
      f.set_history_limit(0);
      happen(f);
      f.advance(1h);
      CHECK(f.pending_error().starts_with("waiting for a, which has " + data + " but " + obstacle));
      CHECK(f.pending_error().ends_with("set the label panal.volume-affinity=preferred)"));
      prefer_node(f.spec);
      f.update(f.id, f.spec);
      f.settle();
      CHECK(f.warning() == "data left on a: " + data + " is empty or outdated on this node");
    }
}

TEST_CASE("volume affinity: a waiting task returns to its data") {
  Fixture f;
  f.set_availability("a", Availability::kDrain);
  f.advance(24h);
  f.replace_task();
  f.set_availability("a", Availability::kActive);
  f.settle();
  CHECK(f.node_of(f.id) == "a");
  CHECK(f.warning().empty());
  CHECK(describe_missing_data(f.store, *f.store.service(f.id)).empty());
}

TEST_CASE("volume affinity: data is no longer missing once it is dismissed or used again") {
  Fixture f;
  f.set_availability("a", Availability::kDrain);
  test::settle_leaving_data(f);
  f.set_availability("a", Availability::kActive);
  f.replace_task();
  CHECK(describe_missing_data(f.store, *f.store.service(f.id)) ==
        "it runs without the data of volume data, which is on a");
  SUBCASE("dismissed") { f.apply(forget_left_data(f.store, "data", "a", f.now)); }
  SUBCASE("used again") {
    f.spec.task.placement.constraints = {"node.hostname==a"};
    prefer_node(f.spec);
    f.replace_task();
  }
  CHECK(describe_missing_data(f.store, *f.store.service(f.id)).empty());
}

TEST_CASE("volume affinity: an update that cannot run beside the data keeps the old task") {
  Fixture f;
  const std::string old = f.running(f.id).at(0).meta.id;
  SUBCASE("the node is paused") { f.set_availability("a", Availability::kPause); }
  SUBCASE("only other nodes have enough memory") {
    f.edit_node("a", [](Node& node) { node.description.memory_bytes = 1LL << 30; });
    f.spec.task.reservations.memory_bytes = 2LL << 30;
  }
  SUBCASE("a constraint excludes the node") { f.spec.task.placement.constraints = {"node.hostname!=a"}; }
  SUBCASE("with start-first") {
    f.set_availability("a", Availability::kPause);
    f.spec.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
  }
  f.replace_task();
  REQUIRE(f.node_of(f.id) == "a");
  CHECK(f.running(f.id).at(0).meta.id == old);
}

TEST_CASE("volume affinity: caches and replicas do not wait for a node") {
  Fixture f;
  SUBCASE("the label none") { f.spec.labels[kVolumeAffinityLabel] = "none"; }
  SUBCASE("two replicas") { f.spec.replicas = 2; }
  f.update(f.id, f.spec);
  f.settle();
  f.set_state("a", NodeState::kDown);
  f.settle();
  CHECK(f.running(f.id).size() == f.spec.replicas);
}

TEST_CASE("volume affinity: a task that prefers its node waits if that is expected to boot") {
  Fixture f(prefer_node);
  f.edit_node("a", [](Node& node) {
    node.state = NodeState::kDown;
    node.is_in_boot_grace = true;
  });
  f.settle();
  CHECK(f.pending_error() == "waiting for a, which has volume data but is down");
  SUBCASE("it boots") {
    f.set_state("a", NodeState::kReady);
    f.settle();
    CHECK(f.node_of(f.id) == "a");
  }
  SUBCASE("it stays away") {
    f.edit_node("a", [](Node& node) { node.is_in_boot_grace = false; });
    f.settle();
    CHECK(f.warning().starts_with("data left on a"));
  }
  SUBCASE("the user drains it") {
    f.set_availability("a", Availability::kDrain);
    test::settle_leaving_data(f);
    CHECK(f.warning().starts_with("data left on a"));
  }
}

TEST_CASE("volume affinity: a task waits for the reservations of its predecessor") {
  Fixture f([](ServiceSpec& spec) {
    spec.task.reservations.memory_bytes = 6LL << 30;
    spec.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
  });
  SUBCASE("in a start-first update") { f.replace_task(); }
  SUBCASE("when the service is recreated") {
    f.remove(Kind::kService, f.id);
    f.spec.name = "again";
    f.id = f.add_service(f.spec);
    f.reconcile_once();
    f.settle();
  }
  CHECK(f.node_of(f.id) == "a");
}

TEST_CASE("volume affinity: the records of an older release's services come from their tasks") {
  Fixture f;
  f.edit_node("a", [](Node& node) { node.local_volumes.clear(); });
  SUBCASE("the task runs") { f.replace_task(); }
  SUBCASE("its node is already down") {
    f.set_state("a", NodeState::kDown);
    f.settle();
    CHECK(f.pending_error().starts_with("waiting for a"));
    f.set_availability("a", Availability::kDrain);
    test::settle_leaving_data(f);
    CHECK(f.warning().starts_with("data left on a"));
  }
  CHECK(find_local_volume(f.store, "data", "db").value().hostname == f.node_of(f.id));
}

TEST_CASE("volume affinity: services that use one name on different nodes each keep their node") {
  Fixture f;
  ServiceSpec other = f.spec;
  other.name = "other";
  other.task.placement.constraints = {"node.hostname==c"};
  SUBCASE("preferred") {}
  SUBCASE("required") { require_node(other); }
  const std::string other_id = f.add_service(other);
  f.settle();
  CHECK(f.running(other_id).at(0).volume_warning.empty());
  other.task.placement.constraints.clear();
  ++other.task.force_update;
  f.update(other_id, other);
  f.replace_task();
  CHECK(f.node_of(f.id) == "a");
  CHECK(f.node_of(other_id) == "c");
}

TEST_CASE("volume affinity: the records of removed services are limited") {
  Fixture f;
  f.edit_node("a", [](Node& node) {
    node.local_volumes.clear();
    for (uint64_t i = 0; i < 300; ++i) node.local_volumes.push_back({"v" + std::to_string(i), "gone", i});
  });
  f.settle();
  CHECK(f.store.nodes.at("a").local_volumes.size() == 257);
  CHECK(!find_local_volume(f.store, "v0", "new"));
  CHECK(find_local_volume(f.store, "v299", "new").has_value());
}

TEST_CASE("volume affinity: only a service that could leave its data gets a warning when it is written") {
  Fixture f;
  CHECK(local_volume_warnings(f.store, f.spec).at(0).starts_with("service db keeps volume data on one node"));
  SUBCASE("pinned by the label") { require_node(f.spec); }
  SUBCASE("pinned by a constraint") { f.spec.task.placement.constraints = {"node.hostname==a"}; }
  SUBCASE("several replicas") { f.spec.replicas = 2; }
  CHECK(local_volume_warnings(f.store, f.spec).empty());
}

TEST_CASE("volume affinity: the label is validated") {
  CHECK(!check_volume_affinity({{kVolumeAffinityLabel, ""}}));
  CHECK(!check_volume_affinity({{kVolumeAffinityLabel, "require"}}));
  CHECK(check_volume_affinity({{kVolumeAffinityLabel, "required"}}).has_value());
}

TEST_CASE("volume affinity: a drain and a removal name the data that stays") {
  Fixture f;
  const auto warning = [&f] { return drain_warnings(f.store, f.store.nodes.at("a")).at(0); };
  CHECK(warning().starts_with("the data of volume data stays on a, and service db stops and has to wait"));
  CHECK(warning().contains("panal node update --availability active a\n"));
  CHECK(warning().contains("panal service update --label-add panal.volume-affinity=preferred db\n"));
  CHECK(warning().ends_with("panal volume adopt --node a data"));
  CHECK(drain_warnings(f.store, f.store.nodes.at("b")).empty());
  CHECK(node_removal_warnings(f.store, f.store.nodes.at("a")).size() == 1);
  prefer_node(f.spec);
  f.update(f.id, f.spec);
  CHECK(warning().contains("restarts on another node without it"));
  CHECK(warning().contains("panal service update --constraint-rm "));
  f.spec.labels.clear();
  f.spec.task.placement.constraints = {"node.hostname==a"};
  f.update(f.id, f.spec);
  CHECK(warning().contains("no other available node satisfies its placement"));
  CHECK(warning().contains("adopt --node a data\n    panal service update --constraint-rm "));
}

}  // namespace panal
