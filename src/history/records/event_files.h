// Stores events, one on each line: the workload's key, a tab, the container, a tab, and the event as JSON.
#pragma once
#include <map>

#include "history/records/daily_files.h"
#include "model/history.h"

namespace panal::history {

constexpr std::chrono::days kEventRetention{90};

// Decides which events are written at once, and counts the repetitions of those until the next batch.
class RepetitionCounter {
 public:
  // Returns false if it has counted the event.
  bool is_new(const TimelineEvent& event);
  std::vector<TimelineEvent> counted() const;
  // Also forgets the events that have not been repeated.
  std::vector<TimelineEvent> take_counted();
  void forget(const Query& query);

 private:
  std::map<std::string, TimelineEvent> recent_;  // by identity; the count excludes what has been written
};

// Joins repetitions, sorts the newest first, and applies the limit. Returns true if that has dropped any.
bool keep_newest(std::vector<TimelineEvent>& events, int64_t limit);

// Every function blocks.
class EventFiles {
 public:
  explicit EventFiles(const std::string& directory) : files_(directory, ".events", kMaxBytesPerDay) {}

  Result<> append(WallTime now, const std::vector<TimelineEvent>& events) const;
  // Includes those of `unwritten` that the query selects.
  Report read(const Query& query, std::vector<TimelineEvent> unwritten) const;
  Result<size_t> remove(const Query& query) const;
  Result<> expire(WallTime now) const;

 private:
  static constexpr int64_t kMaxBytesPerDay = 4 << 20;
  const DailyFiles files_;
};

}  // namespace panal::history
