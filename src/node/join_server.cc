#include "node/join_server.h"

#include "ca/join_messages.h"
#include "manager/leader_errors.h"
#include "node/swarm_node.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static JoinResponse make_join_response(const Store& store, const std::string& node_id, NodeRole role,
                                       std::string certificate) {
  JoinResponse response{.node_id = node_id,
                        .cluster_id = store.cluster.meta.id,
                        .certificate = std::move(certificate),
                        .ca = ca_bundle(store.cluster),
                        .role = role};
  std::set<std::string> managers;  // Sorted by node ID.
  for (const auto& [raft_id, nodes] : store.indexes.nodes_by_raft_id.all())
    managers.insert(nodes.begin(), nodes.end());
  for (const auto& id : managers)
    if (const std::string& address = store.node(id)->manager_address; !address.empty())
      response.managers.emplace_back(id, address);
  return response;
}

// A join token must not let its holder pose as a member, or revive the ID of a removed node. A node reports
// its version when it first connects.
static Result<> check_is_unclaimed(const Store& store, const std::string& node_id, NodeRole role) {
  const Node* node = store.node(node_id);
  if (node && node->spec.role == role && node->description.engine_version.empty() && node->raft_id == 0)
    return {};
  return fail(Code::kForbidden, "the swarm does not await a " + std::string(name_of(role)) + " with this ID");
}

JoinServer::JoinServer(Loop& loop, Entropy& entropy, SwarmNode& swarm)
    : loop_(loop), entropy_(entropy), swarm_(swarm) {
  Transport& transport = swarm_.transport();
  // The empty role admits callers without a certificate.
  transport.serve(kJoinMethod, {"", "worker", "manager"}, [this](Peer peer, std::string bytes) {
    return on_join(std::move(peer), std::move(bytes));
  });
  transport.serve(kRenewMethod, {"worker", "manager"}, [this](Peer peer, std::string bytes) {
    return on_renew(std::move(peer), std::move(bytes));
  });
  // Workers may call this too, because a demoted node removes itself from the Raft group.
  transport.serve(kMemberMethod, {"worker", "manager"}, [this](Peer peer, std::string bytes) {
    return on_member_request(std::move(peer), std::move(bytes));
  });
  transport.serve(kLeaveMethod, {"worker", "manager"},
                  [this](Peer peer, std::string) { return on_leave(std::move(peer)); });
}

// Serves kJoinMethod. A new node presents a join token, and a member whose certificate has expired presents
// that certificate.
Task<Result<std::string>> JoinServer::on_join(Peer peer, std::string bytes) {
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  CO_TRY(const auto request, decode_json<JoinRequest>(bytes));
  if (request.certificate.empty()) co_return co_await admit_node(manager, std::move(peer), request);

  CO_TRY(const std::string node_id,
         swarm_.ca().authenticate_certificate(manager->store().cluster, request.certificate, request.csr));
  co_return co_await reissue_certificate(manager, node_id, request.csr);
}

// Checks a new node's token and release, creates its node object, and responds with its ID and certificate.
Task<Result<std::string>> JoinServer::admit_node(ManagerPtr manager, Peer peer, JoinRequest request) {
  const Store& store = manager->store();
  CO_TRY(const NodeRole role, CaServer::authenticate_secret(store.cluster, request.secret));
  CO_TRYV(check_joining_release(store, request.version));

  Node node;
  node.meta.id = request.node_id.empty() ? entropy_.swarm_id() : request.node_id;
  if (!request.node_id.empty()) CO_TRYV(check_is_unclaimed(store, request.node_id, role));
  node.spec.role = role;
  if (!request.availability.empty() && !from_name(request.availability, node.spec.availability))
    co_return fail(Code::kInvalid, "invalid availability " + request.availability);
  CO_TRY(const std::string certificate,
         co_await swarm_.ca().issue(store.cluster, request.csr, node.meta.id, role));

  Command command;
  command.time = loop_.wall_now();
  if (request.node_id.empty()) command.put(Kind::kNode, node);
  CO_TRYV(co_await manager->propose(std::move(command)));

  JoinResponse response = make_join_response(store, node.meta.id, role, certificate);
  // A node without --advertise-addr may advertise the address from which its request came.
  response.address = peer.address;
  response.has_tunnel = store.cluster.transport.has_tunnel();
  const Membership& own = swarm_.membership();
  response.data_port = own.data_port;
  // The store may not have this manager's new address yet, and the node needs one that works to finish
  // joining.
  for (auto& [id, address] : response.managers)
    if (id == own.node_id) address = own.manager_address();
  co_return encode_json(response);
}

Task<Result<std::string>> JoinServer::on_renew(Peer peer, std::string bytes) {
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  CO_TRY(const auto request, decode_json<JoinRequest>(bytes));
  co_return co_await reissue_certificate(manager, peer.node_id, request.csr);
}

Task<Result<std::string>> JoinServer::reissue_certificate(ManagerPtr manager, std::string node_id,
                                                          std::string csr) {
  CO_TRYV(co_await manager->catch_up());  // The root CA may have changed.
  const Store& store = manager->store();
  const Node* node = store.node(node_id);
  if (!node) co_return fail(Code::kForbidden, "node " + node_id + " is not part of this swarm");

  // A demoted node keeps its manager certificate until it has left the Raft group, which may need its vote.
  const NodeRole role = manager->is_member(node->raft_id) ? NodeRole::kManager : node->spec.role;
  CO_TRY(std::string certificate, co_await swarm_.ca().issue(store.cluster, csr, node_id, role));
  co_return encode_json(make_join_response(store, node_id, role, std::move(certificate)));
}

// Adds the calling node to the Raft group or removes it. Only the leader serves this.
Task<Result<std::string>> JoinServer::on_member_request(Peer peer, std::string bytes) {
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  if (!manager->is_leader()) co_return redirect_to_leader(manager->leader_address());
  CO_TRY(const auto request, decode_json<MemberRequest>(bytes));
  // A new member starts without a vote. The leader makes it a voter once its log has caught up.
  const raft::Server server{request.raft_id, request.address, raft::Role::kStandby};
  CO_TRYV(co_await manager->update_member(peer.node_id, server, request.remove));
  co_return std::string("{}");
}

Task<Result<std::string>> JoinServer::on_leave(Peer peer) {
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  if (!manager->is_leader()) co_return redirect_to_leader(manager->leader_address());
  manager->mark_node_left(peer.node_id);
  co_return std::string("{}");
}

}  // namespace panal
