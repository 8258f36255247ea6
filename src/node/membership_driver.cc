#include "node/membership_driver.h"

#include <algorithm>

#include "agent/volumes/node_volumes.h"
#include "base/log.h"
#include "node/private_restore.h"
#include "node/swarm_member.h"
#include "node/unlock_key.h"
#include "swarm/control/volumes.h"

namespace panal {

using membership::Finished;
using membership::Request;

MembershipDriver::MembershipDriver(const SwarmDeps& deps, NodeIdentity& identity, CaServer& ca,
                                   ManagerHooks& hooks, Scope& background)
    : deps_(deps),
      identity_(identity),
      ca_(ca),
      hooks_(hooks),
      background_(background),
      joiner_({deps.loop, deps.crypto, deps.transport, background, deps.network, identity,
               std::bind_front(&MembershipDriver::complete_join, this)}) {}

ManagerPtr MembershipDriver::manager() const { return member_ ? member_->host().manager() : nullptr; }

Error MembershipDriver::not_manager_error() const {
  return member_ ? member_->host().not_manager_error() : panal::not_manager_error(identity_);
}

// Any previous member must have stopped.
SwarmMember& MembershipDriver::build_member() {
  member_ = std::make_shared<SwarmMember>(deps_, identity_, ca_, hooks_, background_);
  if (shutdown_.is_cancelled()) member_->shutdown();
  return *member_;
}

// Creates the cluster volume with this node as its primary, unless a volume of that name exists.
static Task<Result<>> claim_volume(const SwarmDeps& deps, ManagerPtr manager,
                                   control::VolumeRequest request) {
  if (!manager) co_return fail(Code::kUnavailable, "this node is no longer a manager");
  if (manager->store().volume_by_name(request.name)) co_return Result<>{};
  CO_TRY(Command creation,
         control::create_volume({manager->store(), deps.entropy, deps.loop.wall_now()}, request));
  co_return co_await manager->propose(std::move(creation));
}

// The cluster volumes outlive each member, so they reach the swarm through the driver.
VolumeSwarm MembershipDriver::volume_swarm() const {
  const std::string& node_id = identity_.membership().node_id;
  VolumeSwarm swarm{node_id, identity_.membership().cluster_id};
  swarm.managers = [this] {
    return member_ ? member_->client().manager_addresses() : std::vector<std::string>{};
  };
  swarm.store = [this] { return manager() ? &manager()->store() : nullptr; };
  swarm.claim = [this, node_id](std::string name, Labels labels, Labels options) {
    return claim_volume(deps_, manager(), {std::move(name), std::move(labels), std::move(options), node_id});
  };
  return swarm;
}

// ---- Starting and stopping the daemon

Result<> MembershipDriver::resume() {
  TRYV(identity_.load_membership());
  if (!identity_.state().is_member()) {
    if (deps_.volumes) deps_.volumes->start();  // On a member, they start with the agent.
    return {};
  }

  if (!identity_.is_locked()) return start_from_saved_credentials();
  log::warn("the swarm is locked; run docker swarm unlock to start this manager");
  start_locked();
  return {};
}

Result<> MembershipDriver::start_from_saved_credentials() {
  SwarmMember& member = build_member();
  TRYV(identity_.load_credentials());
  // A crash may have interrupted a demotion.
  if (identity_.membership().raft_id == 0 && (!identity_.has_unsaved_changes() || identity_.save()))
    remove_raft_log(*deps_.files, deps_.dir);
  TRYV(member.resume());
  member.start(volume_swarm());
  deps_.vault->remove_unused_keys();
  return {};
}

// The agent has no credentials, but its saved tables keep the running containers reachable.
void MembershipDriver::start_locked() {
  build_member().roaming().addresses().reconcile();
  member_->start(volume_swarm());
}

static Result<> unlock_vault(Vault& vault, const std::string& input) {
  TRY(const std::string key, parse_unlock_key(input));
  auto unlocked = vault.unlock(key);
  if (!unlocked && unlocked.error().code == Code::kForbidden)
    return fail(Code::kInvalid, "swarm could not be unlocked: invalid key provided");
  return unlocked;
}

Task<Result<>> MembershipDriver::unlock(std::string key) {
  // Only a manager can be locked, so any other node reports that it is not one.
  if (!identity_.is_locked() && !manager()) co_return fail(not_manager_error());
  CO_TRYV(identity_.request(Request::kUnlock));
  if (auto unlocked = unlock_vault(*deps_.vault, key); !unlocked) {
    identity_.observe(membership::UnlockFailed{});
    co_return unlocked;
  }

  co_await member_->stop();
  if (shutdown_.is_cancelled()) co_return fail(Code::kUnavailable, "the daemon is shutting down");
  auto started = start_from_saved_credentials();
  if (started) {
    identity_.observe(Finished{});
    co_return started;
  }

  // The node returns to its locked state, so that the user can try again. The reset discards the vault's
  // decrypted keys, and opening it finds them encrypted.
  co_await member_->stop();
  deps_.vault->reset();
  (void)deps_.vault->open();  // The error of the start is the one to report.
  // The start may have turned autolock off, to finish an interrupted demotion.
  identity_.observe(identity_.is_locked() ? membership::Observation(membership::UnlockFailed{}) : Finished{});
  start_locked();
  co_return started;
}

void MembershipDriver::shutdown() {
  shutdown_.cancel();
  joiner_.cancel();
  if (member_) member_->shutdown();
}

// ---- Entering a swarm

Task<Result<std::string>> MembershipDriver::init(InitOptions options) {
  if (options.force_new_cluster) {
    CO_TRYV(co_await recover_quorum(address_options(options)));
  } else {
    CO_TRYV(identity_.request(Request::kInit));
    auto created = co_await build_member().bootstrap().create(std::move(options));
    CO_TRYV(co_await finish_entering(std::move(created)));
  }
  co_return identity_.membership().node_id;
}

Task<Result<std::string>> MembershipDriver::restore(InitOptions options, std::string snapshot) {
  CO_TRYV(next(identity_.state(), Request::kRestore));  // This error precedes that of the backup.
  Store backup;
  if (!backup.restore(snapshot) || backup.cluster.meta.id.empty() || backup.index == 0)
    co_return fail(Code::kInvalid, "the swarm backup is incomplete or damaged");

  keep_swarm_private(backup, options);

  // The backup cannot know which nodes still exist. Each is ready once it connects, and down if it does not.
  for (auto& [id, node] : backup.nodes)
    if (node.state == NodeState::kReady) node.state = NodeState::kUnknown;
  snapshot = backup.snapshot();

  CO_TRYV(identity_.request(Request::kRestore));
  auto restored =
      co_await build_member().bootstrap().restore(std::move(options), std::move(backup), std::move(snapshot));
  CO_TRYV(co_await finish_entering(std::move(restored)));
  co_return identity_.membership().node_id;
}

Task<Result<>> MembershipDriver::complete_join(Admission admission) {
  identity_.observe(membership::Admitted{});
  auto joined = co_await build_member().bootstrap().join(std::move(admission));
  co_return co_await finish_entering(std::move(joined));
}

// After a failure, the node is in no swarm.
Task<Result<>> MembershipDriver::finish_entering(Result<> result) {
  if (result) {
    member_->start(volume_swarm());
  } else {
    (void)co_await member_->abandon();  // The next attempt removes whatever is left.
    member_.reset();
  }
  identity_.observe(Finished{});
  co_return result;
}

// Implements `docker swarm init --force-new-cluster`. A failure leaves the membership in place, so that the
// user can try again.
Task<Result<>> MembershipDriver::recover_quorum(AddressOptions addresses) {
  CO_TRYV(identity_.request(Request::kRecover));
  // Clients always send a listen address, so the default one does not replace an earlier choice.
  if (addresses.listen == kDefaultListenAddress) addresses.listen.clear();
  auto recovered = co_await member_->roaming().addresses().update(std::move(addresses));
  if (recovered) {
    co_await member_->stop();
    recovered = co_await build_member().force_new_cluster();
    if (recovered) member_->start(volume_swarm());
  }
  identity_.observe(Finished{});
  co_return recovered;
}

// ---- Addresses

Task<Result<>> MembershipDriver::update_addresses(AddressOptions options) {
  CO_TRYV(identity_.request(Request::kChangeAddresses));
  const std::shared_ptr<SwarmMember> member = member_;
  co_return co_await member->roaming().addresses().update(std::move(options));
}

Task<Result<std::string>> MembershipDriver::add_manager_address(std::string option) {
  CO_TRYV(identity_.request(Request::kChangeAddresses));
  const std::shared_ptr<SwarmMember> member = member_;
  co_return co_await member->roaming().add_manager_address(std::move(option));
}

// ---- Leaving a swarm

static std::unexpected<Error> manager_leave_needs_force(const Manager& manager) {
  const auto voters =
      std::ranges::count(manager.replica().configuration(), raft::Role::kVoter, &raft::Server::role);
  const std::string prefix =
      "You are attempting to leave the swarm on a node that is participating as a manager. ";
  if (voters <= 1)
    return fail(Code::kUnavailable,
                prefix +
                    "Removing the last manager erases all current state of the swarm. Use "
                    "`--force` to ignore this message.");
  return fail(
      Code::kUnavailable,
      prefix + "Removing this node leaves " + std::to_string(voters - 1) + " managers out of " +
          std::to_string(voters) +
          ". Without a Raft quorum your swarm will be inaccessible. The only way to restore a swarm "
          "that has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to "
          "suppress this message.");
}

Task<Result<>> MembershipDriver::leave(bool force) {
  // A role change retries forever if no leader accepts it. --force ends it.
  if (const auto member = member_; force && identity_.state().is_changing_certificate())
    co_await member->roles().abort();
  const Request request = force ? Request::kForceLeave : Request::kLeave;
  CO_TRYV(next(identity_.state(), request));
  if (manager() && !force) co_return manager_leave_needs_force(*manager());

  CO_TRYV(identity_.request(request));
  joiner_.cancel();
  if (!member_) co_return Result<>{};  // The join had not taken effect.
  auto erased = co_await member_->leave();
  member_.reset();
  identity_.observe(Finished{});
  co_return erased;
}

}  // namespace panal
