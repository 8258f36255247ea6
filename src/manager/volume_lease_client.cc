#include "manager/volume_lease_client.h"

#include "base/log.h"
#include "manager/leader_errors.h"

namespace panal {

static constexpr Duration kRenewTimeout = 1500ms;
static constexpr Duration kRetryDelay = 250ms;
// How long a stopping daemon tries to get extended leases. This covers an election.
static constexpr Duration kExtendTimeout = 4s;

void VolumeLeaseClient::start() {
  is_started_ = true;
  if (!leases_.empty()) scope_.spawn(run());
}

void VolumeLeaseClient::stop() {
  is_stopping_ = true;
  wake_.notify(deps_.loop);
}

Task<void> VolumeLeaseClient::join() { co_await scope_.join(); }

void VolumeLeaseClient::assign(const std::vector<ClusterVolume>& volumes) {
  const auto previous = std::exchange(leases_, {});
  for (const ClusterVolume& volume : volumes) {
    if (volume.primary != deps_.node_id || volume.options.failover != FailoverMode::kAuto) continue;
    Lease lease{{volume.meta.id, volume.epoch}, volume.lease_extension};
    // A lease belongs to one epoch, which increases with each new primary. A new epoch needs a lease at once.
    const auto known = previous.find(volume.meta.id);
    const bool is_new = known == previous.end() || known->second.claim.epoch != volume.epoch;
    if (!is_new) lease.claim = known->second.claim;
    // A new extension means that a manager is about to restart, and waits for this node to fetch it.
    is_due_ |= is_new || lease.extension > known->second.extension;
    leases_[volume.meta.id] = std::move(lease);
  }
  if (!is_due_) return;
  wake_.notify(deps_.loop);
  if (is_started_ && !is_running_ && !is_stopping_ && !is_restarting_) scope_.spawn(run());
}

// Renews the leases periodically, and sooner after a failure or when `is_due_` is set. The final notification
// wakes extend_for_restart(), which waits for this loop to end.
Task<void> VolumeLeaseClient::run() {
  is_running_ = true;
  while (!leases_.empty() && !is_stopping_ && !is_restarting_) {
    is_due_ = false;
    const bool is_renewed = co_await renew();
    const auto is_interrupted = [this] { return is_due_ || is_stopping_ || is_restarting_; };
    (void)co_await wake_.wait_until(deps_.loop, is_interrupted,
                                    is_renewed ? kLeaseRenewalInterval : kRetryDelay);
  }
  is_running_ = false;
  wake_.notify(deps_.loop);
}

// This first waits for run() to end, so that an ordinary grant cannot arrive after an extended one. With
// `is_restarting_` set, renew() then asks for extended leases.
Task<void> VolumeLeaseClient::extend_for_restart() {
  is_restarting_ = true;
  wake_.notify(deps_.loop);
  (void)co_await wake_.wait_until(deps_.loop, [this] { return !is_running_; });
  const MonoTime deadline = deps_.loop.now() + kExtendTimeout;
  while (!leases_.empty()) {
    if (co_await renew()) co_return;
    if (deps_.loop.now() >= deadline) {
      log::warn("failed to extend the leases of cluster volumes; their tasks pause if the daemon stays down");
      co_return;
    }
    co_await deps_.loop.sleep(kRetryDelay);
  }
}

Task<Result<LeaseResponse>> VolumeLeaseClient::call(std::string address, LeaseRequest request) {
  CO_TRY(const std::string response, co_await deps_.transport.call(std::move(address), kRenewLeasesMethod,
                                                                   encode_json(request), kRenewTimeout));
  co_return decode_json<LeaseResponse>(response);
}

// Requests all leases in one call, and applies the grants. Returns true if the leader has responded, even
// with fewer grants. After a failure, the next request goes to the leader that the manager has named, or else
// to the next manager in turn.
Task<bool> VolumeLeaseClient::renew() {
  const std::vector<std::string> managers = deps_.managers();
  if (leader_.empty() && managers.empty()) co_return false;
  const std::string address = leader_.empty() ? managers[next_manager_++ % managers.size()] : leader_;
  LeaseRequest request{.claims = {}, .is_restarting = is_restarting_};
  for (const auto& [id, lease] : leases_) request.claims.push_back(lease.claim);

  // A lease counts from when the request was sent, so that it always ends here before it ends on the leader.
  const Duration sent_at = deps_.boot_time();
  const auto response = co_await call(address, request);
  leader_ = response ? address : parse_leader_redirect(response.error()).value_or("");
  if (!response) {
    log::debug("failed to renew the leases of cluster volumes",
               {{"address", address}, {"error", response.error().message}});
    co_return false;
  }

  for (const LeaseGrant& grant : response->grants) {
    const auto claim = std::ranges::find(request.claims, grant.volume_id, &LeaseClaim::volume_id);
    const auto lease = leases_.find(grant.volume_id);
    // A grant is ignored if the volume was unassigned or its epoch has changed during the call.
    if (is_stopping_ || claim == request.claims.end() || lease == leases_.end() ||
        lease->second.claim.epoch != claim->epoch)
      continue;
    // If this grant replaces an extension, the next request confirms that and is sent at once, because the
    // leader may fail over sooner once it knows that the extension has ended.
    const bool ends_extension = grant.ends_extension > claim->ended_extension;
    const auto applied = deps_.on_granted(grant.volume_id, claim->epoch, sent_at + grant.duration_ms * 1ms);
    if (!applied)
      log::warn("failed to apply the lease of a cluster volume", {{"error", applied.error().message}});
    if (!applied || !ends_extension || !leases_.contains(grant.volume_id)) continue;
    leases_[grant.volume_id].claim.ended_extension = grant.ends_extension;
    is_due_ = true;
  }
  co_return true;
}

}  // namespace panal
