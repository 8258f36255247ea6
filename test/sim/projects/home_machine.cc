#include "sim/projects/home_machine.h"

namespace panal::project_sim {

static constexpr Duration kHomeClientPollInterval = 200ms;
static constexpr std::string_view kDatabasePrefix = "database-";

static bool has_health_check(const ComposeContainer& container) {
  return container.image.starts_with(kDatabasePrefix) || container.image.starts_with("unhealthy") ||
         container.image.starts_with("checked");
}

// ---- Containers

const ComposeContainer* HomeMachine::find(const std::string& service) const {
  const auto found = containers_.find(service);
  return found == containers_.end() ? nullptr : &found->second;
}

ComposeContainer& HomeMachine::create(const std::string& service, const std::string& image) {
  // A sound server always returns after a power loss.
  const bool fails = image.starts_with("crashing") ||
                     (image.starts_with(kDatabasePrefix) && image[kDatabasePrefix.size()] < data_format_);
  return containers_[service] = {
             .id = "container" + std::to_string(++last_id_),
             .service = service,
             .image = image,
             .has_restart_policy = !is_command(service) && (!fails || random_.chance(0.4))};
}

void HomeMachine::call_after(const ComposeContainer& container, Duration delay,
                             std::function<void(ComposeContainer&)> function) {
  world_.call_after(
      delay, [this, service = container.service, run_id = container.run_id, function = std::move(function)] {
        const auto found = containers_.find(service);
        if (found != containers_.end() && found->second.run_id == run_id) function(found->second);
      });
}

void HomeMachine::launch(ComposeContainer& container) {
  const std::string& image = container.image;
  container.run_id = ++last_id_;
  container.is_up = true;
  container.started = world_.now();
  container.status = has_health_check(container) ? ContainerStatus::kStarting : ContainerStatus::kRunning;

  const bool is_database = image.starts_with(kDatabasePrefix);
  const Duration soon = random_.between(Duration(10ms), Duration(1s));
  if (const auto migration = migrations_.find(image); migration != migrations_.end())
    migrate(container, migration->second);
  else if (image.starts_with("checked"))
    call_after(container, soon, [](ComposeContainer& own) { own.status = ContainerStatus::kRunning; });
  else if (image.starts_with("crashing") || (is_database && image[kDatabasePrefix.size()] < data_format_))
    call_after(container, soon, [this](ComposeContainer& own) { exit(own, 1); });
  else if (is_command(container.service))
    call_after(container, image.starts_with("lengthy") ? sim::kLengthyRunTime : soon,
               [this](ComposeContainer& own) { exit(own, 0); });
  else if (image.starts_with("unhealthy"))
    call_after(container, 2s + soon, [](ComposeContainer& own) { own.status = ContainerStatus::kUnhealthy; });
  else if (is_database)
    call_after(container, 2 * soon, [this](ComposeContainer& own) {
      own.status = ContainerStatus::kRunning;
      data_format_ = own.image[kDatabasePrefix.size()];
    });
}

void HomeMachine::migrate(ComposeContainer& container, const Migration& migration) {
  container.is_migrating = true;
  (migration.writes_through_database ? containers_.at("db") : container).writes_until =
      world_.now() + migration.writing_time;
  if (has_health_check(container))
    call_after(container, 2s, [](ComposeContainer& own) { own.status = ContainerStatus::kUnhealthy; });
  if (migration.hangs) return;
  call_after(container, migration.writing_time, [this](ComposeContainer& own) {
    own.is_migrating = false;
    own.status = ContainerStatus::kRunning;
    migrations_.erase(own.image);
  });
}

void HomeMachine::exit(ComposeContainer& container, int code) {
  container.is_up = false;
  container.exit_code = code;
  container.status = container.has_restart_policy ? ContainerStatus::kRestarting : ContainerStatus::kExited;
  if (container.has_finished()) on_finished(container);
  if (!container.has_restart_policy) return;
  const Duration backoff = 100ms * (1 << std::min<uint64_t>(container.restarts++, 9));
  call_after(container, backoff, [this](ComposeContainer& own) { launch(own); });
}

void HomeMachine::run_by_hand(const std::string& service, const std::string& image) {
  launch(create(service, image));
}

void HomeMachine::stop(const std::string& service) {
  ComposeContainer& container = containers_.at(service);
  has_stopped_writing_migration_ |= container.is_migrating && world_.now() < container.writes_until;
  container.run_id = ++last_id_;
  container.is_up = false;
  container.status = ContainerStatus::kStopped;
}

void HomeMachine::lose_power() {
  for (auto& [service, container] : containers_) {
    container.run_id = ++last_id_;
    if (!std::exchange(container.is_up, false)) continue;
    container.exit_code = 255;
    container.status = container.has_restart_policy ? ContainerStatus::kRestarting : ContainerStatus::kExited;
  }
}

void HomeMachine::boot() {
  for (auto& [service, container] : containers_)
    if (container.status == ContainerStatus::kRestarting) launch(container);
}

std::vector<stacks::HomeContainer> HomeMachine::observe() const {
  std::vector<stacks::HomeContainer> observed;
  for (const auto& [service, container] : containers_) {
    stacks::HomeContainer& added = observed.emplace_back();
    added.facts.id = container.id;
    added.facts.service = service;
    added.facts.status = container.status;
    added.facts.exit_code = container.exit_code;
    added.is_up = container.is_up;
    added.has_health_check = has_health_check(container);
    added.uptime = container.is_up ? (world_.now() - container.started).count() : 0;
    added.restarts = container.restarts;
    if (!container.is_up) continue;
    added.idle_time =
        std::max<Duration>(world_.now() - std::max(container.started, container.writes_until), 0s).count();
    if (service != "web") continue;
    added.facts.published_ports = {80};
    PortFacts& listeners = added.facts.listeners.emplace();
    if (!container.is_migrating) listeners.reachable = {80};
    if (Duration(added.uptime) >= kLongUptime) listeners.uptime = Uptime::kLong;
  }
  return observed;
}

// ---- The client

class HomeMachine::Client {
 public:
  Client(HomeMachine& machine, Loop& loop, const HomeServer& server, const stacks::HomeOrder& order,
         CancelToken& cancel)
      : machine_(machine), loop_(loop), server_(server), order_(order), cancel_(cancel) {}

  Task<Result<>> run() {
    CO_TRYV(co_await work(200ms));
    if (order_.action == HomeAction::kDeploy && machine_.deployment_ != order_.deployment) begin_deployment();
    for (const std::string& service : order_.services)
      if (order_.release.find(service)->image.starts_with("missing"))
        co_return fail(Code::kNotFound, "the node no longer has the image of service " + service);

    for (const std::string& service : order_.obsolete)
      CO_TRYV(co_await (order_.action == HomeAction::kDeploy ? stop(service) : remove(service)));
    for (const std::string& service : order_.services) {
      if (is_undo() && !machine_.found_.contains(service)) {
        CO_TRYV(co_await remove(service));
        continue;
      }
      if (stays_stopped(service)) CO_TRYV(co_await stop(service));
      const std::string& image = order_.release.find(service)->image;
      if (const ComposeContainer* current = machine_.find(service); current && current->image == image)
        continue;
      CO_TRYV(co_await stop(service));
      if (machine_.random_.chance(0.5)) machine_.containers_.erase(service);
      CO_TRYV(check_disk());
      machine_.create(service, image);
    }
    CO_TRYV(co_await start_all(order_.services));
    co_return co_await start_all(order_.resumed);
  }

 private:
  void begin_deployment() {
    machine_.deployment_ = order_.deployment;
    machine_.deployment_begun_ = loop_.now();
    machine_.found_.clear();
    for (const auto& [service, container] : machine_.containers_) machine_.found_[service] = container.status;
  }

  bool is_undo() const {
    return order_.action == HomeAction::kRestore && machine_.deployment_ == order_.deployment &&
           !machine_.has_earlier_client_;
  }
  bool stays_stopped(const std::string& service) const {
    return is_undo() && machine_.found_.at(service) == ContainerStatus::kStopped;
  }

  Result<> check_disk() const {
    if (machine_.world_.now() >= machine_.disk_full_until_) return {};
    return fail(Code::kInternal, "no space left on device");
  }

  Task<Result<>> pause(Duration duration) {
    if (co_await sleep_unless_cancelled(loop_, duration, cancel_) && !cancel_.is_cancelled())
      co_return Result<>{};
    co_return fail(Code::kInternal, "the client on the node was killed");
  }
  Task<Result<>> work(Duration longest) { return pause(machine_.random_.between(Duration(5ms), longest)); }

  Task<Result<>> stop(std::string service) {
    const ComposeContainer* found = machine_.find(service);
    if (!found || (!found->is_up && found->status != ContainerStatus::kRestarting)) co_return Result<>{};
    CO_TRYV(co_await work(500ms));
    machine_.stop(service);
    co_return Result<>{};
  }

  Task<Result<>> remove(std::string service) {
    CO_TRYV(co_await stop(service));
    if (const ComposeContainer* container = machine_.find(service)) machine_.on_removal(order_, *container);
    machine_.containers_.erase(service);
    co_return co_await work(200ms);
  }

  Task<Result<>> await_dependency(std::string service) {
    for (;;) {
      const ComposeContainer& container = *machine_.find(service);
      if (is_command(service) ? container.has_finished() : container.status == ContainerStatus::kRunning)
        co_return Result<>{};
      const bool is_unhealthy = container.status == ContainerStatus::kUnhealthy;
      if (!container.is_up || (is_unhealthy && !server_.is_first_start(order_.project, service)))
        co_return fail(Code::kInternal, "dependency failed to start: " + service);
      CO_TRYV(co_await pause(kHomeClientPollInterval));
    }
  }

  bool is_skipped(const std::string& service) const {
    const ComposeContainer* container = machine_.find(service);
    const HomeService* declared = order_.release.find(service);
    if (!container || std::ranges::count(order_.withheld, service) > 0 || stays_stopped(service)) return true;
    return declared && order_.action == HomeAction::kDeploy && declared->must_complete &&
           container->has_finished() && container->started >= machine_.deployment_begun_;
  }

  Task<Result<>> start_all(std::vector<std::string> services) {
    std::vector<std::string> started;
    for (const std::string& service : kServiceOrder) {
      if (std::ranges::count(services, service) == 0 || is_skipped(service)) continue;
      for (const std::string& earlier : started)
        if (depends_on(order_.release, service, earlier)) CO_TRYV(co_await await_dependency(earlier));
      started.push_back(service);
      if (machine_.find(service)->is_up) continue;

      CO_TRYV(co_await work(100ms));
      CO_TRYV(check_disk());
      ComposeContainer& container = machine_.containers_.at(service);
      if (!sim::can_start(container.image)) {
        container.status = ContainerStatus::kNotStarted;
        co_return fail(Code::kInternal, "exec format error");
      }
      machine_.on_start(order_, container);
      container.restarts = 0;
      machine_.launch(container);
    }
    co_return Result<>{};
  }

  HomeMachine& machine_;
  Loop& loop_;
  const HomeServer& server_;
  const stacks::HomeOrder& order_;
  CancelToken& cancel_;
};

// ---- The daemon

class HomeMachine::Daemon final : public sim::ProcessAddon {
 public:
  Daemon(HomeMachine& machine, sim::Process& process)
      : machine_(machine),
        process_(process),
        server_({process.loop, process.transport, [&process] { return process.swarm.node_id(); },
                 [](const Peer&) { return Result<>{}; }, std::bind_front(&Daemon::carry_out, this),
                 [&machine](const std::string&) { return machine.observe(); }}) {
    process.executor.report_facts();
  }

  Executor& executor() override { return process_.executor; }
  NodeVolumes* volumes() override { return nullptr; }
  void die() override {
    server_.stop();
    process_.scope.spawn(server_.join());
  }

 private:
  Task<stacks::HomeResult> carry_out(stacks::HomeOrder order, std::shared_ptr<CancelToken> cancel) {
    machine_.on_order(order);
    ++machine_.running_clients_;
    Client client(machine_, process_.loop, server_, order, *cancel);
    const Result<> done = co_await client.run();
    --machine_.running_clients_;
    co_return stacks::HomeResult{done ? "" : done.error().message};
  }

  HomeMachine& machine_;
  sim::Process& process_;
  HomeServer server_;
};

std::unique_ptr<sim::ProcessAddon> HomeMachine::make_daemon(sim::Process& process) {
  return std::make_unique<Daemon>(*this, process);
}

}  // namespace panal::project_sim
