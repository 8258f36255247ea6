#include "cli/volume/status.h"

#include <algorithm>
#include <cstdio>

#include "base/terminal_text.h"
#include "base/text.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "client/cluster_volumes.h"

namespace panal::cli {

static std::string format_volume_size(int64_t bytes) {
  return format_size(static_cast<double>(bytes), /*digits=*/3);
}

// Returns a text such as "node2 (lag 12s), node3 (copying)".
static std::string format_volume_replicas(const std::vector<client::VolumeReplica>& replicas) {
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

static JsonObject volume_status_row(const client::ClusterVolumeInfo& volume) {
  // The state is "unknown" while the manager has no report from the node that holds the volume.
  const bool is_unknown = volume.state == "unknown";
  const std::string without_backup = !volume.has_backup_schedule ? "-" : is_unknown ? "N/A" : "none yet";
  return {
      {"LastBackup", volume.last_backup ? format_time_since(*volume.last_backup) + " ago" : without_backup},
      {"Limit", volume.size_limit_bytes == 0 ? "-" : format_volume_size(volume.size_limit_bytes)},
      {"Message", volume.message},
      {"Name", volume.name},
      {"Primary", volume.primary},
      {"Replicas", format_volume_replicas(volume.replicas)},
      {"Size", is_unknown ? "N/A" : format_volume_size(volume.size_bytes)},
      {"Snapshots", is_unknown ? "N/A" : format_volume_size(volume.snapshot_bytes)},
      {"State", volume.state}};
}

// Prints the problems of the named volumes, or all. It has the wording of `panal doctor`.
static void print_volume_problems(const DoctorReport& report, const std::vector<std::string>& names) {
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

  if (const auto report = api.problems()) {
    print_volume_problems(*report, names);
  } else if (report.error().code == Code::kNotFound) {  // a release before 0.9.0
    for (const client::ClusterVolumeInfo& volume : volumes)
      for (const std::string& warning : volume.warnings)
        print_error("WARNING: " + volume.name + ": " + warning);
  } else {
    return fail(report.error());
  }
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

}  // namespace panal::cli
