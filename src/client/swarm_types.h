// The responses about services, tasks, nodes, secrets and the swarm, with the fields that Panal's clients
// use. client/decode.h describes how they are decoded.
//
// An update replaces an object's whole spec, so each type also keeps its spec as JSON. Editing that JSON
// preserves the fields that this client does not know.
#pragma once
#include <optional>

#include "base/time.h"
#include "client/decode.h"
#include "model/cluster.h"

namespace panal::client {

// The fields that all swarm objects have.
struct SwarmObject {
  std::string id;
  std::string version;  // An update must name it, and fails if the object has changed since.
  std::string name;
  StringMap labels;
  WallTime created;
  WallTime updated;
  JsonObject spec;

  static SwarmObject decode(const Json& json);
};

struct PublishedPort {
  int64_t published = 0;
  int64_t target = 0;
  std::string protocol;
  bool is_host_mode = false;
  std::string name = {};

  static PublishedPort decode(const Json& json);
};

struct ServiceInfo : SwarmObject {
  enum class UpdateState {
    kNone,
    kUpdating,
    kPaused,
    kCompleted,
    kRollbackStarted,
    kRollbackPaused,
    kRollbackCompleted,
    kUnknown,
  };
  enum class RebalanceState { kIdle, kMoving, kFailed };

  ServiceSpec typed_spec;  // the members of `spec` that the model knows
  std::vector<PublishedPort> ports;
  int64_t job_iteration = 0;  // identifies a job's latest execution; its tasks have the same value
  UpdateState update_state = UpdateState::kNone;
  std::string update_message;
  std::optional<WallTime> update_started = {};  // of the rollback, once one has begun

  // The task counts are reported only on request.
  bool has_task_counts = false;
  int64_t running_tasks = 0;
  int64_t desired_tasks = 0;
  int64_t completed_tasks = 0;

  // Rebalancing is a Panal extension.
  RebalanceState rebalance_state = RebalanceState::kIdle;
  int64_t rebalanced_tasks = 0;
  std::string rebalance_message;

  const std::string& image() const { return typed_spec.task.container.image; }
  bool is_job() const { return panal::is_job(typed_spec.mode); }
  // Whether the last update has turned into a rollback, which may have ended.
  bool has_rollback() const {
    using enum UpdateState;
    return update_state == kRollbackStarted || update_state == kRollbackPaused ||
           update_state == kRollbackCompleted;
  }
  bool is_global() const {
    return typed_spec.mode == ServiceMode::kGlobal || typed_spec.mode == ServiceMode::kGlobalJob;
  }
  // Whether the swarm never stops replacing the tasks that exit with code 0.
  bool always_restarts() const;
  // Returns the number of replicas or of a job's completions, or 0 for a global service.
  int64_t slot_count() const;
  Duration update_monitor() const;
  static ServiceInfo decode(const Json& json);
};

struct TaskInfo {
  // A task passes through the states in this order.
  enum class State {
    kUnknown,
    kNew,
    kAllocated,
    kPending,
    kAssigned,
    kAccepted,
    kPreparing,
    kReady,
    kStarting,
    kRunning,
    kComplete,
    kShutdown,
    kFailed,
    kRejected,
    kRemove,
    kOrphaned,
  };
  // Why the scheduler has found no node for a pending task.
  enum class SchedulingFailure {
    kNone,
    kTransient,  // Other tasks may exit, or nodes may return.
    kPermanent,  // Only constraints and platforms exclude the nodes, and only an operator changes those.
  };

  std::string id;
  std::string service_id;
  std::string node_id;
  int64_t slot = 0;  // 0 for a task of a global service
  int64_t job_iteration = 0;
  WallTime created;
  std::string image;
  bool has_tty = false;
  State desired_state = State::kUnknown;
  State state = State::kUnknown;
  std::optional<WallTime> state_changed;
  std::string error;
  SchedulingFailure scheduling_failure = SchedulingFailure::kNone;
  std::string container_id;
  std::optional<int64_t> exit_code;
  std::vector<PublishedPort> host_ports;
  std::string volume_warning = {};  // such as that the task's data is on another node

  bool has_failed() const { return state == State::kFailed || state == State::kRejected; }
  bool is_terminal() const { return state > State::kRunning; }
  bool is_unschedulable() const { return scheduling_failure != SchedulingFailure::kNone; }
  static TaskInfo decode(const Json& json);
};

// Returns the API's name, such as "running", or an empty string for kUnknown.
std::string_view task_state_name(TaskInfo::State state);
// Returns the API's name, such as "updating", or an empty string for kNone and kUnknown.
std::string_view update_state_name(ServiceInfo::UpdateState state);

struct NodeInfo : SwarmObject {
  std::string hostname;
  std::string role;          // "worker" or "manager"
  std::string availability;  // "active", "pause" or "drain"
  std::string state;         // such as "ready" or "down"
  std::string reachability;  // empty for a worker
  bool is_leader = false;
  std::string engine_version;
  std::string trust_root;  // PEM

  // The progress display counts these nodes to estimate how many tasks a global job must complete.
  bool accepts_tasks() const { return state != "down" && availability == "active"; }
  static NodeInfo decode(const Json& json);
};

// What a node's daemon reports about its installation. A Panal extension.
struct NodeUpgradeInfo {
  std::string version;
  std::string architecture;
  std::string installation;  // "archive", "package", or "other" if the daemon cannot upgrade itself
  std::string obstacle;      // a setting that forbids an upgrade
  std::string received;      // the SHA-256 of the release that is ready for installation
  bool is_in_progress = false;
  std::string error;  // of the last upgrade

  static NodeUpgradeInfo decode(const Json& json);
};

// A secret or a config.
struct SecretInfo : SwarmObject {
  std::string driver;

  static SecretInfo decode(const Json& json);
};

struct SwarmInfo : SwarmObject {
  struct BlockingNode {
    std::string id, hostname, state;
    bool operator==(const BlockingNode&) const = default;
  };

  std::string worker_token;
  std::string manager_token;
  std::string trust_root;  // PEM
  bool is_rotating_root = false;
  std::vector<BlockingNode> rotation_blockers;

  static SwarmInfo decode(const Json& json);
};

// The daemon's own membership in a swarm.
struct LocalNodeInfo {
  std::string hostname;
  std::string state;    // such as "inactive", "active" or "locked"
  std::string node_id;  // empty outside a swarm
  std::string address;
  bool is_manager = false;
  std::string trust_root;       // PEM; only managers report it
  StringMap manager_addresses;  // by node ID
  int64_t node_count = 0;       // only managers report it

  // Decodes the response of GET /info.
  static LocalNodeInfo decode(const Json& json);
};

}  // namespace panal::client
