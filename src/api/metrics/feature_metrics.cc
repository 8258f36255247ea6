#include "api/metrics/feature_metrics.h"

#include <functional>

#include "agent/http_ingress/node_ingress.h"

namespace panal {

static void write_replica_metrics(Exposition& out, const std::vector<VolumeSummary>& volumes) {
  const auto labels = [](const VolumeSummary& summary, const ReplicaSummary& replica) {
    return MetricLabels{
        {"volume", summary.volume.name}, {"node", replica.hostname}, {"node_id", replica.node_id}};
  };
  out.metric("panal_volume_replica_current", MetricType::kGauge,
             "Whether a replica is on a running node and as recent as the interval promises.");
  for (const VolumeSummary& summary : volumes)
    for (const ReplicaSummary& replica : summary.replicas)
      if (replica.state != ReplicaState::kUnknown)
        out.sample(replica.state == ReplicaState::kCurrent, labels(summary, replica));

  out.metric("panal_volume_replica_lag_seconds", MetricType::kGauge,
             "Age of a replica's data. A failover to it loses at most the writes of this period.");
  for (const VolumeSummary& summary : volumes)
    for (const ReplicaSummary& replica : summary.replicas)
      if (replica.synced_at) out.sample(to_seconds(replica.lag), labels(summary, replica));
}

void write_volume_metrics(Exposition& out, const std::vector<VolumeSummary>& volumes) {
  if (volumes.empty()) return;
  out.metric("panal_volume_info", MetricType::kGauge,
             "1, with the primary node and the state of a cluster volume.");
  for (const VolumeSummary& summary : volumes)
    out.sample(1, {{"volume", summary.volume.name},
                   {"node", summary.primary_hostname},
                   {"node_id", summary.volume.primary},
                   {"state", name_of(summary.state)}});

  const auto gauge = [&](std::string_view name, std::string_view help,
                         const std::function<double(const VolumeSummary&)>& value) {
    out.metric(name, MetricType::kGauge, help);
    for (const VolumeSummary& summary : volumes)
      out.sample(value(summary), {{"volume", summary.volume.name}});
  };
  // These gauges have no sample without the primary's report, because a zero would be misleading.
  const auto reported_gauge = [&](std::string_view name, std::string_view help,
                                  const std::function<double(const VolumeSummary&)>& value) {
    out.metric(name, MetricType::kGauge, help);
    for (const VolumeSummary& summary : volumes)
      if (summary.has_primary_report) out.sample(value(summary), {{"volume", summary.volume.name}});
  };
  reported_gauge("panal_volume_size_bytes", "Size of a cluster volume's data.",
                 [](const VolumeSummary& summary) { return static_cast<double>(summary.size_bytes); });
  reported_gauge("panal_volume_snapshot_bytes", "Space that a cluster volume's snapshots use on its primary.",
                 [](const VolumeSummary& summary) {
                   return static_cast<double>(summary.primary_report.snapshot_bytes);
                 });
  gauge("panal_volume_replicas_desired", "Number of replicas that a cluster volume should have.",
        [](const VolumeSummary& summary) { return summary.volume.options.replicas; });
  gauge("panal_volume_interval_seconds", "Time between two replicated snapshots.",
        [](const VolumeSummary& summary) { return to_seconds(summary.interval); });
  reported_gauge("panal_volume_last_pause_seconds",
                 "How long the last snapshot paused the volume's containers.",
                 [](const VolumeSummary& summary) { return to_seconds(summary.primary_report.last_pause); });
  gauge("panal_volume_diverged_copies", "Number of local volumes with writes that a failover left behind.",
        [](const VolumeSummary& summary) { return static_cast<double>(summary.diverged.size()); });
  reported_gauge(
      "panal_volume_last_backup_timestamp_seconds", "Unix time of the last scheduled backup, or 0.",
      [](const VolumeSummary& summary) { return to_timestamp(summary.primary_report.last_backup); });
  write_replica_metrics(out, volumes);
}

static MetricLabels path_labels(const SwarmPath& path) {
  return {{"node", path.from}, {"node_id", path.from_id}, {"peer", path.to}, {"peer_id", path.to_id}};
}

void write_path_metrics(Exposition& out, const SwarmPaths& paths) {
  out.metric("panal_path_blocked", MetricType::kGauge,
             "1 for each running node that gets no packets from another on a UDP port.");
  for (const PathProblem& problem : paths.problems)
    out.sample(1, {{"node", problem.receiver},
                   {"node_id", problem.receiver_id},
                   {"peer", problem.sender},
                   {"peer_id", problem.sender_id},
                   {"port", std::to_string(problem.port)}});

  out.metric("panal_path_rtt_seconds", MetricType::kGauge, "Round-trip time of a working path.");
  for (const SwarmPath& path : paths.paths)
    if (path.rtt_ns != 0) out.sample(to_seconds(Duration(path.rtt_ns)), path_labels(path));

  out.metric("panal_path_mtu_bytes", MetricType::kGauge, "MTU of a working path.");
  for (const SwarmPath& path : paths.paths)
    if (path.mtu != 0) out.sample(path.mtu, path_labels(path));

  out.metric("panal_path_relayed", MetricType::kGauge, "Whether a working path uses a relay.");
  for (const SwarmPath& path : paths.paths)
    if (path.kind != kNoPath) out.sample(path.kind == kRelayedPath, path_labels(path));
}

void write_route_metrics(Exposition& out, const std::vector<RouteMetrics>& routes) {
  if (routes.empty()) return;
  const auto labels_of = [](const RouteMetrics& route) {
    return MetricLabels{{"route", route.route}, {"service", route.source_name}, {"label", route.label}};
  };

  out.metric("panal_ingress_requests_total", MetricType::kCounter,
             "Number of requests for the route on this node.");
  for (const RouteMetrics& route : routes)
    out.sample(static_cast<double>(route.counts.requests), labels_of(route));

  out.metric("panal_ingress_errors_total", MetricType::kCounter,
             "Number of responses with an error status for the route on this node.");
  for (const RouteMetrics& route : routes) {
    out.sample(static_cast<double>(route.counts.client_errors), labels_of(route), {{"code", "4xx"}});
    out.sample(static_cast<double>(route.counts.server_errors), labels_of(route), {{"code", "5xx"}});
  }

  out.metric("panal_ingress_response_time_seconds", MetricType::kGauge,
             "Average time until a task has sent its response headers, over the last 1,024 requests.");
  for (const RouteMetrics& route : routes)
    out.sample(static_cast<double>(route.response_time_ms) / 1000, labels_of(route));

  out.metric("panal_ingress_servers", MetricType::kGauge,
             "Number of tasks or containers to which this node sends the route's requests.");
  for (const RouteMetrics& route : routes)
    out.sample(static_cast<double>(route.server_count), labels_of(route));
}

void write_certificate_metrics(Exposition& out, const std::map<std::string, const HostCertificate*>& hosts) {
  if (hosts.empty()) return;
  out.metric("panal_ingress_certificate_expiry_timestamp_seconds", MetricType::kGauge,
             "Unix time at which the certificate that is served for the host expires.");
  for (const auto& [name, host] : hosts)
    if (const IssuedCertificate& served = served_certificate(*host); host->is_routed && !served.empty())
      out.sample(to_timestamp(served.not_after), {{"host", name}, {"source", name_of(served_source(*host))}});
}

void write_backup_metrics(Exposition& out, const BackupStatus& status) {
  if (status.target.empty()) return;
  const BackupAttempt& last = status.state.last;
  out.gauge("panal_backup_last_complete_timestamp_seconds",
            "Unix time at which the last complete backup started, or 0.",
            to_timestamp(status.state.last_complete));
  if (last.finished == WallTime{}) return;
  out.gauge("panal_backup_last_attempt_timestamp_seconds",
            "Unix time at which the last attempt to back up started.", to_timestamp(last.started));
  out.gauge("panal_backup_last_result",
            "1, with the result of the last attempt: complete, partial or failed.", 1,
            {{"result", last.result()}});
}

void write_workload_metrics(Exposition& out, const WorkloadCounts& counts) {
  out.metric("panal_workloads", MetricType::kGauge, "Number of services, jobs and containers by state.");
  for (const auto& [key, count] : counts)
    out.sample(static_cast<double>(count), {{"type", name_of(key.first)}, {"state", name_of(key.second)}});
}

// The message is no label, because each change of it would start a new series and reset an alert.
static MetricLabels problem_labels(const Problem& problem) {
  return {{"kind", problem.kind.name()},
          {"object", problem.object},
          {"check", problem.kind.check()},
          {"node", problem.node}};
}

void write_problem_metrics(Exposition& out, const DoctorReport& report) {
  out.gauge("panal_problems", "Number of problems that panal doctor lists.",
            static_cast<double>(report.problems.size()));
  out.metric("panal_problem", MetricType::kGauge, "1 for each problem that panal doctor lists.");
  for (const Problem& problem : report.problems) out.sample(1, problem_labels(problem));
  out.metric("panal_problem_start_timestamp_seconds", MetricType::kGauge,
             "Unix time at which the problem began.");
  for (const Problem& problem : report.problems)
    out.sample(to_timestamp(problem.since), problem_labels(problem));
}

}  // namespace panal
