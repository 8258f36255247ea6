#include "api/metrics/volume_metrics.h"

#include <functional>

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

}  // namespace panal
