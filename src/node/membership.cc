// How a node becomes a member of a swarm, and how managers take others in.
#include "base/log.h"
#include "ca/join_token.h"
#include "node/join_messages.h"
#include "node/network_attachments.h"
#include "node/prefetch_image.h"
#include "node/swarm_node.h"
#include "swarm/allocator/allocator.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

Result<> SwarmNode::choose_addresses(const SwarmInit& wish) {
  TRY(const HostAddresses host, parts_.host_addresses());
  TRY(const HostPort listen, listen_address(host, wish.listen));
  TRY(const HostPort own, advertised_address(host, wish.advertise, listen.port, wish.bridges));
  TRY(identity_.data_address, data_path_address(host, wish.data_path));
  identity_.address = own.host;
  identity_.port = own.port;
  identity_.listen = listen.text();
  identity_.data_port = wish.data_port;
  return {};
}

Result<> SwarmNode::may_begin_anew() const {
  if (const auto locked = lock_error()) return std::unexpected(*locked);
  if (active() && identity_.raft_id != 0) return {};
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

Task<Result<std::string>> SwarmNode::init(SwarmInit wish) {
  if (busy_ || changing_role_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  if ((active() || joining_) && !wish.force_new_cluster)
    co_return fail(Code::kUnavailable,
                   "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and "
                   "join another one.");
  busy_ = true;
  joining_error_.clear();
  auto work = [&]() -> Task<Result<>> {
    if (wish.force_new_cluster) {
      CO_TRYV(may_begin_anew());
      co_await stop_parts();
      CO_TRYV(start_manager(Manager::Start::kForceNew));
    } else {
      CO_TRYV(choose_addresses(wish));
      (void)forget_files();  // what a crash has left of an earlier part
      identity_.role = NodeRole::kManager;
      identity_.node_id = parts_.entropy.swarm_id(), identity_.cluster_id = parts_.entropy.swarm_id();
      identity_.raft_id = parts_.entropy.number() >> 1 | 1;
      CO_TRY(const KeyPair ca, parts_.crypto.make_ca(""));
      CO_TRY(const KeyPair request, parts_.crypto.make_request(""));
      wish.spec.ca_certificate = ca.certificate, wish.spec.ca_key = ca.key,
      wish.spec.meta.id = identity_.cluster_id;
      CO_TRY(const std::string certificate,
             parts_.crypto.sign(request.certificate, ca, identity_.node_id, "manager", identity_.cluster_id,
                                parts_.loop.wall_now(), Duration(wish.spec.cert_expiry_ns)));
      CO_TRYV(use_certificate(certificate, request.key, ca.certificate));
      CO_TRYV(save_identity());
      CO_TRYV(start_manager(Manager::Start::kBootstrap));
      CO_TRYV(start_listening());
    }
    for (int tries = 0; !manager_->leads() && tries < 100; ++tries)
      (void)co_await manager_->changed().wait(parts_.loop, 100ms);
    if (!manager_->leads())
      co_return fail(Code::kTimeout, "the new swarm failed to start: check the daemon log");
    Command command;
    command.time = parts_.loop.wall_now();
    if (wish.force_new_cluster) {
      for (const auto& [id, n] :
           manager_->store().nodes) {  // the other managers are gone: they may join again as new nodes
        if (id == identity_.node_id || n.raft_id == 0) continue;
        Node other = n;
        other.raft_id = 0, other.manager_address.clear(), other.spec.role = NodeRole::kWorker;
        command.put(Kind::kNode, other);
      }
      CO_TRYV(start_listening());
    } else {
      ClusterSettings settings = wish.spec;
      CO_TRY(const AuthorityWish authority, co_await check_authority(wish.authority, settings));
      CO_TRYV(change_authority(settings, authority));
      settings.worker_secret = parts_.entropy.swarm_id(), settings.manager_secret = parts_.entropy.swarm_id();
      if (!wish.default_pool.empty()) settings.default_pool = wish.default_pool;
      settings.subnet_size = wish.subnet_size;
      Node self;
      self.meta.id = identity_.node_id, self.spec.role = NodeRole::kManager,
      self.spec.availability = wish.availability;
      self.description = describe(), self.address = identity_.address, self.raft_id = identity_.raft_id;
      self.manager_address = manager_address();
      CO_TRY(const ClusterNetwork ingress,
             make_ingress(settings, self, parts_.entropy.swarm_id(), parts_.loop.wall_now()));
      command.put(Kind::kCluster, settings);
      command.put(Kind::kNode, self);
      command.put(Kind::kNetwork, ingress);
    }
    CO_TRYV(co_await manager_->propose(std::move(command)));
    start_worker();
    co_return Result<>{};
  };
  auto done = co_await work();
  busy_ = false;
  if (!done) {
    if (!wish.force_new_cluster) {
      co_await stop_parts();
      forget_identity();
      (void)forget_files();
    }
    co_return std::unexpected(done.error());
  }
  co_return identity_.node_id;
}

void SwarmNode::serve_joins() {
  parts_.transport.serve("/panal.Join/Certificate", {"", "worker", "manager"},
                         [this](Peer p, std::string r) { return on_join(std::move(p), std::move(r)); });
  // Also of workers: who was demoted gives up its place.
  parts_.transport.serve("/panal.Join/Manager", {"worker", "manager"}, [this](Peer p, std::string r) {
    return on_join_manager(std::move(p), std::move(r));
  });
  parts_.transport.serve(kLeaveMethod, {"worker", "manager"},
                         [this](Peer p, std::string) { return on_leave(std::move(p)); });
  parts_.transport.serve(kNeedsImageMethod, {"worker", "manager"},
                         [this](Peer, std::string r) { return on_needs_image(std::move(r)); });
  parts_.transport.serve(kNextImageMethod, {"manager"},
                         [this](Peer, std::string r) { return on_next_image(std::move(r)); });
  parts_.transport.serve("/panal.Join/Renew", {"worker", "manager"},
                         [this](Peer p, std::string r) { return on_renew(std::move(p), std::move(r)); });
}

Task<Result<std::string>> SwarmNode::on_join(Peer peer, std::string bytes) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager());
  CO_TRY(const auto wish, from_text<JoinRequest>(bytes));
  if (!wish.certificate.empty()) co_return co_await on_return(manager, wish.certificate, wish.request);
  const auto& cluster = manager->store().cluster;
  NodeRole role;
  if (!wish.secret.empty() && wish.secret == cluster.manager_secret)
    role = NodeRole::kManager;
  else if (!wish.secret.empty() && wish.secret == cluster.worker_secret)
    role = NodeRole::kWorker;
  else
    co_return fail(
        Code::kInvalid,
        "rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster");
  if (role == NodeRole::kManager)
    CO_TRYV(check_may_manage(manager->store(), "this node", wish.version.empty() ? "0.4.0" : wish.version));
  Node n;
  n.meta.id = parts_.entropy.swarm_id(), n.spec.role = role;
  if (!wish.availability.empty() && !from_name(wish.availability, n.spec.availability))
    co_return fail(Code::kInvalid, "invalid availability " + wish.availability);
  CO_TRY(const std::string certificate, co_await certify(cluster, wish.request, n.meta.id, role));
  Command command;
  command.time = parts_.loop.wall_now();
  command.put(Kind::kNode, n);
  const std::string id = n.meta.id;
  CO_TRYV(co_await manager->propose(std::move(command)));
  JoinReply reply = reply_for(manager->store(), id, role, certificate);
  reply.address = peer.address;
  reply.data_port = identity_.data_port;
  co_return to_text(reply);
}

Task<Result<std::string>> SwarmNode::on_join_manager(Peer peer, std::string bytes) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager());
  if (!manager->leads()) co_return fail(Code::kUnavailable, "not the leader: " + manager->leader_address());
  CO_TRY(const auto wish, from_text<ManagerRequest>(bytes));
  CO_TRYV(
      co_await manager->seat(peer.node_id, {wish.raft_id, wish.address, raft::Role::kStandby}, wish.remove));
  co_return std::string("{}");
}

Task<Result<std::string>> SwarmNode::on_leave(Peer peer) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager());
  if (!manager->leads()) co_return fail(Code::kUnavailable, "not the leader: " + manager->leader_address());
  manager->see_off(peer.node_id);
  co_return std::string("{}");
}

// Only once nothing of the swarm's runs here: the leader starts it elsewhere. Without an answer it misses
// this node later.
Task<void> SwarmNode::say_goodbye() {
  const MonoTime limit = parts_.loop.now() + 2s;
  for (const auto& address : manager_addresses()) {
    if (parts_.loop.now() >= limit) break;
    if (co_await parts_.transport.call(address, kLeaveMethod, "", 1s)) break;
  }
}

Task<Result<std::string>> SwarmNode::ask_leader(std::string method, std::string request) {
  Error last{Code::kUnavailable, "no manager responded"};
  std::string hint;
  for (int tries = 0; tries < 20 && !gives_up_; ++tries) {
    auto addresses = manager_addresses();
    if (!hint.empty()) addresses.insert(addresses.begin(), std::exchange(hint, {}));
    size_t refusals = 0;
    for (const auto& address : addresses) {
      auto reply = co_await parts_.transport.call(address, method, request, 20s);
      if (reply) co_return reply;
      last = reply.error();
      refusals += last.code == Code::kForbidden;
      if (method == kAttachMethod && last.code != Code::kUnavailable && last.code != Code::kTimeout)
        co_return std::unexpected(last);  // the leader's word
      if (last.message.starts_with("not the leader: ")) {
        hint = last.message.substr(16);
        if (!hint.empty()) break;
      }
    }
    if (refusals && refusals == addresses.size()) break;  // nobody knows this node any more
    // A new leader names itself for a moment before it can act: only the first hint is followed at once.
    if (hint.empty() || tries > 0) co_await parts_.loop.sleep(300ms);
  }
  co_return std::unexpected(last);
}

Task<Result<>> SwarmNode::take_part(SwarmJoin wish, HostPort address, std::string key, JoinReply joined) {
  busy_ = true;
  (void)forget_files();  // what a crash has left of an earlier part
  auto work = [&]() -> Task<Result<>> {
    identity_ = {joined.node_id,
                 joined.cluster_id,
                 address.host,
                 wish.listen,
                 joined.role == NodeRole::kManager ? parts_.entropy.number() >> 1 | 1 : 0,
                 joined.role,
                 joined.managers,
                 address.port,
                 wish.data_path,
                 joined.data_port};
    CO_TRYV(use_certificate(joined.certificate, key, joined.ca));
    CO_TRYV(save_identity());
    if (joined.role == NodeRole::kManager) {
      CO_TRYV(start_manager(Manager::Start::kJoin));
      CO_TRYV(start_listening());
      ManagerRequest add{identity_.raft_id, manager_address(), false};
      CO_TRYV(co_await ask_leader("/panal.Join/Manager", to_text(add)));
      // "Joined" means that this manager has the swarm's state and votes: the next command may stop the
      // manager that it replaces. What takes longer goes on by itself.
      const MonoTime limit = parts_.loop.now() + 20s;
      while (!manager_->votes() && parts_.loop.now() < limit)
        (void)co_await manager_->changed().wait(parts_.loop, 100ms);
    } else {
      CO_TRYV(start_listening());
    }
    start_worker();
    co_return Result<>{};
  };
  auto done = co_await work();
  busy_ = false;
  if (!done) {
    co_await stop_parts();
    forget_identity();
    (void)forget_files();
  }
  co_return done;
}

}  // namespace panal
