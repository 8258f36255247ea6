#include "agent/volumes/access.h"

#include <algorithm>

#include "base/path.h"
#include "swarm/volumes/options.h"

namespace panal {

// After a boot, the pool must be mounted and a lease must be renewed.
static constexpr Duration kReadyTimeout = 20s;
// A new pool takes a while on a slow disk, and an adoption or a removal handles all of the data.
static constexpr Duration kDataTimeout = 24h;
static constexpr Duration kClaimTimeout = 2min;
static constexpr size_t kVolumeIdLength = 25;

void VolumeAccess::open() {
  is_open_ = true;
  context_.copies.notify_all();
}

// Returns why nothing may start to write to the copy, or an empty string.
std::string VolumeAccess::write_block_reason(const VolumeCopy& copy) const {
  if (!copy.error.empty()) return copy.error;
  if (!copy.is_primary()) return "the node is preparing the data";
  if (copy.is_sealed()) return "it is being moved to another node";
  if (!copy.primary.busy_reason.empty()) return copy.primary.busy_reason;
  if (!leases_.permits_writes(copy)) return "the leader has not renewed this node's lease";
  return "";
}

std::string VolumeAccess::wait_reason(const ClusterTask& task,
                                      const std::function<bool(const std::string&)>& is_predecessor) const {
  for (const TaskVolume& volume : task.volumes) {
    const CopyPtr copy = context_.copies.find(volume.id);
    const bool is_assigned = copy && copy->ownership == Ownership::kAssigned &&
                             copy->role() == VolumeRole::kPrimary && copy->volume.epoch == volume.epoch;
    const std::string reason = is_assigned
                                   ? write_block_reason(*copy)
                                   : "this node is not the primary of epoch " + std::to_string(volume.epoch);
    if (!reason.empty()) return "waiting for volume " + volume.name + ": " + reason;
    if (std::ranges::any_of(context_.host.users(volume.id), is_predecessor, &VolumeUser::container_id))
      return "waiting for volume " + volume.name + ": an earlier task is still stopping";
  }
  return "";
}

std::string VolumeAccess::stop_reason(const std::string& container_id) const {
  for (const auto& [id, copy] : context_.copies.all())
    if (copy->interrupted.contains(container_id)) return "stopped to restore volume " + copy->volume.name;
  return "";
}

bool VolumeAccess::owns(const std::string& name) const {
  return context_.swarm.volume_names.contains(name) || context_.copies.find_by_name(name);
}

// Returns the error for using a cluster volume on a node that is not its primary. It names the primary if
// this node knows it.
Error VolumeAccess::not_here_error(const std::string& name) const {
  const CopyPtr copy = context_.copies.find_by_name(name);
  const Store* store = context_.swarm.store();
  const ClusterVolume* volume = store ? store->volume_by_name(name) : nullptr;
  std::string primary = "another node";
  if (copy && copy->ownership == Ownership::kAssigned && !copy->volume.primary.empty())
    primary = context_.swarm.hostname_of(copy->volume.primary);
  else if (const Node* node = volume ? store->node(volume->primary) : nullptr)
    primary = node->description.hostname;
  return {Code::kConflict, "cluster volume " + name + " can be used only on its primary, which is " +
                               primary + ": run the container there, or use \"panal volume move\""};
}

Task<Result<CopyPtr>> VolumeAccess::find_primary(std::string name) {
  (void)co_await context_.copies.changed.wait_until(
      context_.loop, [this] { return is_open_; }, kReadyTimeout);
  const CopyPtr copy = context_.copies.find_by_name(name);
  if (!copy && !owns(name)) co_return fail(Code::kNotFound, "get " + name + ": no such volume");
  // A copy that the leader has not assigned must not stand in for a cluster volume of the same name.
  const bool is_superseded =
      copy && copy->ownership != Ownership::kAssigned && context_.swarm.volume_names.contains(name);
  if (!copy || is_superseded) co_return fail(not_here_error(name));

  // The first use makes an orphaned copy a standalone volume, which keeps nothing of its former swarm.
  if (is_open_ && copy->ownership == Ownership::kOrphaned) {
    copy->ownership = Ownership::kStandalone;
    copy->volume.operation.reset();
    copy->volume.primary.clear();
    copy->volume.replicas.clear();
    copy->volume.hooks.clear();
    copy->volume.removal.reset();
    context_.copies.end_term(*copy);
  }
  const auto is_settled = [&] { return !copy->is_preparing(); };
  (void)co_await context_.copies.changed.wait_until(context_.loop, is_settled, kReadyTimeout);
  if (copy->role() != VolumeRole::kPrimary) co_return fail(not_here_error(name));
  if (!copy->is_ready_for_role)
    co_return fail(Code::kConflict, "volume " + name + " is not ready: " + write_block_reason(*copy));
  co_return copy;
}

Task<Result<std::string>> VolumeAccess::acquire(std::string name, VolumeUser user) {
  CO_TRY(const CopyPtr copy, co_await find_primary(name));
  const auto is_decided = [&] { return !copy->is_preparing() && leases_.permits_writes(*copy); };
  (void)co_await context_.copies.changed.wait_until(context_.loop, is_decided, kReadyTimeout);
  if (const std::string reason = write_block_reason(*copy); !reason.empty())
    co_return fail(Code::kConflict, "volume " + name + " is not ready: " + reason);
  // If the volume has automatic failover, this puts the container under the watchdog that enforces its lease.
  CO_TRYV(leases_.guard(*copy, user));
  co_return copy->id();
}

Task<Result<CopyPtr>> VolumeAccess::ensure(std::string name, Labels labels, Labels options) {
  if (const CopyPtr copy = context_.copies.find_by_name(name)) {
    // Only a cluster volume can have its primary on another node.
    if (copy->ownership != Ownership::kAssigned || copy->role() == VolumeRole::kPrimary) co_return copy;
    co_return fail(not_here_error(name));
  }
  const VolumeSwarm& swarm = context_.swarm;
  // The node ID is empty outside a swarm, and the store below is null on a worker.
  if (swarm.node_id.empty())
    co_return co_await create_standalone(std::move(name), std::move(labels), std::move(options),
                                         VolumeOperationKind::kCreate);

  const Store* store = swarm.store();
  const ClusterVolume* volume = store ? store->volume_by_name(name) : nullptr;
  // A manager knows whether another node is the primary. A worker knows only the names of cluster volumes.
  if (store ? volume && !volume->primary.empty() && volume->primary != swarm.node_id : owns(name))
    co_return fail(not_here_error(name));
  if (!store)
    co_return fail(Code::kUnavailable,
                   "this node is a worker: create the cluster volume on a manager, or with a service");
  CO_TRYV(co_await swarm.claim(name, std::move(labels), std::move(options)));
  // The leader assigns the volume to this node, whose reconciler then creates the data.
  const auto has_arrived = [&] {
    const CopyPtr copy = context_.copies.find_by_name(name);
    return copy && (copy->volume.has_data || copy->creation.state == OperationState::kFailed);
  };
  (void)co_await context_.copies.changed.wait_until(context_.loop, has_arrived, kClaimTimeout);
  co_return co_await find_primary(name);
}

Task<Result<>> VolumeAccess::adopt(std::string name, Labels labels, Labels options) {
  if (!context_.swarm.node_id.empty())
    co_return fail(Code::kUnavailable, "this node is in a swarm: run the command on a manager");
  if (owns(name)) co_return fail(Code::kConflict, "volume " + name + " already has the driver panal");
  CO_TRYV(co_await create_standalone(std::move(name), std::move(labels), std::move(options),
                                     VolumeOperationKind::kAdopt));
  co_return Result<>{};
}

// Creates a volume that no swarm manages, and waits until its data is ready. `kind` is kCreate for an empty
// volume, or kAdopt to convert the `local` volume of the same name.
Task<Result<CopyPtr>> VolumeAccess::create_standalone(std::string name, Labels labels, Labels options,
                                                      VolumeOperationKind kind) {
  if (!is_valid_name(name))
    co_return fail(Code::kInvalid, "\"" + name +
                                       "\" includes invalid characters for a volume name, only "
                                       "\"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are allowed");
  ClusterVolume volume;
  CO_TRY(volume.options, parse_volume_options(options));
  CO_TRYV(check_retention(volume.options));
  volume.meta.id = context_.entropy.hex_id().substr(0, kVolumeIdLength);
  volume.meta.created = context_.loop.wall_now();
  volume.name = std::move(name);
  volume.labels = std::move(labels);
  volume.driver_options = std::move(options);
  // Without a leader, this node issues the first epoch and the operation that creates the data.
  volume.epoch = 1;
  volume.operation = VolumeOperation{1, kind, VolumeOperationPhase::kExecuting};

  const CopyPtr copy = context_.copies.add(std::move(volume), Ownership::kStandalone, /*node_id=*/"");
  run_copy_(copy);
  // If the creation fails, the reconciler marks the volume as removed and leaves the cause in the operation.
  const auto has_finished = [&] {
    return copy->is_ready_for_role || !copy->error.empty() || copy->volume.is_removed;
  };
  (void)co_await context_.copies.changed.wait_until(context_.loop, has_finished, kDataTimeout);
  if (copy->is_primary()) co_return copy;
  co_return fail(Code::kConflict, copy->volume.is_removed ? copy->creation.error : write_block_reason(*copy));
}

Task<Result<>> VolumeAccess::remove(std::string name) {
  const CopyPtr copy = context_.copies.find_by_name(name);
  if (!copy) co_return Result<>{};
  if (copy->ownership == Ownership::kAssigned)
    co_return fail(Code::kConflict, "this is a cluster volume: remove it on a manager");

  // The reconciler deletes the data in the new term, and the copy then leaves the table.
  copy->volume.is_removed = true;
  context_.copies.end_term(*copy);
  const auto has_finished = [&] { return context_.copies.find(copy->id()) != copy || !copy->error.empty(); };
  (void)co_await context_.copies.changed.wait_until(context_.loop, has_finished, kDataTimeout);
  if (!copy->error.empty()) co_return fail(Code::kInternal, copy->error);
  co_return Result<>{};
}

}  // namespace panal
