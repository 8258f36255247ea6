#include "history/records/usage_files.h"

#include <algorithm>

#include "base/text.h"

namespace panal::history {

// The response must fit into one RPC message.
static constexpr size_t kMaxPointsOfNode = 30'000;
// A service has a series for each of its incarnations until they are added up.
static constexpr size_t kMaxPointsWhileReading = 250'000;

namespace {

// Collects the points of each stored key that a query selects.
class UsageScan {
 public:
  explicit UsageScan(const Query& query)
      : query_(query), table_(Intervals::of(query), kMaxPointsWhileReading) {}

  void add_line(std::string_view line) {
    const std::string_view key = key_of_usage_line(line);
    if (!is_selected(key)) return;
    std::span<UsagePoint> series;
    parse_usage_line(line, [&](const UsagePoint& point) {
      const std::optional<size_t> index = table_.intervals().index_of(point.first);
      if (index && series.empty()) series = find_series(key);
      if (index && !series.empty()) series[*index].extend(point);
    });
  }

  Result<std::string> summarize() const {
    TRYV(Result<>(status_));
    UsageTable sums(table_.intervals(), kMaxPointsOfNode);
    for (const auto& [key, points] : table_.all()) {
      Workload workload = Workload::parse(key).value_or(Workload{});
      workload.incarnation.clear();
      if (query_.is_by_owner) workload.service.clear();
      const std::string sum_key = workload.key();
      for (const UsagePoint& point : points) TRYV(sums.add(sum_key, point));
    }
    return sums.lines();
  }

 private:
  bool is_selected(std::string_view key) {
    if (const auto known = decisions_.find(key); known != decisions_.end()) return known->second;
    const std::optional<Workload> workload = Workload::parse(key);
    if (!workload) return false;
    const bool has_topic = (workload->kind == OwnerKind::kNode) == (query_.topic == Topic::kHostUsage);
    return decisions_.emplace(key, has_topic && query_.selects(*workload)).first->second;
  }

  std::span<UsagePoint> find_series(std::string_view key) {
    const auto series = table_.series(std::string(key));
    if (!series) status_ = fail(series.error());
    return series.value_or(std::span<UsagePoint>());
  }

  const Query& query_;
  UsageTable table_;
  std::map<std::string, bool, std::less<>> decisions_;
  Result<> status_;
};

}  // namespace

Result<Report> UsageFiles::read(const Query& query, std::string_view unwritten) const {
  TRY(const std::vector<Day> minute_days, minutes_.days_between(query.since, query.until));
  TRY(std::vector<Day> hour_days, hours_.days_between(query.since, query.until));
  // A day has both files after an interrupted conversion.
  std::erase_if(hour_days, [&](Day day) { return std::ranges::binary_search(minute_days, day); });

  Report report;
  UsageScan scan(query);
  const auto scan_days = [&](const DailyFiles& files, const std::vector<Day>& days) {
    for (const Day day : days)
      if (const auto outcome = files.read(day, std::bind_front(&UsageScan::add_line, &scan)); !outcome)
        report.gaps.push_back({"", outcome.error().message});
  };
  scan_days(hours_, hour_days);
  scan_days(minutes_, minute_days);
  for (const std::string& line : split(unwritten, '\n')) scan.add_line(line);
  TRY(report.usage, scan.summarize());
  return report;
}

Result<size_t> UsageFiles::remove(const Query& query) const {
  const auto is_selected = [&query](std::string_view line) {
    const std::optional<Workload> workload = Workload::parse(key_of_usage_line(line));
    return workload && query.selects(*workload);
  };
  TRY(const size_t minute_lines, minutes_.remove_lines(is_selected));
  TRY(const size_t hour_lines, hours_.remove_lines(is_selected));
  return minute_lines + hour_lines;
}

Result<> UsageFiles::convert_to_hours(Day day) const {
  std::map<std::string, std::map<int64_t, UsagePoint>> hours_by_key;
  TRYV(minutes_.read(day, [&](std::string_view line) {
    const std::string key(key_of_usage_line(line));
    if (!hours_by_key.contains(key) && !Workload::parse(key)) return;
    auto& hours = hours_by_key[key];
    parse_usage_line(line, [&hours](const UsagePoint& point) { hours[point.first / 60].extend(point); });
  }));

  std::string lines;
  for (const auto& [key, hours] : hours_by_key) {
    std::vector<UsagePoint> points;
    for (const auto& [hour, point] : hours) points.push_back(point);
    append_usage_line(lines, key, points);
  }
  return hours_.replace(day, lines);
}

Result<> UsageFiles::expire(WallTime now) const {
  TRY(const std::vector<Day> minute_days, minutes_.days());
  Result<> outcome;
  for (const Day day : minute_days) {
    if (day >= day_of(now) - kMinuteRetention) break;
    // The minutes go even after a failure, which a full disk may have caused.
    if (auto converted = convert_to_hours(day); !converted) outcome = std::move(converted);
    minutes_.remove(day);
  }
  TRY(const std::vector<Day> hour_days, hours_.days());
  for (const Day day : hour_days)
    if (day < day_of(now) - kHourRetention) hours_.remove(day);
  return outcome;
}

}  // namespace panal::history
