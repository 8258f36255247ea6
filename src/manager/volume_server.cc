#include "manager/volume_server.h"

#include "swarm/volumes/observations.h"

namespace panal {

// The request is the name of a volume, or empty for all.
static constexpr const char* kStatusesMethod = "/panal.Manager/VolumeStatuses";

// Returns this manager's own view of the named volume, or of all volumes if `name` is empty. A follower has
// no observations, so its statuses have no reports.
static std::vector<VolumeStatus> local_statuses(const Store& store, const VolumeObservations& observations,
                                                const std::string& name) {
  std::vector<VolumeStatus> statuses;
  const auto add = [&](const ClusterVolume& volume) {
    statuses.emplace_back(observations.status(volume)).namesakes = observations.namesakes(volume);
  };
  if (const ClusterVolume* volume = store.volume_by_name(name)) add(*volume);
  if (!name.empty()) return statuses;
  for (const auto& [volume_name, ids] : store.indexes.volumes_by_name.all())
    add(*store.volume_by_name(volume_name));
  return statuses;
}

VolumeServer::VolumeServer(Loop& loop, LeaderQueries& queries, RaftNode& raft,
                           const VolumeObservations& observations)
    : loop_(loop), queries_(queries), raft_(raft), observations_(observations) {
  queries_.add(kStatusesMethod, [this](const std::string& name) {
    return encode(local_statuses(raft_.store(), observations_, name));
  });
}

Task<std::vector<VolumeStatus>> VolumeServer::statuses(std::string name) {
  // Only the leader has the nodes' reports, so a follower asks it, unless there is no volume to report on.
  if (!raft_.store().volumes.empty() && !raft_.is_leader()) {
    const auto response = co_await queries_.ask_leader(kStatusesMethod, name);
    if (auto decoded = decode_volume_statuses(response.value_or("")); response && decoded)
      co_return std::move(*decoded);
  }
  co_return local_statuses(raft_.store(), observations_, name);
}

Task<Result<>> VolumeServer::wait_for_operation(std::string volume_id, uint64_t operation_id,
                                                Duration timeout) {
  const MonoTime deadline = loop_.now() + timeout;
  for (;;) {
    const ClusterVolume* volume = raft_.store().volume(volume_id);
    if (!volume) co_return fail(Code::kNotFound, "the volume was removed");
    // Operation IDs increase, and the volume keeps only the result of the latest operation.
    const VolumeOperationResult& result = volume->last_result;
    if (result.id == operation_id && result.error.empty()) co_return Result<>{};
    if (result.id == operation_id)
      co_return fail(Code::kConflict, "failed to " + std::string(name_of(result.kind)) + " volume " +
                                          volume->name + ": " + result.error);
    if (result.id > operation_id)
      co_return fail(Code::kConflict, "another operation on volume " + volume->name + " has finished since");
    if (raft_.is_stopping()) co_return fail(Code::kUnavailable, "this manager is stopping");
    if (loop_.now() >= deadline)
      co_return fail(Code::kTimeout, "the operation on volume " + volume->name + " is still in progress");
    (void)co_await raft_.changed().wait(loop_, std::min<Duration>(deadline - loop_.now(), 1s));
  }
}

}  // namespace panal
