// The NodeSampler collects the nodes' samples for a scrape, and responds to managers that request this node's
// sample. It lives as long as the daemon, and does nothing between scrapes.
//
// Each node has at most one request in flight. A scrape waits only briefly, so a slow or dead node cannot
// stall it: a late response is kept and served with the next scrape.
#pragma once
#include "api/api.h"
#include "api/metrics/cluster_counters.h"
#include "io/crypto.h"

namespace panal {

class NodeSampler {
 public:
  NodeSampler(ApiDeps& deps, Crypto& crypto, const ClusterCounters& counters);

  // On a manager, returns the samples of all nodes that are not down. Elsewhere, it returns only this node's.
  // A node whose last request has failed, or that has no recent sample, is missing.
  Task<NodeSamples> collect();

 private:
  struct Target {
    std::optional<NodeSample> sample;
    MonoTime sampled_at;
    bool in_flight = false;
    bool is_slow = false;  // Its last request failed after more than kRemoteWait, so scrapes do not wait.
  };

  Task<Result<NodeSample>> sample_this_node();
  Task<Result<NodeSample>> request_sample(std::string address);
  Task<void> refresh(std::shared_ptr<Target> target, std::optional<std::string> address);

  ApiDeps& deps_;
  Crypto& crypto_;
  const ClusterCounters& counters_;
  std::map<std::string, std::shared_ptr<Target>> targets_;  // by node ID, which is "" outside a swarm
  Event refreshed_;
  Scope scope_;
};

}  // namespace panal
