#include "container/lifecycle/health.h"

#include <doctest/doctest.h>

namespace panal {

static Container container_with_health_check(Duration start_period, Duration start_interval,
                                             Duration interval) {
  Container c;
  c.state.started_at = WallTime(1000s);
  c.state.health = "starting";
  HealthConfig check;
  check.test = {"CMD", "true"};
  check.start_period = start_period.count();
  check.start_interval = start_interval.count();
  check.interval = interval.count();
  c.config.healthcheck = check;
  return c;
}

TEST_CASE("health: the start interval ends with the start period") {
  const WallTime begin(1000s);
  Container c = container_with_health_check(10s, 2s, 60s);
  CHECK(next_health_check_delay(c, begin) == 2s);
  CHECK(next_health_check_delay(c, begin + 10s) == 60s);
  c = container_with_health_check(3s, 60s, 1s);
  CHECK(next_health_check_delay(c, begin) == 3s);
  c.state.health = "healthy";
  CHECK(next_health_check_delay(c, begin) == 1s);
}

TEST_CASE("health: failures count only after the start period") {
  Container c = container_with_health_check(10s, 1s, 1s);
  HealthResult failure;
  failure.start = WallTime(1005s);
  failure.exit_code = 1;
  for (int i = 0; i < 4; ++i) record_health_result(c, failure);
  CHECK(c.state.health == "starting");
  CHECK(c.state.health_failures == 0);
  failure.start = WallTime(1011s);
  for (int i = 0; i < 3; ++i) record_health_result(c, failure);
  CHECK(c.state.health == "unhealthy");
  CHECK(c.state.health_log.size() == 5);
  HealthResult success;
  record_health_result(c, success);
  CHECK(c.state.health == "healthy");
}

}  // namespace panal
