#include "node/manager_host.h"

#include "base/host_port.h"
#include "base/log.h"
#include "swarm/transport.h"

namespace panal {

static constexpr Duration kManagerRetryInterval = 2s;

Error not_manager_error(const NodeIdentity& identity, const std::string& start_error) {
  if (identity.is_locked()) return swarm_locked_error();
  if (!start_error.empty())
    return {Code::kUnavailable,
            "The swarm manager on this node failed to start and is retrying: " + start_error};
  if (!identity.state().is_member())
    return {Code::kUnavailable,
            "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect "
            "this node to swarm and try again."};
  return {Code::kUnavailable,
          "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. "
          "Please run this command on a manager node or promote the current node to a manager."};
}

Result<ManagerPtr> ManagerHost::require_manager() const {
  if (!manager()) return fail(not_manager_error());
  return manager();
}

// Returns the peer's address from the list of managers, or else its source address with the default port.
static std::string manager_address_of(const NodeIdentity& identity, const Peer& peer) {
  const std::string* listed = identity.membership().address_of_manager(peer.node_id);
  return listed ? *listed : HostPort{peer.address, kManagementPort}.text();
}

Result<> ManagerHost::start(RaftStartMode mode) {
  const Membership& membership = deps_.membership();
  const raft::Settings settings{.id = membership.raft_id,
                                .address = membership.manager_address(),
                                .seed = static_cast<uint32_t>(deps_.entropy.number()),
                                .election_ms = kElectionMs,
                                .heartbeat_ms = kHeartbeatMs};
  // A request may still hold the manager after this object is gone.
  const auto find_tunnel_address = [this, alive = std::weak_ptr(alive_)](raft::Id id) {
    return alive.expired() ? "" : tunnel_address_of(id);
  };
  RaftNode::Deps raft{.loop = deps_.loop,
                      .transport = deps_.transport,
                      .disk = deps_.options.open_disk(raft_dir(deps_.dir), deps_.vault),
                      .core = deps_.options.make_core(settings),
                      .id = settings.id,
                      .address = settings.address,
                      .retention = deps_.options.retention,
                      .address_of = std::bind_front(manager_address_of, std::cref(deps_.identity)),
                      .tunnel_address_of = find_tunnel_address};

  // Set the manager first, because the start already applies commands and runs the hooks.
  ManagerHooks& hooks = deps_.hooks;
  *manager_ = std::make_shared<Manager>(Manager::Deps{
      .entropy = deps_.entropy,
      .raft = std::move(raft),
      .node_id = membership.node_id,
      .heartbeat_scale_nodes = deps_.options.heartbeat_scale_nodes,
      .resolve_digest = hooks.resolve_digest,
      .on_command = [&hooks](const Store& store,
                             const Command* command) { hooks.command_committed.emit(store, command); },
      .on_applied = [&hooks](const Store& store) { hooks.store_applied.emit(store); }});
  auto started = manager()->start(mode);
  if (!started) manager_->reset();
  return started;
}

// Returns the address and port of a Raft member inside the tunnel, or an empty string if it is unknown or the
// swarm does not use the tunnel. The peer directory is asked first, because the store is empty or outdated
// until there is a leader. The store is the fallback, because it is the first to know a new member.
std::string ManagerHost::tunnel_address_of(raft::Id id) const {
  const PeerDirectory& directory = deps_.directory;
  if (!directory.settings().uses_tunnel()) return "";
  uint32_t index =
      id == deps_.identity.membership().raft_id ? directory.own_index() : directory.index_of_raft_member(id);
  if (index == 0 && manager())
    for (const std::string& node_id : manager()->store().indexes.nodes_by_raft_id(std::to_string(id)))
      index = manager()->store().node(node_id)->mesh_index;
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
  while (co_await sleep_unless_cancelled(deps_.loop, kManagerRetryInterval, deps_.stop) && is_retrying()) {
    if (deps_.identity.state().is_changing_membership()) continue;
    if (const auto started = start(RaftStartMode::kRestart); !started) {
      start_error_ = started.error().message;
      continue;
    }
    start_error_.clear();
    log::info("the swarm manager has started");
    recovered.emit();
    break;
  }
}

// Clears the pointer first, so that no new request reaches a manager that is stopping.
Task<void> ManagerHost::stop() {
  start_error_.clear();
  const ManagerPtr manager = std::exchange(*manager_, nullptr);
  if (!manager) co_return;
  manager->shutdown();
  co_await manager->join();
}

// The ID is never 0, and it fits into a signed 64-bit JSON number.
void ManagerHost::assign_raft_id() {
  deps_.identity.observe(membership::RaftIdChanged{deps_.entropy.number() >> 1 | 1});
}

Result<> ManagerHost::write_snapshot(uint64_t index, std::string state) {
  const Membership& membership = deps_.identity.membership();
  const auto disk = deps_.options.open_disk(raft_dir(deps_.dir), deps_.vault);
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

void remove_raft_log(DurableFiles& files, const std::string& swarm_dir) {
  if (const auto removed = files.remove_tree(raft_dir(swarm_dir)); !removed)
    log::error(
        "failed to delete the Raft state after demotion; delete it manually, because it contains the "
        "swarm's secrets",
        {{"path", raft_dir(swarm_dir)}, {"error", removed.error().message}});
}

}  // namespace panal
