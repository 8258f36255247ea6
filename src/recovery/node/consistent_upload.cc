#include "recovery/node/consistent_upload.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/log.h"
#include "container/compose_labels.h"
#include "io/event.h"
#include "recovery/node/set_aside.h"
#include "recovery/node/sqlite_logs.h"
#include "recovery/node/suspension.h"

namespace panal {

static constexpr int kMaxPausesPerBackup = 3;
// A write sets the ctime before it changes the data.
static constexpr Duration kLongestFileWrite = 2s;
static constexpr ErrorReason kPauseTimedOut{"the pause has reached its limit"};

static std::string local_copies_dir(const BackupEngine& engine) {
  return engine.data_root + "/backup-copies";
}

static Task<void> remove_copy_dir(const ResticHost& host, std::string dir) {
  if (!host.files.exists(dir)) co_return;
  const auto remove = [&] { return host.files.remove_tree(dir); };
  if (const auto removed = co_await blocking(host.loop, remove, Lane::kLong); !removed)
    log::warn("failed to remove the local copy of a backup", {{"error", removed.error().message}});
}

Task<void> remove_local_copies(const BackupEngine& engine) {
  return remove_copy_dir(engine.restic, local_copies_dir(engine));
}

static BackupCopy after_earlier_pass(BackupCopy copy, const BackupCopy& earlier) {
  copy.added_bytes += earlier.added_bytes;
  copy.has_lost_predecessor = earlier.has_lost_predecessor;
  return copy;
}

ConsistentUpload::ConsistentUpload(const BackupEngine& engine, const NodeRequest& request,
                                   std::vector<LiveDirectory>& group, SnapshotUpload upload_snapshot,
                                   Cancel cancel)
    : engine_(engine),
      request_(request),
      upload_snapshot_(std::move(upload_snapshot)),
      cancel_(std::move(cancel)) {
  for (LiveDirectory& live : group)
    members_.push_back({.live = live, .is_outdated = !live.copy->warning.empty()});
}

DirectoryUpload ConsistentUpload::upload_of(const Member& member, Cancel cancel) const {
  const RepositoryAccess access = request_.access(request_.transfers[member.live.index]);
  return {engine_.restic, Repository(engine_.restic, access, std::move(cancel)),
          project_restore::list_backup_exclusions(engine_, member.live.dir)};
}

// Examines that many members, and returns whether any has become outdated.
Task<bool> ConsistentUpload::find_changes(size_t member_count) {
  bool has_found = false;
  for (size_t index = 0; index < member_count; ++index) {
    Member& member = members_[index];
    if (member.is_outdated) continue;
    const TreeSurvey survey = co_await engine_.restic.host.survey(member.live.dir, member.live.copy->time);
    member.is_outdated = is_outdated_copy(*member.live.copy, survey) ||
                         (!survey.has_exact_times && member.live.mode >= BackupMode::kPause);
    has_found = has_found || member.is_outdated;
  }
  co_return has_found;
}

// Calls `is_consistent` once, after the snapshot of the cluster volumes, and returns its result.
Task<bool> ConsistentUpload::conclude(std::function<Task<bool>()> is_consistent) {
  std::optional<bool> result;
  const auto accept = [&]() -> Task<bool> {
    result = co_await is_consistent();
    co_return *result;
  };
  if (upload_snapshot_) co_await upload_snapshot_(accept);
  if (result) co_return *result;
  co_return co_await is_consistent();
}

// ---- The containers. They are looked up each time, because a pass can take hours.

Result<Duration> ConsistentUpload::pause_limit() const {
  const MountUsers users(engine_.containers, request_.service_labels);
  Duration limit = Duration::max();
  for (const Member& member : members_) {
    TRY(const Duration own, users.max_pause_of(users.to_suspend(item(member), member.live.mode)));
    limit = std::min(limit, own);
  }
  return limit;
}

bool ConsistentUpload::has_running_writer() const {
  const MountUsers users(engine_.containers, request_.service_labels);
  for (const Member& member : members_)
    for (const LivePtr& user : users.to_suspend(item(member), member.live.mode))
      if (user->record.state.phase == Phase::kRunning) return true;
  return false;
}

// A deployment may replace the containers during the wait for the lock, so it includes their projects.
SuspensionLocks::Keys ConsistentUpload::list_lock_keys() const {
  const MountUsers users(engine_.containers, request_.service_labels);
  SuspensionLocks::Keys keys;
  for (const Member& member : members_)
    for (const auto& containers : {users.of(item(member)), users.to_suspend(item(member), member.live.mode)})
      for (const LivePtr& user : containers)
        keys.exclusive.insert({user->record.id, compose_label(user->record, "project")});
  return keys;
}

Task<Result<>> ConsistentUpload::suspend() {
  const MountUsers users(engine_.containers, request_.service_labels);
  // A container that is to stop must not be paused for another of its items first.
  for (const Member& member : members_)
    if (member.live.mode == BackupMode::kStop)
      CO_TRYV(co_await suspend_containers(engine_, users.of(item(member)), BackupMode::kStop));
  for (const Member& member : members_)
    CO_TRYV(co_await suspend_containers(engine_, users.to_suspend(item(member), member.live.mode),
                                        BackupMode::kPause));
  co_return Result<>{};
}

// ---- The files

// Creates or updates the member's local copy, or records why it has none.
Task<void> ConsistentUpload::copy_locally(Member& member, Cancel cancel) {
  if (!member.why_no_local_copy.empty()) co_return;
  const ResticHost& restic = engine_.restic;
  const std::string dir = fmt::format("{}/{}", local_copies_dir(engine_), member.live.index);
  const auto copy = [&]() -> Task<Result<>> {
    if (!member.local_copy) {
      const TreeSurvey survey = co_await restic.host.survey(member.live.dir, member.live.copy->time);
      if (!is_worth_copying(survey)) co_return fail(Code::kTooLarge, "it is large, and mostly unchanged");
      if (restic.files.exists(dir)) co_return fail(Code::kConflict, dir + " could not be removed");
      CO_TRY(const PreparedPass flushed, co_await restic.host.prepare_pass(member.live.dir, {}));
      const WallTime settled = survey.has_exact_times ? flushed.started - kLongestFileWrite : WallTime{};
      member.local_copy = {member.live.dir, dir, survey.allocated_bytes, settled.time_since_epoch() / 1s};
      member.local_copy->excluded = project_restore::list_backup_exclusions(engine_, member.live.dir);
    }
    co_return co_await restic.host.update_local_copy(*member.local_copy, cancel);
  };
  const auto copied = co_await copy();
  if (copied || cancel->is_cancelled()) co_return;
  member.local_copy.reset();
  member.why_no_local_copy = copied.error().message;
  log::info("an item is backed up without a local copy",
            {{"item", item(member).description()}, {"reason", member.why_no_local_copy}});
  co_await remove_copy_dir(restic, dir);
}

Task<Result<>> ConsistentUpload::add_pass(Member& member, Cancel cancel) {
  LiveDirectory& live = member.live;
  DirectoryUpload upload = upload_of(member, std::move(cancel));
  CO_TRY(BackupCopy copy, co_await upload.add_live_pass(live.dir, *live.copy));
  live.copy = after_earlier_pass(std::move(copy), *live.copy);
  member.was_disturbed = !live.copy->warning.empty();
  co_return Result<>{};
}

// Leaves as little as possible for the pause. A quiet program usually writes when it stops.
Task<Result<>> ConsistentUpload::prepare(Member& member) {
  if (!member.is_outdated && member.live.mode != BackupMode::kStop) co_return Result<>{};
  CO_TRY(const Duration limit, pause_limit());
  co_await copy_locally(member, cancel_);
  if (member.is_outdated && !member.local_copy &&
      engine_.restic.loop.wall_now() - member.live.copy->time > limit)
    co_return co_await add_pass(member, cancel_);
  co_return Result<>{};
}

// Reads the outdated members while their containers are suspended.
Task<Result<>> ConsistentUpload::capture(Cancel pause) {
  // The containers' last writes must not look like changes during the pause.
  co_await sleep_unless_cancelled(engine_.restic.loop, 2 * kFileClockLag, *pause);
  const WallTime started = engine_.restic.loop.wall_now();
  for (Member& member : members_) {
    // A program that has stopped has usually moved its log into the database.
    member.live.sqlite_flaw = co_await find_sqlite_flaw(engine_, item(member), member.live.dir);
    if (!member.is_outdated) continue;
    co_await copy_locally(member, pause);
    if (pause->is_cancelled()) break;
    if (member.local_copy) {
      member.copied_at = started;
      member.was_disturbed = (co_await engine_.restic.host.survey(member.live.dir, started)).has_changed;
    } else {
      CO_TRYV(co_await add_pass(member, pause));
    }
  }
  co_return Result<>{};
}

Error ConsistentUpload::timeout_error(Duration limit) const {
  std::string cause = "its files had been copied:";
  for (const Member& member : members_)
    if (member.is_outdated && !member.why_no_local_copy.empty())
      cause = fmt::format(
          "the upload had ended ({} has no local copy: {}): check the target, which must not "
          "depend on these containers, or",
          item(member).description(), member.why_no_local_copy);
  return {Code::kTimeout,
          fmt::format("its containers were resumed after {}, before {} allow more time with the label {}",
                      format_go_duration(limit), cause, kBackupMaxPauseLabel),
          &kPauseTimedOut};
}

// Suspends the containers once. Returns false if another attempt is needed.
Task<Result<bool>> ConsistentUpload::attempt(bool is_last) {
  for (Member& member : members_) CO_TRYV(co_await prepare(member));
  CO_TRY(const Duration limit, pause_limit());
  // A checkpoint's pause has a deadline.
  SuspensionLocks::Lock lock =
      co_await engine_.suspension_locks.acquire(list_lock_keys(), std::nullopt, cancel_.get());
  if (cancel_->is_cancelled()) co_return fail(Code::kCancelled, "the operation was interrupted");
  Result<> captured = co_await suspend();

  // The containers do not wait for the work to end, because a hanging disk can delay even a killed process.
  const auto pause = std::make_shared<CancelToken>();
  const auto resume_at_end = [&]() -> Task<void> {
    if (co_await sleep_unless_cancelled(engine_.restic.loop, limit, *pause))
      log::warn("the pause for a backup has reached its limit",
                {{"item", item(members_.front()).description()}});
    pause->cancel();
    co_await resume_containers(engine_);
    lock.reset();
  };
  Scope scope;
  scope.spawn(resume_at_end());
  cancel_->on_cancel(&scope, [pause] { pause->cancel(); });

  // A quiet tree can be large, so it is examined after the pause unless another one must be avoided.
  const bool examines_in_pause = is_last || std::ranges::any_of(members_, [](const Member& member) {
                                   return member.live.mode == BackupMode::kStop;
                                 });
  if (captured && examines_in_pause) co_await find_changes(members_.size());
  if (captured) captured = co_await capture(pause);

  const auto end_pause = [&]() -> Task<bool> {
    if (pause->is_cancelled()) captured = fail(timeout_error(limit));
    const bool has_new_writer = std::ranges::any_of(members_, &Member::was_disturbed) && has_running_writer();
    cancel_->remove_callback(&scope);
    pause->cancel();
    co_await scope.join();
    if (!captured || (has_new_writer && !is_last)) co_return false;
    if (examines_in_pause) co_return true;
    co_return !co_await find_changes(members_.size());
  };
  const bool is_done = co_await (captured && !pause->is_cancelled() ? conclude(end_pause) : end_pause());
  CO_TRYV(captured);
  co_return is_done;
}

Task<Result<>> ConsistentUpload::upload() {
  const auto needs_pause = [](const Member& member) {
    return member.is_outdated || member.live.mode >= BackupMode::kPause;
  };
  // The last member has just been examined by its first pass.
  const auto is_quiet = [this]() -> Task<bool> {
    co_return !co_await find_changes(members_.size() - (upload_snapshot_ ? 0 : 1));
  };
  bool is_done = false;
  if (std::ranges::none_of(members_, needs_pause))
    is_done = co_await conclude(is_quiet);
  else
    co_await find_changes(members_.size());
  for (int count = 1; !is_done; ++count) {
    CO_TRY(is_done, co_await attempt(/*is_last=*/count == kMaxPausesPerBackup));
  }

  for (const Member& member : members_) {
    if (!member.is_outdated || !member.local_copy) continue;
    DirectoryUpload upload = upload_of(member, cancel_);
    CO_TRY(BackupCopy copy, co_await upload.add_local_copy(*member.local_copy));
    copy.time = member.copied_at;
    if (member.was_disturbed) copy.warning = kChangedFilesWarning;
    member.live.copy = after_earlier_pass(std::move(copy), *member.live.copy);
  }
  co_return Result<>{};
}

Task<void> ConsistentUpload::run() {
  const auto uploaded = co_await upload();
  if (!uploaded && uploaded.error().is(kPauseTimedOut) && !cancel_->is_cancelled()) {
    // Every later pause may end in the same way, so the live passes may be all that these items can get.
    for (const Member& member : members_) {
      BackupCopy& copy = *member.live.copy;
      copy.flaw = uploaded.error().message + (copy.flaw.empty() ? "" : "; " + copy.flaw);
      copy.is_first_pass = true;
      if (member.is_outdated) copy.warning = kChangedFilesWarning;
    }
  } else if (!uploaded) {
    // All of them keep their previous copies, which are from one instant.
    for (const Member& member : members_) member.live.copy = fail(uploaded.error());
  }
  co_await remove_local_copies(engine_);
}

}  // namespace panal
