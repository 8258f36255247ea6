// Restores a swarm from a backup. This node becomes the only manager, at its current address. The
// certificates of the old nodes remain valid, so those that can reach it rejoin.
#include "model/cluster_json.h"
#include "node/swarm_node.h"

namespace panal {

Task<Result<std::string>> SwarmNode::restore(InitOptions options, std::string tables) {
  if (busy_ || changing_role_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  if (is_active() || join_attempt_)
    co_return fail(Code::kUnavailable,
                   "This node is already part of a swarm. Use \"docker swarm leave\" to leave it first.");
  Store saved;
  if (auto restored = saved.restore(tables); !restored || saved.cluster.meta.id.empty() || saved.index == 0)
    co_return fail(Code::kInvalid, "the swarm backup is incomplete or damaged");
  busy_ = true;
  auto done = co_await restore_from(std::move(options), std::move(saved), std::move(tables));
  busy_ = false;
  if (done) co_return identity_.node_id;
  co_await stop_components();
  clear_identity();
  (void)remove_state_files();
  co_return std::unexpected(done.error());
}

// Writes the state that a restarted manager expects: a snapshot with an empty log after it.
Result<> SwarmNode::write_raft_snapshot(uint64_t index, std::string tables) {
  const auto disk = deps_.open_disk(deps_.dir + "/raft", *deps_.vault);
  TRYV(disk->load());
  raft::Snapshot state;
  state.index = state.configuration_index = index;
  state.term = 1;
  state.configuration = {{identity_.raft_id, manager_address(), raft::Role::kVoter}};
  state.data = std::move(tables);
  TRYV(disk->save_snapshot(state, true));
  return {};
}

Task<Result<>> SwarmNode::restore_from(InitOptions options, Store saved, std::string tables) {
  CO_TRYV(choose_addresses(options));
  (void)remove_state_files();  // Remove what a crash left of an earlier membership.
  identity_.role = NodeRole::kManager;
  identity_.node_id = deps_.entropy.swarm_id();
  identity_.cluster_id = saved.cluster.meta.id;
  identity_.raft_id = deps_.entropy.number() >> 1 | 1;
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(""));
  CO_TRY(const std::string certificate,
         co_await issue_certificate(saved.cluster, csr.certificate, identity_.node_id, NodeRole::kManager));
  CO_TRYV(use_certificate(certificate, csr.key, ca_bundle(saved.cluster)));
  CO_TRYV(save_identity());
  CO_TRYV(write_raft_snapshot(saved.index, std::move(tables)));
  CO_TRYV(start_manager(Manager::StartMode::kForceNew));
  CO_TRYV(start_listening());
  for (int attempt = 0; !manager_->is_leader() && attempt < 100; ++attempt)
    (void)co_await manager_->changed().wait(deps_.loop, 100ms);
  if (!manager_->is_leader())
    co_return fail(Code::kTimeout, "the restored swarm failed to start: check the daemon log");

  Command command;
  command.time = deps_.loop.wall_now();
  for (const auto& [id, node] : manager_->store().nodes) {
    if (node.raft_id == 0 && node.spec.role == NodeRole::kWorker) continue;
    Node other = node;  // Former managers can be promoted again.
    other.raft_id = 0;
    other.manager_address.clear();
    other.spec.role = NodeRole::kWorker;
    other.state = NodeState::kDown;  // Otherwise it would be listed as the leader.
    other.message = "restored from a backup";
    command.put(Kind::kNode, std::move(other));
  }
  Node self;
  self.meta.id = identity_.node_id;
  self.spec.role = NodeRole::kManager;
  self.spec.availability = options.availability;
  self.description = describe();
  self.address = identity_.address;
  self.raft_id = identity_.raft_id;
  self.manager_address = manager_address();
  command.put(Kind::kNode, std::move(self));
  CO_TRYV(co_await manager_->propose(std::move(command)));
  start_agent();
  co_return Result<>{};
}

}  // namespace panal
