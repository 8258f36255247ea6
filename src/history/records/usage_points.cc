#include "history/records/usage_points.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace panal::history {

// The value of a stored 1.
static constexpr Metrics kStoredUnits = {1e-4, 1024, 1, 1, 1, 1, 1024};
static constexpr size_t kNumbersPerPoint = 2 + 2 * size_t{kMetricCount};
static constexpr uint64_t kMaxStoredMinute = 1ULL << 32;
static constexpr double kMaxStoredValue = 1e15;

void UsagePoint::extend(const UsagePoint& other) {
  if (weight == 0) {
    *this = other;
    return;
  }
  for (size_t i = 0; i < kMetricCount; ++i) {
    mean[i] = (mean[i] * weight + other.mean[i] * other.weight) / (weight + other.weight);
    max[i] = std::max(max[i], other.max[i]);
  }
  first = std::min(first, other.first);
  last = std::max(last, other.last);
  weight += other.weight;
}

void UsagePoint::add(const UsagePoint& other) {
  if (weight == 0) {
    *this = other;
    return;
  }
  const UsagePoint before = *this;
  const bool overlaps = first <= other.last && other.first <= last;
  first = std::min(first, other.first);
  last = std::max(last, other.last);
  weight = static_cast<double>(span());
  for (size_t i = 0; i < kMetricCount; ++i) {
    mean[i] =
        (mean[i] * static_cast<double>(before.span()) + other.mean[i] * static_cast<double>(other.span())) /
        weight;
    max[i] = overlaps ? max[i] + other.max[i] : std::max(max[i], other.max[i]);
  }
}

static int64_t stored_value(double value, size_t metric) {
  return std::llround(std::clamp(value / kStoredUnits[metric], 0.0, kMaxStoredValue));
}

void append_usage_line(std::string& out, std::string_view key, std::span<const UsagePoint> points) {
  std::optional<Minute> base;
  for (const UsagePoint& point : points)
    if (point.weight > 0) base = std::min(base.value_or(point.first), point.first);
  if (!base) return;

  out.append(key).append("\t" + std::to_string(*base) + "\t");
  for (const UsagePoint& point : points) {
    if (point.weight == 0) continue;
    std::vector<int64_t> numbers = {point.first - *base, point.last - point.first};
    for (size_t i = 0; i < kMetricCount; ++i)
      numbers.insert(numbers.end(), {stored_value(point.mean[i], i), stored_value(point.max[i], i)});
    while (numbers.size() > 1 && numbers.back() == 0) numbers.pop_back();
    for (const int64_t number : numbers) out.append(std::to_string(number)).push_back(',');
    out.back() = ';';
  }
  out += '\n';
}

// Removes a number and the character after it, and returns that character. Returns 0 if either is missing.
static char take_number(std::string_view& text, uint64_t& number) {
  const char* const end = text.data() + text.size();
  const auto [next, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc{} || next == end) return 0;
  text = {next + 1, end};
  return *next;
}

void parse_usage_line(std::string_view line, const std::function<void(const UsagePoint&)>& visit) {
  line.remove_prefix(std::min(line.size(), key_of_usage_line(line).size() + 1));
  uint64_t base = 0;
  if (take_number(line, base) != '\t' || base > kMaxStoredMinute) return;
  for (;;) {
    std::array<uint64_t, kNumbersPerPoint> numbers = {};
    char separator = ',';
    for (size_t i = 0; i < numbers.size() && separator == ','; ++i) separator = take_number(line, numbers[i]);
    if (separator != ';' || std::max(numbers[0], numbers[1]) > kMaxStoredMinute) return;

    UsagePoint point{.first = static_cast<Minute>(base + numbers[0]),
                     .last = static_cast<Minute>(base + numbers[0] + numbers[1]),
                     .weight = static_cast<double>(numbers[1] + 1)};
    for (size_t i = 0; i < kMetricCount; ++i) {
      point.mean[i] = static_cast<double>(numbers[2 + 2 * i]) * kStoredUnits[i];
      point.max[i] = static_cast<double>(numbers[3 + 2 * i]) * kStoredUnits[i];
    }
    visit(point);
  }
}

static int64_t divide_rounding_up(int64_t dividend, int64_t divisor) {
  return (dividend + divisor - 1) / divisor;
}

Intervals Intervals::of(const Query& query) {
  const Minute first = minute_of(query.since), last = std::max(first, minute_of(query.until));
  const int64_t unit = std::chrono::minutes(last - first) > kMinuteRetention ? 60 : 1;
  const Minute start = first - first % unit;
  const int64_t total = last - start + 1;
  const int64_t minutes =
      unit * divide_rounding_up(total, unit * std::clamp<int64_t>(query.limit, 1, kMaxResults));
  return {start, minutes, divide_rounding_up(total, minutes)};
}

std::optional<size_t> Intervals::index_of(Minute minute) const {
  if (minute < start || minute >= start + minutes * count) return std::nullopt;
  return static_cast<size_t>((minute - start) / minutes);
}

Result<std::span<UsagePoint>> UsageTable::series(const std::string& key) {
  const auto count = static_cast<size_t>(intervals_.count);
  if (!series_.contains(key) && (series_.size() + 1) * count > max_points_)
    return fail(Code::kTooLarge, "the result would have more than " + std::to_string(max_points_) +
                                     " points: name a workload or a node, or request fewer points");
  return std::span(series_.try_emplace(key, count).first->second);
}

Result<> UsageTable::add(const std::string& key, const UsagePoint& point) {
  const std::optional<size_t> index = intervals_.index_of(point.first);
  if (!index || point.weight == 0) return {};
  TRY(const std::span<UsagePoint> points, series(key));
  points[*index].add(point);
  return {};
}

std::string UsageTable::lines() const {
  std::string out;
  for (const auto& [key, points] : series_) append_usage_line(out, key, points);
  return out;
}

}  // namespace panal::history
