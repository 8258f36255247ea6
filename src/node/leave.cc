// How a node leaves its swarm.
#include "base/log.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr Duration kLastCall = 25s;  // longer than one question to another manager takes

// A change of role goes on for ever where no leader grants it, as to a node that was removed.
Task<void> SwarmNode::give_up_change() {
  gives_up_ = true;
  const MonoTime limit = parts_.loop.now() + kLastCall;
  while (changing_role_ && parts_.loop.now() < limit) co_await parts_.loop.sleep(50ms);
  gives_up_ = false;
}

Task<Result<>> SwarmNode::leave(bool force) {
  if (joining_ || !joining_error_.empty()) {  // nothing has come of it yet
    joining_.reset();
    joining_error_.clear();
    co_return Result<>{};
  }
  if (!active()) co_return fail(Code::kUnavailable, "This node is not part of a swarm");
  if (lock_error() && !force)
    co_return fail(Code::kUnavailable,
                   "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this "
                   "message.");
  if (force && !busy_) co_await give_up_change();
  if (busy_ || changing_role_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  if (manager_ && !force) {
    size_t voters = 0;
    for (const auto& s : manager_->replica().configuration()) voters += s.role == raft::Role::kVoter;
    std::string text = "You are attempting to leave the swarm on a node that is participating as a manager. ";
    if (voters <= 1)
      text +=
          "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this "
          "message.";
    else
      text += "Removing this node leaves " + std::to_string(voters - 1) + " managers out of " +
              std::to_string(voters) +
              ". Without a Raft quorum your swarm will be inaccessible. The only way to restore a swarm that "
              "has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to "
              "suppress this message.";
    co_return fail(Code::kUnavailable, text);
  }
  busy_ = true;
  if (manager_ && manager_->replica().configuration().size() > 1) {
    // A manager that goes by its own will takes its vote along, so that those who stay keep their quorum.
    const ManagerRequest gone{identity_.raft_id, "", true};
    bool answered = false;
    Scope asking;
    auto ask = [&]() -> Task<void> {
      auto done = co_await ask_leader("/panal.Join/Manager", to_text(gone));
      answered = done.has_value();
    };
    if (manager_->replica().leader_id() != 0) {
      asking.spawn(ask());
      co_await asking.join();
    }
    if (!answered) log::warn("msg=\"left the swarm without notifying the other managers\"");
  }
  co_await parts_.executor.retire();
  co_await stop_parts();
  // As in Docker they are killed: nobody waits for their grace periods.
  Scope removals;
  const auto remove = [this](std::string container) -> Task<void> {
    (void)co_await parts_.executor.remove(std::move(container));
  };
  for (const auto& [task, container] : parts_.executor.existing()) removals.spawn(remove(container));
  co_await removals.join();
  co_await say_goodbye();
  parts_.executor.ask_leader = nullptr;
  co_await parts_.executor.leave();
  forget_identity();
  auto removed = forget_files();
  busy_ = false;
  co_return removed;
}

}  // namespace panal
