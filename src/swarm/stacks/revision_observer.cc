#include "swarm/stacks/revision_observer.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "store/stack_revisions.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/stacks/judge.h"
#include "swarm/stacks/steps.h"
#include "swarm/verdict/release_evidence.h"
#include "swarm/verdict/slot_faults.h"

namespace panal::stacks {

namespace {

// A longer run is that of a server, even if it ends with code 0.
constexpr Duration kLongestOneTimeRun = 1h;

// Stopping a service or a job that has failed does not make its spec work.
bool is_stopped_failure(const StackHistory& history, const Service& service) {
  const bool is_stopped = is_job(service.spec.mode) ? service.last_run == WallTime{}
                                                    : service.spec.mode == ServiceMode::kReplicated &&
                                                          desired_replicas(service) == 0;
  bool has_failed = false;
  for (const RecordedSpec& recorded : history.specs) {
    if (!is_stopped || recorded.spec.name != service.spec.name ||
        !is_same_release(recorded.spec, service.spec))
      continue;
    if (recorded.has_worked) return false;
    has_failed |= recorded.has_failed;
  }
  return has_failed;
}

// What the tasks of the current spec show now.
struct TaskSummary {
  std::set<uint16_t> ports;
  bool have_ports_settled = true;  // No task is likely to open another one.
  Duration longest_run = {};
  bool has_running = false;
};

TaskSummary summarize_tasks(const Store& store, const LeaderFacts& facts, const Service& service,
                            WallTime now) {
  TaskSummary summary;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const bool is_running = should_run(task) && is_running_healthy(task);
    if (!is_current_task(service, task) || (!is_running && task.status.state != TaskState::kComplete))
      continue;
    summary.has_running |= is_running;
    summary.longest_run =
        std::max<Duration>(summary.longest_run, (is_running ? now : task.status.time) - task.started_at);
    const PortFacts* listeners = is_running ? facts.reported.of_task(task) : nullptr;
    summary.have_ports_settled &= listeners && listeners->uptime == Uptime::kLong;
    if (listeners) summary.ports.insert(listeners->reachable.begin(), listeners->reachable.end());
  }
  return summary;
}

// Some servers keep opening random ports, so only a change of the published ones is worth a write.
std::vector<uint16_t> merge_ports(const ServiceSpec& spec, const std::vector<uint16_t>& known,
                                  TaskSummary tasks) {
  if (!tasks.have_ports_settled || tasks.ports.empty()) tasks.ports.insert(known.begin(), known.end());
  const bool differs = std::ranges::any_of(spec.ports, [&](const PortConfig& port) {
    const auto target = static_cast<uint16_t>(port.target);
    return tasks.ports.contains(target) != std::ranges::binary_search(known, target);
  });
  return differs || known.empty() ? std::vector(tasks.ports.begin(), tasks.ports.end()) : known;
}

class StackObserver {
 public:
  StackObserver(const Store& store, const LeaderFacts& facts, const StackHistory& history, WallTime now)
      : store_(store),
        facts_(facts),
        history_(history),
        now_(now),
        must_complete_(find_awaited_completions(history)) {}

  std::optional<StackObservation> observe() && {
    const StackDeployment* active = history_.active_deployment();
    const bool has_written_all = active && !active->is_atomic() &&
                                 active->state == DeploymentState::kWatching &&
                                 active->pending_steps().empty();
    const bool is_whole = !active || history_.latest() == active->base_revision || has_written_all;
    seen_ = {.stack = history_.meta.id, .is_all_working = is_whole && !history_.revisions.back().has_worked};
    for (const RecordedSpec& recorded : history_.specs) {
      if (recorded.last_revision != 0) continue;
      const Service* service = find_stack_service(store_, history_.meta.id, recorded.spec.name);
      if (!service) return std::nullopt;
      observe(recorded, *service);
    }
    const bool has_news = !seen_.working.empty() || !seen_.failed.empty() || !seen_.evidence.empty();
    return has_news || seen_.is_all_working ? std::optional(std::move(seen_)) : std::nullopt;
  }

 private:
  // Whether a failure of the service is put down to its spec.
  bool is_on_trial(const RecordedSpec& recorded) const {
    const StackDeployment* active = history_.active_deployment();
    if (active && active->applied_steps > 0 && recorded.first_revision <= active->base_revision) return false;
    if (!recorded.has_worked) return true;
    const Revision& latest = history_.revisions.back();
    return recorded.first_revision == latest.number && latest.cause != RevisionCause::kRollback &&
           !is_job(recorded.spec.mode) && !has_elapsed(now_, latest.time, kRevisionProbation);
  }

  void observe(const RecordedSpec& recorded, const Service& service) {
    const std::string& name = recorded.spec.name;
    if (!recorded.has_worked && is_stopped_failure(history_, service)) {
      if (!recorded.has_failed) seen_.failed.push_back(name);
      return;
    }
    const Revision* origin = history_.find(recorded.first_revision);
    const Goal goal = choose_goal(store_, service, must_complete_);
    const Judgment judgment = judge(store_, service, read_reports(store_, facts_, service, now_), goal,
                                    origin ? origin->time : WallTime(), now_);
    seen_.is_all_working &= judgment.is_verified();
    if (judgment.is_verified() && (!recorded.has_worked || recorded.has_failed))
      seen_.working.push_back(name);
    if (judgment.has_failed() && !recorded.has_failed && is_on_trial(recorded)) seen_.failed.push_back(name);
    if (is_job(service.spec.mode) || is_run_withheld(service) || judgment.has_failed()) return;
    const std::optional<ReleaseEvidence> evidence = collect_evidence(recorded, service, goal, judgment);
    if (evidence && evidence != recorded.evidence) seen_.evidence[name] = *evidence;
  }

  bool is_awaited_by_client() const {
    return std::ranges::any_of(history_.deployments, [](const StackDeployment& deployment) {
      return deployment.is_open() && deployment.is_awaited();
    });
  }

  // The first row that applies decides.
  std::optional<ReleaseEvidence> collect_evidence(const RecordedSpec& recorded, const Service& service,
                                                  Goal goal, const Judgment& judgment) const {
    const TaskSummary tasks = summarize_tasks(store_, facts_, service, now_);
    const std::vector<uint16_t> known =
        recorded.evidence ? recorded.evidence->ports : std::vector<uint16_t>();
    const bool is_declared = must_complete_.contains(service.spec.name);
    const bool has_run_long = tasks.longest_run > kLongestOneTimeRun && !is_declared;
    if (judgment.has_finished) {
      const bool is_server = has_run_long || (has_checked_ports(store_, service) && !is_declared);
      return is_server ? std::nullopt : std::optional(ReleaseEvidence{true, {}, service.spec_version});
    }
    if (!tasks.has_running) return std::nullopt;
    if (judgment.is_verified() || (goal == Goal::kFinish && has_run_long && !is_awaited_by_client()))
      return ReleaseEvidence{false, merge_ports(service.spec, known, tasks), service.spec_version};

    // A release that serves in only some of its slots, or not for long yet, binds its successor as well.
    const Duration monitor = clamped_duration(effective_update_config(service).monitor);
    if (recorded.evidence || goal == Goal::kFinish || (tasks.ports.empty() && tasks.longest_run < monitor))
      return std::nullopt;
    if (judgment.awaiting == Awaiting::kEvidence) return std::nullopt;
    std::set<uint16_t> ports = find_required_ports(store_, service);
    ports.insert(tasks.ports.begin(), tasks.ports.end());
    return ReleaseEvidence{false, {ports.begin(), ports.end()}};
  }

  const Store& store_;
  const LeaderFacts& facts_;
  const StackHistory& history_;
  const WallTime now_;
  const std::set<std::string> must_complete_;
  StackObservation seen_;
};

}  // namespace

std::optional<StackObservation> observe_stack(const Store& store, const LeaderFacts& facts,
                                              const StackHistory& history, WallTime now) {
  if (history.revisions.empty() || !history.has_services()) return std::nullopt;
  return StackObserver(store, facts, history, now).observe();
}

}  // namespace panal::stacks
