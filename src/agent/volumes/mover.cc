#include "agent/volumes/mover.h"

#include "agent/volumes/problems.h"
#include "base/log.h"

namespace panal {

// A round of the pre-copy that is this short leaves little to send after the stop.
static constexpr Duration kShortRound = 700ms;
// If the tasks write too fast for that, more rounds would not help.
static constexpr int kMaxRounds = 4;
// The first round may take so long that the application's cache fills again, so the second runs the hooks
// too.
static constexpr int kRoundsWithHooks = 2;
// The pause after a failure, and between further rounds while the leader waits for something else.
static constexpr Duration kRoundPause = 2s;
static constexpr Duration kMaxTransferTime = 7 * 24h;
// The pool needs room for the last writes of the tasks, and for the manifest of the final snapshot.
static constexpr int64_t kSealReserveBytes = 16 << 20;

Task<void> VolumeMover::run(CopyPtr copy, Term term) {
  while (!term->is_cancelled()) {
    const VolumeOperation* move = copy->move();
    // Each move starts with fresh progress. The ID 0 stands for no move.
    const uint64_t id = move ? move->id : 0;
    if (copy->primary.move.id != id) {
      copy->primary.move = {id};
      context_.copies.notify(*copy);
    }

    // The leader has cancelled the move that sealed the copy.
    if (copy->record.sealed_by_move != 0 && copy->record.sealed_by_move != id) {
      const auto unsealed = co_await unseal(copy);
      if (unsealed) continue;
      log::warn("failed to reopen a volume after a cancelled move",
                {{"volume", copy->volume.name}, {"error", unsealed.error().message}});
      if (!term->is_cancelled()) (void)co_await copy->changed.wait(context_.loop, kRoundPause);
    } else if (move) {
      co_await follow_phase(copy, *move, [copy, term, id, phase = move->phase] {
        return term->is_cancelled() || !copy->move() || copy->move()->id != id ||
               copy->move()->phase != phase;
      });
    } else {
      (void)co_await copy->changed.wait(context_.loop);
    }
  }
}

// Repeats the work of the move's current phase until `has_ended` returns true, and reports its progress.
Task<void> VolumeMover::follow_phase(CopyPtr copy, VolumeOperation move, std::function<bool()> has_ended) {
  Loop& loop = context_.loop;
  OperationProgress& progress = copy->primary.move;
  const bool is_final = move.phase == VolumeOperationPhase::kExecuting;
  int rounds = 0;
  while (!has_ended()) {
    // The next step is the leader's: it is stopping the tasks, or has yet to make the target the primary.
    if (move.phase == VolumeOperationPhase::kStopping || progress.state == OperationState::kDone) {
      (void)co_await copy->changed.wait(loop);
      continue;
    }

    const MonoTime start = loop.now();
    // A hook such as a checkpoint makes the application write its cache while it still serves, and not during
    // its shutdown. A failed hook does not stop the move, and a retry after a failure runs none.
    if (!is_final && !copy->volume.hooks.empty() && rounds < kRoundsWithHooks &&
        progress.state != OperationState::kPrepared && progress.error.empty()) {
      (void)co_await snapshots_.take(copy, {});
      if (has_ended()) break;
    }
    const auto result =
        co_await (is_final ? copy_rest(copy, move, has_ended) : copy_ahead(copy, move, has_ended));
    if (has_ended()) break;
    const bool was_prepared = progress.state == OperationState::kPrepared;
    progress.error = result ? "" : result.error().message;
    if (result && is_final)
      progress.state = OperationState::kDone;
    else if (result && (++rounds >= kMaxRounds || loop.now() - start <= kShortRound))
      progress.state = OperationState::kPrepared;
    else if (!result && result.error().is(kWouldLoseSnapshots))
      progress.state = OperationState::kFailed;  // A retry would not help.
    context_.copies.notify(*copy);

    // Once the move is prepared, further rounds only keep the target current.
    const bool pauses = !result || was_prepared || progress.state == OperationState::kPrepared;
    if (pauses) (void)co_await copy->changed.wait_until(loop, has_ended, kRoundPause);
  }
}

// Runs one round of the pre-copy, which sends the current data to the target while the tasks still run. Its
// snapshot needs no hooks, because only the final one becomes the volume's data.
Task<Result<>> VolumeMover::copy_ahead(CopyPtr copy, const VolumeOperation& move,
                                       std::function<bool()> has_ended) {
  // A pool without reflinks has no snapshots, and the live data is sent instead.
  if (snapshots_.check_supported()) {
    const auto taken = co_await snapshots_.take(copy, {.hooks = SnapshotPlan::Hooks::kSkip});
    set_outcome(context_, *copy, "snapshot", taken);
    // On a full disk, the final snapshot would fail too, and the tasks would have stopped for nothing. After
    // any other failure, the final copy only has more to send.
    if (!taken && taken.error().is(kPoolFull)) co_return fail(wrap("take a snapshot", taken.error()));
  }
  CO_TRYV(co_await send_latest(copy, move, has_ended));
  co_return co_await check_room_for_seal(copy);
}

// Fails unless there is room for the final snapshot and for the record that seals the volume. The tasks must
// not stop for a move that cannot finish. The pool and the record may be on different disks.
Task<Result<>> VolumeMover::check_room_for_seal(CopyPtr copy) {
  // A move becomes prepared only after a round that has passed this check.
  if (copy->primary.move.state == OperationState::kPrepared) co_return Result<>{};
  CO_TRYV(co_await context_.pool.reserve(kSealReserveBytes));
  // Writing the unchanged record shows whether its disk has room.
  co_return co_await context_.copies.rewrite(copy);
}

Task<Result<>> VolumeMover::copy_rest(CopyPtr copy, const VolumeOperation& move,
                                      std::function<bool()> has_ended) {
  // A retry finds the volume sealed already, and only repeats the transfer.
  if (copy->record.sealed_by_move != move.id) {
    // The leader has stopped only the tasks, so other containers may still use the volume.
    CO_TRYV(co_await context_.host.stop_users(copy->id()));
    const Group group = co_await wait_for_group(context_, copy, Members::kProtected);
    const GroupLock lock = co_await lock_group(context_.loop, group);
    if (has_ended()) co_return fail(Code::kCancelled, "the move was cancelled");
    CO_TRYV(co_await seal(copy, group, move.id));
  }
  CO_TRYV(co_await send_latest(copy, move, has_ended));
  const auto link = copy->primary.links.find(move.target);
  if (link == copy->primary.links.end() || link->second->progress.snapshot != copy->version().snapshot)
    co_return fail(Code::kUnavailable, "the target does not have the final snapshot yet");
  co_return Result<>{};
}

// Makes the sender update the move's target, and waits for the result of that attempt.
Task<Result<>> VolumeMover::send_latest(CopyPtr copy, const VolumeOperation& move,
                                        std::function<bool()> has_ended) {
  // The sender creates the link when it sees the same assignment.
  while (!copy->primary.links.contains(move.target)) {
    if (has_ended()) co_return fail(Code::kCancelled, "the move was cancelled");
    (void)co_await copy->changed.wait(context_.loop);
  }
  const LinkPtr link = copy->primary.links.at(move.target);
  // A new snapshot has already requested a transfer, which is awaited instead of requesting another.
  const bool has_pending_request = link->attempted < link->requested && snapshots_.check_supported();
  const uint64_t request = has_pending_request ? link->requested : link->request();
  co_return co_await sender_.wait_for_attempt(copy, link, request, kMaxTransferTime, has_ended);
}

// Records the final version of the data for a move. The record then forbids all writes until unseal().
Task<Result<>> VolumeMover::seal(CopyPtr copy, Group group, uint64_t operation_id) {
  DataVersion version;
  if (snapshots_.check_supported()) {
    CO_TRYV(co_await snapshots_.take_locked(copy, std::move(group)));
    version = copy->version();
  } else {  // The data directory itself serves as the final snapshot.
    version = next_version(context_, *copy, context_.loop.wall_now(), copy->size_bytes());
  }
  // is_sealed() is already true in the final phase of a move, before the record has the seal. This check
  // detects that the phase or the role has ended meanwhile.
  if (!copy->is_primary() || !copy->is_sealed()) co_return fail(Code::kCancelled, "the move was cancelled");
  co_return co_await context_.copies.update(copy, [&](CopyRecord& record) {
    record.version = version;
    record.sealed_by_move = operation_id;
  });
}

// Permits writes again after a cancelled move.
Task<Result<>> VolumeMover::unseal(CopyPtr copy) {
  const bool has_snapshot = snapshots_.check_supported().has_value();
  CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) {
    record.sealed_by_move = 0;
    // Without snapshots, the version stood for the data directory, which may now change again.
    record.version.is_promotable = has_snapshot;
  }));
  // A transfer of the data directory would otherwise pass off new writes as the final snapshot.
  if (!has_snapshot)
    for (const auto& [node_id, link] : copy->primary.links) link->transfer->cancel();
  context_.copies.notify(*copy);
  co_return Result<>{};
}

}  // namespace panal
