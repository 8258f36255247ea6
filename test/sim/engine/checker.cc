#include "sim/engine/checker.h"

#include <fmt/format.h>

#include "base/text.h"
#include "model/container_record_json.h"

namespace panal::engine_sim {

void check_records(Machine& machine, const Daemon& daemon) {
  const Records& records = daemon.containers.records();
  std::set<std::string> names;
  for (const auto& [id, live] : records.all()) {
    if (!names.insert(live->record.name).second)
      machine.violate("two containers are named " + live->record.name);
    const auto row = machine.rows.find({"container", id});
    if (row == machine.rows.end() ||
        (!records.has_unwritten_changes(id) && row->second != encode_json(live->record)))
      machine.violate("the row of container " + id + " differs from its record");
  }
  for (const auto& [key, json] : machine.rows)
    if (key.first == "container" && !records.get(key.second))
      machine.violate("row " + key.second + " has no container");
}

void check_event_order(Machine& machine, Daemon& daemon) {
  Events::Reader reader(daemon.events, Events::StartAt::kOldestBuffered);
  std::set<std::string> exited;
  while (const EngineEvent* event = reader.next().value_or(nullptr)) {
    if (event->action == "start") exited.erase(event->id);
    if (event->action == "die" && !exited.insert(event->id).second)
      machine.violate(event->id + " has died twice");
    if (event->action == "kill" && exited.contains(event->id))
      machine.violate(event->id + " is killed after it has died");
  }
  for (const auto& [id, live] : daemon.containers.all())
    if (live->state() == lifecycle::State::kExiting && exited.contains(id))
      machine.violate(id + " is reported as dead before its resources are released");
}

void check_resources(Machine& machine, const Daemon& daemon) {
  std::set<std::string> expected, actual;
  for (const auto& [id, live] : daemon.containers.all()) {
    const Container& c = live->record;
    if (!is_up(c.state.phase)) continue;
    expected.insert(
        {fmt::format("process {} of {}, frozen={}", c.state.pid, id, c.state.phase == Phase::kPaused),
         "runtime state " + id, "mount " + daemon.containers.rootfs(c)});
    if (c.host.ipc_mode == "shareable") expected.insert("mount " + daemon.containers.dir(c) + "/shm");
    for (const auto& mount : c.mounts)
      if (mount.name == kDeviceVolume) expected.insert("mount " + mount.source);
    if (!joins_network(c)) expected.insert("namespace " + daemon.networks.namespace_path(id));
    for (const auto& [name, endpoint] : c.networks)
      expected.insert(fmt::format("interface {} with {}/{}", host_interface_name(c, endpoint.index),
                                  endpoint.ip_address, endpoint.ip_prefix_len));
    for (const auto& port : c.ports)
      expected.insert(fmt::format("port {} to {}", port.host_port, port.container_ip));
  }

  for (const auto& [pid, process] : machine.processes)
    actual.insert(fmt::format("{} {} of {}, frozen={}", process.started ? "process" : "waiting init", pid,
                              process.container, process.frozen));
  for (const auto& id : machine.runtime_states) actual.insert("runtime state " + id);
  for (const auto& path : machine.mounts) actual.insert("mount " + path);
  for (const auto& path : machine.namespaces) actual.insert("namespace " + path);
  for (const auto& [name, plan] : machine.interfaces)
    actual.insert("interface " + name + " with " + join(plan.addresses, ","));
  for (const auto& [port, address] : machine.port_rules)
    actual.insert(fmt::format("port {} to {}", port, address));

  for (const auto& resource : expected)
    if (!actual.erase(resource)) machine.violate("missing: " + resource);
  for (const auto& resource : actual) machine.violate("leaked: " + resource);
}

void check_promises(Machine& machine, const Daemon& daemon, const Workload& workload) {
  for (const auto& [id, promise] : workload.promises) {
    const LivePtr live = daemon.containers.records().get(id);
    if (promise.exists && !live) machine.violate("container " + id + " is lost");
    if (promise.removed && live) machine.violate("container " + id + " is back after its removal");
    if (!live || live->record.host.restart_policy.name != "unless-stopped") continue;
    const bool running = is_running(live->record.state.phase);
    if (promise.desired_state == (running ? DesiredState::kStopped : DesiredState::kRunning))
      machine.violate("container " + id + " has forgotten its latest command");
  }
  // Only a missing dependency or a host port that another container has can keep a restart from succeeding.
  for (const auto& [id, live] : daemon.containers.all()) {
    const Container& c = live->record;
    const bool can_start =
        start_dependencies(c).empty() && c.host.port_bindings.empty() && c.path != "missing";
    if (c.state.phase == Phase::kRestarting && can_start)
      machine.violate("container " + id + " does not restart");
    if (c.state.phase == Phase::kRemoving)
      machine.violate("the removal of container " + id + " does not end");
  }
}

void check_nothing_left(Machine& machine, const Daemon& daemon) {
  check_resources(machine, daemon);
  for (const auto& [key, json] : machine.rows)
    if (key.first == "container" || (key.first == "volume" && key.second != kDeviceVolume))
      machine.violate("leaked: the row of " + key.first + " " + key.second);
  for (const auto& dir : {kContainersDir, kVolumesDir})
    for (const auto& name : machine.files.list_dir_or_empty(dir))
      if (name != kDeviceVolume) machine.violate("leaked: " + dir + "/" + name);
  for (const auto& [id, exit_code] : machine.exit_files) machine.violate("leaked: the exit file of " + id);
}

}  // namespace panal::engine_sim
