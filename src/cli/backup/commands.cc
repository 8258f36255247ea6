// Implements `panal backup`: off-site backups, and their restore.
#include <fmt/core.h>

#include "cli/backup/progress.h"
#include "cli/backup/restore.h"
#include "cli/backup/selection.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "model/backups_json.h"

namespace panal::cli {

namespace {

constexpr Flag kCredentialsFlags[] = {
    {"credentials", 0, FlagType::kString,
     "File with the S3 keys, the SSH private key or the REST password of the target (\"-\" for stdin)"}};
constexpr Flag kTargetFlags[] = {
    {"bind-mounts", 0, FlagType::kString,
     "Back up \"all\" writable bind mounts, or only the \"labeled\" ones (default: labeled)"},
    {"consistency", 0, FlagType::kString,
     "Briefly \"pause\" the containers of a changing volume, or read it \"live\" (default: pause)"},
    {"key-file", 0, FlagType::kString, "File with the recovery key, to continue the backups that TARGET has"},
    {"keep", 0, FlagType::kString,
     "Backups to keep by last, hourly, daily, weekly and monthly, or \"all\" (default: "
     "daily:7,weekly:4,monthly:6)"},
    {"rm", 0, FlagType::kBool, "Take no more backups, and leave the existing ones at the target"},
    {"schedule", 0, FlagType::kString,
     "Cron expression for the backups (default: \"0 3 * * *\", or every hour if --keep has hourly)"},
    {"time-zone", 0, FlagType::kString, "Time zone of the schedule, such as Europe/Madrid (default: UTC)"},
};
constexpr Flag kRecoveryKeyFlags[] = {
    {"key-file", 0, FlagType::kString, "File with the recovery key of TARGET (default: ask for it)"}};
constexpr Flag kBackupTimeFlags[] = {
    {"at", 0, FlagType::kString,
     "ID of a backup, or the latest one up to a date, a time or an age such as 48h (default: the newest)"}};
constexpr Flag kBackupListFlags[] = {
    {"format", 0, FlagType::kString, "Format the output with \"table\", \"json\" or a Go template"},
    {"quiet", 'q', FlagType::kBool, "Show only IDs or names"}};
constexpr Flag kBackupStatusFlags[] = {{"format", 0, FlagType::kString, "Use \"json\" to print JSON"}};
constexpr Flag kBackupNowFlags[] = {
    {"detach", 'd', FlagType::kBool, "Return without waiting for the backup"}};
constexpr Flag kBackupCheckFlags[] = {{"all", 'a', FlagType::kBool, "Read all data instead of a tenth"}};
constexpr Flag kBackupResumeFlags[] = {
    {"force", 'f', FlagType::kBool, "End an unfinished restore, and start its services without their data"},
    {"take-over", 0, FlagType::kBool,
     "Resume although another swarm has written to the target since the restore"}};
constexpr Flag kBackupForgetFlags[] = {{"all", 'a', FlagType::kBool, "Forget all items that have vanished"},
                                       {"node", 0, FlagType::kString, "Forget only the items of this node"}};
constexpr Flag kBackupRemoveFlags[] = {
    {"force", 'f', FlagType::kBool, "Also delete the newest backup, or that of another swarm"}};
constexpr Flag kBackupRestoreFlags[] = {
    {"advertise-addr", 0, FlagType::kString,
     "Address that other nodes use to reach this node (IP or INTERFACE, with an optional :PORT)"},
    {"data-path-addr", 0, FlagType::kString,
     "IP address or interface for overlay network traffic (default: the advertised address)"},
    {"group", 0, FlagType::kBool, "Also restore the other volumes of the tasks and containers of --volume"},
    {"listen-addr", 0, FlagType::kString,
     "Address to listen on for swarm management traffic (IP or INTERFACE, with an optional :PORT)"},
    {"node", 0, FlagType::kString,
     "Node whose copy of --volume to use, or the lost node that --to-node replaces"},
    {"output", 'o', FlagType::kString, "Write the file of --path here instead of to stdout"},
    {"path", 0, FlagType::kString, "Write only this file of --volume, or this directory as a tar archive"},
    {"surviving", 0, FlagType::kStringList,
     "Node that will join again with its data, which then wins over the backup"},
    {"test", 0, FlagType::kBool,
     "Test the restore without alerts, certificate orders, scheduled jobs or backups"},
    {"to", 0, FlagType::kString, "Restore --volume as another volume, or into an empty directory"},
    {"to-node", 0, FlagType::kString, "Restore on this node (default: where the service looks for --volume)"},
    {"volume", 0, FlagType::kString,
     "Restore only this volume, the bind mount with this path, or the item with this ID"},
};

Result<int> set_backup_target(Session& session) {
  const Args& args = session.args;
  const client::BackupApi api(session.client);
  if (args.get_bool("rm")) {
    if (!args.positional.empty()) return fail(Code::kInvalid, "--rm takes no target");
    TRYV(api.remove_target());
    print_error("No more backups are taken. The existing ones stay, and need the same recovery key.");
    return 0;
  }
  TRY(BackupLocation location, location_without_key(args));
  TRYV(check_daemon_knows(session, {"bind-mounts", "consistency", "key-file"}));
  if (args.has("key-file")) {
    TRY(location.key, read_secret_file(args.get("key-file")));
  }
  TRY(const BackupSetupResult result,
      api.set_target({std::move(location), args.get("keep"), args.get("schedule"), args.get("time-zone"),
                      args.get("bind-mounts"), args.get("consistency")}));
  for (const std::string& warning : result.warnings)
    print_error("WARNING: " + escape_control_characters(warning));
  for (const std::string& text : result.uncovered)
    print_error("Not covered: " + escape_control_characters(text));
  if (result.key.empty()) {
    print_error("The settings are changed. The recovery key stays the same.");
    return 0;
  }
  print_error(
      "The first backup has started, and \"panal backup status\" shows its progress.\n"
      "Keep this recovery key away from these machines. Without it, the backups cannot be read.\n");
  print_escaped_line(result.key);
  return 0;
}

Result<int> show_backup_status(Session& session) {
  const std::string format = session.args.get("format");
  if (!format.empty() && format != "json")
    return invalid_flag_value("--format", format, "only json is supported");
  TRY(const BackupStatus status, client::BackupApi(session.client).status());
  if (format.empty())
    print_backup_status(status);
  else
    print_escaped_line(encode_json(status));
  return 0;
}

Result<int> back_up_now(Session& session) {
  const client::BackupApi api(session.client);
  TRY(const uint64_t request, api.request_backup());
  return session.args.get_bool("detach") ? 0 : follow_backup(api, request);
}

Result<int> check_offsite_backups(Session& session) {
  const client::BackupApi api(session.client);
  TRY(const uint64_t request, api.request_check(session.args.get_bool("all")));
  return follow_check(api, request);
}

Result<int> show_recovery_key(Session& session) {
  TRY(const std::string key, client::BackupApi(session.client).key());
  print_escaped_line(key);
  return 0;
}

Result<int> pause_backups(Session& session) {
  TRYV(client::BackupApi(session.client).pause());
  print_escaped_line("Backups and their expiry are paused.");
  return 0;
}

Result<int> resume_backups(Session& session) {
  TRYV(client::BackupApi(session.client)
           .resume(session.args.get_bool("force"), session.args.get_bool("take-over")));
  print_escaped_line("Backups are resumed.");
  return 0;
}

Result<int> list_offsite_backups(Session& session) {
  TRY(const BackupLocation location, location_from(session));
  TRY(const auto backups, client::BackupApi(session.client).list(location));
  std::vector<JsonObject> rows;
  rows.reserve(backups.size());
  for (const BackupSummary& backup : backups)
    rows.push_back({{"CreatedAt", format_local_rfc3339(backup.time)},
                    {"ID", backup.id},
                    {"Items", std::to_string(backup.item_count)},
                    {"Size", format_size(static_cast<double>(backup.size_bytes), /*digits=*/3)},
                    {"State", backup.is_damaged    ? "damaged"
                              : backup.is_complete ? "complete"
                                                   : "partial"},
                    {"Writer", backup.writer + (backup.is_foreign ? " (another swarm)" : "")}});
  const ListSpec list_spec{.go_type = "*backup.backupContext",
                           .columns = {{"ID", "ID"},
                                       {"CREATED AT", "CreatedAt"},
                                       {"STATE", "State"},
                                       {"ITEMS", "Items"},
                                       {"SIZE", "Size"},
                                       {"WRITER", "Writer"}}};
  return print_list(session, list_spec, rows);
}

Result<int> show_backup(Session& session) {
  TRY(const BackupSelection selection, selection_from(session));
  TRY(const BackupManifest manifest, client::BackupApi(session.client).show(selection));
  std::vector<JsonObject> rows;
  rows.reserve(manifest.items.size());
  for (const BackupItem& item : manifest.items)
    rows.push_back(
        {{"CopiedAt", item.copy.snapshot.empty() ? "no copy" : format_local_rfc3339(item.copy.time)},
         {"ID", item.id},
         {"Kind", name_of(item.kind)},
         {"Name", item.name.substr(0, item.name.find("@sha256:"))},
         {"Node", item.node},
         {"Repository", item.repository},
         {"Size", format_size(static_cast<double>(item.copy.size_bytes), /*digits=*/3)},
         {"Snapshot", item.copy.snapshot.substr(0, 8)},
         {"Vanished", name_of(item.loss)}});
  const ListSpec list_spec{.go_type = "*backup.itemContext",
                           .columns = {{"KIND", "Kind"},
                                       {"NAME", "Name"},
                                       {"NODE", "Node"},
                                       {"COPIED AT", "CopiedAt"},
                                       {"SIZE", "Size"},
                                       {"ID", "ID"},
                                       {"VANISHED", "Vanished"}},
                           .extra_columns = {{"REPOSITORY", "Repository"}, {"SNAPSHOT", "Snapshot"}},
                           .quiet_field = "Name"};
  TRYV(print_list(session, list_spec, rows));
  for (const BackupGap& gap : manifest.gaps)
    print_error("Missing: " + escape_control_characters(gap.message));
  for (const std::string& text : manifest.uncovered)
    print_error("Not covered: " + escape_control_characters(text));
  return 0;
}

Result<int> forget_backup_items(Session& session) {
  const Args& args = session.args;
  if (args.positional.empty() != args.get_bool("all"))
    return fail(Code::kInvalid, "name the items to forget, or use --all");
  TRY(const auto items,
      client::BackupApi(session.client).forget({args.positional, args.get("node"), args.get_bool("all")}));
  for (const BackupItem& item : items)
    print_escaped_line(fmt::format("The {} on {} is forgotten{}. Its copies expire with their backups.",
                                   item.description(), item.node,
                                   item.has_vanished() ? "" : ", unless a container still asks for it"));
  return 0;
}

Result<int> remove_offsite_backups(Session& session) {
  const client::BackupApi api(session.client);
  TRY(const uint64_t request,
      api.request_removal({.names = session.args.positional, .is_forced = session.args.get_bool("force")}));
  TRYV(follow_removal(api, request));
  for (const std::string& id : session.args.positional) print_escaped_line(id);
  return 0;
}

}  // namespace

CommandTable backup_commands() {
  static const Command kCommands[] = {
      {"backup target",
       "",
       "[TARGET]",
       "Set up scheduled, encrypted backups to S3, SFTP or a directory",
       {kCredentialsFlags, kTargetFlags},
       set_backup_target},
      {"backup status",
       "",
       "",
       "Show the last backup, and what it does not cover",
       {kBackupStatusFlags},
       show_backup_status},
      {"backup now", "", "", "Take a backup now", {kBackupNowFlags}, back_up_now},
      {"backup ls",
       "backup list",
       "[TARGET]",
       "List the backups",
       {kCredentialsFlags, kRecoveryKeyFlags, kBackupListFlags},
       list_offsite_backups},
      {"backup show",
       "",
       "[TARGET]",
       "List the volumes and images in a backup",
       {kCredentialsFlags, kRecoveryKeyFlags, kBackupTimeFlags, kBackupListFlags},
       show_backup},
      {"backup check",
       "",
       "",
       "Check that all backups have their copies, and read a part of the data",
       {kBackupCheckFlags},
       check_offsite_backups},
      {"backup restore",
       "",
       "[TARGET]",
       "Restore a whole backup on an empty machine, or one node, volume or file",
       {kCredentialsFlags, kRecoveryKeyFlags, kBackupTimeFlags, kBackupRestoreFlags},
       restore_backup},
      {"backup forget",
       "",
       "[ITEM...]",
       "Let the last copy of a vanished volume, bind mount or image expire",
       {kBackupForgetFlags},
       forget_backup_items},
      {"backup rm",
       "backup remove",
       "BACKUP [BACKUP...]",
       "Delete backups, and free their space",
       {kBackupRemoveFlags},
       remove_offsite_backups},
      {"backup key", "", "", "Show the recovery key", {}, show_recovery_key},
      {"backup pause", "", "", "Pause the backups and their expiry", {}, pause_backups},
      {"backup resume",
       "",
       "",
       "Resume the backups after a pause or a restore",
       {kBackupResumeFlags},
       resume_backups},
  };
  return kCommands;
}

}  // namespace panal::cli
