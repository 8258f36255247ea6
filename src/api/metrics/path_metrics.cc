#include "api/metrics/path_metrics.h"

namespace panal {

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

}  // namespace panal
