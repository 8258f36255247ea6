#include "node/volume_events.h"

#include <algorithm>

#include "swarm/volumes/mounts.h"

namespace panal {

using Attributes = std::map<std::string, std::string>;

// Returns the attributes of the event for a move or a failover, which starts a new epoch with a new primary.
// After a failover, writes later than "lost.since" may be missing.
static Attributes primary_change_attributes(const Store& store, const ClusterVolume& before,
                                            const EpochStart& start) {
  Attributes attributes = {{"node.old", node_name(store, before.primary)},
                           {"node.new", node_name(store, start.node_id)},
                           {"epoch", std::to_string(start.epoch)}};
  if (start.data_time != WallTime{}) attributes["lost.since"] = rfc3339(start.data_time);
  return attributes;
}

void append_volume_events(const Store& store, const Replaced& change, std::vector<EngineEvent>& out) {
  const ClusterVolume* after = store.volume(change.id);
  const ClusterVolume* before = change.before ? std::get_if<ClusterVolume>(&*change.before) : nullptr;
  // The record of a removed volume stays, under another name, until its nodes have deleted their copies.
  const auto is_live = [](const ClusterVolume* volume) {
    return volume && !volume->is_removed && !volume->removal;
  };
  const bool existed = is_live(before), exists = is_live(after);
  const ClusterVolume* known = exists ? after : before;
  const auto emit = [&](std::string action, Attributes attributes) {
    attributes["driver"] = kClusterVolumeDriver;
    out.push_back({.type = "volume",
                   .action = std::move(action),
                   .id = known->name,
                   .scope = "swarm",
                   .attributes = std::move(attributes),
                   .time = change.time});
  };
  if (existed != exists) emit(exists ? "create" : "destroy", {});
  if (!existed || !exists) return;

  if (before->driver_options != after->driver_options) emit("update", {});
  // An operation on the volume, such as a move, has just failed.
  if (const VolumeOperationResult& result = after->last_result;
      result != before->last_result && !result.error.empty())
    emit("warning", {{"message", "failed to " + std::string(name_of(result.kind)) + " volume " + after->name +
                                     ": " + result.error}});
  // The volume has a new primary node. The event is named after the cause, such as a move or a failover.
  if (const EpochStart* start = find_epoch(*after, after->epoch);
      start && after->epoch != before->epoch && start->cause != EpochCause::kCreate)
    emit(std::string(name_of(start->cause)), primary_change_attributes(store, *before, *start));
  // A node had writes that the primary lacks, and has saved its data in the local volume `diverged.name`.
  for (const DivergedVolume& diverged : after->diverged)
    if (std::ranges::count(before->diverged, diverged) == 0)
      emit("diverge", {{"node", node_name(store, diverged.node_id)}, {"volume", diverged.name}});
  if (!after->replica_warning.empty() && after->replica_warning != before->replica_warning)
    emit("warning", {{"message", after->replica_warning}});
}

}  // namespace panal
