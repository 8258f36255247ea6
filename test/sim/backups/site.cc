#include "sim/backups/site.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/control/nodes.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/planner.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/spec/task_template.h"
#include "swarm/testing/fake_agent_test.h"

namespace panal::backup_sim {

void World::note(const std::string& text) const {
  if (is_verbose && violation.empty()) fmt::print("{} {}\n", rfc3339(now).substr(0, 16), text);
}

void World::require(bool holds, const std::string& text) {
  if (!holds && violation.empty()) violation = text;
}

void Site::apply(Command command) {
  if (command.empty()) return;
  command.time = world->now += 1ms;
  const auto applied = store.apply(store.index + 1, command);
  if (!applied) world->require(false, "a write has failed: " + applied.error().message);
}

Machine& Site::join(Machine machine, Labels labels) {
  Node node;
  node.meta.id = machine.node_id = world->entropy.swarm_id();
  node.description.hostname = machine.name;
  node.spec.role = machines.empty() ? NodeRole::kManager : NodeRole::kWorker;
  node.spec.labels = std::move(labels);
  node.state = NodeState::kReady;
  machine.is_up = true;
  Command command;
  command.put(Kind::kNode, node);
  apply(std::move(command));
  world->note(machine.name + " joins");
  return machines.emplace_back(std::move(machine));
}

Machine& Site::add_machine(Labels labels) {
  return join({.name = fmt::format("node{}", world->next_number++), .id = world->entropy.swarm_id()},
              std::move(labels));
}

Machine* Site::machine_of(const std::string& node_id) {
  const auto found = std::ranges::find(machines, node_id, &Machine::node_id);
  return found == machines.end() ? nullptr : &*found;
}

void Site::edit_node(const std::string& id, const std::function<void(Node&)>& change) {
  Node node = *store.node(id);
  change(node);
  Command command;
  command.put(Kind::kNode, node);
  apply(std::move(command));
}

void Site::remove_node(const std::string& id) {
  apply(*control::remove_node({store, world->entropy, world->now}, id, control::NodeRemoval::kForce));
  machines.erase(std::ranges::find(machines, id, &Machine::node_id));
}

void Site::scale(const std::string& service_id, uint64_t replicas) {
  Service service = *store.service(service_id);
  ServiceSpec spec = service.spec;
  spec.replicas = replicas;
  change_spec(service, std::move(spec), SpecChange::kUpdate, world->now);
  Command command;
  command.put(Kind::kService, service);
  apply(std::move(command));
}

static Command report_tasks(const Store& store, WallTime now) {
  Command command;
  for (const auto& [id, task] : store.tasks) {
    const Node* node = store.node(task.node_id);
    if (!node || node->state != NodeState::kReady || !is_placed(task) ||
        !find_restore_hold(store, task).empty())
      continue;
    ClusterTask next = task;
    for (ClusterTask ahead = task;
         test::advance_task(ahead, /*should_fail=*/false, /*should_complete=*/false);)
      apply_task_status(next, ahead.status, now);
    if (next.status.state != task.status.state) command.put(Kind::kTask, next);
  }
  return command;
}

void Site::settle() {
  std::set<std::string> services;
  for (const auto& [id, service] : store.services) services.insert(id);
  for (int round = 0; round < 100; ++round) {
    const uint64_t index = store.index;
    Plan plan = reconcile(store, world->now, world->entropy, {[](const ClusterTask&) { return true; }});
    apply(std::move(plan.command));
    apply(report_tasks(store, world->now));
    apply(record_local_volumes(store, services, world->now));
    if (store.index != index) continue;
    mounted_data();
    if (!plan.deadline || *plan.deadline > world->now + 10min) return;
    world->now = std::max(world->now, *plan.deadline);
  }
  world->require(false, "the swarm does not settle");
}

Data& Site::ensure_data(Machine& machine, const std::string& name) const {
  const auto [data, is_new] = machine.data.try_emplace(name);
  if (!is_new) return data->second;
  data->second = {.content = {world->next_number++}, .origin = {.created = world->now += 1ms}};
  if (name.starts_with('/')) data->second.origin.mounts = {machine.unmounted.contains(name) ? "/" : name};
  return data->second;
}

std::map<SlotMount, Data*> Site::mounted_data() {
  std::map<SlotMount, Data*> mounted;
  for (const auto& [id, task] : store.tasks) {
    Machine* machine = machine_of(task.node_id);
    if (!machine || !machine->is_up || task.status.state != TaskState::kRunning || !should_run(task))
      continue;
    for (const Mount& mount : task.spec.container.mounts) {
      const std::string source =
          *expand_template(mount.source, {task, task.node_id, store.node(task.node_id)->description});
      mounted[{task.service_name, task.slot, source}] = &ensure_data(*machine, source);
    }
  }
  return mounted;
}

std::vector<NodeSurveyResult> Site::survey() {
  std::set<const Data*> in_use;
  for (const auto& [slot, data] : mounted_data()) in_use.insert(data);
  std::vector<NodeSurveyResult> nodes;
  for (const Machine& machine : machines) {
    NodeInventory inventory{.machine = machine.id, .discarded = machine.discarded};
    for (const auto& [name, data] : machine.data) {
      BackupItem item{.kind = name.starts_with('/') ? BackupKind::kBind : BackupKind::kLocalVolume,
                      .name = name,
                      .is_in_use = in_use.contains(&data),
                      .origin = data.origin,
                      .is_empty = data.content.writes == 0};
      if (machine.container_mounts.contains(name)) item.owners = {{.container = "home/app"}};
      inventory.entries.push_back({std::move(item)});
    }
    nodes.push_back({machine.node_id, machine.name, !machine.is_up, std::move(inventory)});
    if (!machine.is_up) nodes.back().inventory = fail(Code::kUnavailable, "the node is down");
  }
  return nodes;
}

}  // namespace panal::backup_sim
