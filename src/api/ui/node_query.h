// Queries nodes for the data that the web UI shows but the store does not have: task statistics, images,
// volumes and the usage of hosts. A manager sends these queries only while a client requests the data. The
// JSON keys of the messages are frozen.
#pragma once
#include "api/api.h"
#include "doctor/host_usage.h"

namespace panal {

// Selects what one node should report.
struct NodeQuery {
  std::vector<std::string> usage;    // the IDs of task containers to sample
  std::vector<std::string> counted;  // the subset whose requests are counted
  bool images = false, volumes = false;
  // The name of one volume to describe in detail, for the cluster volume routes rather than the web UI.
  std::string volume = {};
  bool volume_size = false;  // Also measure that volume, which may take longer than a query is allowed to.
  bool host = false;
  // The names of volumes whose labels and options are needed.
  std::vector<std::string> definitions = {};
};

struct TaskStats {
  std::string container;
  uint64_t cpu_ns = 0, memory_bytes = 0, connections = 0;  // `cpu_ns` and `connections` are cumulative
  std::optional<uint64_t> requests;                        // cumulative, as the autoscaler counts them
};
struct NodeImage {
  std::string id;
  std::vector<std::string> names, digests;  // `digests` are those of the image's manifests
  int64_t size_bytes = 0, created = 0;      // `created` is in Unix seconds
};
struct NodeVolume {
  std::string name, driver;
  // Only the response to NodeQuery::volume has the remaining fields.
  std::map<std::string, std::string> labels = {};
  // It blocks the removal of a cluster volume. For NodeQuery::definitions, only a running container counts.
  bool has_standalone_container = false;
  int64_t created = 0;  // in Unix seconds
  std::optional<int64_t> size_bytes = {};
  std::map<std::string, std::string> options =
      {};  // only for NodeQuery::definitions, which also gets `labels`
};
struct NodeQueryResponse {
  int64_t at_ns = 0;  // on the node's monotonic clock; used to turn the counters into rates
  std::vector<TaskStats> usage;
  std::vector<NodeImage> images;
  std::vector<NodeVolume> volumes;
  std::optional<HostSample> host = {};
};

struct NodeQueryLimits {
  size_t concurrency = 32;
  Duration timeout = 3s;  // for each node
};

// Returns the responses by node ID, without the nodes that failed to respond in time. A worker or a
// standalone engine can query only itself.
Task<std::map<std::string, NodeQueryResponse>> query_nodes(ApiDeps& deps,
                                                           std::map<std::string, NodeQuery> queries,
                                                           NodeQueryLimits limits = {});
// Returns the same query for this node and every ready node.
std::map<std::string, NodeQuery> query_for_all_nodes(ApiDeps& deps, const NodeQuery& query);

// Registers the RPC handler that responds to managers.
void serve_node_queries(ApiDeps& deps);

}  // namespace panal
