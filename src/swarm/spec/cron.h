// Parses cron expressions, such as "0 3 * * 1-5", and finds their next occurrence in a time zone. It supports
// month and weekday names, lists, ranges, steps and macros such as "@daily". If both day fields are
// restricted, a day matches if either one does.
#pragma once
#include <array>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace panal {

class Cron {
 public:
  // `zone` is a name from the system's time zone database. Empty means UTC.
  static Result<Cron> parse(const std::string& expression, const std::string& zone);
  // Returns the first occurrence after `after`. A time that daylight saving skips is due at the end of the
  // gap. A time that it repeats is due once, unless the schedule runs every hour.
  std::optional<WallTime> next(WallTime after) const;

 private:
  bool matches_day(std::chrono::sys_days day) const;

  std::array<uint64_t, 5> fields_{};  // a bit set each for minute, hour, day, month and weekday
  bool any_day_ = false, any_weekday_ = false, has_wildcard_hour_ = false;
  std::string zone_;
};

}  // namespace panal
