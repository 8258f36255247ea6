#include "agent/volumes/schedules.h"

#include <algorithm>

#include "agent/volumes/retention.h"
#include "base/log.h"

namespace panal {

// A new primary lets its task start first.
static constexpr Duration kFirstSnapshotDelay = 10s;
static constexpr Duration kSnapshotRetryDelay = 1min;
static constexpr Duration kJobRetryDelay = 10min;
// Limits each sleep of run_calendar(), because the wall clock may be changed during it.
static constexpr Duration kMaxCalendarSleep = 1h;
static constexpr Duration kVerificationPeriod = 30 * 24h;
static constexpr Duration kVerificationTimeout = 24h;

Task<void> VolumeSchedules::run_interval(CopyPtr copy, Term term) {
  Loop& loop = context_.loop;
  MonoTime last_start = loop.now();
  // This limit brings the next snapshot forward at the start, when the volume gets its first replica, and
  // after a failure.
  Duration max_delay = kFirstSnapshotDelay;
  bool had_replicas = true;
  while (!term->is_cancelled()) {
    const bool has_replicas = !copy->volume.replicas.empty() && !copy->primary.links.empty();
    if (has_replicas && !had_replicas) max_delay = kFirstSnapshotDelay;
    const MonoTime due = last_start + std::min(effective_interval(*copy), max_delay);
    // A move has sealed the volume against writes, or the snapshot is not due yet.
    if (copy->is_sealed() || loop.now() < due) {
      (void)co_await copy->changed.wait(loop,
                                        copy->is_sealed() ? std::nullopt : std::optional(due - loop.now()));
      continue;
    }

    last_start = loop.now();
    max_delay = Duration::max();
    had_replicas = has_replicas;
    if (!has_replicas || !snapshots_.check_supported()) {
      // No snapshot is taken, so the size is measured directly. The leader needs it to choose the target of a
      // move.
      if (const auto usage = co_await context_.pool.usage(copy->id()))
        copy->primary.measured_bytes = static_cast<uint64_t>(usage->size_bytes);
      continue;
    }
    const auto taken = co_await snapshots_.take(copy);
    if (term->is_cancelled()) break;
    snapshots_.set_outcome(*copy, "snapshot", taken);
    if (!taken) max_delay = kSnapshotRetryDelay;
    check_lag(*copy);
  }
}

// Warns about each replica that has missed the recovery point objective, which is one interval and one
// transfer. A transfer may take half an interval. A replica that has missed a whole snapshot is beyond that.
void VolumeSchedules::check_lag(VolumeCopy& copy) {
  const Duration limit = effective_interval(copy) * 3 / 2;
  for (const auto& [node_id, link] : copy.primary.links) {
    const Duration lag = context_.loop.wall_now() - link->progress.synced_at;
    const bool is_late = link->progress.synced_at != WallTime{} && lag > limit;
    // Each replica is reported once when it falls behind.
    if (std::exchange(link->is_late, is_late) || !is_late) continue;
    const std::string node = context_.swarm.hostname_of(node_id);
    const std::string lag_text = format_go_duration(std::chrono::floor<std::chrono::seconds>(lag));
    log::warn("a replica has fallen behind",
              {{"volume", copy.volume.name}, {"node", node}, {"lag", lag_text}});
    context_.host.emit_event(copy.volume.name, "replica-late", {{"node", node}, {"lag", lag_text}});
  }
}

std::vector<VolumeSchedules::Job> VolumeSchedules::jobs_of(const CopyPtr& copy, const Term& term) {
  const VolumeOptions& options = copy->volume.options;
  std::vector<Job> jobs;
  jobs.reserve(options.keep.size() + options.backup_keep.size() + 1);
  for (const RetentionRule& rule : options.keep)
    jobs.push_back({"scheduled-snapshot", "keep " + rule.name, rule.period,
                    [this, copy, rule] { return keep_snapshot(copy, rule); }});
  for (const RetentionRule& rule : options.backup_keep)
    jobs.push_back({"backup", "backup " + rule.name + options.backup_directory, rule.period,
                    [this, copy, rule, term] { return back_up(copy, rule, term); }});
  if (!copy->primary.links.empty())
    jobs.push_back({"verification", "verify", 24h, [this, copy] { return verify_if_due(copy); }});
  return jobs;
}

Task<void> VolumeSchedules::run_calendar(CopyPtr copy, Term term) {
  struct Attempt {
    WallTime period;                      // the start of the period in which the job ran
    MonoTime retry_at = MonoTime::max();  // The maximum means that it has not failed.
  };
  Loop& loop = context_.loop;
  const MonoTime start = loop.now() + std::min(kFirstSnapshotDelay, copy->volume.options.interval);
  std::map<std::string, Attempt> attempts;  // the latest of each job
  while (!term->is_cancelled()) {
    const WallTime now = loop.wall_now();
    const bool is_starting = loop.now() < start;
    Duration sleep = is_starting ? start - loop.now() : kMaxCalendarSleep;
    std::optional<Job> due;
    // No job runs during a move, or before a new primary's task has had time to start.
    for (Job& job : is_starting || copy->move() ? std::vector<Job>{} : jobs_of(copy, term)) {
      const Attempt& last = attempts[job.key];
      const WallTime period = period_start(now, job.period);
      sleep = std::min({sleep, period + job.period - now, last.retry_at - loop.now()});
      // A job is due if it has not run in the current period, or if its retry time has come.
      if (!due && (last.period != period || loop.now() >= last.retry_at)) due = std::move(job);
    }
    if (!due) {
      (void)co_await copy->changed.wait(loop, sleep);
      continue;
    }

    const auto result = co_await due->run();
    if (term->is_cancelled()) break;
    attempts[due->key] = {period_start(now, due->period),
                          result ? MonoTime::max() : loop.now() + kJobRetryDelay};
    snapshots_.set_outcome(*copy, due->kind, result);
  }
}

// Takes the rule's named snapshot for the current period unless it exists, and removes the expired ones.
Task<Result<>> VolumeSchedules::keep_snapshot(CopyPtr copy, RetentionRule rule) {
  const std::string name =
      rule.name + "-" + minute_stamp(period_start(context_.loop.wall_now(), rule.period));
  if (std::ranges::count(copy->record.named, name, &KeptSnapshot::name) == 0) {
    CO_TRYV(co_await snapshots_.take(copy));
    const auto lock = co_await copy->mutex.lock(context_.loop);
    // A second name for the same data would only push an older state out.
    const bool is_kept = std::ranges::any_of(copy->record.named, [&](const KeptSnapshot& snapshot) {
      return snapshot.rule == rule.name && snapshot.id == copy->version().snapshot;
    });
    if (!is_kept) CO_TRYV(co_await snapshots_.name_latest(copy, name, rule.name));
  }
  co_return co_await snapshots_.remove_named(
      copy, expired_snapshots(copy->record.named, copy->volume.options.keep));
}

// Writes the rule's backup for the current period unless it exists, and removes the expired ones. The file
// names show which backups exist, so that a new primary continues on a shared directory.
Task<Result<>> VolumeSchedules::back_up(CopyPtr copy, RetentionRule rule, Term term) {
  Loop& loop = context_.loop;
  const std::string dir = copy->volume.options.backup_directory;
  const std::string name = backup_file_name(copy->volume.name, rule, loop.wall_now());
  const auto list = [&] { return context_.files.list(dir); };
  CO_TRY(auto files, co_await blocking(loop, list, Lane::kRemote));

  if (std::ranges::count(files, name) == 0) {
    CO_TRYV(co_await snapshots_.take(copy));
    const std::string tree = copy->snapshots.find(copy->version().snapshot);
    const SnapshotSet::Pin pin(copy->snapshots, tree);
    CO_TRYV(co_await context_.streams.backup_to_file(
        copy->id(), context_.pool.snapshot_tree(copy->id(), tree), dir + "/" + name, term));
    files.push_back(name);
    context_.host.emit_event(copy->volume.name, "backup", {{"file", dir + "/" + name}});
    CO_TRYV(co_await context_.copies.update(
        copy, [&](CopyRecord& record) { record.last_backup = loop.wall_now(); }));
  }
  for (const std::string& expired : expired_backups(std::move(files), copy->volume.name, rule)) {
    const auto remove = [&] { return context_.files.remove(dir + "/" + expired); };
    if (expired != name) CO_TRYV(co_await blocking(loop, remove, Lane::kRemote));
  }
  co_return Result<>{};
}

// Verifies the replicas if kVerificationPeriod has passed since the last verification. The first transfer of
// an epoch compares all files, so the period starts again with each primary.
Task<Result<>> VolumeSchedules::verify_if_due(CopyPtr copy) {
  const EpochStart* start = find_epoch(copy->volume, copy->volume.epoch);
  const WallTime last = std::max(copy->record.last_verified, start ? start->time : WallTime{});
  if (!snapshots_.check_supported() || !has_elapsed(context_.loop.wall_now(), last, kVerificationPeriod))
    co_return Result<>{};
  CO_TRYV(co_await verify(copy));
  co_return Result<>{};
}

Task<Result<std::vector<ReplicaCheck>>> VolumeSchedules::verify(CopyPtr copy) {
  CO_TRYV(co_await snapshots_.take(copy));
  std::vector<std::pair<LinkPtr, uint64_t>> requests;
  for (const auto& [node_id, link] : copy->primary.links) {
    link->needs_verification = true;
    requests.emplace_back(link, link->request());
  }

  std::vector<ReplicaCheck> checks;
  for (const auto& [link, request] : requests) {
    const auto result = co_await sender_.wait_for_attempt(copy, link, request, kVerificationTimeout);
    ReplicaCheck& check = checks.emplace_back(link->progress.node_id, 0, "");
    // The sender clears the flag once it has verified the replica, which it does not do for a sealed volume.
    if (!std::exchange(link->needs_verification, false))
      check.repaired_files = link->repaired_files;
    else
      check.error = result ? "the volume is being moved" : result.error().message;
  }
  // The verification counts as done if it has succeeded for at least one replica.
  if (std::ranges::any_of(checks, &std::string::empty, &ReplicaCheck::error))
    CO_TRYV(co_await context_.copies.update(
        copy, [this](CopyRecord& record) { record.last_verified = context_.loop.wall_now(); }));
  context_.copies.notify(*copy);
  co_return checks;
}

}  // namespace panal
