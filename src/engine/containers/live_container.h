// A container with what only a running daemon knows of it, and its execs.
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
  bool is_health_check = false;  // a health check's
  std::string detach_keys;       // as the client wrote them
  std::optional<int> exit_code;
  int pid = 0, rows = 0, columns = 0;
  std::shared_ptr<RunningExec> process;  // null once it has ended
  MonoTime idle_since;                   // its creation, start or end
  Event exited;
};

/// What there may be of a container that is down; kAll: somebody works in its root, which stays mounted for
/// so long, or something went wrong.
enum class Leftovers { kFilesOnly, kUnknown };

class JsonLog;

struct LiveContainer {
 private:
  friend class Records;  // the only one that changes it
  Container record_;

 public:
  explicit LiveContainer(Container stored) : record_(std::move(stored)) {}

  const Container& record = record_;
  AsyncMutex mutex;
  Event changed;             // state, health
  uint64_t exit_count = 0;   // counts ends, for wait?condition=next-exit
  int pending_restarts = 0;  // `docker restart`s under way
  bool removed = false;
  bool interrupted = false;  // the daemon itself ends this life
  std::optional<TimerId> restart_timer;
  Duration restart_delay{0};
  /// Attachments asked for before the start: connected between create and start so that nothing is lost.
  struct PendingAttach {
    bool want_stdin;
    std::unique_ptr<AttachStream> attachment;
    bool ready = false;
  };
  std::vector<std::shared_ptr<PendingAttach>> pending_attaches;
  std::vector<std::string> secret_env;  // for its next life; written nowhere
  bool init_layer = true;  // the builder clears it for BuildKit's RUN steps, which have none in Docker
  std::map<std::string, std::shared_ptr<ExecSession>> execs;
  // ContainerLogs':
  bool compressing_logs = false;  // old log files
  bool processing_log = false;    // to another program, or into the JSON file
  bool log_has_grown = false;     // since it was last looked at for that
  std::shared_ptr<JsonLog> json_log;
  std::set<RootfsLease*>
      file_operations;  // work on its files: the root stays mounted until the last one is gone
  std::unique_ptr<Images::Pin> layer_pin;  // they stay as long as it does
};
using LivePtr = std::shared_ptr<LiveContainer>;

inline bool joins_network(const Container& c) { return network_mode(c).starts_with("container:"); }
/// It is on a network with names: the default bridge alone has none.
inline bool has_embedded_dns(const Container& c) {
  return std::ranges::any_of(c.networks, [](const auto& n) { return n.first != "bridge"; });
}
/// Whom its programs ask for names.
ResolverMode resolver_of(const Container& c, const Networks& networks);
/// The root file systems of its image and of those it mounts.
inline std::vector<std::string> all_layers(const Container& c) {
  std::vector<std::string> out = c.layers;
  for (const auto& m : c.mounts) out.insert(out.end(), m.layers.begin(), m.layers.end());
  return out;
}

/// What a --link leads to.
struct LinkedContainer {
  LivePtr live;
  std::string alias, address, address6;  // the first of either family, and IPv6's
};

/// What is left of a life's first moment, in which a program has neither said anything nor asked for signals
/// yet. Docker takes longer than that to answer a start: whoever stops a container or reads its log right
/// after does not expect to come too early.
constexpr Duration kStartupGracePeriod = 100ms;
inline Duration startup_grace_left(const Container& c, WallTime now) {
  const Duration age = now - c.state.started_at;
  return is_running(c.state.phase) && age >= Duration{0} && age < kStartupGracePeriod
             ? kStartupGracePeriod - age
             : Duration{0};
}

/// A task of the swarm lives once: what ended, or could not begin, is replaced by another.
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
