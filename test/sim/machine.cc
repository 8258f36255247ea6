#include "sim/machine.h"

#include "agent/facts/task_ports.h"
#include "base/text.h"
#include "base/version.h"

namespace panal::sim {

static constexpr Duration kRouteCheckPause = 10s;
static constexpr Duration kObservationDelay = 200ms;
static constexpr Duration kWarmUpTime = 8s;

static std::unexpected<Error> process_gone_error() { return fail(Code::kCancelled, "the process is gone"); }

bool can_start(const std::string& image) {
  return !image.starts_with("broken") && !image.contains("@sha256:bad");
}

std::vector<uint16_t> listening_ports(const Container& c, MonoTime now) {
  if (!c.healthy || c.image.starts_with("silent")) return {};
  const Duration uptime = now - c.healthy_since;
  if (c.image.starts_with("misbound") || (c.image == kDebuggedServerImage && uptime < kLateServerDelay))
    return {kDebugPort};
  if (c.image == kLateServerImage && uptime < kLateServerDelay) return {};
  if (c.image.starts_with("warming") && uptime < kWarmUpTime) return {};
  return {kServerPort};
}

// Returns 0 unless the container is a database with a mount.
static int64_t data_format_of(const Container& c) {
  constexpr std::string_view kPrefix = "database-";
  if (!c.image.starts_with(kPrefix) || c.mounts.empty()) return 0;
  return *parse_int(c.image.substr(kPrefix.size(), c.image.find(':') - kPrefix.size()));
}

Machine::Machine(SimLoop& world, Random random, std::string hostname)
    : world_(world), random_(random), hostname_(std::move(hostname)) {
  if (random_.chance(0.5))
    world_.call_after(random_.between(Duration(0s), Duration(30s)), [this] { connect_usb_stick(); });
}

void Machine::connect_usb_stick() {
  usb_stick_ = UsbStick::kConnected;
  notify_description_changed();
}

void Machine::emit(const Container& c, ContainerEvent event) const {
  if (on_container_event) on_container_event(*this, c, event);
}

void Machine::notify_description_changed() {
  if (!executor_ || executor_->dead_) return;
  executor_->loop_.post([executor = executor_] { executor->description_changed.emit(); });
}

void Machine::notify_changed() {
  if (executor_ && !executor_->dead_) executor_->changed_.notify(executor_->loop_);
  notify_facts_changed();
}

void Machine::notify_facts_changed() {
  if (executor_) executor_->schedule_observation();
}

void Machine::set_standalone(const std::string& name, ContainerStatus status) {
  ContainerFacts& container = standalone_[name];
  container.id = hostname_ + "-" + name;
  container.name = name;
  container.image = "app:1";
  container.status = status;
  container.has_restart_policy = true;
  const bool is_crashing = status == ContainerStatus::kRestarting;
  container.failures = is_crashing ? kMaxFailureCount : 0;
  container.exit_code = is_crashing ? 1 : status == ContainerStatus::kStopped ? 137 : 0;
  notify_facts_changed();
}

void Machine::mark_healthy(Container& c) {
  c.healthy = true;
  c.healthy_since = world_.now();
  if (const int64_t format = data_format_of(c)) data_formats_[c.mounts.front().source] = format;
  emit(c, ContainerEvent::kHealthy);
  if (c.image.starts_with("warming")) world_.call_after(kWarmUpTime, [this] { notify_facts_changed(); });
  if (executor_ && !executor_->facts) return;
  notify_facts_changed();
  for (const Duration uptime : {kSettledUptime, kLateServerDelay, kLongUptime})
    world_.call_after(uptime, [this] { notify_facts_changed(); });
}

void Machine::exit_container(const std::string& id, uint64_t run_id, int code) {
  auto it = containers.find(id);
  if (it == containers.end() || it->second.run_id != run_id || !it->second.running) return;
  it->second.running = it->second.healthy = false;
  it->second.exit_code = code;
  if (code == 0 && !it->second.is_stopping) emit(it->second, ContainerEvent::kFinished);
  notify_changed();
}

void Machine::schedule_exit(const Container& c, Duration after, int code) {
  world_.call_after(after, [this, id = c.id, run_id = c.run_id, code] { exit_container(id, run_id, code); });
}

void Machine::start(Container& c) {
  if (c.run_id != 0) violate("the container of task " + c.task_id + " runs a second time");
  for (const auto& [id, other] : containers)
    if (other.running && have_common_unit(c.devices, other.devices))
      violate("tasks " + c.task_id + " and " + other.task_id + " run with the same device");
  c.running = true;
  c.run_id = ++last_run_id_;
  c.exit_code = 0;
  emit(c, ContainerEvent::kStarted);
  schedule_health(c);
  schedule_own_exit(c);
}

bool Machine::has_newer_data(const Container& c) const {
  if (data_format_of(c) == 0) return false;
  const auto format = data_formats_.find(c.mounts.front().source);
  return format != data_formats_.end() && format->second > data_format_of(c);
}

void Machine::schedule_health(Container& c) {
  if (c.image.starts_with("unhealthy") || has_newer_data(c)) return;
  if (!c.image.starts_with("slow") && !c.image.starts_with("database")) return mark_healthy(c);
  world_.call_after(random_.between(Duration(500ms), Duration(4s)), [this, id = c.id, run_id = c.run_id] {
    auto it = containers.find(id);
    if (it == containers.end() || it->second.run_id != run_id || !it->second.running) return;
    mark_healthy(it->second);
    notify_changed();
  });
}

void Machine::schedule_own_exit(const Container& c) {
  if (c.image.starts_with("flaky"))
    schedule_exit(c, random_.between(Duration(100ms), Duration(20s)), 1);
  else if (c.image.starts_with("crashing") || has_newer_data(c))
    schedule_exit(c, random_.between(Duration(10ms), Duration(2s)), 1);
  else if (c.image.starts_with("aborting") || c.image.starts_with("unhealthy"))
    schedule_exit(c, random_.between(Duration(4s), Duration(6s)), 1);
  else if (c.image.starts_with("quitting"))
    schedule_exit(c, random_.between(Duration(10ms), Duration(1s)), 0);
  else if (c.image.starts_with("lengthy"))
    schedule_exit(c, kLengthyRunTime, 0);
  else if (c.image.starts_with("batch"))
    schedule_exit(c, random_.between(Duration(100ms), Duration(10s)), 0);
  else if (random_.chance(failure_rate))
    schedule_exit(c, random_.between(Duration(10ms), Duration(30s)), random_.chance(0.3) ? 0 : 139);
}

void Machine::lose_power() {
  tables.reset();
  for (auto it = containers.begin(); it != containers.end();) {
    auto& c = it->second;
    if (c.running) {
      c.running = c.healthy = false;
      c.exit_code = 137;
    }
    if (random_.chance(0.5))
      it = containers.erase(it);
    else
      ++it;
  }
}

// ---- FakeExecutor

Task<Result<std::string>> FakeExecutor::prepare(ClusterTask t) {
  if (dead_) co_return process_gone_error();
  for (const auto& [id, c] : machine_.containers)
    if (c.task_id == t.meta.id) co_return id;
  auto& random = machine_.random_;
  const bool pulls = random.chance(0.1);
  co_await loop_.sleep(pulls ? random.between(Duration(200ms), Duration(4s))
                             : random.between(Duration(2ms), Duration(100ms)));
  if (dead_) co_return process_gone_error();
  if (t.spec.container.image.starts_with("missing"))
    co_return fail(Code::kNotFound, "No such image: " + t.spec.container.image);
  if (random.chance(machine_.failure_rate)) co_return fail(Code::kInternal, "no space left on device");
  Container c;
  c.id = "c-" + t.meta.id;
  c.task_id = t.meta.id;
  c.service_id = t.service_id;
  c.service_name = t.service_name;
  c.image = t.spec.container.image;
  c.mounts = t.spec.container.mounts;
  c.is_routed = t.spec.joins_http_network;
  c.slot = t.slot;
  c.devices = t.devices;
  c.spec_version = t.spec_version;
  machine_.containers[c.id] = c;
  co_return c.id;
}

Task<Result<>> FakeExecutor::start(std::string id) {
  if (dead_) co_return process_gone_error();
  auto& random = machine_.random_;
  starting_.insert(id);
  co_await loop_.sleep(random.between(Duration(5ms), Duration(random.chance(0.05) ? 2s : 50ms)));
  starting_.erase(id);
  if (dead_) co_return process_gone_error();
  auto it = machine_.containers.find(id);
  if (it == machine_.containers.end()) co_return fail(Code::kNotFound, "No such container: " + id);
  if (it->second.running) co_return fail(Code::kNotModified, "already started");
  if (!can_start(it->second.image) || random.chance(machine_.failure_rate))
    co_return fail(Code::kInternal, "exec format error");
  machine_.start(it->second);
  co_return Result<>{};
}

Task<Result<Executor::Exit>> FakeExecutor::wait(std::string id, std::function<void(bool, int)> on_health) {
  for (;;) {
    if (dead_ || interrupted_) co_return process_gone_error();
    auto it = machine_.containers.find(id);
    if (it == machine_.containers.end()) co_return fail(Code::kNotFound, "No such container: " + id);
    const Container& c = it->second;
    if (!c.running && !c.is_stopping && c.image.starts_with("unhealthy"))
      co_return Exit{c.exit_code, "unhealthy container", FailureCause::kUnhealthy};
    if (!c.running) co_return Exit{c.exit_code, ""};
    on_health(c.healthy, 4242);
    (void)co_await changed_.wait(loop_);
  }
}

// The agent waits a few seconds for its tables before it stops a task. It may time out only if applying them
// failed or was slow, or if its process stalled.
void FakeExecutor::check_unrouted(const Container& c) {
  if (!machine_.tables ||
      loop_.now() < std::max(route_check_paused_until_, loop_.stalled_until() + kRouteCheckPause))
    return;
  const auto routes = [&](const auto& row) { return row.serving && row.task_id == c.task_id; };
  const auto has_route = [&](const NetworkTable& table) { return std::ranges::any_of(table.rows, routes); };
  if (std::ranges::any_of(machine_.tables->mesh_rows, routes) ||
      std::ranges::any_of(machine_.tables->networks, has_route))
    machine_.violate("task " + c.task_id + " is stopped while its own node still routes to it");
}

Task<Result<>> FakeExecutor::stop(std::string id) {
  if (dead_) co_return process_gone_error();
  auto& random = machine_.random_;
  auto it = machine_.containers.find(id);
  if (it == machine_.containers.end()) co_return fail(Code::kNotFound, "No such container: " + id);
  if (!it->second.running) co_return fail(Code::kNotModified, "already stopped");
  check_unrouted(it->second);
  it->second.is_stopping = true;
  const Duration longest_stop = data_format_of(it->second) > 0 ? 6s : 1s;
  const Duration stop_time = random.chance(0.1) ? 10s : random.between(Duration(1ms), longest_stop);
  machine_.schedule_exit(it->second, stop_time, random.chance(0.5) ? 0 : 143);
  const uint64_t run_id = it->second.run_id;
  for (;;) {
    it = machine_.containers.find(id);
    if (it == machine_.containers.end() || !it->second.running || it->second.run_id != run_id)
      co_return Result<>{};
    (void)co_await changed_.wait(loop_);
    if (dead_) co_return process_gone_error();
  }
}

Task<Result<>> FakeExecutor::remove(std::string id) {
  if (dead_) co_return process_gone_error();
  co_await loop_.sleep(machine_.random_.between(Duration(2ms), Duration(50ms)));
  if (dead_) co_return process_gone_error();
  if (machine_.containers.erase(id) == 0) co_return fail(Code::kNotFound, "No such container: " + id);
  machine_.notify_changed();
  co_return Result<>{};
}

std::map<std::string, std::string> FakeExecutor::task_containers() {
  std::map<std::string, std::string> out;
  if (!dead_)
    for (const auto& [id, c] : machine_.containers) out[c.task_id] = id;
  return out;
}

Executor::Stage FakeExecutor::stage(const std::string& id) {
  auto it = machine_.containers.find(id);
  if (dead_ || it == machine_.containers.end() || it->second.run_id == 0) return Stage::kNotStarted;
  return it->second.running ? Stage::kRunning : Stage::kExited;
}

bool FakeExecutor::is_waiting_for_devices(const std::string& id) {
  const auto waiting = machine_.containers.find(id);
  if (dead_ || waiting == machine_.containers.end()) return false;
  return std::ranges::any_of(machine_.containers, [&](const auto& entry) {
    const Container& other = entry.second;
    return other.id != id && (other.running || starting_.contains(other.id)) &&
           have_common_unit(waiting->second.devices, other.devices);
  });
}

std::vector<Mount> FakeExecutor::mounts(const std::string& id) {
  const auto it = machine_.containers.find(id);
  if (dead_ || it == machine_.containers.end()) return {};
  return it->second.mounts;
}

std::optional<TaskUsage> FakeExecutor::usage(const std::string& id) {
  const auto it = machine_.containers.find(id);
  if (it == machine_.containers.end()) return std::nullopt;
  Container& c = it->second;
  const Duration elapsed = c.measured == MonoTime{} ? Duration(0) : loop_.now() - c.measured;
  c.cpu_ns += machine_.cpu_share(c.service_id) * static_cast<double>(elapsed.count());
  c.measured = loop_.now();
  return TaskUsage{.cpu_ns = static_cast<uint64_t>(c.cpu_ns)};
}

Task<Result<>> FakeExecutor::apply_tables(const Assignments& a) {
  if (dead_) co_return process_gone_error();
  auto& random = machine_.random_;
  Assignments copy = a;
  const bool slow = random.chance(0.02);
  if (slow) route_check_paused_until_ = loop_.now() + kRouteCheckPause;
  co_await loop_.sleep(slow ? random.between(Duration(100ms), Duration(3s))
                            : random.between(Duration(1ms), Duration(30ms)));
  if (dead_) co_return process_gone_error();
  if (random.chance(machine_.failure_rate)) {
    route_check_paused_until_ = loop_.now() + kRouteCheckPause;
    co_return fail(Code::kInternal, "netlink: device or resource busy");
  }
  machine_.tables = std::move(copy);
  co_return Result<>{};
}

NodeDescription FakeExecutor::describe() {
  NodeDescription d;
  d.hostname = machine_.hostname_;
  d.architecture = "x86_64";
  d.engine_version = kVersion;
  d.device_offer = machine_devices(machine_.usb_stick_);
  d.nano_cpus = 4'000'000'000;
  d.memory_bytes = int64_t{8} << 30;
  return d;
}

// ---- Facts

void FakeExecutor::report_facts() {
  facts = this;
  schedule_observation();
}

void FakeExecutor::assign(const Assignments& assignments) {
  auto ports = collect_task_ports(assignments);
  if (ports == task_ports_) return;
  if (task_ports_.empty()) set_lacks_tasks(true);
  task_ports_ = std::move(ports);
  schedule_observation();
}

void FakeExecutor::schedule_observation() {
  if (!facts || dead_ || std::exchange(is_observation_due_, true)) return;
  loop_.call_after(kObservationDelay, [this] {
    is_observation_due_ = false;
    if (dead_) return;
    publish(observe());
    set_lacks_tasks(false);
  });
}

NodeFacts FakeExecutor::observe() const {
  NodeFacts observed;
  for (const auto& [id, c] : machine_.containers) {
    if (!c.running || !(c.is_routed || task_ports_.contains(c.task_id))) continue;
    const Duration uptime = c.healthy ? loop_.now() - c.healthy_since : Duration(0);
    PortFacts& ports = observed.tasks[c.task_id];
    ports.reachable = listening_ports(c, loop_.now());
    if (uptime >= kSettledUptime) ports.uptime = uptime >= kLongUptime ? Uptime::kLong : Uptime::kSettled;
  }
  for (const auto& [container_name, container] : machine_.standalone_)
    observed.containers.push_back(container);
  return observed;
}

}  // namespace panal::sim
