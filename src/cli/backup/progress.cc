#include "cli/backup/progress.h"

#include <fmt/core.h>

#include <algorithm>
#include <thread>

#include "cli/command/session.h"
#include "cli/format/values.h"

namespace panal::cli {

static constexpr Duration kBackupPollInterval = 200ms;
// The daemon may restart, or the swarm may elect another leader.
static constexpr Duration kBackupStatusTimeout = 1min;
// Tasks and volumes get their nodes within this time if they can.
static constexpr Duration kRestoreSettleTime = 8s;

static std::string size_text(int64_t bytes) { return format_size(static_cast<double>(bytes), /*digits=*/3); }

static std::string age_text(WallTime time) {
  if (time == WallTime{}) return "never";
  return fmt::format("{} ({} ago)", format_local_time(time, "%F %R"), lower(format_time_since(time)));
}

static void print_section(std::string_view heading, const std::vector<std::string>& lines) {
  if (!lines.empty()) print_escaped_line(fmt::format("\n{}:\n  {}", heading, join(lines, "\n  ")));
}

static std::string describe_attempt(const BackupAttempt& attempt) {
  if (!attempt.error.empty()) return "failed: " + attempt.error;
  return fmt::format("{} is {}: {} {}, {}, of which {} were new", attempt.id,
                     attempt.is_complete() ? "complete" : "PARTIAL", attempt.item_count,
                     attempt.item_count == 1 ? "item" : "items", size_text(attempt.size_bytes),
                     size_text(attempt.added_bytes));
}

static void print_limitations(const BackupState& state) {
  const BackupAttempt& attempt = state.last;
  std::vector<std::string> gaps, vanished;
  vanished.reserve(state.vanished.size());
  for (const BackupItem& item : state.vanished)
    vanished.push_back(fmt::format("{}: {} on {} {}; copied {}", item.id, item.description(), item.node,
                                   describe(item.loss), age_text(item.copy.time)));
  print_section("Vanished (the last copy stays until \"panal backup forget\")", vanished);
  gaps.reserve(attempt.gaps.size());
  for (const BackupGap& gap : attempt.gaps) gaps.push_back(gap.message);
  print_section("Missing, or only in an older copy", gaps);
  print_section("Read live (the label panal.backup=pause prevents that)", attempt.warnings);
  print_section("Not covered", attempt.uncovered);
}

static std::string describe_restore_item(const RestoreItem& entry) {
  const BackupItem& item = entry.item;
  std::string text = item.description();
  if (item.is_per_node()) text += " from " + item.node;
  text += fmt::format(" ({}): {}", size_text(item.copy.size_bytes),
                      entry.step == RestoreStep::kRunning ? "downloading" : name_of(entry.step));
  if (!entry.node.empty()) text += " on " + entry.node;
  if (!entry.message.empty()) text += ": " + entry.message;
  if (entry.has_kept_original)
    text += "; the node still has it, so the backup was not used";
  else if (entry.step == RestoreStep::kDone && item.is_definition)
    text += "; the backup has only its options";
  else if (entry.step == RestoreStep::kDone && (!item.error.empty() || item.has_vanished()))
    text += "; its data is from " + age_text(item.copy.time);
  if (entry.step == RestoreStep::kDone && !entry.has_kept_original && !item.copy.warning.empty())
    text += "; " + item.copy.warning;
  return text;
}

static std::vector<std::string> list_restore_notes(const RestoreState& restore) {
  std::vector<std::string> notes = restore.notes;
  for (const FormerNode& former : restore.nodes) {
    notes.insert(notes.end(), former.messages.begin(), former.messages.end());
    if (!former.error.empty()) notes.push_back(fmt::format("node {}: {}", former.node.name, former.error));
    if (restore.has_swarm && former.successor.empty() && !former.is_awaited &&
        (former.node.container_count > 0 || !former.node.labels.empty()))
      notes.push_back(fmt::format(
          "the labels and containers of {0} return with \"panal backup restore --node {0} --to-node NODE\"",
          former.node.name));
  }
  for (const RestoreItem& entry : restore.items)
    if (!entry.newer_data_on.empty())
      notes.push_back(fmt::format("{} may have newer data in its {}: see \"panal doctor\"",
                                  entry.newer_data_on, entry.item.description()));
  return notes;
}

static const char* describe_coverage_flags(const BackupCoverage& coverage) {
  if (coverage.includes_all)
    return coverage.includes_binds ? "--all-mounts --bind-mounts all" : "--all-mounts";
  return coverage.includes_binds ? "--bind-mounts all" : "--bind-mounts labeled";
}

void print_backup_status(const BackupStatus& status) {
  if (status.target.empty())
    return print_escaped_line("Backups are not set up. Run \"panal backup target\".");
  const BackupState& state = status.state;
  const auto row = [](std::string_view name, const std::string& value) {
    print_escaped_line(fmt::format("{:<15}{}", name, value));
  };
  row("Target:", status.target);
  row("Schedule:", fmt::format("{} ({}), keeping {}", status.schedule, status.time_zone, status.keep));
  row("Settings:", fmt::format("{} --consistency {}", describe_coverage_flags(status.coverage),
                               status.pauses_writers ? "pause" : "live"));
  if (!status.coverage.included.empty()) row("Included:", join(status.coverage.included, ", "));
  if (state.last.finished != WallTime{})
    row("Last backup:", age_text(state.last.started) + ", " + describe_attempt(state.last));
  if (!state.last.is_complete() && (status.restore.backup_id.empty() || state.last_complete != WallTime{}))
    row("Last complete:", age_text(state.last_complete));
  if (!state.check_error.empty()) row("Check:", "failed: " + state.check_error);
  if (!state.expiry_error.empty()) row("Expiry:", "failed: " + state.expiry_error);
  if (!state.other_writer.empty()) row("Other writer:", state.other_writer);
  if (status.restore.is_rehearsal)
    row("Next backup:", "none, because this is a rehearsal");
  else if (status.is_paused)
    row("Next backup:", "paused until you run \"panal backup resume\"");
  else if (!state.activity.empty())
    row("Now:", state.activity);
  else
    row("Next backup:", format_local_time(status.next, "%F %R"));
  print_limitations(state);

  if (status.restore.backup_id.empty()) return;
  std::vector<std::string> items;
  items.reserve(status.restore.items.size());
  for (const RestoreItem& entry : status.restore.items) items.push_back(describe_restore_item(entry));
  print_escaped_line(fmt::format("\nRestored from backup {} of {}.", status.restore.backup_id,
                                 age_text(status.restore.backup_time)));
  print_section("Items", items);
  print_section("Not in the backup", status.restore.missing);
  print_section("Notes", list_restore_notes(status.restore));
}

// Polls until `is_finished` returns true, and returns that status.
static Result<BackupStatus> poll_backup_status(const client::BackupApi& api,
                                               const std::function<bool(const BackupStatus&)>& is_finished) {
  for (MonoTime last_answer = std::chrono::steady_clock::now();;
       std::this_thread::sleep_for(kBackupPollInterval)) {
    auto status = api.status();
    const MonoTime now = std::chrono::steady_clock::now();
    if (status ? is_finished(*status) : now - last_answer > kBackupStatusTimeout) return status;
    if (status) last_answer = now;
  }
}

static Result<BackupState> follow_job(const client::BackupApi& api, uint64_t BackupState::* served,
                                      uint64_t request) {
  std::string shown;
  TRY(const BackupStatus status, poll_backup_status(api, [&](const BackupStatus& current) {
        if (current.state.*served >= request || current.is_paused || current.target.empty()) return true;
        if (!current.state.activity.empty() &&
            std::exchange(shown, current.state.activity) != current.state.activity)
          print_error(escape_control_characters(capitalize(shown)));
        return false;
      }));
  if (status.state.*served < request)
    return fail(Code::kCancelled, "backups were paused or ended in the meantime");
  return status.state;
}

Result<int> follow_backup(const client::BackupApi& api, uint64_t request) {
  TRY(const BackupState state, follow_job(api, &BackupState::served_backup, request));
  if (!state.last.error.empty()) return fail(Code::kInternal, "the backup has failed: " + state.last.error);
  print_escaped_line("Backup " + describe_attempt(state.last) + ".");
  print_limitations(state);
  return state.last.is_complete() ? 0 : 1;
}

Result<int> follow_check(const client::BackupApi& api, uint64_t request) {
  TRY(const BackupState state, follow_job(api, &BackupState::served_check, request));
  if (!state.check_error.empty()) return fail(Code::kInternal, "the check has failed: " + state.check_error);
  print_escaped_line("The check has found no errors.");
  return 0;
}

Result<> follow_removal(const client::BackupApi& api, uint64_t request) {
  TRY(const BackupState state, follow_job(api, &BackupState::served_removal, request));
  if (!state.removal_error.empty()) return fail(Code::kInternal, state.removal_error);
  return {};
}

// An item that is retried keeps the message of its failure.
static bool is_advancing(const RestoreItem& entry) {
  return entry.step == RestoreStep::kPending ||
         (entry.step == RestoreStep::kRunning && entry.message.empty());
}

static void print_restore_outcome(const RestoreState& restore, const std::vector<std::string>& left) {
  print_section("Not in the backup", restore.missing);
  print_section("Notes", list_restore_notes(restore));
  print_section("Not restored yet", left);
  if (!left.empty())
    return print_escaped_line(
        "\nThe restore tries again at least once a minute, and services wait for their data.\n"
        "Run \"panal backup restore\" to follow it again.");
  const bool has_skipped = std::ranges::any_of(restore.items, [](const RestoreItem& entry) {
    return entry.step == RestoreStep::kSkipped && entry.item.has_data();
  });
  const char* next =
      restore.has_swarm       ? ", and the services are starting. Other machines can join the swarm."
      : restore.nodes.empty() ? ". Start your containers again from their Compose files."
      : std::ranges::any_of(restore.nodes, [](const FormerNode& former) { return !former.messages.empty(); })
          ? ", but see the notes about the containers."
          : ".";
  print_escaped_line(
      fmt::format("\nAll data is back{}{}", has_skipped ? " except the skipped copies" : "", next));
  print_escaped_line(restore.is_rehearsal ? "This is a rehearsal. Erase its machines when you are done."
                                          : "Unless the original still runs, run \"panal backup resume\".");
}

Result<int> follow_restore(const client::BackupApi& api) {
  std::map<size_t, RestoreStep> shown;
  MonoTime last_advance = std::chrono::steady_clock::now();
  TRY(const BackupStatus first, api.status());
  if (first.restore.backup_id.empty())
    return fail(Code::kInvalid, "name the TARGET to restore everything from, or one volume with --volume");
  print_escaped_line(fmt::format("Restoring backup {} of {}.", first.restore.backup_id,
                                 age_text(first.restore.backup_time)));

  TRY(const BackupStatus status, poll_backup_status(api, [&](const BackupStatus& current) {
        const std::vector<RestoreItem>& items = current.restore.items;
        for (size_t i = 0; i < items.size(); ++i) {
          if (!items[i].has_ended() && !(items[i].step == RestoreStep::kRunning && is_advancing(items[i])))
            continue;
          if (std::exchange(shown[i], items[i].step) != items[i].step)
            print_escaped_line(describe_restore_item(items[i]));
        }
        const MonoTime now = std::chrono::steady_clock::now();
        if (std::ranges::any_of(items, is_advancing) ||
            std::ranges::count(current.restore.nodes, RestoreStep::kRunning, &FormerNode::containers) > 0)
          last_advance = now;
        return current.restore.has_ended() || now - last_advance > kRestoreSettleTime;
      }));
  if (status.restore.backup_id.empty())
    return fail(Code::kCancelled, "the restore was ended in the meantime");

  std::vector<std::string> left;
  for (const RestoreItem& entry : status.restore.items)
    if (!entry.has_ended()) left.push_back(describe_restore_item(entry));
  for (const FormerNode& former : status.restore.nodes) {
    if (former.is_in_progress())
      left.push_back("the containers of " + former.node.name +
                     (former.containers == RestoreStep::kWaiting ? " that need these items" : ""));
    if (former.containers == RestoreStep::kDone && former.node.container_count > 0)
      print_escaped_line(fmt::format("containers from {}: done on {}", former.node.name, former.successor));
  }
  print_restore_outcome(status.restore, left);
  return left.empty() ? 0 : 1;
}

}  // namespace panal::cli
