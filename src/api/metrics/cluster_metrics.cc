#include "api/metrics/cluster_metrics.h"

#include <fmt/core.h>

#include <unordered_map>

#include "swarm/orchestrator/jobs.h"
#include "swarm/orchestrator/replica_count.h"

namespace panal {
namespace {

using enum MetricType;

struct ServiceRow {
  const Service* service = nullptr;
  MetricLabels labels;
  uint64_t desired = 0;
  uint64_t running = 0;
};

std::vector<ServiceRow> service_rows(const Store& store) {
  std::vector<ServiceRow> rows;
  rows.reserve(store.services.size());
  for (const auto& [id, service] : store.services) {
    const auto stack = service.spec.labels.find(kStackLabel);
    const std::string_view stack_name =
        stack == service.spec.labels.end() ? std::string_view() : std::string_view(stack->second);
    ServiceRow row{&service, {{"service", service.spec.name}, {"stack", stack_name}}};
    if (is_job(service.spec.mode)) {
      const JobProgress progress = job_progress(store, service);
      row.desired = progress.desired;
      row.running = progress.running;
    } else {
      const auto replicas = count_replicas(store, service);
      row.desired = replicas.desired;
      row.running = replicas.running;
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

void write_services(Exposition& out, const Store& store, const ClusterCounters& counters) {
  const std::vector<ServiceRow> rows = service_rows(store);
  const MetricLabels modes[] = {// in the order of ServiceMode
                                {{"mode", "replicated"}},
                                {{"mode", "global"}},
                                {{"mode", "replicated-job"}},
                                {{"mode", "global-job"}}};
  out.metric("panal_service_desired_tasks", kGauge, "Number of tasks that the service should run.");
  for (const auto& row : rows)
    out.sample(static_cast<double>(row.desired), row.labels, modes[static_cast<int>(row.service->spec.mode)]);
  out.metric("panal_service_running_tasks", kGauge, "Number of the service's tasks that are running.");
  for (const auto& row : rows)
    out.sample(static_cast<double>(row.running), row.labels, modes[static_cast<int>(row.service->spec.mode)]);

  // Every reason starts at zero. Otherwise increase() would miss the first failure of each kind.
  std::vector<MetricLabels> reasons;
  reasons.reserve(kFailureReasonNames.size());
  for (const auto name : kFailureReasonNames) reasons.push_back({{"reason", name}});
  out.metric("panal_service_task_failures_total", kCounter, "Task failures since this manager started.");
  for (const auto& row : rows) {
    const FailureCounts failures = counters.failures(row.service->meta.id);
    for (size_t i = 0; i < failures.size(); ++i)
      out.sample(static_cast<double>(failures[i]), row.labels, reasons[i]);
  }

  out.metric("panal_service_update_state", kGauge, "1 for the state of the service's latest update.");
  for (const auto& row : rows)
    if (row.service->update) out.sample(1, row.labels, {{"state", row.service->update->state.name()}});
  out.metric("panal_service_last_job_success_timestamp_seconds", kGauge,
             "Unix time at which the job last completed all its tasks, or 0.");
  for (const auto& row : rows)
    if (is_job(row.service->spec.mode))
      out.sample(to_timestamp(counters.last_job_success(row.service->meta.id)), row.labels);
}

struct SlotRow {
  const ClusterTask* task = nullptr;
  const Node* node = nullptr;
  const TaskSample* sample = nullptr;
};

std::string slot_name(const ClusterTask& task) {
  return task.slot ? std::to_string(task.slot) : task.node_id;
}

// Writes the CPU and memory usage of each slot's task. During a start-first update, a slot has two tasks, and
// the newer one represents it.
void write_slots(Exposition& out, const Store& store, const NodeSamples& samples) {
  std::unordered_map<std::string, SlotRow> slots;  // by "SERVICE.SLOT"
  for (const auto& [node_id, node_sample] : samples) {
    const Node* node = store.node(node_id);
    if (!node) continue;
    for (const auto& [task_id, sample] : node_sample.tasks) {
      const ClusterTask* task = store.task(task_id);
      // A sample may be older than the store, so it counts only for a live task that is assigned to this
      // node.
      if (!task || task->node_id != node_id || is_terminal(task->status.state)) continue;
      SlotRow& row = slots[task->service_name + "." + slot_name(*task)];
      if (!row.task || row.task->meta.create_index < task->meta.create_index) row = {task, node, &sample};
    }
  }

  std::vector<std::pair<MetricLabels, const TaskSample*>> rows;
  rows.reserve(slots.size());
  for (const auto& [key, row] : slots)
    rows.emplace_back(MetricLabels{{"service", row.task->service_name},
                                   {"slot", slot_name(*row.task)},
                                   {"node", row.node->description.hostname}},
                      row.sample);
  out.metric("panal_slot_cpu_seconds_total", kCounter, "CPU time used by the slot's current task.");
  for (const auto& [labels, sample] : rows) out.sample(static_cast<double>(sample->cpu_ns) / 1e9, labels);
  out.metric("panal_slot_memory_bytes", kGauge, "Memory used by the slot's current task.");
  for (const auto& [labels, sample] : rows) out.sample(static_cast<double>(sample->memory_bytes), labels);
}

void write_nodes(Exposition& out, const Store& store, const NodeSamples& samples) {
  std::vector<SampledNode> rows;
  for (const auto& [id, node] : store.nodes) {
    const auto sample = samples.find(id);
    rows.push_back(
        {node_labels(node.description.hostname, id), sample == samples.end() ? nullptr : &sample->second});
  }

  out.metric("panal_node_info", kGauge, "1 for each node, with its role, availability, state and version.");
  auto row = rows.begin();
  for (const auto& [id, node] : store.nodes)
    out.sample(1, (row++)->labels,
               {{"role", name_of(node.spec.role)},
                {"availability", name_of(node.spec.availability)},
                {"state", name_of(node.state)},
                {"version", node.description.engine_version}});
  out.metric("panal_node_ready", kGauge, "Whether the node's state is ready.");
  row = rows.begin();
  for (const auto& [id, node] : store.nodes) out.sample(node.state == NodeState::kReady, (row++)->labels);
  write_node_samples(out, rows);
}

void write_quorum(Exposition& out, const Store& store, const RaftView& raft) {
  int reachable = 0;
  for (const uint64_t voter : raft.voters)
    for (const auto& id : store.indexes.nodes_by_raft_id(std::to_string(voter)))
      reachable += store.node(id)->reachable && store.node(id)->state != NodeState::kDown;
  const int voters = static_cast<int>(raft.voters.size());
  // The tolerance is the number of reachable voters beyond a majority.
  const int tolerance = raft.has_leader ? std::max(0, reachable - (voters / 2 + 1)) : 0;
  out.gauge("panal_swarm_has_leader", "Whether this manager knows a leader.", raft.has_leader);
  out.gauge("panal_swarm_managers", "Number of managers that vote.", voters);
  out.gauge("panal_swarm_reachable_managers", "Number of voting managers that the leader reaches.",
            reachable);
  out.gauge("panal_swarm_manager_failure_tolerance",
            "Number of further managers that can fail without a loss of quorum.", tolerance);
}

// Writes the swarm_manager_* metrics, which have Docker's names. The "_total" ones are untyped here: Docker
// declares them as gauges, which promtool rejects.
void write_object_counts(Exposition& out, const Store& store, const RaftView& raft) {
  out.gauge("swarm_manager_leader", "Whether this manager is the leader.", raft.is_leader);

  std::array<int, static_cast<size_t>(NodeState::kDisconnected) + 1> nodes{};
  for (const auto& [id, node] : store.nodes) ++nodes[static_cast<size_t>(node.state)];
  out.metric("swarm_manager_nodes", kGauge, "Number of nodes by state.");
  for (size_t state = 0; state < nodes.size(); ++state)
    out.sample(nodes[state], {{"state", name_of(static_cast<NodeState>(state))}});

  std::array<int, static_cast<size_t>(TaskState::kOrphaned) + 1> tasks{};
  for (const auto& [id, task] : store.tasks) ++tasks[static_cast<size_t>(task.status.state)];
  out.metric("swarm_manager_tasks_total", kUntyped, "Number of tasks by state, including the history.");
  for (size_t state = 0; state < tasks.size(); ++state)
    out.sample(tasks[state], {{"state", name_of(static_cast<TaskState>(state))}});

  for (const auto& [kind, count] : {std::pair{"services", store.services.size()},
                                    {"networks", store.networks.size()},
                                    {"secrets", store.secrets.size()},
                                    {"configs", store.configs.size()}}) {
    out.metric(fmt::format("swarm_manager_{}_total", kind), kUntyped,
               fmt::format("Number of {} in the swarm.", kind));
    out.sample(static_cast<double>(count));
  }
}

void write_histogram(Exposition& out, const LatencyHistogram& histogram, const MetricLabels& labels) {
  const auto& bounds = LatencyHistogram::kBounds;
  if (histogram.counts.size() != bounds.size() + 1) return;  // Another node's sample may be malformed.
  double total = 0;
  for (size_t i = 0; i < histogram.counts.size(); ++i) {
    total += static_cast<double>(histogram.counts[i]);
    const std::string bound = i < bounds.size() ? fmt::format("{}", to_seconds(bounds[i])) : "+Inf";
    out.sample(total, labels, {{"le", bound}}, "_bucket");
  }
  out.sample(to_seconds(Duration(histogram.sum_ns)), labels, {}, "_sum");
  out.sample(total, labels, {}, "_count");
}

}  // namespace

MetricLabels node_labels(const std::string& hostname, const std::string& node_id) {
  return {{"node", hostname}, {"node_id", node_id}};
}

void write_node_samples(Exposition& out, const std::vector<SampledNode>& nodes) {
  out.metric("panal_node_metrics_available", kGauge, "Whether the node reported its own metrics.");
  for (const auto& [labels, sample] : nodes) out.sample(sample != nullptr, labels);
  out.metric("panal_node_disk_size_bytes", kGauge, "Usable size of the file system of the data root.");
  for (const auto& [labels, sample] : nodes)
    if (sample && sample->disk) out.sample(static_cast<double>(sample->disk->size_bytes), labels);
  out.metric("panal_node_disk_free_bytes", kGauge, "Free space on the file system of the data root.");
  for (const auto& [labels, sample] : nodes)
    if (sample && sample->disk) out.sample(static_cast<double>(sample->disk->free_bytes), labels);
  out.metric("panal_node_certificate_expiry_timestamp_seconds", kGauge,
             "Unix time at which the node's swarm certificate expires.");
  for (const auto& [labels, sample] : nodes)
    if (sample && sample->certificate_expiry)
      out.sample(static_cast<double>(*sample->certificate_expiry), labels);
  out.metric("panal_raft_commit_duration_seconds", kHistogram,
             "Time from the creation of a change to its commit, while the node is the leader.");
  for (const auto& [labels, sample] : nodes)
    if (sample && sample->commit_latency) write_histogram(out, *sample->commit_latency, labels);
}

void write_cluster_metrics(Exposition& out, const Store& store, const RaftView& raft,
                           const ClusterCounters& counters, const NodeSamples& samples) {
  write_object_counts(out, store, raft);
  write_quorum(out, store, raft);
  write_nodes(out, store, samples);
  write_services(out, store, counters);
  write_slots(out, store, samples);
}

}  // namespace panal
