// Implements the `volume` commands that work on the data of a `panal` volume: snapshots, backups, restores
// and verifications.
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>

#include "cli/command/tables.h"
#include "cli/files/user_files.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/volume/arguments.h"
#include "client/cluster_volumes.h"
#include "client/volume_data.h"

namespace panal::cli {

namespace {

constexpr Flag kSkipHooksFlags[] = {
    {"skip-hooks", 0, FlagType::kBool, "Do not run the commands of the labels panal.snapshot.pre and .post"}};
constexpr Flag kGroupFlags[] = {
    {"group", 0, FlagType::kBool, "Include the volumes that containers use together with this one"}};
constexpr Flag kSnapshotFlags[] = {
    {"rm", 0, FlagType::kBool, "Remove the named snapshot instead of taking one"}};
constexpr Flag kBackupFlags[] = {{"output", 'o', FlagType::kString, "Write to this file instead of stdout"}};
constexpr Flag kRestoreFlags[] = {
    {"backup", 0, FlagType::kString, "Restore this scheduled backup, as \"volume backups\" lists it"},
    {"from", 0, FlagType::kString,
     "Restore the content of this local volume, such as one with diverged data"},
    {"input", 'i', FlagType::kString, "Restore the backup in this file instead of the one on stdin"},
    {"node", 0, FlagType::kString, "Node that has the volume of --from (default: found automatically)"},
};
constexpr Flag kVerifyFlags[] = {{"trust-primary", 0, FlagType::kBool,
                                  "Keep the primary's data wherever no checksum shows which side is right"}};

client::VolumeDataApi data_api(const Session& session) { return {session.client, volume_argument(session)}; }

std::string count_files(int64_t count) { return fmt::format("{} {}", count, count == 1 ? "file" : "files"); }

void warn_about_group(const Session& session, const std::vector<std::string>& group,
                      std::string_view advice) {
  if (!group.empty())
    print_error(escape_control_characters(fmt::format("WARNING: {} is used together with {}. {}",
                                                      volume_argument(session), join(group, ", "), advice)));
}

Result<int> snapshot_volume(Session& session) {
  const Args& args = session.args;
  const client::SnapshotChoice choice{second_argument(session), args.get_bool("group"),
                                      args.get_bool("skip-hooks")};
  if (args.get_bool("rm")) {
    if (choice.name.empty()) return fail(Code::kInvalid, "--rm needs the name of a snapshot");
    TRYV(data_api(session).remove_snapshot(choice));
    print_escaped_line(choice.name);
    return 0;
  }
  TRY(const auto snapshot, data_api(session).create_snapshot(choice));
  if (!choice.is_for_group)
    warn_about_group(session, snapshot.group, "Use --group to keep all of them at one instant.");
  print_escaped_line(snapshot.name);
  return 0;
}

Result<int> list_snapshots(Session& session) {
  TRY(const auto snapshots, data_api(session).list_snapshots());
  std::vector<JsonObject> rows;
  rows.reserve(snapshots.size());
  for (const client::VolumeSnapshot& snapshot : snapshots)
    rows.push_back({{"CreatedAt", snapshot.created ? format_local_rfc3339(*snapshot.created) : ""},
                    {"CreatedSince", format_time_since(snapshot.created) + " ago"},
                    {"Name", snapshot.name},
                    {"Size", format_size(static_cast<double>(snapshot.size_bytes), /*digits=*/3)}});
  const ListSpec list_spec{.go_type = "*volume.snapshotContext",
                           .columns = {{"NAME", "Name"}, {"CREATED", "CreatedSince"}, {"SIZE", "Size"}},
                           .extra_columns = {{"CREATED AT", "CreatedAt"}},
                           .quiet_field = "Name"};
  return print_list(session, list_spec, rows);
}

// The volume's status supplies a warning, and the remedy for damage.
void explain_backup(const Session& session, bool has_succeeded) {
  const auto volumes = client::ClusterVolumeApi(session.client).list();
  if (!volumes) return;
  const auto volume = std::ranges::find(*volumes, volume_argument(session), &client::ClusterVolumeInfo::name);
  if (volume == volumes->end()) return;
  if (!has_succeeded && volume->state == "degraded")
    print_error("WARNING: " + volume->name + ": " + volume->message);
  if (has_succeeded && volume->state == "unavailable" && second_argument(session).empty())
    print_error(
        "WARNING: The primary is unavailable, so the backup may lack the latest writes. \"panal volume "
        "check\" shows its time.");
}

Result<int> back_up_volume(Session& session) {
  const client::SnapshotChoice choice{.name = second_argument(session),
                                      .skips_hooks = session.args.get_bool("skip-hooks")};
  const ArchiveSource source = [&](const client::BodySink& sink) {
    return data_api(session).back_up(choice, sink);
  };
  const auto downloaded = download(source, session.args.get("output"));
  explain_backup(session, downloaded.has_value());
  TRYV(downloaded);
  return 0;
}

Result<int> list_backups(Session& session) {
  TRY(const auto backups, data_api(session).list_backups());
  std::vector<JsonObject> rows;
  rows.reserve(backups.size());
  for (const client::VolumeBackup& backup : backups)
    rows.push_back({{"CreatedAt", backup.created ? format_local_rfc3339(*backup.created) : ""},
                    {"CreatedSince", backup.created ? format_time_since(backup.created) + " ago" : "N/A"},
                    {"Expires", backup.is_own ? "on schedule" : "never"},
                    {"File", backup.file},
                    {"SwarmID", backup.swarm_id},
                    {"VolumeID", backup.volume_id.empty() ? "N/A" : backup.volume_id}});
  const ListSpec list_spec{.go_type = "*volume.backupContext",
                           .columns = {{"FILE", "File"},
                                       {"CREATED", "CreatedSince"},
                                       {"VOLUME ID", "VolumeID"},
                                       {"EXPIRES", "Expires"}},
                           .extra_columns = {{"CREATED AT", "CreatedAt"}, {"SWARM ID", "SwarmID"}},
                           .quiet_field = "File"};
  return print_list(session, list_spec, rows);
}

Result<int> check_backup(Session& session) {
  const std::string& file = session.args.positional[0];
  TRY(const Fd input, open_input(file == "-" ? "" : file));
  TRY(const auto backup, client::check_volume_backup(session.client, input.get()));
  print_escaped_line(fmt::format(
      "The archive {}: {}, {}.", backup.has_checksums ? "is intact" : "can be read, but has no checksums",
      count_files(backup.file_count), format_size(static_cast<double>(backup.size_bytes), /*digits=*/3)));
  if (backup.created)
    print_escaped_line(fmt::format("It has the data of volume {} ({}) as of {}.", backup.volume,
                                   backup.volume_id, format_local_rfc3339(*backup.created)));
  return 0;
}

// Restores the volume from a snapshot, a local volume or a backup, as the arguments select.
Result<client::VolumeRestore> restore_from_arguments(const Session& session) {
  const client::VolumeDataApi api = data_api(session);
  const Args& args = session.args;
  const std::string snapshot = second_argument(session);
  // The argument "-" selects a backup on stdin, as an absent one does.
  const bool has_snapshot = args.positional.size() > 1 && snapshot != "-";
  if (int{has_snapshot} + int{args.has("from")} + int{args.has("input")} + int{args.has("backup")} > 1)
    return fail(Code::kInvalid,
                "conflicting options: specify only one of SNAPSHOT, --from, --input and --backup");
  if (args.has("node") && !args.has("from")) return fail(Code::kInvalid, "--node applies only to --from");
  if (args.get_bool("group") && !has_snapshot)
    return fail(Code::kInvalid, "--group applies only to a snapshot");
  if (has_snapshot) return api.restore_snapshot({snapshot, args.get_bool("group")});
  if (args.has("from")) return api.restore_local_volume(args.get("from"), args.get("node"));
  if (args.has("backup")) return api.restore_stored_backup(args.get("backup"));
  if (!args.has("input") && ::isatty(0))
    return fail(Code::kInvalid, "nothing to restore: name a snapshot, use --from, or pipe a backup to stdin");
  TRY(const Fd input, open_input(args.get("input")));
  return api.restore_backup(input.get());
}

Result<int> restore_volume(Session& session) {
  TRY(const auto restored, restore_from_arguments(session));
  for (const std::string& warning : restored.warnings) print_error("WARNING: " + warning);
  std::vector<std::string> volumes = {volume_argument(session)};
  if (session.args.get_bool("group"))
    volumes.insert(volumes.end(), restored.group.begin(), restored.group.end());
  else
    warn_about_group(session, restored.group, "Their data is now from different times.");
  for (const std::string& volume : volumes) {
    if (restored.is_created)
      print_escaped_line("Volume " + volume + " is created and restored.");
    else
      print_escaped_line(
          "Volume " + volume + " is restored." +
          (restored.previous.empty() ? "" : " Its previous data is kept as " + restored.previous + "."));
  }
  return 0;
}

// The exit code is 1 if a replica could not be compared, or if a difference could not be repaired.
Result<int> verify_volume(Session& session) {
  TRY(const auto results, data_api(session).verify(session.args.get_bool("trust-primary")));
  if (results.empty()) print_escaped_line("Volume " + volume_argument(session) + " has no replicas.");
  std::vector<std::string> errors;
  for (const client::ReplicaVerification& result : results) {
    if (result.repaired_files > 0)
      print_escaped_line(result.node + ": repaired " + count_files(result.repaired_files));
    if (result.repaired_primary_files > 0)
      print_escaped_line(result.node + ": repaired " + count_files(result.repaired_primary_files) +
                         " of the primary");
    if (!result.error.empty())
      errors.push_back(result.node + ": " + result.error);
    else if (result.repaired_files + result.repaired_primary_files == 0)
      print_escaped_line(result.node + ": identical");
  }
  return print_errors(errors);
}

}  // namespace

CommandTable volume_data_commands() {
  static const Command kCommands[] = {
      {"volume snapshot",
       "",
       "VOLUME [NAME]",
       "Take or remove a named snapshot of a cluster volume",
       {kGroupFlags, kSnapshotFlags, kSkipHooksFlags},
       snapshot_volume},
      {"volume snapshots",
       "",
       "VOLUME",
       "List the named snapshots of a cluster volume",
       {kVolumeListFlags},
       list_snapshots},
      {"volume backup",
       "",
       "VOLUME [SNAPSHOT]",
       "Write a consistent tar.zst archive of a cluster volume",
       {kBackupFlags, kSkipHooksFlags},
       back_up_volume},
      {"volume backups",
       "",
       "VOLUME",
       "List the archives in the backup directory of a cluster volume",
       {kVolumeListFlags},
       list_backups},
      {"volume check", "", "FILE", "Check a backup of a volume without restoring it", {}, check_backup},
      {"volume restore",
       "",
       "VOLUME [SNAPSHOT]",
       "Replace the data of a cluster volume with a snapshot, a backup or a local volume",
       {kRestoreFlags, kGroupFlags},
       restore_volume},
      {"volume verify",
       "",
       "VOLUME",
       "Compare the replicas of a cluster volume with its primary, and repair damaged files",
       {kVerifyFlags},
       verify_volume},
  };
  return kCommands;
}

}  // namespace panal::cli
