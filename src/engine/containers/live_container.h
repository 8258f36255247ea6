// The in-memory state of a container and of its execs. Only the record is stored; everything else is lost
// when the daemon exits.
#pragma once
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "container/oci_spec.h"
#include "engine/images/images.h"
#include "engine/networks/networks.h"
#include "io/async_mutex.h"
#include "io/rootfs_files.h"
#include "io/runtime.h"

namespace panal {

struct ExecSession {
  std::string id, container_id;
  ExecConfig config;
  bool attach_stdin = false, attach_stdout = true, attach_stderr = true, started = false, running = false;
  bool is_health_check = false;
  std::string detach_keys;  // as the client sent them
  std::optional<int> exit_code;
  int pid = 0, rows = 0, columns = 0;
  std::shared_ptr<RunningExec> process;  // null after the exit
  MonoTime idle_since;                   // the time of its creation, start or exit
  Event exited;
};

// What may remain of a container after teardown. kUnknown means that a file operation keeps its root file
// system mounted, or that a step has failed.
enum class Leftovers { kFilesOnly, kUnknown };

class JsonLog;

struct LiveContainer {
 private:
  friend class Records;  // the only writer of the record
  Container record_;

 public:
  explicit LiveContainer(Container stored) : record_(std::move(stored)) {}

  const Container& record = record_;
  AsyncMutex mutex;
  Event changed;             // the state or health has changed
  uint64_t exit_count = 0;   // also identifies the current run
  int pending_restarts = 0;  // `docker restart` requests in progress
  bool removed = false;
  bool interrupted = false;  // the daemon is stopping this run itself
  std::optional<TimerId> restart_timer;
  Duration restart_delay{0};
  // An attach that was requested before the start. It is connected before the process starts, so that no
  // output is lost.
  struct PendingAttach {
    bool want_stdin;
    std::unique_ptr<AttachStream> attachment;
    bool ready = false;
  };
  std::vector<std::shared_ptr<PendingAttach>> pending_attaches;
  std::vector<std::string> secret_env;  // for the next run; never stored
  // The builder clears this for BuildKit's RUN steps, which have no init layer in Docker.
  bool init_layer = true;
  std::map<std::string, std::shared_ptr<ExecSession>> execs;
  // The following fields belong to ContainerLogs.
  bool compressing_logs = false;
  bool processing_log = false;  // converting or forwarding
  bool log_has_grown = false;   // since the last pass
  std::shared_ptr<JsonLog> json_log;
  std::set<RootfsLease*> file_operations;  // they keep the root file system mounted
  std::unique_ptr<Images::Pin> layer_pin;  // keeps the image's layers from being deleted
};
using LivePtr = std::shared_ptr<LiveContainer>;

inline bool joins_network(const Container& c) { return network_mode(c).starts_with("container:"); }
// Returns whether the container is on a network with DNS names, which is any but the default bridge.
inline bool has_embedded_dns(const Container& c) {
  return std::ranges::any_of(c.networks, [](const auto& n) { return n.first != "bridge"; });
}
// Returns which name server the container uses.
ResolverMode resolver_of(const Container& c, const Networks& networks);
// Returns the layers of the container's image and of its image mounts.
inline std::vector<std::string> all_layers(const Container& c) {
  std::vector<std::string> out = c.layers;
  for (const auto& m : c.mounts) out.insert(out.end(), m.layers.begin(), m.layers.end());
  return out;
}

// The target of a link.
struct LinkedContainer {
  LivePtr live;
  std::string alias, address, address6;  // `address` is IPv6 only if there is no IPv4 address
};

// A process that has just started has neither written output nor installed signal handlers. Docker takes
// longer than this to respond to a start, so clients do not expect a stop or a log request to come too early.
constexpr Duration kStartupGracePeriod = 100ms;
inline Duration startup_grace_left(const Container& c, WallTime now) {
  const Duration age = now - c.state.started_at;
  return is_running(c.state.phase) && age >= Duration{0} && age < kStartupGracePeriod
             ? kStartupGracePeriod - age
             : Duration{0};
}

// A swarm task runs only once. After an exit or a failed start, the swarm replaces it.
inline bool is_finished_task(const Container& c) {
  return c.managed_by_swarm && !is_up(c.state.phase) &&
         (c.state.phase != Phase::kCreated || !c.state.error.empty());
}
inline Error finished_task_error(const Container& c) {
  return {Code::kConflict,
          "container " + c.name +
              " belonged to a service task and is not started again: the swarm replaces stopped tasks; to "
              "restart the service, run \"docker service update --force\""};
}

inline Error not_running_error(const Container& c) {
  return {Code::kConflict, "container " + c.id + " is not running"};
}
inline Error restarting_error(const Container& c) {
  return {Code::kConflict, "Container " + c.id + " is restarting, wait until the container is running"};
}
inline Result<> check_can_exec(const Container& c) {
  if (c.state.phase == Phase::kPaused)
    return fail(Code::kConflict, "Container " + c.name + " is paused, unpause the container before exec");
  if (c.state.phase == Phase::kRestarting) return fail(restarting_error(c));
  if (c.state.phase != Phase::kRunning) return fail(not_running_error(c));
  return {};
}

}  // namespace panal
