// The in-memory state of a container and of its execs. Only the record is stored; everything else is lost
// when the daemon exits. A LiveContainer outlives its removal for as long as a request refers to it.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "container/lifecycle/state.h"
#include "container/oci_spec.h"
#include "engine/images/images.h"
#include "io/async_mutex.h"
#include "io/rootfs_files.h"
#include "io/runtime.h"

namespace panal {

struct ExecSession {
  std::string id, container_id;
  ExecConfig config;
  bool attach_stdin = false, attach_stdout = true, attach_stderr = true;
  bool started = false, running = false;
  bool is_internal_command = false;  // see Execs::run_internal_command()
  std::string detach_keys;           // as the client sent them
  std::string creator;               // the user of the API, if any
  std::optional<int> exit_code;
  int pid = 0, rows = 0, columns = 0;
  std::shared_ptr<RunningExec> process;  // null after the exit
  // The time of its creation, start or exit. It decides when an exec that is not running may be evicted.
  MonoTime idle_since;
  Event exited;
};
using ExecPtr = std::shared_ptr<ExecSession>;

// An attach that was requested before the start. It is connected before the process starts, so that no output
// is lost.
struct PendingAttach {
  bool want_stdin = false;
  bool ready = false;
  std::unique_ptr<AttachStream> stream;  // null if the start has failed
};

class JsonLog;

struct LogActivity {
  bool processing = false;  // converting or forwarding
  bool compressing = false;
  bool has_grown = false;  // since the last pass
  std::shared_ptr<JsonLog> json;
};

class LiveContainer {
  friend class Records;  // the only writer of the record
  Container record_;

 public:
  explicit LiveContainer(Container stored) : record_(std::move(stored)) {}

  lifecycle::State state() const { return lifecycle::state_of(record, memory); }

  const Container& record = record_;
  lifecycle::Memory memory;  // only LifecycleDriver changes it
  const bool& removed = memory.removed;
  const uint64_t& exit_count = memory.exit_count;

  // Serializes the commands that change the container. Readers need no lock.
  AsyncMutex mutex;
  // Notified when the state, the health or the log has changed.
  Event changed;
  // Counts the `docker restart` requests in progress. Other requests wait instead of finding the container
  // exited between the two runs.
  int pending_restarts = 0;
  std::unique_ptr<Images::Pin> layer_pin;  // keeps the image's layers from being deleted

  // The builder sets these before it starts a RUN step.
  std::vector<std::string> secret_env;  // never stored
  bool init_layer = true;               // BuildKit's steps have none in Docker

  std::vector<std::shared_ptr<PendingAttach>> pending_attaches;  // belongs to ContainerStreams
  std::map<std::string, ExecPtr> execs;                          // belongs to Execs
  std::set<RootfsLease*> leases;                                 // belongs to ContainerMounts
  std::optional<MonoTime> hold_ended;                            // belongs to RestartScheduler
  LogActivity log;                                               // belongs to ContainerLogs
};
using LivePtr = std::shared_ptr<LiveContainer>;

// Returns the ID or name in a namespace mode of the form "container:X".
inline std::optional<std::string> joined_container(std::string_view mode) {
  constexpr std::string_view kPrefix = "container:";
  if (!mode.starts_with(kPrefix)) return std::nullopt;
  return std::string(mode.substr(kPrefix.size()));
}

inline bool joins_network(const Container& c) { return network_mode(c).starts_with("container:"); }

// Returns the layers of the container's image and of its image mounts.
inline std::vector<std::string> all_layers(const Container& c) {
  std::vector<std::string> layers = c.layers;
  for (const auto& mount : c.mounts) layers.insert(layers.end(), mount.layers.begin(), mount.layers.end());
  return layers;
}

}  // namespace panal
