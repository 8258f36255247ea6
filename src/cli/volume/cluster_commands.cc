// Implements the `volume` commands for the `panal` driver, which the Docker CLI lacks.
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/terminal_text.h"
#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/volume/arguments.h"
#include "cli/volume/failover_loss.h"
#include "client/cluster_volumes.h"

namespace panal::cli {

namespace {

std::string format_volume_size(int64_t bytes) {
  return format_size(static_cast<double>(bytes), /*digits=*/3);
}

// Returns a text such as "node2 (lag 12s), node3 (copying)".
std::string format_volume_replicas(const std::vector<client::VolumeReplica>& replicas) {
  std::vector<std::string> cells;
  for (const client::VolumeReplica& replica : replicas) {
    std::vector<std::string> details;
    // A replica has a lag once its first copy is complete. The lag then replaces any state but "down".
    if (replica.state == "down" || !replica.lag_seconds) details.push_back(replica.state);
    if (replica.lag_seconds)
      details.push_back("lag " + format_go_duration(std::chrono::seconds(*replica.lag_seconds)));
    cells.push_back(replica.node + " (" + join(details, ", ") + ")");
  }
  return join(cells, ", ");
}

JsonObject volume_status_row(const client::ClusterVolumeInfo& volume) {
  // The state is "unknown" while the manager has no report from the node that holds the volume.
  const bool is_unknown = volume.state == "unknown";
  // Only the primary reports sizes, and a new leader has none from a primary that is down.
  const bool lacks_sizes = is_unknown || (volume.state == "unavailable" && volume.size_bytes == 0);
  const std::string without_backup = !volume.has_backup_schedule ? "-" : is_unknown ? "N/A" : "none yet";
  return {
      {"LastBackup", volume.last_backup ? format_time_since(*volume.last_backup) + " ago" : without_backup},
      {"Limit", volume.size_limit_bytes == 0 ? "-" : format_volume_size(volume.size_limit_bytes)},
      {"Message", volume.message},
      {"Name", volume.name},
      {"Primary", volume.primary},
      {"Replicas", format_volume_replicas(volume.replicas)},
      {"Size", lacks_sizes ? "N/A" : format_volume_size(volume.size_bytes)},
      {"Snapshots", lacks_sizes ? "N/A" : format_volume_size(volume.snapshot_bytes)},
      {"State", volume.state}};
}

// Prints the problems of the named volumes, or all. It has the wording of `panal doctor`.
void print_volume_problems(const DoctorReport& report, const std::vector<std::string>& names) {
  const auto print = [&](const Problem& problem, const std::string& prefix) {
    const auto path = split(problem.object, '/');
    if (!names.empty() && (path.size() < 2 || path[0] != "volume" || std::ranges::count(names, path[1]) == 0))
      return;
    print_error(prefix + problem.message);
    if (!problem.fix.empty()) print_error("  " + problem.fix);
    for (const std::string& command : problem.commands)
      if (!command.starts_with("panal volume status ")) print_error("    " + command);
  };
  for (const Problem& problem : report.problems) print(problem, "WARNING: ");
  for (const Problem& hint : report.hints) print(hint, "NOTE: ");
}

// Implements `volume status`. With --check, the exit code is 1 if a listed volume is at risk.
Result<int> show_volume_status(Session& session) {
  const client::ClusterVolumeApi api(session.client);
  TRY(auto volumes, api.list());
  const auto& names = session.args.positional;
  for (const std::string& name : names)
    if (std::ranges::count(volumes, name, &client::ClusterVolumeInfo::name) == 0)
      return fail(Code::kNotFound, "no such cluster volume: " + name);
  if (!names.empty())
    std::erase_if(volumes, [&](const auto& volume) { return std::ranges::count(names, volume.name) == 0; });

  std::vector<JsonObject> rows;
  std::ranges::transform(volumes, std::back_inserter(rows), volume_status_row);
  sort_rows(rows);
  const ListSpec list_spec{.go_type = "*volume.statusContext",
                           .columns = {{"NAME", "Name"},
                                       {"STATE", "State"},
                                       {"SIZE", "Size"},
                                       {"PRIMARY", "Primary"},
                                       {"REPLICAS", "Replicas"},
                                       {"LAST BACKUP", "LastBackup"},
                                       {"MESSAGE", "Message"}},
                           .extra_columns = {{"SNAPSHOTS", "Snapshots"}, {"LIMIT", "Limit"}},
                           .quiet_field = "Name"};
  TRY(const int status, print_list(session, list_spec, rows));
  std::fflush(stdout);

  TRY(const auto report, api.problems());
  print_volume_problems(report, names);
  const auto is_at_risk = [](const client::ClusterVolumeInfo& volume) {
    return volume.state == "degraded" || volume.state == "unavailable" || volume.state == "unknown";
  };
  return session.args.get_bool("check") && std::ranges::any_of(volumes, is_at_risk) ? 1 : status;
}

Result<int> list_removed_volumes(Session& session) {
  TRY(const auto volumes, client::ClusterVolumeApi(session.client).list_removed());
  std::vector<JsonObject> rows;
  rows.reserve(volumes.size());
  for (const client::RemovedVolume& volume : volumes)
    rows.push_back({{"ExpiresAt", volume.expires ? format_local_rfc3339(*volume.expires) : ""},
                    {"FormerName", volume.former_name},
                    {"Name", volume.name},
                    {"Nodes", join(volume.nodes, ", ")},
                    {"RemovedSince", format_time_since(volume.removed) + " ago"},
                    {"Size", format_volume_size(volume.size_bytes)}});
  sort_rows(rows);
  const ListSpec list_spec{.go_type = "*volume.removedContext",
                           .columns = {{"NAME", "Name"},
                                       {"FORMER NAME", "FormerName"},
                                       {"SIZE", "Size"},
                                       {"NODES", "Nodes"},
                                       {"REMOVED", "RemovedSince"},
                                       {"KEPT UNTIL", "ExpiresAt"}},
                           .quiet_field = "Name"};
  return print_list(session, list_spec, rows);
}

using client::ClusterVolumeApi;

constexpr Flag kVolumeStatusFlags[] = {
    {"check", 0, FlagType::kBool, "Exit with 1 if a listed volume is degraded, unavailable or unknown"}};
constexpr Flag kMoveFlags[] = {{"detach", 'd', FlagType::kBool, "Return without waiting for the move"}};
constexpr Flag kFailoverFlags[] = {{"force", 'f', FlagType::kBool, "Do not ask for confirmation"}};
constexpr Flag kAdoptFlags[] = {
    {"node", 0, FlagType::kString,
     "Node that has the local volume; required if several have data (default: where a service last used it, "
     "or this node)"},
    {"opt", 'o', FlagType::kStringList, "Set an option of the panal driver (KEY=VALUE), such as replicas=2"},
};

Result<int> move_volume(Session& session) {
  const bool detach = session.args.get_bool("detach");
  TRY(const auto volume,
      ClusterVolumeApi(session.client)
          .move(volume_argument(session), second_argument(session),
                detach ? ClusterVolumeApi::Wait::kNo : ClusterVolumeApi::Wait::kUntilDone));
  print_escaped_line(detach ? volume.name : "Volume " + volume.name + " is on " + volume.primary + ".");
  return 0;
}

Result<int> fail_over_volume(Session& session) {
  const ClusterVolumeApi api(session.client);
  TRY(const auto failovers, api.preview_failover(volume_argument(session), second_argument(session)));
  for (const client::VolumeFailover& failover : failovers) warn_about_failover(failover);
  const bool loses_writes =
      std::ranges::any_of(failovers, [](const auto& failover) { return failover.lost_since.has_value(); });
  if (loses_writes && !session.args.get_bool("force") && ::isatty(0) && ::isatty(1) &&
      !confirm("Do you want to fail over?"))
    return fail(Code::kCancelled, "the failover has been cancelled");

  // The request names the node whose loss the user has seen.
  const std::string node = failovers.empty() ? second_argument(session) : failovers.front().node_id;
  TRY(const auto volume, api.fail_over(volume_argument(session), node));
  print_escaped_line("Volume " + volume.name + " is on " + volume.primary + ".");
  print_escaped_line(
      "If its old node returns before you remove it, the writes that were not replicated are kept there as a "
      "local volume.");
  return 0;
}

Result<int> adopt_volume(Session& session) {
  TRY(const Json options, collect_key_values(session.args, "opt"));
  TRYV(ClusterVolumeApi(session.client).adopt(volume_argument(session), session.args.get("node"), options));
  print_escaped_line(volume_argument(session));
  return 0;
}

Result<int> undelete_volume(Session& session) {
  TRY(const std::string name,
      ClusterVolumeApi(session.client).undelete(volume_argument(session), second_argument(session)));
  print_escaped_line(name);
  return 0;
}

Result<int> dismiss_left_data(Session& session) {
  TRYV(ClusterVolumeApi(session.client).dismiss(volume_argument(session), second_argument(session)));
  print_escaped_line(volume_argument(session));
  return 0;
}

}  // namespace

CommandTable cluster_volume_commands() {
  static const Command kCommands[] = {
      {"volume status",
       "",
       "[VOLUME...]",
       "Show the nodes, the last backup and the problems of cluster volumes",
       {kVolumeListFlags, kVolumeStatusFlags},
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
       {kVolumeListFlags},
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
