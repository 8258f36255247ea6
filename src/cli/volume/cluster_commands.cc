// Implements the `volume` commands for the `panal` driver, which the Docker CLI lacks.
#include <unistd.h>

#include <algorithm>

#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "cli/options/key_values.h"
#include "cli/volume/arguments.h"
#include "cli/volume/failover_loss.h"
#include "cli/volume/status.h"
#include "client/cluster_volumes.h"

namespace panal::cli {

namespace {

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
  print_escaped_line("Volume " + volume.name + " is on " + volume.primary + ".");
  print_escaped_line(
      "If its old node returns, the writes that were not replicated are kept there as a local volume.");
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
