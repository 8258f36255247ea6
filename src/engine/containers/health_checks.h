// Schedules the health probes of running containers, one at a time for each. It only reports their results;
// the lifecycle state machine decides what they mean for the health status.
#pragma once
#include "engine/containers/execs.h"

namespace panal {

class HealthChecks {
 public:
  using Report = std::function<Task<void>(LivePtr, HealthResult)>;

  HealthChecks(Loop& loop, Execs& execs) : loop_(loop), execs_(execs) {}

  // Probes the container until its current run ends. A paused container is skipped.
  void start(const LivePtr& live, Report report) { scope_.spawn(probe_loop(live, std::move(report))); }
  void shutdown() { stop_.cancel(); }
  bool is_idle() const { return scope_.size() == 0; }

 private:
  Task<void> probe_loop(LivePtr live, Report report);
  Task<HealthResult> probe(LivePtr live);

  Loop& loop_;
  Execs& execs_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
