#include "agent/volumes/lease_guard.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

static void log_failure(const std::string& id, const Result<>& armed) {
  if (!armed)
    log::error("failed to put a volume under the lease watchdog",
               {{"id", id}, {"error", armed.error().message}});
}

void LeaseGuard::load() {
  for (const LeaseWatchdog::Lease& stored : watchdog_.leases()) {
    const CopyPtr copy = context_.copies.find(stored.key);
    // The watchdog does not store the epoch, so it comes from the copy. reconcile() kills the containers of a
    // lease that has no copy.
    leases_[stored.key] = {copy ? copy->record.primary_epoch : 0, stored.deadline, stored.users};
    // A full disk can keep a change to automatic failover out of the record, while the leader already relies
    // on the lease. Only a new assignment may end it.
    if (copy) copy->volume.options.failover = FailoverMode::kAuto;
  }
}

void LeaseGuard::start_renewing() {
  client_ = std::make_unique<VolumeLeaseClient>(VolumeLeaseClient::Deps{
      context_.loop, context_.transport, context_.swarm.node_id, context_.swarm.managers,
      [this] { return watchdog_.now(); }, std::bind_front(&LeaseGuard::on_granted, this)});
  client_->start();
  reconcile();
}

void LeaseGuard::stop_renewing() {
  if (client_) client_->stop();
}

Task<void> LeaseGuard::join() {
  if (const auto client = std::move(client_)) co_await client->join();
}

Task<void> LeaseGuard::extend_for_restart() {
  const bool has_users = std::ranges::any_of(
      leases_, [this](const auto& entry) { return !context_.host.users(entry.first).empty(); });
  if (client_ && has_users) co_await client_->extend_for_restart();
}

// Drops the leases that no longer apply, killing their containers if this node has lost the epoch. It then
// gives `client_` the volumes whose leases it must renew.
void LeaseGuard::reconcile() {
  for (auto it = leases_.begin(); it != leases_.end();) {
    auto& [id, lease] = *it;
    const CopyPtr copy = context_.copies.find(id);
    const bool is_held = copy && copy->role() == VolumeRole::kPrimary && copy->volume.epoch == lease.epoch;
    if (is_held && copy->needs_lease()) {
      ++it;
      continue;
    }
    if (is_held)  // The volume has changed to manual failover.
      watchdog_.disarm(id, context_.host.users(id));
    else
      watchdog_.kill(id);
    it = leases_.erase(it);
  }

  std::vector<ClusterVolume> leased;
  for (const auto& [id, copy] : context_.copies.all()) {
    if (!copy->needs_lease()) continue;
    // The volume has changed to automatic failover while its task runs. If the leader already relies on the
    // lease, the task must wait for one.
    if (!leases_.contains(id) && !context_.host.users(id).empty() && !copy->is_deposed()) {
      const BootTime deadline = watchdog_.now() + (copy->volume.is_lease_enforced ? 0s : kLeaseDuration);
      const auto armed = arm(id, {copy->volume.epoch, deadline, {}});
      log_failure(id, armed);
      if (!armed) continue;
    }
    leased.push_back(copy->volume);
  }
  if (client_) client_->assign(leased);
}

// Gives the watchdog the lease's deadline and the containers to guard, and records the lease. The containers
// are the volume's current users and those that `lease` lists.
Result<> LeaseGuard::arm(const std::string& id, Lease lease) {
  for (VolumeUser& user : context_.host.users(id))
    if (std::ranges::count(lease.users, user.container_id, &VolumeUser::container_id) == 0)
      lease.users.push_back(std::move(user));
  TRYV(watchdog_.arm({id, lease.deadline, lease.users}));
  leases_[id] = std::move(lease);
  return {};
}

void LeaseGuard::on_users_changed(const std::string& id) {
  const auto it = leases_.find(id);
  if (it == leases_.end() || context_.host.users(id) == it->second.users) return;
  log_failure(id, arm(id, {it->second.epoch, it->second.deadline, {}}));
}

Result<> LeaseGuard::on_granted(const std::string& id, uint64_t epoch, BootTime deadline) {
  const CopyPtr copy = context_.copies.find(id);
  if (!copy || !copy->needs_lease() || copy->volume.epoch != epoch)
    return fail(Code::kConflict, "this node is no longer the primary of that epoch");
  const bool was_permitted = permits_writes(*copy);
  TRYV(arm(id, {epoch, deadline, {}}));
  // The rest applies only to a grant that lets a volume be written again, or for the first time.
  if (was_permitted || !permits_writes(*copy)) return {};
  if (!leases_.at(id).users.empty()) {
    log::info("resumed the containers of a volume whose lease had expired", {{"volume", copy->volume.name}});
    context_.host.emit_event(copy->volume.name, "lease-regained", {});
  }
  context_.copies.notify(*copy);
  return {};
}

bool LeaseGuard::permits_writes(const VolumeCopy& copy) const {
  if (!copy.needs_lease()) return true;
  const auto it = leases_.find(copy.id());
  return it != leases_.end() && watchdog_.now() < it->second.deadline;
}

Result<> LeaseGuard::guard(const VolumeCopy& copy, const VolumeUser& user) {
  // A volume with manual failover has no lease.
  const auto it = leases_.find(copy.id());
  if (it == leases_.end()) return {};
  return arm(copy.id(), {it->second.epoch, it->second.deadline, {user}});
}

}  // namespace panal
