// The MetricsEndpoint serves GET /metrics on the address in `metrics-addr`. It lives as long as the daemon.
//
// Every daemon has one, even without that setting: other managers request its sample, and any manager may
// become the leader, whose commit latency they report.
#pragma once
#include "api/metrics/exposition.h"
#include "api/metrics/node_sampler.h"

namespace panal {

class Manager;

class MetricsEndpoint {
 public:
  // Must be created before the swarm resumes.
  MetricsEndpoint(ApiDeps& deps, Crypto& crypto);

  Task<void> handle(HttpExchange& http);

 private:
  void record_latency(const Command& command);
  void write_engine(Exposition& out) const;
  void write_swarm(Exposition& out, Manager& manager, const NodeSamples& samples);

  ApiDeps& deps_;
  Crypto& crypto_;
  ClusterCounters counters_;
  NodeSampler sampler_;
};

}  // namespace panal
