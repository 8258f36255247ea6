#include "cli/service/placement_wait.h"

#include <doctest/doctest.h>

namespace panal::cli {

static client::TaskInfo decode_pending_task(const std::string& error) {
  return client::TaskInfo::decode(JsonObject{{"Status", JsonObject{{"State", "pending"}, {"Err", error}}}});
}

TEST_CASE("unmet constraints time out sooner than insufficient resources") {
  const auto no_match = decode_pending_task(
      "no suitable node: 2 nodes do not have hostname n9 (scheduling constraints not satisfied on 2 nodes)");
  const auto no_capacity = decode_pending_task(
      "no suitable node: 1 node does not have hostname n1, 1 node lacks 8 GiB of free memory "
      "(scheduling constraints not satisfied on 1 node; insufficient resources on 1 node)");
  const auto no_nodes = decode_pending_task("no suitable node");
  CHECK(no_nodes.is_unschedulable());
  CHECK(!decode_pending_task("").is_unschedulable());

  const MonoTime begin(100s);
  PlacementWait wait;
  CHECK(!wait.has_timed_out(&no_match, begin));
  CHECK(!wait.has_timed_out(&no_match, begin + 4s));
  CHECK(wait.has_timed_out(&no_match, begin + 5s));
  CHECK(!wait.has_timed_out(nullptr, begin + 6s));
  CHECK(!wait.has_timed_out(&no_match, begin + 7s));
  CHECK(!wait.has_timed_out(&no_capacity, begin + 20s));
  CHECK(!wait.has_timed_out(&no_capacity, begin + 79s));
  CHECK(wait.has_timed_out(&no_capacity, begin + 80s));
  CHECK(!wait.has_timed_out(&no_nodes, begin + 90s));
}

}  // namespace panal::cli
