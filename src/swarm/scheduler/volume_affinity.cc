#include "swarm/scheduler/volume_affinity.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <tuple>

#include "base/text.h"
#include "swarm/scheduler/node_preferences.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/scheduler/shared_volumes.h"
#include "swarm/scheduler/task_counts.h"

namespace panal {

// In a small swarm, a node reports a change of its volumes within this time.
static constexpr Duration kVolumeReportDelay = 1500ms;
// A node reports to a new leader as soon as it has connected.
static constexpr Duration kFirstVolumeReportTimeout = 5s;
// For one volume. `doctor` lists all of them.
static constexpr size_t kMaxCopiesInWarning = 3;

static bool was_assigned_with_volume(const Store& store, const ClusterTask* task, const std::string& volume) {
  return task && !task->node_id.empty() && task->status.state >= TaskState::kAssigned &&
         !was_never_accepted(*task) && std::ranges::count(local_volume_names(store, *task), volume) > 0;
}

static bool is_mounted_by_service(const Store& store, const Node& node, const std::string& volume) {
  return std::ranges::any_of(store.indexes.tasks_by_node(node.meta.id), [&](const std::string& id) {
    const ClusterTask* other = store.task(id);
    return store.service(other->service_id) && was_assigned_with_volume(store, other, volume);
  });
}

// Whether the data that a node reports is another service's, as in is_separate_volume(). That service has no
// record if it has several replicas, or has not become healthy yet.
static bool is_separate_data(const Store& store, const Node& node, const std::string& volume,
                             const ClusterTask& task) {
  if (store.indexes.nodes_by_local_volume(volume).contains(node.meta.id)) return true;
  if (satisfies_placement(task.spec, node)) return false;
  return std::ranges::any_of(store.indexes.tasks_by_node(node.meta.id), [&](const std::string& id) {
    const ClusterTask* other = store.task(id);
    const Service* service = store.service(other->service_id);
    return service && was_assigned_with_volume(store, other, volume) &&
           keeps_own_volume(store, *service, volume, task);
  });
}

// Whether another service uses the node's copy, or is about to because the task's constraints leave it to
// that service.
static bool is_copy_of_other_service(const Store& store, const Node& node, const std::string& volume,
                                     const ClusterTask& task) {
  const auto could_use = [&](const auto& entry) {
    const TaskSpec& spec = entry.second.spec.task;
    return entry.first != task.service_id &&
           std::ranges::count(spec.container.mounts, volume, &Mount::source) > 0 &&
           satisfies_placement(spec, node);
  };
  return is_mounted_by_service(store, node, volume) ||
         (!satisfies_placement(task.spec, node) && std::ranges::any_of(store.services, could_use));
}

static const ClusterTask* find_last_writer_by_name(const Store& store, const std::string& service_name) {
  const auto& ids = store.indexes.services_by_name(service_name);
  return ids.empty() ? nullptr : find_last_writer(store, *store.service(*ids.begin()));
}

// Returns where another single replica is starting with the volume. It has no record until it is healthy.
static std::optional<VolumeLocation> find_starting_sharer(const Draft& draft, const ClusterTask& task,
                                                          const std::string& volume) {
  if (keeps_failing(task)) return std::nullopt;
  for (const Service* other : find_volume_sharers(draft.base, volume, task.service_name)) {
    if (volume_affinity(draft.base, other->spec) == VolumeAffinity::kNone) continue;
    if (const Node* node = find_active_node(draft, *other))
      return VolumeLocation{volume, display_name(*node), other->spec.name, node};
  }
  return std::nullopt;
}

// Returns where the task's own service, or else another one, has the volume's data.
static std::optional<VolumeLocation> locate_volume(const Draft& draft, const ClusterTask& task,
                                                   const std::string& volume) {
  const Store& store = draft.base;
  auto location = find_local_volume(store, volume, task.service_name);
  if (!location && !is_bound_path(volume)) location = find_starting_sharer(draft, task, volume);
  if (!location || is_separate_volume(store, *location, task)) return std::nullopt;
  if (const Node* rejoined = location->node ? find_rejoined_node(store, *location->node) : nullptr) {
    location->node = rejoined;
    location->has_rejoined = true;
  }
  location->is_borrowed =
      location->service != task.service_name && !store.indexes.services_by_name(location->service).empty();
  return location;
}

LocalVolumePlacement::LocalVolumePlacement(const Draft& draft, const ClusterTask& task, Filter failed_filter)
    : draft_(draft), task_(task), failed_filter_(std::move(failed_filter)) {
  const Service* service = task.spec.container.mounts.empty() ? nullptr : draft.service(task.service_id);
  if (service) affinity_ = volume_affinity(draft.base, service->spec);
  if (!service || affinity_ == VolumeAffinity::kNone) return;
  std::vector<std::string> unrecorded;
  std::set<std::string> first_uses;
  for (const std::string& volume : local_volume_names(draft.base, task)) {
    // The files that a failed task has left must not tie the service to a node where it cannot start.
    const auto has_mounted = [&](const std::string& id) {
      return was_assigned_with_volume(draft.base, draft.task(id), volume);
    };
    auto location = locate_volume(draft, task, volume);
    // The task history may be incomplete, so the age of the record counts, too.
    const bool has_own_record = location && location->service == service->spec.name &&
                                location->record_index >= service->meta.create_index;
    const bool is_first_use = draft.reported_volumes && !has_own_record && task.failures == 0 &&
                              std::ranges::none_of(draft.tasks_of(task.service_id), has_mounted);
    if (is_first_use) first_uses.insert(volume);
    if (!location) {
      if (is_first_use) unrecorded.push_back(volume);
    } else if (is_reported_empty(*location) && !nodes_with_foreign_data(volume).empty()) {
      unrecorded.push_back(volume);
      empty_locations_.push_back(std::move(*location));
      needs_reports_ = true;  // The last writes on the recorded node may not have been reported yet.
    } else {
      needs_reports_ |= is_first_use && location->node &&
                        !draft.reported_volumes->nodes_with_data(volume).contains(location->node->meta.id);
      location->is_own = is_own_data(*location, *service);
      location->service = service->spec.name;
      locations_.push_back(std::move(*location));
    }
  }
  add_bind_mount_locations(*service);
  std::ranges::stable_partition(locations_, &VolumeLocation::is_own);
  if (!unrecorded.empty()) add_found_locations(std::move(unrecorded), service->spec.name);
  for (size_t i = 0; i < locations_.size(); ++i) {
    VolumeLocation& location = locations_[i];
    for (const VolumeLocation& empty : empty_locations_)
      if (empty.volume == location.volume) location.left_on = empty.left_on;
    if (first_uses.contains(location.volume))
      add_other_copies(location, i + found_count_ >= locations_.size());
  }
}

void LocalVolumePlacement::add_bind_mount_locations(const Service& service) {
  for (const std::string& path : bound_data_paths(draft_.base, task_))
    if (auto location = locate_volume(draft_, task_, path)) {
      location->is_own = is_own_data(*location, service);
      locations_.push_back(std::move(*location));
    }
}

// Whether the task's constraints exclude the location, and allow only nodes that have data of that name.
static bool is_pinned_to_other_data(const Store& store, const ClusterTask& task,
                                    const VolumeLocation& location, const std::set<std::string>& holders) {
  if (holders.size() < 2 || satisfies_constraints(task.spec, *location.node)) return false;
  return std::ranges::all_of(store.nodes, [&](const auto& entry) {
    return holders.contains(entry.first) || !satisfies_constraints(task.spec, entry.second);
  });
}

// A job works on the data of other services. The data of an earlier service with the same name counts while
// its node reports it, because the record also outlives the volume, unless a user has pinned the new service
// to other data.
bool LocalVolumePlacement::is_own_data(const VolumeLocation& location, const Service& service) const {
  if (is_job(service.spec.mode) || location.service != service.spec.name || location.record_index == 0)
    return false;
  if (location.record_index >= service.meta.create_index) return true;
  if (!location.node || !draft_.reported_volumes) return false;
  const std::set<std::string>& holders = draft_.reported_volumes->nodes_with_data(location.volume);
  return holders.contains(location.node->meta.id) &&
         !is_pinned_to_other_data(draft_.base, task_, location, holders);
}

// Whether the recorded node is known to have no data. A report may lag behind a task that still runs there.
bool LocalVolumePlacement::is_reported_empty(const VolumeLocation& location) const {
  const auto& reports = draft_.reported_volumes;
  if (!reports || !location.node || location.node->state != NodeState::kReady) return false;
  if (is_bound_path(location.volume)) return false;  // Nodes report only their volumes.
  const std::string& id = location.node->meta.id;
  if (!reports->has_reported(id) || reports->nodes_with_data(location.volume).contains(id)) return false;
  const ClusterTask* writer = find_last_writer_by_name(draft_.base, location.service);
  return !writer || is_terminal(writer->status.state);
}

// Returns the nodes that report data which is neither the service's own nor in a separate volume.
std::vector<const Node*> LocalVolumePlacement::nodes_with_foreign_data(const std::string& volume) const {
  std::set<std::string> ids = draft_.reported_volumes->nodes_with_data(volume);
  for (const std::string& id : draft_.tasks_of(task_.service_id))
    if (const ClusterTask* own = draft_.task(id); was_assigned_with_volume(draft_.base, own, volume))
      ids.erase(own->node_id);
  std::vector<const Node*> nodes;
  for (const std::string& id : ids)
    if (const Node* node = draft_.node(id); node && !is_separate_data(draft_.base, *node, volume, task_))
      nodes.push_back(node);
  return nodes;
}

void LocalVolumePlacement::add_other_copies(const VolumeLocation& location, bool is_found) {
  // The record of a removed node cannot list copies, and the task has a warning about that node anyway.
  if (!location.node || location.has_rejoined) return;
  // Without a record, a copy that another service mounts may be the one that preceded both services.
  const auto is_unrelated = [&](const Node& node) {
    return (!is_found || !satisfies_placement(task_.spec, node)) &&
           is_copy_of_other_service(draft_.base, node, location.volume, task_);
  };
  for (const Node* node : nodes_with_foreign_data(location.volume))
    if (node->meta.id != location.node->meta.id && std::ranges::count(location.left_on, node->meta.id) == 0 &&
        !is_unrelated(*node))
      other_copies_[location.volume].push_back(node);
}

std::vector<VolumeLocation> LocalVolumePlacement::unrecorded_locations() const {
  std::vector<VolumeLocation> result;
  for (size_t i = 0; i < locations_.size(); ++i) {
    const auto copies = other_copies_.find(locations_[i].volume);
    if (copies == other_copies_.end() && i + found_count_ < locations_.size()) continue;
    result.push_back(locations_[i]);
    // Data that the task cannot reach keeps its age, so that it does not become the service's own.
    if (is_eligible(locations_[i])) result.back().record_index = draft_.base.index;
    if (copies == other_copies_.end()) continue;
    for (const Node* node : copies->second) result.back().left_on.push_back(node->meta.id);
  }
  return result;
}

// Attributes each volume to the best node that has it. An eligible node comes first, then one with recorded
// volumes of the task, then the one with the most volumes, then one whose copy no other service can have
// created, and then the least loaded.
void LocalVolumePlacement::add_found_locations(std::vector<std::string> volumes,
                                               const std::string& service_name) {
  std::map<std::string, std::vector<std::string>> volumes_by_node;
  for (const std::string& volume : volumes)
    for (const Node* node : nodes_with_foreign_data(volume)) volumes_by_node[node->meta.id].push_back(volume);

  std::set<std::tuple<bool, bool, size_t, bool, size_t, std::string>> ranking;
  for (const auto& [id, names] : volumes_by_node) {
    const Node* node = draft_.node(id);
    const bool has_records = std::ranges::count(locations_, node, &VolumeLocation::node) > 0;
    const bool is_rejected = failed_filter_(*node).has_value();
    // The message of a waiting task must not change with the load.
    const size_t load = is_rejected ? 0 : draft_.inventory.task_count_on(id);
    const auto is_mounted = [&](const std::string& name) {
      return is_mounted_by_service(draft_.base, *node, name);
    };
    const bool is_shared = !is_rejected && std::ranges::any_of(names, is_mounted);
    ranking.emplace(is_rejected, !has_records, volumes.size() - names.size(), is_shared, load, id);
  }

  for (const auto& [is_rejected, lacks_records, missing_count, is_shared, load, id] : ranking)
    for (const std::string& volume : volumes_by_node[id]) {
      if (std::erase(volumes, volume) == 0) continue;
      const Node* node = draft_.node(id);
      locations_.push_back({volume, display_name(*node), service_name, node});
      ++found_count_;
      needs_reports_ |= is_rejected;
    }
  needs_reports_ |= !volumes.empty();
  unlocated_volumes_ = std::move(volumes);
}

Duration LocalVolumePlacement::report_timeout() const {
  if (!needs_reports_ || draft_.base.nodes.size() == 1) return {};
  const auto is_expected = [this](const auto& entry) {
    return entry.second.state != NodeState::kDown && !draft_.reported_volumes->has_reported(entry.first);
  };
  return std::ranges::any_of(draft_.base.nodes, is_expected) ? kFirstVolumeReportTimeout : kVolumeReportDelay;
}

// A node that has joined again shares only its hostname with the former one, and may have been reinstalled. A
// task whose bind mount is missing fails to start, so a path needs no report.
bool LocalVolumePlacement::may_have_lost_data(const VolumeLocation& location) const {
  if (!location.has_rejoined) return false;
  if (affinity_ != VolumeAffinity::kDefault) return affinity_ == VolumeAffinity::kRequired;
  const auto& reports = draft_.reported_volumes;
  return location.is_own && reports && !is_bound_path(location.volume) &&
         !reports->nodes_with_data(location.volume).contains(location.node->meta.id);
}

bool LocalVolumePlacement::is_eligible(const VolumeLocation& location) const {
  return location.node && !may_have_lost_data(location) && !failed_filter_(*location.node);
}

const Node* LocalVolumePlacement::preferred_node() const {
  for (const VolumeLocation& location : locations_)
    if (is_eligible(location)) return location.node;
  return nullptr;
}

// Whether the node is down for only a few minutes, and will then accept the task.
bool LocalVolumePlacement::is_returning(const Node& node) const {
  // After a swarm restore, a node is unknown until it connects or times out.
  const bool is_expected =
      node.state == NodeState::kUnknown ||
      (node.state == NodeState::kDown && (node.is_in_boot_grace || is_node_serving(node)));
  return is_expected && node.spec.availability == Availability::kActive &&
         satisfies_placement(task_.spec, node);
}

// Whether the node lacks only resources, ports or devices, and a task that holds some is about to stop.
bool LocalVolumePlacement::is_about_to_have_room(const Node& node) const {
  const std::optional<SchedulingFilter> filter = failed_filter_(node);
  // Only the filters from kResources on depend on the node's other tasks, so stopping one cannot satisfy an
  // earlier filter. nullopt, which means that the node passes every filter, also compares as less.
  if (filter < SchedulingFilter::kResources) return false;
  return std::ranges::any_of(draft_.base.indexes.tasks_by_node(node.meta.id), [&](const std::string& id) {
    const ClusterTask* other = draft_.task(id);
    if (!other || !is_placed(*other) || !reserves_resources(*other)) return false;
    if (filter == SchedulingFilter::kDevicesInUse && other->devices.empty()) return false;
    // A task is expected to stop if it belongs to the same service, is told to stop, or has lost its service.
    return other->service_id == task_.service_id || !should_run(*other) || !draft_.service(other->service_id);
  });
}

bool LocalVolumePlacement::is_binding(const VolumeLocation& location) const {
  if (affinity_ != VolumeAffinity::kDefault) return affinity_ == VolumeAffinity::kRequired;
  if (location.is_own) return true;
  // Only the name connects other data to the task. It counts while it exists on a node that the task may use.
  if (!location.node || location.node->down_cause != DownCause::kNone ||
      !satisfies_constraints(task_.spec, *location.node) || is_reported_empty(location))
    return false;
  // Two services that do not fit on one node would wait for each other forever.
  return !location.is_borrowed || !is_schedulable(*location.node);
}

// With kRequired, the task waits until all its volumes are on one eligible node. Otherwise, the first
// location decides that is eligible, binding, or about to accept the task.
const VolumeLocation* LocalVolumePlacement::awaited_location() const {
  for (const VolumeLocation& location : locations_) {
    if (affinity_ == VolumeAffinity::kRequired) {
      if (!is_eligible(location) || location.node != locations_.front().node) return &location;
    } else if (is_eligible(location)) {
      return nullptr;
    } else if (is_binding(location) ||
               (location.node && (is_returning(*location.node) || is_about_to_have_room(*location.node)))) {
      return &location;
    }
  }
  return nullptr;
}

bool LocalVolumePlacement::waits_for(const ClusterTask& old) const {
  const VolumeLocation* location = awaited_location();
  if (!location || !location->node || location->node->meta.id != old.node_id) return false;
  // Stopping a task that holds no device cannot free one.
  if (failed_filter_(*location->node) == SchedulingFilter::kDevicesInUse && old.devices.empty()) return false;
  return is_about_to_have_room(*location->node);
}

Wait LocalVolumePlacement::explain_wait(const VolumeLocation& location) const {
  Wait wait{WaitReason::kVolume};
  std::string obstacle;
  if (!location.node) {
    obstacle = "was removed from the swarm";
  } else if (location.has_rejoined && affinity_ == VolumeAffinity::kRequired) {
    obstacle = "joined the swarm again as a new node: if it kept its volumes, set the affinity to preferred";
  } else if (may_have_lost_data(location)) {
    obstacle = "joined the swarm again as a new node, and does not report that data";
  } else if (const auto filter = failed_filter_(*location.node)) {
    obstacle = singular(describe_failure(draft_, *filter, task_, *location.node));
    if (*filter == SchedulingFilter::kDevicesInUse) wait.reason = WaitReason::kDevice;
  } else {
    // An eligible location is awaited only if the task's first volume is on another node.
    obstacle = "does not have " + describe_local_data(locations_.front().volume);
  }
  wait.message = fmt::format("waiting for {}, which has {} but {}", location.hostname,
                             describe_local_data(location.volume), obstacle);
  if (affinity_ == VolumeAffinity::kRequired)
    wait.message += fmt::format(" ({}=required)", kVolumeAffinityLabel);
  else if (is_binding(location))
    wait.message +=
        fmt::format(" (to start without the data, set the label {}=preferred)", kVolumeAffinityLabel);
  return wait;
}

// Each node and volume has a part of its own, so that forget_left_data() can remove it.
std::string LocalVolumePlacement::unreported_nodes_warning(const Node& chosen) const {
  if (unlocated_volumes_.empty()) return {};
  std::vector<std::string> parts;
  size_t node_count = 0;
  for (const auto& [id, node] : draft_.base.nodes) {
    if (id == chosen.meta.id || !is_unchecked_node(*draft_.reported_volumes, node, task_)) continue;
    for (const std::string& volume : unlocated_volumes_)
      parts.push_back(describe_unchecked_node(display_name(node), volume));
    if (++node_count == kMaxCopiesInWarning) break;
  }
  return join(parts, "; ");
}

std::string LocalVolumePlacement::warning_on(const Node& node) const {
  std::vector<std::string> warnings;
  for (const VolumeLocation& location : locations_) {
    const auto entry = other_copies_.find(location.volume);
    const auto copies = entry == other_copies_.end() ? std::vector<const Node*>{} : entry->second;
    const bool has_copy = location.node == &node || std::ranges::count(copies, &node) > 0 ||
                          std::ranges::count(location.left_on, node.meta.id) > 0;
    const auto describe = has_copy ? describe_other_copy : describe_left_data;
    for (const Node* copy : std::span(copies).first(std::min(copies.size(), kMaxCopiesInWarning)))
      if (copy != &node) warnings.push_back(describe(display_name(*copy), location.volume));
    if (location.node != &node)
      warnings.push_back(describe(location.hostname, location.volume));
    else if (location.has_rejoined)
      warnings.push_back(fmt::format("{} joined the swarm again: {} is empty if the machine was reinstalled",
                                     location.hostname, describe_local_data(location.volume)));
  }
  if (std::string text = unreported_nodes_warning(node); !text.empty()) warnings.push_back(std::move(text));
  return join(warnings, "; ");
}

bool waits_for_volume_reports(Draft& draft, const ClusterTask& task, const LocalVolumePlacement& volumes) {
  const Duration timeout = volumes.report_timeout();
  if (timeout == Duration{} || draft.has_elapsed(task.service_id, task.meta.created, timeout)) return false;
  WaitCondition& condition = draft.wait_condition(task.service_id);
  condition.needs_node = true;
  condition.needs_resources |= reserves_resources(task);
  return true;
}

// This may overwrite the allocator's change of a new node, which it repeats after any write to the node.
void FoundVolumeRecorder::record(Draft& draft, const LocalVolumePlacement& volumes) {
  const Store& store = draft.base;
  for (const VolumeLocation& empty : volumes.empty_locations()) {
    if (empty.has_rejoined) continue;
    // The other services that shared the volume follow the new record, unless they have run there.
    Node& owner = edit_node(*empty.node);
    std::erase_if(owner.local_volumes, [&](const LocalVolumeUse& use) {
      return use.volume == empty.volume &&
             (use.service == empty.service || !find_last_writer_by_name(store, use.service));
    });
    draft.put(owner);
  }
  for (const VolumeLocation& found : volumes.unrecorded_locations()) {
    Node& owner = edit_node(*found.node);
    std::erase_if(owner.local_volumes, [&](const LocalVolumeUse& use) {
      return use.volume == found.volume &&
             (use.service == found.service || store.indexes.services_by_name(use.service).empty());
    });
    add_local_volume_record(store, owner,
                            {.volume = found.volume,
                             .service = found.service,
                             .index = found.record_index,
                             .left_on = found.left_on});
    draft.put(owner);
  }
}

Node& FoundVolumeRecorder::edit_node(const Node& node) {
  return written_nodes_.try_emplace(node.meta.id, node).first->second;
}

}  // namespace panal
