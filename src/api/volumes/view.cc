#include "api/volumes/view.h"

#include "agent/volumes/operations.h"
#include "api/volumes/local_copies.h"
#include "engine/volumes/plugins.h"
#include "model/volume_backup_times.h"
#include "node/swarm_node.h"
#include "recovery/backups.h"
#include "swarm/volumes/mounts.h"

namespace panal {

const ClusterVolume* find_cluster_volume(const ApiDeps& deps, const std::string& name) {
  return deps.swarm.manager() ? deps.swarm.manager()->store().volume_by_name(name) : nullptr;
}

// Summarizes a volume outside a swarm like the only copy in a swarm of one node. That node has no name.
static VolumeSummary summarize_standalone(VolumeStatus status, WallTime now) {
  const std::string id = "this node";
  Store store;
  store.nodes[id].meta.id = id;
  store.nodes[id].state = NodeState::kReady;
  status.volume.primary = id;
  status.volume.options.replicas = 0;
  status.volume.diverged.clear();
  status.reports = {{id, status.reports.begin()->second}};
  VolumeSummary summary = summarize_volume(store, status, now);
  summary.volume.primary.clear();
  summary.primary_hostname.clear();
  return summary;
}

Task<std::vector<VolumeSummary>> summarize_volumes(ApiDeps& deps, std::string name) {
  std::vector<VolumeSummary> summaries;
  if (name.empty() && !deps.swarm.is_member())
    for (const auto& [local_name, volume] : deps.volumes.all())
      if (auto status = volume.driver == kClusterVolumeDriver
                            ? deps.volume_operations.local_status(local_name)
                            : std::nullopt;
          status && status->reports.contains(""))
        summaries.push_back(summarize_standalone(std::move(*status), deps.loop.wall_now()));
  const ManagerPtr manager = deps.swarm.manager();
  if (manager && name.empty()) co_await forget_removed_local_volumes(deps, manager);
  if (!manager || manager->store().volumes.empty()) co_return summaries;
  if (!name.empty() && !find_cluster_volume(deps, name)) co_return summaries;
  const std::vector<VolumeStatus> statuses = co_await manager->volumes().statuses(std::move(name));
  for (const VolumeStatus& status : statuses)
    if (!status.volume.is_removed && !status.volume.removal)
      summaries.push_back(summarize_volume(manager->store(), status, deps.loop.wall_now()));
  co_return summaries;
}

Volume as_engine_volume(const ApiDeps& deps, const ClusterVolume& volume) {
  Volume out{.name = volume.name, .driver = kClusterVolumeDriver, .created = volume.meta.created};
  out.labels = volume.labels;
  out.options = volume.driver_options;
  const auto local = deps.volumes.find(volume.name);
  if (local && (*local)->driver == kClusterVolumeDriver && volume.primary == deps.swarm.node_id())
    out.mountpoint = (*local)->mountpoint;
  return out;
}

JsonObject volume_json(const ApiDeps& deps, const Volume& volume) {
  const bool is_global = volume.driver == kClusterVolumeDriver
                             ? deps.swarm.is_member()
                             : deps.volumes.plugins->scope(volume.driver) == "global";
  return {{"CreatedAt", rfc3339(volume.created)},
          {"Driver", volume.driver},
          {"Labels", null_if_empty(volume.labels)},
          {"Mountpoint", volume.mountpoint},
          {"Name", volume.name},
          {"Options", null_if_empty(volume.options)},
          {"Scope", is_global ? "global" : "local"}};
}

static JsonObject replica_json(const ReplicaSummary& replica) {
  JsonObject out{{"Node", replica.hostname}, {"NodeID", replica.node_id}, {"State", name_of(replica.state)}};
  if (replica.synced_at) {
    out["SyncedAt"] = rfc3339(*replica.synced_at);
    // It is rounded up, so that every write that is older than the lag is on the replica.
    out["LagSeconds"] = std::chrono::ceil<std::chrono::seconds>(replica.lag).count();
  }
  if (!replica.error.empty()) out["Error"] = replica.error;
  return out;
}

// Returns the fields that come from the volume's record and from one node's report.
static JsonObject report_json(const ClusterVolume& volume, const VolumeReport& report) {
  JsonObject out{{"PrimaryID", volume.primary},
                 {"Epoch", volume.epoch},
                 {"Failover", name_of(volume.options.failover)},
                 {"Interval", format_go_duration(std::max(report.interval, volume.options.interval))},
                 {"SizeBytes", report.size_bytes},
                 {"SnapshotBytes", report.snapshot_bytes},
                 {"LastPause", format_go_duration(report.last_pause)}};
  out["Warnings"] = to_json(report.warnings);
  if (volume.options.size_bytes != 0) out["SizeLimitBytes"] = volume.options.size_bytes;
  if (report.last_backup != WallTime{}) out["LastBackupAt"] = rfc3339(report.last_backup);
  if (report.last_verified != WallTime{}) out["LastVerifiedAt"] = rfc3339(report.last_verified);
  return out;
}

// An earlier copy is that of a removed volume with the same name.
static void add_offsite_backup_time(const ApiDeps& deps, const ClusterVolume& volume, JsonObject& status) {
  auto times = deps.backups->context().objects.get<VolumeBackupTimes>().value_or(VolumeBackupTimes{});
  if (const auto time = parse_rfc3339(times.copies[volume.name]); time && *time >= volume.meta.created)
    status["LastOffsiteBackupAt"] = rfc3339(*time);
}

std::optional<JsonObject> local_status_json(const ApiDeps& deps, const std::string& name) {
  const auto status = deps.volume_operations.local_status(name);
  if (!status || status->reports.empty()) return std::nullopt;
  // A local status has only this node's report.
  VolumeReport report = status->reports.begin()->second;
  if (!status->snapshot_error.empty())
    report.warnings.push_back("this node cannot take snapshots: " + status->snapshot_error);
  JsonObject out = report_json(status->volume, report);
  add_offsite_backup_time(deps, status->volume, out);
  // Only a copy that no swarm manages has no node ID.
  if (status->reports.contains("")) {
    const VolumeSummary summary = summarize_standalone(*status, deps.loop.wall_now());
    out["State"] = name_of(summary.state);
    out["Message"] = summary.message;
  }
  return out;
}

JsonObject failover_json(const Store& store, const std::string& volume, const std::string& node_id,
                         std::optional<WallTime> lost_since) {
  JsonObject out{{"Volume", volume}, {"Node", node_name(store, node_id)}, {"NodeID", node_id}};
  if (lost_since) out["LostSince"] = rfc3339(*lost_since);
  return out;
}

static JsonObject status_json(const ApiDeps& deps, const VolumeSummary& summary) {
  JsonArray replicas, diverged;
  for (const ReplicaSummary& replica : summary.replicas) replicas.push_back(replica_json(replica));
  for (const auto& copy : summary.diverged)
    diverged.push_back(
        JsonObject{{"Node", copy.hostname}, {"NodeID", copy.node_id}, {"Volume", copy.volume}});

  JsonObject out = report_json(summary.volume, summary.primary_report);
  add_offsite_backup_time(deps, summary.volume, out);
  out["State"] = name_of(summary.state);
  out["Message"] = summary.message;
  out["Warnings"] = to_json(summary.warnings);
  out["Primary"] = summary.primary_hostname;
  out["Replicas"] = std::move(replicas);
  out["Diverged"] = std::move(diverged);
  out["Services"] = to_json(summary.services);
  if (const ManagerPtr manager = deps.swarm.manager(); manager && !summary.failover_node_id.empty())
    out["NextFailover"] = failover_json(manager->store(), summary.volume.name, summary.failover_node_id,
                                        summary.failover_loses_since);
  return out;
}

JsonObject volume_json(const ApiDeps& deps, const VolumeSummary& summary) {
  JsonObject out = volume_json(deps, as_engine_volume(deps, summary.volume));
  out["Status"] = status_json(deps, summary);
  return out;
}

}  // namespace panal
