#include "history/records/event_files.h"

#include <algorithm>
#include <ranges>

#include "base/json.h"

namespace panal::history {

static constexpr size_t kMaxCountedEvents = 1000;
// This is longer than a batch, so the counts of consecutive batches add up.
static constexpr Duration kMaxRepetitionGap = 10min;

static std::string identity_of(const TimelineEvent& event) {
  return event.workload.key() + " " + event.container + " " + event.node + " " +
         std::string(name_of(event.type)) + " " + std::to_string(event.exit_code.value_or(-1)) + " " +
         event.detail;
}

static void add_repetition(TimelineEvent& total, const TimelineEvent& next) {
  if (total.count == 0) total.first_time = next.first_time;
  total.count += next.count;
  total.time = next.time;
}

bool RepetitionCounter::is_new(const TimelineEvent& event) {
  const std::string identity = identity_of(event);
  if (const auto known = recent_.find(identity); known != recent_.end()) {
    add_repetition(known->second, event);
    return false;
  }
  if (recent_.size() < kMaxCountedEvents) recent_.emplace(identity, event).first->second.count = 0;
  return true;
}

std::vector<TimelineEvent> RepetitionCounter::counted() const {
  std::vector<TimelineEvent> events;
  for (const auto& [identity, event] : recent_)
    if (event.count > 0) events.push_back(event);
  return events;
}

std::vector<TimelineEvent> RepetitionCounter::take_counted() {
  std::vector<TimelineEvent> events = counted();
  std::erase_if(recent_, [](const auto& entry) { return entry.second.count == 0; });
  for (auto& [identity, event] : recent_) event.count = 0;
  return events;
}

void RepetitionCounter::forget(const Query& query) {
  std::erase_if(recent_, [&query](const auto& entry) {
    return query.selects(entry.second.workload, entry.second.container);
  });
}

bool keep_newest(std::vector<TimelineEvent>& events, int64_t limit) {
  std::ranges::stable_sort(events, {}, &TimelineEvent::time);
  std::vector<TimelineEvent> joined;
  std::map<std::string, size_t> latest;  // the index in `joined`, by identity
  for (TimelineEvent& event : events) {
    const auto [entry, is_first] = latest.emplace(identity_of(event), joined.size());
    if (!is_first && event.first_time <= joined[entry->second].time + kMaxRepetitionGap) {
      add_repetition(joined[entry->second], event);
      continue;
    }
    entry->second = joined.size();
    joined.push_back(std::move(event));
  }

  std::ranges::stable_sort(joined, {}, &TimelineEvent::time);
  std::ranges::reverse(joined);
  const bool is_truncated = std::ssize(joined) > limit;
  if (is_truncated) joined.erase(joined.begin() + limit, joined.end());
  events = std::move(joined);
  return is_truncated;
}

namespace {

struct EventLine {
  Workload workload;
  std::string_view container, json;
};

std::optional<EventLine> split_event_line(std::string_view line) {
  const size_t first = line.find('\t'), second = line.find('\t', first + 1);
  const auto workload = Workload::parse(line.substr(0, first));
  if (!workload || second == std::string_view::npos) return std::nullopt;
  return EventLine{*workload, line.substr(first + 1, second - first - 1), line.substr(second + 1)};
}

std::optional<TimelineEvent> decode_if_wanted(std::string_view line, const Query& query) {
  const auto parts = split_event_line(line);
  if (!parts) return std::nullopt;
  if (parts->workload.kind != OwnerKind::kNode && !query.selects(parts->workload, parts->container))
    return std::nullopt;
  auto event = decode_json<TimelineEvent>(parts->json);
  if (!event || event->count < 1 || event->count > INT32_MAX) return std::nullopt;
  return std::move(*event);
}

}  // namespace

Result<> EventFiles::append(WallTime now, const std::vector<TimelineEvent>& events) const {
  std::string lines;
  for (const TimelineEvent& event : events)
    lines += event.workload.key() + "\t" + event.container + "\t" + encode_json(event) + "\n";
  return files_.append(day_of(now), lines, Durability::kCached);
}

Report EventFiles::read(const Query& query, std::vector<TimelineEvent> unwritten) const {
  const auto is_wanted = [&query](const TimelineEvent& event) {
    return query.since <= event.time && event.first_time < query.until && query.selects(event);
  };
  Report report{.events = std::move(unwritten)};
  std::erase_if(report.events, std::not_fn(is_wanted));
  const auto days = files_.days_between(query.since, query.until);
  if (!days) return {.gaps = {{"", days.error().message}}};

  report.is_truncated = keep_newest(report.events, query.limit);
  for (const Day day : std::views::reverse(*days)) {
    const auto outcome = files_.read(day, [&](std::string_view line) {
      if (auto event = decode_if_wanted(line, query); event && is_wanted(*event))
        report.events.push_back(std::move(*event));
    });
    if (!outcome) report.gaps.push_back({"", outcome.error().message});
    report.is_truncated |= keep_newest(report.events, query.limit);
    if (report.is_truncated) break;
  }
  return report;
}

Result<size_t> EventFiles::remove(const Query& query) const {
  return files_.remove_lines([&query](std::string_view line) {
    const auto parts = split_event_line(line);
    return parts && query.selects(parts->workload, parts->container);
  });
}

// Files from the future stay, because a host without a clock starts in the past.
Result<> EventFiles::expire(WallTime now) const {
  TRY(const std::vector<Day> days, files_.days());
  for (const Day day : days)
    if (day < day_of(now) - kEventRetention) files_.remove(day);
  return {};
}

}  // namespace panal::history
