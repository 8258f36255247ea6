// The engine's interface to the OCI runtime. Each container runs under a conmon process that outlives the
// daemon. sys/crun implements it with conmon and crun.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "io/stream.h"
#include "model/limits.h"
#include "model/named_runtime.h"

namespace panal {

// The reasons with which create() and exec() report that the container's command cannot run.
inline constexpr ErrorReason kCommandNotFound{"command not found"};
inline constexpr ErrorReason kCommandNotExecutable{"command not executable"};

struct ConmonOptions {
  std::string id;
  std::string bundle;  // The directory for config.json, the log and sockets.
  bool tty = false, open_stdin = false, stdin_once = false;
  bool has_user_namespace = false;
  std::optional<NamedRuntime> program;  // The OCI runtime; by default, the built-in one.
  std::string log_path;                 // If empty, output is discarded.
  int64_t log_max_bytes = 0;            // conmon rotates the log file at this size; 0 for no limit.
};
// A conmon process that waits for the command to create its container. Destroying this object before that
// stops the process, and Runtime::remove() waits for it to exit.
class Conmon {
 public:
  virtual ~Conmon() = default;
  // Returns false if the process has exited prematurely.
  virtual bool is_waiting() const = 0;
};
struct RuntimeCreateOptions {
  std::string config_json;  // The OCI runtime configuration.
  std::string secret_json;  // Replaces config_json if it has secrets. It is never written to disk.
  std::string program;      // The container's executable, for error messages.
  std::string seccomp;      // The filter in config_json, if any. The runtime may cache its compiled form.
  // OCI annotations. create() inserts them into both configurations, which must not have any.
  std::map<std::string, std::string> annotations;
};

// The output and standard input of a container or exec.
class AttachStream {
 public:
  virtual ~AttachStream() = default;
  struct Chunk {
    int stream = 1;  // 1 for stdout, 2 for stderr.
    std::string data;
  };
  // Returns the next output. An empty chunk means that all output has been delivered.
  virtual Task<Result<Chunk>> read() = 0;
  virtual Task<Result<>> write(std::string_view data) = 0;
  virtual void close_stdin() = 0;
  virtual void close() = 0;
};

struct RuntimeExecOptions {
  std::string container_id, exec_id;
  std::string container_bundle;
  std::string dir;           // A directory for this exec alone.
  std::string process_json;  // The OCI process object.
  std::string program;
  bool tty = false, open_stdin = false, attach = true;
  int rows = 0, columns = 0;  // The initial size of the terminal, if the client has set one.
  int oom_score_adj = 0;
  uint32_t uid = 0;                     // The user inside the container.
  uint32_t root_uid = 0, root_gid = 0;  // The host IDs of the container's root, in a user namespace.
};

class RunningExec {
 public:
  virtual ~RunningExec() = default;
  virtual int pid() const = 0;
  // Returns null if the exec was started without `attach`.
  virtual AttachStream* attachment() = 0;
  // Waits for the exit code. Call it only once.
  virtual Task<Result<int>> wait() = 0;
  virtual void resize(int rows, int columns) = 0;
};

// One counter of a block device.
struct BlkioCounter {
  uint64_t major = 0, minor = 0;
  std::string op;  // read, write, ...
  uint64_t value = 0;
};
// A container's resource usage, as its cgroup reports it.
struct CgroupStats {
  bool v2 = false;
  // `host_cpu_ns` is the CPU time of the whole host, which the API reports as system_cpu_usage.
  uint64_t cpu_total_ns = 0, cpu_system_ns = 0, cpu_user_ns = 0, host_cpu_ns = 0;
  std::vector<uint64_t> per_cpu_ns;  // Only with cgroup v1.
  uint64_t periods = 0, throttled_periods = 0, throttled_ns = 0;
  // `memory_peak_bytes` is the peak usage, not the limit in memory.max. It is reported only with cgroup v1.
  uint64_t memory_bytes = 0, memory_peak_bytes = 0, memory_limit_bytes = 0, memory_failures = 0;
  std::map<std::string, uint64_t> memory;  // memory.stat
  uint64_t pids = 0, pids_limit = 0;       // A limit of 0 means unlimited.
  std::vector<BlkioCounter> io_bytes, io_operations;
  int online_cpus = 1;
};

class Runtime {
 public:
  virtual ~Runtime() = default;
  // Announces that a container will start soon, so that slow kernel operations can begin early. It is
  // harmless if no start follows.
  virtual void prepare_for_start() = 0;
  // Starts the container's conmon, which initializes while the caller prepares the root filesystem and the
  // network.
  virtual Result<std::unique_ptr<Conmon>> start_conmon(ConmonOptions spec) = 0;
  // Creates the container and returns the PID of its init process, which waits for start().
  virtual Task<Result<int>> create(std::unique_ptr<Conmon> conmon, RuntimeCreateOptions spec) = 0;
  // Lets the init process execute the container's command.
  virtual Task<Result<>> start(std::string id) = 0;
  virtual Task<Result<std::unique_ptr<AttachStream>>> attach(const std::string& bundle, bool want_stdin) = 0;
  virtual void resize(const std::string& bundle, int rows, int columns) = 0;
  virtual Result<> signal(int pid, int signal) = 0;
  virtual Task<Result<>> pause(const std::string& id) = 0;
  // Succeeds without thawing the container while is_fenced() is true for its cgroup.
  virtual Task<Result<>> resume(const std::string& id) = 0;
  // Returns whether a cgroup is frozen or freezing. A restarted daemon uses it to find paused containers.
  virtual bool is_frozen(const std::string& cgroup) = 0;
  // Returns whether the cgroup is kept frozen because the lease of a cluster volume has expired.
  virtual bool is_fenced(const std::string& /*cgroup*/) { return false; }
  struct Update {
    std::string id, bundle, cgroup;
    std::string resources_json;  // The OCI "resources" object.
    // Removals of limits, which the OCI format cannot express.
    bool no_pids_limit = false, no_cpu_quota = false;
    std::vector<DeviceLimit> removed_device_limits;
  };
  // Changes the resource limits of a running container.
  virtual Task<Result<>> update(Update update) = 0;
  // Removes the runtime's state and the cgroup of a container, killing the container first if necessary.
  virtual Task<Result<>> remove(const std::string& id, const std::string& cgroup) = 0;
  // Waits for creates that were in progress when the previous daemon process died. Afterwards, remove() finds
  // everything that they created.
  virtual Task<void> wait_for_orphaned_creates() = 0;
  // Like start_conmon(), for an exec. It ignores `process_json` and `program`.
  virtual Result<std::unique_ptr<Conmon>> start_exec_conmon(const RuntimeExecOptions& spec) = 0;
  // The other fields of `spec` must equal those passed to start_exec_conmon().
  virtual Task<Result<std::unique_ptr<RunningExec>>> exec(std::unique_ptr<Conmon> conmon,
                                                          RuntimeExecOptions spec) = 0;
  // Waits for the exit of a container's or exec's conmon that was destroyed unused.
  virtual Task<void> wait_for_conmon_exit(std::string id) = 0;
  // `cgroup` is a path such as "/panal/ID".
  virtual Result<CgroupStats> usage(const std::string& cgroup) = 0;
  virtual std::set<int> processes(const std::string& cgroup) = 0;
  // Runs the host's ps and returns its output.
  virtual Task<Result<std::string>> ps(std::vector<std::string> args) = 0;
  // Calls `fn` for every container that exits. After watch_exits(), that includes those that exited while the
  // daemon was stopped.
  virtual void on_exit(std::function<void(std::string id, int exit_code)> fn) = 0;
  virtual Result<> watch_exits() = 0;
  // Calls `fn` at the first OOM kill in each run of a container.
  virtual void on_oom(std::function<void(std::string id)> fn) = 0;
  // Calls `fn` after conmon has rotated a container's log. Several rotations in a row may cause only one
  // call.
  virtual void on_log_rotation(std::function<void(std::string id)> fn) = 0;
  // Watches a running container for OOM kills, log rotations and its exit. create() does this itself, so call
  // it only for a container of an earlier daemon. If conmon is killed, the exit code is lost and reported as
  // 137.
  virtual void watch_container(const std::string& id, const std::string& bundle, int pid) = 0;
  // Returns the exit code of a container that has exited, waiting briefly for conmon to write it. Returns 137
  // if it is unknown.
  virtual Task<int> wait_for_exit_code(std::string id, std::string bundle) = 0;
  // Deletes the exit record of a container, before a restart or after removal.
  virtual void clear_exit(const std::string& id) = 0;
  // Returns the exit code in the container's exit record, or nullopt if there is none. It does not wait.
  virtual std::optional<int> recorded_exit(const std::string& id) = 0;
  virtual bool was_oom_killed(const std::string& bundle) = 0;
  // Returns the start time of a process in clock ticks since boot, or 0 if it does not exist. It detects
  // reused PIDs.
  virtual uint64_t process_start_time(int pid) = 0;
  // The capabilities that the daemon holds, such as "CAP_CHOWN". A container cannot get any others.
  virtual const std::vector<std::string>& capabilities() const = 0;
};

}  // namespace panal
