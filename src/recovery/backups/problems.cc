#include "recovery/backups/problems.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "doctor/causes.h"
#include "recovery/backups/expiry_plan.h"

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
static Problem describe_incomplete(const BackupState& state, const Store* store, const std::string& self_id,
                                   WallTime now, const DoctorReport& report) {
  const BackupAttempt& last = state.last;
  Problem problem = backup_problem(ProblemKind::kBackupFailed, "", "Remove the cause, and back up again.",
                                   {"panal backup now"});
  problem.since = last.finished;
  problem.extent = last.error.empty() ? ProblemExtent::kPartial : ProblemExtent::kTotal;
  if (!last.error.empty()) {
    problem.message =
        fmt::format("The last backup has failed: {}. {}", last.error, describe_last_complete(state, now));
    problem.fix += " If the target needs new credentials or another address, use `panal backup target`.";
    // Only the leader sends alerts. It writes each backup's index, through restic's cache on its disk.
    if (!last.is_target_full) problem.caused_by = {ProblemSubject::disk(self_id)};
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

static Problem advise_on_space(Problem problem, const BackupAttempt& last) {
  if (last.is_target_full)
    problem.fix =
        "Enlarge the target, keep fewer backups with `panal backup target --keep`, or delete some with "
        "`panal backup rm`. Then back up again.";
  return problem;
}

static Problem describe_vanished(const BackupItem& item, WallTime now) {
  Problem problem = backup_problem(
      ProblemKind::kBackupDataVanished,
      fmt::format("The {} on {} {}. The backups keep its last copy, which is from {}.", item.description(),
                  item.node, describe(item.loss), describe_age(item.copy.time, now)),
      fmt::format("{} If you no longer need that data, run `panal backup forget {}`.",
                  item.loss == DataLoss::kUnmounted ? "Mount it again and back up, or else restore it, "
                                                      "unless it was only written while a disk was absent."
                                                    : "Restore it, unless you have replaced it on purpose.",
                  item.id),
      {item.loss == DataLoss::kUnmounted ? "panal backup now" : "panal backup restore --volume " + item.id});
  if (item.loss == DataLoss::kNodeGone && item.is_per_node())
    problem.fix += " To choose the node that gets it, add `--to-node NODE` to the restore.";
  problem.object = "backups/" + item.id;
  problem.node = item.node;
  return problem;
}

static Problem describe_failed_check(const BackupState& state) {
  Problem problem = backup_problem(
      ProblemKind::kBackupCheck,
      fmt::format("The check of the backups has failed: {}.{}", state.check_error,
                  prevents_expiry(state) ? " Nothing expires meanwhile." : ""),
      "If the target was unavailable, or you can put its files back, that is enough. Otherwise, the next "
      "backup copies the items again, and the other copies in the older backups stay usable. Back up and "
      "check again. If the repository `index` is damaged, set up another target.",
      {"panal backup now", "panal backup check"});
  if (const auto copies = std::ranges::find(state.damaged_copies, true, &DamagedCopies::has_vanished);
      copies != state.damaged_copies.end())
    problem.fix += fmt::format(
        " The {} has vanished, and cannot be copied again: restore what an older backup has of it with "
        "`panal "
        "backup restore --volume {} --at BACKUP`, or give it up with `panal backup forget {}` first.",
        copies->item, copies->current_item_id, copies->current_item_id);
  return problem;
}

static Problem describe_older_damage(const BackupState& state) {
  return backup_problem(
      ProblemKind::kBackupCheck,
      fmt::format("Older copies of the {}{} are missing or damaged.", state.damaged_copies.front().item,
                  state.damaged_copies.size() > 1 ? " and of other items" : ""),
      "The other copies in those backups are intact. This ends with the first check after they have expired.",
      {"panal backup ls"});
}

static Problem describe_inconsistent(const BackupStatus& status) {
  Problem problem = backup_problem(
      ProblemKind::kBackupLive,
      fmt::format("The last backup has a doubtful copy of the {}.", status.state.last.inconsistent.front()),
      status.pauses_writers
          ? "Correct an invalid label. Otherwise, stop what else writes to it."
          : "Let backups pause the containers of such volumes briefly, or give this one the label "
            "panal.backup=pause.",
      {"panal backup now"});
  problem.fix += " The label panal.backup=live accepts the risk.";
  if (!status.pauses_writers)
    problem.commands.insert(problem.commands.begin(), "panal backup target --consistency pause");
  return problem;
}

void check_backup_status(const BackupStatus& status, const Store* store, const std::string& self_id,
                         WallTime now, DoctorReport& report) {
  if (status.target.empty()) return;
  const BackupState& state = status.state;
  std::vector<Problem>& problems = report.problems;
  // An off-site backup needs none of the old nodes, and one follows each rotation anyway.
  std::erase_if(problems, [](const Problem& problem) { return problem.kind == ProblemKind::kSwarmBackup; });
  for (Problem& problem : problems)
    if (problem.kind == ProblemKind::kVolumeDataLeft)
      problem.fix +=
          " `panal backup restore --volume NAME --at TIME` restores the data of an earlier time. If "
          "its node is lost, `panal backup restore --node OLD --to-node NEW` brings the data back.";
  if (!status.restore.has_ended() || status.restore.is_rehearsal) return;
  for (const BackupItem& item : state.vanished) problems.push_back(describe_vanished(item, now));
  if (status.is_paused) {
    const bool is_restored = !status.restore.backup_id.empty();
    return problems.push_back(
        backup_problem(ProblemKind::kBackupPaused,
                       is_restored ? "Backups have been paused since the restore." : "Backups are paused.",
                       is_restored ? "Resume them, unless the original still runs." : "Resume them.",
                       {"panal backup resume"}));
  }

  if (state.last.finished == WallTime{})
    report.notes.push_back(state.last_complete == WallTime{}
                               ? "The first backup to " + status.target + " has not finished yet."
                               : describe_last_complete(state, now));
  else if (!state.last.is_complete())
    problems.push_back(advise_on_space(describe_incomplete(state, store, self_id, now, report), state.last));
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
    problems.push_back(describe_failed_check(state));
  else if (!state.damaged_copies.empty())
    report.hints.push_back(describe_older_damage(state));
  if (!state.other_writer.empty())
    problems.push_back(backup_problem(
        ProblemKind::kBackupSecondWriter,
        fmt::format("Another swarm or a clone of this machine ({}) writes to the same backup target, so a "
                    "restore could bring back its data. Nothing expires meanwhile.",
                    state.other_writer),
        "Run `panal backup target --rm` on the one that is only a copy. If this machine was reset to a "
        "snapshot instead, the other backups have its later data, and `--at ID` restores it. Then confirm "
        "that the other writer is gone, or wait eight days. Its backups stay.",
        {"panal backup ls", "panal backup resume --take-over"}));
  if (!state.expiry_error.empty())
    problems.push_back(backup_problem(
        ProblemKind::kBackupExpiry, fmt::format("Old backups could not be deleted: {}.", state.expiry_error),
        "Remove the cause, and back up again. An append-only target needs `panal backup target --keep all`.",
        {"panal backup now"}));
  if (!state.last.inconsistent.empty())
    problems.push_back(describe_inconsistent(status));
  else if (!state.last.warnings.empty())
    report.hints.push_back(backup_problem(
        ProblemKind::kBackupLive,
        fmt::format("The last backup has a doubtful copy of the {}.", state.last.warnings.front()),
        "Give its service or container the label panal.backup=pause, or use a cluster volume.",
        {"panal backup status"}));
}

}  // namespace panal
