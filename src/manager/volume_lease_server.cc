#include "manager/volume_lease_server.h"

#include "base/log.h"
#include "base/text.h"
#include "manager/leader_errors.h"
#include "store/rules.h"
#include "swarm/volumes/observations.h"

namespace panal {

// The request is the Raft ID of the manager that restarts.
static constexpr const char* kRestartMethod = "/panal.Manager/PrepareRestart";
static constexpr Duration kRestartTimeout = 5s;
static constexpr const char* kTermMethod = "/panal.Manager/Term";
static constexpr Duration kTermTimeout = 1s;
static constexpr Duration kHandoutTimeout = 2s;
// Renewals stay extended for this long, because the daemon needs some time to stop.
static constexpr Duration kHandoutPeriod = 10s;
static constexpr Duration kResponseFlushDelay = 100ms;  // lets the last grant leave before the daemon stops
static constexpr Duration kApplyTimeout = 1s;
static constexpr int kMaxCommitAttempts = 3;
static constexpr size_t kMaxRequestBytes = 1 << 20;

void VolumeLeaseServer::start() {
  deps_.transport.serve(kTermMethod, {"manager"}, [this](Peer, std::string) { return on_term(); });
  deps_.transport.serve(kRenewLeasesMethod, {"manager", "worker"},
                        std::bind_front(&VolumeLeaseServer::on_renew, this));
  deps_.transport.serve(kRestartMethod, {"manager"},
                        [this](Peer, std::string raft_id) { return on_manager_restart(std::move(raft_id)); });
}

Task<void> VolumeLeaseServer::join() {
  co_await deps_.transport.stop_serving(kRenewLeasesMethod);
  co_await deps_.transport.stop_serving(kRestartMethod);
  co_await deps_.transport.stop_serving(kTermMethod);
  co_await scope_.join();
}

// ---- Confirming the leadership without a write to the Raft log. A voter that is still in this leader's term
// has not elected another one.

// Returns the response to kTermMethod. The ID guards against an address that now belongs to another manager.
static std::string encode_term(raft::Id id, raft::Term term) {
  return std::to_string(id) + " " + std::to_string(term);
}

struct VolumeLeaseServer::TermRound {
  raft::Term term = 0;
  size_t confirmations = 0, pending = 0;
  Event changed;
};

Task<Result<std::string>> VolumeLeaseServer::on_term() {
  if (deps_.raft.is_stopping() || deps_.raft.replica().has_failed())
    co_return fail(Code::kUnavailable, "this manager has stopped");
  co_return encode_term(deps_.raft.id(), deps_.raft.replica().term());
}

// Requests one voter's term, and counts a confirmation if it is the term of the round.
Task<void> VolumeLeaseServer::ask_term(std::shared_ptr<TermRound> round, raft::Id voter,
                                       std::string address) {
  const auto response = co_await deps_.transport.call(std::move(address), kTermMethod, "", kTermTimeout);
  round->confirmations += response && *response == encode_term(voter, round->term);
  --round->pending;
  round->changed.notify(deps_.loop);
}

// Returns true if this manager is the leader, and no other one was elected before the call. The response of
// the member `excluded` does not count, even if that is this manager.
Task<bool> VolumeLeaseServer::confirm_leadership(raft::Id excluded) {
  if (!deps_.raft.is_leader()) co_return false;
  const auto round = std::make_shared<TermRound>();
  round->term = deps_.raft.replica().term();
  size_t voters = 0;
  for (const raft::Server& server : deps_.raft.replica().newest_configuration()) {
    if (server.role != raft::Role::kVoter) continue;
    // An excluded voter still counts toward the size of the majority.
    ++voters;
    if (server.id == excluded) continue;
    if (server.id == deps_.raft.id()) {
      ++round->confirmations;
      continue;
    }
    ++round->pending;
    // The address that Raft last sent to is preferred, because the configured one is wrong inside the tunnel
    // or after the member has moved.
    const std::string last_used = deps_.raft.peers().address(server.id);
    scope_.spawn(ask_term(round, server.id, last_used.empty() ? server.address : last_used));
  }
  const auto has_majority = [&] { return round->confirmations * 2 > voters; };
  // Every call has a timeout, which also ends this wait.
  (void)co_await round->changed.wait_until(deps_.loop, [&] { return has_majority() || round->pending == 0; });
  co_return has_majority() && deps_.raft.is_leader() && deps_.raft.replica().term() == round->term;
}

// ---- Renewals

// Returns the claimed volume if the node may hold its lease, or null. A primary that a user wants to replace
// gets no further lease.
const ClusterVolume* VolumeLeaseServer::find_leased(const std::string& node_id,
                                                    const LeaseClaim& claim) const {
  const ClusterVolume* volume = deps_.raft.store().volume(claim.volume_id);
  const bool is_valid = volume && volume->primary == node_id && volume->epoch == claim.epoch &&
                        volume->options.failover == FailoverMode::kAuto && volume->failover_target.empty();
  return is_valid ? volume : nullptr;
}

// Confirms this leader with a majority, and waits until it has applied its current log. That log may end with
// a failover that was planned before the lease request arrived.
Task<Result<>> VolumeLeaseServer::confirm_state() {
  RaftNode& raft = deps_.raft;
  const raft::Index last_index = raft.replica().last_index();
  const raft::Term term = raft.replica().term();
  if (!co_await confirm_leadership()) co_return fail(Code::kUnavailable, "the leader has no quorum");
  const auto has_ended = [&] { return !raft.is_leader() || raft.replica().applied() >= last_index; };
  (void)co_await raft.changed().wait_until(deps_.loop, has_ended, kApplyTimeout);
  if (!raft.is_leader() || raft.replica().term() != term || raft.replica().applied() < last_index)
    co_return fail(Code::kUnavailable, "the leader has not committed its latest writes");
  co_return Result<>{};
}

// Records a new extension in these volumes, and returns it. It is derived from the store's index, so it is
// higher than all earlier ones.
Task<Result<uint64_t>> VolumeLeaseServer::commit_extension(std::set<std::string> volume_ids) {
  const Store& store = deps_.raft.store();
  for (int attempt = 1;; ++attempt) {
    if (!deps_.raft.is_leader()) co_return not_leader();
    const uint64_t extension = store.index + 1;
    Command command;
    command.time = deps_.loop.wall_now();
    for (const std::string& id : volume_ids) {
      if (!store.volume(id)) continue;
      ClusterVolume volume = *store.volume(id);
      volume.lease_extension = extension;
      command.put(Kind::kVolume, volume, volume.meta.version);
    }
    if (command.empty()) co_return extension;
    const auto committed = co_await deps_.proposer.commit(std::move(command));
    if (committed) co_return extension;
    if (!committed.error().is(kOutOfSequence) || attempt == kMaxCommitAttempts)
      co_return fail(committed.error());
  }
}

// Returns true for kHandoutPeriod after on_manager_restart() has begun to extend the leases in this term.
bool VolumeLeaseServer::is_handing_out() const {
  return handout_.term == deps_.raft.replica().term() && deps_.loop.now() < handout_.until;
}

// Builds the grant for one volume. The lease is extended while a manager restarts, or if the primary's own
// daemon does. `own_extension` is the number that was committed for the latter, or 0.
// An ordinary grant names the extension that it ends, and no extended lease follows under that number. When
// the node repeats the number, it therefore holds no extended lease.
LeaseGrant VolumeLeaseServer::make_grant(const ClusterVolume& volume, uint64_t own_extension) {
  const bool is_handed_out =
      is_handing_out() && handout_.extension != 0 && volume.lease_extension == handout_.extension;
  if (is_handed_out) handout_.waiting.erase(volume.meta.id);
  if (is_handed_out || (own_extension != 0 && volume.lease_extension >= own_extension))
    return {.volume_id = volume.meta.id, .duration_ms = kExtendedLeaseDuration / 1ms};
  return {.volume_id = volume.meta.id,
          .duration_ms = kLeaseDuration / 1ms,
          .ends_extension = is_handing_out() ? 0 : volume.lease_extension};
}

// Handles a primary's lease request, and responds with a grant for each claim that is still valid.
Task<Result<std::string>> VolumeLeaseServer::on_renew(Peer peer, std::string bytes) {
  if (!deps_.raft.is_leader()) co_return redirect_to_leader(deps_.raft.leader_address());
  if (bytes.size() > kMaxRequestBytes) co_return fail(Code::kTooLarge, "the lease request is too large");
  CO_TRY(const LeaseRequest request, decode_json<LeaseRequest>(bytes));

  // The renewal is recorded first. From here on, the planner starts no failover for the length of a lease.
  std::set<std::string> renewed;
  for (const LeaseClaim& claim : request.claims) {
    const ClusterVolume* volume = find_leased(peer.node_id, claim);
    if (!volume) continue;
    renewed.insert(claim.volume_id);
    if (deps_.observations.record_renewal(*volume, claim.ended_extension, deps_.loop.now()))
      deps_.wake_leader.notify(deps_.loop);
  }
  if (renewed.empty()) co_return encode_json(LeaseResponse{});

  const raft::Term term = deps_.raft.replica().term();
  uint64_t extension = 0;
  // A primary whose own daemon is about to restart gets extended leases.
  if (request.is_restarting) {
    CO_TRY(extension, co_await commit_extension(renewed));
  }
  CO_TRYV(co_await confirm_state());
  if (deps_.raft.replica().term() != term) co_return not_leader();

  // The claims are checked again, because a failover may have been applied during the waits above.
  LeaseResponse response;
  for (const LeaseClaim& claim : request.claims)
    if (const ClusterVolume* volume = find_leased(peer.node_id, claim);
        volume && renewed.contains(claim.volume_id))
      response.grants.push_back(make_grant(*volume, extension));
  granted_.notify(deps_.loop);
  co_return encode_json(response);
}

// ---- The restart of a manager

Task<void> VolumeLeaseServer::extend_before_restart() {
  const auto is_automatic = [](const auto& entry) {
    return entry.second.options.failover == FailoverMode::kAuto;
  };
  if (std::ranges::none_of(deps_.raft.store().volumes, is_automatic)) co_return;
  const std::string raft_id = std::to_string(deps_.raft.id());
  const std::string leader = deps_.raft.leader_address();
  Result<std::string> result = not_leader();
  if (deps_.raft.is_leader())
    result = co_await on_manager_restart(raft_id);
  else if (!leader.empty())
    result = co_await deps_.transport.call(leader, kRestartMethod, raft_id, kRestartTimeout);
  if (!result)
    log::warn("failed to extend the leases of cluster volumes", {{"error", result.error().message}});
}

// Prepares the restart of the manager with this Raft ID. If the swarm has no quorum without it, this extends
// the leases and waits briefly until the primaries have fetched them. Each primary sees the extension in its
// assignments, and renews its lease at once.
Task<Result<std::string>> VolumeLeaseServer::on_manager_restart(std::string raft_id) {
  if (!deps_.raft.is_leader()) co_return not_leader();
  // No lease needs an extension if the other managers form a quorum without the one that restarts.
  if (co_await confirm_leadership(std::strtoull(raft_id.c_str(), nullptr, 10))) co_return "";

  // A primary whose lease has run out is left alone, so that its failover is not delayed.
  std::set<std::string> volume_ids;
  deps_.observations.set_time(deps_.loop.now());
  for (const auto& [id, volume] : deps_.raft.store().volumes)
    if (volume.is_lease_enforced && deps_.observations.lease_remaining(volume) > kLeaseMargin)
      volume_ids.insert(id);
  handout_ = {
      .term = deps_.raft.replica().term(), .until = deps_.loop.now() + kHandoutPeriod, .waiting = volume_ids};
  const MonoTime until = handout_.until;
  CO_TRY(const uint64_t extension, co_await commit_extension(std::move(volume_ids)));
  if (handout_.until == until) handout_.extension = extension;  // Otherwise, a later restart has taken over.
  const auto has_ended = [this] { return handout_.waiting.empty() || !deps_.raft.is_leader(); };
  (void)co_await granted_.wait_until(deps_.loop, has_ended, kHandoutTimeout);
  co_await deps_.loop.sleep(kResponseFlushDelay);
  co_return "";
}

}  // namespace panal
