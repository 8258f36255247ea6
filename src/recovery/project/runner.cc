#include "recovery/project/runner.h"

#include <algorithm>

#include "base/log.h"
#include "recovery/project/step_run.h"
#include "recovery/project/steps.h"
#include "recovery/restore/item_restore.h"

namespace panal::project_restore {

static constexpr Duration kIdleInterval = 5s, kSupervisionInterval = 250ms, kRetryDelay = 5s;

static bool is_at(const ObjectEdit& objects, const State& state) {
  const auto stored = read_state(objects, state.project);
  return stored && stored->stamp == state.stamp && stored->position == state.position;
}

// The next backup continues the records of the restored items, unless an undo comes first.
static void record_decisions(ObjectEdit& edit, const State& state) {
  std::vector<ItemDecision> decisions = edit.get<BackupDecisions>().value_or(BackupDecisions{}).items;
  for (const PlacedItem& placed : state.items) {
    if (!placed.is_replaced || placed.item.id.empty()) continue;
    const ItemDecision decision = describe_restore(
        placed.item, placed.node_id,
        {.saved_as = placed.saved_as, .origin = placed.origin, .saved_origin = placed.saved_origin});
    std::erase(decisions, decision);
    if (!state.position.is_undo) decisions.push_back(decision);
  }
  edit.remove(BackupDecisions::kObjectId);
  add_decisions(edit, decisions);
}

static Result<> record_outcome(ObjectEdit& edit, State state, const Result<>& result) {
  if (!is_at(edit, state)) return {};
  const Position next = next_position(state.position, result ? Outcome::kSucceeded : Outcome::kFailed);
  state.blocker.clear();
  if (!result && next == state.position)
    state.blocker = result.error().message;
  else if (!result)
    state.failure += (state.failure.empty() ? "" : "; ") + result.error().message;
  if (result && state.position.step == Step::kReplace) record_decisions(edit, state);
  state.position = next;
  return write_state(edit, std::move(state));
}

// Cancels the step once it is no longer this node's to take.
static Task<void> supervise(const BackupContext& context, State state, Cancel cancel, CancelToken& stop) {
  stop.on_cancel(cancel.get(), [cancel] { cancel->cancel(); });
  const std::string id = kObjectPrefix + state.project;
  std::string checksum;
  while (co_await sleep_unless_cancelled(context.loop, kSupervisionInterval, *cancel)) {
    const ObjectEdit objects(context.objects.table());
    const StoredObject* stored = objects.find(id);
    if (!context.objects.is_leader() || !stored ||
        (std::exchange(checksum, stored->checksum) != stored->checksum && !is_at(objects, state)))
      cancel->cancel();
  }
  stop.remove_callback(cancel.get());
}

// Returns whether the restore has moved on.
static Task<bool> advance(const BackupContext& context, State state, CancelToken& stop) {
  const auto cancel = std::make_shared<CancelToken>();
  Scope scope;
  scope.spawn(supervise(context, state, cancel, stop));
  Result<> result = co_await take_step(context, state, cancel);
  const bool was_interrupted = cancel->is_cancelled();
  cancel->cancel();
  co_await scope.join();
  if (was_interrupted) co_return true;

  if (!result) {
    result.error().message = limit_node_text(result.error().message);
    log::error("failed to restore a project", {{"project", state.project},
                                               {"step", std::string(name_of(state.position.step))},
                                               {"error", result.error().message}});
  }
  const auto stored = co_await context.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRYV(context.objects.check_is_leader());
    return record_outcome(edit, state, result);
  });
  co_return stored && !is_at(ObjectEdit(context.objects.table()), state);
}

Task<void> run_restores(const BackupContext& context, CancelToken& stop) {
  ObjectStore& objects = context.objects;
  const auto find_work = [&objects] {
    return objects.is_leader() ? find_active(ObjectEdit(objects.table())) : std::nullopt;
  };
  while (!stop.is_cancelled()) {
    // A new leader may not have applied its predecessor's last writes yet.
    std::optional<State> state = find_work() && co_await objects.catch_up() ? find_work() : std::nullopt;
    if (!state)
      co_await objects.wait(kIdleInterval, stop);
    else if (!co_await advance(context, std::move(*state), stop))
      (void)co_await sleep_unless_cancelled(context.loop, kRetryDelay, stop);  // The loop checks `stop`.
  }
}

}  // namespace panal::project_restore
