#include "node/manager_host.h"

#include "base/host_port.h"
#include "base/log.h"
#include "swarm/transport.h"

namespace panal {

static constexpr Duration kManagerRetryInterval = 2s;

Error swarm_locked_error() {
  return {Code::kUnavailable,
          "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm "
          "unlock\" to unlock it."};
}

Result<ManagerPtr> ManagerHost::require_manager() const {
  if (!manager_) return fail(not_manager_error());
  return manager_;
}

Error ManagerHost::not_manager_error() const {
  if (deps_.identity.is_locked()) return swarm_locked_error();
  if (is_retrying())
    return {Code::kUnavailable,
            "The swarm manager on this node failed to start and is retrying: " + start_error_};
  if (!deps_.identity.is_member())
    return {Code::kUnavailable,
            "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect "
            "this node to swarm and try again."};
  return {Code::kUnavailable,
          "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. "
          "Please run this command on a manager node or promote the current node to a manager."};
}

Result<> ManagerHost::start(RaftStartMode mode) {
  const Membership& membership = deps_.identity.membership();
  const raft::Settings settings{.id = membership.raft_id,
                                .address = membership.manager_address(),
                                .seed = static_cast<uint32_t>(deps_.entropy.number()),
                                .election_ms = kElectionMs,
                                .heartbeat_ms = kHeartbeatMs};
  RaftNode::Deps raft{.loop = deps_.loop,
                      .transport = deps_.transport,
                      .disk = deps_.open_disk(),
                      .core = deps_.make_core(settings),
                      .id = settings.id,
                      .address = settings.address,
                      .retention = deps_.retention,
                      .address_of = [this](const Peer& peer) { return address_of(peer); },
                      .tunnel_address_of = [this](raft::Id id) { return tunnel_address_of(id); }};

  // Set manager_ first, because the start already applies commands and runs the callbacks.
  manager_ = std::make_shared<Manager>(Manager::Deps{.entropy = deps_.entropy,
                                                     .raft = std::move(raft),
                                                     .node_id = membership.node_id,
                                                     .heartbeat_scale_nodes = deps_.heartbeat_scale_nodes,
                                                     .resolve_digest = deps_.resolve_digest,
                                                     .on_command = deps_.on_command,
                                                     .on_applied = deps_.on_applied});
  auto started = manager_->start(mode);
  if (!started) manager_.reset();
  return started;
}

// Returns the peer's address from the list of managers, or else its source address with the default port.
std::string ManagerHost::address_of(const Peer& peer) const {
  for (const auto& [id, address] : deps_.identity.membership().managers)
    if (id == peer.node_id) return address;
  return HostPort{peer.address, kManagementPort}.text();
}

// Returns the address and port of a Raft member inside the tunnel, or an empty string if it is unknown or the
// swarm does not use the tunnel. The peer directory is asked first, because the store is empty or outdated
// until there is a leader. The store is the fallback, because it is the first to know a new member.
std::string ManagerHost::tunnel_address_of(raft::Id id) const {
  const PeerDirectory& directory = deps_.directory;
  if (!directory.settings().uses_tunnel()) return "";
  uint32_t index =
      id == deps_.identity.membership().raft_id ? directory.own_index() : directory.index_of_raft_member(id);
  if (index == 0 && manager_)
    for (const std::string& node_id : manager_->store().indexes.nodes_by_raft_id(std::to_string(id)))
      index = manager_->store().node(node_id)->mesh_index;
  return index == 0 ? "" : manager_tunnel_address(index);
}

void ManagerHost::restart_with_retry() {
  const auto started = start(RaftStartMode::kRestart);
  if (started) return;
  start_error_ = started.error().message;
  log::error("failed to start the swarm manager; retrying", {{"error", start_error_}});
  deps_.background.spawn(retry_start());
}

Task<void> ManagerHost::retry_start() {
  while (is_retrying() && !stopping_) {
    co_await deps_.loop.sleep(kManagerRetryInterval);
    // The retries may have ended during the sleep. A leave or a recovery in progress postpones the attempt.
    if (!is_retrying() || stopping_ || deps_.identity.lock().changing_membership) continue;
    if (const auto started = start(RaftStartMode::kRestart); !started) {
      start_error_ = started.error().message;
      continue;
    }
    start_error_.clear();
    log::info("the swarm manager has started");
    deps_.on_recovered();
  }
}

// Clears manager_ first, so that no new request reaches a manager that is stopping.
Task<void> ManagerHost::stop() {
  start_error_.clear();
  const ManagerPtr manager = std::exchange(manager_, nullptr);
  if (!manager) co_return;
  manager->shutdown();
  co_await manager->join();
}

void ManagerHost::stop_retrying() {
  stopping_ = true;
  start_error_.clear();
}

// The ID is never 0, and it fits into a signed 64-bit JSON number.
void ManagerHost::assign_raft_id() { deps_.identity.membership().raft_id = deps_.entropy.number() >> 1 | 1; }

Result<> ManagerHost::write_snapshot(uint64_t index, std::string state) {
  const Membership& membership = deps_.identity.membership();
  const auto disk = deps_.open_disk();
  TRYV(disk->load());
  const raft::Snapshot snapshot{
      .index = index,
      .term = 1,
      .configuration = {{membership.raft_id, membership.manager_address(), raft::Role::kVoter}},
      .configuration_index = index,
      .data = std::move(state)};
  TRYV(disk->save_snapshot(snapshot, /*reset=*/true));
  return {};
}

}  // namespace panal
