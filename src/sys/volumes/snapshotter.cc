#include "sys/volumes/snapshotter.h"

#include <fmt/core.h>

#include <algorithm>

#include "sys/volumes/block_repair.h"
#include "sys/volumes/pause.h"
#include "sys/volumes/snapshot_builder.h"

namespace panal {

static constexpr int kPauseAttempts = 3;

namespace {

// Builds the snapshots of several volumes, which show one instant. A volume gets a snapshot only once a scan
// has found it changed, and every pass scans the others again. All calls but add() block.
class SnapshotGroup {
 public:
  // Fails if the volume has a snapshot with the new name.
  Result<> add(const SnapshotStore& store, const std::string& data_dir, const SnapshotOptions& options) {
    if (exists(store.tree(options.name).manifest_path))
      return fail(Code::kConflict, "snapshot " + options.name + " already exists");
    members_.push_back(
        {SnapshotBuilder(store, data_dir, options.previous), options.name, options.defers_checksums});
    return {};
  }

  bool has_changed() const { return std::ranges::any_of(members_, &Member::has_changed); }

  // This and the next apply the methods of SnapshotBuilder to each volume that has changed.
  Result<> run_pass() {
    for (Member& member : members_) {
      TRYV(look_for_changes(member));
      if (member.has_changed) TRYV(member.builder.run_pass());
    }
    return {};
  }

  Result<bool> capture_changes() {
    bool is_complete = true;
    for (Member& member : members_) {
      TRYV(look_for_changes(member));
      if (!member.has_changed) continue;
      TRY(const bool is_captured, member.builder.capture_changes());
      is_complete = is_complete && is_captured;
    }
    return is_complete;
  }

  // Completes the snapshots with what the last capture_changes() has found.
  Result<> publish() {
    // The slow steps come first, so that the names appear within a short time.
    for (Member& member : members_) {
      if (!member.has_changed) continue;
      TRYV(member.builder.write_manifest());
      TRYV(member.defers_checksums ? member.builder.defer_checksums() : member.builder.record_checksums());
    }
    for (const Member& member : members_)
      if (member.has_changed) TRYV(member.builder.publish(member.name));
    return {};
  }

  // Removes what the group has written, including the snapshots that a failed publish() has completed.
  void discard() const {
    for (const Member& member : members_) member.builder.discard(member.name);
  }

  std::vector<SnapshotResult> results(WallTime time, Duration pause) const {
    std::vector<SnapshotResult> results;
    results.reserve(members_.size());
    for (const Member& member : members_) {
      const VolumeUsage& usage = member.builder.usage();
      results.push_back({member.has_changed, pause, time, usage.size_bytes, usage.file_count});
    }
    return results;
  }

 private:
  struct Member {
    SnapshotBuilder builder;
    std::string name;
    bool defers_checksums = false, has_changed = false;
  };

  static Result<> look_for_changes(Member& member) {
    if (member.has_changed) return {};
    TRY(const bool is_unchanged, member.builder.is_unchanged());
    member.has_changed = !is_unchanged;
    return {};
  }

  std::vector<Member> members_;
};

}  // namespace

// A container that mounts several of the volumes is listed once.
static std::vector<VolumeUser> users_of(const std::vector<Snapshotter::Volume>& volumes) {
  std::vector<VolumeUser> users;
  for (const auto& volume : volumes) {
    if (!volume.options.users) continue;
    for (VolumeUser& user : volume.options.users())
      if (std::ranges::count(users, user.container_id, &VolumeUser::container_id) == 0)
        users.push_back(std::move(user));
  }
  return users;
}

// Freezes `users` for at most the job's limit and does its work. The attempt is consistent if they stayed
// frozen and the work is complete. It blocks.
Result<Snapshotter::Attempt> Snapshotter::run_frozen(const PauseJob& job,
                                                     const std::vector<VolumeUser>& users) const {
  Attempt attempt{.time = loop_.wall_now()};
  if (users.empty()) {
    TRY(attempt.is_consistent, job.work([] { return true; }));
    return attempt;
  }
  Pause pause(deadlines_, users, job.limit);
  TRY(const bool is_frozen, pause.begin(start_watchdog_));
  if (!is_frozen) {
    // Limits above one second also leave more time to freeze.
    attempt.needed_pause = job.limit < 1s ? 1s : 2 * job.limit;
    return attempt;
  }
  // If a snapshot's pass exceeds the limit, the watchdog thaws the containers. The pass still runs to its
  // end, so that its duration can be used to suggest a sufficient limit.
  TRY(const bool is_complete, job.work([&] { return pause.is_intact(); }));
  attempt.is_consistent = is_complete && pause.is_intact();
  attempt.pause = pause.end();
  if (attempt.pause >= job.limit) attempt.needed_pause = 2 * attempt.pause;
  return attempt;
}

// Makes one attempt at the work, with the containers frozen and their runtime commands held back.
Task<Result<Snapshotter::Attempt>> Snapshotter::attempt_pause(const PauseJob& job) {
  // Commands wait at the gate, so the work must not queue behind long jobs. It takes a thread of the quick
  // lane instead, and the mutex leaves the others free.
  std::optional<AsyncMutex::Guard> lock;
  if (!job.users().empty()) lock.emplace(co_await pause_mutex_.lock(loop_));
  const std::vector<VolumeUser> users = job.users();
  std::vector<std::string> ids;
  ids.reserve(users.size());
  for (const auto& user : users) ids.push_back(user.container_id);
  const auto hold = co_await gate_.hold_for_pause(ids);
  const auto work = [&] { return run_frozen(job, users); };
  CO_TRY(Attempt attempt, co_await blocking(loop_, work, lock ? Lane::kQuick : Lane::kLong));
  // A container that has started meanwhile was not frozen.
  for (const auto& user : job.users())
    if (std::ranges::count(ids, user.container_id) == 0) attempt.is_consistent = false;
  co_return attempt;
}

// Returns the first consistent one of up to kPauseAttempts attempts.
Task<Result<Snapshotter::Attempt>> Snapshotter::run_paused(const PauseJob& job) {
  Duration needed_pause{};
  for (int i = 0; i < kPauseAttempts; ++i) {
    if (job.catch_up && !job.users().empty()) CO_TRYV(co_await blocking(loop_, job.catch_up, Lane::kLong));
    CO_TRY(const Attempt attempt, co_await attempt_pause(job));
    if (attempt.is_consistent) co_return attempt;
    needed_pause = std::max(needed_pause, attempt.needed_pause);
  }
  // No attempt ran out of time, so the files changed although the known containers were frozen.
  if (needed_pause == Duration{})
    co_return fail(Code::kConflict, "a process that is not frozen keeps writing to the volume");
  using Tenths = std::chrono::duration<int64_t, std::deci>;
  co_return fail(Code::kTimeout, kPauseTooLong,
                 fmt::format("{} attempts did not fit into max-pause={}; set max-pause={}", kPauseAttempts,
                             format_go_duration(job.limit),
                             format_go_duration(std::chrono::ceil<Tenths>(needed_pause))));
}

Task<Result<std::vector<SnapshotResult>>> Snapshotter::take(std::vector<Volume> volumes) {
  SnapshotGroup group;
  PauseJob job{.users = [&] { return users_of(volumes); },
               .limit = Duration::max(),
               .catch_up = [&] { return group.run_pass(); },
               .work = [&](const std::function<bool()>&) { return group.capture_changes(); }};
  for (const Volume& volume : volumes) {
    CO_TRYV(group.add(volume.store, volume.data_dir, volume.options));
    job.limit = std::min(job.limit, volume.options.max_pause);
  }
  // If no volume has changed by its scan, all equal their previous snapshots at this time.
  const WallTime start = loop_.wall_now();
  // The first pass clones all changes since the previous snapshots, which may take long.
  const Result<> first_pass = co_await blocking(loop_, job.catch_up, Lane::kLong);
  if (first_pass && !group.has_changed()) co_return group.results(start, {});

  Result<Attempt> attempt;
  if (first_pass)
    attempt = co_await run_paused(job);
  else
    attempt = fail(first_pass.error());
  const auto finish = [&]() -> Result<> {
    Result<> published = attempt ? group.publish() : fail(attempt.error());
    if (!published) group.discard();
    return published;
  };
  CO_TRYV(co_await blocking(loop_, finish, Lane::kLong));
  co_return group.results(attempt->time, attempt->pause);
}

Task<Result<>> Snapshotter::repair(SnapshotStore store, std::string data_dir, std::string repairs_dir,
                                   RepairOptions options) {
  std::vector<BlockRepair> repairs;
  const auto prepare = [&] { return BlockRepair::prepare(store, data_dir, repairs_dir); };
  const auto repair_live_files = [&](const std::function<bool()>& is_frozen) -> Result<bool> {
    for (BlockRepair& file : repairs)
      if (auto repaired = file.repair_live_file(is_frozen); !repaired.value_or(false)) return repaired;
    return true;
  };
  const auto finish = [&]() -> Result<> {
    for (BlockRepair& file : repairs) TRYV(file.finish());
    repairs.clear();
    return {};
  };
  if (!options.users) options.users = [] { return std::vector<VolumeUser>{}; };
  const PauseJob job{.users = options.users, .limit = options.max_pause, .work = repair_live_files};
  for (;;) {
    CO_TRY(repairs, co_await blocking(loop_, prepare, Lane::kLong));
    if (repairs.empty()) co_return Result<>{};
    CO_TRYV(co_await run_paused(job));
    CO_TRYV(co_await blocking(loop_, finish, Lane::kLong));
  }
}

}  // namespace panal
