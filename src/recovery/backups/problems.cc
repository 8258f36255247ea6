#include "recovery/backups/problems.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "doctor/causes.h"
#include "swarm/spec/held_tasks.h"

namespace panal {

// A backup that is this late hangs, or its leader cannot record it.
static constexpr Duration kOverdueAge = std::chrono::days(1);

static Problem backup_problem(ProblemKind kind, std::string message, std::string fix,
                              std::vector<std::string> commands) {
  return {.kind = kind,
          .message = std::move(message),
          .fix = std::move(fix),
          .commands = std::move(commands),
          .object = "backups"};
}

static std::string describe_age(WallTime time, WallTime now) {
  return lower(human_duration(std::max(now - time, Duration{}))) + " ago";
}

static std::string describe_last_complete(const BackupState& state, WallTime now) {
  if (state.last_complete == WallTime{}) return "There is no complete backup yet.";
  return fmt::format("The last complete backup is from {}.", describe_age(state.last_complete, now));
}

// Returns none if any gap has a reason of its own, which the others' causes must not hide.
static ProblemCauses find_gap_causes(const std::vector<BackupGap>& gaps, const Store* store,
                                     const DoctorReport& report) {
  const std::set<std::string> full_disks = find_full_disks(report);
  ProblemCauses causes;
  for (const BackupGap& gap : gaps) {
    if (gap.is_node_down || (store && is_node_down(*store, gap.node_id)))
      causes.insert(ProblemSubject::node(gap.node_id));
    else if (full_disks.contains(gap.node_id))
      causes.insert(ProblemSubject::disk(gap.node_id));
    else
      return {};
  }
  return causes;
}

// A failed and a partial backup are one problem, because one cause can produce either.
static Problem describe_incomplete(const BackupState& state, const Store* store, WallTime now,
                                   const DoctorReport& report) {
  const BackupAttempt& last = state.last;
  Problem problem = backup_problem(ProblemKind::kBackupFailed, "", "Remove the cause, and back up again.",
                                   {"panal backup now"});
  problem.since = last.finished;
  problem.extent = last.error.empty() ? ProblemExtent::kPartial : ProblemExtent::kTotal;
  if (!last.error.empty()) {
    problem.message =
        fmt::format("The last backup has failed: {}. {}", last.error, describe_last_complete(state, now));
    problem.fix =
        "Make the target work again, or give it new credentials or another address with `panal backup "
        "target`. Then back up again.";
    return problem;
  }

  const auto failed = std::ranges::find(last.gaps, false, &BackupGap::is_node_down);
  const BackupGap& gap = failed != last.gaps.end() ? *failed : last.gaps.front();
  problem.node = gap.node;
  problem.caused_by = find_gap_causes(last.gaps, store, report);
  problem.message = fmt::format("The last backup is partial: {}{}. {}", gap.message,
                                last.gaps.size() > 1 ? ", and `panal backup status` lists more" : "",
                                describe_last_complete(state, now));
  if (!gap.is_node_down) return problem;
  const bool is_still_down = store && is_node_down(*store, gap.node_id);
  problem.remedy = is_still_down ? Remedy::kStartNode : Remedy::kRun;
  problem.fix = is_still_down ? "Start that node, or remove it. Another backup then follows by itself."
                              : "Back up again, or wait a minute until that happens by itself.";
  if (is_still_down) problem.commands.clear();
  return problem;
}

static void check_restore(const RestoreState& restore, const Store* store, DoctorReport& report) {
  const auto stuck = std::ranges::find_if(restore.items, [](const RestoreItem& entry) {
    return entry.step == RestoreStep::kFailed || entry.step == RestoreStep::kWaiting;
  });
  const auto ended = std::ranges::count_if(restore.items, &RestoreItem::has_ended);
  std::set<std::string> held;
  if (store)
    for (const auto& [id, task] : store->tasks)
      if (!find_restore_hold(*store, task).empty()) held.insert("service/" + task.service_name);
  Problem problem =
      backup_problem(ProblemKind::kRestore,
                     fmt::format("The restore has done {} of {} items{}.", ended, restore.items.size(),
                                 held.empty() ? "" : ", and services wait for the others"),
                     "Wait until it has finished.", {"panal backup status"});
  problem.remedy = Remedy::kWait;
  if (stuck != restore.items.end()) {
    problem.message +=
        fmt::format(" It cannot restore the {}: {}.", stuck->item.description(), stuck->message);
    problem.fix =
        "Remove the cause, and it continues. To go on without that data, run `panal backup resume --force`.";
    problem.remedy = Remedy::kManual;
  }
  report.problems.push_back(std::move(problem));
  if (!store) return;

  // The restore is the cause of these services' problems.
  std::erase_if(report.problems, [&](const Problem& other) {
    return other.kind == ProblemKind::kServiceTasks ? held.contains(other.object)
                                                    : other.kind == ProblemKind::kImageMissing;
  });
}

void check_backup_status(const BackupStatus& status, const Store* store, WallTime now, DoctorReport& report) {
  if (status.target.empty()) return;
  const BackupState& state = status.state;
  std::vector<Problem>& problems = report.problems;
  // An off-site backup needs none of the old nodes, and one follows each rotation anyway.
  std::erase_if(problems, [](const Problem& problem) { return problem.kind == ProblemKind::kSwarmBackup; });
  for (Problem& problem : problems)
    if (problem.kind == ProblemKind::kVolumeDataLeft)
      problem.fix += " `panal backup restore --volume NAME --at TIME` restores the data of an earlier time.";
  if (!std::ranges::all_of(status.restore.items, &RestoreItem::has_ended))
    return check_restore(status.restore, store, report);
  if (status.is_paused) {
    const bool is_restored = !status.restore.backup_id.empty();
    return problems.push_back(
        backup_problem(ProblemKind::kBackupPaused,
                       is_restored ? "Backups have been paused since the restore." : "Backups are paused.",
                       is_restored ? "Resume them, unless you are only testing the restore." : "Resume them.",
                       {"panal backup resume"}));
  }

  if (state.last.finished == WallTime{})
    report.notes.push_back("The first backup to " + status.target + " has not finished yet.");
  else if (!state.last.is_complete())
    problems.push_back(describe_incomplete(state, store, now, report));
  else if (now - status.next > kOverdueAge)
    problems.push_back(
        backup_problem(ProblemKind::kBackupOverdue,
                       "A backup has been due for over a day. " + describe_last_complete(state, now),
                       "If it makes no progress, check the target, and start it again.",
                       {"panal backup status", "panal backup pause", "panal backup resume"}));
  else
    report.notes.push_back(fmt::format(
        "The last backup to {} is from {}, and is complete{}.", status.target,
        describe_age(state.last_complete, now),
        state.last.uncovered.empty() ? "" : ", apart from what `panal backup status` lists as not covered"));

  if (!state.check_error.empty())
    problems.push_back(backup_problem(
        ProblemKind::kBackupCheck,
        fmt::format("The check of the backups has failed: {}. Nothing expires meanwhile.", state.check_error),
        "The next backup writes the data of a damaged repository to a new one, but older backups may lack "
        "that data. Back up and check again. If the repository `index` is damaged, set up another target.",
        {"panal backup now", "panal backup check"}));
  if (!state.expiry_error.empty())
    problems.push_back(backup_problem(
        ProblemKind::kBackupExpiry, fmt::format("Old backups could not be deleted: {}.", state.expiry_error),
        "Remove the cause, and back up again. An append-only target needs `panal backup target --keep all`.",
        {"panal backup now"}));
  if (!state.last.warnings.empty())
    report.hints.push_back(backup_problem(
        ProblemKind::kBackupLive,
        fmt::format("The last backup has a doubtful copy of the {}.", state.last.warnings.front()),
        "Give its service or container the label panal.backup=pause, or use a cluster volume.",
        {"panal backup status"}));
}

}  // namespace panal
