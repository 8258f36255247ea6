#include "sim/engine/runtime.h"

#include <csignal>

#include "model/container_record_json.h"

namespace panal::engine_sim {

namespace {

struct SimConmon final : Conmon {
  explicit SimConmon(std::string container) : id(std::move(container)) {}
  bool is_waiting() const override { return true; }
  std::string id;
};

class SimExec final : public RunningExec {
 public:
  SimExec(Loop& loop, Duration run_time, int exit_code)
      : loop_(loop), run_time_(run_time), exit_code_(exit_code) {}
  int pid() const override { return 1; }
  AttachStream* attachment() override { return nullptr; }
  Task<Result<int>> wait() override {
    co_await loop_.sleep(run_time_);
    co_return exit_code_;
  }
  void resize(int, int) override {}

 private:
  Loop& loop_;
  Duration run_time_;
  int exit_code_;
};

// Returns the container that has created the network namespace in which container `id` runs.
std::string network_owner_of(const Machine& machine, const std::string& id, const std::string& config_json) {
  for (const auto& [pid, process] : machine.processes)
    if (config_json.contains("/proc/" + std::to_string(pid) + "/ns/net")) return process.network_owner;
  return id;
}

}  // namespace

Result<std::unique_ptr<Conmon>> SimRuntime::start_conmon(ConmonOptions options) {
  TRYV(io_.call("start conmon", options.id, IoGate::Kind::kAcquire));
  machine_.exit_files.erase(options.id);
  return std::make_unique<SimConmon>(options.id);
}

Task<Result<int>> SimRuntime::create(std::unique_ptr<Conmon> conmon, RuntimeCreateOptions options) {
  const std::string id = static_cast<SimConmon&>(*conmon).id;
  CO_TRYV(co_await io_.slow_call("create process", id, IoGate::Kind::kAcquire));
  if (!machine_.mounts.contains(kContainersDir + "/" + id + "/rootfs"))
    machine_.violate("container " + id + " is created without its root file system");
  if (options.program == "missing") co_return fail(Code::kInvalid, kCommandNotFound, "no such file");
  machine_.runtime_states.insert(id);
  co_return machine_.spawn({.container = id,
                            .network_owner = network_owner_of(machine_, id, options.config_json),
                            .ignores_sigterm = options.program == "stubborn"});
}

Task<Result<>> SimRuntime::start(std::string id) {
  CO_TRYV(io_.call("start process", id));
  const int pid = machine_.pid_of(id);
  if (!pid || machine_.processes[pid].started) co_return fail(sys_error(ENOENT, "start container", id));
  machine_.processes[pid].started = true;
  check_run_is_recorded(id, pid);
  sim::Random& random = machine_.random;
  if (machine_.faults.process_exits && random.chance(0.5)) {
    const Duration run_time = random.between(Duration(0), random.chance(0.5) ? Duration(5ms) : Duration(3s));
    machine_.exit_after(run_time, pid, random.between(0, 1));
  }
  co_return Result<>{};
}

void SimRuntime::check_run_is_recorded(const std::string& id, int pid) {
  const auto row = machine_.rows.find({"container", id});
  const Container stored =
      row == machine_.rows.end() ? Container{} : decode_json<Container>(row->second).value();
  if (stored.state.pid != pid || !is_up(stored.state.phase))
    machine_.violate("container " + id + " starts without a recorded run");
  if (stored.managed_by_swarm && !machine_.started_tasks.insert(id).second)
    machine_.violate("task " + id + " runs a second time");
}

Result<> SimRuntime::signal(int pid, int signal) {
  TRYV(io_.call("signal", std::to_string(signal)));
  const auto it = machine_.processes.find(pid);
  if (it == machine_.processes.end()) return fail(sys_error(ESRCH, "kill"));
  if (signal == SIGKILL || (signal == SIGTERM && !it->second.ignores_sigterm))
    machine_.exit_after(machine_.random.between(Duration(0), Duration(5ms)), pid, 128 + signal);
  return {};
}

Task<Result<>> SimRuntime::set_frozen(std::string id, bool frozen) {
  // The call takes effect in its middle, so the process can exit before it returns.
  CO_TRYV(co_await io_.slow_call(frozen ? "freeze" : "unfreeze", id));
  const int pid = machine_.pid_of(id);
  if (!pid) co_return fail(Code::kInternal, "the container is not running");
  Process& process = machine_.processes[pid];
  process.frozen = frozen;
  if (!frozen && process.exit_when_thawed) machine_.exit_now(pid, *process.exit_when_thawed);
  co_await loop_.sleep(machine_.random.between(Duration(0), Duration(10ms)));
  co_return Result<>{};
}

bool SimRuntime::is_frozen(const std::string& cgroup) {
  const int pid = machine_.pid_of(cgroup.substr(cgroup.rfind('/') + 1));
  return pid && machine_.processes[pid].frozen;
}

// As with the real runtime, killing a process here writes a new exit file.
Task<Result<>> SimRuntime::remove(const std::string& id, const std::string&) {
  clear_exit(id);
  CO_TRYV(co_await io_.slow_call("delete runtime state", id));
  if (const int pid = machine_.pid_of(id)) {
    if (machine_.processes[pid].started) machine_.violate("container " + id + " is torn down while it runs");
    machine_.exit_now(pid, 137);
  }
  machine_.runtime_states.erase(id);
  co_return Result<>{};
}

Result<std::unique_ptr<Conmon>> SimRuntime::start_exec_conmon(const RuntimeExecOptions& options) {
  TRYV(io_.call("start exec conmon", options.container_id, IoGate::Kind::kAcquire));
  return std::make_unique<SimConmon>(options.exec_id);
}

Task<Result<std::unique_ptr<RunningExec>>> SimRuntime::exec(std::unique_ptr<Conmon>,
                                                            RuntimeExecOptions options) {
  CO_TRYV(co_await io_.slow_call("exec", options.container_id, IoGate::Kind::kAcquire));
  if (!machine_.pid_of(options.container_id)) co_return fail(Code::kInternal, "the container is not running");
  const Duration run_time = machine_.random.between(Duration(1ms), Duration(300ms));
  co_return std::make_unique<SimExec>(loop_, run_time, machine_.random.between(0, 1));
}

Result<> SimRuntime::watch_exits() {
  machine_.on_exit_file = [this](const std::string& id) {
    const auto report = [this, id, exit_code = machine_.exit_files.at(id)] { on_exit_(id, exit_code); };
    sim::Random& random = machine_.random;
    loop_.call_after(random.between(Duration(0), random.chance(0.1) ? Duration(1s) : Duration(1ms)), report);
    if (random.chance(0.1)) loop_.call_after(random.between(Duration(0), Duration(1s)), report);
  };
  return {};
}

void SimRuntime::clear_exit(const std::string& id) {
  if (machine_.exit_files.contains(id) && io_.call("delete exit file", id)) machine_.exit_files.erase(id);
}

std::optional<int> SimRuntime::recorded_exit(const std::string& id) {
  const auto it = machine_.exit_files.find(id);
  return it == machine_.exit_files.end() ? std::nullopt : std::optional(it->second);
}

}  // namespace panal::engine_sim
