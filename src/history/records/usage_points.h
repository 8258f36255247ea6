// The usage of a workload over time, its arithmetic, and its text form. It does no I/O.
//
// A line has a workload's key, a tab, a minute, a tab, and points that each end with a semicolon. A point has
// these numbers, separated by commas: its first minute relative to the line's, its further minutes, and the
// mean and the maximum of each metric. Zeros at its end are omitted.
#pragma once
#include <array>
#include <functional>
#include <map>
#include <span>

#include "base/result.h"
#include "model/history.h"

namespace panal::history {

enum Metric { kCpu, kMemory, kNetworkIn, kNetworkOut, kDiskRead, kDiskWrite, kDiskUsed, kMetricCount };
// In cores, bytes, or bytes per second.
using Metrics = std::array<double, kMetricCount>;

// Since the epoch.
using Minute = int64_t;
inline Minute minute_of(WallTime time) { return time.time_since_epoch() / 1min; }

struct UsagePoint {
  Minute first = 0, last = 0;  // inclusive
  Metrics mean = {}, max = {};
  double weight = 0;  // how much it counts in a mean over time; 0: there is no data

  int64_t span() const { return last - first + 1; }
  // Adds another period of the same workload.
  void extend(const UsagePoint& other);
  // Adds another workload or node. Where both have run at the same time, the maximum is an upper bound.
  void add(const UsagePoint& other);
};

// Omits the points without data.
void append_usage_line(std::string& out, std::string_view key, std::span<const UsagePoint> points);
inline std::string_view key_of_usage_line(std::string_view line) { return line.substr(0, line.find('\t')); }
// Stops at the first damaged point.
void parse_usage_line(std::string_view line, const std::function<void(const UsagePoint&)>& visit);

constexpr std::chrono::days kMinuteRetention{7}, kHourRetention{90};

// Divides the period of a query into equal intervals.
struct Intervals {
  Minute start = 0;
  int64_t minutes = 1, count = 1;

  // All nodes get the same result. It has whole hours if the period is longer than the minutes are kept.
  static Intervals of(const Query& query);
  std::optional<size_t> index_of(Minute minute) const;
};

// The sum of the usage of several workloads or nodes under each key.
class UsageTable {
 public:
  UsageTable(Intervals intervals, size_t max_points) : intervals_(intervals), max_points_(max_points) {}

  // Returns the points of a key, one for each interval. Fails if the table would become too large.
  Result<std::span<UsagePoint>> series(const std::string& key);
  Result<> add(const std::string& key, const UsagePoint& point);
  const Intervals& intervals() const { return intervals_; }
  const std::map<std::string, std::vector<UsagePoint>>& all() const { return series_; }
  std::string lines() const;

 private:
  Intervals intervals_;
  size_t max_points_;
  std::map<std::string, std::vector<UsagePoint>> series_;
};

}  // namespace panal::history
