#include "manager/leader_redirect.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a redirect to the leader has the text that all releases parse") {
  const Error redirect = redirect_to_leader("192.0.2.1:2377").error();
  CHECK(redirect.message == "not the leader: 192.0.2.1:2377");
  CHECK(is_not_leader(redirect));
  CHECK(parse_leader_redirect(redirect).value_or("none") == "192.0.2.1:2377");
  CHECK(parse_leader_redirect(redirect_to_leader("").error()).value_or("none").empty());

  CHECK(is_not_leader(not_leader().error()));
  CHECK(is_not_leader({Code::kUnavailable, "raft: not the leader"}));
  CHECK(!is_not_leader({Code::kUnavailable, "connection lost"}));
  CHECK(!parse_leader_redirect(not_leader().error()).has_value());
}

}  // namespace panal
