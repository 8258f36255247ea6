#include "recovery/project/release.h"

#include <algorithm>

#include "recovery/node/mount_users.h"
#include "store/rules.h"
#include "store/stack_recorder.h"
#include "swarm/allocator/ipv6_pool.h"
#include "swarm/control/lookup.h"
#include "swarm/control/networks.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/spec/label_scope.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/stacks/restore.h"
#include "swarm/stacks/steps.h"

namespace panal::project_restore {

Result<std::map<std::string, StandaloneState>> decode_containers(const ProjectRelease& release) {
  std::map<std::string, StandaloneState> states;
  for (const auto& [node_id, text] : release.containers) {
    TRY(states[node_id], decode_json<StandaloneState>(text));
  }
  return states;
}

Result<std::map<std::string, bool>> list_container_mounts(const ProjectRelease& release,
                                                          const std::string& node_id) {
  std::map<std::string, bool> mounts;
  TRY(auto states, decode_containers(release));
  for (const StandaloneContainer& saved : states[node_id].containers)
    for (const MountPoint& mount : saved.record.mounts)
      if (mount.type == "bind" || mount.type == "volume")
        mounts[mount.type == "bind" ? mounted_path(mount) : mount.name] |= mount.rw;
  return mounts;
}

template <class T>
static void add_once(std::vector<T>& objects, const T& object) {
  if (std::ranges::none_of(objects, [&object](const T& other) { return other.meta.id == object.meta.id; }))
    objects.push_back(object);
}

static void add_service(const Store& store, const StackHistory& history, const Service& service,
                        ProjectRelease& release) {
  const RecordedSpec* recorded = history.find_current(service.spec.name);
  RecordedSpec& added = release.services.emplace_back(recorded ? *recorded : RecordedSpec{});
  added.spec = service.spec;
  added.registry_auth = service.registry_auth;
  const TaskSpec& task = service.spec.task;
  for (const NetworkAttachment& attachment : task.networks)
    if (const ClusterNetwork* network = find_network(store, attachment.target))
      add_once(release.networks, *network);
  for (const NamedReference& secret : task.container.secrets)
    if (store.secrets.contains(secret.id)) add_once(release.secrets, store.secrets.at(secret.id));
  for (const NamedReference& config : task.container.configs)
    if (store.configs.contains(config.id)) add_once(release.configs, store.configs.at(config.id));
}

Result<> add_swarm_part(const Store& store, const std::string& project, ProjectRelease& release) {
  const StackHistory history = stack_history(store, project);
  release.revision = history.latest();
  for (const std::string& id : store.indexes.services_by_stack(project))
    add_service(store, history, *store.service(id), release);

  TRY(const auto states, decode_containers(release));
  std::set<std::string> ids;
  for (const auto& [node_id, state] : states)
    for (const StandaloneContainer& saved : state.containers) {
      ids.insert(saved.record.id);
      for (const auto& [name, endpoint] : saved.record.networks)
        if (const ClusterNetwork* network = find_network(store, name)) add_once(release.networks, *network);
    }
  // Someone may have replaced the deployment's containers with Compose.
  const RecordedHome* at_home = history.home ? history.current_home() : nullptr;
  if (at_home && !history.active_deployment() &&
      std::ranges::all_of(at_home->containers, [&ids](const std::string& id) { return ids.contains(id); }))
    release.at_home = {history.home, at_home->release};
  return {};
}

Result<> keep_services_stopped(const ProjectRelease& release, HomeRelease& at_home) {
  TRY(const auto states, decode_containers(release));
  std::map<std::string, uint64_t> unstopped;  // the number of such containers, by service
  for (const auto& [node_id, state] : states)
    for (const StandaloneContainer& saved : state.containers) {
      const Container& c = saved.record;
      const bool is_stopped = !is_running(c.state.phase) && c.desired_state == DesiredState::kStopped;
      unstopped[label_value(c.config.labels, "com.docker.compose.service")] += is_stopped ? 0 : 1;
    }
  for (HomeService& service : at_home.services)
    if (const auto count = unstopped.find(service.name);
        count != unstopped.end() && !service.must_complete && (count->second == 0 || service.replicas == 0))
      service.replicas = count->second;
  return {};
}

// ---- Services

static Result<Command> recreate_network(const control::Context& context, const ClusterNetwork& removed) {
  Network definition = removed.network;
  definition.id.clear();
  definition.vni = 0;
  definition.pools = all_pools(removed);
  TRY(ClusterNetwork network, control::new_network(context, std::move(definition)));
  if (Result<Command> command = control::create_network(context, network)) return command;
  network.network.pools.clear();  // Another network has taken its addresses.
  return control::create_network(context, std::move(network));
}

// Another object may have its name, with other content.
static Command recreate_secret(const control::Context& context, Kind kind, SecretObject removed) {
  removed.meta = {.id = removed.meta.id};
  removed.labels.erase(kVersionOfLabel);
  if (stacks::find_named_secret(context.store, kind, removed.name))
    removed.name = removed.name.substr(0, 40) + "-restored-" + removed.meta.id.substr(0, 8);
  return control::creation(context, kind, std::move(removed));
}

Result<Command> next_release_command(const control::Context& context, const std::string& project,
                                     const ProjectRelease& release) {
  const Store& store = context.store;
  std::map<std::string, std::string> network_ids;
  for (const ClusterNetwork& network : release.networks) {
    const ClusterNetwork* present = find_network(store, network.network.name);
    if (!present) return recreate_network(context, network);
    network_ids[network.meta.id] = present->meta.id;
  }
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (const SecretObject& object : kind == Kind::kSecret ? release.secrets : release.configs)
      if (!control::secret_table(store, kind).contains(object.meta.id))
        return recreate_secret(context, kind, object);

  stacks::RestoreTarget target{.revision = release.revision};
  for (RecordedSpec recorded : release.services) {
    for (NetworkAttachment& attachment : recorded.spec.task.networks)
      if (network_ids.contains(attachment.target)) attachment.target = network_ids.at(attachment.target);
    target.specs[recorded.spec.name] = recorded;
  }
  return stacks::restore_stack(context, project, target);
}

Result<> check_release(const control::Context& context, const std::string& project,
                       const ProjectRelease& release) {
  Store trial = context.store.copy_without_tasks();
  for (;;) {
    TRY(Command command,
        next_release_command({trial, context.entropy, context.now, context.data_port}, project, release));
    if (command.author.restored_revision) return {};
    TRYV(trial.apply(trial.index + 1, command));
  }
}

// ---- Tasks

RestoreHolds hold_all_tasks(const Store& store, const State& state) {
  RestoreHolds holds;
  for (const std::string& id : store.indexes.services_by_stack(state.project))
    holds[task_hold_key(store.service(id)->spec.name, 0)];
  for (const RecordedSpec& recorded : state.goal().services) holds[task_hold_key(recorded.spec.name, 0)];
  return holds;
}

RestoreHolds steer_tasks(const State& state) {
  RestoreHolds holds;
  for (const PlacedItem& placed : state.items)
    for (const BackupOwner& owner : placed.item.owners)
      if (placed.item.is_per_node() && owner.slot != 0 && !owner.has_left &&
          std::ranges::count(state.goal().services, owner.service,
                             [](const auto& other) { return other.spec.name; }) > 0)
        holds[task_hold_key(owner.service, owner.slot)] = {placed.node_id};
  return holds;
}

RestoreHolds find_slot_nodes(const Store& store, const std::string& project) {
  std::vector<const ClusterTask*> tasks;
  for (const std::string& service_id : store.indexes.services_by_stack(project))
    for (const std::string& id : store.indexes.tasks_by_service(service_id)) tasks.push_back(store.task(id));
  std::ranges::sort(tasks, {}, [](const ClusterTask* task) { return task->meta.created; });
  const auto is_writable_bind = [](const Mount& mount) { return mount.type == "bind" && !mount.read_only; };
  RestoreHolds holds;
  for (const ClusterTask* task : tasks)
    if (task->slot != 0 && store.node(task->node_id) &&
        (!local_volume_names(store, *task).empty() ||
         std::ranges::any_of(task->spec.container.mounts, is_writable_bind)))
      holds[task_hold_key(task->service_name, task->slot)] = {task->node_id};
  return holds;
}

// Includes the tasks of services that were removed.
static std::vector<const ClusterTask*> list_open_tasks(const Store& store, const std::string& project) {
  std::vector<const ClusterTask*> tasks;
  for (const auto& [id, task] : store.tasks)
    if (!is_terminal(task.status.state) && stack_of(task.service_labels) == project) tasks.push_back(&task);
  return tasks;
}

Command stop_tasks(const Store& store, const std::string& project, TaskState first, WallTime now) {
  Command command;
  command.time = now;
  command.base_index = store.index;
  for (const ClusterTask* task : list_open_tasks(store, project)) {
    if (!should_run(*task) || task->status.state < first) continue;
    ClusterTask stopped = *task;
    stopped.desired_state = TaskState::kShutdown;
    command.put(Kind::kTask, std::move(stopped));
  }
  return command;
}

bool has_stopping_task(const Store& store, const std::string& project) {
  return std::ranges::any_of(list_open_tasks(store, project), [&store](const ClusterTask* task) {
    const Node* node = store.node(task->node_id);
    return node && node->state != NodeState::kDown && is_placed(*task) &&
           (!should_run(*task) || task->status.state > TaskState::kAssigned);
  });
}

Command remove_outdated_tasks(const Store& store, const std::string& project, WallTime now) {
  Command command;
  command.time = now;
  command.base_index = store.index;
  for (const ClusterTask* task : list_open_tasks(store, project))
    if (const Service* service = store.service(task->service_id);
        service && should_run(*task) && task->status.state <= TaskState::kAssigned &&
        !task_matches_spec(*task, service->spec, store.node(task->node_id)))
      command.remove(Kind::kTask, task->meta.id);
  return command;
}

bool has_unplaced_task(const Store& store, const std::string& project) {
  return std::ranges::any_of(list_open_tasks(store, project), [](const ClusterTask* task) {
    return should_run(*task) && task->status.state <= TaskState::kAssigned;
  });
}

}  // namespace panal::project_restore
