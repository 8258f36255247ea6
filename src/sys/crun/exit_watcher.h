// Detects container exits, OOM kills and log rotations with inotify. conmon renames a file with the exit code
// into the exits directory, even while no daemon runs. A killed conmon records nothing, so the daemon also
// watches the container's pidfd and records 137 in that case.
//
// A run is one execution of a container's process.
#pragma once
#include <functional>
#include <map>

#include "sys/loop/async_fd.h"

namespace panal {

class ExitWatcher {
 public:
  // `exits_dir` is conmon's --exit-dir. `wait_for_pid_file` returns once a container's conmon.pid is written.
  // The owner joins `scope` after stop().
  ExitWatcher(AsioLoop& loop, Scope& scope, std::string exits_dir,
              std::function<Task<void>(std::string id)> wait_for_pid_file)
      : loop_(loop),
        scope_(scope),
        exits_dir_(std::move(exits_dir)),
        wait_for_pid_file_(std::move(wait_for_pid_file)) {}

  Result<> start();
  void stop();

  // io/runtime.h describes these methods and callbacks under the same names.
  void watch_container(const std::string& id, const std::string& bundle, int pid);
  Task<int> wait_for_exit_code(std::string id, std::string bundle);
  void clear_exit(const std::string& id);
  std::optional<int> recorded_exit(const std::string& id);
  static uint64_t process_start_time(int pid);
  std::function<void(std::string id, int exit_code)> on_exit;
  std::function<void(std::string id)> on_log_rotation, on_oom;

 private:
  Task<void> event_loop();
  void read_events(std::string_view events);
  Task<void> watch_process(std::string id, std::string bundle, int pid, int memory_watch, uint64_t run);
  int watch_memory(const std::string& id, int pid);
  void report_oom_kills(int watch);
  void unwatch_memory(int watch);

  AsioLoop& loop_;
  Scope& scope_;
  const std::string exits_dir_;
  const std::function<Task<void>(std::string id)> wait_for_pid_file_;
  int exits_watch_ = -1;
  std::map<int, std::string> bundle_watches_;  // container IDs by the inotify watch of their bundle
  // container ID and path by memory.events watch
  std::map<int, std::pair<std::string, std::string>> memory_watches_;
  std::unique_ptr<AsyncFd> inotify_;
  std::map<std::string, uint64_t> runs_;  // the run of each container whose exit is not recorded yet
  uint64_t next_run_ = 1;
};

}  // namespace panal
