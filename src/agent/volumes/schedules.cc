#include "agent/volumes/schedules.h"

#include <algorithm>

#include "agent/volumes/problems.h"
#include "agent/volumes/retention.h"
#include "base/log.h"

namespace panal {

// A new primary lets its task start first.
static constexpr Duration kFirstSnapshotDelay = 10s;
static constexpr Duration kSnapshotRetryDelay = 1min;
static constexpr Duration kNoDelayLimit = 365 * 24h;
static constexpr Duration kMeasurementPeriod = 15min;
// A backup job runs this often, to notice a volume's first file and an archive that has disappeared.
static constexpr Duration kBackupCheckPeriod = 1min;
static constexpr Duration kMinJobRetryDelay = 30s;
static constexpr Duration kMaxJobRetryDelay = 10min;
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
    // The snapshot of any member of the group serves all of them.
    const MonoTime previous = std::max(last_start, copy->primary.last_attempt);
    const MonoTime due = std::min(previous + interval_of(copy), last_start + max_delay);
    if (copy->is_sealed() || loop.now() < due) {
      (void)co_await copy->changed.wait(loop,
                                        copy->is_sealed() ? std::nullopt : std::optional(due - loop.now()));
      continue;
    }

    last_start = loop.now();
    max_delay = kNoDelayLimit;
    had_replicas = has_replicas;
    if (!has_replicas || !snapshots_.check_supported()) {
      set_outcome(context_, *copy, "snapshot", {});
      // No snapshot is taken, so the size is measured directly. The leader needs it to choose the target of a
      // move.
      if (const auto usage = co_await context_.pool.usage(copy->id()))
        copy->primary.measured_bytes = static_cast<uint64_t>(usage->size_bytes);
      continue;
    }
    const auto taken = co_await snapshots_.take(copy, {});
    if (term->is_cancelled()) break;
    if (!taken) max_delay = kSnapshotRetryDelay;
    for (const CopyPtr& member : find_ready_group(context_.copies, copy, Members::kProtected)) {
      set_outcome(context_, *member, "snapshot", taken);
      check_lag(member);
    }
  }
}

Duration VolumeSchedules::interval_of(const CopyPtr& copy) const {
  return group_interval(find_group(context_.copies, copy, Members::kProtected));
}

// Warns about each replica that has missed the recovery point objective, which is one interval and one
// transfer. A transfer may take half an interval. A replica that has missed a whole snapshot is beyond that.
void VolumeSchedules::check_lag(const CopyPtr& copy) {
  const Duration limit = interval_of(copy) * 3 / 2;
  for (const auto& [node_id, link] : copy->primary.links) {
    const Duration lag = context_.loop.wall_now() - link->progress.synced_at;
    const bool is_late = link->progress.synced_at != WallTime{} && lag > limit;
    // Each replica is reported once when it falls behind.
    if (std::exchange(link->is_late, is_late) || !is_late) continue;
    const std::string node = context_.swarm.hostname_of(node_id);
    const std::string lag_text = format_go_duration(std::chrono::floor<std::chrono::seconds>(lag));
    log::warn("a replica has fallen behind",
              {{"volume", copy->volume.name}, {"node", node}, {"lag", lag_text}});
    context_.host.emit_event(copy->volume.name, "replica-late", {{"node", node}, {"lag", lag_text}});
  }
}

std::vector<VolumeSchedules::Job> VolumeSchedules::jobs_of(const CopyPtr& copy, const Term& term) {
  const VolumeOptions& options = copy->volume.options;
  std::vector<Job> jobs;
  jobs.reserve(options.keep.size() + options.backup_keep.size() + 2);
  for (const RetentionRule& rule : options.keep)
    jobs.push_back({"scheduled-snapshot", "keep " + rule.name, rule.period,
                    [this, copy, rule] { return keep_snapshot(copy, rule); }});
  if (!copy->snapshots.newest().empty())
    jobs.push_back(
        {"measurement", "measure", kMeasurementPeriod, [this, copy] { return measure_snapshots(copy); }});
  for (const RetentionRule& rule : options.backup_keep)
    jobs.push_back({"backup", "backup " + rule.name + options.backup_directory,
                    std::min(kBackupCheckPeriod, options.interval),
                    [this, copy, rule, term] { return backups_.run_rule(copy, rule, term); }});
  if (!copy->primary.links.empty())
    jobs.push_back({"verification", "verify", 24h, [this, copy] { return verify_if_due(copy); }});
  return jobs;
}

// A job that fails at once, as on a missing directory, notices the user's fix soon.
static Duration retry_delay(Duration attempt) { return attempt < 1s ? kMinJobRetryDelay : kMaxJobRetryDelay; }

Task<void> VolumeSchedules::run_calendar(CopyPtr copy, Term term) {
  Loop& loop = context_.loop;
  const MonoTime start = loop.now() + std::min(kFirstSnapshotDelay, copy->volume.options.interval);
  std::map<std::string, Attempt> attempts;  // the latest of each job
  while (!term->is_cancelled()) {
    const WallTime now = loop.wall_now();
    const bool is_starting = loop.now() < start;
    Duration sleep = is_starting ? start - loop.now() : kMaxCalendarSleep;
    std::optional<Job> due;
    std::vector<Job> jobs = jobs_of(copy, term);
    clear_solved_problems(*copy, jobs, attempts);
    // No job runs during a move, or before a new primary's task has had time to start.
    if (is_starting || copy->move()) jobs.clear();
    for (Job& job : jobs) {
      const Attempt& last = attempts[job.key];
      const WallTime period = period_start(now, job.period);
      sleep = std::min({sleep, period + job.period - now, last.retry_at - loop.now()});
      const bool has_failed = last.retry_at != MonoTime::max();
      const bool is_due = has_failed ? loop.now() >= last.retry_at : last.period != period;
      // The job that has waited longest comes first, so that one with a short period cannot starve the rest.
      if (is_due && (!due || last.period < attempts[due->key].period)) due = std::move(job);
    }
    if (!due) {
      (void)co_await copy->changed.wait(loop, sleep);
      continue;
    }

    const MonoTime job_start = loop.now();
    const auto result = co_await due->run();
    if (term->is_cancelled()) break;
    attempts[due->key] = {period_start(now, due->period),
                          result ? MonoTime::max() : loop.now() + retry_delay(loop.now() - job_start)};
    if (!result) set_outcome(context_, *copy, due->kind, result);
  }
}

// A problem ends when no job of its kind has failed, which includes that the user has removed its option.
void VolumeSchedules::clear_solved_problems(VolumeCopy& copy, const std::vector<Job>& jobs,
                                            std::map<std::string, Attempt>& attempts) {
  for (const char* kind : {"scheduled-snapshot", "backup", "verification"}) {
    const auto has_failed = [&](const Job& job) {
      return job.kind == kind && attempts[job.key].retry_at != MonoTime::max();
    };
    if (std::ranges::none_of(jobs, has_failed)) set_outcome(context_, copy, kind, {});
  }
  if (copy.volume.options.backup_keep.empty()) copy.primary.backup_hint.clear();
}

Task<Result<>> VolumeSchedules::measure_snapshots(CopyPtr copy) {
  (void)co_await snapshots_.measure(copy);  // The report keeps the last figure.
  co_return Result<>{};
}

// Takes the rule's named snapshot for the current period unless it exists, and removes the expired ones.
Task<Result<>> VolumeSchedules::keep_snapshot(CopyPtr copy, RetentionRule rule) {
  const std::string name =
      rule.name + "-" + minute_stamp(period_start(context_.loop.wall_now(), rule.period));
  if (std::ranges::count(copy->record.named, name, &KeptSnapshot::name) == 0) {
    const auto name_all = [&](Group group) { return name_group(std::move(group), name, rule.name); };
    CO_TRYV(co_await snapshots_.take(copy, {.then = name_all}));
  }
  co_return co_await snapshots_.remove_named(
      copy, expired_snapshots(copy->record.named, copy->volume.options.keep));
}

// Names the latest snapshot of each member that has the rule, so that they can be restored together.
Task<Result<>> VolumeSchedules::name_group(Group group, std::string name, std::string rule) {
  std::erase_if(group, [&](const CopyPtr& member) {
    return std::ranges::count(member->volume.options.keep, rule, &RetentionRule::name) == 0 ||
           std::ranges::count(member->record.named, name, &KeptSnapshot::name) > 0;
  });
  const auto is_kept = [&rule](const CopyPtr& member) {
    return std::ranges::any_of(member->record.named, [&](const KeptSnapshot& snapshot) {
      return snapshot.rule == rule && snapshot.id == member->version().snapshot;
    });
  };
  // A second name for the same data would only push an older state out.
  if (std::ranges::all_of(group, is_kept)) co_return Result<>{};
  for (const CopyPtr& member : group) {
    CO_TRYV(co_await snapshots_.remove_named(member, displaced_snapshots(member->record.named, rule)));
    CO_TRYV(co_await snapshots_.name_latest(member, name, rule));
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
  CO_TRYV(co_await verify(copy, SendOptions::Mode::kVerify));
  co_return Result<>{};
}

Task<Result<std::vector<ReplicaCheck>>> VolumeSchedules::verify(CopyPtr copy, SendOptions::Mode mode) {
  CO_TRYV(co_await snapshots_.take(copy, {}));
  std::vector<std::pair<LinkPtr, uint64_t>> requests;
  for (const auto& [node_id, link] : copy->primary.links) {
    link->needs_verification = true;
    link->verification_mode = mode;
    requests.emplace_back(link, link->request());
  }

  std::vector<ReplicaCheck> checks;
  bool has_compared = false;
  for (const auto& [link, request] : requests) {
    const auto result = co_await sender_.wait_for_attempt(copy, link, request, kVerificationTimeout);
    ReplicaCheck& check = checks.emplace_back(link->progress.node_id);
    // The sender clears the flag once it has verified the replica, which it does not do for a sealed volume.
    if (std::exchange(link->needs_verification, false)) {
      check.error = result ? "the volume is being moved" : result.error().message;
      continue;
    }
    has_compared = true;
    check.repaired_files = link->verified.damaged_count;
    check.repaired_primary_files = link->verified.repairable.count;
    check.error = describe_unrepaired(context_, *copy, check.node_id, link->verified);
  }
  const bool is_clean = std::ranges::all_of(checks, &std::string::empty, &ReplicaCheck::error);
  if (is_clean && (has_compared || mode == SendOptions::Mode::kVerifyTrustingSender))
    co_await set_damage(context_, copy, "");
  if (has_compared)
    CO_TRYV(co_await context_.copies.update(
        copy, [this](CopyRecord& record) { record.last_verified = context_.loop.wall_now(); }));
  context_.copies.notify(*copy);
  co_return checks;
}

}  // namespace panal
