#include "agent/volumes/retention.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("volume retention: a rule removes only what it has made") {
  using Names = std::vector<std::string>;
  const RetentionRule daily{"daily", 24h, 2};
  const std::vector<KeptSnapshot> named = {{"daily-by-hand"},
                                           {"a", {}, {}, "daily"},
                                           {"b", {}, {}, "hourly"},
                                           {"c", {}, {}, "daily"},
                                           {"d", {}, {}, "daily"}};
  CHECK(expired_snapshots(named, {daily}) == Names{"a"});

  const WallTime time = parse_rfc3339("2026-12-18T10:02:03Z").value_or(WallTime{});
  CHECK(minute_stamp(time) == "20261218-1002");
}

TEST_CASE("volume retention: at the limit, a rule's oldest snapshot makes room") {
  std::vector<KeptSnapshot> named(kMaxNamedSnapshots - 3, {"by-hand"});
  named.push_back({"a", {}, {}, "hourly"});
  named.push_back({"b", {}, {}, "daily"});
  CHECK(displaced_snapshots(named, "daily").empty());
  named.push_back({"c", {}, {}, "daily"});
  CHECK(displaced_snapshots(named, "daily") == std::vector<std::string>{"b"});
  CHECK(displaced_snapshots(named, "weekly").empty());
}

}  // namespace panal
