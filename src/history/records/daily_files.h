// Lines of text in one file for each day in UTC, such as "2027-01-05.events". Damage affects only the lines
// that it touches. Every function blocks, and the caller runs one at a time.
#pragma once
#include <functional>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal::history {

using Day = std::chrono::sys_days;
inline Day day_of(WallTime time) { return std::chrono::floor<std::chrono::days>(time); }

enum class Durability { kCached, kSynced };

class DailyFiles {
 public:
  DailyFiles(std::string directory, std::string suffix, int64_t max_file_bytes)
      : directory_(std::move(directory)), suffix_(std::move(suffix)), max_file_bytes_(max_file_bytes) {}

  // Fails once the day's file has reached its limit.
  Result<> append(Day day, std::string_view lines, Durability durability) const;
  Result<> replace(Day day, std::string_view lines) const;
  void remove(Day day) const;
  // Returns their number.
  Result<size_t> remove_lines(const std::function<bool(std::string_view)>& is_removed) const;

  // These return the oldest day first. A batch is in the file of the day on which it was written, so the
  // second one includes the day after `until`.
  Result<std::vector<Day>> days() const;
  Result<std::vector<Day>> days_between(WallTime since, WallTime until) const;
  // Skips empty lines, and those that only damage can have made so long.
  Result<> read(Day day, const std::function<void(std::string_view)>& visit) const;

 private:
  std::string path(Day day) const;

  const std::string directory_, suffix_;
  const int64_t max_file_bytes_;
};

}  // namespace panal::history
