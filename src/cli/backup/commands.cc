// Implements `panal backup`: off-site backups, and their restore.
#include <fmt/core.h>

#include "cli/backup/files.h"
#include "cli/backup/list.h"
#include "cli/backup/progress.h"
#include "cli/backup/restore.h"
#include "cli/backup/selection.h"
#include "cli/backup/target.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/format/values.h"
#include "model/backups_json.h"

namespace panal::cli {

namespace {

constexpr Flag kCredentialsFlags[] = {
    {"credentials", 0, FlagType::kString,
     "File with the S3 keys, the SSH private key or the REST password of the target (\"-\" for stdin)"}};
constexpr Flag kRecoveryKeyFlags[] = {
    {"key-file", 0, FlagType::kString, "File with the recovery key of TARGET (default: ask for it)"}};
constexpr Flag kBackupTimeFlags[] = {{"at", 0, FlagType::kString,
                                      "ID of a backup, or the latest one up to yesterday, a date, a time or "
                                      "an age such as 48h (default: the newest)"}};
constexpr Flag kBackupListFlags[] = {
    {"format", 0, FlagType::kString, "Format the output with \"table\", \"json\" or a Go template"},
    {"quiet", 'q', FlagType::kBool, "Show only IDs or names"}};
constexpr Flag kBackupStatusFlags[] = {{"format", 0, FlagType::kString, "Use \"json\" to print JSON"}};
constexpr Flag kBackupNowFlags[] = {
    {"detach", 'd', FlagType::kBool, "Return without waiting for the backup"}};
constexpr Flag kBackupCheckFlags[] = {{"all", 'a', FlagType::kBool, "Read all data instead of a tenth"}};
constexpr Flag kBackupResumeFlags[] = {
    {"force", 'f', FlagType::kBool, "End an unfinished restore, and start its services without their data"},
    {"take-over", 0, FlagType::kBool, "Resume although another swarm or a clone has written to the target"}};
constexpr Flag kBackupForgetFlags[] = {{"all", 'a', FlagType::kBool, "Forget all items that have vanished"},
                                       {"node", 0, FlagType::kString, "Forget only the items of this node"}};
constexpr Flag kBackupRemoveFlags[] = {
    {"force", 'f', FlagType::kBool, "Also delete the newest backup, or that of another swarm"}};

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
      {"backup files",
       "",
       "[PATTERN]",
       "List the files in a backup, or search all backups for a part of a name",
       {kBackupFilesFlags, kBackupListFlags},
       list_backup_files},
      {"backup check",
       "",
       "",
       "Check that all backups have their copies, and read a part of the data",
       {kBackupCheckFlags},
       check_offsite_backups},
      {"backup restore",
       "",
       "[TARGET]",
       "Restore a whole backup on an empty machine, or one project, node, volume or file",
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
