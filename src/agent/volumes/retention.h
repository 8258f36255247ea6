// Names the snapshots of a volume by their time, and decides which scheduled ones have expired.
// These functions do no I/O.
#pragma once
#include "agent/volumes/copy.h"

namespace panal {

constexpr size_t kMaxNamedSnapshots = 1000;

// Returns the start of the period that contains `time`. Periods are aligned to the Unix epoch in UTC.
WallTime period_start(WallTime time, Duration period);
// Formats a time for a name, as in "20261218-1002".
std::string minute_stamp(WallTime time);
// Appends "-2", "-3" and so on until the name is free.
std::string unused_name(const std::string& name, const std::function<bool(const std::string&)>& is_taken);
// Returns the names of the scheduled snapshots that exceed the count of their rule.
std::vector<std::string> expired_snapshots(const std::vector<KeptSnapshot>& named,
                                           const std::vector<RetentionRule>& rules);
// Returns the snapshots that must go before the rule can add one. At the limit, that is the rule's oldest, or
// the schedule would never run again.
std::vector<std::string> displaced_snapshots(const std::vector<KeptSnapshot>& named, const std::string& rule);

}  // namespace panal
