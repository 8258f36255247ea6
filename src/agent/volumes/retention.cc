#include "agent/volumes/retention.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

WallTime period_start(WallTime time, Duration period) { return time - time.time_since_epoch() % period; }

std::string minute_stamp(WallTime time) {
  const std::string text = rfc3339(time);  // 2026-12-18T10:02:03Z
  return text.substr(0, 4) + text.substr(5, 2) + text.substr(8, 2) + "-" + text.substr(11, 2) +
         text.substr(14, 2);
}

std::string unused_name(const std::string& name, const std::function<bool(const std::string&)>& is_taken) {
  std::string candidate = name;
  for (int number = 2; is_taken(candidate); ++number) candidate = name + "-" + std::to_string(number);
  return candidate;
}

std::vector<std::string> expired_snapshots(const std::vector<KeptSnapshot>& named,
                                           const std::vector<RetentionRule>& rules) {
  std::vector<std::string> expired;
  for (const RetentionRule& rule : rules) {
    // `named` is ordered from oldest to newest, so the first snapshots of a rule expire until `count` remain.
    auto remaining = static_cast<size_t>(std::ranges::count(named, rule.name, &KeptSnapshot::rule));
    for (const KeptSnapshot& snapshot : named)
      if (snapshot.rule == rule.name && remaining-- > rule.count) expired.push_back(snapshot.name);
  }
  return expired;
}

std::vector<std::string> displaced_snapshots(const std::vector<KeptSnapshot>& named,
                                             const std::string& rule) {
  const auto oldest = std::ranges::find(named, rule, &KeptSnapshot::rule);
  if (named.size() < kMaxNamedSnapshots || oldest == named.end()) return {};
  return {oldest->name};
}

}  // namespace panal
