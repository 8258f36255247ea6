// Implements `panal backup`: off-site backups, and their restore.
#include <fmt/core.h>
#include <unistd.h>

#include "base/text_encoding.h"
#include "cli/backup/progress.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/files/user_files.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/terminal/terminal.h"
#include "client/swarm.h"
#include "model/backups_json.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxSecretFileBytes = 64 << 10;

constexpr Flag kCredentialsFlags[] = {
    {"credentials", 0, FlagType::kString,
     "File with the S3 keys, the SSH private key or the REST password of the target (\"-\" for stdin)"}};
constexpr Flag kTargetFlags[] = {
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
    {"force", 'f', FlagType::kBool, "End an unfinished restore, and start its services without their data"}};
constexpr Flag kBackupRestoreFlags[] = {
    {"advertise-addr", 0, FlagType::kString,
     "Address that other nodes use to reach this node (IP or INTERFACE, with an optional :PORT)"},
    {"data-path-addr", 0, FlagType::kString,
     "IP address or interface for overlay network traffic (default: the advertised address)"},
    {"listen-addr", 0, FlagType::kString,
     "Address to listen on for swarm management traffic (IP or INTERFACE, with an optional :PORT)"},
    {"node", 0, FlagType::kString, "Node whose copy to use, if several had the volume of --volume"},
    {"output", 'o', FlagType::kString, "Write the file of --path here instead of to stdout"},
    {"path", 0, FlagType::kString, "Write only this file of --volume, or this directory as a tar archive"},
    {"to", 0, FlagType::kString, "Restore --volume as another volume, or into an empty directory"},
    {"volume", 0, FlagType::kString, "Restore only this volume, or the bind mount with this path"},
};

// Windows editors may save UTF-16, which a JSON request cannot carry.
Result<std::string> read_secret_file(const std::string& file) {
  TRY(const Fd input, open_input(file));
  const auto bytes = read_all(input.get(), kMaxSecretFileBytes);
  auto text = bytes ? decode_text_file(*bytes) : bytes;
  if (!text) return fail(wrap(file, text.error()));
  if (trim(*text).empty()) return fail(Code::kInvalid, file + " is empty");
  return to_utf8(*text);
}

Result<BackupLocation> location_without_key(const Args& args) {
  BackupLocation location{.target = args.positional.empty() ? "" : args.positional[0]};
  if (!args.positional.empty() && location.target.empty()) return fail(Code::kInvalid, "the target is empty");
  if (args.has("credentials")) {
    TRY(location.credentials, read_secret_file(args.get("credentials")));
  }
  return location;
}

bool is_own_target(const Session& session, const std::string& target) {
  const std::string own = client::BackupApi(session.client).status().value_or(BackupStatus{}).target;
  return target == own || target == own + "/";
}

// A daemon knows the key of its own backups.
Result<BackupLocation> location_from(const Session& session) {
  TRY(BackupLocation location, location_without_key(session.args));
  if (session.args.has("key-file")) {
    TRY(location.key, read_secret_file(session.args.get("key-file")));
  } else if (!location.target.empty() && !is_own_target(session, location.target)) {
    location.key = to_utf8(prompt_line(::isatty(0) ? "Enter the recovery key: " : "", /*hide_input=*/true));
    if (trim(location.key).empty())
      return fail(Code::kInvalid, "enter the recovery key, or name its file with --key-file");
  }
  return location;
}

Result<BackupSelection> selection_from(const Session& session) {
  BackupSelection selection;
  const std::string at = session.args.get("at");
  const bool is_id = at.size() == 8 && at.find_first_not_of("0123456789abcdef") == at.npos;
  if (is_id) selection.id = at;
  if (session.args.has("at") && !is_id) {
    // A date includes its whole day.
    const bool is_date = at.size() == 10 && at[4] == '-';
    const auto time = parse_timestamp(is_date ? at + "T23:59:59" : at, wall_time_now());
    // The start of an ID can pass for a number of seconds.
    if (!time || *time < WallTime(std::chrono::years(30)))
      return invalid_flag_value("--at", at,
                                "use a backup's ID, a date such as 2027-01-31, a time such as "
                                "2027-01-31T14:00, or an age such as 48h");
    selection.before = *time + 1s - 1ns;  // Lists show whole seconds.
  }
  TRY(selection.location, location_from(session));
  return selection;
}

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
  TRY(const BackupSetupResult result,
      api.set_target({std::move(location), args.get("keep"), args.get("schedule"), args.get("time-zone")}));
  for (const std::string& warning : result.warnings)
    print_error("WARNING: " + escape_control_characters(warning));
  if (result.key.empty()) {
    print_error("The settings are changed. The recovery key stays the same.");
    return 0;
  }
  print_error(
      "The first backup has started, and \"panal backup now\" shows its result.\n"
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
  TRYV(client::BackupApi(session.client).resume(session.args.get_bool("force")));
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
                    {"State", backup.is_complete ? "complete" : "partial"}});
  const ListSpec list_spec{.go_type = "*backup.backupContext",
                           .columns = {{"ID", "ID"},
                                       {"CREATED AT", "CreatedAt"},
                                       {"STATE", "State"},
                                       {"ITEMS", "Items"},
                                       {"SIZE", "Size"}}};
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
         {"Kind", name_of(item.kind)},
         {"Name", item.name.substr(0, item.name.find("@sha256:"))},
         {"Node", item.node},
         {"Repository", item.repository},
         {"Size", format_size(static_cast<double>(item.copy.size_bytes), /*digits=*/3)},
         {"Snapshot", item.copy.snapshot.substr(0, 8)}});
  const ListSpec list_spec{.go_type = "*backup.itemContext",
                           .columns = {{"KIND", "Kind"},
                                       {"NAME", "Name"},
                                       {"NODE", "Node"},
                                       {"COPIED AT", "CopiedAt"},
                                       {"SIZE", "Size"}},
                           .extra_columns = {{"REPOSITORY", "Repository"}, {"SNAPSHOT", "Snapshot"}},
                           .quiet_field = "Name"};
  TRYV(print_list(session, list_spec, rows));
  for (const BackupGap& gap : manifest.gaps)
    print_error("Missing: " + escape_control_characters(gap.message));
  for (const std::string& text : manifest.uncovered)
    print_error("Not covered: " + escape_control_characters(text));
  return 0;
}

Result<> check_restore_flags(const Args& args) {
  for (const char* flag : {"node", "output", "path", "to"})
    if (args.has(flag) && !args.has("volume"))
      return fail(Code::kInvalid, fmt::format("--{} needs --volume", flag));
  for (const char* flag : {"advertise-addr", "data-path-addr", "listen-addr"})
    if (args.has(flag) && args.has("volume"))
      return fail(Code::kInvalid, fmt::format("--{} applies only to a whole swarm", flag));
  // An unset shell variable must not turn a copy into the replacement of a volume.
  for (const char* flag : {"volume", "path", "to"})
    if (args.has(flag) && args.get(flag).empty())
      return fail(Code::kInvalid, fmt::format("--{} is empty", flag));
  if (args.has("output") && !args.has("path")) return fail(Code::kInvalid, "--output needs --path");
  if (args.has("to") && args.has("path"))
    return fail(Code::kInvalid, "use --output instead of --to for the file of --path");
  if (!args.positional.empty() && args.positional[0].find_first_of(":/") == std::string::npos)
    return fail(Code::kInvalid, args.positional[0] + " is no target: name a volume with --volume");
  if (args.has("at") && args.positional.empty() && !args.has("volume"))
    return fail(Code::kInvalid, "name the TARGET to restore everything from, or one volume with --volume");
  return {};
}

Result<int> restore_one_volume(const Session& session, BackupSelection selection) {
  const Args& args = session.args;
  const client::BackupApi api(session.client);
  selection.name = args.get("volume");
  selection.node = args.get("node");
  selection.new_name = args.get("to");
  selection.path = args.get("path");
  if (args.has("path")) {
    TRYV(download([&](const client::BodySink& sink) { return api.dump(selection, sink); },
                  args.get("output")));
    return 0;
  }
  TRY(const VolumeRestoreResult result, api.restore_volume(selection));
  print_escaped_line(fmt::format(
      "{} on {} has the data of {}.{}", result.name, result.node, format_local_rfc3339(result.time),
      result.saved_as.empty() ? "" : " Its previous data is kept as " + result.saved_as + "."));
  if (!result.warning.empty()) print_error("WARNING: " + escape_control_characters(result.warning));
  return 0;
}

Result<int> restore_backup(Session& session) {
  const Args& args = session.args;
  const client::BackupApi api(session.client);
  TRYV(check_restore_flags(args));
  TRY(BackupSelection selection, selection_from(session));
  if (args.has("volume")) return restore_one_volume(session, std::move(selection));
  if (args.positional.empty()) return follow_restore(api);

  selection.listen = args.get("listen-addr");
  selection.advertise = args.get("advertise-addr");
  selection.data_path = args.get("data-path-addr");
  TRYV(api.start_restore(selection));
  if (!session.client.swarm().unlock_key().value_or("").empty())
    print_error(
        "WARNING: This swarm has autolock. Keep the output of \"panal swarm unlock-key\" for the next "
        "restart.");
  return follow_restore(api);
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
       "Check the newest backup, and read a part of the data",
       {kBackupCheckFlags},
       check_offsite_backups},
      {"backup restore",
       "",
       "[TARGET]",
       "Restore a whole backup on an empty machine, or one volume or file",
       {kCredentialsFlags, kRecoveryKeyFlags, kBackupTimeFlags, kBackupRestoreFlags},
       restore_backup},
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
