#include "manager/proposer.h"

#include <algorithm>

#include "access/command_policy.h"
#include "io/dial_error.h"
#include "manager/leader_errors.h"
#include "store/rules.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/networks.h"

namespace panal {

// Both respond with the index of the leader's store in decimal.
static constexpr const char* kProposeMethod = "/panal.Manager/Propose";
static constexpr const char* kIndexMethod = "/panal.Manager/Index";

// In References, these stand for all HTTP routes and for all overlay subnets. They are not valid IDs or
// names.
static constexpr const char* kRoutesReference = "*routes";
static constexpr const char* kSubnetsReference = "*subnets";

static constexpr Duration kProposeTimeout = 15s;
static constexpr Duration kProposeRetryDelay = 300ms;
static constexpr Duration kForwardTimeout = 10s;
static constexpr Duration kReferenceCheckTimeout = kForwardTimeout / 2;
static constexpr Duration kCatchUpTimeout = 5s;
static constexpr Duration kCatchUpRetryDelay = 100ms;
static constexpr Duration kIndexCallTimeout = 2s;
static constexpr Duration kPauseTimeout = 500ms;

void Proposer::start() {
  transport_.serve(kProposeMethod, {"manager"},
                   [this](Peer, std::string bytes) { return on_propose(std::move(bytes)); });
  transport_.serve(kIndexMethod, {"manager"}, [this](Peer, std::string) { return on_index(); });
}

Task<void> Proposer::join() {
  co_await transport_.stop_serving(kProposeMethod);
  co_await transport_.stop_serving(kIndexMethod);
}

// ---- Writes

Task<Result<>> Proposer::propose(Command command) {
  if (command.empty()) co_return Result<>{};
  // replica.is_leader() is true as soon as the election is won. raft_.is_leader() becomes true only once the
  // entries of earlier terms are applied; commit() waits for that if it needs to.
  const raft::Replica& replica = raft_.replica();
  const MonoTime deadline = loop_.now() + kProposeTimeout;
  for (;;) {
    if (raft_.is_stopping()) co_return fail(Code::kUnavailable, "this node is leaving the swarm");
    if (replica.is_leader()) {
      co_await wait_while_paused();
      // Leadership may have been lost during the wait, and the next iteration then forwards the command.
      if (replica.is_leader()) co_return co_await commit(std::move(command));
      continue;
    }

    if (const std::string leader = raft_.leader_address(); !leader.empty()) {
      auto result = co_await forward(leader, encode(command), deadline);
      if (result) co_return std::move(*result);
    }
    if (loop_.now() >= deadline) co_return fail(Code::kUnavailable, raft_.no_quorum_reason());
    (void)co_await raft_.changed().wait(loop_, kProposeRetryDelay);
  }
}

Task<std::optional<Result<>>> Proposer::forward(std::string leader, std::string bytes, MonoTime deadline) {
  const auto response = co_await transport_.call(leader, kProposeMethod, std::move(bytes), kForwardTimeout);
  if (response) {
    if (co_await wait_for_index(*response, deadline)) co_return Result<>{};
    co_return Result<>(fail(
        Code::kTimeout, "the leader has committed the change, but this manager has not received it in time"));
  }

  const Error error = decode_leader_error(response.error());
  if (is_dial_failure(error) || error.is(kNotLeader)) co_return std::nullopt;
  if (error.code != Code::kTimeout) co_return Result<>(fail(error));
  co_return Result<>(fail(Code::kTimeout, "The leader did not confirm the change in time (" + error.message +
                                              "). It may still take effect." +
                                              describe_log_errors(raft_.member_health())));
}

// Commits a command that a follower has forwarded. The response is the index that the follower then waits
// for.
Task<Result<std::string>> Proposer::on_propose(std::string bytes) {
  if (!raft_.replica().is_leader()) co_return not_leader();
  CO_TRY(Command command, decode_command(bytes));
  co_await wait_while_paused();
  if (!raft_.replica().is_leader()) co_return not_leader();

  command.time = loop_.wall_now();  // The leader's clock keeps times in log order.
  CO_TRYV(co_await commit(std::move(command)));
  co_return std::to_string(raft_.store().index);
}

// The users' grants decide how a new bind mount is confined, and which names a new stack may have.
static bool needs_grants(const Store& store, const Change& change) {
  const Service* service = change.object ? std::get_if<Service>(&*change.object) : nullptr;
  if (!service) return false;
  const std::string stack = stack_of(service->spec.labels);
  if (!stack.empty() && store.indexes.services_by_stack(stack).empty()) return true;
  const Service* before = store.service(change.id);
  if (before && before->previous && before->previous->task == service->spec.task)
    return false;  // A rollback must not stall.
  return std::ranges::any_of(service->spec.task.container.mounts, [before](const Mount& mount) {
    return mount.type == "bind" &&
           (!before || std::ranges::count(before->spec.task.container.mounts, mount) == 0);
  });
}

// The manager that has built the command may not have known the latest grants.
Result<> Proposer::authorize(Command& command) {
  const Store& store = raft_.store();
  const bool depends_on_users = has_user_objects(store.object_table()) &&
                                std::ranges::count(command.changes, Kind::kService, &Change::kind) > 0;
  if (command.author.user.empty() && !depends_on_users) return {};
  const Result<> read = users_.update(store.object_table());
  if (!read && std::ranges::any_of(command.changes,
                                   [&store](const Change& change) { return needs_grants(store, change); }))
    return fail(read.error());
  return access::authorize_command(store, users_.users(), command);
}

// The reference check is valid only after all conflicting writes are applied, including those of the previous
// leader, so this first waits for them.
Task<Result<>> Proposer::commit(Command command) {
  CO_TRYV(authorize(command));
  References references = references_of(raft_.store(), command);
  // A command that both adds and removes a reference conflicts with all others that have it.
  const auto claim_exclusively = [&references](const char* reference) {
    references.added.insert(reference);
    references.removed.insert(reference);
  };
  if (control::changes_routes(raft_.store(), command)) claim_exclusively(kRoutesReference);
  if (control::creates_overlay(command)) claim_exclusively(kSubnetsReference);
  // Most commands neither reference nor remove a secret, config or network, and need no check.
  if (references.empty()) co_return co_await raft_.append(std::move(command));

  const auto conflicts = [&references](const References& other) { return references.conflicts_with(other); };
  const MonoTime deadline = loop_.now() + kReferenceCheckTimeout;
  while (!raft_.is_leader() || std::ranges::any_of(in_flight_, conflicts)) {
    // Nothing was written, so the caller may retry.
    if (!raft_.replica().is_leader()) co_return out_of_sequence();
    if (raft_.is_stopping() || loop_.now() >= deadline)
      co_return fail(Code::kUnavailable, raft_.no_quorum_reason());
    (void)co_await raft_.changed().wait(loop_, deadline - loop_.now());
  }
  CO_TRYV(check_references(raft_.store(), command));
  CO_TRYV(control::recheck_routes(raft_.store(), command));
  CO_TRYV(control::recheck_new_overlays(raft_.store(), command));

  const auto entry = in_flight_.insert(in_flight_.end(), references);
  auto appended = co_await raft_.append(std::move(command));
  in_flight_.erase(entry);
  // This wakes the commands that wait in the loop above for this one.
  raft_.changed().notify(loop_);
  co_return appended;
}

Task<void> Proposer::pause_writes() {
  paused_ = true;
  const raft::Replica& replica = raft_.replica();
  const auto is_idle = [&] { return !raft_.is_leader() || replica.applied() >= replica.last_index(); };
  (void)co_await raft_.changed().wait_until(loop_, is_idle, kPauseTimeout);
}

void Proposer::resume_writes() {
  paused_ = false;
  resumed_.notify(loop_);
}

Task<void> Proposer::wait_while_paused() {
  if (paused_) (void)co_await resumed_.wait(loop_, kPauseTimeout);
}

// ---- Reads

// The leader serves reads from its own store. As in SwarmKit, a deposed leader may do so for up to one
// election timeout.
Task<Result<>> Proposer::catch_up() {
  const MonoTime deadline = loop_.now() + kCatchUpTimeout;
  while (!raft_.is_stopping()) {
    if (raft_.is_leader()) co_return Result<>{};
    // A new leader that is still applying the entries of earlier terms waits instead of calling itself.
    if (const std::string leader = raft_.leader_address(); !leader.empty() && !raft_.replica().is_leader()) {
      if (const auto index = co_await transport_.call(leader, kIndexMethod, "", kIndexCallTimeout))
        if (co_await wait_for_index(*index, deadline)) co_return Result<>{};
    }
    if (loop_.now() >= deadline) break;
    (void)co_await raft_.changed().wait(loop_, kCatchUpRetryDelay);
  }
  co_return fail(Code::kUnavailable, raft_.no_quorum_reason());
}

Task<Result<std::string>> Proposer::on_index() {
  if (!raft_.is_leader()) co_return not_leader();
  co_return std::to_string(raft_.store().index);
}

// Returns false if the local store has not reached the index from the leader's response by the deadline.
Task<bool> Proposer::wait_for_index(std::string index, MonoTime deadline) {
  const uint64_t target = std::strtoull(index.c_str(), nullptr, 10);
  const auto has_ended = [&] { return raft_.store().index >= target || raft_.is_stopping(); };
  (void)co_await raft_.changed().wait_until(loop_, has_ended, deadline - loop_.now());
  co_return raft_.store().index >= target;
}

}  // namespace panal
