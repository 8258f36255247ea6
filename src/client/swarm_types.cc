#include "client/swarm_types.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "model/service_request.h"

namespace panal::client {

// Indexed by TaskInfo::State.
static constexpr std::array<std::string_view, 16> kTaskStateNames = {
    "",         "new",     "allocated", "pending",  "assigned", "accepted", "preparing", "ready",
    "starting", "running", "complete",  "shutdown", "failed",   "rejected", "remove",    "orphaned"};

// Indexed by ServiceInfo::UpdateState. A name that is not listed becomes the last enumerator, kUnknown.
static constexpr std::array<std::string_view, 7> kUpdateStateNames = {
    "", "updating", "paused", "completed", "rollback_started", "rollback_paused", "rollback_completed"};

static TaskInfo::State parse_task_state(std::string_view name) {
  const auto found = std::ranges::find(kTaskStateNames, name);
  if (found == kTaskStateNames.end()) return TaskInfo::State::kUnknown;
  return static_cast<TaskInfo::State>(found - kTaskStateNames.begin());
}

static ServiceInfo::UpdateState parse_update_state(std::string_view name) {
  return static_cast<ServiceInfo::UpdateState>(std::ranges::find(kUpdateStateNames, name) -
                                               kUpdateStateNames.begin());
}

static WallTime time_at(const Json& json, JsonPath path) {
  return parse_rfc3339(string_at(json, path)).value_or(WallTime{});
}

std::string_view task_state_name(TaskInfo::State state) {
  return kTaskStateNames[static_cast<size_t>(state)];
}

std::string_view update_state_name(ServiceInfo::UpdateState state) {
  return state == ServiceInfo::UpdateState::kUnknown ? "" : kUpdateStateNames[static_cast<size_t>(state)];
}

SwarmObject SwarmObject::decode(const Json& json) {
  return {.id = string_at(json, {"ID"}),
          .version = string_at(json, {"Version", "Index"}),
          .name = string_at(json, {"Spec", "Name"}),
          .labels = string_map_at(json, {"Spec", "Labels"}),
          .created = time_at(json, {"CreatedAt"}),
          .updated = time_at(json, {"UpdatedAt"}),
          .spec = object_at(json, {"Spec"})};
}

PublishedPort PublishedPort::decode(const Json& json) {
  return {.published = int_at(json, {"PublishedPort"}),
          .target = int_at(json, {"TargetPort"}),
          .protocol = string_at(json, {"Protocol"}),
          .is_host_mode = string_at(json, {"PublishMode"}) == "host",
          .name = string_at(json, {"Name"})};
}

bool ServiceInfo::always_restarts() const {
  const TaskRestartPolicy& policy = typed_spec.task.restart;
  return !is_job() && policy.condition == RestartCondition::kAny &&
         (policy.max_attempts == 0 || policy.window > 0);
}

int64_t ServiceInfo::slot_count() const {
  return is_global() ? 0
                     : static_cast<int64_t>(is_job() ? typed_spec.total_completions : typed_spec.replicas);
}

Duration ServiceInfo::update_monitor() const {
  const int64_t monitor = typed_spec.update ? typed_spec.update->monitor : 0;
  return Duration(monitor != 0 ? monitor : UpdateConfig{}.monitor);
}

ServiceInfo ServiceInfo::decode(const Json& json) {
  ServiceInfo out{SwarmObject::decode(json)};
  Json spec = out.spec;
  out.typed_spec = take_service_spec(spec);
  out.ports = decode_list<PublishedPort>(json, {"Endpoint", "Ports"});
  out.job_iteration = int_at(json, {"JobStatus", "JobIteration", "Index"});
  out.update_state = parse_update_state(string_at(json, {"UpdateStatus", "State"}));
  out.update_message = string_at(json, {"UpdateStatus", "Message"});
  out.update_started = parse_rfc3339(string_at(json, {"UpdateStatus", "StartedAt"}));

  out.has_task_counts = find_at(json, {"ServiceStatus"}) != nullptr;
  out.running_tasks = int_at(json, {"ServiceStatus", "RunningTasks"});
  out.desired_tasks = int_at(json, {"ServiceStatus", "DesiredTasks"});
  out.completed_tasks = int_at(json, {"ServiceStatus", "CompletedTasks"});

  const std::string rebalance = string_at(json, {"RebalanceStatus", "State"});
  if (rebalance == "moving") out.rebalance_state = RebalanceState::kMoving;
  if (rebalance == "failed") out.rebalance_state = RebalanceState::kFailed;
  out.rebalanced_tasks = int_at(json, {"RebalanceStatus", "Moved"});
  out.rebalance_message = string_at(json, {"RebalanceStatus", "Message"});
  return out;
}

// The API reports the causes only as text, as in "no suitable node: ... (scheduling constraints not satisfied
// on 2 nodes; insufficient resources on 1 node)".
static TaskInfo::SchedulingFailure parse_scheduling_failure(TaskInfo::State state, const std::string& error) {
  using enum TaskInfo::SchedulingFailure;
  if (state != TaskInfo::State::kPending || !error.starts_with("no suitable node")) return kNone;
  const size_t open = error.rfind('(');
  if (open == std::string::npos) return kTransient;
  const auto is_permanent = [](const std::string& cause) {
    return trim(cause).starts_with("scheduling constraints not satisfied") ||
           trim(cause).starts_with("unsupported platform");
  };
  return std::ranges::all_of(split(error.substr(open + 1), ';'), is_permanent) ? kPermanent : kTransient;
}

TaskInfo TaskInfo::decode(const Json& json) {
  const Json* exit_code = find_at(json, {"Status", "ContainerStatus", "ExitCode"});
  const State state = parse_task_state(string_at(json, {"Status", "State"}));
  const std::string error = string_at(json, {"Status", "Err"});
  // Unlike an error, the warning is also appended to the message.
  const bool is_warning = string_at(json, {"Status", "Message"}).ends_with("; " + error);
  return {.id = string_at(json, {"ID"}),
          .service_id = string_at(json, {"ServiceID"}),
          .node_id = string_at(json, {"NodeID"}),
          .slot = int_at(json, {"Slot"}),
          .job_iteration = int_at(json, {"JobIteration", "Index"}),
          .created = time_at(json, {"CreatedAt"}),
          .image = string_at(json, {"Spec", "ContainerSpec", "Image"}),
          .has_tty = bool_at(json, {"Spec", "ContainerSpec", "TTY"}),
          .desired_state = parse_task_state(string_at(json, {"DesiredState"})),
          .state = state,
          .state_changed = parse_rfc3339(string_at(json, {"Status", "Timestamp"})),
          .error = error,
          .scheduling_failure = parse_scheduling_failure(state, error),
          .container_id = string_at(json, {"Status", "ContainerStatus", "ContainerID"}),
          .exit_code = exit_code ? std::optional(int_at(*exit_code, {})) : std::nullopt,
          .host_ports = decode_list<PublishedPort>(json, {"Status", "PortStatus", "Ports"}),
          .volume_warning = is_warning ? error : ""};
}

NodeInfo NodeInfo::decode(const Json& json) {
  NodeInfo out{SwarmObject::decode(json)};
  out.hostname = string_at(json, {"Description", "Hostname"});
  out.role = string_at(json, {"Spec", "Role"});
  out.availability = string_at(json, {"Spec", "Availability"});
  out.state = string_at(json, {"Status", "State"});
  out.reachability = string_at(json, {"ManagerStatus", "Reachability"});
  out.is_leader = bool_at(json, {"ManagerStatus", "Leader"});
  out.engine_version = string_at(json, {"Description", "Engine", "EngineVersion"});
  out.trust_root = string_at(json, {"Description", "TLSInfo", "TrustRoot"});
  return out;
}

NodeUpgradeInfo NodeUpgradeInfo::decode(const Json& json) {
  return {.version = string_at(json, {"Version"}),
          .architecture = string_at(json, {"Architecture"}),
          .installation = string_at(json, {"Installation"}),
          .obstacle = string_at(json, {"Obstacle"}),
          .received = string_at(json, {"Received"}),
          .is_in_progress = bool_at(json, {"InProgress"}),
          .error = string_at(json, {"Error"})};
}

SecretInfo SecretInfo::decode(const Json& json) {
  return {SwarmObject::decode(json), string_at(json, {"Spec", "Driver", "Name"})};
}

SwarmInfo SwarmInfo::decode(const Json& json) {
  SwarmInfo out{SwarmObject::decode(json)};
  out.worker_token = string_at(json, {"JoinTokens", "Worker"});
  out.manager_token = string_at(json, {"JoinTokens", "Manager"});
  out.trust_root = string_at(json, {"TLSInfo", "TrustRoot"});
  out.is_rotating_root = bool_at(json, {"RootRotationInProgress"});
  for (const Json& node : array_at(json, {"RootRotationStatus", "WaitingFor"}))
    out.rotation_blockers.push_back(
        {string_at(node, {"ID"}), string_at(node, {"Hostname"}), string_at(node, {"State"})});
  return out;
}

LocalNodeInfo LocalNodeInfo::decode(const Json& json) {
  LocalNodeInfo out{.hostname = string_at(json, {"Name"}),
                    .state = string_at(json, {"Swarm", "LocalNodeState"}),
                    .node_id = string_at(json, {"Swarm", "NodeID"}),
                    .address = string_at(json, {"Swarm", "NodeAddr"}),
                    .is_manager = bool_at(json, {"Swarm", "ControlAvailable"}),
                    .trust_root = string_at(json, {"Swarm", "Cluster", "TLSInfo", "TrustRoot"})};
  out.node_count = int_at(json, {"Swarm", "Nodes"});
  for (const Json& manager : array_at(json, {"Swarm", "RemoteManagers"}))
    out.manager_addresses[string_at(manager, {"NodeID"})] = string_at(manager, {"Addr"});
  return out;
}

}  // namespace panal::client
