// ClusterCounters holds the metrics that cannot be read from the store at scrape time, because the store
// prunes old tasks. Every manager derives them from the commands that it applies, and keeps them in memory.
#pragma once
#include "api/metrics/node_sample.h"
#include "store/store.h"

namespace panal {

enum class FailureReason { kExited, kOomKilled, kUnhealthy, kStartFailed, kRejected, kNodeDown };
inline constexpr std::array<std::string_view, 6> kFailureReasonNames = {
    "exited", "oom_killed", "unhealthy", "start_failed", "rejected", "node_down"};
using FailureCounts = std::array<uint64_t, kFailureReasonNames.size()>;

class ClusterCounters {
 public:
  // Commands from before `started` are not counted: a manager replays them after a restart.
  explicit ClusterCounters(WallTime started) : started_(started) {}

  // Finds the failures in a command. They count only if applied() follows, because the store may reject the
  // command.
  void prepare(const Store& before, const Command* command);
  // Counts the failures that prepare() has found, and forgets the services that the command has removed.
  void applied();
  void record_commit(Duration latency);
  // Call it before a scrape. It records the successful job runs in the task history, and drops services that
  // no longer exist.
  void refresh(const Store& store);

  FailureCounts failures(const std::string& service_id) const;
  // The epoch if no successful run is known.
  WallTime last_job_success(const std::string& service_id) const;
  const LatencyHistogram& commit_latency() const { return commit_latency_; }

 private:
  const WallTime started_;
  std::vector<std::pair<std::string, FailureReason>> pending_failures_;
  std::vector<std::string> pending_removals_;
  std::map<std::string, FailureCounts> failures_;  // by service ID
  std::map<std::string, WallTime> job_successes_;  // by service ID
  LatencyHistogram commit_latency_;
};

}  // namespace panal
