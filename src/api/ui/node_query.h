// What a manager asks the nodes for while somebody looks at it: figures of tasks, images, volumes. They stand
// in no table of the cluster.
#pragma once
#include "api/api.h"

namespace panal {

/// What is asked of one node.
struct NodeQuery {
  std::vector<std::string> usage;    // containers of tasks
  std::vector<std::string> counted;  // those of them whose requests are counted
  bool images = false, volumes = false;
};

struct TaskStats {
  std::string container;
  uint64_t cpu_ns = 0, memory_bytes = 0, connections = 0;  // since it began; now; that it has accepted
  std::optional<uint64_t> requests;                        // requests, as autoscaling counts them
};
struct NodeImage {
  std::string id;
  std::vector<std::string> names, digests;  // digests: of manifests that are this image
  int64_t size_bytes = 0, created = 0;      // seconds since 1970
};
struct NodeVolume {
  std::string name, driver;
};
/// What one node answers.
struct NodeQueryResponse {
  int64_t at_ns = 0;  // by its own steady clock
  std::vector<TaskStats> usage;
  std::vector<NodeImage> images;
  std::vector<NodeVolume> volumes;
};

/// By the nodes' ids; those that do not answer in time are missing. Outside a swarm, and on a worker, there
/// is this node alone.
Task<std::map<std::string, NodeQueryResponse>> query_nodes(ApiDeps& deps,
                                                           std::map<std::string, NodeQuery> queries);
/// The same wish for each node that is up.
std::map<std::string, NodeQuery> query_for_all_nodes(ApiDeps& deps, const NodeQuery& query);

/// Managers may ask this node from now on.
void serve_node_queries(ApiDeps& deps);

}  // namespace panal
