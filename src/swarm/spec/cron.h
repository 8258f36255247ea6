// When something is due, in cron's words and the time of a place: "0 3 * * 1-5" in Europe/Madrid. Names of
// months and weekdays, lists, ranges, steps and "@daily" are cron's, too; when both days are restricted, one
// of them is enough.
#pragma once
#include <array>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace panal {

class Cron {
 public:
  /// `zone`: a name of the system's time zones; empty: UTC.
  static Result<Cron> parse(const std::string& fields, const std::string& zone);
  /// The first minute after `moment`. A time that the clocks skip in spring is due when they have; one that
  /// they show twice in autumn is due once, unless it is due every hour.
  std::optional<WallTime> next(WallTime after) const;

 private:
  bool matches_day(std::chrono::sys_days day) const;

  std::array<uint64_t, 5> fields_{};  // a bit for each number that fits: minute, hour, day, month, weekday
  bool any_day_ = false, any_weekday_ = false, every_hour_ = false;
  std::string zone_;
};

}  // namespace panal
