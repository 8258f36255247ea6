// Creates a swarm, completes a join, and serves the join RPCs on managers.
#include "base/log.h"
#include "ca/join_token.h"
#include "node/join_messages.h"
#include "node/network_attachments.h"
#include "node/prefetch_image.h"
#include "node/swarm_node.h"
#include "swarm/allocator/allocator.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

Result<> SwarmNode::choose_addresses(const InitOptions& options) {
  TRY(const HostAddresses host, deps_.host_addresses());
  TRY(const HostPort listen, listen_address(host, options.listen));
  TRY(const HostPort advertised, advertised_address(host, options.advertise, listen.port, options.bridges));
  TRY(identity_.data_address, data_path_address(host, options.data_path));
  identity_.address = advertised.host;
  identity_.port = advertised.port;
  identity_.listen = listen.text();
  identity_.data_port = options.data_port;
  return {};
}

Result<> SwarmNode::check_can_force_new_cluster() const {
  if (const auto locked = lock_error()) return std::unexpected(*locked);
  if (is_active() && identity_.raft_id != 0) return {};
  return fail(Code::kInvalid, "--force-new-cluster can only be used on a node that is or was a manager");
}

// The ingress network of a new swarm. Its subnet avoids the routes of the first node.
static Result<ClusterNetwork> make_ingress(const ClusterSettings& settings, const Node& self, std::string id,
                                           WallTime now) {
  ClusterNetwork ingress;
  ingress.meta.id = std::move(id);
  ingress.network.name = kIngressName;
  ingress.network.driver = "overlay";
  ingress.network.scope = "swarm";
  ingress.network.ingress = true;
  ingress.network.created = now;
  Store store;
  store.cluster = settings;
  store.nodes[self.meta.id] = self;
  TRYV(choose_overlay_subnet(store, ingress));
  return ingress;
}

Task<Result<std::string>> SwarmNode::init(InitOptions options) {
  if (busy_ || changing_role_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  if ((is_active() || join_attempt_) && !options.force_new_cluster)
    co_return fail(Code::kUnavailable,
                   "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and "
                   "join another one.");
  busy_ = true;
  joining_error_.clear();
  auto run_steps = [&]() -> Task<Result<>> {
    if (options.force_new_cluster) {
      CO_TRYV(check_can_force_new_cluster());
      co_await stop_components();
      CO_TRYV(start_manager(Manager::StartMode::kForceNew));
    } else {
      CO_TRYV(choose_addresses(options));
      (void)remove_state_files();  // Remove what a crash left of an earlier membership.
      identity_.role = NodeRole::kManager;
      identity_.node_id = deps_.entropy.swarm_id();
      identity_.cluster_id = deps_.entropy.swarm_id();
      identity_.raft_id = deps_.entropy.number() >> 1 | 1;
      CO_TRY(const KeyPair ca, deps_.crypto.create_ca(""));
      CO_TRY(const KeyPair csr, deps_.crypto.create_csr(""));
      options.spec.ca_certificate = ca.certificate;
      options.spec.ca_key = ca.key;
      options.spec.meta.id = identity_.cluster_id;
      CO_TRY(const std::string certificate,
             deps_.crypto.sign(csr.certificate, ca, identity_.node_id, "manager", identity_.cluster_id,
                               deps_.loop.wall_now(), Duration(options.spec.cert_expiry_ns)));
      CO_TRYV(use_certificate(certificate, csr.key, ca.certificate));
      CO_TRYV(save_identity());
      CO_TRYV(start_manager(Manager::StartMode::kBootstrap));
      CO_TRYV(start_listening());
    }
    for (int attempt = 0; !manager_->is_leader() && attempt < 100; ++attempt)
      (void)co_await manager_->changed().wait(deps_.loop, 100ms);
    if (!manager_->is_leader())
      co_return fail(Code::kTimeout, "the new swarm failed to start: check the daemon log");
    Command command;
    command.time = deps_.loop.wall_now();
    if (options.force_new_cluster) {
      for (const auto& [id, n] :
           manager_->store().nodes) {  // The other managers are lost. They can rejoin as new nodes.
        if (id == identity_.node_id || n.raft_id == 0) continue;
        Node other = n;
        other.raft_id = 0;
        other.manager_address.clear();
        other.spec.role = NodeRole::kWorker;
        command.put(Kind::kNode, other);
      }
      CO_TRYV(start_listening());
    } else {
      ClusterSettings settings = options.spec;
      CO_TRY(const CaConfig ca_config, co_await validate_ca_config(options.ca_config, settings));
      CO_TRYV(apply_ca_config(settings, ca_config));
      settings.worker_secret = deps_.entropy.swarm_id();
      settings.manager_secret = deps_.entropy.swarm_id();
      if (!options.default_pool.empty()) settings.default_pool = options.default_pool;
      settings.subnet_size = options.subnet_size;
      Node self;
      self.meta.id = identity_.node_id;
      self.spec.role = NodeRole::kManager;
      self.spec.availability = options.availability;
      self.description = describe();
      self.address = identity_.address;
      self.raft_id = identity_.raft_id;
      self.manager_address = manager_address();
      CO_TRY(const ClusterNetwork ingress,
             make_ingress(settings, self, deps_.entropy.swarm_id(), deps_.loop.wall_now()));
      command.put(Kind::kCluster, settings);
      command.put(Kind::kNode, self);
      command.put(Kind::kNetwork, ingress);
    }
    CO_TRYV(co_await manager_->propose(std::move(command)));
    start_agent();
    co_return Result<>{};
  };
  auto done = co_await run_steps();
  busy_ = false;
  if (!done) {
    if (!options.force_new_cluster) {
      co_await stop_components();
      clear_identity();
      (void)remove_state_files();
    }
    co_return std::unexpected(done.error());
  }
  co_return identity_.node_id;
}

void SwarmNode::register_rpc_handlers() {
  deps_.transport.serve("/panal.Join/Certificate", {"", "worker", "manager"},
                        [this](Peer p, std::string r) { return on_join(std::move(p), std::move(r)); });
  // Workers may call this too, because a demoted node removes itself from the Raft group.
  deps_.transport.serve("/panal.Join/Manager", {"worker", "manager"}, [this](Peer p, std::string r) {
    return on_join_manager(std::move(p), std::move(r));
  });
  deps_.transport.serve(kLeaveMethod, {"worker", "manager"},
                        [this](Peer p, std::string) { return on_leave(std::move(p)); });
  deps_.transport.serve(kNeedsImageMethod, {"worker", "manager"},
                        [this](Peer, std::string r) { return on_needs_image(std::move(r)); });
  deps_.transport.serve(kPrefetchMethod, {"manager"},
                        [this](Peer, std::string r) { return on_prefetch_image(std::move(r)); });
  deps_.transport.serve("/panal.Join/Renew", {"worker", "manager"},
                        [this](Peer p, std::string r) { return on_renew(std::move(p), std::move(r)); });
}

Task<Result<std::string>> SwarmNode::on_join(Peer peer, std::string bytes) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager_error());
  CO_TRY(const auto request, decode_json<JoinRequest>(bytes));
  if (!request.certificate.empty())
    co_return co_await on_expired_renewal(manager, request.certificate, request.csr);
  const auto& cluster = manager->store().cluster;
  NodeRole role;
  if (!request.secret.empty() && request.secret == cluster.manager_secret)
    role = NodeRole::kManager;
  else if (!request.secret.empty() && request.secret == cluster.worker_secret)
    role = NodeRole::kWorker;
  else
    co_return fail(
        Code::kInvalid,
        "rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster");
  if (role == NodeRole::kManager)
    CO_TRYV(check_manager_release(manager->store(), "this node",
                                  request.version.empty() ? "0.4.0" : request.version));
  Node n;
  n.meta.id = deps_.entropy.swarm_id();
  n.spec.role = role;
  if (!request.availability.empty() && !from_name(request.availability, n.spec.availability))
    co_return fail(Code::kInvalid, "invalid availability " + request.availability);
  CO_TRY(const std::string certificate, co_await issue_certificate(cluster, request.csr, n.meta.id, role));
  Command command;
  command.time = deps_.loop.wall_now();
  command.put(Kind::kNode, n);
  const std::string id = n.meta.id;
  CO_TRYV(co_await manager->propose(std::move(command)));
  JoinResponse response = make_join_response(manager->store(), id, role, certificate);
  response.address = peer.address;
  response.data_port = identity_.data_port;
  co_return encode_json(response);
}

Task<Result<std::string>> SwarmNode::on_join_manager(Peer peer, std::string bytes) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager_error());
  if (!manager->is_leader())
    co_return fail(Code::kUnavailable, "not the leader: " + manager->leader_address());
  CO_TRY(const auto request, decode_json<MemberRequest>(bytes));
  CO_TRYV(co_await manager->update_member(
      peer.node_id, {request.raft_id, request.address, raft::Role::kStandby}, request.remove));
  co_return std::string("{}");
}

Task<Result<std::string>> SwarmNode::on_leave(Peer peer) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager_error());
  if (!manager->is_leader())
    co_return fail(Code::kUnavailable, "not the leader: " + manager->leader_address());
  manager->mark_node_left(peer.node_id);
  co_return std::string("{}");
}

// Call this only after all tasks have stopped, because the leader reschedules them at once. If no manager
// responds, the leader detects the departure by the heartbeat timeout.
Task<void> SwarmNode::notify_leave() {
  const MonoTime deadline = deps_.loop.now() + 2s;
  for (const auto& address : manager_addresses()) {
    if (deps_.loop.now() >= deadline) break;
    if (co_await deps_.transport.call(address, kLeaveMethod, "", 1s)) break;
  }
}

Task<Result<std::string>> SwarmNode::call_leader(std::string method, std::string request) {
  Error last_error{Code::kUnavailable, "no manager responded"};
  std::string hint;
  for (int attempt = 0; attempt < 20 && !aborting_; ++attempt) {
    auto addresses = manager_addresses();
    if (!hint.empty()) addresses.insert(addresses.begin(), std::exchange(hint, {}));
    size_t refusals = 0;
    for (const auto& address : addresses) {
      auto response = co_await deps_.transport.call(address, method, request, 20s);
      if (response) co_return response;
      last_error = response.error();
      refusals += last_error.code == Code::kForbidden;
      if (method == kAttachMethod && last_error.code != Code::kUnavailable &&
          last_error.code != Code::kTimeout)
        co_return std::unexpected(last_error);  // The leader has rejected the request.
      if (last_error.message.starts_with("not the leader: ")) {
        hint = last_error.message.substr(16);
        if (!hint.empty()) break;
      }
    }
    if (refusals && refusals == addresses.size()) break;  // No manager knows this node any more.
    // A new leader redirects to itself until it is ready, so only the first hint is followed without a delay.
    if (hint.empty() || attempt > 0) co_await deps_.loop.sleep(300ms);
  }
  co_return std::unexpected(last_error);
}

Task<Result<>> SwarmNode::complete_join(JoinOptions options, HostPort address, std::string key,
                                        JoinResponse joined) {
  busy_ = true;
  (void)remove_state_files();  // Remove what a crash left of an earlier membership.
  auto run_steps = [&]() -> Task<Result<>> {
    identity_ = {joined.node_id,
                 joined.cluster_id,
                 address.host,
                 options.listen,
                 joined.role == NodeRole::kManager ? deps_.entropy.number() >> 1 | 1 : 0,
                 joined.role,
                 joined.managers,
                 address.port,
                 options.data_path,
                 joined.data_port};
    CO_TRYV(use_certificate(joined.certificate, key, joined.ca));
    CO_TRYV(save_identity());
    if (joined.role == NodeRole::kManager) {
      CO_TRYV(start_manager(Manager::StartMode::kJoin));
      CO_TRYV(start_listening());
      MemberRequest addition{identity_.raft_id, manager_address(), false};
      CO_TRYV(co_await call_leader("/panal.Join/Manager", encode_json(addition)));
      // Wait until this manager has the swarm's state and votes, because the user's next command may stop the
      // manager that it replaces. After the timeout, it continues to catch up in the background.
      const MonoTime deadline = deps_.loop.now() + 20s;
      while (!manager_->is_voter() && deps_.loop.now() < deadline)
        (void)co_await manager_->changed().wait(deps_.loop, 100ms);
    } else {
      CO_TRYV(start_listening());
    }
    start_agent();
    co_return Result<>{};
  };
  auto done = co_await run_steps();
  busy_ = false;
  if (!done) {
    co_await stop_components();
    clear_identity();
    (void)remove_state_files();
  }
  co_return done;
}

}  // namespace panal
