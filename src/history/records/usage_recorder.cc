#include "history/records/usage_recorder.h"

#include <algorithm>

namespace panal::history {

Metrics UsageRecorder::usage_of(const UsageReading& reading, Duration elapsed) const {
  const auto known = counters_.find(reading.run);
  // The counters of a run that has begun since the last sample have started at 0.
  const Metrics before = known != counters_.end() ? known->second
                         : reading.age <= elapsed ? Metrics{}
                                                  : reading.counters;
  Metrics usage = reading.counters;
  for (const Metric rate : {kCpu, kNetworkIn, kNetworkOut, kDiskRead, kDiskWrite})
    usage[rate] = std::max(usage[rate] - before[rate], 0.0) / std::chrono::duration<double>(elapsed).count();
  return usage;
}

void UsageRecorder::add(const std::vector<UsageReading>& readings, MonoTime now, WallTime wall_now) {
  const Duration elapsed = now - sampled_at_.value_or(now);
  std::map<std::string, Metrics> sums, counters;
  for (const UsageReading& reading : readings) {
    counters[reading.run] = reading.counters;
    if (elapsed <= Duration::zero()) continue;
    Metrics& sum = sums[reading.workload_key];
    std::ranges::transform(sum, usage_of(reading, elapsed), sum.begin(), std::plus());
  }
  counters_ = std::move(counters);
  sampled_at_ = now;

  const Minute minute = minute_of(wall_now);
  for (const auto& [key, sum] : sums) {
    std::vector<UsagePoint>& points = points_[key];
    if (points.empty() || points.back().first != minute) points.emplace_back();
    points.back().extend({.first = minute, .last = minute, .mean = sum, .max = sum, .weight = 1});
  }
}

std::string UsageRecorder::unwritten_lines() const {
  std::string lines;
  for (const auto& [key, points] : points_) append_usage_line(lines, key, points);
  return lines;
}

std::string UsageRecorder::take_lines(std::optional<Minute> kept) {
  std::string lines;
  for (auto& [key, points] : points_) {
    const auto end = points.end() - (points.back().first == kept ? 1 : 0);
    append_usage_line(lines, key, {points.begin(), end});
    points.erase(points.begin(), end);
  }
  std::erase_if(points_, [](const auto& entry) { return entry.second.empty(); });
  return lines;
}

void UsageRecorder::forget(const Query& query) {
  std::erase_if(points_, [&query](const auto& entry) {
    return query.selects(Workload::parse(entry.first).value_or(Workload{}));
  });
}

}  // namespace panal::history
