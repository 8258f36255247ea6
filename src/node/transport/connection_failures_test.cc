#include "node/transport/connection_failures.h"

#include <doctest/doctest.h>

#include "io/dial_error.h"

namespace panal {

TEST_CASE(
    "connection failures: a dead address does not hide a manager's older CA, which is forgotten later") {
  const MonoTime start{1h};
  ConnectionFailures failures;
  failures.record_call({Code::kUnavailable, "older", &kOlderSwarmCa}, start);
  failures.record_session({Code::kTimeout, "timeout", &kDialFailed}, start + 5s);
  CHECK(failures.ca_mismatch(start + 5s).contains("Restore a newer backup"));
  CHECK(failures.ca_mismatch(start + 1min).empty());
}

TEST_CASE("connection failures: a new address is suggested only while no manager responds") {
  ConnectionFailures failures;
  failures.record_session({Code::kUnavailable, "no route", &kNoRouteToHost}, {});
  CHECK(failures.dial_failure().contains("--manager-addr"));
  failures.record_session({Code::kForbidden, "not part of this swarm"}, {});
  CHECK(failures.dial_failure().empty());
}

}  // namespace panal
