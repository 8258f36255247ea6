#include "swarm/spec/cron.h"

#include <doctest/doctest.h>

namespace panal {

static std::string next_after(const char* after, const char* expression, const char* zone = "") {
  const auto cron = Cron::parse(expression, zone);
  if (!cron) return cron.error().message;
  const auto next = cron->next(*parse_rfc3339(after));
  return next ? rfc3339(*next) : "never";
}

TEST_CASE("cron: the next occurrence of a schedule") {
  const char* now = "2026-12-20T05:44:34Z";  // a Sunday
  CHECK(next_after(now, "* * * * *") == "2026-12-20T05:45:00Z");
  CHECK(next_after(now, "0 3 * * *") == "2026-12-21T03:00:00Z");
  CHECK(next_after(now, " 30\t*/6  * * * ") == "2026-12-20T06:30:00Z");
  CHECK(next_after(now, "15,45 9-17 * * MON-fri") == "2026-12-21T09:15:00Z");
  CHECK(next_after(now, "0 0 29 2 *") == "2028-02-29T00:00:00Z");
  CHECK(next_after(now, "0 0 * * 7") == "2026-12-27T00:00:00Z");
  CHECK(next_after(now, "5/20 5 * * *") == "2026-12-20T05:45:00Z");
  CHECK(next_after(now, "@monthly") == "2027-01-01T00:00:00Z");
  CHECK(next_after("2026-12-20T05:45:00Z", "45 5 * * *") == "2026-12-21T05:45:00Z");
  CHECK_MESSAGE(next_after(now, "0 0 25 * mon") == "2026-12-21T00:00:00Z", "either day field may match");
  CHECK_MESSAGE(next_after(now, "0 0 25 * *") == "2026-12-25T00:00:00Z", "a star does not restrict the day");
}

TEST_CASE("cron: a schedule follows its time zone") {
  const char* madrid = "Europe/Madrid";
  CHECK(next_after("2026-12-20T05:44:34Z", "0 3 * * *", madrid) == "2026-12-21T02:00:00Z");
  CHECK(next_after("2026-07-20T05:44:34Z", "0 3 * * *", madrid) == "2026-07-21T01:00:00Z");
  // On 29 March 2026, the hour from 02:00 to 03:00 is skipped. On 25 October, it is repeated.
  CHECK(next_after("2026-03-28T12:00:00Z", "30 2 * * *", madrid) == "2026-03-29T01:00:00Z");
  CHECK(next_after("2026-03-29T01:00:00Z", "30 2 * * *", madrid) == "2026-03-30T00:30:00Z");
  CHECK(next_after("2026-10-24T12:00:00Z", "30 2 * * *", madrid) == "2026-10-25T00:30:00Z");
  CHECK(next_after("2026-10-25T00:30:00Z", "30 2 * * *", madrid) == "2026-10-26T01:30:00Z");
  CHECK(next_after("2026-10-25T00:30:00Z", "30 * * * *", madrid) == "2026-10-25T01:30:00Z");
}

TEST_CASE("cron: an invalid expression is rejected with the reason") {
  const auto parse_error = [](const char* expression, const char* zone = "") {
    return Cron::parse(expression, zone).error().message;
  };
  CHECK(parse_error("0 3 * *").starts_with("\"0 3 * *\" is not a valid cron schedule: expected five fields"));
  CHECK(parse_error("60 3 * * *") == "\"60\" is not a valid minute (0 to 59)");
  CHECK(parse_error("0 3 * * mun") == "\"mun\" is not a valid weekday (0 to 7)");
  CHECK(parse_error("0 5-3 * * *") == "\"5-3\" is not a valid hour (0 to 23)");
  CHECK(parse_error("*/0 * * * *") == "\"*/0\" is not a valid minute (0 to 59)");
  CHECK(parse_error("0 0 31 2 *") == "the schedule \"0 0 31 2 *\" would never run: that date does not exist");
  CHECK(parse_error("0 0 * * *", "Mars/Olympus").starts_with("unknown time zone \"Mars/Olympus\""));
}

}  // namespace panal
