#include "sys/volumes/snapshotter.h"

#include <fmt/core.h>

#include "sys/volumes/pause.h"

namespace panal {

static constexpr int kPauseAttempts = 3;

static std::vector<VolumeUser> current_users(const SnapshotOptions& options) {
  return options.users ? options.users() : std::vector<VolumeUser>{};
}

// Freezes `users` for at most `limit` and captures the last changes. The attempt is consistent if they stayed
// frozen and no file changed while it was cloned. It blocks.
Result<Snapshotter::Attempt> Snapshotter::run_frozen_pass(SnapshotBuilder& builder,
                                                          const std::vector<VolumeUser>& users,
                                                          Duration limit) const {
  Attempt attempt{.time = loop_.wall_now()};
  if (users.empty()) {
    TRY(attempt.is_consistent, builder.capture_changes());
    return attempt;
  }
  Pause pause(deadlines_, users, limit);
  TRY(const bool is_frozen, pause.begin(start_watchdog_));
  if (!is_frozen) {
    // Limits above one second also leave more time to freeze.
    attempt.needed_pause = limit < 1s ? 1s : 2 * limit;
    return attempt;
  }
  // If the pass exceeds the limit, the watchdog thaws the containers. The pass still runs to its end, so that
  // its duration can be used to suggest a sufficient limit.
  TRY(const bool is_complete, builder.capture_changes());
  attempt.is_consistent = is_complete && pause.is_intact();
  attempt.pause = pause.end();
  if (attempt.pause >= limit) attempt.needed_pause = 2 * attempt.pause;
  return attempt;
}

// Makes one attempt at the last pass, with the containers frozen and their runtime commands held back.
Task<Result<Snapshotter::Attempt>> Snapshotter::attempt_pause(SnapshotBuilder& builder,
                                                              const SnapshotOptions& options) {
  // Commands wait at the gate, so the pass must not queue behind long jobs. It takes a thread of the quick
  // lane instead, and the mutex leaves the others free.
  std::optional<AsyncMutex::Guard> lock;
  if (!current_users(options).empty()) lock.emplace(co_await pause_mutex_.lock(loop_));
  const std::vector<VolumeUser> users = current_users(options);
  std::vector<std::string> ids;
  ids.reserve(users.size());
  for (const auto& user : users) ids.push_back(user.container_id);
  const auto hold = co_await gate_.hold_for_pause(ids);
  const auto work = [&] { return run_frozen_pass(builder, users, options.max_pause); };
  CO_TRY(Attempt attempt, co_await blocking(loop_, work, lock ? Lane::kQuick : Lane::kLong));
  // A container that has started meanwhile was not frozen.
  for (const auto& user : current_users(options))
    if (std::ranges::count(ids, user.container_id) == 0) attempt.is_consistent = false;
  co_return attempt;
}

// Clones the volume and writes the manifest of a consistent state, with up to kPauseAttempts pauses. The
// first pass clones all changes since the previous snapshot, which may take long. While containers use the
// volume, another pass before each pause catches up with their writes, so that the pause is short.
Task<Result<Snapshotter::Attempt>> Snapshotter::build(SnapshotBuilder& builder,
                                                      const SnapshotOptions& options) {
  const auto pass = [&builder] { return builder.run_pass(); };
  CO_TRYV(co_await blocking(loop_, pass, Lane::kLong));
  Duration needed_pause{};
  for (int i = 0; i < kPauseAttempts; ++i) {
    if (!current_users(options).empty()) CO_TRYV(co_await blocking(loop_, pass, Lane::kLong));
    CO_TRY(const Attempt attempt, co_await attempt_pause(builder, options));
    if (attempt.is_consistent) {
      const auto write_manifest = [&builder] { return builder.write_manifest(); };
      CO_TRYV(co_await blocking(loop_, write_manifest, Lane::kLong));
      co_return attempt;
    }
    needed_pause = std::max(needed_pause, attempt.needed_pause);
  }
  // No attempt ran out of time, so the files changed although the known containers were frozen.
  if (needed_pause == Duration{})
    co_return fail(Code::kConflict, "a process that is not frozen keeps writing to the volume");
  using Tenths = std::chrono::duration<int64_t, std::deci>;
  co_return fail(Code::kTimeout, kPauseTooLong,
                 fmt::format("{} attempts did not fit into max-pause={}; set max-pause={}", kPauseAttempts,
                             format_go_duration(options.max_pause),
                             format_go_duration(std::chrono::ceil<Tenths>(needed_pause))));
}

Task<Result<SnapshotResult>> Snapshotter::take(SnapshotStore store, std::string data_dir,
                                               SnapshotOptions options) {
  if (exists(store.tree(options.name).manifest_path))
    co_return fail(Code::kConflict, "snapshot " + options.name + " already exists");
  SnapshotBuilder builder(store, std::move(data_dir), options.previous);
  SnapshotResult result{.time = loop_.wall_now()};
  // If the volume still equals the previous snapshot, no new one is taken.
  const auto compare = [&builder] { return builder.is_unchanged(); };
  CO_TRY(const bool is_unchanged, co_await blocking(loop_, compare, Lane::kLong));
  result.changed = !is_unchanged;
  if (result.changed) {
    const auto built = co_await build(builder, options);
    const auto finish = [&]() -> Result<> {
      Result<> published = built ? builder.publish(options.name) : fail(built.error());
      // If only the final sync failed, the manifest has its name and still needs its clones.
      if (!published && !exists(store.tree(options.name).manifest_path)) builder.discard();
      return published;
    };
    CO_TRYV(co_await blocking(loop_, finish, Lane::kLong));
    result.time = built->time;
    result.pause = built->pause;
  }
  result.size_bytes = builder.usage().size_bytes;
  result.file_count = builder.usage().file_count;
  co_return result;
}

}  // namespace panal
