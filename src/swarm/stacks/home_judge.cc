#include "swarm/stacks/home_judge.h"

#include <fmt/core.h>

#include <algorithm>

#include "swarm/verdict/container_verdict.h"

namespace panal::stacks {

namespace {

constexpr uint64_t kMaxEarlyRestarts = 3;

using ObservedContainers = std::vector<const HomeContainer*>;
using PriorCondition = PriorService::Condition;

PriorService describe_prior_service(const ObservedContainers& containers) {
  PriorService prior;
  std::set<uint16_t> ports;
  for (const HomeContainer* container : containers) {
    const ContainerFacts& facts = container->facts;
    const bool is_down = judge_container_facts(facts).state == WorkloadState::kFailing ||
                         facts.status == ContainerStatus::kRestarting;
    prior.condition =
        std::max(prior.condition, is_down                                    ? PriorCondition::kDown
                                  : facts.status == ContainerStatus::kExited ? PriorCondition::kFinished
                                  : container->is_up                         ? PriorCondition::kRunning
                                                                             : PriorCondition::kStopped);
    if (facts.listeners) ports.insert(facts.listeners->reachable.begin(), facts.listeners->reachable.end());
  }
  prior.ports.assign(ports.begin(), ports.end());
  return prior;
}

class HomeObserver {
 public:
  HomeObserver(const StackHistory& history, const StackDeployment& deployment, const HomeResponse& response,
               WallTime now)
      : deployment_(deployment),
        current_(history.current_home()),
        newer_(find_newer_home(history, deployment)),
        progress_(deployment.home),
        now_(now) {
    for (const HomeContainer& container : response.containers)
      containers_[container.facts.service].push_back(&container);
    if (progress_.open_run() && response.result) {
      progress_.runs.back().ended = now;
      progress_.runs.back().error = response.result->error;
    }
  }

  HomeObservation observe() && {
    if (!progress_.prior) {
      progress_.prior.emplace();
      for (const auto& [name, containers] : containers_)
        (*progress_.prior)[name] = describe_prior_service(containers);
    }
    // The result is decided before these two, so they must not change it.
    if (!current_ || progress_.find_run(HomeAction::kPrune) || progress_.find_run(HomeAction::kReturn))
      return {std::move(progress_)};

    std::map<std::string, HomeVerdict> verdicts;
    for (const HomeRun& run : progress_.runs)
      for (const std::string& name : run.services)
        if (const HomeService* service = current_->release.find(name)) verdicts[name] = judge(*service, run);
    progress_.verdicts = std::move(verdicts);
    return {std::move(progress_), std::move(left_down_)};
  }

 private:
  const PriorService& prior_of(const std::string& service) const {
    return find_prior_service(progress_, service);
  }

  // The failed deployment may have run a container that the undo keeps. One that the undo has created has
  // ended only if a home before 0.23.0 has started it.
  bool is_at_rest(const HomeService& service, const HomeContainer* container) const {
    const ContainerStatus status = container->facts.status;
    const HomeService* newer = newer_ ? newer_->release.find(service.name) : nullptr;
    const bool is_kept = !newer || newer->fingerprint == service.fingerprint;
    const bool has_ended = status == ContainerStatus::kExited || status == ContainerStatus::kNotStarted;
    return !container->is_up && (has_ended ? is_kept : status == ContainerStatus::kStopped);
  }

  bool may_wait_for_another(const HomeService& waiting) const {
    const WallTime last_start = progress_.open_run() ? now_ : progress_.runs.back().ended;
    if (has_elapsed(now_, last_start, kHomeRestartGrace)) return false;
    if (!deployment_.current_plan().steps.empty() || find_next_home_step(deployment_)) return true;
    for (const auto& [name, containers] : containers_)
      for (const HomeContainer* other : containers) {
        const bool is_new = Duration(other->uptime) < now_ - deployment_.started;
        const bool is_ready = other->has_health_check && other->facts.status == ContainerStatus::kRunning;
        if (name != waiting.name && is_new && !is_ready &&
            (other->is_up || other->facts.status == ContainerStatus::kRestarting))
          return true;
      }
    return false;
  }

  std::optional<HomeVerdict> judge_ports(const HomeService& service, const ContainerFacts& facts) const {
    if (!facts.listeners) return std::nullopt;
    const std::vector<uint16_t>& served = prior_of(service.name).ports;
    const PortUse use{.published = {facts.published_ports.begin(), facts.published_ports.end()},
                      .routed = {facts.routed_ports.begin(), facts.routed_ports.end()},
                      .served = {served.begin(), served.end()},
                      .publishes_other_protocols = facts.publishes_other_protocols};
    const std::optional<PortFault> fault = find_port_fault(use, *facts.listeners);
    if (!fault || (!fault->is_suspect && use.routed.empty())) return std::nullopt;
    return HomeVerdict{fault->is_overdue ? HomeState::kFailed : HomeState::kWaiting,
                       describe_port_fault(*fault, "container")};
  }

  // The first row that applies decides.
  HomeVerdict judge_container(const HomeService& service, const HomeContainer& container) const {
    using enum HomeState;
    const ContainerFacts& facts = container.facts;
    const std::string exit = fmt::format("exited with code {}{}", facts.exit_code,
                                         facts.is_out_of_memory ? " (out of memory)" : "");
    const bool must_keep_running = prior_of(service.name).condition == PriorCondition::kRunning &&
                                   !is_one_time_at_home(*current_, service);
    switch (facts.status) {
      case ContainerStatus::kNotStarted:
        return {kFailed, "its container cannot start: " + facts.start_error};
      case ContainerStatus::kExited:
        if (facts.exit_code != 0) return {kFailed, "its container has " + exit};
        if (!must_keep_running) return {kFinished, "finished"};
        return {kFailed, "its container has exited with code 0, whereas the previous one kept running"};
      case ContainerStatus::kStopped:
        return container.is_up ? HomeVerdict{kStarting, "stopping"}
                               : HomeVerdict{kFailed, "its container is not running"};
      case ContainerStatus::kPaused:
        return {kFailed, "its container is paused"};
      case ContainerStatus::kUnhealthy:
        return {kFailed, "its health check fails"};
      default:
        break;
    }
    if (facts.network_loss != NetworkLoss::kNone) return {kFailed, judge_container_facts(facts).message};
    if (!container.is_up && container.restarts >= kMaxEarlyRestarts && !may_wait_for_another(service))
      return {kFailed, "its container keeps restarting; its last run " + exit};
    const bool is_recovering = container.restarts > 0 && container.uptime < service.monitor;
    if (!container.is_up || is_recovering || facts.status == ContainerStatus::kRestarting)
      return {kWaiting, "its container restarts"};
    if (service.must_complete) return {kJob, "job running"};
    if (facts.status != ContainerStatus::kRunning) return {kStarting, "waiting for its health check"};
    if (std::optional<HomeVerdict> closed = judge_ports(service, facts)) return *closed;
    if (container.uptime < service.monitor) return {kMonitor, "verifying that the containers are stable"};
    return {kServing, "converged"};
  }

  HomeVerdict judge(const HomeService& service, const HomeRun& run) {
    using enum HomeState;
    const auto found = containers_.find(service.name);
    const ObservedContainers containers = found == containers_.end() ? ObservedContainers() : found->second;
    HomeVerdict worst = containers.size() < service.replicas
                            ? HomeVerdict{kFailed, "its container is missing"}
                        : containers.empty() ? HomeVerdict{kServing, "no containers"}
                                             : HomeVerdict{kFinished, "finished"};
    const auto rank = [](HomeState state) {
      constexpr HomeState kWorstFirst[] = {kFailed, kJob, kStarting, kWaiting, kMonitor, kServing, kFinished};
      return std::ranges::find(kWorstFirst, state) - std::begin(kWorstFirst);
    };
    for (const HomeContainer* container : containers)
      if (HomeVerdict verdict = judge_container(service, *container); rank(verdict.state) < rank(worst.state))
        worst = std::move(verdict);

    // Until the run ends, the containers may still be those of another release.
    if (!run.has_ended())
      return worst.state == kJob || worst.state == kStarting ? worst : HomeVerdict{kWaiting, "starting"};
    const bool is_restored = run.action == HomeAction::kRestore;
    if (is_restored && is_one_time_at_home(*current_, service)) {
      worst = {kFinished, "not run again"};
    } else if (service.replicas == 0) {
      worst = {kServing, "not running"};
    } else if (is_restored && stays_down(deployment_, service.name) &&
               std::ranges::all_of(containers, std::bind_front(&HomeObserver::is_at_rest, this, service))) {
      worst = {kServing, "not running, as before"};
      left_down_.push_back(service.name);
    }
    for (const HomeContainer* container : containers) worst.containers.push_back(container->facts.id);
    return worst;
  }

  const StackDeployment& deployment_;
  const RecordedHome *const current_, *const newer_;
  HomeProgress progress_;
  const WallTime now_;
  std::map<std::string, ObservedContainers> containers_;  // by service
  std::vector<std::string> left_down_;
};

}  // namespace

HomeObservation observe_home(const StackHistory& history, const StackDeployment& deployment,
                             const HomeResponse& response, WallTime now) {
  return HomeObserver(history, deployment, response, now).observe();
}

HomeProgress observe_silent_home(const StackHistory& history, const StackDeployment& deployment,
                                 HomeSilence silence) {
  HomeProgress progress = deployment.home;
  for (auto& [name, verdict] : progress.verdicts) {
    const bool may_still_run = verdict.state == HomeState::kJob && silence == HomeSilence::kTransient;
    if (verdict.state == HomeState::kFailed || may_still_run) continue;
    verdict.state = HomeState::kWaiting;
    verdict.status = "node " + history.home->hostname + " does not respond";
  }
  return progress;
}

HomeProgress give_up_on_home(const StackDeployment& deployment, const std::string& reason, WallTime now) {
  HomeProgress progress = deployment.home;
  HomeRun& run = progress.runs.back();
  run.ended = now;
  run.error = reason;
  if (run.action == HomeAction::kDeploy || run.action == HomeAction::kRestore)
    for (const std::string& service : run.services) progress.verdicts[service] = {HomeState::kFailed, reason};
  return progress;
}

Judgment to_judgment(const std::string& scoped_name, const HomeVerdict& verdict, Goal goal) {
  using enum HomeState;
  const HomeState state = verdict.state;
  if (state == kFinished || state == kServing || (state == kMonitor && goal == Goal::kStart))
    return {.verdict = Judgment::Verdict::kVerified,
            .status = verdict.status,
            .has_finished = state == kFinished};
  return {.verdict = state == kFailed ? Judgment::Verdict::kFailed : Judgment::Verdict::kOpen,
          .status = state == kFailed ? "failed" : verdict.status,
          .failure = {"service " + scoped_name + ": " + verdict.status, scoped_name},
          .awaiting = state == kJob       ? Awaiting::kJob
                      : state == kWaiting ? Awaiting::kRecovery
                                          : Awaiting::kProgress};
}

}  // namespace panal::stacks
