#include "node/transport/sync_server.h"

#include <algorithm>

#include "base/log.h"
#include "network/public_address.h"
#include "network/tunnel_address.h"
#include "node/transport/messages.h"
#include "store/rules.h"

namespace panal {

static constexpr size_t kMaxTransportReportBytes = 16 << 10;
static constexpr size_t kWireGuardKeyBytes = 32;
static constexpr int kMaxRecordAttempts = 5;
static constexpr size_t kMaxPublicAddresses = 3;

// Accepts an empty text, or a WireGuard key in canonical base64. A second spelling of a key would escape the
// check for duplicates.
static bool is_key_or_empty(const std::string& text) {
  const auto bytes = base64_decode(text);
  return text.empty() || (bytes && bytes->size() == kWireGuardKeyBytes && base64_encode(*bytes) == text);
}

Result<> validate_transport_report(const NodeTransport& report) {
  const bool are_distinct = report.next_public_key.empty() || report.next_public_key != report.public_key;
  if (!is_key_or_empty(report.public_key) || !is_key_or_empty(report.next_public_key) || !are_distinct)
    return fail(Code::kInvalid, "invalid WireGuard public key");
  // The list names the managers to which the node has no direct path. A repeated ID would give the node
  // several votes in the choice of the relay.
  if (std::ranges::adjacent_find(report.indirect_managers, std::greater_equal()) !=
      report.indirect_managers.end())
    return fail(Code::kInvalid, "invalid transport report: the managers must be sorted and distinct");
  return {};
}

Command record_public_addresses(const Store& store, const std::map<std::string, std::string>& by_manager) {
  Command command;
  for (const auto& [id, address] : by_manager) {
    const Node* stored = store.node(id);
    if (!stored || stored->raft_id == 0 || !is_public_address(address) ||
        std::ranges::count(stored->public_addresses, address) > 0)
      continue;
    Node manager = *stored;
    std::vector<std::string>& addresses = manager.public_addresses;
    addresses.insert(addresses.begin(), address);
    if (addresses.size() > kMaxPublicAddresses) addresses.resize(kMaxPublicAddresses);
    command.put(Kind::kNode, std::move(manager), stored->meta.version);
  }
  return command;
}

static std::unexpected<Error> key_conflict() {
  return fail(Code::kConflict, "this WireGuard key belongs to another node");
}

static TunnelMember with_keys(TunnelMember member, const NodeTransport& report) {
  member.public_key = report.public_key;
  member.next_public_key = report.next_public_key;
  return member;
}

TransportSyncServer::TransportSyncServer(Deps deps) : deps_(std::move(deps)) {
  deps_.transport.serve(kTransportSyncMethod, {"worker", "manager"},
                        std::bind_front(&TransportSyncServer::on_sync, this));
  deps_.transport.serve(kAbandonJoinMethod, {"worker", "manager"},
                        [this](Peer peer, std::string) { return on_abandon_join(std::move(peer)); });
}

// Serves kTransportSyncMethod: records the caller's NodeTransport, and responds with the settings and the
// managers' keys.
Task<Result<std::string>> TransportSyncServer::on_sync(Peer peer, std::string bytes) {
  CO_TRY(const ManagerPtr manager, deps_.require_manager());
  if (bytes.size() > kMaxTransportReportBytes)
    co_return fail(Code::kTooLarge, "the transport report exceeds the size limit");
  CO_TRY(auto request, decode_json<SyncRequest>(bytes));
  request.manager_addresses.erase(peer.node_id);  // A command may write the caller's object only once.
  const NodeTransport& report = request.transport;
  CO_TRYV(validate_transport_report(report));

  const auto recorded = co_await record(manager, peer.node_id, request);
  if (!recorded) log::debug("failed to record a transport report", {{"error", recorded.error().message}});
  // Only a conflict, such as another node's key, fails the call. Without a quorum, the caller still needs the
  // managers' keys.
  if (!recorded && recorded.error().code == Code::kConflict) co_return fail(recorded.error());
  // A caller outside the tunnel may be unable to enter it until this manager's device has its key.
  if (!is_tunnel_address(peer.address)) CO_TRYV(admit_to_tunnel(manager->store(), peer.node_id, report));

  SyncResponse response = make_response(*manager, peer.node_id);
  response.is_recorded = recorded.has_value();
  co_return encode_json(response);
}

// WireGuard identifies a peer by its key, so a node with another's key would receive that node's traffic.
static Result<> check_keys_are_unique(const Store& store, const Node& node, const NodeTransport& report) {
  const TunnelMember current = tunnel_member(node);
  const TunnelMember reported = with_keys(current, report);
  // Keys that the node already has in the store were checked when they were recorded.
  if (reported == current) return {};
  for (const auto& [id, other] : store.nodes)
    if (id != node.meta.id && have_common_key(reported, with_keys({}, other.transport)))
      return key_conflict();
  return {};
}

// Writes the report to the node's object in the store, and the managers' addresses to theirs. Fails with
// kConflict if another node has one of its keys.
Task<Result<>> TransportSyncServer::record(ManagerPtr manager, std::string node_id, SyncRequest request) {
  const NodeTransport& report = request.transport;
  const Store& store = manager->store();
  for (int attempt = 1;; ++attempt) {
    // The response must not wait for an election.
    if (manager->leader_address().empty()) co_return fail(Code::kUnavailable, "the swarm has no leader");
    // A follower's store may be behind, and so is any store after a write that was out of sequence.
    if (!manager->is_leader() || attempt > 1) CO_TRYV(co_await manager->catch_up());
    const Node* stored = store.node(node_id);
    if (!stored) co_return fail(Code::kForbidden, "node " + node_id + " is not part of this swarm");
    CO_TRYV(check_keys_are_unique(store, *stored, report));

    Command command = record_public_addresses(store, request.manager_addresses);
    command.time = deps_.loop.wall_now();
    if (stored->transport != report) {
      Node node = *stored;
      node.transport = report;
      command.put(Kind::kNode, std::move(node), stored->meta.version);
    }
    if (command.empty()) co_return Result<>{};
    const auto proposed = co_await manager->propose(std::move(command));
    if (proposed || !proposed.error().is(kOutOfSequence) || attempt == kMaxRecordAttempts) co_return proposed;
  }
}

// Makes a node without a session a peer of this manager at once, ahead of the leader's assignments.
Result<> TransportSyncServer::admit_to_tunnel(const Store& store, const std::string& node_id,
                                              const NodeTransport& report) {
  PeerDirectory& directory = deps_.directory;
  const TunnelMember* known = directory.find(node_id);
  const Node* stored = store.node(node_id);
  // A node with a session outside the tunnel gets its keys to this manager through the leader's assignments.
  const bool has_plain_session =
      !directory.settings().uses_tunnel() && stored && stored->state == NodeState::kReady;
  // There is also nothing to do without a WireGuard device, without a key, or for a node that is unknown.
  if (!directory.settings().has_tunnel() || has_plain_session || report.public_key.empty() ||
      (!known && !stored))
    return {};

  const TunnelMember member = with_keys(known ? *known : tunnel_member(*stored), report);
  if (known && *known == member) return {};
  if (directory.has_key_conflict(member)) return key_conflict();
  directory.put(member);
  deps_.on_directory_changed();
  return {};
}

// Builds the response for the node `node_id`: the transport settings, the managers' keys, and that node's
// index in the tunnel, which is 0 if this manager does not know it.
SyncResponse TransportSyncServer::make_response(const Manager& manager, const std::string& node_id) const {
  const PeerDirectory& directory = deps_.directory;
  SyncResponse response{.manager_id = directory.own_id(),
                        .summary = directory.summary(),
                        .has_session = deps_.has_session(),
                        .is_leader = manager.is_leader()};
  const TunnelMember* caller = directory.find(node_id);
  response.summary.own_index = caller ? caller->index : 0;

  // The directory's entry for this manager may have outdated keys, so the manager describes itself.
  std::vector<TunnelMember>& managers = response.summary.managers;
  std::erase_if(managers, [&](const TunnelMember& member) { return member.id == directory.own_id(); });
  if (directory.own_index() == 0) return response;
  managers.push_back(deps_.describe_self());
  if (const TunnelMember* self = directory.find(directory.own_id()))
    managers.back().public_addresses = self->public_addresses;
  return response;
}

// Removes the calling node from the swarm. A joining node requests this when it cannot connect to the tunnel,
// so that the failed join leaves no node object behind.
Task<Result<std::string>> TransportSyncServer::on_abandon_join(Peer peer) {
  CO_TRY(const ManagerPtr manager, deps_.require_manager());
  const Node* node = manager->store().node(peer.node_id);
  // The leader records a node's address with its first session, so a node with an address has already joined.
  if (!node || !node->address.empty() || node->raft_id != 0)
    co_return fail(Code::kConflict, "node " + peer.node_id + " is not joining the swarm");

  Command command;
  command.time = deps_.loop.wall_now();
  command.remove(Kind::kNode, peer.node_id);
  CO_TRYV(co_await manager->propose(std::move(command)));
  co_return std::string("{}");
}

}  // namespace panal
