// Renders the metrics of a swarm from a manager's store and the nodes' samples. docs/reference/metrics.md
// describes each one. Names and labels are frozen once released.
#pragma once
#include "api/metrics/cluster_counters.h"
#include "api/metrics/exposition.h"

namespace panal {

struct RaftView {
  std::vector<uint64_t> voters;  // Raft IDs
  bool has_leader = false;
  bool is_leader = false;
};

struct SampledNode {
  MetricLabels labels;
  const NodeSample* sample = nullptr;  // null: the node did not respond
};

MetricLabels node_labels(const std::string& hostname, const std::string& node_id);

// Writes the disk, certificate and Raft latency metrics of each node. Workers and standalone daemons pass
// only themselves.
void write_node_samples(Exposition& out, const std::vector<SampledNode>& nodes);

// Writes the metrics of the swarm's objects, quorum, nodes, services and slots.
void write_cluster_metrics(Exposition& out, const Store& store, const RaftView& raft,
                           const ClusterCounters& counters, const NodeSamples& samples);

}  // namespace panal
