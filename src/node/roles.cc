// Applies the parts of the assignments that concern the node itself: the list of managers, its own role, and
// the saved network tables.
#include <algorithm>

#include "base/log.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr int kReauthorizeCount = 10;

void SwarmNode::update_roster(const Assignments& a) {
  std::vector<std::string> managers;
  for (const auto& [id, address] : a.managers) {
    const auto node = std::ranges::lower_bound(a.mesh_nodes, id, {}, [](const Node& n) { return n.meta.id; });
    if (node != a.mesh_nodes.end() && node->meta.id == id)
      managers.push_back(node->address + ":" + std::to_string(kPeerPort));
  }
  if (deps_.images) deps_.images->set_managers(std::move(managers));
  if (roster_->update(a)) schedule_reauthorization(kReauthorizeCount);
}

// Rechecks open connections against the roster. The first check batches changes that arrive together. It is
// repeated because a demoted manager leaves the Raft group slightly later.
void SwarmNode::schedule_reauthorization(int count) {
  if (stopping_) return;
  if (reauthorize_timer_) deps_.loop.cancel(*reauthorize_timer_);
  reauthorize_timer_ = deps_.loop.call_after(count == kReauthorizeCount ? 20ms : 500ms, [this, count] {
    reauthorize_timer_.reset();
    deps_.transport.recheck_peers();
    if (count > 1) schedule_reauthorization(count - 1);
  });
}

void SwarmNode::on_assignments(const Assignments& a) {
  update_roster(a);
  set_desired_trust_bundle(a.ca_bundle);
  if (!a.managers.empty() && a.managers != identity_.managers) {
    identity_.managers = a.managers;
    (void)save_identity();
  }
  desired_role_ = a.role;
  reconcile_role();
}

void SwarmNode::reconcile_role() {
  if (stopping_ || !desired_role_ || busy_ || changing_role_ || !manager_error_.empty()) return;
  // Check the leader's list as well, because a removed member never sees the removal in its own log.
  const auto is_raft_member = [&] {
    return std::ranges::any_of(identity_.managers,
                               [&](const auto& m) { return m.first == identity_.node_id; }) &&
           std::ranges::any_of(manager_->replica().configuration(),
                               [&](const raft::Server& s) { return s.id == identity_.raft_id; });
  };
  if (identity_.role == *desired_role_ && certified_role_ == name_of(*desired_role_) &&
      (identity_.role == NodeRole::kWorker ? !manager_ && !deps_.vault->requires_unlock_key()
                                           : manager_ && is_raft_member()))
    return;
  changing_role_ = true;
  scope_.spawn(change_role(*desired_role_));
}

// Tasks and secrets are not saved: a node starts a task only when a manager assigns it, and secrets never
// reach a worker's disk.
void SwarmNode::save_network_tables(const Assignments& a) {
  unsaved_tables_ = a;
  unsaved_tables_->index = 0;  // The index changes even if the tables do not, and the next start ignores it.
  unsaved_tables_->tasks.clear();
  unsaved_tables_->secrets.clear();
  unsaved_tables_->configs.clear();
  for (auto& table : unsaved_tables_->networks)
    table.network.encryption.keys.clear();  // The kernel keeps them.
  if (std::exchange(writing_tables_, true)) return;
  scope_.spawn(flush_network_tables());
}

Task<void> SwarmNode::flush_network_tables() {
  co_await deps_.loop.sleep(200ms);  // Batch changes that arrive together.
  while (unsaved_tables_) {
    const auto tables = std::make_shared<const Assignments>(*std::exchange(unsaved_tables_, std::nullopt));
    auto written = co_await blocking(deps_.loop, [files = deps_.files, path = tables_file(), tables] {
      const std::string text = encode(*tables);
      if (const auto stored = files->read(path, text.size()); stored && *stored == text) return Result<>{};
      return replace_file(*files, path, text);
    });
    if (!written)
      log::warn("msg=\"failed to save the network tables\" error=\"{}\"", written.error().message);
  }
  writing_tables_ = false;
}

// Promotes or demotes this node. Its tasks keep running.
Task<void> SwarmNode::change_role(NodeRole role) {
  const bool role_changes = identity_.role != role;
  auto run_steps = [&]() -> Task<Result<>> {
    if (role == NodeRole::kWorker && manager_) {
      const MemberRequest removal{identity_.raft_id, "", true};
      CO_TRYV(co_await call_leader("/panal.Join/Manager", encode_json(removal)));
      co_await stop_manager();
      identity_.raft_id = 0;  // Save this first, so that a crash in the next steps restarts a worker.
      CO_TRYV(save_identity());
      if (const auto removed = deps_.files->remove_tree(deps_.dir + "/raft"); !removed)
        log::error(
            "msg=\"failed to delete the Raft state after demotion; delete it manually, because it contains "
            "the swarm's secrets\" path={}/raft error=\"{}\"",
            deps_.dir, removed.error().message);
    }
    if (identity_.role != role || certified_role_ != name_of(role)) CO_TRYV(co_await renew_certificate(role));
    if (role == NodeRole::kManager) {
      if (!manager_) {
        // A new member starts with an empty log.
        CO_TRYV(deps_.files->remove_tree(deps_.dir + "/raft"));
        identity_.raft_id = deps_.entropy.number() >> 1 | 1;
        CO_TRYV(save_identity());
        CO_TRYV(start_manager(Manager::StartMode::kJoin));
      }
      CO_TRYV(start_listening());
      const MemberRequest addition{identity_.raft_id, manager_address(), false};
      CO_TRYV(co_await call_leader("/panal.Join/Manager", encode_json(addition)));
    } else {
      // Autolock applies only to managers.
      if (deps_.vault->requires_unlock_key()) CO_TRYV(deps_.vault->set_unlock_key("", 0));
      CO_TRYV(start_listening());
    }
    co_return Result<>{};
  };
  auto done = co_await run_steps();
  changing_role_ = false;
  if (done && role_changes) log::info("msg=\"role changed\" role={}", name_of(role));
  if (!done) {
    log::warn("msg=\"failed to change this node's role; retrying\" role={} error=\"{}\"", name_of(role),
              done.error().message);
    co_await deps_.loop.sleep(2s);
  }
  if (!done || desired_role_ != role) reconcile_role();
}

}  // namespace panal
