#include "swarm/stacks/home_progress.h"

#include <algorithm>

#include "swarm/verdict/container_verdict.h"

namespace panal::stacks {

namespace {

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

HomeVerdict to_verdict(const Judgment& judgment) {
  using enum HomeState;
  if (judgment.has_finished) return {kFinished, "finished"};
  if (!judgment.is_open()) return {judgment.has_failed() ? kFailed : kServing, judgment.status};
  if (!judgment.is_progressing()) return {kWaiting, judgment.status};
  const Awaiting awaiting = judgment.awaiting;
  return {awaiting == Awaiting::kMonitor ? kMonitor
          : awaiting == Awaiting::kJob   ? kJob
                                         : kStarting,
          judgment.status};
}

class HomeObserver {
 public:
  HomeObserver(const StackHistory& history, const StackDeployment& deployment, const HomeResponse& response,
               WallTime now)
      : deployment_(deployment),
        response_(response),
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
        if (const HomeService* service = current_->release.find(name))
          verdicts[name] = observe_service(*service, run);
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
    return std::ranges::any_of(response_.containers, [&](const HomeContainer& other) {
      const bool is_new = Duration(other.uptime) < now_ - deployment_.started;
      const bool is_ready = other.has_health_check && other.facts.status == ContainerStatus::kRunning;
      const bool is_starting =
          other.facts.status == ContainerStatus::kRestarting || (other.is_up && !is_ready);
      return other.facts.service != waiting.name && is_new && is_starting;
    });
  }

  void read_ports(const ContainerFacts& facts, Evidence& seen) const {
    const std::vector<uint16_t>& served = prior_of(facts.service).ports;
    const std::optional<PortFault> fault = find_port_fault(facts, {served.begin(), served.end()});
    if (!fault || seen.ports.is_failing()) return;
    if (fault->is_suspect || !facts.routed_ports.empty())
      seen.ports = {.fault = fault, .routes = {facts.service}};
  }

  Evidence::Stage read_container(const HomeService& service, const HomeContainer& container,
                                 Evidence& seen) const {
    using enum ContainerStatus;
    using Stage = Evidence::Stage;
    const ContainerFacts& facts = container.facts;
    const auto note = [](std::optional<Evidence::Finding>& finding, std::string text,
                         Awaiting awaiting = Awaiting::kProgress) {
      if (!finding || awaiting < finding->awaiting) finding = {.text = std::move(text), .awaiting = awaiting};
      return Stage::kNone;
    };
    const std::string exit = describe_container_exit(facts);
    if (facts.status == kExited)
      return facts.exit_code == 0 ? Stage::kFinished : note(seen.fault, "its container has " + exit);
    if (facts.status == kNotStarted)
      return note(seen.fault, "its container cannot start: " + facts.start_error);
    if (facts.status == kStopped)
      return container.is_up ? note(seen.wait, "stopping") : note(seen.fault, "its container is not running");
    if (facts.status == kPaused) return note(seen.fault, "its container is paused");
    if (facts.status == kUnhealthy) return note(seen.fault, "its health check fails");
    if (facts.network_loss != NetworkLoss::kNone)
      return note(seen.fault, judge_container_facts(facts).message);
    if (!container.is_up && container.restarts >= kMaxEarlyExits && !may_wait_for_another(service))
      return note(seen.crash_loop, "its container keeps restarting; its last run " + exit);
    const bool is_young = container.uptime < service.monitor,
               is_recovering = is_young && container.restarts > 0;
    if (!container.is_up || is_recovering || facts.status == kRestarting)
      return note(seen.wait, "its container restarts", Awaiting::kRecovery);

    seen.is_running = true;
    if (facts.status != kRunning) return note(seen.wait, "waiting for its health check");
    if (!service.must_complete) read_ports(facts, seen);
    return is_young ? Stage::kStarted : Stage::kServing;
  }

  HomeVerdict judge_containers(const HomeService& service, const ObservedContainers& containers) const {
    Evidence seen{service.name, "container", "running", containers.size()};
    if (containers.size() < service.replicas) seen.fault = {"its container is missing"};
    for (const HomeContainer* container : containers)
      seen.stages.insert(read_container(service, *container, seen));
    const bool is_server = prior_of(service.name).condition == PriorCondition::kRunning &&
                           !is_one_time_at_home(*current_, service);
    return to_verdict(judge(seen, service.must_complete ? Goal::kFinish
                                  : is_server           ? Goal::kServe
                                                        : Goal::kServeOrFinish));
  }

  HomeVerdict observe_service(const HomeService& service, const HomeRun& run) {
    using enum HomeState;
    const auto found = containers_.find(service.name);
    const ObservedContainers containers = found == containers_.end() ? ObservedContainers() : found->second;
    HomeVerdict verdict = judge_containers(service, containers);
    // Until the run ends, the containers may still be those of another release.
    if (!run.has_ended())
      return verdict.state == kJob || verdict.state == kStarting ? verdict
                                                                 : HomeVerdict{kWaiting, "starting"};
    const bool is_restored = run.action == HomeAction::kRestore;
    if (is_restored && is_one_time_at_home(*current_, service)) {
      verdict = {kFinished, "not run again"};
    } else if (service.replicas == 0) {
      verdict = {kServing, "not running"};
    } else if (is_restored && stays_down(deployment_, service.name) &&
               std::ranges::all_of(containers, std::bind_front(&HomeObserver::is_at_rest, this, service))) {
      verdict = {kServing, "not running, as before"};
      left_down_.push_back(service.name);
    }
    for (const HomeContainer* container : containers) verdict.containers.push_back(container->facts.id);
    return verdict;
  }

  const StackDeployment& deployment_;
  const HomeResponse& response_;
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
    verdict.status = "the server " + history.home->hostname + " does not respond";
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

Judgment to_judgment(const StackHistory& history, const std::string& service, const HomeVerdict& verdict,
                     Goal goal) {
  using enum HomeState;
  const HomeState state = verdict.state;
  if (state == kFinished || state == kServing || (state == kMonitor && goal == Goal::kStart))
    return {.verdict = Judgment::Verdict::kVerified,
            .status = verdict.status,
            .has_finished = state == kFinished};
  return {.verdict = state == kFailed ? Judgment::Verdict::kFailed : Judgment::Verdict::kOpen,
          .status = verdict.status,
          .failure = {"service " + service + ": " + verdict.status, scope_home_service(history, service)},
          .awaiting = state == kJob       ? Awaiting::kJob
                      : state == kWaiting ? Awaiting::kRecovery
                                          : Awaiting::kProgress};
}

}  // namespace panal::stacks
