#include "doctor/volume_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "model/cluster_state.h"

namespace panal {

static constexpr const char* kCheck = "volumes";
// With more volumes than this, the notes would hide the problems.
static constexpr size_t kMaxVolumeNotes = 10;

static std::string format_lag(const ReplicaSummary& replica) {
  return format_go_duration(std::chrono::ceil<std::chrono::seconds>(replica.lag));
}

// Builds the problem for a volume whose primary node is down. It suggests a failover only if a replica could
// take over.
static Problem primary_is_down(const VolumeSummary& summary) {
  const std::string& name = summary.volume.name;
  Problem problem{.check = kCheck,
                  .message = fmt::format("Volume {} is unavailable, because its primary node is down.", name),
                  .fix = "Start that node. No running node has a complete replica.",
                  .commands = {},
                  .node = summary.primary_hostname};
  const ReplicaSummary* replica = best_replica(summary);
  if (std::ranges::count(summary.replicas, ReplicaState::kUnknown, &ReplicaSummary::state) > 0)
    problem.fix = "Start that node. The leader has not reported the state of the replicas.";
  if (!replica) return problem;
  problem.fix = fmt::format(
      "Start that node. If it is switched off and will not return soon, fail over to {}, which has the data "
      "as of {} ago.",
      replica->hostname, format_lag(*replica));
  problem.commands = {"panal volume failover " + shell_quote(name)};
  return problem;
}

// Reports a cluster volume that is unavailable or degraded, and each of its warnings.
static void check_state(const VolumeSummary& summary, DoctorReport& report) {
  const std::string& name = summary.volume.name;
  const auto add = [&](std::string message, std::string fix) {
    report.problems.push_back({kCheck,
                               std::move(message),
                               std::move(fix),
                               {"panal volume status " + shell_quote(name)},
                               summary.primary_hostname});
  };
  const bool has_current_replica =
      std::ranges::count(summary.replicas, ReplicaState::kCurrent, &ReplicaSummary::state) > 0;
  if (summary.is_primary_down)
    report.problems.push_back(primary_is_down(summary));
  else if (summary.state == VolumeState::kUnavailable)
    add(fmt::format("Volume {} is unavailable: {}.", name, summary.message),
        "Remove the cause, and check the result.");
  else if (summary.state == VolumeState::kDegraded)
    add(fmt::format("Volume {} {}: {}.", name,
                    has_current_replica ? "has too few current replicas"
                                        : "would lose more than one interval of writes if its node failed",
                    summary.message),
        "Make sure that enough running nodes can run its service and have xfsprogs and free space, and check "
        "the result.");
  for (const std::string& warning : summary.warnings)
    add(fmt::format("Volume {} reports a problem: {}.", name, warning),
        "Remove the cause, and check the result after the next attempt.");
}

// Reports each local volume in which a node keeps writes that the volume's new primary never received.
static void check_diverged(const VolumeSummary& summary, DoctorReport& report) {
  for (const auto& copy : summary.diverged)
    report.problems.push_back(
        {kCheck,
         fmt::format("The local volume {} has writes to volume {} that a failover left behind.", copy.volume,
                     summary.volume.name),
         "Copy what you need from it, and then remove it on that node.",
         {"docker volume rm " + shell_quote(copy.volume)},
         copy.hostname});
}

static std::string describe_volume(const VolumeSummary& summary) {
  if (summary.state == VolumeState::kUnused) return "Volume " + summary.volume.name + " has no data yet.";
  std::string text = "Volume " + summary.volume.name + " has its primary on " + summary.primary_hostname;
  if (summary.state == VolumeState::kUnknown) return text + ", but the leader has not reported its state.";
  for (const ReplicaSummary& replica : summary.replicas)
    text +=
        fmt::format(", and a replica on {} ({})", replica.hostname,
                    replica.synced_at ? "lag " + format_lag(replica) : std::string(name_of(replica.state)));
  return text + (summary.replicas.empty() ? ", and no replica." : ".");
}

// Reports the tasks that may run without their earlier data. The scheduler sets `volume_warning` if a task's
// local volumes were last used on another node.
static void check_local_volumes(const Store& store, DoctorReport& report) {
  for (const auto& [id, task] : store.tasks) {
    const Node* node = store.node(task.node_id);
    if (task.volume_warning.empty() || !should_run(task) || !is_placed(task) || !node) continue;
    report.problems.push_back(
        {kCheck,
         fmt::format("Service {} may have started without its earlier data ({}).", task.service_name,
                     task.volume_warning),
         "If the data is on another node, move the service back with a placement constraint. Otherwise, "
         "restart the service to clear this problem.",
         {"docker service update --force " + shell_quote(task.service_name)},
         node->description.hostname});
  }
}

void check_volumes(const Store& store, const std::vector<VolumeSummary>& volumes, DoctorReport& report) {
  for (const VolumeSummary& summary : volumes) {
    check_state(summary, report);
    check_diverged(summary, report);
    if (volumes.size() <= kMaxVolumeNotes) report.notes.push_back(describe_volume(summary));
  }
  if (volumes.size() > kMaxVolumeNotes)
    report.notes.push_back(
        fmt::format("`panal volume status` lists the {} cluster volumes.", volumes.size()));
  check_local_volumes(store, report);
}

}  // namespace panal
