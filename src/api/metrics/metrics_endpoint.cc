#include "api/metrics/metrics_endpoint.h"

#include "agent/http_ingress/node_ingress.h"
#include "api/containers/view.h"
#include "api/metrics/cluster_metrics.h"
#include "api/metrics/feature_metrics.h"
#include "api/volumes/view.h"
#include "base/version.h"
#include "monitor/problem_monitor.h"
#include "node/swarm_node.h"
#include "recovery/backups.h"
#include "recovery/backups/setup.h"

namespace panal {

MetricsEndpoint::MetricsEndpoint(ApiDeps& deps, Crypto& crypto)
    : deps_(deps), crypto_(crypto), counters_(deps.loop.wall_now()), sampler_(deps, crypto, counters_) {
  SwarmNode& swarm = deps_.swarm;
  swarm.hooks().command_committed.subscribe_permanently([this](const Store& store, const Command* command) {
    counters_.prepare(store, command);
    if (command) record_latency(*command);
  });
  swarm.hooks().store_applied.subscribe_permanently([this](const Store&) { counters_.applied(); });
}

// On the leader, records the time from the creation of a command until it is applied. A leader that is ready
// applies only commands that carry its own clock's time.
void MetricsEndpoint::record_latency(const Command& command) {
  const ManagerPtr manager = deps_.swarm.manager();
  if (!manager || !manager->is_leader()) return;
  const Duration latency = deps_.loop.wall_now() - command.time;
  // The range excludes steps of the clock, and commands that reuse an earlier time.
  if (latency >= 0s && latency <= 1min) counters_.record_commit(latency);
}

// Writes the metrics of this daemon and its swarm membership. They have Docker's names and labels.
void MetricsEndpoint::write_engine(Exposition& out) const {
  const SystemInfo& facts = deps_.system_info;
  out.gauge("engine_daemon_engine_info", "1, with information about the engine and its host.", 1,
            {{"architecture", uname_architecture(facts.architecture)},
             {"commit", ""},
             {"daemon_id", facts.id},
             {"graphdriver", "overlay2"},
             {"kernel", facts.kernel_version},
             {"os", facts.operating_system},
             {"os_type", "linux"},
             {"os_version", facts.os_version},
             {"version", kVersion}});
  out.gauge("engine_daemon_engine_cpus_cpus", "Number of CPUs of the host.", facts.cpus);
  out.gauge("engine_daemon_engine_memory_bytes", "Memory of the host.",
            static_cast<double>(facts.memory_bytes));

  const ContainerCounts containers = count_container_states(deps_.containers);
  out.metric("engine_daemon_container_states_containers", MetricType::kGauge,
             "Number of containers on this node by state.");
  out.sample(containers.paused, {{"state", "paused"}});
  out.sample(containers.running, {{"state", "running"}});
  out.sample(containers.stopped, {{"state", "stopped"}});

  const SwarmNode& swarm = deps_.swarm;
  out.gauge("swarm_node_manager", "Whether this node is a manager.", swarm.manager() != nullptr);
  if (swarm.is_member())
    out.gauge("swarm_node_info", "1, with the IDs of this node and its swarm.", 1,
              {{"node_id", swarm.node_id()}, {"swarm_id", swarm.membership().cluster_id}});
}

// Writes the metrics that only a manager has. It reads the local store without contacting the leader, so that
// it also works after a loss of quorum.
void MetricsEndpoint::write_swarm(Exposition& out, Manager& manager, const NodeSamples& samples) {
  const Store& store = manager.store();
  RaftView view{.has_leader = manager.replica().leader_id() != 0, .is_leader = manager.is_leader()};
  for (const auto& server : manager.replica().configuration())
    if (server.role == raft::Role::kVoter) view.voters.push_back(server.id);
  if (const auto ca = crypto_.subject(store.cluster.ca_certificate))
    out.gauge("panal_swarm_ca_expiry_timestamp_seconds", "Unix time at which the swarm's root CA expires.",
              to_timestamp(ca->expires));
  counters_.refresh(store);
  write_cluster_metrics(out, store, view, counters_, samples);
}

// Returns the paths between all nodes on the leader. Every other node returns only its own paths, because a
// scrape does not request them from the leader.
static SwarmPaths known_paths(SwarmNode& swarm) {
  const PathQuery query{.lists_paths = true};
  const ManagerPtr manager = swarm.manager();
  if (manager && manager->is_leader()) return manager->paths().summarize_reports(query);
  return swarm.executor().summarize_own_paths(query);
}

// Returns the HTTP ingress certificates by host name. A manager knows those of services, and each node those
// of its standalone containers.
static std::map<std::string, const HostCertificate*> known_certificates(SwarmNode& swarm) {
  std::map<std::string, const HostCertificate*> hosts;
  for (const auto& [name, host] : swarm.executor().ingress->local_certificates().hosts()) hosts[name] = &host;
  if (const ManagerPtr manager = swarm.manager())
    for (const auto& [name, host] : manager->store().certificates)
      if (host.is_routed) hosts[name] = &host;
  return hosts;
}

Task<void> MetricsEndpoint::handle(HttpExchange& http) {
  // The HTTP server strips a prefix such as "/v1.51" from the path, but this endpoint has no versions.
  if (http.request().path != "/metrics" || !http.request().api_version.empty()) {
    co_await http.reply(404, "404 page not found\n", "text/plain; charset=utf-8");
    co_return;
  }
  const NodeSamples samples = co_await sampler_.collect();
  const std::vector<VolumeSummary> volumes = co_await summarize_volumes(deps_);
  const auto routes = co_await deps_.swarm.executor().ingress->metrics();
  deps_.problems->probe_if_due();
  const DoctorReport problems = co_await deps_.problems->list();
  const WorkloadCounts workloads = co_await deps_.problems->workload_counts();

  Exposition out;
  write_engine(out);
  if (const ManagerPtr manager = deps_.swarm.manager()) {
    write_swarm(out, *manager, samples);
  } else {
    // A worker or a standalone daemon reports only its own sample: its disk usage and certificate expiry.
    const std::string& id = deps_.swarm.node_id();
    const auto sample = samples.find(id);
    write_node_samples(out, {{node_labels(deps_.system_info.node_name, id),
                              sample == samples.end() ? nullptr : &sample->second}});
  }
  if (deps_.swarm.is_member()) write_path_metrics(out, known_paths(deps_.swarm));
  write_route_metrics(out, routes);
  write_certificate_metrics(out, known_certificates(deps_.swarm));
  write_volume_metrics(out, volumes);
  if (const auto status = read_backup_status(deps_.backups->context())) write_backup_metrics(out, *status);
  write_workload_metrics(out, workloads);
  write_problem_metrics(out, problems);
  co_await http.reply(200, out.take(), kExpositionContentType);
}

}  // namespace panal
