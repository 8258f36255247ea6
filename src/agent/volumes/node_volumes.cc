#include "agent/volumes/node_volumes.h"

#include <algorithm>

#include "agent/volumes/copy_report.h"
#include "base/backoff.h"
#include "base/log.h"
#include "swarm/transport.h"

namespace panal {

static constexpr Duration kMinReconcileDelay = 1s;
static constexpr Duration kMaxReconcileDelay = 10s;
// An attempt that fails late, such as a copy onto a full disk, is retried after this multiple of its
// duration.
static constexpr int kSlowRetryFactor = 10;
// The reported free space changes only in steps of this fraction of the disk, so that a busy disk does not
// cause a report with every heartbeat.
static constexpr int64_t kSpaceSteps = 100;

NodeVolumes::NodeVolumes(Deps deps)
    : deps_(std::move(deps)),
      copies_(deps_.loop, deps_.files, deps_.dir),
      sends_(deps_.loop),
      receives_(deps_.loop),
      context_{deps_.loop,   deps_.entropy, deps_.transport, deps_.pool, deps_.streams, deps_.host,
               *deps_.files, copies_,       swarm_,          sends_,     receives_},
      snapshots_(context_),
      divergence_(context_, snapshots_),
      lineage_(context_),
      sender_(context_, snapshots_),
      receiver_(context_, snapshots_, divergence_),
      mover_(context_, snapshots_, sender_),
      backups_(context_, snapshots_),
      schedules_(context_, snapshots_, sender_, backups_),
      reconciler_(context_, snapshots_, divergence_, lineage_),
      leases_(context_, deps_.watchdog),
      access_(context_, leases_, std::bind_front(&NodeVolumes::run_copy, this)),
      restores_(context_, snapshots_, divergence_),
      commands_(context_, snapshots_, sender_, schedules_, backups_, restores_),
      router_(context_, access_, commands_, lineage_),
      trees_(context_, access_, snapshots_, sender_, restores_) {
  copies_.load();
  // An interrupted adoption or copy of diverged data keeps its `local` volume locked across the restart.
  for (const auto& [id, copy] : copies_.all()) {
    if (copy->record.is_adopting) deps_.host.restore_lock(adoption_lock(*copy));
    if (!copy->record.saving_to.empty()) deps_.host.restore_lock(diverged_lock(*copy));
  }
  deps_.host.on_users_changed = [this](const std::string& id) {
    leases_.on_users_changed(id);
    if (const CopyPtr copy = copies_.find(id); copy && copy->role() == VolumeRole::kPrimary)
      update_companions(context_, *copy);
    copies_.notify_all();  // A task may be waiting for a container to exit.
  };
}

void NodeVolumes::start() {
  if (std::exchange(is_started_, true)) return;
  if (!copies_.all().empty()) leases_.load();
  // Outside a swarm, no copy may stay assigned. A crash may have interrupted the earlier leave_swarm().
  if (swarm_.node_id.empty()) leave_swarm();
  const auto copies = copies_.all();
  for (const auto& [id, copy] : copies) run_copy(copy);
  access_.open();
}

void NodeVolumes::shutdown() {
  is_stopping_ = true;
  leases_.stop_renewing();
  for (const auto& [id, copy] : copies_.all()) copies_.end_term(*copy);
}

Task<void> NodeVolumes::join() {
  co_await leases_.join();
  co_await scope_.join();
  co_await receiver_.join();
}

void NodeVolumes::set_rate(int64_t rate) {
  sends_.set_rate(rate);
  receives_.set_rate(rate);
}

// ---- The swarm

void NodeVolumes::enter_swarm(VolumeSwarm swarm, const std::optional<Assignments>& saved) {
  swarm_ = std::move(swarm);
  reported_space_.reset();
  if (saved) update_peers_and_volume_names(*saved);
  // A copy that was assigned under another node ID is left over from an earlier swarm membership.
  orphan_copies([this](const VolumeCopy& copy) { return copy.node_id == swarm_.node_id; });
  start();
  if (!is_stopping_) leases_.start_renewing();
}

Task<void> NodeVolumes::disconnect() {
  leases_.stop_renewing();
  co_await leases_.join();
}

void NodeVolumes::leave_swarm() {
  swarm_ = {};
  orphan_copies([](const VolumeCopy&) { return false; });
  leases_.reconcile();
}

// Records the names of all cluster volumes, and the addresses of the nodes that share a volume with this one.
void NodeVolumes::update_peers_and_volume_names(const Assignments& assignments) {
  swarm_.volume_names.clear();
  for (const auto& [id, name] : assignments.volume_names) swarm_.volume_names.insert(name);
  swarm_.peers.clear();
  for (const auto& [id, copy] : copies_.all())
    for (const std::string& node_id : member_nodes(copy->volume))
      if (const Node* node = find_mesh_node(assignments, node_id))
        swarm_.peers[node_id] = {peer_address(assignments.transport, *node), node->description.hostname};
}

void NodeVolumes::assign(const Assignments& assignments) {
  if (is_stopping_) return;
  std::set<std::string> assigned;
  for (const ClusterVolume& volume : assignments.volumes) {
    assigned.insert(volume.meta.id);
    assign_volume(volume);
  }
  orphan_copies([&assigned](const VolumeCopy& copy) { return assigned.contains(copy.id()); });
  update_peers_and_volume_names(assignments);
  lineage_.on_first_assignments();
  leases_.reconcile();
  // The new assignments may have changed the priorities of the transfers that wait for their turn.
  sends_.reconsider();
  receives_.reconsider();
}

// Creates or updates this node's copy from one assigned volume, and ignores an outdated assignment. It ends
// the copy's term if the reconciler must look at its role again.
void NodeVolumes::assign_volume(const ClusterVolume& volume) {
  const CopyPtr copy = copies_.find(volume.meta.id);
  if (!copy) return run_copy(copies_.add(volume, Ownership::kAssigned, swarm_.node_id));
  // The copy's state is comparable only if it was assigned under this node ID, and so by the same swarm.
  const bool is_known = copy->ownership != Ownership::kStandalone && copy->node_id == swarm_.node_id;
  if (is_known && is_outdated(volume, copy->volume)) return;
  const bool was_assigned = is_known && copy->ownership == Ownership::kAssigned;
  if (was_assigned && volume == copy->volume) return;

  const bool is_new_term = !was_assigned || starts_new_term(volume, copy->volume, swarm_.node_id);
  // A removal and its undoing rename the volume.
  const bool is_renamed = volume.name != copy->volume.name;
  const bool is_resized = volume.options.size_bytes != copy->volume.options.size_bytes;
  if (is_renamed && copies_.find_by_name(copy->volume.name) == copy) deps_.host.unpublish(copy->volume.name);
  copy->volume = volume;
  copy->ownership = Ownership::kAssigned;
  copy->node_id = swarm_.node_id;
  if (is_new_term) {
    copies_.end_term(*copy);
    // A primary writes its record only for a new epoch.
    if (is_renamed || is_resized) scope_.spawn(save_assignment(copy));
  } else {
    copies_.notify(*copy);
    // Sealing saves the assignment in any case, and must not wait for a second write of the record.
    if (!copy->is_sealed()) scope_.spawn(save_assignment(copy));
  }
}

void NodeVolumes::orphan_copies(const std::function<bool(const VolumeCopy&)>& is_still_assigned) {
  for (const auto& [id, copy] : copies_.all()) {
    if (copy->ownership != Ownership::kAssigned || is_still_assigned(*copy)) continue;
    copy->ownership = Ownership::kOrphaned;
    copies_.end_term(*copy);
    scope_.spawn(save_assignment(copy));
  }
}

// Writes the copy's latest assignment to its record. A failure is only logged, because every step that
// depends on a durable assignment writes the record itself.
Task<void> NodeVolumes::save_assignment(CopyPtr copy) {
  // The reconciler writes a copy's first record.
  if (copy->saved_text.empty()) co_return;
  if (const auto saved = co_await copies_.update(copy); !saved && saved.error().code != Code::kNotFound)
    log::warn("failed to save the assignment of a volume",
              {{"volume", copy->volume.name}, {"error", saved.error().message}});
}

std::optional<NodeVolumeReport> NodeVolumes::report() {
  // The pool's space is read again only if the swarm has cluster volumes, and small changes are ignored.
  if (!reported_space_ || !swarm_.volume_names.empty()) {
    const PoolStatus status = deps_.pool.status();
    if (!reported_space_ || status.kind != reported_space_->kind ||
        status.is_full != reported_space_->is_full ||
        std::abs(status.free_bytes - reported_space_->free_bytes) > status.total_bytes / kSpaceSteps)
      reported_space_ = status;
  }
  NodeVolumeReport report;
  for (const auto& [id, copy] : copies_.all()) {
    if (!copy->is_inspected) return std::nullopt;
    if (copy->ownership != Ownership::kStandalone)
      report.volumes.push_back(report_copy(context_, copy, *reported_space_));
    if (auto unlisted = report_unlisted(*copy)) report.unlisted.push_back(std::move(*unlisted));
  }
  report.free_bytes = static_cast<uint64_t>(reported_space_->free_bytes);
  report.total_bytes = static_cast<uint64_t>(reported_space_->total_bytes);
  report.snapshot_error = snapshot_error(*reported_space_);
  return report;
}

// ---- The life of a copy

void NodeVolumes::run_copy(CopyPtr copy) { scope_.spawn(follow_roles(std::move(copy))); }

// Runs for as long as the copy exists. In each term, this reconciles the data with the role, with retries,
// and then does the work of that role.
Task<void> NodeVolumes::follow_roles(CopyPtr copy) {
  Loop& loop = deps_.loop;
  co_await loop.yield();  // The caller is still applying the assignments.
  Backoff backoff(kMinReconcileDelay, kMaxReconcileDelay);
  while (!is_stopping_ && copies_.find(copy->id()) == copy) {
    const Term term = copy->term;
    const MonoTime start = loop.now();
    Result<> result = co_await reconciler_.reconcile(copy, term);
    // An unassigned copy without data needs no record, unless it is a primary whose pool may come back.
    const bool is_gone = copy->ownership != Ownership::kAssigned && !copy->has_directory &&
                         (copy->volume.is_removed || copy->record.primary_epoch == 0);
    if (result && is_gone && !term->is_cancelled()) result = co_await copies_.erase(copy);
    // The result is obsolete if a new term has begun. If the copy was erased, the loop ends.
    if (term->is_cancelled() || copies_.find(copy->id()) != copy) continue;

    copy->is_inspected = true;
    const std::string error = result ? "" : result.error().message;
    if (std::exchange(copy->error, error) != error && !result)
      log::error("failed to prepare a volume", {{"volume", copy->volume.name}, {"error", error}});
    copies_.notify(*copy);

    if (result && copy->is_primary()) co_await act_as_primary(copy, term);
    if (result && copy->role() == VolumeRole::kReplica) scope_.spawn(receiver_.announce(copy, term));
    if (result) {
      backoff.reset();
      (void)co_await copy->changed.wait_until(loop, [&] { return term->is_cancelled(); });
    } else {
      const Duration delay = std::max(backoff.next_delay(), kSlowRetryFactor * (loop.now() - start));
      (void)co_await sleep_unless_cancelled(loop, delay, *term);
    }
  }
}

// Runs the replication, the moves and the schedules of a primary until the term ends.
Task<void> NodeVolumes::act_as_primary(CopyPtr copy, Term term) {
  // The next role must not wait for a backup to a file server that hangs.
  scope_.spawn(schedules_.run_calendar(copy, term));
  Scope work;
  work.spawn(sender_.run(copy, term));
  work.spawn(mover_.run(copy, term));
  work.spawn(schedules_.run_interval(copy, term));
  co_await work.join();
  copy->primary = {};
}

}  // namespace panal
