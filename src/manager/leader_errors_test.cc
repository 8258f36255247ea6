#include "manager/leader_errors.h"

#include <doctest/doctest.h>

#include "store/rules.h"

namespace panal {

// Drops the reason, as the transport does, and decodes the error.
static Error as_received(const Error& sent) { return decode_leader_error({sent.code, sent.message}); }

TEST_CASE("a redirect to the leader has the text that all releases parse") {
  const Error redirect = redirect_to_leader("192.0.2.1:2377").error();
  CHECK(redirect.message == "not the leader: 192.0.2.1:2377");
  CHECK(as_received(redirect).is(kNotLeader));
  CHECK(parse_leader_redirect(redirect).value_or("none") == "192.0.2.1:2377");
  CHECK(parse_leader_redirect(redirect_to_leader("").error()).value_or("none").empty());

  CHECK(as_received(not_leader().error()).is(kNotLeader));
  CHECK(as_received({Code::kUnavailable, "raft: not the leader"}).is(kNotLeader));
  CHECK(!as_received({Code::kUnavailable, "connection lost"}).is(kNotLeader));
  CHECK(!parse_leader_redirect(not_leader().error()).has_value());
}

TEST_CASE("a version conflict on the leader keeps its reason on the manager that forwarded the write") {
  CHECK(as_received(out_of_sequence().error()).is(kOutOfSequence));
  CHECK(!as_received({Code::kInvalid, "name conflicts with an existing object"}).is(kOutOfSequence));
}

}  // namespace panal
