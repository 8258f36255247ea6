#include "swarm/stacks/home_progress.h"

#include <fmt/core.h>

#include <algorithm>

#include "swarm/stacks/first_start.h"
#include "swarm/verdict/container_verdict.h"

namespace panal::stacks {

namespace {

constexpr const char* kMayBeMigrating = "; waiting, because it may be migrating its data";

// The node may need this long to report the listeners of a new run.
constexpr Duration kFirstLookTimeout = 5s;

using Containers = std::vector<HomeContainer>;
using PriorCondition = PriorService::Condition;

void add_prior_container(const HomeContainer& container, PriorService& prior) {
  using enum PriorCondition;
  const ContainerFacts& facts = container.facts;
  const bool is_down = judge_container_facts(facts).state == WorkloadState::kFailing ||
                       facts.status == ContainerStatus::kRestarting;
  const PriorCondition sound = facts.status == ContainerStatus::kExited ? kFinished
                               : container.is_up                        ? kRunning
                                                                        : kStopped;
  prior.condition = std::max(prior.condition, is_down ? kDown : sound);
  if (!facts.listeners) return;
  std::set<uint16_t> ports(prior.ports.begin(), prior.ports.end());
  ports.insert(facts.listeners->reachable.begin(), facts.listeners->reachable.end());
  prior.ports.assign(ports.begin(), ports.end());
}

HomeState to_state(const Judgment& judgment) {
  using enum HomeState;
  if (!judgment.is_open())
    return judgment.has_failed() ? kFailed : judgment.has_finished ? kFinished : kServing;
  if (!judgment.is_progressing()) return kWaiting;
  return judgment.awaiting == Awaiting::kMonitor ? kMonitor
         : judgment.awaiting == Awaiting::kJob   ? kJob
                                                 : kStarting;
}

Evidence::Stage note(std::optional<Evidence::Finding>& finding, std::string text,
                     Awaiting awaiting = Awaiting::kProgress) {
  if (!finding || awaiting < finding->awaiting) finding = {.text = std::move(text), .awaiting = awaiting};
  return Evidence::Stage::kNone;
}

class HomeObserver {
 public:
  HomeObserver(const StackHistory& history, const StackDeployment& deployment, const HomeResponse& response,
               WallTime now)
      : history_(history),
        deployment_(deployment),
        response_(response),
        current_(history.current_home()),
        newer_(find_newer_home(history, deployment)),
        progress_(deployment.home),
        now_(now) {
    for (const HomeContainer& container : response.containers)
      containers_[container.facts.service].push_back(container);
    if (progress_.open_run() && response.result) {
      progress_.runs.back().ended = now;
      progress_.runs.back().error = response.result->error;
      progress_.runs.back().data = response.result->data;
    }
  }

  HomeObservation observe() && {
    if (!progress_.prior) {
      progress_.prior.emplace();
      for (const HomeContainer& container : response_.containers)
        add_prior_container(container, (*progress_.prior)[container.facts.service]);
    }
    // The result is decided before these two, so they must not change it.
    if (!current_ || progress_.find_run(HomeAction::kPrune) || progress_.find_run(HomeAction::kReturn))
      return {std::move(progress_)};

    progress_.verdicts.clear();
    for (const HomeRun& run : progress_.runs)
      for (const std::string& name : run.services)
        if (const HomeService* service = current_->release.find(name))
          progress_.verdicts[name] = observe_service(*service, run);
    return {std::move(progress_), std::move(left_down_)};
  }

 private:
  // The failed deployment may have run a container that the undo keeps. One that the undo has created has
  // ended only if a home before 0.23.0 has started it.
  bool is_at_rest(const HomeService& service, const HomeContainer& container) const {
    const ContainerStatus status = container.facts.status;
    const HomeService* newer = newer_ ? newer_->release.find(service.name) : nullptr;
    const bool is_kept = !newer || newer->fingerprint == service.fingerprint;
    const bool has_ended = status == ContainerStatus::kExited || status == ContainerStatus::kNotStarted;
    return !container.is_up && (has_ended ? is_kept : status == ContainerStatus::kStopped);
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

  std::optional<FirstStart> find_first_start(const HomeContainer& container) const {
    if (!gets_new_image(history_, deployment_, container.facts.service)) return std::nullopt;
    return FirstStart(history_, deployment_, response_, container, now_);
  }

  // A predecessor that was down cannot show that the service is a server, but a published port does.
  bool must_listen(const ContainerFacts& facts) const {
    const PriorService& prior = find_prior_service(progress_, facts.service);
    const bool publishes = !facts.published_ports.empty() && !facts.publishes_other_protocols;
    return !prior.ports.empty() || (prior.condition == PriorCondition::kDown && publishes);
  }

  // Without a health check, only a listener shows that a server's new image has finished its migration.
  Evidence::Stage await_listener(const HomeContainer& container, Evidence::Stage stage,
                                 Evidence& seen) const {
    const std::optional<FirstStart> first_start = find_first_start(container);
    const bool is_closed = container.facts.listeners->reachable.empty() && !container.has_health_check;
    if (!first_start || !is_closed || !must_listen(container.facts)) return stage;
    const std::string cause = "its container listens on no port";
    return first_start->is_in_time() && !first_start->hangs()
               ? note(seen.wait, cause + kMayBeMigrating)
               : note(seen.fault, cause + ": if that is intended, give it a health check");
  }

  // Only a port that the service requires can fail it.
  Evidence::Stage read_ports(const HomeContainer& container, Evidence::Stage stage, Evidence& seen) const {
    const ContainerFacts& facts = container.facts;
    const auto to_set = [](const auto& ports) { return std::set(ports.begin(), ports.end()); };
    const PortUse use{to_set(facts.published_ports), to_set(facts.routed_ports),
                      to_set(find_prior_service(progress_, facts.service).ports),
                      facts.publishes_other_protocols};
    const std::optional<PortFault> fault = find_port_fault(use, *facts.listeners);
    if (!fault || (!fault->is_suspect && use.routed.empty())) return await_listener(container, stage, seen);

    const std::optional<FirstStart> first_start = find_first_start(container);
    const std::string cause = describe_port_fault(*fault, seen.noun);
    if (first_start && first_start->may_be_migrating()) return note(seen.wait, cause + kMayBeMigrating);
    const bool was_served = std::ranges::find_first_of(fault->closed, use.served) != fault->closed.end();
    if (first_start && was_served && first_start->hangs())
      return note(seen.fault,
                  fmt::format("{}, and it has written nothing for {} seconds", cause, kWriteSilence.count()));
    if (!seen.ports.is_failing()) seen.ports = {.fault = fault, .routes = {facts.service}};
    return stage;
  }

  Evidence::Stage read_container(const HomeService& service, const HomeContainer& container,
                                 Evidence& seen) const {
    using enum ContainerStatus;
    using Stage = Evidence::Stage;
    const ContainerFacts& facts = container.facts;
    const std::string exit = "exited with code " + std::to_string(facts.exit_code) +
                             (facts.is_out_of_memory ? " (out of memory)" : "");
    if (facts.status == kExited)
      return facts.exit_code == 0 ? Stage::kFinished : note(seen.fault, "its container has " + exit);
    if (facts.status == kNotStarted)
      return note(seen.fault, "its container cannot start: " + facts.start_error);
    if (facts.status == kStopped)
      return container.is_up ? note(seen.wait, "stopping") : note(seen.fault, "its container is not running");
    // An open run may have paused it for a checkpoint.
    if (facts.status == kPaused)
      return note(progress_.open_run() ? seen.wait : seen.fault, "its container is paused",
                  Awaiting::kRecovery);
    if (facts.status == kUnhealthy) {
      const std::optional<FirstStart> first_start = find_first_start(container);
      const std::string cause = "its health check fails";
      return first_start && first_start->may_be_migrating(Duration(container.probe_age))
                 ? note(seen.wait, cause + kMayBeMigrating)
                 : note(seen.fault, cause);
    }
    if (facts.network_loss != NetworkLoss::kNone)
      return note(seen.fault, judge_container_facts(facts).message);
    if (!container.is_up && container.restarts >= kMaxEarlyExits && !may_wait_for_another(service))
      return note(seen.crash_loop, "its container keeps restarting; its last run " + exit);
    const bool is_young = container.uptime < service.monitor;
    const bool is_recovering = is_young && container.restarts > 0;
    if (!container.is_up || is_recovering || facts.status == kRestarting)
      return note(seen.wait, "its container restarts", Awaiting::kRecovery);

    seen.is_running = true;
    if (facts.status != kRunning) return note(seen.wait, "waiting for its health check");
    const Stage stage = is_young ? Stage::kStarted : Stage::kServing;
    const bool awaits_look = !facts.listeners && Duration(container.uptime) < kFirstLookTimeout;
    if (must_listen(facts) && awaits_look && find_first_start(container))
      return note(seen.wait, "checking its ports");
    return facts.listeners && !service.must_complete ? read_ports(container, stage, seen) : stage;
  }

  bool stays_first_start(const std::string& service, const HomeRun& run, const Judgment& judgment) {
    if (!is_first_start(history_, deployment_, service)) return false;
    const auto has_begun = [this](const HomeContainer& container) {
      return find_first_start(container)->has_begun();
    };
    const auto is_earlier = [&](const HomeContainer& container) {
      return container.is_up && !has_begun(container);
    };
    const Containers& containers = containers_[service];
    if (run.has_ended()) return judgment.is_open() && std::ranges::none_of(containers, is_earlier);
    // The run may have yet to start some of them.
    const bool have_all_begun = containers.size() >= current_->release.find(service)->replicas &&
                                std::ranges::all_of(containers, has_begun);
    return judgment.is_open() || !have_all_begun;
  }

  HomeVerdict observe_service(const HomeService& service, const HomeRun& run) {
    using enum HomeState;
    const Containers& containers = containers_[service.name];
    Evidence seen{service.name, "container", "running", containers.size()};
    seen.quit = {"its container has exited with code 0, whereas the previous one kept running"};
    if (containers.size() < service.replicas) seen.fault = {"its container is missing"};
    for (const HomeContainer& container : containers)
      seen.stages.insert(read_container(service, container, seen));
    const bool is_one_time = is_one_time_at_home(*current_, service);
    const bool has_run = find_prior_service(progress_, service.name).condition == PriorCondition::kRunning;
    const Goal goal = has_run && !is_one_time ? Goal::kServe : Goal::kServeOrFinish;
    const Judgment judgment = judge(seen, service.must_complete ? Goal::kFinish : goal);
    HomeVerdict verdict{to_state(judgment), judgment.has_finished ? "finished" : judgment.status};
    verdict.is_first_start = stays_first_start(service.name, run, judgment);

    // Until the run ends, the containers may still be those of another release.
    if (!run.has_ended()) {
      if (verdict.state == kJob) return verdict;
      if (!response_.activity.empty()) return {kStarting, response_.activity, {}, verdict.is_first_start};
      return verdict.state == kStarting ? verdict
                                        : HomeVerdict{kWaiting, "starting", {}, verdict.is_first_start};
    }
    const bool is_restored = run.action == HomeAction::kRestore;
    if (is_restored && is_one_time) {
      verdict = {kFinished, "not run again"};
    } else if (service.replicas == 0) {
      verdict = {kServing, "not running"};
    } else if (is_restored && stays_down(deployment_, service.name) &&
               std::ranges::all_of(containers, std::bind_front(&HomeObserver::is_at_rest, this, service))) {
      verdict = {kServing, "not running, as before"};
      left_down_.push_back(service.name);
    }
    // The revision of an undo does not describe the containers that it has left at the new release.
    if (std::ranges::count(run.data.staying, service.name) > 0) return verdict;
    for (const HomeContainer& container : containers) verdict.containers.push_back(container.facts.id);
    return verdict;
  }

  const StackHistory& history_;
  const StackDeployment& deployment_;
  const HomeResponse& response_;
  const RecordedHome* const current_;
  const RecordedHome* const newer_;
  HomeProgress progress_;
  const WallTime now_;
  std::map<std::string, Containers> containers_;  // by service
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
  const bool has_failed = deployment.state == DeploymentState::kFailed;
  for (auto& [name, verdict] : progress.verdicts) {
    const bool is_awaited =
        verdict.state == HomeState::kJob || (has_failed && is_first_start_running(verdict));
    const bool may_still_run = is_awaited && silence == HomeSilence::kTransient;
    if (verdict.state == HomeState::kFailed || may_still_run) continue;
    verdict.state = HomeState::kWaiting;
    verdict.status = "the server " + history.home->hostname + " does not respond";
  }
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
