#include "api/ui/rows.h"

#include <algorithm>

#include "api/cluster/job_status.h"
#include "store/rules.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/orchestrator/spec_change.h"

namespace panal {

// Returns Unix seconds with millisecond precision, as an integer if there is no fraction.
Json Row::seconds(WallTime time) {
  const int64_t ms = time.time_since_epoch() / 1ms;
  if (ms % 1000 == 0) return ms / 1000;
  return static_cast<double>(ms) / 1000;
}

std::string display_image(const std::string& image) {
  const size_t digest = image.find('@');
  if (digest == std::string::npos) return image;
  const size_t slash = image.rfind('/', digest), colon = image.rfind(':', digest);
  const bool has_tag = colon != std::string::npos && (slash == std::string::npos || colon > slash);
  return has_tag ? image.substr(0, digest) : image;
}

// ---- Nodes

Json node_row(const Node& node, uint64_t leader) {
  const bool is_manager = node.raft_id != 0, is_leader = is_manager && node.raft_id == leader;
  const NodeDescription& description = node.description;
  return Row()
      .with("id", node.meta.id)
      .with("name", description.hostname)
      .with("role", is_manager ? "manager" : "worker")
      .with("leader", is_leader)
      .with("reachable", is_leader || (is_manager && node.reachable))
      .with("state", name_of(node.state))
      .with("availability", name_of(node.spec.availability))
      .with("address", node.address)
      .with("cpus", static_cast<double>(description.nano_cpus) / 1e9)
      .with("memory", description.memory_bytes)
      .with("os", description.os)
      .with("arch", description.architecture)
      .with("engine", description.engine_version)
      .with("labels", to_json(node.spec.labels))
      .with("since", node.state == NodeState::kReady ? WallTime{} : node.meta.updated)
      .with("message", node.message)
      .build();
}

// ---- Services

static JobProgress count_tasks(const Store& store, const Service& service) {
  if (is_job(service.spec.mode)) return job_progress(store, service);
  const ReplicaCount count = count_replicas(store, service);
  JobProgress out;
  out.running = count.running;
  out.desired = count.desired;
  return out;
}

// Returns the number of tasks that a job must complete, or 0 for other services.
static uint64_t completions_of(const Service& service, const JobProgress& count) {
  if (service.spec.mode == ServiceMode::kReplicatedJob) return service.spec.total_completions;
  // For a global job, `desired` counts only the tasks that have yet to finish.
  return service.spec.mode == ServiceMode::kGlobalJob ? count.completed + count.desired : 0;
}

static Json ports_json(const std::vector<PortConfig>& ports) {
  JsonArray out;
  for (const auto& port : ports)
    out.push_back(Row()
                      .with("published", port.published)
                      .with("target", port.target)
                      .with("protocol", port.protocol)
                      .with("mode", port.mode.name())
                      .build());
  return out;
}

// Counts the replicas whose new task the current update has finished monitoring.
static uint64_t count_updated_slots(const Store& store, const Service& service) {
  uint64_t out = 0;
  for (const auto& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    // The verdict of a new task is pending for as long as the update monitors it.
    out += task.desired_state == TaskState::kRunning && task.spec_version == service.update->target_version &&
           task.verdict != Verdict::kPending;
  }
  return std::min(out, service.update->slot_count);
}

static Json update_json(const Store& store, const Service& service) {
  if (!service.update) return nullptr;
  const UpdateStatus& update = *service.update;
  return Row()
      .with("state", update.state.name())
      .with("started", update.started)
      .with("completed", update.completed)
      .with("message", update.message)
      .with("done", count_updated_slots(store, service))
      .with("failed", update.failures)
      .with("total", update.slot_count)
      .with("image_before", service.previous ? display_image(service.previous->task.container.image) : "")
      .build();
}

static Json networks_json(const Store& store, const Service& service) {
  JsonArray out;
  for (const auto& attachment : service.spec.task.networks) {
    const ClusterNetwork* network = find_network(store, attachment.target);
    out.push_back(Json(network ? network->meta.id : attachment.target));
  }
  return out;
}

// Returns the service's policy labels without their prefix, such as {"autoscale": "2..10 cpu=70%"}.
static Json policies_json(const Labels& labels) {
  constexpr std::string_view kPolicyPrefix = "panal.";
  JsonObject out;
  for (const auto& [key, value] : labels)
    if (key.starts_with(kPolicyPrefix)) out[key.substr(kPolicyPrefix.size())] = value;
  return out;
}

Json service_row(const Store& store, const Service& service) {
  const JobProgress count = count_tasks(store, service);
  return Row()
      .with("id", service.meta.id)
      .with("name", service.spec.name)
      .with("index", service.meta.version)
      .with("stack", stack_of(service.spec.labels))
      .with("mode", mode_name(service.spec.mode))
      .with("wanted", count.desired)
      .with("running", count.running)
      .with("completed", count.completed)
      .with("total", completions_of(service, count))
      .with("image", display_image(service.spec.task.container.image))
      .with("created", service.meta.created)
      .with("updated", service.meta.updated)
      .with("ports", ports_json(service.ports.empty() ? service.spec.ports : service.ports))
      .with("networks", networks_json(store, service))
      .with("labels", to_json(service.spec.labels))
      .with("previous", service.previous.has_value())
      .with("update", update_json(store, service))
      .with("asks", policies_json(service.spec.labels))
      .build();
}

// ---- Tasks

static Json rejected_node_json(const PendingDiagnosis::RejectedNode& rejected) {
  return Row()
      .with("node", rejected.node_id)
      .with("reason", name_of(rejected.obstacle.code))
      .with("what", rejected.obstacle.detail)
      .with("free", rejected.obstacle.free)
      .with("needed", rejected.obstacle.needed)
      .build();
}

static Json pending_diagnosis_json(const std::optional<PendingDiagnosis>& pending) {
  if (!pending) return nullptr;
  JsonArray nodes, commands;
  for (const auto& rejected : pending->nodes) nodes.push_back(rejected_node_json(rejected));
  for (const auto& command : pending->commands) commands.push_back(JsonObject{{"command", command}});
  return Row()
      .with("code", name_of(pending->code))
      .with("text", pending->text)
      .with("node", pending->node_id)
      .with("until", pending->until)
      .with("nodes", nodes)
      .with("more", pending->omitted_nodes)
      .with("help", commands)
      .build();
}

Json task_row(const ClusterTask& task, const std::optional<PendingDiagnosis>& pending) {
  const bool is_unhealthy = task.status.state == TaskState::kRunning && !task.status.healthy;
  return Row()
      .with("id", task.meta.id)
      .with("service", task.service_id)
      .with("slot", task.slot)
      .with("node", task.node_id)
      .with("state", name_of(task.status.state))
      .with("wanted", displayed_desired_state(task))
      .with("since", task.status.time)
      .with("created", task.meta.created)
      .with("image", display_image(task.spec.container.image))
      .with("container", task.status.container_id)
      .with("health", is_unhealthy ? "unhealthy" : "")
      .with("message", task.status.message)
      .with("error", task.status.error)
      .with("warning", task.volume_warning)
      .with("exit", task.status.exit_code.value_or(0))
      .with("why", pending_diagnosis_json(pending))
      .build();
}

// ---- Networks, secrets and configs

Json network_row(const ClusterNetwork& network) {
  return Row()
      .with("id", network.meta.id)
      .with("name", network.network.name)
      .with("driver", network.network.driver)
      .with("scope", "swarm")
      .with("ingress", network.network.ingress)
      .with("subnet", network.network.pools.empty() ? "" : network.network.pools.front().subnet)
      .build();
}

Json secret_row(const SecretObject& secret) {
  return Row()
      .with("id", secret.meta.id)
      .with("name", secret.name)
      .with("created", secret.meta.created)
      .with("updated", secret.meta.updated)
      .build();
}

}  // namespace panal
