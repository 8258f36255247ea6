// Stores usage: a file of minutes for each day, which becomes a file of hours when it expires. Every function
// blocks.
#pragma once
#include "history/records/daily_files.h"
#include "history/records/usage_points.h"

namespace panal::history {

class UsageFiles {
 public:
  explicit UsageFiles(const std::string& directory)
      : minutes_(directory, ".minutes", kMaxBytesPerDay), hours_(directory, ".hours", kMaxBytesPerDay) {}

  Result<> append(WallTime now, std::string_view lines) const {
    return minutes_.append(day_of(now), lines, Durability::kSynced);
  }
  // Returns one series for each service or owner, without incarnations. It includes the lines `unwritten`.
  Result<Report> read(const Query& query, std::string_view unwritten) const;
  Result<size_t> remove(const Query& query) const;
  Result<> expire(WallTime now) const;

 private:
  static constexpr int64_t kMaxBytesPerDay = 64 << 20;
  Result<> convert_to_hours(Day day) const;

  const DailyFiles minutes_, hours_;
};

}  // namespace panal::history
