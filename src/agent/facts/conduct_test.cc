#include "agent/facts/conduct.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("conduct: the longest service has no interruption") {
  const MonoTime start(1h);
  ServiceRecord record;
  record.observe(false, start);
  CHECK_FALSE(record.may_have_served());
  record.observe(true, start + 1s);
  CHECK(record.may_have_served());
  record.observe(true, start + 4s);
  SUBCASE("the port closes") { record.observe(false, start + 5s); }
  SUBCASE("nobody looks") { record.add_gap(); }
  record.observe(true, start + 6s);
  record.observe(true, start + 8s);
  CHECK(record.longest_service() == 3s);

  ServiceRecord unwatched;
  unwatched.add_gap();
  CHECK(unwatched.may_have_served());
  CHECK(unwatched.longest_service() == 0s);
}

TEST_CASE("conduct: a write that dirties no page counts only while a page may still be dirty") {
  const MonoTime start(1h);
  ActivityMeter meter(start);
  meter.observe({.written_bytes = 100}, start + 10s);
  CHECK(meter.idle_time() == 10s);
  meter.observe({.dirtied_bytes = 4096, .written_bytes = 200}, start + 20s);
  CHECK(meter.idle_time() == 0s);
  meter.observe({.dirtied_bytes = 4096, .written_bytes = 200}, start + 30s);
  CHECK(meter.idle_time() == 10s);
  meter.observe({.dirtied_bytes = 4096, .written_bytes = 300}, start + 50s);
  CHECK(meter.idle_time() == 0s);
  meter.observe({.dirtied_bytes = 4096, .written_bytes = 400}, start + 60s);
  CHECK(meter.idle_time() == 10s);
  meter.observe({}, start + 70s);  // A process has left.
  CHECK(meter.idle_time() == 20s);
}

TEST_CASE("conduct: a container is busy for a while after it has computed or read") {
  const MonoTime start(1h);
  ActivityMeter meter(start);
  meter.observe({.cpu_time = 100ms}, start + 10s);
  CHECK_FALSE(meter.is_busy());
  meter.observe({.cpu_time = 600ms}, start + 11s);
  CHECK(meter.is_busy());
  meter.observe({.cpu_time = 700ms}, start + 30s);
  CHECK_FALSE(meter.is_busy());
  meter.observe({.read_bytes = 4096, .cpu_time = 700ms}, start + 31s);
  CHECK(meter.is_busy());
}

}  // namespace panal
