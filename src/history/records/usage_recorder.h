// Turns samples of cumulative counters into one point for each workload and minute. It does no I/O.
#pragma once
#include "history/records/usage_points.h"

namespace panal::history {

// One run of a container, or one host.
struct UsageReading {
  std::string workload_key, run;
  // The CPU time is in seconds. All but the memory and the used disk space are totals since the start.
  Metrics counters = {};
  Duration age = Duration::max();
};

class UsageRecorder {
 public:
  // Takes everything that runs now. The first call only records the counters.
  void add(const std::vector<UsageReading>& readings, MonoTime now, WallTime wall_now);
  std::string unwritten_lines() const;
  // Removes and returns all points but those of the minute `kept`.
  std::string take_lines(std::optional<Minute> kept);
  void forget(const Query& query);

 private:
  Metrics usage_of(const UsageReading& reading, Duration elapsed) const;

  std::optional<MonoTime> sampled_at_;
  std::map<std::string, Metrics> counters_;                // by run
  std::map<std::string, std::vector<UsagePoint>> points_;  // by the workload's key
};

}  // namespace panal::history
