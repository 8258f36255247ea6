// A swarm with a service that mounts the cluster volume "data", for unit tests.
#pragma once
#include "swarm/control/services.h"
#include "swarm/control/volumes.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/testing/fake_cluster_test.h"
#include "swarm/volumes/observations.h"
#include "swarm/volumes/summary.h"
#include "swarm/volumes/task_rules.h"

namespace panal::test {

// Three nodes, whose reports each test writes by hand. The volume simulator covers the real nodes.
struct VolumeCluster : Cluster {
  VolumeObservations observations{store};
  std::map<std::string, NodeVolumeReport> reports;
  ServiceSpec spec = make_spec("db", 1);

  VolumeCluster() {
    for (const char* id : {"a", "b", "c"}) add_node(id);
    Mount& mount = spec.task.container.mounts.emplace_back();
    mount.type = "volume";
    mount.source = "data";
    mount.target = "/data";
    mount.driver_name = kClusterVolumeDriver;
    on_write = [this](const Store&) {
      for (const auto& [id, stored] : store.volumes) observations.on_volume_written(id, mono());
    };
  }

  MonoTime mono() const { return MonoTime(now.time_since_epoch()); }
  control::Context context() { return {.store = store, .entropy = random, .now = now}; }
  const ClusterVolume& volume() const { return *store.volume_by_name("data"); }
  Mount& mount() { return spec.task.container.mounts.front(); }
  const Service& service() const { return store.services.begin()->second; }

  Result<Command> create_command() {
    TRY(const Service created, control::new_service(context(), spec));
    return control::create_service(context(), created);
  }
  void run() {
    for (int round = 0; round < 100; ++round) {
      observations.set_time(mono());
      AgentProgress agents = agent_progress();
      agents.volumes = &observations;
      const Command command = reconcile(store, now, random, agents).command;
      if (!command.empty()) apply(command);
      const bool was_acknowledged = acknowledged_index == store.index;
      if (!step_agents(8) && command.empty() && was_acknowledged) return;
    }
    FAIL("the plan is never empty");
  }
  void submit(const Result<Command>& command) {
    REQUIRE_MESSAGE(command.has_value(), command.error().message);
    apply(*command);
    run();
  }
  void report(const std::string& node, SnapshotId snapshot, OperationProgress operation = {}) {
    reports[node].volumes = {{.volume_id = volume().meta.id,
                              .epoch = volume().epoch,
                              .has_copy = true,
                              .snapshot = snapshot,
                              .operation = std::move(operation)}};
    observations.record_report(node, reports[node], mono());
    run();
  }
  void report_operation(OperationState state, SnapshotId snapshot = {1, 1}) {
    report(volume().primary, snapshot, {volume().operation->id, state});
  }
  void pass(Duration time) {
    now += time;
    run();
  }
  void lose(const std::string& node) {
    observations.on_disconnected(node);
    set_state(node, NodeState::kDown);
    run();
  }
  // Leaves the task and the primary on a, and a complete replica on b.
  void deploy(const Labels& options = {}) {
    mount().driver_options = options;
    submit(create_command());
    report_operation(OperationState::kDone);
    report("b", {1, 1});
    REQUIRE(task_node() == "a");
  }
  // Runs the service with a local volume on a, and removes it again.
  void leave_local_volume() {
    mount().driver_name.clear();
    submit(create_command());
    REQUIRE(task_node() == "a");
    if (const Command records = record_local_volumes(store, {service().meta.id}, now); !records.empty())
      apply(records);
    submit(control::remove_service(context(), "db"));
    mount().driver_name = kClusterVolumeDriver;
  }
  // Reports a copy from an epoch that the store does not know.
  void report_ahead(const std::string& node, uint64_t epoch, SnapshotId snapshot, Duration interval = {}) {
    const VolumeReport ahead{.volume_id = volume().meta.id,
                             .epoch = epoch,
                             .has_copy = true,
                             .snapshot = snapshot,
                             .interval = interval};
    observations.record_report(node, {.volumes = {ahead}}, mono());
    run();
  }
  Result<Command> fail_over(const std::string& node = "") {
    return control::fail_over_volume(context(), "data", node, statuses());
  }
  std::vector<VolumeStatus> statuses() const {
    std::vector<VolumeStatus> all;
    all.reserve(store.volumes.size());
    for (const auto& [id, stored] : store.volumes) all.push_back(observations.status(stored));
    return all;
  }
  VolumeSummary summary(const std::string& name = "data") const {
    VolumeStatus status = observations.status(*store.volume_by_name(name));
    status.namesakes = observations.namesakes(status.volume);
    return summarize_volume(store, status, now);
  }
  // Returns the node's report of a volume, which send() delivers.
  VolumeReport& report_of(const std::string& node, const std::string& name = "data") {
    const ClusterVolume& stored = *store.volume_by_name(name);
    auto& volumes = reports[node].volumes;
    const auto it = std::ranges::find(volumes, stored.meta.id, &VolumeReport::volume_id);
    if (it != volumes.end()) return *it;
    return volumes.emplace_back(VolumeReport{.volume_id = stored.meta.id,
                                             .epoch = stored.epoch,
                                             .has_copy = true,
                                             .snapshot = {1, 1},
                                             .snapshot_time = now});
  }
  void send(const std::string& node) {
    observations.record_report(node, reports[node], mono());
    run();
  }
  void edit_node(const std::string& id, const std::function<void(Node&)>& edit) {
    Node node = store.nodes.at(id);
    edit(node);
    put(Kind::kNode, node);
    run();
  }
  // Deploys the service with the second volume "wal". Only the primary, a, has reported them.
  void deploy_group(const Labels& options, const Labels& wal_options) {
    mount().driver_options = options;
    Mount wal = mount();
    wal.source = "wal";
    wal.target = "/wal";
    wal.driver_options = wal_options;
    spec.task.container.mounts.push_back(wal);
    submit(create_command());
    for (const char* name : {"data", "wal"}) report_of("a", name).operation = {1, OperationState::kDone};
    send("a");
    REQUIRE(task_node() == "a");
  }
  std::string task_node() const {
    const auto up =
        tasks("", [this](const ClusterTask& task) { return is_up(task) && store.node(task.node_id); });
    return up.size() == 1 ? up.front().node_id : "";
  }
  std::string task_message() const {
    for (const auto& [id, task] : store.tasks)
      if (should_run(task)) return is_placed(task) ? volume_task_note(store, task) : task.status.error;
    return "";
  }
};

}  // namespace panal::test
