#include "cli/compose/operations/readiness.h"

#include <doctest/doctest.h>

namespace panal::compose {

TEST_CASE("container readiness: a new container must stay up, unless it is healthy") {
  client::ContainerDetails container;
  container.status = "running";
  container.started = WallTime(1h);
  ContainerReadiness readiness;
  const auto is_ready_at = [&](Duration time) {
    return readiness.observe(container, MonoTime(time), WallTime(1h + time));
  };

  SUBCASE("it has run for a long time") { CHECK(is_ready_at(2min)); }
  SUBCASE("it is healthy") {
    container.health = "healthy";
    CHECK(is_ready_at(0s));
  }
  SUBCASE("it restarts between two polls") {
    CHECK(!is_ready_at(0s));
    container.started = WallTime(1h + 400ms);
    CHECK(!is_ready_at(500ms));
    CHECK(is_ready_at(1s));
  }
  SUBCASE("it keeps restarting") {
    container.is_restarting = true;
    CHECK(!is_ready_at(0s));
    CHECK(!is_ready_at(59s));
    CHECK(!readiness.keeps_restarting());
    CHECK(!is_ready_at(60s));
    CHECK(readiness.keeps_restarting());
  }
}

}  // namespace panal::compose
