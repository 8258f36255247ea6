// A node follows what the managers say: who they are, what it may be, the last network tables.
#include <algorithm>

#include "base/log.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr int kLooks = 10;

void SwarmNode::know_nodes(const Assignments& a) {
  std::vector<std::string> managers;
  for (const auto& [id, address] : a.managers) {
    const auto node = std::ranges::lower_bound(a.mesh_nodes, id, {}, [](const Node& n) { return n.meta.id; });
    if (node != a.mesh_nodes.end() && node->meta.id == id)
      managers.push_back(node->address + ":" + std::to_string(kPeerPort));
  }
  if (parts_.images) parts_.images->set_managers(std::move(managers));
  if (roster_->take(a)) look_again(kLooks);
}

// Once for changes that come in flocks, and some more times: who was demoted gives up its place among the
// managers a moment later.
void SwarmNode::look_again(int times) {
  if (stopping_) return;
  if (next_look_) parts_.loop.cancel(*next_look_);
  next_look_ = parts_.loop.call_after(times == kLooks ? 20ms : 500ms, [this, times] {
    next_look_.reset();
    parts_.transport.look_again();
    if (times > 1) look_again(times - 1);
  });
}

void SwarmNode::on_assignments(const Assignments& a) {
  know_nodes(a);
  follow_authorities(a.authorities);
  if (!a.managers.empty() && a.managers != identity_.managers) {
    identity_.managers = a.managers;
    (void)save_identity();
  }
  wanted_role_ = a.role;
  follow_wanted_role();
}

void SwarmNode::follow_wanted_role() {
  if (stopping_ || !wanted_role_ || busy_ || changing_role_ || !manager_error_.empty()) return;
  // By what the managers say, too: who was removed from the group is not told by its own log.
  const auto takes_part = [&] {
    return std::ranges::any_of(identity_.managers,
                               [&](const auto& m) { return m.first == identity_.node_id; }) &&
           std::ranges::any_of(manager_->replica().configuration(),
                               [&](const raft::Server& s) { return s.id == identity_.raft_id; });
  };
  if (identity_.role == *wanted_role_ && certified_role_ == name_of(*wanted_role_) &&
      (identity_.role == NodeRole::kWorker ? !manager_ && !parts_.vault->locks() : manager_ && takes_part()))
    return;
  changing_role_ = true;
  scope_.spawn(follow_role(*wanted_role_));
}

// Tasks and secrets stay out: a task is only run on a manager's word, and a secret never touches a disk.
void SwarmNode::keep_tables(const Assignments& a) {
  tables_ = a;
  tables_->index = 0;  // the next start ignores it, and it changes even if the tables do not
  tables_->tasks.clear(), tables_->secrets.clear(), tables_->configs.clear();
  for (auto& table : tables_->networks) table.network.data_keys.keys.clear();  // the kernel has them
  if (std::exchange(writing_tables_, true)) return;
  scope_.spawn(write_tables());
}

Task<void> SwarmNode::write_tables() {
  co_await parts_.loop.sleep(200ms);  // changes come in flocks
  while (tables_) {
    const auto tables = std::make_shared<const Assignments>(*std::exchange(tables_, std::nullopt));
    auto written = co_await blocking(parts_.loop, [files = parts_.files, path = tables_file(), tables] {
      const std::string text = encode(*tables);
      if (const auto stored = files->read(path, text.size()); stored && *stored == text) return Result<>{};
      return replace_file(*files, path, text);
    });
    if (!written)
      log::warn("msg=\"failed to save the network tables\" error=\"{}\"", written.error().message);
  }
  writing_tables_ = false;
}

// Promotion and demotion. Tasks are not touched: only this node's part in the management changes.
Task<void> SwarmNode::follow_role(NodeRole role) {
  const bool changes = identity_.role != role;
  auto work = [&]() -> Task<Result<>> {
    if (role == NodeRole::kWorker && manager_) {
      const ManagerRequest gone{identity_.raft_id, "", true};
      CO_TRYV(co_await ask_leader("/panal.Join/Manager", to_text(gone)));
      co_await stop_manager();
      identity_.raft_id = 0;  // first: whoever starts in the middle of the rest is no manager
      CO_TRYV(save_identity());
      if (const auto removed = parts_.files->remove_tree(parts_.dir + "/raft"); !removed)
        log::error(
            "msg=\"failed to delete the Raft state after demotion; delete it manually, because it contains "
            "the swarm's secrets\" path={}/raft error=\"{}\"",
            parts_.dir, removed.error().message);
    }
    if (identity_.role != role || certified_role_ != name_of(role)) CO_TRYV(co_await renew_certificate(role));
    if (role == NodeRole::kManager) {
      if (!manager_) {
        CO_TRYV(parts_.files->remove_tree(parts_.dir + "/raft"));  // a new member starts with an empty log
        identity_.raft_id = parts_.entropy.number() >> 1 | 1;
        CO_TRYV(save_identity());
        CO_TRYV(start_manager(Manager::Start::kJoin));
      }
      CO_TRYV(start_listening());
      const ManagerRequest add{identity_.raft_id, manager_address(), false};
      CO_TRYV(co_await ask_leader("/panal.Join/Manager", to_text(add)));
    } else {
      if (parts_.vault->locks()) CO_TRYV(parts_.vault->lock_with("", 0));  // only managers are locked
      CO_TRYV(start_listening());
    }
    co_return Result<>{};
  };
  auto done = co_await work();
  changing_role_ = false;
  if (done && changes) log::info("msg=\"role changed\" role={}", name_of(role));
  if (!done) {
    log::warn("msg=\"failed to change this node's role; retrying\" role={} error=\"{}\"", name_of(role),
              done.error().message);
    co_await parts_.loop.sleep(2s);
  }
  if (!done || wanted_role_ != role) follow_wanted_role();
}

}  // namespace panal
