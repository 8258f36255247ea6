// Implements the `volume` commands for the `panal` driver, which the Docker CLI lacks.
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/files/download.h"
#include "cli/files/input_file.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/volume/failover_loss.h"
#include "cli/volume/status.h"
#include "client/cluster_volumes.h"

namespace panal::cli {

namespace {

using client::ClusterVolumeApi;

constexpr Flag kListFlags[] = {
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only names"},
};
constexpr Flag kMoveFlags[] = {{"detach", 'd', FlagType::kBool, "Return without waiting for the move"}};
constexpr Flag kFailoverFlags[] = {{"force", 'f', FlagType::kBool, "Do not ask for confirmation"}};
constexpr Flag kSnapshotFlags[] = {
    {"rm", 0, FlagType::kBool, "Remove the named snapshot instead of taking one"}};
constexpr Flag kBackupFlags[] = {{"output", 'o', FlagType::kString, "Write to this file instead of stdout"}};
constexpr Flag kRestoreFlags[] = {
    {"from", 0, FlagType::kString,
     "Restore the content of this local volume, such as one with diverged data"},
    {"input", 'i', FlagType::kString, "Restore the backup in this file instead of the one on stdin"},
    {"node", 0, FlagType::kString, "Node that has the volume of --from (default: found automatically)"},
};
constexpr Flag kAdoptFlags[] = {
    {"node", 0, FlagType::kString,
     "Node that has the local volume; required if several have data (default: where a service last used it, "
     "or this node)"},
    {"opt", 'o', FlagType::kStringList, "Set an option of the panal driver (KEY=VALUE), such as replicas=2"},
};

const std::string& volume_argument(const Session& session) { return session.args.positional[0]; }

// Returns an empty string if there is only one argument.
std::string second_argument(const Session& session) {
  return session.args.positional.size() > 1 ? session.args.positional[1] : "";
}

void print_line(const std::string& text) { std::puts(escape_control_characters(text).c_str()); }

Result<int> move_volume(Session& session) {
  const bool detach = session.args.get_bool("detach");
  TRY(const auto volume,
      ClusterVolumeApi(session.client)
          .move(volume_argument(session), second_argument(session),
                detach ? ClusterVolumeApi::Wait::kNo : ClusterVolumeApi::Wait::kUntilDone));
  print_line(detach ? volume.name : "Volume " + volume.name + " is on " + volume.primary + ".");
  return 0;
}

Result<int> fail_over_volume(Session& session) {
  const ClusterVolumeApi api(session.client);
  const auto preview = api.preview_failover(volume_argument(session), second_argument(session));
  // Releases before 0.9.0 have no preview.
  if (!preview && preview.error().code != Code::kNotFound) return fail(preview.error());
  const auto failovers = preview.value_or(std::vector<client::VolumeFailover>{});
  for (const client::VolumeFailover& failover : failovers) warn_about_failover(failover);
  const bool loses_writes =
      std::ranges::any_of(failovers, [](const auto& failover) { return failover.lost_since.has_value(); });
  if (loses_writes && !session.args.get_bool("force") && ::isatty(0) && ::isatty(1) &&
      !confirm("Do you want to fail over?"))
    return fail(Code::kCancelled, "the failover has been cancelled");

  // The request names the node whose loss the user has seen.
  const std::string node = failovers.empty() ? second_argument(session) : failovers.front().node_id;
  TRY(const auto volume, api.fail_over(volume_argument(session), node));
  print_line("Volume " + volume.name + " is on " + volume.primary + ".");
  print_line(
      "If its old node returns, the writes that were not replicated are kept there as a local volume.");
  return 0;
}

Result<int> adopt_volume(Session& session) {
  TRY(const Json options, collect_key_values(session.args, "opt"));
  TRYV(ClusterVolumeApi(session.client).adopt(volume_argument(session), session.args.get("node"), options));
  print_line(volume_argument(session));
  return 0;
}

Result<int> undelete_volume(Session& session) {
  TRY(const std::string name,
      ClusterVolumeApi(session.client).undelete(volume_argument(session), second_argument(session)));
  print_line(name);
  return 0;
}

Result<int> dismiss_left_data(Session& session) {
  TRYV(ClusterVolumeApi(session.client).dismiss(volume_argument(session), second_argument(session)));
  print_line(volume_argument(session));
  return 0;
}

Result<int> snapshot_volume(Session& session) {
  const ClusterVolumeApi api(session.client);
  const std::string name = second_argument(session);
  if (session.args.get_bool("rm")) {
    if (name.empty()) return fail(Code::kInvalid, "--rm needs the name of a snapshot");
    TRYV(api.remove_snapshot(volume_argument(session), name));
    print_line(name);
    return 0;
  }
  TRY(const auto snapshot, api.create_snapshot(volume_argument(session), name));
  print_line(snapshot.name);
  return 0;
}

Result<int> list_snapshots(Session& session) {
  TRY(const auto snapshots, ClusterVolumeApi(session.client).list_snapshots(volume_argument(session)));
  std::vector<JsonObject> rows;
  rows.reserve(snapshots.size());
  for (const client::VolumeSnapshot& snapshot : snapshots)
    rows.push_back({{"CreatedAt", snapshot.created ? format_local_rfc3339(*snapshot.created) : ""},
                    {"CreatedSince", format_time_since(snapshot.created) + " ago"},
                    {"Name", snapshot.name}});
  const ListSpec list_spec{.go_type = "*volume.snapshotContext",
                           .columns = {{"NAME", "Name"}, {"CREATED", "CreatedSince"}},
                           .extra_columns = {{"CREATED AT", "CreatedAt"}},
                           .quiet_field = "Name"};
  return print_list(session, list_spec, rows);
}

Result<int> back_up_volume(Session& session) {
  const ArchiveSource source = [&](const client::BodySink& sink) {
    return ClusterVolumeApi(session.client).back_up(volume_argument(session), second_argument(session), sink);
  };
  TRYV(download(source, session.args.get("output")));
  return 0;
}

// Restores the volume from a snapshot, a local volume or a backup, as the arguments select. Returns the name
// under which the replaced data is kept.
Result<std::string> restore_from_arguments(const Session& session) {
  const ClusterVolumeApi api(session.client);
  const Args& args = session.args;
  const std::string &volume = volume_argument(session), snapshot = second_argument(session);
  // The argument "-" selects a backup on stdin, as an absent one does.
  const bool has_snapshot = args.positional.size() > 1 && snapshot != "-";
  if (int{has_snapshot} + int{args.has("from")} + int{args.has("input")} > 1)
    return fail(Code::kInvalid, "conflicting options: specify only one of SNAPSHOT, --from and --input");
  if (args.has("node") && !args.has("from")) return fail(Code::kInvalid, "--node applies only to --from");
  if (has_snapshot) return api.restore_snapshot(volume, snapshot);
  if (args.has("from")) return api.restore_local_volume(volume, args.get("from"), args.get("node"));
  if (!args.has("input") && ::isatty(0))
    return fail(Code::kInvalid, "nothing to restore: name a snapshot, use --from, or pipe a backup to stdin");
  TRY(const Fd input, open_input(args.get("input")));
  return api.restore_backup(volume, input.get());
}

Result<int> restore_volume(Session& session) {
  TRY(const std::string previous, restore_from_arguments(session));
  print_line("Volume " + volume_argument(session) + " is restored." +
             (previous.empty() ? "" : " Its previous data is kept as " + previous + "."));
  return 0;
}

// The exit code is 1 if a replica could not be compared. Differences are no failure, because they are
// repaired.
Result<int> verify_volume(Session& session) {
  TRY(const auto results, ClusterVolumeApi(session.client).verify(volume_argument(session)));
  if (results.empty()) print_line("Volume " + volume_argument(session) + " has no replicas.");
  std::vector<std::string> errors;
  for (const client::ReplicaVerification& result : results) {
    if (!result.error.empty())
      errors.push_back(result.node + ": " + result.error);
    else if (result.repaired_files == 0)
      print_line(result.node + ": identical");
    else
      print_line(fmt::format("{}: repaired {} {}", result.node, result.repaired_files,
                             result.repaired_files == 1 ? "file" : "files"));
  }
  return print_errors(errors);
}

}  // namespace

CommandTable cluster_volume_commands() {
  static const Command kCommands[] = {
      {"volume status",
       "",
       "[VOLUME...]",
       "Show the nodes, the last backup and the problems of cluster volumes",
       {kListFlags},
       show_volume_status},
      {"volume move",
       "",
       "VOLUME [NODE]",
       "Move a cluster volume and its services to another node without losing data",
       {kMoveFlags},
       move_volume},
      {"volume failover",
       "",
       "VOLUME [NODE]",
       "Promote a replica of a cluster volume whose node is down, without the latest writes",
       {kFailoverFlags},
       fail_over_volume},
      {"volume snapshot",
       "",
       "VOLUME [NAME]",
       "Take or remove a named snapshot of a cluster volume",
       {kSnapshotFlags},
       snapshot_volume},
      {"volume snapshots",
       "",
       "VOLUME",
       "List the named snapshots of a cluster volume",
       {kListFlags},
       list_snapshots},
      {"volume backup",
       "",
       "VOLUME [SNAPSHOT]",
       "Write a consistent tar.zst archive of a cluster volume",
       {kBackupFlags},
       back_up_volume},
      {"volume restore",
       "",
       "VOLUME [SNAPSHOT]",
       "Replace the data of a cluster volume with a snapshot, a backup or a local volume",
       {kRestoreFlags},
       restore_volume},
      {"volume verify",
       "",
       "VOLUME",
       "Compare the replicas of a cluster volume with its primary, and repair them",
       {},
       verify_volume},
      {"volume adopt",
       "",
       "VOLUME",
       "Convert a local volume to a cluster volume",
       {kAdoptFlags},
       adopt_volume},
      {"volume removed",
       "",
       "",
       "List the removed cluster volumes that can be undeleted",
       {kListFlags},
       list_removed_volumes},
      {"volume undelete",
       "",
       "VOLUME [NEW_NAME]",
       "Bring back a removed cluster volume with its snapshots",
       {},
       undelete_volume},
      {"volume dismiss",
       "",
       "VOLUME [NODE]",
       "Stop reporting the data that a service has left in a local volume",
       {},
       dismiss_left_data},
  };
  return kCommands;
}

}  // namespace panal::cli
