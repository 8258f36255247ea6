#include "swarm/scheduler/pending_diagnosis.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "base/shell_words.h"
#include "base/text.h"
#include "swarm/scheduler/devices.h"
#include "swarm/scheduler/generic_resources.h"
#include "swarm/scheduler/pending_message.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/scheduler/volume_plugins.h"
#include "swarm/spec/image_platforms.h"
#include "swarm/volumes/mounts.h"

namespace panal {

std::string_view name_of(ObstacleCode code) {
  static constexpr std::string_view kNames[] = {
      "down",   "not-ready", "drained",  "paused", "platform", "constraint",   "processors",
      "memory", "resource",  "replicas", "port",   "device",   "volume-plugin"};
  return kNames[static_cast<size_t>(code)];
}

std::string_view name_of(PendingCode code) {
  static constexpr std::string_view kNames[] = {"no-node", "task-before", "pause", "text"};
  return kNames[static_cast<size_t>(code)];
}

std::optional<PendingDiagnosis> PendingDiagnoser::explain(const ClusterTask& task) {
  if (task.status.state > TaskState::kPending || task.desired_state > TaskState::kRunning)
    return std::nullopt;
  if (task.not_before > now_)
    return PendingDiagnosis{.code = PendingCode::kRestartDelay, .until = task.not_before};
  if (task.status.wait_reason == WaitReason::kNone) return std::nullopt;
  const bool has_cluster_volumes = !cluster_volume_names(store_, task.spec).empty();
  if (const ClusterTask* other = has_cluster_volumes ? nullptr : find_blocking_task(task))
    return PendingDiagnosis{.code = PendingCode::kPreviousTask, .node_id = other->node_id};
  // A global task is bound to one node, so the node is part of the key.
  const std::pair key(task.service_id + task.node_id, task.spec_version);
  const auto cached = cache_.find(key);
  PendingDiagnosis out = cached != cache_.end() ? cached->second : cache_[key] = diagnose(task);
  if (out.code == PendingCode::kOther) out.text = task.status.error;
  return out;
}

// Returns another task of a singleton service that may still be running, if there is one.
const ClusterTask* PendingDiagnoser::find_blocking_task(const ClusterTask& task) const {
  const Service* service = store_.service(task.service_id);
  if (!service || !is_singleton(*service)) return nullptr;
  for (const auto& id : store_.indexes.tasks_by_service(task.service_id)) {
    const ClusterTask* other = store_.task(id);
    const Node* node = store_.node(other->node_id);
    if (id != task.meta.id && node && may_be_running(*other, *node, now_)) return other;
  }
  return nullptr;
}

// ---- Obstacles

static std::optional<Obstacle> availability_obstacle(const Node& node) {
  if (node.state == NodeState::kDown) return Obstacle{ObstacleCode::kNodeDown};
  if (node.state != NodeState::kReady) return Obstacle{ObstacleCode::kNodeNotReady};
  if (node.spec.availability == Availability::kDrain) return Obstacle{ObstacleCode::kNodeDrained};
  if (node.spec.availability == Availability::kPause) return Obstacle{ObstacleCode::kNodePaused};
  return std::nullopt;
}

static std::string format_constraint(const Constraint& constraint) {
  return constraint.key + (constraint.equal ? "==" : "!=") + constraint.value;
}

// Returns every reason why the node cannot run the task. The scheduler applies the same filters, but stops at
// the first one that fails.
std::vector<Obstacle> PendingDiagnoser::obstacles(const Requirements& requirements, const Node& node) {
  const ClusterTask& task = requirements.task;
  std::vector<Obstacle> out;
  if (auto unavailable = availability_obstacle(node)) out.push_back(std::move(*unavailable));
  if (!satisfies_placement(requirements.platforms, node))
    out.push_back({ObstacleCode::kPlatform, node_platform(node.description).text()});
  for (const Constraint& constraint : requirements.constraints)
    if (!matches(constraint, node)) out.push_back({ObstacleCode::kConstraint, format_constraint(constraint)});
  if (const std::string* plugin = find_missing_volume_plugin(task.spec, node))
    out.push_back({ObstacleCode::kVolumePlugin, "lacks the volume plugin " + *plugin});
  if (reserves_resources(task)) add_resource_obstacles(out, task, node);
  // A limit of 0 means none. The task's own slot does not count, because it may start next to its
  // predecessor.
  const uint64_t max_replicas = task.spec.placement.max_replicas;
  if (max_replicas == 0) return out;
  std::set<uint64_t> slots;
  for (const auto& id : store_.indexes.tasks_by_service(task.service_id))
    if (const ClusterTask& other = *store_.task(id); other.node_id == node.meta.id && is_placed(other))
      slots.insert(other.slot);
  slots.erase(task.slot);
  if (slots.size() >= max_replicas)
    out.push_back({ObstacleCode::kMaxReplicas, "", 0, static_cast<double>(max_replicas)});
  return out;
}

// Returns what the node's tasks have reserved. It is computed on the first call for each node.
const Reservations& PendingDiagnoser::reservations_on(const std::string& node_id) {
  const auto [it, inserted] = inventories_.try_emplace(node_id);
  if (inserted)
    for (const auto& id : store_.indexes.tasks_by_node(node_id)) it->second.hold(*store_.task(id));
  return it->second.reservations_on(node_id);
}

// Adds an obstacle for each of the task's reservations that the node cannot satisfy: CPUs, memory, generic
// resources, devices and host ports.
void PendingDiagnoser::add_resource_obstacles(std::vector<Obstacle>& out, const ClusterTask& task,
                                              const Node& node) {
  const Reservations& reserved = reservations_on(node.meta.id);
  const ResourceLimits& requested = task.spec.reservations;
  const auto to_cpus = [](int64_t nano) { return static_cast<double>(nano) / 1e9; };
  const int64_t free_cpus = std::max<int64_t>(0, node.description.nano_cpus - reserved.nano_cpus);
  const int64_t free_memory = std::max<int64_t>(0, node.description.memory_bytes - reserved.memory_bytes);
  if (requested.nano_cpus > free_cpus)
    out.push_back({ObstacleCode::kCpus, "", to_cpus(free_cpus), to_cpus(requested.nano_cpus)});
  if (requested.memory_bytes > free_memory)
    out.push_back({ObstacleCode::kMemory, "", static_cast<double>(free_memory),
                   static_cast<double>(requested.memory_bytes)});
  const auto free = subtract_resources(node.description.generic_resources, reserved.generic);
  for (const GenericResource& resource : requested.generic)
    if (!select_resources(free, {resource}))
      out.push_back({ObstacleCode::kGenericResource, resource.kind, 0, static_cast<double>(resource.count)});
  if (const auto devices = select_devices(node.description.device_offer, task.spec.devices, reserved.devices);
      !devices)
    out.push_back({ObstacleCode::kDevice, singular(explain_shortage(devices.error()))});
  for (const PortConfig& port : task.ports)
    if (port.mode == PublishMode::kHost && port.published &&
        reserved.host_ports.contains({port.protocol, port.published}))
      out.push_back({ObstacleCode::kHostPort, std::to_string(port.published) + "/" + port.protocol});
}

// ---- Suggested commands

// Returns the command that makes the node satisfy a node label constraint. It is empty for any other key, and
// if it would replace a value, on which other services may depend.
static std::string label_command(const Constraint& constraint, const Node& node,
                                 const std::string& node_name) {
  constexpr std::string_view kLabels = "node.labels.";
  if (!lower(constraint.key).starts_with(kLabels)) return "";
  if (constraint.equal && !node_attribute(constraint.key, node).empty()) return "";
  const std::string label = constraint.key.substr(kLabels.size());
  const std::string flag = constraint.equal ? "--label-add " + shell_quote(label + "=" + constraint.value)
                                            : "--label-rm " + shell_quote(label);
  return "docker node update " + flag + " " + node_name;
}

bool exceeds_node(const TaskSpec& spec, const Node& node) {
  return spec.reservations.nano_cpus > node.description.nano_cpus ||
         spec.reservations.memory_bytes > node.description.memory_bytes;
}

// Returns a docker command that removes the obstacle, or an empty string if none is known.
std::string PendingDiagnoser::suggest_command(const Obstacle& obstacle, const ClusterTask& task,
                                              const Node& node) const {
  const std::string node_name =
      shell_quote(node.description.hostname.empty() ? node.meta.id : node.description.hostname);
  if (obstacle.code == ObstacleCode::kNodeDrained || obstacle.code == ObstacleCode::kNodePaused)
    return "docker node update --availability active " + node_name;
  if (obstacle.code == ObstacleCode::kMaxReplicas)
    return fmt::format("docker service update --replicas-max-per-node {} {}", obstacle.needed + 1,
                       task.service_name);
  // A reservation beyond the node's size is a mistake, and the right one is not simply all that is free.
  if (exceeds_node(task.spec, node)) return "";
  // 4 MiB is the smallest valid memory reservation.
  if (obstacle.code == ObstacleCode::kMemory && obstacle.free >= 4 << 20)
    return fmt::format("docker service update --reserve-memory {}m {}",
                       static_cast<int64_t>(obstacle.free) >> 20, task.service_name);
  // The free CPUs are rounded down to two decimal places, so that the suggested reservation fits.
  if (const double cpus = std::floor(obstacle.free * 100) / 100;
      obstacle.code == ObstacleCode::kCpus && cpus > 0)
    return fmt::format("docker service update --reserve-cpu {} {}", cpus, task.service_name);
  if (obstacle.code != ObstacleCode::kConstraint) return "";
  const auto constraint = parse_constraints({obstacle.detail});
  return constraint ? label_command(constraint->front(), node, node_name) : "";
}

// Lists the first few values that the nodes have for the key of a constraint.
static std::string list_attribute_values(const std::string& key, const std::vector<const Node*>& nodes) {
  constexpr size_t kMaxValueBytes = 64;
  std::set<std::string> values;
  for (const Node* node : nodes) {
    const std::string value = to_utf8(node_attribute(key, *node).substr(0, kMaxValueBytes));
    if (value.empty() || values.contains(value)) continue;
    if (values.size() == PendingDiagnoser::kMaxNodes)
      return join(std::vector<std::string>(values.begin(), values.end()), ", ") + " and more";
    values.insert(value);
  }
  return join(std::vector<std::string>(values.begin(), values.end()), ", ");
}

// A node that is down or drained counts, because it is the node that needs a change then.
static std::optional<UnmetConstraint> find_unmet_constraint(const Store& store, const ClusterTask& task) {
  const std::vector<std::string>& expressions = task.spec.placement.constraints;
  const auto constraints = parse_constraints(expressions);
  if (!constraints || constraints->empty()) return std::nullopt;
  std::vector<const Node*> nodes;
  nodes.reserve(store.nodes.size());
  for (const auto& [id, node] : store.nodes) nodes.push_back(&node);

  for (size_t i = 0; i < constraints->size(); ++i) {
    const Constraint& constraint = (*constraints)[i];
    const auto rejects = [&constraint](const Node* node) { return !matches(constraint, *node); };
    if (!std::ranges::all_of(nodes, rejects)) {
      if (i + 1 < constraints->size()) std::erase_if(nodes, rejects);
      continue;
    }
    const char* others = nodes.size() < store.nodes.size() ? " that meet the earlier constraints" : "";
    const std::string values = list_attribute_values(constraint.key, nodes);
    return UnmetConstraint{
        .explanation =
            fmt::format("The service needs {}, but the nodes{} have {}.", format_constraint(constraint),
                        others, values.empty() ? "no value for that key" : "these values: " + values),
        // The flag takes the expression exactly as it is stored.
        .removal_command = fmt::format("docker service update --constraint-rm {} {}",
                                       shell_quote(expressions[i]), shell_quote(task.service_name))};
  }
  return std::nullopt;
}

PendingDiagnosis PendingDiagnoser::diagnose(const ClusterTask& task) {
  std::optional<UnmetConstraint> unmet = find_unmet_constraint(store_, task);
  const std::vector<std::string> volumes = cluster_volume_names(store_, task.spec);
  // Only the leader knows what else a cluster volume is waiting for.
  if (!volumes.empty() && !unmet) return {.code = PendingCode::kOther};
  // On the primary, the task starts without a move of its volumes.
  const ClusterVolume* volume = volumes.empty() ? nullptr : store_.volume_by_name(volumes.front());
  PendingDiagnosis out = explain_no_node(task, volume ? store_.node(volume->primary) : nullptr);
  if (unmet && out.commands.empty()) out.commands.push_back(unmet->removal_command);
  out.unmet_constraint = std::move(unmet);
  return out;
}

// Lists the nodes that reject the task, each with its first obstacle, and suggests commands. Nodes with a
// single obstacle are the most useful, because one command fixes them. Once enough of them are found, the
// rest are only counted, which keeps many pending services cheap in a large cluster. `preferred` comes first
// among its equals. It may be null, and must have an obstacle.
PendingDiagnosis PendingDiagnoser::explain_no_node(const ClusterTask& task, const Node* preferred) {
  struct Candidate {
    const Node* node;
    std::vector<Obstacle> obstacles;
  };
  Requirements requirements{
      task, parse_constraints(task.spec.placement.constraints).value_or(std::vector<Constraint>{}), {}};
  requirements.platforms.placement.platforms = task.spec.placement.platforms;
  requirements.platforms.placement.image_platforms = task.spec.placement.image_platforms;
  std::vector<Candidate> candidates;
  size_t single_obstacle_count = 0;
  if (!task.node_id.empty()) preferred = nullptr;
  if (preferred) candidates.push_back({preferred, obstacles(requirements, *preferred)});
  for (const auto& [id, node] : store_.nodes) {
    // A task that is bound to a node, as in a global service, has no other candidate.
    if (&node == preferred || (!task.node_id.empty() && task.node_id != id)) continue;
    candidates.push_back({&node, obstacles(requirements, node)});
    // If a node fits, the cause lies elsewhere.
    if (candidates.back().obstacles.empty()) return {.code = PendingCode::kOther};
    single_obstacle_count += candidates.back().obstacles.size() == 1;
    if (single_obstacle_count == kMaxNodes) break;
  }
  std::ranges::stable_sort(candidates, {},
                           [](const Candidate& candidate) { return candidate.obstacles.size(); });
  PendingDiagnosis out{.code = PendingCode::kNoNode};
  for (const Candidate& candidate : candidates) {
    if (out.nodes.size() < kMaxNodes)
      out.nodes.push_back({candidate.node->meta.id, candidate.obstacles.front()});
    if (candidate.obstacles.size() > 1 || out.commands.size() >= kMaxCommands) continue;
    const std::string command = suggest_command(candidate.obstacles.front(), task, *candidate.node);
    if (!command.empty() && std::ranges::find(out.commands, command) == out.commands.end())
      out.commands.push_back(command);
  }
  out.omitted_nodes = (task.node_id.empty() ? store_.nodes.size() : candidates.size()) - out.nodes.size();
  return out;
}

}  // namespace panal
