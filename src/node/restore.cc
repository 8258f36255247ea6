// A swarm from its backup: this node becomes its only manager, at whatever address it has. Certificates of
// the old nodes are still good: those that find it take up their part again.
#include "model/cluster_json.h"
#include "node/swarm_node.h"

namespace panal {

Task<Result<std::string>> SwarmNode::restore(SwarmInit wish, std::string tables) {
  if (busy_ || changing_role_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  if (active() || joining_)
    co_return fail(Code::kUnavailable,
                   "This node is already part of a swarm. Use \"docker swarm leave\" to leave it first.");
  Store saved;
  if (auto read = saved.restore(tables); !read || saved.cluster.meta.id.empty() || saved.index == 0)
    co_return fail(Code::kInvalid, "the swarm backup is incomplete or damaged");
  busy_ = true;
  auto done = co_await begin_from(std::move(wish), std::move(saved), std::move(tables));
  busy_ = false;
  if (done) co_return identity_.node_id;
  co_await stop_parts();
  forget_identity();
  (void)forget_files();
  co_return std::unexpected(done.error());
}

// As what a manager finds after a restart: a snapshot, and no log behind it.
Result<> SwarmNode::write_state(uint64_t index, std::string tables) {
  const auto disk = parts_.open_disk(parts_.dir + "/raft", *parts_.vault);
  TRYV(disk->load());
  raft::Snapshot state;
  state.index = state.configuration_index = index;
  state.term = 1;
  state.configuration = {{identity_.raft_id, manager_address(), raft::Role::kVoter}};
  state.data = std::move(tables);
  TRYV(disk->save_snapshot(state, true));
  return {};
}

Task<Result<>> SwarmNode::begin_from(SwarmInit wish, Store saved, std::string tables) {
  CO_TRYV(choose_addresses(wish));
  (void)forget_files();  // what a crash has left of an earlier part
  identity_.role = NodeRole::kManager;
  identity_.node_id = parts_.entropy.swarm_id();
  identity_.cluster_id = saved.cluster.meta.id;
  identity_.raft_id = parts_.entropy.number() >> 1 | 1;
  CO_TRY(const KeyPair request, parts_.crypto.make_request(""));
  CO_TRY(const std::string certificate,
         co_await certify(saved.cluster, request.certificate, identity_.node_id, NodeRole::kManager));
  CO_TRYV(use_certificate(certificate, request.key, authorities(saved.cluster)));
  CO_TRYV(save_identity());
  CO_TRYV(write_state(saved.index, std::move(tables)));
  CO_TRYV(start_manager(Manager::Start::kForceNew));
  CO_TRYV(start_listening());
  for (int tries = 0; !manager_->leads() && tries < 100; ++tries)
    (void)co_await manager_->changed().wait(parts_.loop, 100ms);
  if (!manager_->leads())
    co_return fail(Code::kTimeout, "the restored swarm failed to start: check the daemon log");

  Command command;
  command.time = parts_.loop.wall_now();
  for (const auto& [id, node] : manager_->store().nodes) {
    if (node.raft_id == 0 && node.spec.role == NodeRole::kWorker) continue;
    Node other = node;  // managers may join again
    other.raft_id = 0;
    other.manager_address.clear();
    other.spec.role = NodeRole::kWorker;
    other.state = NodeState::kDown;  // or it would lead
    other.message = "restored from a backup";
    command.put(Kind::kNode, std::move(other));
  }
  Node self;
  self.meta.id = identity_.node_id;
  self.spec.role = NodeRole::kManager;
  self.spec.availability = wish.availability;
  self.description = describe();
  self.address = identity_.address;
  self.raft_id = identity_.raft_id;
  self.manager_address = manager_address();
  command.put(Kind::kNode, std::move(self));
  CO_TRYV(co_await manager_->propose(std::move(command)));
  start_worker();
  co_return Result<>{};
}

}  // namespace panal
