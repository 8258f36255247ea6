#include "swarm/volumes/observations.h"

#include <algorithm>

#include "base/terminal_text.h"
#include "base/text.h"
#include "swarm/volumes/lease.h"

namespace panal {

static constexpr size_t kMaxTextBytes = 512;
static constexpr size_t kMaxListEntries = 64;
static constexpr size_t kMaxUnlistedCopies = 1024;
static constexpr size_t kMaxNamedSnapshots = 4096;
// A failover skips past the epochs that nodes report, so a false report must not be able to use them all up.
static constexpr uint64_t kMaxEpochLead = 1'000'000;
// Within these limits, no calculation with a reported time or duration overflows.
static constexpr WallTime kMaxTime(std::chrono::years(200));
static constexpr Duration kMaxDuration = std::chrono::years(1);
static constexpr Duration kFirstReportTimeout = 30s;

static void sanitize(WallTime& time) { time = std::clamp(time, WallTime{}, kMaxTime); }
static void sanitize(Duration& duration) { duration = std::clamp(duration, Duration{}, kMaxDuration); }

static void sanitize(std::string& text) {
  if (!text.empty()) text = escape_control_characters(to_utf8(text.substr(0, kMaxTextBytes)));
}

// Keeps the last `limit` elements.
template <class T>
static void truncate(std::vector<T>& list, size_t limit) {
  if (list.size() > limit) list = std::vector<T>(list.end() - static_cast<ptrdiff_t>(limit), list.end());
}

static void sanitize(VolumeReport& report, const ClusterVolume& volume) {
  report.epoch = std::min(report.epoch, volume.epoch + kMaxEpochLead);
  report.snapshot.epoch = std::min(report.snapshot.epoch, report.epoch);
  for (WallTime* time : {&report.snapshot_time, &report.last_backup, &report.last_verified}) sanitize(*time);
  sanitize(report.interval);
  sanitize(report.last_pause);
  truncate(report.diverged, kMaxListEntries);
  truncate(report.replicas, kMaxListEntries);
  truncate(report.warnings, kMaxListEntries);
  truncate(report.problems, kMaxListEntries);
  truncate(report.named_snapshots, kMaxNamedSnapshots);
  sanitize(report.error);
  sanitize(report.operation.error);
  for (std::string& name : report.diverged) sanitize(name);
  for (std::string& warning : report.warnings) sanitize(warning);
  for (VolumeProblem& problem : report.problems) {
    for (std::string* text : {&problem.kind, &problem.message, &problem.fix}) sanitize(*text);
    sanitize(problem.since);
  }
  for (NamedSnapshot& snapshot : report.named_snapshots) {
    sanitize(snapshot.name);
    sanitize(snapshot.time);
  }
  for (ReplicaProgress& replica : report.replicas) {
    sanitize(replica.node_id);
    sanitize(replica.synced_at);
    sanitize(replica.error);
  }
}

// ---- Input

void VolumeObservations::begin_term(MonoTime now) {
  term_start_ = now;
  for (const auto& [id, volume] : store_.volumes) {
    on_volume_written(id, now);
    volumes_[id].lease_start = now;
    volumes_[id].last_progress = now;
  }
}

void VolumeObservations::end_term() {
  volumes_.clear();
  nodes_.clear();
  changes_ = {};
}

// A new epoch or failover mode restarts the lease timer, and a new operation or phase restarts the timer of
// stalled_for().
void VolumeObservations::on_volume_written(const std::string& volume_id, MonoTime now) {
  const ClusterVolume* volume = store_.volume(volume_id);
  if (!volume) {
    volumes_.erase(volume_id);
    return;
  }
  const auto [entry, is_new] = volumes_.try_emplace(volume_id);
  VolumeState& state = entry->second;
  if (const std::pair key(volume->epoch, volume->options.failover); is_new || key != state.lease_key) {
    state.lease_key = key;
    state.lease_start = now;
    state.last_renewal.reset();
  }
  if (!volume->operation) return;
  if (const std::pair key(volume->operation->id, volume->operation->phase); key != state.operation_key) {
    state.operation_key = key;
    state.last_progress = now;
    state.most_copied_bytes = 0;
  }
}

void VolumeObservations::on_node_written(const std::string& node_id) {
  if (store_.node(node_id)) return;
  // The node was removed. An empty report drops its reports of all volumes.
  record_report(node_id, {}, now_);
  nodes_.erase(node_id);
}

void VolumeObservations::record_volume(const std::string& node_id, VolumeReport report, MonoTime now) {
  const ClusterVolume& volume = *store_.volume(report.volume_id);
  VolumeState& state = volumes_[volume.meta.id];
  sanitize(report, volume);
  // Only a new maximum of copied bytes counts as progress, because a transfer may start over and fail at the
  // same point again.
  if (node_id == volume.primary && report.operation.id == state.operation_key.first &&
      report.operation.copied_bytes > state.most_copied_bytes) {
    state.most_copied_bytes = report.operation.copied_bytes;
    state.last_progress = now;
  }
  state.reports[node_id] = std::move(report);
  changes_.volume_ids.insert(volume.meta.id);
}

bool VolumeObservations::record_report(const std::string& node_id, NodeVolumeReport report, MonoTime now) {
  NodeStorage& node = nodes_[node_id];
  for (const std::string& id : std::exchange(node.volume_ids, {}))
    if (const auto state = volumes_.find(id); state != volumes_.end()) {
      state->second.reports.erase(node_id);
      changes_.volume_ids.insert(id);
    }
  for (VolumeReport& volume : report.volumes) {
    // Unknown volumes are ignored, and so is a second entry for the same volume in this report.
    if (!store_.volume(volume.volume_id) || volumes_[volume.volume_id].reports.contains(node_id)) continue;
    node.volume_ids.push_back(volume.volume_id);
    record_volume(node_id, std::move(volume), now);
  }

  sanitize(report.snapshot_error);
  truncate(report.unlisted, kMaxUnlistedCopies);
  for (UnlistedCopy& copy : report.unlisted) {
    sanitize(copy.volume_id);
    sanitize(copy.name);
    sanitize(copy.time);
  }
  // Only these changes can let the node take a copy that it could not take before, or let a creation go on.
  const bool has_changed = report.free_bytes > node.free_bytes ||
                           report.snapshot_error != node.snapshot_error || report.unlisted != node.unlisted;
  changes_.has_node_changes |= has_changed && !store_.volumes.empty();
  node.free_bytes = report.free_bytes;
  node.total_bytes = report.total_bytes;
  node.snapshot_error = std::move(report.snapshot_error);
  node.unlisted = std::move(report.unlisted);
  node.is_connected = true;
  return changes_.has_node_changes || !changes_.volume_ids.empty();
}

void VolumeObservations::on_disconnected(const std::string& node_id) {
  const auto node = nodes_.find(node_id);
  if (node == nodes_.end()) return;
  node->second.is_connected = false;
  changes_.volume_ids.insert(node->second.volume_ids.begin(), node->second.volume_ids.end());
}

bool VolumeObservations::record_renewal(const ClusterVolume& volume, uint64_t ended_extension, MonoTime now) {
  set_time(now);
  const bool had_expired = lease_remaining(volume) <= 0s;
  VolumeState& state = volumes_[volume.meta.id];
  if (!state.last_renewal || now - *state.last_renewal > kLeaseDuration) state.renewing_since = now;
  state.lease_start = now;
  state.last_renewal = now;
  state.ended_extension = ended_extension;
  // The planner needs to see only a renewal that revives the lease, enables its enforcement or ends an
  // extension.
  const bool has_changed = had_expired || !volume.is_lease_enforced || has_extension_ended(volume);
  if (has_changed) changes_.volume_ids.insert(volume.meta.id);
  return has_changed;
}

// ---- Queries

const VolumeObservations::VolumeState* VolumeObservations::find(const ClusterVolume& volume) const {
  const auto it = volumes_.find(volume.meta.id);
  return it == volumes_.end() ? nullptr : &it->second;
}

const VolumeObservations::NodeStorage* VolumeObservations::storage(const std::string& node_id) const {
  const auto it = nodes_.find(node_id);
  return it == nodes_.end() ? nullptr : &it->second;
}

const VolumeReport* VolumeObservations::report(const ClusterVolume& volume,
                                               const std::string& node_id) const {
  const VolumeState* state = find(volume);
  if (!state) return nullptr;
  const auto it = state->reports.find(node_id);
  return it == state->reports.end() ? nullptr : &it->second;
}

bool VolumeObservations::is_connected(const std::string& node_id) const {
  const NodeStorage* node = storage(node_id);
  return node && node->is_connected;
}

Duration VolumeObservations::time_to_report(const std::string& node_id) const {
  return term_start_ && !storage(node_id) ? *term_start_ + kFirstReportTimeout - now_ : Duration{};
}

VolumeStatus VolumeObservations::status(const ClusterVolume& volume) const {
  VolumeStatus status{volume};
  if (const VolumeState* state = find(volume))
    for (const auto& [node_id, found] : state->reports)
      // A node without a role counts only with a newer epoch, as after the swarm was restored from a backup.
      if (role_of(volume, node_id) != VolumeRole::kNone || found.epoch > volume.epoch)
        status.reports[node_id] = found;
  if (const NodeStorage* primary = storage(volume.primary)) status.snapshot_error = primary->snapshot_error;
  return status;
}

std::map<std::string, UnlistedCopy> VolumeObservations::namesakes(const ClusterVolume& volume) const {
  std::map<std::string, UnlistedCopy> found;
  for (const auto& [node_id, node] : nodes_)
    for (const UnlistedCopy& copy : node.unlisted) {
      if (store_.volume(copy.volume_id)) continue;  // The node is about to get a role for it.
      if (copy.name == volume.name) found[node_id] = copy;
      if (copy.name.starts_with(volume.name + "-old-")) found.try_emplace(node_id, copy);
    }
  return found;
}

// A volume whose epoch has not been committed yet has a full lease ahead of it.
Duration VolumeObservations::lease_remaining(const ClusterVolume& volume) const {
  const Duration lease =
      (volume.lease_extension != 0 ? kExtendedLeaseDuration : kLeaseDuration) + kLeaseMargin;
  const VolumeState* state = find(volume);
  if (!state || state->lease_key.first != volume.epoch) return lease;
  return state->lease_start + lease - now_;
}

std::optional<MonoTime> VolumeObservations::last_renewal(const ClusterVolume& volume) const {
  const VolumeState* state = find(volume);
  return state ? state->last_renewal : std::nullopt;
}

std::optional<VolumeObservations::RenewalPeriod> VolumeObservations::renewal_period(
    const ClusterVolume& volume) const {
  const VolumeState* state = find(volume);
  if (!state || !state->last_renewal || state->lease_key.first != volume.epoch) return std::nullopt;
  return RenewalPeriod{*state->last_renewal - state->renewing_since, now_ - *state->last_renewal};
}

bool VolumeObservations::has_extension_ended(const ClusterVolume& volume) const {
  const VolumeState* state = find(volume);
  return state && volume.lease_extension != 0 && state->ended_extension == volume.lease_extension;
}

Duration VolumeObservations::stalled_for(const ClusterVolume& volume) const {
  const VolumeState* state = find(volume);
  if (!state || !volume.operation ||
      state->operation_key != std::pair(volume.operation->id, volume.operation->phase))
    return 0s;
  return now_ - state->last_progress;
}

}  // namespace panal
