#include "swarm/volumes/report.h"

#include <algorithm>

#include "model/enum_names.h"
#include "swarm/volumes/report_json.h"

namespace panal {

PANAL_JSON(, NodeVolumeReport)

static constexpr std::array<std::string_view, 4> kOperationStates = {"running", "prepared", "done", "failed"};
std::string_view name_of(OperationState value) { return kOperationStates[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, OperationState& value) {
  return find_enum(kOperationStates, name, value);
}

const VolumeProblem* find_problem(const VolumeReport& report, std::string_view kind) {
  const auto it = std::ranges::find(report.problems, kind, &VolumeProblem::kind);
  return it == report.problems.end() ? nullptr : &*it;
}

// A primary on a restored disk uses snapshot IDs again. Such a snapshot is newer than the one that a failover
// has promoted, although its ID is not.
static bool has_reused_snapshot_id(const ClusterVolume& volume, const VolumeReport& report) {
  const EpochStart* start = find_epoch(volume, volume.epoch);
  return start && start->cause == EpochCause::kFailover && start->data_time != WallTime{} &&
         report.snapshot <= start->base && report.snapshot_time > start->data_time;
}

// The replica knows when its snapshot was taken. Only the primary knows for how long nothing has changed
// since, and the replica repeats what it last heard of that.
std::optional<WallTime> replica_synced_at(const VolumeStatus& status, const std::string& node_id) {
  std::optional<WallTime> synced_at;
  const auto own = status.reports.find(node_id);
  if (own != status.reports.end()) {
    if (!own->second.snapshot.is_set()) return std::nullopt;
    if (has_reused_snapshot_id(status.volume, own->second)) {
      // The disk is known only to be from that snapshot's epoch.
      const EpochStart* start = find_epoch(status.volume, own->second.snapshot.epoch);
      return start ? start->time : status.volume.meta.created;
    }
    synced_at = own->second.snapshot_time;
  }
  for (const std::string& witness : {status.volume.primary, node_id}) {
    const auto report = status.reports.find(witness);
    if (report == status.reports.end()) continue;
    for (const ReplicaProgress& replica : report->second.replicas) {
      // A claim does not count if it names a newer snapshot than the replica itself reports.
      const bool is_confirmed = own == status.reports.end() || replica.snapshot <= own->second.snapshot;
      if (replica.node_id == node_id && replica.snapshot.is_set() && is_confirmed)
        synced_at = std::max(synced_at.value_or(WallTime{}), replica.synced_at);
    }
  }
  return synced_at;
}

struct StatusList {
  std::vector<VolumeStatus> statuses;
};
template <class A>
void fields(A& a, StatusList& list) {
  a("Volumes", list.statuses);
}

std::string encode(const std::vector<VolumeStatus>& statuses) { return encode_json(StatusList{statuses}); }

Result<std::vector<VolumeStatus>> decode_volume_statuses(const std::string& bytes) {
  TRY(StatusList list, decode_json<StatusList>(bytes));
  return std::move(list.statuses);
}

}  // namespace panal
