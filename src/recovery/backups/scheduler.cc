#include "recovery/backups/scheduler.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/log.h"
#include "ca/rotation_status.h"
#include "model/volume_backup_times.h"
#include "recovery/backups/expiry_plan.h"
#include "recovery/backups/maintenance.h"
#include "recovery/backups/writer.h"
#include "recovery/storage/history.h"

namespace panal {

static constexpr Duration kScheduleInterval = 5s, kSupervisionInterval = 1s;
// A job whose outcome could not be stored is due again, and must not be repeated at once.
static constexpr Duration kUnrecordedJobDelay = 1min;
static constexpr size_t kMaxStatusEntries = 50;

BackupScheduler::Job BackupScheduler::find_due_job() const {
  const ObjectStore& objects = context_.objects;
  if (!objects.is_leader() || context_.loop.now() < idle_until_) return Job::kNone;
  const auto stored = objects.get<BackupSettings>();
  if (!stored || !stored->is_active()) return Job::kNone;
  const BackupSettings& settings = *stored;
  const BackupState state = read_backup_state(objects.table(), settings.target.url);
  const WallTime now = context_.loop.wall_now();
  if (state.served_removal < settings.requested_removal) return Job::kRemoval;
  if (state.served_backup < settings.requested_backup) return Job::kBackup;
  if (state.served_check < settings.requested_check) return Job::kCheck;
  if (next_backup_time(settings, state, objects.store(), now) <= now) return Job::kBackup;
  return is_check_due(state, now) && state.last.error.empty() ? Job::kCheck : Job::kNone;
}

Task<void> BackupScheduler::run(CancelToken& stop) {
  ObjectStore& objects = context_.objects;
  while (!stop.is_cancelled()) {
    // A new leader may not have applied its predecessor's last writes yet.
    const Job job = find_due_job() != Job::kNone && co_await objects.catch_up() ? find_due_job() : Job::kNone;
    auto settings = objects.get<BackupSettings>();
    if (job == Job::kNone) {
      if (settings && objects.is_leader() &&
          !read_backup_state(objects.table(), settings->target.url).activity.empty())
        co_await edit_state(settings->target.url, [](BackupState& state) { state.activity.clear(); });
      co_await objects.wait(kScheduleInterval, stop);
      continue;
    }
    const auto cancel = std::make_shared<CancelToken>();
    BackupArchive archive = context_.open(*settings, cancel);
    phase_ = job == Job::kBackup  ? "taking a backup"
             : job == Job::kCheck ? "checking the backups"
                                  : "deleting backups";
    context_.progress.report(job == Job::kBackup  ? "starting a backup"
                             : job == Job::kCheck ? "starting a check"
                                                  : phase_);
    Scope scope;
    scope.spawn(supervise(*settings, cancel, stop));
    // After a failure, the other two jobs meet and report its cause themselves.
    auto backups = co_await begin_backup_job(context_, *settings, archive, /*is_first_job=*/!has_begun_job_);
    has_begun_job_ |= backups.has_value();
    co_await (job == Job::kBackup  ? back_up(*settings, archive, std::move(backups))
              : job == Job::kCheck ? check(*settings, archive)
                                   : remove(*settings, archive));
    cancel->cancel();
    co_await scope.join();
    context_.progress.report("");
  }
}

// Stores the job's phase until it ends, and cancels it if it is no longer this node's to do.
Task<void> BackupScheduler::supervise(BackupSettings settings, Cancel cancel, CancelToken& stop) {
  const ObjectStore& objects = context_.objects;
  const std::string cluster_id = context_.swarm.membership().cluster_id;
  stop.on_cancel(this, [cancel] { cancel->cancel(); });
  const auto store_activity = [this](BackupState& state) { state.activity = phase_; };
  do {
    const auto current = objects.get<BackupSettings>();
    if (!objects.is_leader() || !current || !current->is_active() || current->target != settings.target ||
        context_.swarm.membership().cluster_id != cluster_id)
      cancel->cancel();
    else
      co_await edit_state(settings.target.url, store_activity);
  } while (co_await sleep_unless_cancelled(context_.loop, kSupervisionInterval, *cancel));
  stop.remove_callback(this);
}

Task<void> BackupScheduler::edit_state(std::string target, std::function<void(BackupState&)> change) {
  ObjectStore& objects = context_.objects;
  const auto edited = co_await objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRYV(objects.check_is_leader());
    TRY(const auto settings, edit.get<BackupSettings>());
    if (settings.target.url != target) return {};
    BackupState state = read_backup_state(objects.table(), target);
    change(state);
    edit.put(state);
    return {};
  });
  if (edited || !objects.is_leader() || context_.loop.now() < idle_until_) co_return;
  log::warn("failed to store the state of the backups", {{"error", edited.error().message}});
  idle_until_ = context_.loop.now() + kUnrecordedJobDelay;
}

template <class T>
static std::vector<T> first_entries(std::vector<T> entries) {
  if (entries.size() > kMaxStatusEntries) entries.resize(kMaxStatusEntries);
  return entries;
}

static void summarize_backup(const BackupManifest& manifest, BackupAttempt& attempt) {
  attempt.id = manifest.id;
  attempt.item_count = static_cast<int64_t>(manifest.items.size());
  attempt.gaps = first_entries(manifest.gaps);
  attempt.uncovered = first_entries(manifest.uncovered);
  if (const size_t more = manifest.uncovered.size() - attempt.uncovered.size(); more > 0)
    attempt.uncovered.push_back(fmt::format("{} more, which \"panal backup show\" lists", more));
  for (const BackupItem& item : manifest.items) {
    attempt.size_bytes += item.copy.size_bytes;
    attempt.added_bytes += item.copy.added_bytes;
    // A first pass is reported as a gap.
    if (item.copy.warning.empty() || item.has_vanished() || item.copy.is_first_pass) continue;
    attempt.warnings.push_back(fmt::format("{} on {}: {}", item.description(), item.node, item.copy.warning));
    if (!item.is_labeled_live) attempt.inconsistent.push_back(attempt.warnings.back());
  }
  attempt.warnings = first_entries(std::move(attempt.warnings));
  attempt.inconsistent = first_entries(std::move(attempt.inconsistent));
}

static std::vector<BackupItem> summarize_vanished(const BackupManifest& manifest) {
  std::vector<BackupItem> vanished;
  for (const BackupItem& item : manifest.items)
    if (item.is_lost())
      vanished.push_back({.kind = item.kind,
                          .name = item.name,
                          .node_id = item.node_id,
                          .node = item.node,
                          .copy = item.copy,
                          .id = item.id,
                          .loss = item.loss});
  // A new loss must not be cut off.
  std::ranges::stable_sort(vanished, std::greater(), [](const BackupItem& item) { return item.copy.time; });
  return first_entries(std::move(vanished));
}

// Commands only append decisions.
static Result<> remove_decisions(ObjectEdit& edit, const std::vector<ItemDecision>& applied) {
  auto left = edit.get<BackupDecisions>().value_or(BackupDecisions{}).items;
  left.erase(left.begin(), std::ranges::mismatch(left, applied).in1);
  edit.remove(BackupDecisions::kObjectId);
  add_decisions(edit, left);
  return {};
}

static void log_backup(const BackupAttempt& attempt) {
  if (!attempt.error.empty())
    log::error("failed to back up", {{"error", attempt.error}});
  else if (!attempt.gaps.empty())
    log::warn("wrote a partial backup", {{"backup", attempt.id}, {"error", attempt.gaps.front().message}});
  else
    log::info("wrote a backup", {{"backup", attempt.id}, {"items", attempt.item_count}});
}

Task<void> BackupScheduler::back_up(BackupSettings settings, BackupArchive& archive,
                                    Result<std::vector<BackupSummary>> backups) {
  const Store* store = context_.objects.store();
  const std::string ca_certificate = store ? store->cluster.ca_certificate : "";
  const BackupState before = read_backup_state(context_.objects.table(), settings.target.url);
  // The user may have lowered --keep to make room.
  if (before.last.is_target_full) co_await expire(archive, {});
  const std::vector<ItemDecision> decisions = read_decisions(context_.objects);
  BackupAttempt attempt{.started = context_.loop.wall_now()};
  BackupOutcome outcome;
  if (backups) {
    BackupOrder order{.is_manual = before.served_backup < settings.requested_backup,
                      .backups = std::move(*backups),
                      .decisions = decisions,
                      .damaged_repositories = before.damaged_repositories};
    outcome =
        co_await take_backup(context_, settings, archive, std::move(order),
                             [this](std::string activity) { context_.progress.report(std::move(activity)); });
  } else {
    outcome.manifest = fail(backups.error());
  }
  const Result<BackupManifest>& manifest = outcome.manifest;
  attempt.is_target_full = !outcome.full_repositories.empty();
  if (archive.cancel()->is_cancelled() || !context_.objects.is_leader()) co_return;
  attempt.finished = context_.loop.wall_now();
  if (manifest) summarize_backup(*manifest, attempt);
  if (!manifest) attempt.error = manifest.error().message;
  log_backup(attempt);
  if (context_.on_attempt) context_.on_attempt(attempt);

  if (manifest) co_await record_ca_backup(ca_certificate);
  // After a failure, the status of the volumes shows an older backup.
  (void)co_await context_.objects.edit_all([&](ObjectEdit& edit) {
    if (manifest) edit.put(VolumeBackupTimes::of(*manifest));
    return context_.objects.check_is_leader();
  });
  phase_ = manifest ? kExpiryActivity : "";
  context_.progress.report(phase_);
  co_await edit_state(settings.target.url, [&](BackupState& state) {
    state.activity = phase_;
    state.last = attempt;
    state.failures = attempt.is_complete() ? 0 : state.failures + 1;
    state.served_backup = settings.requested_backup;
    if (manifest) state.vanished = summarize_vanished(*manifest);
    if (manifest) state.last_written = attempt.started;
    if (attempt.is_complete()) state.last_complete = attempt.started;
    // The monthly checks count from the first backup.
    if (manifest && state.last_check == WallTime{}) state.last_check = attempt.finished;
  });
  // Applying them again does no harm.
  if (manifest && !decisions.empty())
    (void)co_await context_.objects.edit_all(
        [&decisions](ObjectEdit& edit) { return remove_decisions(edit, decisions); });
  if (outcome.has_lost_copies) co_await check(settings, archive);
  if (manifest || attempt.is_target_full) co_await expire(archive, outcome);
}

Task<void> BackupScheduler::expire(BackupArchive& archive, const BackupOutcome& outcome) {
  // The user may have asked to keep more in the meantime.
  const auto settings = context_.objects.get<BackupSettings>();
  const BackupState before = read_backup_state(context_.objects.table(), archive.target().url);
  if (!settings) co_return;
  std::set<std::string> unpruned = outcome.full_repositories;
  unpruned.insert(before.unpruned_repositories.begin(), before.unpruned_repositories.end());
  std::string other_writer;
  const auto delete_expired = [&]() -> Task<Result<>> {
    CO_TRY(const auto rules, parse_keep(settings->keep));
    if (rules.empty() || prevents_expiry(before)) co_return Result<>{};
    CO_TRY(const auto backups, co_await archive.list());
    // A clone has the same schedule, so its backup may have ended during this one.
    if (const BackupSummary* other = find_other_writer(backups)) other_writer = other->writer;
    const BackupSummary* newest = find_newest_own(backups);
    if (outcome.manifest && !outcome.manifest->id.empty() && (!newest || newest->id != outcome.manifest->id))
      co_return fail(Code::kConflict, "the target does not list the new backup as the newest");
    CO_TRY(auto ids, select_expired(backups, *settings, before));
    co_return co_await delete_backups(archive, backups, std::move(ids), outcome.busy_repositories,
                                      context_.loop.wall_now(), unpruned);
  };
  const auto expired = co_await delete_expired();
  co_await edit_state(archive.target().url, [&](BackupState& state) {
    state.unpruned_repositories.assign(unpruned.begin(), unpruned.end());
    if (!other_writer.empty()) state.other_writer = other_writer;
    if (archive.cancel()->is_cancelled()) return;
    state.expiry_error = expired ? "" : expired.error().message;
    // Each upload and each prune has removed the locks in its way.
    if (expired && state.last.is_complete() && state.check_error.empty()) state.jobs.may_have_locks = false;
  });
}

// The status must not promise a backup that was deleted.
static void forget_deleted_backups(const std::vector<BackupSummary>& remaining, BackupState& state) {
  const auto is_deleted = [&remaining](const std::string& id) {
    return std::ranges::count(remaining, id, &BackupSummary::id) == 0;
  };
  std::erase_if(state.damaged_backups, is_deleted);
  if (state.damaged_backups.empty()) state.damaged_copies.clear();
  if (!state.last.id.empty() && is_deleted(state.last.id)) state.last = {};
  state.last_complete = {};
  for (const BackupSummary& backup : remaining)
    if (backup.is_complete && !backup.is_foreign) state.last_complete = backup.time;
  if (!find_other_writer(remaining)) state.other_writer.clear();
}

Task<void> BackupScheduler::remove(BackupSettings settings, BackupArchive& archive) {
  const BackupState before = read_backup_state(context_.objects.table(), settings.target.url);
  std::set<std::string> unpruned(before.unpruned_repositories.begin(), before.unpruned_repositories.end());
  const auto delete_named = [&]() -> Task<Result<>> {
    CO_TRY(const auto backups, co_await archive.list());
    CO_TRY(auto ids, select_for_removal(backups, settings.removal));
    co_return co_await delete_backups(archive, backups, std::move(ids), /*busy=*/{}, context_.loop.wall_now(),
                                      unpruned);
  };
  const auto removed = co_await delete_named();
  const auto remaining = co_await archive.list();
  co_await edit_state(settings.target.url, [&](BackupState& state) {
    state.unpruned_repositories.assign(unpruned.begin(), unpruned.end());
    state.served_removal = settings.requested_removal;
    state.removal_error = removed ? "" : removed.error().message;
    if (remaining) forget_deleted_backups(*remaining, state);
  });
}

Task<void> BackupScheduler::record_ca_backup(std::string ca_certificate) {
  const ManagerPtr manager = context_.swarm.manager();
  if (!manager || manager->store().cluster.ca_certificate != ca_certificate) co_return;
  // After a failure, the CA still counts as missing, which makes another backup due.
  if (Command command = record_swarm_backup(manager->store(), context_.loop.wall_now()); !command.empty())
    (void)co_await manager->propose(std::move(command));
}

Task<void> BackupScheduler::check(BackupSettings settings, BackupArchive& archive) {
  const BackupState before = read_backup_state(context_.objects.table(), settings.target.url);
  const bool is_requested = before.served_check < settings.requested_check;
  // A sample could miss the damage that an earlier check has found.
  const bool is_sound = before.check_error.empty();
  const int percent = !is_sound ? 100 : is_requested ? settings.check_percent : kDefaultCheckPercent;
  const auto checked = co_await check_backups(archive, before, percent, [this](std::string activity) {
    context_.progress.report(std::move(activity));
  });
  if (archive.cancel()->is_cancelled()) co_return;
  const std::string& error = checked ? checked->error : checked.error().message;
  if (!error.empty()) log::error("the check of the backups has failed", {{"error", error}});
  co_await edit_state(settings.target.url, [&](BackupState& state) {
    state.last_check = context_.loop.wall_now();
    state.check_error = error;
    state.served_check = settings.requested_check;
    state.is_damage_known = checked && checked->is_conclusive && percent == 100;
    if (!checked) return;
    state.damaged_copies = checked->damaged_copies;
    state.damaged_repositories = checked->damaged_repositories;
    state.damaged_backups = checked->damaged_backups;
    state.spare_backups = checked->spare_backups;
    if (error.empty()) state.jobs.may_have_locks = false;
  });
}

}  // namespace panal
