#include "doctor/volume_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "base/text.h"
#include "doctor/causes.h"
#include "model/cluster_state.h"
#include "swarm/scheduler/left_data_advice.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/label_scope.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/task_template.h"
#include "swarm/spec/volume_changes.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// With more volumes than this, the notes would hide the problems.
static constexpr size_t kMaxVolumeNotes = 10;

static std::string format_lag(const ReplicaSummary& replica) {
  return format_go_duration(std::chrono::ceil<std::chrono::seconds>(replica.lag));
}

// Returns a problem without advice. `part` distinguishes the problems of one kind.
static Problem make_problem(const VolumeSummary& summary, OpenProblemKind kind, std::string message,
                            const std::string& part = "") {
  return {.kind = std::move(kind),
          .message = std::move(message),
          .fix = {},
          .commands = {},
          .node = summary.primary_hostname,
          .object = "volume/" + summary.volume.name + (part.empty() ? "" : "/" + part)};
}

// ---- Unavailable volumes

// Returns the end of a sentence that proposes a failover, with its price.
static std::string describe_failover(const Store& store, const VolumeSummary& summary) {
  const ReplicaSummary* replica = best_replica(summary);
  if (!replica || !summary.failover_loses_since)
    return "fail over to " + node_name(store, summary.failover_node_id) + ", which has the newest data.";
  return fmt::format("fail over to {}, which has the data as of {} ago.", replica->hostname,
                     format_lag(*replica));
}

// It suggests a failover only if a replica could take over.
static Problem describe_unavailable(const Store& store, const VolumeSummary& summary) {
  const ClusterVolume& volume = summary.volume;
  Problem problem = make_problem(summary, ProblemKind::kVolumeUnavailable,
                                 fmt::format("Volume {} is unavailable: {}.", volume.name, summary.message));
  problem.subject = ProblemSubject::volume(volume.name);
  problem.caused_by = causes_on_node(volume.primary);
  const bool is_stopped = summary.is_primary_down && store.node(volume.primary);
  if (!store.node(volume.primary)) problem.node.clear();
  if (is_stopped) problem.remedy = Remedy::kStartNode;

  const auto unlisted =
      std::ranges::find(summary.defects, VolumeDefect::Kind::kUnlistedCopy, &VolumeDefect::kind);
  if (!volume.has_data && unlisted != summary.defects.end()) {
    problem.node = node_name(store, unlisted->node_id);
    problem.fix = "Continue with the data on " + problem.node + ".";
    problem.commands = {"panal volume adopt --node " + shell_quote(problem.node) + " " +
                        shell_quote(volume.name)};
    problem.remedy = Remedy::kManual;
  } else if (!summary.failover_node_id.empty()) {
    problem.commands = {"panal volume failover " + shell_quote(volume.name)};
    problem.fix = is_stopped ? "Start that node. If it is switched off and will not return soon, "
                  : summary.failover_loses_since ? "Remove the cause, or "
                                                 : "To go on, ";
    problem.fix += describe_failover(store, summary);
    // The node that is not promoted saves its own writes as diverged data.
    if (!is_stopped && !summary.failover_loses_since) problem.remedy = Remedy::kRun;
  } else if (is_stopped) {
    const bool is_unknown =
        std::ranges::count(summary.replicas, ReplicaState::kUnknown, &ReplicaSummary::state) > 0;
    problem.fix = is_unknown ? "Start that node. The leader has not reported the state of the replicas."
                             : "Start that node. No running node can take over.";
  } else if (volume.operation && volume.wait_reason.empty() && summary.primary_report.error.empty()) {
    problem.fix = "Wait until that has finished.";
    problem.remedy = Remedy::kWait;
  } else {
    problem.fix = "Remove the cause, and check the result.";
    problem.commands = {"panal volume status " + shell_quote(volume.name)};
  }
  return problem;
}

// ---- Degraded volumes

// Returns the command that changes the number of replicas. It repeats the other options, which would be
// reset.
static std::string set_replicas_command(const ClusterVolume& volume, size_t replicas) {
  auto options = volume.driver_options;
  options["replicas"] = std::to_string(replicas);
  if (replicas == 0) options.erase("failover");
  std::string command = "panal volume create -d panal";
  for (const auto& [key, value] : options) command += " -o " + shell_quote(key + "=" + value);
  return command + " " + shell_quote(volume.name);
}

// Returns the command that lets the node keep replicas of these volumes, in addition to those that it
// accepts.
static std::string accept_replicas_command(const Store& store, const SharedVolumes& shared,
                                           const Node& node) {
  std::vector<std::string> names;
  if (const auto label = node.spec.labels.find(kVolumeReplicasLabel);
      label != node.spec.labels.end() && !label->second.empty())
    names.push_back(label->second);
  for (const std::string& id : shared.volume_ids)
    if (const ClusterVolume* volume = store.volume(id); volume && !accepts_replica(node, volume->name))
      names.push_back(volume->name);
  return fmt::format("panal node update --label-add {} {}",
                     shell_quote(fmt::format("{}={}", kVolumeReplicasLabel, join(names, ","))),
                     shell_quote(display_name(node)));
}

// Advises the least intrusive step that gives the volume another replica. The causes are the nodes that could
// keep one.
static void advise_on_missing_replica(const Store& store, const ClusterVolume& volume, Problem& problem) {
  const SharedVolumes shared = find_shared_volumes(store, volume);
  const Node *inactive = nullptr, *excluded = nullptr;
  for (const auto& [id, node] : store.nodes) {
    const VolumeRole role = role_of(volume, id);
    if (role == VolumeRole::kPrimary || role == VolumeRole::kReplica) continue;
    const auto can_run = [&](const std::string& service) {
      return satisfies_placement(store.service(service)->spec.task, node);
    };
    if (!accepts_replica(node, volume.name) && !std::ranges::all_of(shared.service_ids, can_run)) {
      if (is_schedulable(node)) excluded = &node;
      continue;
    }
    if (!is_schedulable(node)) inactive = &node;
    if (node.spec.availability == Availability::kActive) problem.caused_by.merge(causes_on_node(id));
  }
  if (inactive && inactive->spec.availability == Availability::kActive) {
    problem.node = display_name(*inactive);
    problem.fix = "Start " + problem.node + ".";
    problem.remedy = Remedy::kStartNode;
  } else if (inactive) {
    problem.fix = "Make " + display_name(*inactive) + " active again.";
    problem.commands = {"panal node update --availability active " + shell_quote(display_name(*inactive))};
  } else if (excluded) {
    problem.fix = fmt::format("If {} may store this data, let it keep a replica without running the service.",
                              display_name(*excluded));
    problem.commands = {accept_replicas_command(store, shared, *excluded)};
  } else {
    problem.fix =
        "Remove the cause, or add a node that can take snapshots and has free space. Otherwise, accept fewer "
        "replicas.";
    problem.commands = {set_replicas_command(volume, volume.replicas.size())};
  }
}

// A node keeps its kind of storage while it has any cluster volume, so removing the cause is not enough.
static void advise_on_missing_snapshots(const ClusterVolume& volume, Problem& problem) {
  problem.fix = fmt::format(
      "Move the volume to another node that can take snapshots, which restarts its task. It gets none on "
      "this node even after you remove the cause. To do without replicas instead, run `{}`.",
      set_replicas_command(volume, 0));
  problem.commands = {"panal volume move " + shell_quote(volume.name) + " NODE"};
  problem.caused_by.clear();
}

static void advise_on_replica(const ReplicaSummary& replica, Problem& problem) {
  problem.node = replica.hostname;
  if (replica.state == ReplicaState::kDown) {
    problem.fix = "Start that node. After an hour, the replica goes to another node if one qualifies.";
    problem.remedy = Remedy::kStartNode;
  } else if (replica.error.empty()) {
    problem.fix = "Wait for the transfer.";
    problem.remedy = Remedy::kWait;
  } else {
    problem.fix = "Remove the cause. The transfer is retried.";
  }
}

static void advise_on_split_group(const Store& store, const ClusterVolume& volume, const Node* node,
                                  Problem& problem) {
  const SharedVolumes shared = find_shared_volumes(store, volume);
  bool is_label_incomplete = false;
  for (const std::string& id : shared.volume_ids) {
    const ClusterVolume* other = store.volume(id);
    if (!other) continue;
    if (other->options.replicas == 0)
      problem.commands.push_back(set_replicas_command(*other, volume.options.replicas));
    is_label_incomplete |=
        node && accepts_replica(*node, volume.name) && !accepts_replica(*node, other->name);
  }
  if (is_label_incomplete) problem.commands.push_back(accept_replicas_command(store, shared, *node));
  problem.fix = problem.commands.empty() ? "Make sure that this node has room for all volumes of the service."
                                         : "Replicate all volumes of the service to that node.";
}

// A newer node may report a kind that this release does not know.
static OpenProblemKind kind_of_reported(const VolumeProblem& reported) {
  return OpenProblemKind::parse("volume-" + reported.kind, check_of(ProblemKind::kVolumeBackup));
}

static std::string advise_on_reported(const VolumeSummary& summary, const OpenProblemKind& kind) {
  const std::string& directory = summary.volume.options.backup_directory;
  std::string advice = "Remove the cause";
  if (kind == ProblemKind::kVolumeBackup)
    advice = "Make sure that " + directory + " exists on the volume's primary and has room";
  else if (kind == ProblemKind::kVolumeHook)
    advice = "Correct or remove the service's label panal.snapshot.pre or panal.snapshot.post";
  return advice + ", and check the result after the next attempt.";
}

static Problem describe_reported(const VolumeSummary& summary, const VolumeProblem& reported) {
  Problem problem =
      make_problem(summary, kind_of_reported(reported),
                   fmt::format("Volume {} reports a problem: {}.", summary.volume.name, reported.message));
  problem.since = reported.since;
  static constexpr ProblemKind kKindsThatNeedSpace[] = {
      ProblemKind::kVolumeBackup,   ProblemKind::kVolumeScheduledSnapshot,
      ProblemKind::kVolumeSnapshot, ProblemKind::kVolumeVerification,
      ProblemKind::kVolumeFull,     ProblemKind::kVolumeSize};
  if (std::ranges::any_of(kKindsThatNeedSpace, [&problem](ProblemKind kind) { return problem.kind == kind; }))
    problem.caused_by = {ProblemSubject::disk(summary.volume.primary)};
  // The command comes from a node that may be a worker, so a program must not run it unseen.
  problem.fix = reported.fix.empty() ? advise_on_reported(summary, problem.kind) : "Run this command.";
  problem.commands = {reported.fix.empty() ? "panal volume status " + shell_quote(summary.volume.name)
                                           : reported.fix};
  return problem;
}

static Problem describe_defect(const Store& store, const VolumeSummary& summary, const VolumeDefect& defect) {
  const ClusterVolume& volume = summary.volume;
  const bool has_current_replica =
      std::ranges::count(summary.replicas, ReplicaState::kCurrent, &ReplicaSummary::state) > 0;
  const std::string risk = has_current_replica
                               ? "has too few current replicas"
                               : "would lose more than one interval of writes if its node failed";
  const auto make = [&](ProblemKind kind, const std::string& effect, const std::string& part) {
    return make_problem(summary, kind, fmt::format("Volume {} {}: {}.", volume.name, effect, defect.cause),
                        part);
  };
  Problem problem;
  switch (defect.kind) {
    case VolumeDefect::Kind::kReported:
      return describe_reported(summary, defect.reported);
    case VolumeDefect::Kind::kUnlistedCopy:
      problem = make(ProblemKind::kVolumeUnlistedCopy, "may be outdated", defect.node_id);
      problem.node = node_name(store, defect.node_id);
      problem.fix = "If the swarm was restored from a backup, promote that copy.";
      problem.commands = {"panal volume failover " + shell_quote(volume.name) + " " +
                          shell_quote(problem.node)};
      break;
    case VolumeDefect::Kind::kTooFewReplicas:
      problem = make(ProblemKind::kVolumeTooFewReplicas, risk, "");
      if (defect.node_id.empty())
        advise_on_missing_replica(store, volume, problem);
      else
        advise_on_missing_snapshots(volume, problem);
      problem.caused_by.insert(ProblemSubject::disk(volume.primary));
      break;
    case VolumeDefect::Kind::kReplicaBehind:
      problem = make(ProblemKind::kVolumeReplicaBehind, risk, defect.node_id);
      problem.caused_by = causes_on_node(defect.node_id);
      problem.caused_by.insert(ProblemSubject::disk(volume.primary));
      advise_on_replica(*std::ranges::find(summary.replicas, defect.node_id, &ReplicaSummary::node_id),
                        problem);
      break;
    case VolumeDefect::Kind::kSplitGroup:
      problem = make(ProblemKind::kVolumeSplitGroup, "cannot fail over", "");
      problem.caused_by = {ProblemSubject::disk(defect.node_id)};
      advise_on_split_group(store, volume, store.node(defect.node_id), problem);
      break;
  }
  return problem;
}

static void check_state(const Store& store, const VolumeSummary& summary, DoctorReport& report) {
  const bool is_unavailable = summary.state == VolumeState::kUnavailable;
  if (is_unavailable) report.problems.push_back(describe_unavailable(store, summary));
  std::map<std::string, int> counts;  // of the kinds that the primary has reported
  for (const VolumeDefect& defect : summary.defects) {
    const bool is_stale = kind_of_reported(defect.reported) == ProblemKind::kVolumeStale;
    // These two are the cause of the problem above.
    if (is_unavailable && (is_stale || !summary.volume.has_data)) continue;
    Problem& problem = report.problems.emplace_back(describe_defect(store, summary, defect));
    if (defect.kind == VolumeDefect::Kind::kReported && ++counts[problem.kind.name()] > 1)
      problem.object += "/" + std::to_string(counts[problem.kind.name()]);
  }
  for (size_t i = 0; i < summary.hints.size(); ++i)
    report.hints.push_back(make_problem(summary, ProblemKind::kVolumeHint,
                                        fmt::format("Volume {}: {}.", summary.volume.name, summary.hints[i]),
                                        std::to_string(i + 1)));
}

// Reports each local volume in which a node keeps writes that the volume's new primary never received.
static void check_diverged(const VolumeSummary& summary, DoctorReport& report) {
  for (const auto& copy : summary.diverged) {
    Problem problem =
        make_problem(summary, ProblemKind::kVolumeDiverged,
                     fmt::format("The local volume {} has writes to volume {} that a failover left behind.",
                                 copy.volume, summary.volume.name),
                     copy.node_id + "/" + copy.volume);
    problem.fix = "Copy what you need from it, and then remove it on " + copy.hostname + ".";
    problem.commands = {"panal volume rm " + shell_quote(copy.volume)};
    problem.node = copy.hostname;
    problem.run_on = copy.hostname;
    problem.caused_by = {ProblemSubject::node(copy.node_id)};
    report.problems.push_back(std::move(problem));
  }
}

// A removed volume has no summary, but its diverged data is still the only copy of those writes.
static void check_removed_volumes(const Store& store, DoctorReport& report) {
  for (const auto& [id, volume] : store.volumes) {
    if (!volume.removal || volume.diverged.empty()) continue;
    VolumeSummary summary{.volume = volume};
    for (const DivergedVolume& copy : volume.diverged)
      summary.diverged.push_back({copy.node_id, node_name(store, copy.node_id), copy.name});
    check_diverged(summary, report);
  }
}

static std::string describe_volume(const VolumeSummary& summary) {
  if (summary.state == VolumeState::kUnused) return "Volume " + summary.volume.name + " has no data yet.";
  if (summary.primary_hostname.empty()) return "Volume " + summary.volume.name + " has no replica.";
  std::string text = "Volume " + summary.volume.name + " has its primary on " + summary.primary_hostname;
  if (summary.state == VolumeState::kUnknown) return text + ", but the leader has not reported its state.";
  for (const ReplicaSummary& replica : summary.replicas)
    text +=
        fmt::format(", and a replica on {} ({})", replica.hostname,
                    replica.synced_at ? "lag " + format_lag(replica) : std::string(name_of(replica.state)));
  return text + (summary.replicas.empty() ? ", and no replica." : ".");
}

// ---- Local volumes

// Returns null if the service was removed, or no longer mounts the `local` volume.
static const Service* find_returning_service(const Store& store, const LeftData& left) {
  for (const std::string& id : store.indexes.services_by_name(left.service))
    if (const Service* service = store.service(id);
        std::ranges::count(local_volume_names(store, make_sample_task(service->spec)), left.volume) > 0)
      return service;
  return nullptr;
}

static void advise_on_left_data(const Store& store, const LeftData& left, const std::vector<LeftData>& all,
                                Problem& problem) {
  const std::string node = node_name(store, left.node_id), current = node_name(store, left.current_node_id);
  const Service* service = find_returning_service(store, left);
  const Node& owner = *store.node(left.node_id);
  std::vector<std::string> returns;  // for every service that has left this copy
  for (const LeftData& other : all) {
    if (other.volume != left.volume || other.node_id != left.node_id ||
        other.has_own_copy != left.has_own_copy)
      continue;
    if (const Service* returning = find_returning_service(store, other))
      for (const std::string& command : commands_to_return(store, *returning, owner))
        if (std::ranges::count(returns, command) == 0) returns.push_back(command);
  }
  const std::string start = owner.state == NodeState::kDown ? "start " + node + " and " : "";
  const std::string dismiss = "panal volume dismiss " + shell_quote(left.volume) + " " +
                              shell_quote(node == current ? left.node_id : node);
  const std::string file_advice =
      service && !satisfies_placement(service->spec.task, owner)
          ? " If a stack file has the constraint that excludes " + node +
                ", remove it there too, or the next deployment leaves that data again."
          : "";
  const bool is_in_use = store.indexes.nodes_by_local_volume(left.volume).contains(left.node_id);
  const std::string removal = is_in_use ? "" : "remove the volume on " + node + ", or ";
  // A machine has a new node ID after a restore or another join, and may then use the very same volume.
  if (node == current) {
    problem.fix =
        "Both nodes have that name. If they are one machine that was restored or has joined again, the "
        "service has its data: keep the volume, and dismiss this problem.";
  } else if (service && left.has_own_copy) {
    problem.fix = fmt::format(
        "If the data on {0} is the right one, copy what you need from {1}, and then remove the volume there, "
        "or run `volume dismiss`. Only to use the data on {1} instead, {2}run the `update` commands.",
        current, node, start);
    problem.fix += file_advice;
    problem.commands = returns;
    problem.commands.insert(problem.commands.begin(), dismiss);
    return;
  } else if (service) {
    problem.fix = fmt::format(
        "To return to that data, {}run the `update` commands. What the service has written since "
        "stays on {}. Only if you do not need the data, {}run `volume dismiss` instead.",
        start, current, removal);
    problem.fix += file_advice;
    problem.commands = returns;
  } else {
    problem.fix =
        fmt::format("Copy what you need from it. If you do not need it, {}dismiss this problem.", removal);
  }
  problem.commands.push_back(dismiss);
}

static std::string describe_unused_copy(const Store& store, const LeftData& left) {
  const std::string node = node_name(store, left.node_id);
  const std::string use = fmt::format("Service {} uses volume {} on {}", left.service, left.volume,
                                      node_name(store, left.current_node_id));
  if (store.node(left.node_id)->state != NodeState::kReady)
    return fmt::format("{}, but {} is not available and may have other data under that name.", use, node);
  return fmt::format("{}, without the data left on {} under that name.", use, node);
}

// Reports the data that services have left on other nodes. Without such a record, as when the node was
// removed, only the first task that has started without the data has a warning.
static void check_local_volumes(const Store& store, DoctorReport& report) {
  const auto describe = [](const std::string& service, const std::string& warning) {
    return fmt::format("Service {} may have started without its earlier data ({}).", service, warning);
  };
  std::set<std::string> reported, objects;
  const std::vector<LeftData> all = find_left_data(store);
  for (const LeftData& left : all) {
    reported.insert(left.service);
    const std::string node = node_name(store, left.node_id);
    const std::string object = "volume/" + left.volume + "/" + left.node_id;
    if (!objects.insert(object).second) continue;
    const std::string message = left.has_own_copy
                                    ? describe_unused_copy(store, left)
                                    : describe(left.service, describe_left_data(node, left.volume));
    report.problems.push_back({.kind = ProblemKind::kVolumeDataLeft,
                               .message = message,
                               .fix = {},
                               .commands = {},
                               .node = node_name(store, left.current_node_id),
                               .object = object,
                               .caused_by = {ProblemSubject::node(left.node_id)}});
    advise_on_left_data(store, left, all, report.problems.back());
  }
  for (const auto& [id, task] : store.tasks) {
    const Node* node = store.node(task.node_id);
    if (task.volume_warning.empty() || !node) continue;
    // The warning of a job lasts until its next iteration.
    const Service* job = task.belongs_to_job ? store.service(task.service_id) : nullptr;
    const bool is_current =
        job ? task.spec_version == job->spec_version : should_run(task) && is_placed(task);
    if (!is_current || !reported.insert(task.service_name).second) continue;
    report.problems.push_back({.kind = ProblemKind::kVolumeDataLeft,
                               .message = describe(task.service_name, task.volume_warning),
                               .fix = "If the data is on another node, move the service back with a "
                                      "placement constraint, and then remove the constraint. Only if you do "
                                      "not need that data, restart the service to clear this problem.",
                               .commands = {"panal service update --force " + shell_quote(task.service_name)},
                               .node = node->description.hostname,
                               .object = "service/" + task.service_name});
  }
}

// The message omits the options, which a user with the role `read` must not see.
static void check_outdated_volumes(const Store& store, DoctorReport& report) {
  std::set<std::string> objects;
  for (const auto& [id, task] : store.tasks) {
    if (task.status.state != TaskState::kRunning || !should_run(task)) continue;
    for (const OutdatedTaskVolume& volume : task.status.outdated_volumes) {
      const std::string object = "volume/" + volume.name + "/" + task.node_id;
      if (!objects.insert(object).second) continue;
      const std::string node = node_name(store, task.node_id);
      report.problems.push_back(
          {.kind = ProblemKind::kVolumeOptions,
           .message =
               fmt::format("Volume {} on {} has other options than service {} specifies, because a volume "
                           "keeps the options that it was created with.",
                           volume.name, node, task.service_name),
           .fix = "To apply them, " + advise_on_outdated_volume(volume) + ".",
           .commands = {(volume.has_device ? "panal volume rm " : "panal volume inspect ") +
                        shell_quote(volume.name)},
           .node = node,
           .object = object,
           .run_on = node});
    }
  }
}

void check_volumes(const Store& store, const std::vector<VolumeSummary>& volumes, DoctorReport& report) {
  for (const VolumeSummary& summary : volumes) {
    check_state(store, summary, report);
    check_diverged(summary, report);
    if (volumes.size() <= kMaxVolumeNotes) report.notes.push_back(describe_volume(summary));
  }
  if (volumes.size() > kMaxVolumeNotes)
    report.notes.push_back(
        fmt::format("`panal volume status` lists the {} cluster volumes.", volumes.size()));
  check_removed_volumes(store, report);
  check_local_volumes(store, report);
  check_outdated_volumes(store, report);
}

}  // namespace panal
