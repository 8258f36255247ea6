#include "recovery/restore/succession.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "model/cluster_state.h"
#include "recovery/state/item_users.h"
#include "swarm/control/lookup.h"
#include "swarm/control/services.h"
#include "swarm/orchestrator/service_slots.h"
#include "swarm/scheduler/constraint.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/task_template.h"

namespace panal {

Result<FormerNode*> find_former_node(std::vector<FormerNode>& nodes, const std::string& name) {
  std::vector<FormerNode*> found;
  std::vector<std::string> names, ids;
  for (FormerNode& former : nodes) {
    names.push_back(former.node.name);
    if (former.node.name != name && former.node.id != name) continue;
    found.push_back(&former);
    ids.push_back(former.node.id);
  }
  if (found.size() == 1) return found.front();
  if (found.empty())
    return fail(Code::kNotFound, fmt::format("the backup has no node {}, but {}; --at selects another backup",
                                             name, join(names, ", ")));
  return fail(Code::kInvalid, fmt::format("the backup has several nodes named {}: use one of the IDs {}",
                                          name, join(ids, ", ")));
}

static void set_successor(const RestoreState& restore, FormerNode& former, const BackupNode& node) {
  former.successor_id = node.id;
  former.successor = node.name;
  former.has_labels = !restore.has_swarm;
  // A surviving node has its own containers, and may have removed some on purpose.
  if (restore.has_swarm && former.node.machine == node.machine) former.containers = RestoreStep::kSkipped;
}

void choose_first_successor(RestoreState& restore, const BackupNode& own) {
  std::vector<FormerNode*> namesakes, managers;
  for (FormerNode& former : restore.nodes) {
    if (!restore.has_swarm && !former.node.id.empty()) continue;
    if (former.node.name == own.name) namesakes.push_back(&former);
    if (!former.node.is_worker && !former.is_awaited) managers.push_back(&former);
  }
  const auto& candidates = namesakes.empty() ? managers : namesakes;
  if (candidates.size() == 1) set_successor(restore, *candidates.front(), own);
}

void recognize_survivors(const Store& store, const NodeInventories& inventories, RestoreState& restore) {
  std::multimap<std::string, BackupNode> by_name;
  for (const auto& [id, inventory] : inventories)
    if (const Node* node = store.node(id); node && node->state == NodeState::kReady)
      by_name.emplace(display_name(*node), BackupNode{id, display_name(*node), inventory.machine});
  for (FormerNode& former : restore.nodes) {
    if (store.node(former.successor_id)) continue;
    former.successor.clear();
    former.successor_id.clear();
    for (auto [next, end] = by_name.equal_range(former.node.name); next != end; ++next)
      if (former.is_awaited || (!former.node.machine.empty() && former.node.machine == next->second.machine))
        set_successor(restore, former, next->second);
  }
}

Result<> check_can_succeed(const BackupNode& former, const Node& successor) {
  for (const auto& [key, value] : former.labels)
    if (const auto own = successor.spec.labels.find(key);
        own != successor.spec.labels.end() && own->second != value)
      return fail(
          Code::kConflict,
          fmt::format(
              "{} has the label {}={}, but {} had the value {}: choose another node, or remove that label",
              display_name(successor), key, own->second, former.name, value));
  return {};
}

static bool names_node(const Constraint& constraint, const BackupNode& node) {
  const std::string key = lower(constraint.key), value = lower(constraint.value);
  return constraint.equal &&
         ((key == "node.hostname" && value == lower(node.name)) || (key == "node.id" && value == node.id));
}

static std::vector<Constraint> constraints_of(const Service& service) {
  return parse_constraints(service.spec.task.placement.constraints).value_or(std::vector<Constraint>());
}

std::vector<const Service*> services_bound_to(const Store& store, const BackupNode& former) {
  Node old;
  old.meta.id = former.id;
  old.description.hostname = former.name;
  old.spec.labels = former.labels;
  std::vector<const Service*> services;
  for (const auto& [id, service] : store.services) {
    std::vector<Constraint> constraints = constraints_of(service);
    std::erase_if(constraints, [](const Constraint& constraint) {
      const std::string key = lower(constraint.key);
      return key != "node.hostname" && key != "node.id" && !key.starts_with("node.labels.");
    });
    if (matches_all(constraints, old) && std::ranges::none_of(store.nodes, [&](const auto& entry) {
          return matches_all(constraints, entry.second);
        }))
      services.push_back(&service);
  }
  return services;
}

// The restored data has its records already, so this concerns what the backup lacks, such as a cache.
static void hand_over_unrestored_data(const Store& store, const BackupNode& former, Node& successor,
                                      std::vector<std::string>& notes) {
  for (const auto& [id, service] : store.services) {
    if (volume_affinity(store, service.spec) == VolumeAffinity::kNone) continue;
    for (const std::string& name : local_data_names(store, make_sample_task(service.spec))) {
      const auto data = find_local_volume(store, name, service.spec.name);
      if (!data || data->service != service.spec.name) continue;
      const bool is_on_former = data->node && !data->has_rejoined
                                    ? data->node->meta.id == former.id && former.id != successor.meta.id
                                    : data->hostname == former.name;
      if (!is_on_former) continue;
      add_local_volume_record(store, successor, {name, service.spec.name, store.index});
      notes.push_back(fmt::format("service {} continues on {}, but its {} was not restored",
                                  service.spec.name, display_name(successor), describe_local_data(name)));
    }
  }
}

Result<Command> hand_over_placement(const control::Context& context, const BackupNode& former,
                                    const std::string& successor_id, std::vector<std::string>& notes) {
  TRY(const Node* successor, control::find_node(context.store, successor_id));
  Command command;
  command.time = context.now;
  Node node = *successor;
  node.spec.labels.insert(former.labels.begin(), former.labels.end());
  hand_over_unrestored_data(context.store, former, node, notes);
  if (node.spec.labels != successor->spec.labels || node.local_volumes != successor->local_volumes ||
      node.bind_mounts != successor->bind_mounts)
    command.put(Kind::kNode, node, node.meta.version);

  for (const auto& [id, service] : context.store.services) {
    ServiceSpec spec = service.spec;
    const std::vector<Constraint> constraints = constraints_of(service);
    for (size_t i = 0; i < constraints.size(); ++i) {
      const auto is_named = [&](const auto& entry) {
        return entry.second.state == NodeState::kReady && matches(constraints[i], entry.second);
      };
      if (!names_node(constraints[i], former) || std::ranges::any_of(context.store.nodes, is_named)) continue;
      std::string& text = spec.task.placement.constraints.at(i);
      text = constraints[i].key + "==" + node_attribute(lower(constraints[i].key), node);
      notes.push_back(fmt::format("service {} now has the constraint {}: change it in its stack file, too",
                                  spec.name, text));
    }
    if (spec.task.placement.constraints == service.spec.task.placement.constraints) continue;
    const auto update = control::update_service(context, id, {service.meta.version, spec});
    if (update)
      command.changes.insert(command.changes.end(), update->changes.begin(), update->changes.end());
    else
      notes.back() =
          fmt::format("service {} still requires {}: {}", spec.name, former.name, update.error().message);
  }
  return command;
}

Command move_slots_to(const control::Context& context, const std::vector<BackupItem>& items,
                      const std::string& node_id, std::vector<std::string>& notes) {
  const Store& store = context.store;
  const Node* node = store.node(node_id);
  std::set<BackupOwner> slots;
  for (const BackupItem& item : items) slots.insert(item.owners.begin(), item.owners.end());
  Command command;
  command.time = context.now;
  if (!node || !is_schedulable(*node)) {
    notes.emplace_back(
        "that node takes no tasks now: make it active, and repeat this command if it has the data of one of "
        "several replicas");
    return command;
  }
  for (const BackupOwner& owner : slots) {
    const Service* service = service_of(store, owner);
    if (!service || owner.slot == 0 || owner.has_left || has_one_slot(*service)) continue;
    std::vector<const ClusterTask*> tasks;
    for (const std::string& id : store.indexes.tasks_by_service(service->meta.id))
      if (const ClusterTask* task = store.task(id); task->slot == owner.slot && should_run(*task))
        tasks.push_back(task);
    if (tasks.empty() || std::ranges::count(tasks, node_id, &ClusterTask::node_id) > 0) continue;
    ClusterTask next = make_task({}, *service, context.entropy.swarm_id(), context.now);
    next.slot = owner.slot;
    next.node_id = node_id;
    next.replaces = tasks.front()->meta.id;
    next.verdict = Verdict::kPassed;
    command.put(Kind::kTask, std::move(next));
    notes.push_back(
        fmt::format("task {0}.{1} moves to its data on {2}: check that with \"panal service ps {0}\"",
                    owner.service, owner.slot, display_name(*node)));
  }
  return command;
}

// Returns the service's volumes and paths whose data the item has.
static std::vector<std::string> restored_data_names(const Store& store, const BackupItem& item,
                                                    const Service& service) {
  if (item.kind == BackupKind::kLocalVolume && item.options.empty()) return {item.name};
  const auto device = item.options.find("device");
  const std::string& source = device == item.options.end() ? item.name : device->second;
  if (!is_bound_path(source)) return {};
  std::vector<std::string> paths = bound_data_paths(store, make_sample_task(service.spec));
  std::erase_if(paths,
                [&](const std::string& path) { return !is_within(path, clean_absolute_path(source)); });
  return paths;
}

Command record_restored_volume(const Store& store, const BackupItem& item, const std::string& node_id,
                               WallTime now) {
  Command command;
  command.time = now;
  if (!store.node(node_id)) return command;
  std::map<std::string, Node> changed;
  const auto edit = [&](const std::string& id) -> Node& {
    return changed.try_emplace(id, *store.node(id)).first->second;
  };
  for (const BackupOwner& owner : item.owners) {
    const Service* service = service_of(store, owner);
    if (!service || !has_one_slot(*service) ||
        labelled_volume_affinity(store, service->spec) == VolumeAffinity::kNone)
      continue;
    for (const std::string& name : restored_data_names(store, item, *service)) {
      const auto is_owners = [&](const LocalVolumeUse& use) {
        return use.volume == name && use.service == owner.service;
      };
      const auto last = find_local_volume(store, name, owner.service);
      if (last && last->service == owner.service && last->node == store.node(node_id) && !last->has_rejoined)
        continue;
      for (const std::string& id : store.indexes.nodes_by_local_volume(name))
        if (std::ranges::any_of(store.node(id)->local_volumes, is_owners) ||
            std::ranges::any_of(store.node(id)->bind_mounts, is_owners))
          std::erase_if(records_of(edit(id), name), is_owners);
      add_local_volume_record(store, edit(node_id), {name, owner.service, store.index});
    }
  }
  for (const auto& [id, node] : changed) command.put(Kind::kNode, node, node.meta.version);
  return command;
}

}  // namespace panal
