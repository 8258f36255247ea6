#include "swarm/scheduler/volume_affinity.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>

#include "base/text.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/spec/task_template.h"

namespace panal {

// In a small swarm, a node reports a change of its volumes within this time.
static constexpr Duration kVolumeReportDelay = 1500ms;
// A node reports to a new leader as soon as it has connected.
static constexpr Duration kFirstVolumeReportTimeout = 5s;

// Whether the location is that of another service's volume with the same name, on a node that the task must
// not use. The members of a database cluster are often pinned to one node each in this way.
static bool is_separate_volume(const Store& store, const VolumeLocation& location, const ClusterTask& task) {
  return location.service != task.service_name && !store.indexes.services_by_name(location.service).empty() &&
         location.node && !satisfies_placement(task.spec, *location.node);
}

static bool was_assigned_with_volume(const Store& store, const ClusterTask* task, const std::string& volume) {
  return task && !task->node_id.empty() && task->status.state >= TaskState::kAssigned &&
         std::ranges::count(local_volume_names(store, *task), volume) > 0;
}

// Whether the data that a node reports is another service's, as in is_separate_volume(). That service has no
// record if it has several replicas, or has not become healthy yet.
static bool is_separate_data(const Store& store, const Node& node, const std::string& volume,
                             const ClusterTask& task) {
  if (store.indexes.nodes_by_local_volume(volume).contains(node.meta.id)) return true;
  const auto is_user = [&](const std::string& id) {
    const ClusterTask* other = store.task(id);
    return store.service(other->service_id) && was_assigned_with_volume(store, other, volume);
  };
  return !satisfies_placement(task.spec, node) &&
         std::ranges::any_of(store.indexes.tasks_by_node(node.meta.id), is_user);
}

// Whether the task may keep data in the mount. The excluded directories have sockets, devices and settings.
static bool is_writable_bind_mount(const Mount& mount) {
  static constexpr std::string_view kSystemPaths[] = {"/dev/", "/etc/", "/proc/",
                                                      "/run/", "/sys/", "/var/run/"};
  const auto contains_source = [&](std::string_view path) { return (mount.source + "/").starts_with(path); };
  return mount.type == "bind" && !mount.read_only && std::ranges::none_of(kSystemPaths, contains_source);
}

// Returns where an earlier task of the service could write to one of this task's bind mounts.
static std::optional<VolumeLocation> find_bind_mount_data(const Store& store, const Service& service,
                                                          const ClusterTask& task) {
  for (const Mount& mount : task.spec.container.mounts) {
    const ClusterTask* last = is_writable_bind_mount(mount) ? find_last_writer(store, service) : nullptr;
    const Node* node = last ? store.node(last->node_id) : nullptr;
    if (node && std::ranges::count(last->spec.container.mounts, mount.source, &Mount::source) > 0)
      return VolumeLocation{mount.source, display_name(*node), service.spec.name, node};
  }
  return std::nullopt;
}

LocalVolumePlacement::LocalVolumePlacement(const Draft& draft, const ClusterTask& task, Filter failed_filter)
    : draft_(draft), task_(task), failed_filter_(std::move(failed_filter)) {
  const Service* service = task.spec.container.mounts.empty() ? nullptr : draft.service(task.service_id);
  if (service) affinity_ = volume_affinity(draft.base, service->spec);
  if (!service || affinity_ == VolumeAffinity::kNone) return;
  std::vector<std::string> unrecorded;
  for (const std::string& volume : local_volume_names(draft.base, task)) {
    // The files that a failed task has left must not tie the service to a node where it cannot start.
    const auto has_mounted = [&](const std::string& id) {
      return was_assigned_with_volume(draft.base, draft.task(id), volume);
    };
    auto location = find_local_volume(draft.base, volume, service->spec.name);
    if (location && !is_separate_volume(draft.base, *location, task))
      locations_.push_back(std::move(*location));
    else if (draft.reported_volumes && std::ranges::none_of(draft.tasks_of(task.service_id), has_mounted))
      unrecorded.push_back(volume);
  }
  if (!unrecorded.empty()) add_found_locations(std::move(unrecorded), service->spec.name);
  // The directory may be on shared storage, so its node is only preferred, and leaving it causes no warning.
  if (auto location = locations_.empty() ? find_bind_mount_data(draft.base, *service, task) : std::nullopt) {
    locations_.push_back(std::move(*location));
    affinity_ = VolumeAffinity::kPreferred;
    follows_bind_mount_ = true;
  }
}

// Attributes each volume to the best node that has it. An eligible node comes first, then one with recorded
// volumes of the task, then the one with the most volumes, and then the least loaded.
void LocalVolumePlacement::add_found_locations(std::vector<std::string> volumes,
                                               const std::string& service_name) {
  std::map<std::string, std::vector<std::string>> volumes_by_node;
  for (const std::string& volume : volumes)
    for (const std::string& id : draft_.reported_volumes->nodes_with_data(volume))
      if (const Node* node = draft_.node(id); node && !is_separate_data(draft_.base, *node, volume, task_))
        volumes_by_node[id].push_back(volume);

  std::set<std::tuple<bool, bool, size_t, size_t, std::string>> ranking;
  for (const auto& [id, names] : volumes_by_node) {
    const Node* node = draft_.node(id);
    const bool has_records = std::ranges::count(locations_, node, &VolumeLocation::node) > 0;
    const bool is_rejected = failed_filter_(*node).has_value();
    // The message of a waiting task must not change with the load.
    const size_t load = is_rejected ? 0 : draft_.inventory.task_count_on(id);
    ranking.emplace(is_rejected, !has_records, volumes.size() - names.size(), load, id);
  }

  for (const auto& [is_rejected, lacks_records, missing_count, load, id] : ranking)
    for (const std::string& volume : volumes_by_node[id]) {
      if (std::erase(volumes, volume) == 0) continue;
      const Node* node = draft_.node(id);
      locations_.push_back({volume, display_name(*node), service_name, node});
      ++found_count_;
      needs_reports_ |= is_rejected;
    }
  needs_reports_ |= !volumes.empty();
}

Duration LocalVolumePlacement::report_timeout() const {
  if (!needs_reports_ || draft_.base.nodes.size() == 1) return {};
  const auto is_expected = [this](const auto& entry) {
    return entry.second.state != NodeState::kDown && !draft_.reported_volumes->has_reported(entry.first) &&
           !is_older(entry.second, kRelease13);
  };
  return std::ranges::any_of(draft_.base.nodes, is_expected) ? kFirstVolumeReportTimeout : kVolumeReportDelay;
}

bool LocalVolumePlacement::is_eligible(const VolumeLocation& location) const {
  // A node that has joined again shares only its hostname with the removed one, so it may lack the data.
  if (location.has_rejoined && affinity_ == VolumeAffinity::kRequired) return false;
  return location.node && !failed_filter_(*location.node);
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

// With kRequired, the task waits until all its volumes are on one eligible node. With kPreferred, it waits
// only for a node that will soon accept it.
const VolumeLocation* LocalVolumePlacement::awaited_location() const {
  for (const VolumeLocation& location : locations_) {
    if (affinity_ == VolumeAffinity::kRequired) {
      if (!is_eligible(location) || location.node != locations_.front().node) return &location;
    } else if (is_eligible(location)) {
      return nullptr;
    } else if (location.node && (is_returning(*location.node) || is_about_to_have_room(*location.node))) {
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
  } else if (const auto filter = failed_filter_(*location.node)) {
    obstacle = singular(describe_failure(draft_, *filter, task_, *location.node));
    if (*filter == SchedulingFilter::kDevicesInUse) wait.reason = WaitReason::kDevice;
  } else {
    // An eligible location is awaited only if the task's first volume is on another node.
    obstacle = "does not have volume " + locations_.front().volume;
  }
  wait.message =
      fmt::format("waiting for {}, which has volume {} but {}", location.hostname, location.volume, obstacle);
  if (affinity_ == VolumeAffinity::kRequired)
    wait.message += fmt::format(" ({}=required)", kVolumeAffinityLabel);
  return wait;
}

std::string LocalVolumePlacement::warning_on(const Node& node) const {
  if (follows_bind_mount_) return {};
  std::vector<std::string> warnings;
  for (const VolumeLocation& location : locations_) {
    if (location.node != &node)
      warnings.push_back(describe_left_data(location.hostname, location.volume));
    else if (location.has_rejoined)
      warnings.push_back(
          fmt::format("{} joined the swarm again: volume {} is empty if the machine was reinstalled",
                      location.hostname, location.volume));
  }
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
  for (const VolumeLocation& found : volumes.found_locations()) {
    Node& owner = written_nodes_.try_emplace(found.node->meta.id, *found.node).first->second;
    add_local_volume_record(draft.base, owner, {found.volume, found.service, draft.base.index});
    draft.put(owner);
  }
}

// Whether more than one node could run the task.
static bool has_several_nodes(const Store& store, const TaskSpec& spec) {
  size_t count = 0;
  return std::ranges::any_of(
      store.nodes, [&](const auto& entry) { return satisfies_placement(spec, entry.second) && ++count > 1; });
}

std::string local_volume_warning(const Store& store, const ServiceSpec& spec) {
  if (volume_affinity(store, spec) != VolumeAffinity::kPreferred) return {};
  const auto volumes = local_volume_names(store, make_sample_task(spec));
  if (volumes.empty() || !has_several_nodes(store, spec.task)) return {};
  return fmt::format(
      "service {} keeps {} {} on one node, and starts without the data elsewhere if that node is drained or "
      "fails: use the volume driver panal to move the data, or the service label {}=required to wait for the "
      "node",
      spec.name, volumes.size() == 1 ? "volume" : "volumes", join(volumes, ", "), kVolumeAffinityLabel);
}

}  // namespace panal
