#include "swarm/scheduler/local_volume_records.h"

#include <algorithm>

#include "base/text.h"
#include "model/cluster_state.h"
#include "model/stack.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// Managers do not learn that a node has deleted a volume, so the oldest records that no service needs expire.
// The limit applies to each node, and to all removed nodes together.
static constexpr size_t kMaxUnusedRecords = 256;
static constexpr size_t kMaxNodesPerCommand = 200;
// For one record. A large swarm always has nodes that are down, and each one here is a problem of its own.
static constexpr size_t kMaxUncheckedNodes = 8;

namespace {

struct Record {
  const LocalVolumeUse* use = nullptr;
  const Node* node = nullptr;  // null for a record in ClusterSettings::lost_volumes
};

const std::vector<LocalVolumeUse>& stored_records(const Node& node, const std::string& data_name) {
  return is_bound_path(data_name) ? node.bind_mounts : node.local_volumes;
}

// Returns the newest record of the service, or else the newest record of any service.
std::optional<Record> find_record(const Store& store, const std::string& volume, const std::string& service) {
  std::optional<Record> best;
  const auto rank = [&](const LocalVolumeUse& use) { return std::pair(use.service == service, use.index); };
  const auto search = [&](const std::vector<LocalVolumeUse>& uses, const Node* node) {
    for (const LocalVolumeUse& use : uses)
      if (use.volume == volume && (use.service == service || !is_bound_path(volume)) &&
          (!best || rank(use) > rank(*best->use)))
        best = Record{&use, node};
  };
  for (const auto& id : store.indexes.nodes_by_local_volume(volume))
    search(stored_records(*store.node(id), volume), store.node(id));
  search(store.cluster.lost_volumes, nullptr);
  return best;
}

// Returns the node that a record refers to. For a removed node, it looks for a node with the same hostname.
VolumeLocation location_of(const Store& store, const Record& record) {
  const LocalVolumeUse& use = *record.use;
  if (record.node)
    return {.volume = use.volume,
            .hostname = display_name(*record.node),
            .service = use.service,
            .node = record.node,
            .record_index = use.index,
            .left_on = use.left_on};
  // A machine that joins again gets a new node ID, but it probably still has its volumes.
  const auto rejoined = std::ranges::find_if(
      store.nodes, [&](const auto& entry) { return display_name(entry.second) == use.hostname; });
  const Node* node = rejoined == store.nodes.end() ? nullptr : &rejoined->second;
  return {use.volume, use.hostname, use.service, node, /*has_rejoined=*/node != nullptr, use.index};
}

// Whether the task counts as having written to its volumes. A task that never became healthy does not.
// Otherwise, a service would stay on a node where it cannot start, or abandon its data because it has crashed
// on an empty volume.
bool has_run(const ClusterTask& task) {
  return task.status.state == TaskState::kRunning || task.status.state == TaskState::kComplete ||
         ran_longer_than(task, 0);
}

bool is_unused_record(const Store& store, const LocalVolumeUse& use) {
  return store.indexes.services_by_name(use.service).empty();
}

// Collects the changed nodes of one command.
class RecordWriter {
 public:
  RecordWriter(const Store& store, const std::optional<ReportedVolumes>& reports)
      : store_(store), reports_(reports) {}

  // Updates the records of the service's local volumes from its last writer. A service without volume
  // affinity keeps no records.
  void update(const Service& service) {
    if (service.spec.task.container.mounts.empty()) return;
    if (volume_affinity(store_, service.spec) == VolumeAffinity::kNone) return;
    const ClusterTask* task = find_last_writer(store_, service);
    if (!task || !store_.node(task->node_id)) return;
    for (const std::string& name : local_data_names(store_, *task)) {
      if (task->status.has_portable_mounts)
        release(name, service.spec.name, *task);
      else if (is_inherited(name, service, *task))
        adopt(name, service, *task);
      else if (is_bound_path(name))
        update_bind_mount(name, service.spec.name, *task);
      else
        update_volume(name, service.spec.name, *task);
    }
  }

  bool is_full() const { return changed_.size() >= kMaxNodesPerCommand; }

  Command command(WallTime now) const {
    Command command;
    command.time = now;
    command.base_index = store_.index;
    for (const auto& [id, node] : changed_) command.put(Kind::kNode, node);
    if (settings_) command.put(Kind::kCluster, *settings_, store_.cluster.meta.version);
    return command;
  }

 private:
  static auto is_record_of(const std::string& name, const std::string& service) {
    return [&](const LocalVolumeUse& use) { return use.volume == name && use.service == service; };
  }

  const LocalVolumeUse* find_on_node_of(const ClusterTask& task, const std::string& name,
                                        const std::string& service) const {
    const auto& uses = stored_records(*store_.node(task.node_id), name);
    const auto found = std::ranges::find_if(uses, is_record_of(name, service));
    return found == uses.end() ? nullptr : &*found;
  }

  // The data is not on the task's node, so the service is free to move.
  void release(const std::string& name, const std::string& service, const ClusterTask& task) {
    const auto is_record = is_record_of(name, service);
    if (find_on_node_of(task, name, service))
      std::erase_if(records_of(edit_node(task.node_id), name), is_record);
    if (std::ranges::none_of(store_.cluster.lost_volumes, is_record)) return;
    if (!settings_) settings_ = store_.cluster;
    std::erase_if(settings_->lost_volumes, is_record);
  }

  // Whether the task's node has a record that is older than the service.
  bool is_inherited(const std::string& name, const Service& service, const ClusterTask& task) const {
    const LocalVolumeUse* use = find_on_node_of(task, name, service.spec.name);
    return use && use->index < service.meta.create_index;
  }

  // Makes that data the service's own.
  void adopt(const std::string& name, const Service& service, const ClusterTask& task) {
    auto& uses = records_of(edit_node(task.node_id), name);
    const auto use = std::ranges::find_if(uses, is_record_of(name, service.spec.name));
    if (use != uses.end()) use->index = std::max(store_.index, service.meta.create_index);
  }

  void update_bind_mount(const std::string& path, const std::string& service, const ClusterTask& task) {
    if (!should_run(task) && find_record(store_, path, service)) return;  // as for a volume
    if (find_on_node_of(task, path, service)) return;
    const auto is_record = is_record_of(path, service);
    for (const std::string& id : store_.indexes.nodes_by_local_volume(path))
      if (std::ranges::any_of(store_.node(id)->bind_mounts, is_record))
        std::erase_if(edit_node(id).bind_mounts, is_record);
    add_local_volume_record(store_, edit_node(task.node_id), {path, service, store_.index});
  }

  // Records that the service's data in the volume is on the task's node. The new record replaces the
  // service's previous one, and those of jobs and removed services.
  void update_volume(const std::string& volume, const std::string& service, const ClusterTask& task) {
    const auto record = find_record(store_, volume, service);
    // A job that had to run elsewhere must not draw the services away from their data.
    if (record && is_job_name(store_, service)) return;
    const bool is_own = record && record->use->service == service;
    // The task history may be incomplete, so a stopped task only creates a record and never replaces one.
    if (is_own && (!should_run(task) || (record->node && record->node->meta.id == task.node_id))) return;

    LocalVolumeUse use{.volume = volume, .service = service, .index = store_.index};
    std::set<std::string> left_on;
    if (!record) left_on = find_missed_nodes(volume, task);
    // Remember the node on which the data was left. Another service's record counts only if the task has a
    // `volume_warning`; otherwise, the task was placed before that record existed.
    if (record && (is_own || !task.volume_warning.empty())) {
      const VolumeLocation before = location_of(store_, *record);
      if (before.node != store_.node(task.node_id) && !is_separate_volume(store_, before, task)) {
        use.previous_hostname = before.hostname;
        if (record->node) left_on.insert(record->node->meta.id);
      }
    }

    const auto is_superseded = [&](const LocalVolumeUse& other) {
      return other.volume == volume && (other.service == service || is_unused_record(store_, other) ||
                                        is_job_name(store_, other.service));
    };
    for (const auto& id : store_.indexes.nodes_by_local_volume(volume))
      for (const LocalVolumeUse& other : store_.node(id)->local_volumes) {
        if (!is_superseded(other)) continue;
        left_on.insert(other.left_on.begin(), other.left_on.end());
        if (id != task.node_id && (other.service == service || !task.volume_warning.empty()))
          left_on.insert(id);
        std::erase_if(edit_node(id).local_volumes, is_superseded);
      }
    // The task's own node stays in the list, which marks a return to earlier data.
    for (const std::string& id : left_on)
      if (store_.node(id)) use.left_on.push_back(id);
    add_local_volume_record(store_, edit_node(task.node_id), std::move(use));
  }

  // Returns the nodes that the scheduler could not check for earlier data, unless they have reported none
  // since. Only the service's first task has the warning, and it may have failed.
  std::set<std::string> find_missed_nodes(const std::string& volume, const ClusterTask& task) const {
    std::set<std::string> used, missed;
    bool has_warning = false;
    for (const std::string& id : store_.indexes.tasks_by_service(task.service_id)) {
      if (!was_never_accepted(*store_.task(id))) used.insert(store_.task(id)->node_id);
      has_warning |= !store_.task(id)->volume_warning.empty();
    }
    if (!reports_ || !has_warning) return missed;

    const std::set<std::string> with_data = reports_->nodes_with_data(volume);
    size_t unchecked_count = 0;
    for (const auto& [id, node] : store_.nodes) {
      if (used.contains(id)) continue;
      if ((with_data.contains(id) && satisfies_placement(task.spec, node)) ||
          (is_unchecked_node(*reports_, node, task) && ++unchecked_count <= kMaxUncheckedNodes))
        missed.insert(id);
    }
    return missed;
  }

  Node& edit_node(const std::string& node_id) {
    return changed_.try_emplace(node_id, *store_.node(node_id)).first->second;
  }

  const Store& store_;
  const std::optional<ReportedVolumes>& reports_;
  std::map<std::string, Node> changed_;
  std::optional<ClusterSettings> settings_;  // if changed
};

}  // namespace

std::optional<VolumeLocation> find_local_volume(const Store& store, const std::string& volume,
                                                const std::string& service_name) {
  const auto record = find_record(store, volume, service_name);
  if (!record) return std::nullopt;
  return location_of(store, *record);
}

const Node* find_rejoined_node(const Store& store, const Node& former) {
  if (former.down_cause == DownCause::kNone) return nullptr;
  for (const auto& [id, node] : store.nodes)
    if (node.down_cause == DownCause::kNone && display_name(node) == display_name(former)) return &node;
  return nullptr;
}

bool is_job_name(const Store& store, const std::string& service_name) {
  const auto& ids = store.indexes.services_by_name(service_name);
  return !ids.empty() && is_job(store.service(*ids.begin())->spec.mode);
}

bool keeps_own_volume(const Store& store, const Service& other, const std::string& volume,
                      const ClusterTask& task) {
  const Service* own = store.service(task.service_id);
  const auto only_reads = [&](const Mount& mount) { return mount.source == volume && mount.read_only; };
  const std::string stack = stack_of(other.spec.labels);
  if (std::ranges::none_of(other.spec.task.container.mounts, only_reads) &&
      (stack.empty() || !own || stack != stack_of(own->spec.labels)))
    return true;
  return std::ranges::none_of(store.nodes, [&](const auto& entry) {
    return satisfies_placement(task.spec, entry.second) && satisfies_placement(other.spec.task, entry.second);
  });
}

bool is_separate_volume(const Store& store, const VolumeLocation& location, const ClusterTask& task) {
  const auto& ids = store.indexes.services_by_name(location.service);
  return location.service != task.service_name && !ids.empty() && !is_job_name(store, location.service) &&
         location.node && !satisfies_placement(task.spec, *location.node) &&
         keeps_own_volume(store, *store.service(*ids.begin()), location.volume, task);
}

bool is_unchecked_node(const ReportedVolumes& reports, const Node& node, const ClusterTask& task) {
  return !reports.has_reported(node.meta.id) && satisfies_placement(task.spec, node);
}

bool was_never_accepted(const ClusterTask& task) {
  return task.status.state == TaskState::kAssigned && !should_run(task);
}

const ClusterTask* find_last_writer(const Store& store, const Service& service) {
  // A task that should run wins over a newer one, such as the failed step of a start-first update.
  const auto rank = [](const ClusterTask& task) {
    return std::tuple(should_run(task), should_run(task) && is_placed(task), task.meta.create_index);
  };
  const ClusterTask* last = nullptr;
  for (const auto& id : store.indexes.tasks_by_service(service.meta.id))
    if (const ClusterTask* task = store.task(id); has_run(*task) && (!last || rank(*task) > rank(*last)))
      last = task;
  return last;
}

// Whether the service went on with data that the node of this record already had.
static bool had_own_copy(const LocalVolumeUse& use, const Node& node) {
  return use.previous_hostname.empty() || std::ranges::count(use.left_on, node.meta.id) > 0;
}

std::vector<LeftData> find_left_data(const Store& store) {
  std::vector<LeftData> found;
  for (const auto& [id, node] : store.nodes)
    for (const LocalVolumeUse& use : node.local_volumes)
      for (const std::string& left : use.left_on) {
        const bool has_own_copy = had_own_copy(use, node);
        // A copy that another service uses matters only to a service that had to go on without its data.
        const bool is_used = store.indexes.nodes_by_local_volume(use.volume).contains(left);
        if (store.node(left) && !(is_used && has_own_copy))
          found.push_back({use.volume, use.service, left, id, has_own_copy});
      }
  return found;
}

std::string describe_missing_data(const Store& store, const Service& service) {
  if (service.spec.task.container.mounts.empty() ||
      volume_affinity(store, service.spec) == VolumeAffinity::kNone)
    return {};
  const ClusterTask* task = find_last_writer(store, service);
  if (!task || !should_run(*task)) return {};
  for (const std::string& volume : local_volume_names(store, *task)) {
    const auto record = find_record(store, volume, service.spec.name);
    if (!record || !record->node || record->use->service != service.spec.name) continue;
    const LocalVolumeUse& use = *record->use;
    // A machine has a new node ID after a restore or another join, and may then use the very same volume.
    if (had_own_copy(use, *record->node) || use.previous_hostname == display_name(*record->node)) continue;
    // A removed node is not in `left_on`. Only the first task that has started without it has a warning.
    const auto exists = [&store](const std::string& id) { return store.node(id) != nullptr; };
    if (std::ranges::any_of(use.left_on, exists) || !task->volume_warning.empty())
      return "it runs without the data of volume " + volume + ", which is on " + use.previous_hostname;
  }
  return {};
}

Command forget_left_data(const Store& store, const std::string& volume, const std::string& node_id,
                         WallTime now) {
  Command command;
  command.time = now;
  const auto is_forgotten = [&](const std::string& id) { return node_id.empty() || id == node_id; };
  for (const auto& id : store.indexes.nodes_by_local_volume(volume)) {
    Node node = *store.node(id);
    std::set<std::string> warnings;
    for (LocalVolumeUse& use : node.local_volumes) {
      if (use.volume != volume) continue;
      for (const std::string& left : use.left_on)
        if (left != id && is_forgotten(left)) {
          warnings.insert(describe_left_data(node_name(store, left), volume));
          warnings.insert(describe_other_copy(node_name(store, left), volume));
          warnings.insert(describe_unchecked_node(node_name(store, left), volume));
        }
      std::erase_if(use.left_on, is_forgotten);
    }
    if (warnings.empty()) continue;
    command.put(Kind::kNode, node, node.meta.version);

    for (const auto& task_id : store.indexes.tasks_by_node(id)) {
      ClusterTask task = *store.task(task_id);
      std::vector<std::string> parts;
      for (const std::string& part : split(task.volume_warning, ';')) parts.emplace_back(trim(part));
      if (!should_run(task) ||
          std::erase_if(parts, [&](const std::string& part) { return warnings.contains(part); }) == 0)
        continue;
      task.volume_warning = join(parts, "; ");
      command.put(Kind::kTask, task, task.meta.version);
    }
  }
  return command;
}

std::string describe_left_data(const std::string& hostname, const std::string& volume) {
  return "data left on " + hostname + ": " + describe_local_data(volume) +
         " is empty or outdated on this node";
}

std::string describe_other_copy(const std::string& hostname, const std::string& volume) {
  return "data left on " + hostname + ": this node uses its own copy of volume " + volume +
         ", without what was written there";
}

std::string describe_unchecked_node(const std::string& hostname, const std::string& volume) {
  return "could not check " + hostname + " for earlier data: this node starts with nothing in volume " +
         volume;
}

Command record_local_volumes(const Store& store, const std::set<std::string>& service_ids, WallTime now,
                             const std::optional<ReportedVolumes>& reports) {
  RecordWriter writer(store, reports);
  for (const auto& id : service_ids)
    if (const Service* service = store.service(id); service && !writer.is_full()) writer.update(*service);
  return writer.command(now);
}

std::vector<LocalVolumeUse>& records_of(Node& node, const std::string& data_name) {
  return is_bound_path(data_name) ? node.bind_mounts : node.local_volumes;
}

void add_local_volume_record(const Store& store, Node& node, LocalVolumeUse use) {
  std::vector<LocalVolumeUse>& uses = records_of(node, use.volume);  // in the order of their creation
  uses.push_back(std::move(use));
  const auto is_unused = [&store](const LocalVolumeUse& other) { return is_unused_record(store, other); };
  for (auto count = static_cast<size_t>(std::ranges::count_if(uses, is_unused)); count > kMaxUnusedRecords;
       --count)
    uses.erase(std::ranges::find_if(uses, is_unused));
}

void keep_local_volume_records(const Store& store, const Node& removed, Command& command) {
  if (removed.local_volumes.empty() && removed.bind_mounts.empty()) return;
  ClusterSettings settings = store.cluster;
  auto& lost = settings.lost_volumes;
  // Only the records of removed services expire, because a service waits for the node of its own.
  const auto is_unused = [&store](const LocalVolumeUse& use) { return is_unused_record(store, use); };
  for (auto count = static_cast<size_t>(std::ranges::count_if(lost, is_unused)); count > kMaxUnusedRecords;
       --count)
    lost.erase(std::ranges::find_if(lost, is_unused));
  for (const auto* uses : {&removed.local_volumes, &removed.bind_mounts})
    for (LocalVolumeUse use : *uses) {
      // An earlier removal may have left a record of the same data.
      std::erase_if(lost, [&use](const LocalVolumeUse& other) {
        return other.volume == use.volume && other.service == use.service;
      });
      use.hostname = display_name(removed);
      lost.push_back(std::move(use));
    }
  command.put(Kind::kCluster, std::move(settings), store.cluster.meta.version);
}

}  // namespace panal
