#include "swarm/scheduler/volume_warnings.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "model/stack.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/scheduler/shared_volumes.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/task_template.h"

namespace panal {
namespace {

using Specs = std::vector<const ServiceSpec*>;

bool has_several_nodes(const Store& store, const TaskSpec& spec) {
  size_t count = 0;
  return std::ranges::any_of(
      store.nodes, [&](const auto& entry) { return satisfies_placement(spec, entry.second) && ++count > 1; });
}

bool may_leave_data(const Store& store, const ServiceSpec& spec) {
  const VolumeAffinity affinity = volume_affinity(store, spec);
  return !is_job(spec.mode) &&
         (affinity == VolumeAffinity::kDefault || affinity == VolumeAffinity::kPreferred) &&
         has_several_nodes(store, spec.task);
}

// Returns the nodes on which a service with one task may use the volume: the one with its data, if it can
// stay there.
std::set<const Node*> find_possible_nodes(const Store& store, const ServiceSpec& spec,
                                          const std::string& volume) {
  const auto location = find_local_volume(store, volume, spec.name);
  if (location && location->service == spec.name && location->node) {
    const Node& node = *location->node;
    const bool can_stay =
        node.spec.availability != Availability::kDrain && satisfies_placement(spec.task, node);
    if (can_stay || volume_affinity(store, spec) != VolumeAffinity::kPreferred) return {&node};
  }
  std::set<const Node*> nodes;
  for (const auto& [id, node] : store.nodes)
    if (satisfies_placement(spec.task, node)) nodes.insert(&node);
  return nodes;
}

// Returns why the services would not all use one copy of the volume, or an empty string.
std::string explain_split(const Store& store, const Specs& specs, const std::string& volume) {
  if (specs.size() < 2) return {};
  std::set<const Node*> common;
  std::vector<std::string> names;  // of the services that have narrowed `common`
  for (const ServiceSpec* spec : specs) {
    if (volume_affinity(store, *spec) == VolumeAffinity::kNone && has_several_nodes(store, spec->task))
      return fmt::format("service {} shares it with other services, but runs on several nodes", spec->name);
    const std::set<const Node*> nodes = find_possible_nodes(store, *spec, volume);
    if (nodes.empty()) continue;
    if (names.empty()) common = nodes;
    if (std::erase_if(common, [&](const Node* node) { return !nodes.contains(node); }) == 0 && !names.empty())
      continue;
    if (common.empty())
      return fmt::format("service {} cannot join {}, because of their placement or the data that they have",
                         spec->name, join(names, ", "));
    names.push_back(spec->name);
  }
  return {};
}

// Whether a deployment of the stack also writes `other`, and that service is older.
bool is_senior_in_stack(const Service& other, const ServiceSpec& spec, const Service* stored) {
  const std::string stack = stack_of(spec.labels);
  return !stack.empty() && stack == stack_of(other.spec.labels) &&
         (!stored || std::tie(other.meta.create_index, other.spec.name) <
                         std::tie(stored->meta.create_index, spec.name));
}

std::string describe_kept_volumes(const Store& store, const ServiceSpec& spec,
                                  const std::vector<std::string>& volumes) {
  const char* behavior = volume_affinity(store, spec) == VolumeAffinity::kPreferred
                             ? "and starts without the data elsewhere if that node is drained or fails"
                             : "and waits while that node is down or drained";
  return fmt::format("service {} keeps {} {} on one node, {}: use the volume driver panal to move the data",
                     spec.name, volumes.size() == 1 ? "volume" : "volumes", join(volumes, ", "), behavior);
}

// A name with the slot's number suggests that each replica has data of its own.
void add_slot_volume_warnings(const Store& store, const ServiceSpec& spec,
                              std::vector<std::string>& warnings) {
  if (spec.mode != ServiceMode::kReplicated || volume_affinity(store, spec) != VolumeAffinity::kNone) return;
  for (const Mount& mount : spec.task.container.mounts)
    if (is_local_volume_mount(mount) && mount.source.contains(".Task.Slot") &&
        has_several_nodes(store, spec.task))
      warnings.push_back(fmt::format(
          "the replicas of service {} do not follow their volumes {} to a node, so an update or a reboot can "
          "start one without its data: use one service for each replica",
          spec.name, mount.source));
}

}  // namespace

std::vector<std::string> local_volume_warnings(const Store& store, const ServiceSpec& spec) {
  if (!cares_about_volumes(store, spec)) return {};
  const auto& ids = store.indexes.services_by_name(spec.name);
  const Service* stored = ids.empty() ? nullptr : store.service(*ids.begin());

  std::vector<std::string> warnings, kept;
  for (const std::string& volume : local_volume_names(store, make_sample_task(spec))) {
    Specs before, after;
    bool has_senior = false, is_described = false;
    for (const Service* other : find_volume_sharers(store, volume, spec.name)) {
      before.push_back(&other->spec);
      if (!is_senior_in_stack(*other, spec, stored)) continue;
      has_senior = true;
      is_described = is_described || may_leave_data(store, other->spec);
    }
    if (!is_described) kept.push_back(volume);

    after = before;
    after.push_back(&spec);
    if (stored && std::ranges::count(stored->spec.task.container.mounts, volume, &Mount::source) > 0 &&
        cares_about_volumes(store, stored->spec))
      before.push_back(&stored->spec);
    const std::string reason = explain_split(store, after, volume);
    if (reason.empty() || (has_senior && !explain_split(store, before, volume).empty())) continue;
    warnings.push_back(
        fmt::format("the data of volume {} will be split, as each node has its own copy: {}; constrain them "
                    "to one node, use "
                    "a network file system, or set the service label {}=none if the copies may differ",
                    volume, reason, kVolumeAffinityLabel));
  }
  if (!kept.empty() && may_leave_data(store, spec))
    warnings.push_back(describe_kept_volumes(store, spec, kept));
  add_slot_volume_warnings(store, spec, warnings);
  return warnings;
}

}  // namespace panal
