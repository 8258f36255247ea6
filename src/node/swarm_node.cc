#include "node/swarm_node.h"

#include <algorithm>

#include "agent/volumes/node_volumes.h"
#include "base/log.h"
#include "node/volume_swarm.h"
#include "swarm/transport.h"

namespace panal {

static constexpr Duration kBecomeVoterTimeout = 20s;

static std::unexpected<Error> operation_in_progress() {
  return fail(Code::kUnavailable,
              "another swarm init, join, leave or restore is in progress on this node: try again when it has "
              "finished");
}

static std::unexpected<Error> already_in_swarm() {
  return fail(Code::kUnavailable,
              "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join "
              "another one.");
}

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

SwarmNode::SwarmNode(Deps deps)
    : deps_(std::move(deps)),
      identity_({.crypto = deps_.crypto,
                 .transport = deps_.transport,
                 .files = *deps_.files,
                 .vault = *deps_.vault,
                 .dir = deps_.dir,
                 .on_certificate_changed =
                     [this](const Crypto::Subject& subject) {
                       renewer_.schedule(subject);
                       transport_.on_certificate_changed(subject);
                     },
                 .on_membership_changed =
                     [this] {
                       locator_.reconcile_socket();
                       announcer_.reconcile();
                       lan_search_.reconcile();
                       transport_.on_identity_saved();
                       membership_changed.emit();
                     }}),
      ca_(deps_.loop, deps_.entropy, deps_.crypto, deps_.http, identity_.credentials()),
      host_({.loop = deps_.loop,
             .entropy = deps_.entropy,
             .transport = deps_.transport,
             .identity = identity_,
             .directory = directory_,
             .background = background_,
             .open_disk = [this] { return deps_.open_disk(deps_.dir + "/raft", *deps_.vault); },
             .make_core = deps_.make_core,
             .retention = deps_.retention,
             .heartbeat_scale_nodes = deps_.heartbeat_scale_nodes,
             .resolve_digest = resolve_digest,
             .on_command = [this](const Store& store,
                                  const Command* command) { command_committed.emit(store, command); },
             .on_applied =
                 [this](const Store& store) {
                   autolock_.reconcile();
                   store_applied.emit(store);
                 },
             .on_recovered = [this] { roles_.reconcile(); }}),
      client_(deps_.loop, deps_.transport, identity_, host_, directory_,
              [this] { return transport_.outer_manager_addresses(); }),
      transport_({.loop = deps_.loop,
                  .entropy = deps_.entropy,
                  .transport = deps_.transport,
                  .network = deps_.network,
                  .tunnel = deps_.tunnel,
                  .files = deps_.files,
                  .vault = *deps_.vault,
                  .dir = deps_.dir,
                  .identity = identity_,
                  .directory = directory_,
                  .require_manager = [this] { return host_.require_manager(); },
                  .manager_addresses = [this] { return client_.manager_addresses(); },
                  .has_session = [this] { return is_connected(); },
                  .on_changed = [this] { on_transport_changed(); },
                  .on_resynced =
                      [this] {
                        if (agent_) agent_->retry_now();
                      }}),
      listener_(deps_.loop, deps_.transport, identity_, host_),
      renewer_({deps_.loop, deps_.entropy, deps_.crypto, deps_.transport, identity_, ca_, client_,
                background_, [this] { roles_.reconcile(); }}),
      root_rotation_({deps_.loop, deps_.crypto, identity_, renewer_, client_, background_,
                      [this] {
                        if (agent_) agent_->restart_session();
                      }}),
      roles_({deps_.loop, *deps_.files, *deps_.vault, identity_, renewer_, host_, client_, listener_,
              background_, deps_.dir + "/raft"}),
      autolock_({deps_.loop, *deps_.vault, identity_, renewer_, host_, background_}),
      bootstrap_({deps_.loop, deps_.entropy, deps_.crypto, identity_, ca_, host_, listener_, deps_.network,
                  [this] { return describe(); }, transport_}),
      joiner_({deps_.loop, deps_.crypto, deps_.transport, background_, deps_.network,
               std::bind_front(&SwarmNode::complete_join, this)}),
      join_server_({deps_.loop, deps_.entropy, identity_, host_, ca_}),
      image_authorizer_(deps_.transport, host_, client_),
      prefetch_server_(deps_.loop, deps_.transport, deps_.images, background_),
      saved_tables_(deps_.loop, deps_.files, deps_.dir + "/tables.json", background_),
      addresses_({.loop = deps_.loop,
                  .network = deps_.network,
                  .transport = deps_.transport,
                  .identity = identity_,
                  .host = host_,
                  .listener = listener_,
                  .background = background_,
                  .on_changed = [this] { on_addresses_changed(); },
                  .on_host_changed = [this] { transport_.on_host_addresses(addresses_.host_addresses()); }}),
      locator_({.loop = deps_.loop,
                .entropy = deps_.entropy,
                .crypto = deps_.crypto,
                .network = deps_.network,
                .transport = deps_.transport,
                .identity = identity_,
                .host = host_,
                .client = client_,
                .background = background_,
                .is_connected = [this] { return is_connected(); },
                .on_searching = [this] { addresses_.recheck(); },
                .on_manager_moved =
                    [this] {
                      if (agent_) agent_->retry_now();
                    },
                .on_call_failed = std::bind_front(&TransportReconciler::on_call_failed, &transport_)}),
      announcer_({deps_.loop, deps_.transport, identity_, host_, locator_, background_,
                  [this] { return saved_tables_.load().value_or(Assignments{}).mesh_nodes; }}),
      lan_search_(
          {deps_.loop, deps_.entropy, deps_.crypto, deps_.network, identity_, transport_, background_}) {
  // No request arrives until the node has joined a swarm and listens.
  join_server_.serve(deps_.transport);
  if (deps_.images) {
    deps_.images->authorize_worker = std::bind_front(&ImageAuthorizer::authorize, &image_authorizer_);
    deps_.images->platform_of_node = std::bind_front(&ImageAuthorizer::platform_of, &image_authorizer_);
    deps_.images->serve();
  }
}

SwarmNode::~SwarmNode() = default;

std::string SwarmNode::joining_state() const {
  if (joiner_.is_pending()) return "pending";
  return joiner_.error().empty() ? "inactive" : "error";
}

std::optional<Error> SwarmNode::lock_error() const {
  return identity_.is_locked() ? std::optional(swarm_locked_error()) : std::nullopt;
}

std::string SwarmNode::join_token(NodeRole role) const {
  return manager() ? ca_.join_token(manager()->store().cluster, role) : "";
}

Result<Crypto::IssuerInfo> SwarmNode::issuer() const {
  return deps_.crypto.issuer_info(manager()->store().cluster.ca_certificate);
}

// ---- Starting and stopping the daemon

Task<Result<>> SwarmNode::resume() {
  CO_TRYV(identity_.load_membership());
  // Outside a swarm, the cluster volumes start here. On a member, start_agent() starts them.
  if (!is_active() && deps_.volumes) deps_.volumes->start();
  if (!is_active()) co_return Result<>{};
  if (!identity_.is_locked()) co_return resume_membership();

  log::warn("the swarm is locked; run docker swarm unlock to start this manager");
  addresses_.reconcile();
  start_agent();  // The saved tables keep running containers reachable.
  co_return Result<>{};
}

Result<> SwarmNode::resume_membership() {
  TRYV(identity_.load_credentials());
  addresses_.reconcile();
  if (role() == NodeRole::kManager)
    host_.restart_with_retry();
  else if (deps_.vault->requires_unlock_key())  // A crash interrupted the demotion.
    TRYV(deps_.vault->set_unlock_key("", 0));

  TRYV(listener_.listen());
  start_agent();
  deps_.vault->remove_unused_keys();
  return {};
}

Task<Result<>> SwarmNode::unlock(std::string key) {
  if (!identity_.is_locked()) {
    // Only a manager can be locked, so any other node reports that it is not one.
    CO_TRYV(host_.require_manager());
    co_return fail(Code::kConflict, "swarm is not locked");
  }
  if (identity_.lock().changing_membership) co_return operation_in_progress();
  CO_TRYV(autolock_.unlock(key));

  // A locked node runs an agent without credentials for its saved tables, which a new one replaces.
  identity_.lock().changing_membership = true;
  co_await stop_agent_and_manager();
  identity_.lock().changing_membership = false;
  if (stopping_) co_return fail(Code::kUnavailable, "the daemon is shutting down");

  auto resumed = resume_membership();
  if (!resumed) {
    // The node returns to its locked state, so that the user can try again.
    autolock_.lock();
    start_agent();
  }
  co_return resumed;
}

Task<void> SwarmNode::prepare_restart() {
  if (!deps_.volumes) co_return;
  if (const ManagerPtr own = manager()) co_await own->extend_volume_leases();
  co_await deps_.volumes->extend_leases_for_restart();
}

// The manager runs until the process exits, so that a leader can still commit its own agent's final message.
void SwarmNode::shutdown() {
  stopping_ = true;
  host_.stop_retrying();
  joiner_.cancel();
  renewer_.stop();
  root_rotation_.stop();
  roles_.stop();
  autolock_.stop();
  listener_.stop();
  stop_following_addresses();
  transport_.shutdown();
  if (agent_) agent_->shutdown(/*containers_keep_running=*/true);
  if (deps_.volumes) deps_.volumes->shutdown();
}

Task<void> SwarmNode::wait_stopped() {
  co_await background_.join();
  if (agent_) {  // The background work may have started a new one.
    agent_->shutdown(/*containers_keep_running=*/true);
    co_await agent_->join();
  }
  if (deps_.volumes) co_await deps_.volumes->join();
  co_await host_.stop();
  co_await transport_.stop();
}

// ---- Entering a swarm

Task<Result<std::string>> SwarmNode::init(InitOptions options) {
  if (identity_.lock().is_held()) co_return operation_in_progress();
  if (options.force_new_cluster) co_return co_await recover_quorum(address_options(options));
  if (is_active() || joiner_.is_pending()) co_return already_in_swarm();

  joiner_.clear_error();
  identity_.lock().changing_membership = true;
  auto created = co_await bootstrap_.create(std::move(options));
  CO_TRYV(co_await finish_entering(std::move(created)));
  co_return node_id();
}

// Implements `docker swarm init --force-new-cluster`, and returns this node's ID. A failure leaves the
// membership in place, so that the user can try again.
Task<Result<std::string>> SwarmNode::recover_quorum(AddressOptions addresses) {
  joiner_.clear_error();
  if (identity_.is_locked()) co_return fail(swarm_locked_error());
  // A node without a Raft ID has no Raft log from which to recover.
  if (!is_active() || raft_id() == 0)
    co_return fail(Code::kInvalid, "--force-new-cluster can only be used on a node that is or was a manager");

  identity_.lock().changing_membership = true;
  // Clients always send a listen address, so the default one does not replace an earlier choice.
  if (addresses.listen == kDefaultListenAddress) addresses.listen.clear();
  auto recovered = co_await addresses_.update(std::move(addresses));
  if (recovered) {
    co_await stop_agent_and_manager();
    recovered = co_await bootstrap_.force_new_cluster();
    if (recovered) start_agent();
  }
  identity_.lock().changing_membership = false;
  if (!recovered) co_return fail(recovered.error());
  co_return node_id();
}

Task<Result<std::string>> SwarmNode::restore(InitOptions options, std::string snapshot) {
  if (identity_.lock().is_held()) co_return operation_in_progress();
  if (is_active() || joiner_.is_pending())
    co_return fail(Code::kUnavailable,
                   "This node is already part of a swarm. Use \"docker swarm leave\" to leave it first.");
  Store backup;
  if (!backup.restore(snapshot) || backup.cluster.meta.id.empty() || backup.index == 0)
    co_return fail(Code::kInvalid, "the swarm backup is incomplete or damaged");

  identity_.lock().changing_membership = true;
  auto restored = co_await bootstrap_.restore(std::move(options), std::move(backup), std::move(snapshot));
  CO_TRYV(co_await finish_entering(std::move(restored)));
  co_return node_id();
}

Task<Result<>> SwarmNode::join(JoinOptions options) {
  if (identity_.lock().changing_membership) co_return operation_in_progress();
  if (is_active() || joiner_.is_pending()) co_return already_in_swarm();
  co_return co_await joiner_.join(std::move(options));
}

Task<Result<>> SwarmNode::complete_join(Admission admission) {
  identity_.lock().changing_membership = true;
  (void)identity_.remove_files();  // Usually there are none, but a crash may have left some.
  auto started = co_await start_as_new_member(std::move(admission));
  co_return co_await finish_entering(std::move(started));
}

// Saves the identity from an admission, enters the tunnel if the swarm has one, and listens. A manager also
// joins the Raft group.
Task<Result<>> SwarmNode::start_as_new_member(Admission admission) {
  identity_.membership() = std::move(admission.membership);
  const bool is_manager = role() == NodeRole::kManager;
  if (is_manager) host_.assign_raft_id();
  CO_TRYV(identity_.use_credentials(std::move(admission.credentials)));
  CO_TRYV(identity_.save());
  if (admission.tunnel_remote) CO_TRYV(co_await transport_.join(*admission.tunnel_remote));
  if (!is_manager) co_return listener_.listen();

  CO_TRYV(host_.start(RaftStartMode::kJoin));
  CO_TRYV(listener_.listen());
  CO_TRYV(co_await client_.join_raft_group());

  // Wait until this manager has the swarm's state and votes, because the user's next command may stop the
  // manager that it replaces. After the timeout, it continues to catch up in the background.
  const MonoTime deadline = deps_.loop.now() + kBecomeVoterTimeout;
  while (!manager()->is_voter() && deps_.loop.now() < deadline)
    (void)co_await manager()->changed().wait(deps_.loop, 100ms);
  co_return Result<>{};
}

// Ends an init, join or restore and releases the identity lock. After a failure, the node is in no swarm.
Task<Result<>> SwarmNode::finish_entering(Result<> result) {
  if (result) {
    start_agent();
  } else {
    co_await stop_agent_and_manager();
    co_await transport_.leave();
    (void)erase_membership();  // The next attempt removes whatever is left.
  }
  identity_.lock().changing_membership = false;
  co_return result;
}

// ---- Addresses

Result<> SwarmNode::check_can_change_addresses() {
  if (!is_active()) return fail(Code::kUnavailable, "This node is not part of a swarm");
  if (identity_.is_locked()) return fail(swarm_locked_error());
  if (identity_.lock().changing_membership) return operation_in_progress();
  return {};
}

Task<Result<>> SwarmNode::update_addresses(AddressOptions options) {
  CO_TRYV(check_can_change_addresses());
  co_return co_await addresses_.update(std::move(options));
}

Task<Result<std::string>> SwarmNode::add_manager_address(std::string option) {
  CO_TRYV(check_can_change_addresses());
  CO_TRY(const std::string address, add_join_host(option, identity_.membership()));
  CO_TRYV(identity_.save());

  const auto location = co_await locator_.locate(address);
  if (!location)
    co_return "WARNING: No manager of this swarm has responded at " + address + " (" +
        location.error().message + "). The node tries that address again whenever it is disconnected.";
  if (*location && transport_.paths()) co_await transport_.add_hint((*location)->node_id, address);
  co_return std::string();
}

// Passes the node's current addresses on to the executor and the agent. It also starts or stops the
// announcer, which sends the new address of a manager that has moved to the other nodes.
void SwarmNode::on_addresses_changed() {
  const Membership& membership = identity_.membership();
  deps_.executor.set_data_address(membership.data_address.empty() ? membership.address
                                                                  : membership.data_address);
  // In the tunnel, the advertised address is only a hint, so a node that has lost it still works.
  agent_->set_addresses(membership.address, membership.data_address,
                        agent_uses_tunnel_ ? "" : addresses_.error());
  // A manager's tunnel address stays the same when it moves, so it has nothing to announce.
  if (agent_uses_tunnel_ || stopping_)
    announcer_.stop();
  else
    announcer_.start();
}

// Updates the LAN searches and the executor after a change of the tunnel or the transport settings. If
// traffic has moved into or out of the tunnel, the agent starts a new session.
void SwarmNode::on_transport_changed() {
  // The locator's LAN search and WireGuard use the same UDP port, 7946.
  locator_.set_enabled(!transport_.holds_port());
  lan_search_.reconcile();
  deps_.executor.set_tunnel(transport_.paths() ? deps_.tunnel : nullptr, transport_.paths());
  const bool uses_tunnel = directory_.settings().uses_tunnel();
  if (std::exchange(agent_uses_tunnel_, uses_tunnel) == uses_tunnel || !agent_) return;

  // A node that has missed the switch stops sending plain traffic at once, even if it cannot open the tunnel.
  if (auto saved = uses_tunnel && !is_connected() ? saved_tables_.load() : std::nullopt) {
    saved->transport = directory_.settings();
    agent_->apply_saved(std::move(*saved));
  }
  on_addresses_changed();  // The agent restarts its session when it receives the addresses.
}

// Stops the components that track this node's addresses, search for managers and announce a move.
void SwarmNode::stop_following_addresses() {
  addresses_.stop();
  locator_.stop();
  announcer_.stop();
  lan_search_.stop();
}

// ---- Leaving a swarm

Task<Result<>> SwarmNode::leave(bool force) {
  if (joiner_.is_pending() || !joiner_.error().empty()) {  // The join has not taken effect.
    joiner_.cancel();
    joiner_.clear_error();
    co_return Result<>{};
  }
  if (!is_active()) co_return fail(Code::kUnavailable, "This node is not part of a swarm");
  if (identity_.is_locked() && !force)
    co_return fail(Code::kUnavailable,
                   "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this "
                   "message.");
  // A role change holds the identity lock, and retries forever if no leader accepts it. --force ends it.
  if (force && !identity_.lock().changing_membership) co_await roles_.abort();
  if (identity_.lock().is_held()) co_return operation_in_progress();
  if (manager() && !force) co_return manager_leave_needs_force(*manager());

  identity_.lock().changing_membership = true;
  // A manager removes itself from the Raft group if it can, so that the others keep their quorum.
  if (manager() && manager()->replica().configuration().size() > 1) {
    const bool has_leader = manager()->replica().leader_id() != 0;
    if (!has_leader || !co_await client_.leave_raft_group())
      log::warn("left the swarm without notifying the other managers");
  }

  // Other nodes must stop sending connections to the local tasks before their containers are killed.
  co_await deps_.executor.withdraw();
  co_await stop_agent_and_manager();
  if (deps_.volumes) deps_.volumes->leave_swarm();  // This also kills the tasks whose lease has expired.
  co_await remove_task_containers();
  co_await client_.notify_leave();
  deps_.executor.call_leader = nullptr;
  co_await deps_.executor.leave();
  co_await transport_.leave();
  auto erased = erase_membership();
  identity_.lock().changing_membership = false;
  co_return erased;
}

// As in Docker, the containers are killed without a grace period.
Task<void> SwarmNode::remove_task_containers() {
  const auto remove = [this](std::string container_id) -> Task<void> {
    (void)co_await deps_.executor.remove(std::move(container_id));  // The node leaves in any case.
  };
  Scope removals;
  for (const auto& [task_id, container_id] : deps_.executor.task_containers())
    removals.spawn(remove(container_id));
  co_await removals.join();
}

Task<void> SwarmNode::stop_agent_and_manager() {
  stop_following_addresses();
  if (agent_) {
    agent_->shutdown();
    co_await agent_->join();
    agent_.reset();
    if (deps_.volumes) co_await deps_.volumes->disconnect();
    co_await saved_tables_.cancel();
  }
  co_await host_.stop();
}

Result<> SwarmNode::erase_membership() {
  renewer_.cancel();
  root_rotation_.reset();
  roles_.reset();
  listener_.reset();
  addresses_.reset();
  identity_.clear();
  return identity_.remove_files();
}

// ---- The agent

// Returns the addresses at which the agent looks for the leader. A follower that hears from the leader need
// not wait for the other managers, which may have moved.
static std::vector<std::string> session_addresses(const ManagerPtr& manager, const ManagerClient& client) {
  const raft::Id leader = manager ? manager->replica().leader_id() : 0;
  if (leader != 0 && !manager->replica().is_leader() && manager->is_responsive(leader))
    return {manager->leader_address()};
  return client.manager_addresses();
}

// Creates and starts the agent with the saved tables. It also starts what runs beside it: the transport, the
// cluster volumes, and the tracking of this node's and the managers' addresses.
void SwarmNode::start_agent() {
  const Membership& membership = identity_.membership();
  deps_.executor.set_node(membership.node_id,
                          membership.data_address.empty() ? membership.address : membership.data_address,
                          membership.data_port);
  deps_.executor.call_leader = [this](std::string method, std::string request) {
    return client_.call_leader(std::move(method), std::move(request), ManagerClient::OnRejection::kFail);
  };
  root_rotation_.schedule();

  std::optional<Assignments> saved = saved_tables_.load();
  transport_.resume(saved);
  if (saved) {
    // The transport settings are saved separately, and are at least as new as those in the tables.
    saved->transport = directory_.settings();
    update_peers(*saved);
  }
  if (deps_.volumes)
    deps_.volumes->enter_swarm(make_volume_swarm(membership.node_id, membership.cluster_id, deps_.loop,
                                                 deps_.entropy, host_, client_),
                               saved);
  const auto manager_identity = [this]() -> std::pair<std::string, uint64_t> {
    if (!manager()) return {"", 0};
    return {identity_.membership().manager_address(), raft_id()};
  };
  agent_ = std::make_unique<Agent>(
      Agent::Deps{.loop = deps_.loop,
                  .transport = deps_.transport,
                  .executor = deps_.executor,
                  .node_id = membership.node_id,
                  .address = membership.address,
                  .managers =
                      [this] {
                        locator_.on_session_lost();  // The agent asks only while it has no session.
                        lan_search_.on_session_lost();
                        return session_addresses(manager(), client_);
                      },
                  .on_assignments = [this](const Assignments& assignments) { on_assignments(assignments); },
                  .manager_identity = manager_identity,
                  .on_tables_applied =
                      [this](const Assignments& assignments) {
                        saved_tables_.save(assignments);
                        transport_.on_tables_applied(assignments);
                        lan_search_.reconcile();
                      },
                  .saved_assignments = std::move(saved),
                  .data_address = membership.data_address,
                  .describe = [this] { return describe(); },
                  .on_session_failed = std::bind_front(&TransportReconciler::on_session_failed, &transport_),
                  .volumes = deps_.volumes});
  if (!stopping_) {
    addresses_.start();
    locator_.start();
    lan_search_.start();
    transport_.on_host_addresses(addresses_.host_addresses());
  }
  on_addresses_changed();
  agent_->start();
}

NodeDescription SwarmNode::describe() const {
  NodeDescription description = deps_.executor.describe();
  identity_.describe_trust(description);
  return description;
}

// Applies the parts of the assignments that concern the node itself.
void SwarmNode::on_assignments(const Assignments& assignments) {
  update_peers(assignments);
  if (deps_.volumes) deps_.volumes->assign(assignments);
  transport_.on_assignments(assignments);
  root_rotation_.set_desired_bundle(assignments.ca_bundle);
  Membership& membership = identity_.membership();
  if (!assignments.managers.empty() && assignments.managers != membership.managers) {
    membership.managers = assignments.managers;
    (void)identity_.save();  // After a restart, any manager of the older list redirects to the leader.
  }
  roles_.set_desired_role(assignments.role);
}

// Updates the managers from which this node fetches images, the nodes that may connect to it, and the size of
// the swarm, which decides how often the node searches for lost managers.
void SwarmNode::update_peers(const Assignments& assignments) {
  if (deps_.images) {
    std::vector<std::string> managers;
    for (const auto& [id, address] : assignments.managers)
      if (const Node* node = find_mesh_node(assignments, id))
        managers.push_back(peer_address(assignments.transport, *node));
    deps_.images->set_managers(std::move(managers));
  }
  listener_.update_roster(assignments);
  locator_.set_node_count(assignments.mesh_nodes.size());
}

}  // namespace panal
