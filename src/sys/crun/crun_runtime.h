// Implements Runtime with conmon 2.1 and crun. conmon is the parent of every container and exec: it holds the
// standard streams and writes the log and the exit code, so containers outlive the daemon. The protocol
// follows conmon(8) and conmon's source. conmon.cc creates containers and execs, and cgroup_usage.cc reads
// their resource usage.
//
// A bundle is a container's directory with its config.json and conmon's sockets.
#pragma once
#include <map>
#include <set>

#include "io/runtime.h"
#include "sys/crun/cgroups.h"
#include "sys/crun/custom_runtimes.h"
#include "sys/crun/exit_watcher.h"
#include "sys/crun/freezer_gate.h"
#include "sys/crun/runtime_binary.h"
#include "sys/crun/runtime_wrapper.h"
#include "sys/crun/slim_library.h"
#include "sys/loop/async_fd.h"

namespace panal {

struct CrunPaths {
  std::string state;            // crun's --root
  std::string exits;            // conmon's --exit-dir
  std::string custom_runtimes;  // the state of containers with a custom runtime
  std::string slim;             // panal-slim.so; unused if empty or missing
  std::string conmon, crun;
};

class CrunRuntime final : public Runtime {
 public:
  CrunRuntime(AsioLoop& loop, CrunPaths paths);
  ~CrunRuntime() override;

  void prepare_for_start() override;
  Result<std::unique_ptr<Conmon>> start_conmon(ConmonOptions spec) override;
  Task<Result<int>> create(std::unique_ptr<Conmon> idle_conmon, RuntimeCreateOptions spec) override;
  Task<Result<>> start(std::string id) override;
  Task<Result<std::unique_ptr<AttachStream>>> attach(const std::string& bundle, bool want_stdin) override;
  void resize(const std::string& bundle, int rows, int columns) override;
  Result<> signal(int pid, int signal) override;
  Task<Result<>> pause(const std::string& id) override;
  Task<Result<>> resume(const std::string& id) override;
  bool is_frozen(const std::string& cgroup) override { return is_cgroup_frozen(cgroup); }
  bool is_fenced(const std::string& cgroup) override {
    return fenced_cgroups && fenced_cgroups().contains(cgroup);
  }
  Task<Result<>> update(Update update) override;
  Task<Result<>> remove(const std::string& id, const std::string& cgroup) override;
  Task<void> wait_for_orphaned_creates() override;
  Result<std::unique_ptr<Conmon>> start_exec_conmon(const RuntimeExecOptions& spec) override;
  Task<Result<std::unique_ptr<RunningExec>>> exec(std::unique_ptr<Conmon> idle_conmon,
                                                  RuntimeExecOptions spec) override;
  Task<void> wait_for_conmon_exit(std::string id) override;
  Result<CgroupStats> usage(const std::string& cgroup) override;
  std::set<int> processes(const std::string& cgroup) override;
  Task<Result<std::string>> ps(std::vector<std::string> args) override;
  void on_exit(std::function<void(std::string, int)> fn) override { exits_.on_exit = std::move(fn); }
  void on_oom(std::function<void(std::string)> fn) override { exits_.on_oom = std::move(fn); }
  void on_log_rotation(std::function<void(std::string)> fn) override {
    exits_.on_log_rotation = std::move(fn);
  }
  Result<> watch_exits() override;
  void watch_container(const std::string& id, const std::string& bundle, int pid) override {
    exits_.watch_container(id, bundle, pid);
  }
  Task<int> wait_for_exit_code(std::string id, std::string bundle) override {
    return exits_.wait_for_exit_code(std::move(id), std::move(bundle));
  }
  void clear_exit(const std::string& id) override { exits_.clear_exit(id); }
  std::optional<int> recorded_exit(const std::string& id) override { return exits_.recorded_exit(id); }
  bool was_oom_killed(const std::string& bundle) override;
  uint64_t process_start_time(int pid) override { return ExitWatcher::process_start_time(pid); }
  const std::vector<std::string>& capabilities() const override { return capabilities_; }

  FreezerGate& freezer_gate() { return freezer_gate_; }
  // Returns the cgroups that must stay frozen because the lease of a cluster volume has expired. resume()
  // succeeds without thawing such a container. The callback is optional.
  std::function<std::set<std::string>()> fenced_cgroups;

  void stop() { exits_.stop(); }
  auto join() { return scope_.join(); }

 private:
  std::vector<std::string> crun_arguments() const;
  Task<Result<>> run_command(std::string id, std::vector<std::string> args);
  Task<Result<>> remove_with_custom_runtime(std::string id, std::string cgroup);
  SpawnOptions conmon_command(const std::string& container, const std::string& dir,
                              const RuntimeWrapper& wrapper);
  class PrestartedConmon;
  struct Launch;
  Task<void> launch(std::shared_ptr<Launch> pending, SpawnOptions command, std::vector<Fd> child_fds);
  Task<void> wait_for_conmon_pid_file(std::string id);
  Result<int> prepare_bundle(Launch& pending);
  static Result<> send_config(Launch& pending, const std::string& text);
  static Result<> serve_config_from_memory(Launch& pending, const std::string& text);
  SpawnOptions container_command(const ConmonOptions& spec);
  Task<Result<>> launch_with_custom_runtime(std::shared_ptr<Launch> pending, std::string config);
  Task<void> abandon(std::shared_ptr<Launch> pending);
  Task<Result<std::unique_ptr<Conmon>>> replace_if_paused(std::unique_ptr<Conmon> idle_conmon,
                                                          const RuntimeExecOptions& spec);
  Result<std::unique_ptr<Conmon>> launch_conmon(std::shared_ptr<Launch> pending, SpawnOptions command);

  AsioLoop& loop_;
  CrunPaths paths_;
  RuntimeBinary program_;
  CustomRuntimes custom_runtimes_;
  bool preparing_cgroups_ = false;
  ExitWatcher exits_;
  std::multiset<std::string> abandoned_;  // IDs whose unused conmon is exiting
  Event abandoned_changed_;
  std::multiset<std::string> daemonizing_;  // IDs whose conmon.pid may not be written yet
  Event daemonized_;
  std::map<std::string, std::string> compiled_filters_;  // base64 BPF programs by seccomp profile
  std::vector<std::string> capabilities_;
  FreezerGate freezer_gate_{loop_};
  Scope scope_;
  SlimLibrary slim_;
};

}  // namespace panal
