#include "cli/compose/operations/startup.h"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <thread>

#include "base/json_path.h"
#include "cli/compose/operations/last_output.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/readiness.h"
#include "compose/dependencies.h"

namespace panal::compose {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kPollInterval = std::chrono::milliseconds(100);
constexpr size_t kMaxParallelStarts = 16;

bool has_exited(const client::ContainerDetails& container) {
  return container.status == "exited" || container.status == "dead";
}

// Returns false while the condition may still become true, and an error once it cannot.
Result<bool> is_condition_met(const Context& ctx, const StartOptions& options, Condition condition,
                              const ProjectContainer& container) {
  TRY(const client::ContainerDetails state, ctx.client.containers().inspect(container.id));
  if (options.max_restarts > 0 && state.status == "restarting") {
    TRY(const Json details, ctx.client.containers().inspect_raw(container.id));
    if (int_at(details, {"RestartCount"}) >= options.max_restarts)
      return fail(Code::kInternal, "service " + container.service +
                                       ": its container keeps restarting; its last run exited with code " +
                                       std::to_string(state.exit_code));
  }
  if (condition == Condition::kCompleted) {
    if (!has_exited(state)) return false;
    if (state.exit_code == 0) return true;
    print_last_output(ctx, state);
    return fail(Code::kInternal, "service \"" + container.service + "\" didn't complete successfully: exit " +
                                     std::to_string(state.exit_code));
  }
  const bool is_unhealthy = state.health == "unhealthy" && !has_exited(state);
  if (is_unhealthy && options.may_become_healthy && options.may_become_healthy(container.service))
    return false;
  const std::string failed = "dependency failed to start: container " + container.name + " ";
  if (has_exited(state) || state.health == "unhealthy") print_last_output(ctx, state);
  if (has_exited(state))
    return fail(Code::kInternal, failed + "exited (" + std::to_string(state.exit_code) + ")");
  if (state.health.empty()) return fail(Code::kInternal, failed + "has no healthcheck configured");
  if (state.health == "unhealthy") return fail(Code::kInternal, failed + "is unhealthy");
  return state.health == "healthy";
}

// One `depends_on` condition on one service, shared by all services that wait for it. A gate is "open" while
// the scheduler polls it: from the start of its service until the condition is met or fails.
struct Gate {
  struct Waiter {
    std::string service;
    bool is_required;
  };
  std::string service;
  Condition condition = Condition::kStarted;
  std::vector<Waiter> waiters;
  size_t met = 0;  // how many of the service's containers have met the condition
  bool is_announced = false;
  Clock::time_point opened;
  Clock::time_point next_poll;
};

// Starts each service as soon as its `depends_on` conditions are met. The calling thread owns the dependency
// graph. Worker threads only start containers and report to `finished_`.
class StartupScheduler {
 public:
  StartupScheduler(const Context& ctx, const Project& project, const StartOptions& options,
                   ContainersByService containers)
      : ctx_(ctx), project_(project), options_(options), containers_(std::move(containers)) {}

  // Runs until no worker is starting containers and no `depends_on` condition (a Gate) is still being polled.
  // Returns the first error.
  Result<> run() {
    build_graph();
    for (;;) {
      if (options_.cancelled && *options_.cancelled) {
        record(Error{Code::kCancelled, "interrupted"});
        ready_.clear();
        pending_gates_.clear();
      }
      std::erase_if(pending_gates_, [this](Gate* gate) { return poll(*gate); });
      launch();
      if (workers_.empty() && pending_gates_.empty()) return result_;
      collect();
    }
  }

 private:
  // Creates the gates for the services' dependencies, and queues the services that have none to wait for.
  void build_graph() {
    for (const SelectedService& service : options_.services) pending_[service.name] = 0;
    for (const SelectedService& service : options_.services) {
      for (const Dependency& dependency : service.dependencies)
        if (pending_.contains(dependency.service)) add_waiter(service.name, dependency);
      if (pending_[service.name] == 0) ready_.push_back(service.name);
    }
  }

  void add_waiter(const std::string& service, const Dependency& dependency) {
    Gate& gate = gates_[dependency.service][dependency.condition];
    gate.service = dependency.service;
    gate.condition = dependency.condition;
    gate.waiters.push_back({service, dependency.is_required});
    ++pending_[service];
  }

  void open_gates(const std::string& service) {
    const auto found = gates_.find(service);
    if (found == gates_.end()) return;
    for (auto& [condition, gate] : found->second) {
      gate.opened = Clock::now();
      pending_gates_.push_back(&gate);
    }
  }

  // Returns whether all containers of the gate's service meet the condition, or an error if they cannot.
  Result<bool> check(Gate& gate) {
    // A gate opens only after its service has started, and a dry run has no real containers to wait for.
    if (gate.condition == Condition::kStarted || ctx_.dry_run) return true;
    const std::vector<ProjectContainer>& containers = containers_[gate.service];
    if (containers.empty() && options_.requires_containers)
      return fail(Code::kNotFound, "service \"" + gate.service + "\" has no container");
    if (!std::exchange(gate.is_announced, true))
      for (const ProjectContainer& container : containers)
        ctx_.report("Container", container.name, "Waiting");
    for (; gate.met < containers.size(); ++gate.met) {
      TRY(const bool met, is_condition_met(ctx_, options_, gate.condition, containers[gate.met]));
      if (!met) break;
      ctx_.report("Container", containers[gate.met].name,
                  gate.condition == Condition::kCompleted ? "Exited" : "Healthy");
    }
    if (gate.met == containers.size()) return true;
    const std::chrono::seconds timeout(options_.timeout_seconds);
    if (timeout.count() > 0 && Clock::now() - gate.opened > timeout)
      return fail(Code::kTimeout, "timeout waiting for dependencies: service \"" + gate.service +
                                      "\" is not ready after " + std::to_string(timeout.count()) + "s");
    return false;
  }

  // Checks the gate if its poll is due, and releases its waiters once the condition is met. A failed
  // condition is an error for a required dependency, and only a warning for an optional one. Returns true
  // when the gate needs no further polls.
  bool poll(Gate& gate) {
    if (Clock::now() < gate.next_poll) return false;
    const Result<bool> met = check(gate);
    gate.next_poll = Clock::now() + kPollInterval;
    // The condition is not met yet. `result_` holds the first error, after which the gate is abandoned.
    if (met && !*met) return !result_;
    for (const Gate::Waiter& waiter : gate.waiters) {
      if (!met && waiter.is_required) {
        record(met.error());
        continue;
      }
      if (!met) report_skipped(gate.service, met.error());
      if (--pending_[waiter.service] == 0) ready_.push_back(waiter.service);
    }
    return true;
  }

  void report_skipped(const std::string& service, const Error& error) {
    const std::string reason = "optional dependency \"" + service + "\" failed to start";
    for (const ProjectContainer& container : containers_[service])
      ctx_.report("Container", container.name, "Skipped: " + reason);
    warn(reason + ": " + error.message);
  }

  Result<> start(const std::vector<ProjectContainer>& containers) const {
    if (options_.restart) return restart_containers(ctx_, project_, containers, *options_.restart);
    for (const ProjectContainer& container : containers)
      if (!container.is_running()) TRYV(start_container(ctx_, project_, container));
    return {};
  }

  // Starts a worker thread for each service whose dependencies are met, up to the concurrency limit.
  void launch() {
    // A restart mostly waits for containers to stop, and a limit would add up their grace periods.
    const size_t default_limit = options_.restart ? options_.services.size() : kMaxParallelStarts;
    const size_t limit = ctx_.max_parallel ? ctx_.max_parallel : default_limit;
    for (; !ready_.empty() && workers_.size() < limit; ready_.pop_front()) {
      const std::string& name = ready_.front();
      workers_[name] = std::thread([this, name, containers = containers_[name]] {
        Result<> started = start(containers);
        const std::lock_guard lock(mutex_);
        finished_.emplace_back(name, std::move(started));
        changed_.notify_one();
      });
    }
  }

  // Waits up to one poll interval for workers to finish, and opens the gates of the services that started.
  void collect() {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, kPollInterval, [this] { return !finished_.empty(); });
    const auto finished = std::exchange(finished_, {});
    lock.unlock();
    for (const auto& [name, started] : finished) {
      workers_.extract(name).mapped().join();
      if (started)
        open_gates(name);
      else
        record(started.error());
    }
  }

  // Keeps only the first error.
  void record(const Error& error) {
    if (result_) result_ = fail(error);
  }

  const Context& ctx_;
  const Project& project_;
  const StartOptions& options_;
  ContainersByService containers_;
  std::map<std::string, size_t> pending_;                   // unmet dependencies of each service to start
  std::map<std::string, std::map<Condition, Gate>> gates_;  // by service and condition
  std::vector<Gate*> pending_gates_;                        // gates whose service has started
  std::deque<std::string> ready_;
  std::map<std::string, std::thread> workers_;
  Result<> result_;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::pair<std::string, Result<>>> finished_;  // guarded by mutex_
};

struct AwaitedContainer {
  ProjectContainer container;
  bool is_job = false;  // Another service waits for it to complete, so merely running is not enough.
  ContainerReadiness readiness = {};
  bool is_ready = false;
  bool is_reported = false;
};

// Checks one container for wait_until_ready(). With a timeout, the user has limited the time for restarts.
Result<bool> is_ready(const Context& ctx, AwaitedContainer& awaited, bool has_timeout) {
  const ProjectContainer& container = awaited.container;
  TRY(const client::ContainerDetails state, ctx.client.containers().inspect(container.id));
  // Exit code 0 counts as ready even without `is_job`, because a one-shot service may have no dependents.
  if (has_exited(state) && state.exit_code == 0) return true;
  if (has_exited(state) || state.health == "unhealthy") print_last_output(ctx, state);
  if (has_exited(state))
    return fail(Code::kInternal,
                "container " + container.name + " exited (" + std::to_string(state.exit_code) + ")");
  if (state.health == "unhealthy")
    return fail(Code::kInternal, "container " + container.name + " is unhealthy");
  if (awaited.readiness.observe(state, Clock::now(), std::chrono::system_clock::now()))
    return !awaited.is_job || !state.health.empty();
  if (has_timeout || !awaited.readiness.keeps_restarting()) return false;
  print_last_output(ctx, state);
  return fail(Code::kInternal, "container " + container.name + " keeps restarting");
}

}  // namespace

Result<> start_services(const Context& ctx, const Project& project, const StartOptions& options) {
  TRY(ContainersByService containers, list_containers_by_service(ctx, project.name));
  if (!options.awaiting_service.empty()) containers.erase(options.awaiting_service);
  return StartupScheduler(ctx, project, options, std::move(containers)).run();
}

Result<> wait_until_ready(const Context& ctx, const Project& project, const std::vector<std::string>& names,
                          int timeout_seconds) {
  if (ctx.dry_run) return {};
  const auto deadline = Clock::now() + std::chrono::seconds(timeout_seconds);
  TRY(ContainersByService containers, list_containers_by_service(ctx, project.name));
  std::vector<AwaitedContainer> all;
  for (const std::string& name : names)
    for (const ProjectContainer& container : containers[name])
      all.push_back({.container = container, .is_job = project.awaited_services.contains(container.service)});
  for (const AwaitedContainer& awaited : all) ctx.report("Container", awaited.container.name, "Waiting");
  const auto check = [&](AwaitedContainer& awaited) -> Result<> {
    TRY(awaited.is_ready, is_ready(ctx, awaited, timeout_seconds != 0));
    if (awaited.is_ready && !std::exchange(awaited.is_reported, true))
      ctx.report("Container", awaited.container.name, awaited.is_job ? "Exited" : "Healthy");
    return {};
  };
  for (;;) {
    std::vector<AwaitedContainer*> ready_earlier;
    for (AwaitedContainer& awaited : all) {
      if (awaited.is_ready) {
        ready_earlier.push_back(&awaited);
      } else {
        TRYV(check(awaited));
      }
    }
    // All containers must be ready at the same time.
    if (std::ranges::all_of(all, &AwaitedContainer::is_ready)) {
      for (AwaitedContainer* awaited : ready_earlier) TRYV(check(*awaited));
      if (std::ranges::all_of(all, &AwaitedContainer::is_ready)) return {};
    }
    if (timeout_seconds && Clock::now() > deadline)
      return fail(Code::kTimeout, "application not healthy after " + std::to_string(timeout_seconds) + "s");
    std::this_thread::sleep_for(kPollInterval);
  }
}

}  // namespace panal::compose
