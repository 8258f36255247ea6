#include "container/signals.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("signals are parsed by name and by number") {
  for (const auto* text : {"SIGTERM", "TERM", "term", "sigTerm", "15"})
    CHECK(parse_signal(text).value() == 15);
  CHECK(parse_signal("KILL").value() == 9);
  CHECK(parse_signal("IOT").value() == 6);
  CHECK(parse_signal("sigcld").value() == 17);
  CHECK(parse_signal("POLL").value() == 29);
  CHECK(parse_signal("SIGSTKFLT").value() == 16);
  CHECK(parse_signal("64").value() == 64);
  for (const auto* text : {"", "0", "65", "-9", "SIG", "SIGFOO", "9x", "SIGSIGTERM"})
    CHECK_MESSAGE(!parse_signal(text).has_value(), std::string(text));
}

TEST_CASE("real-time signals are counted from either end") {
  CHECK(parse_signal("RTMIN").value() == 34);
  CHECK(parse_signal("SIGRTMIN+3").value() == 37);
  CHECK(parse_signal("rtmin+15").value() == 49);
  CHECK(parse_signal("SIGRTMAX").value() == 64);
  CHECK(parse_signal("RTMAX-14").value() == 50);
  CHECK(parse_signal("RTMAX-30").value() == 34);
  for (const auto* text :
       {"RTMIN-1", "RTMAX+1", "RTMIN+31", "RTMAX-31", "RTMIN+", "RTMIN+-1", "RTMAX1", "RTM"})
    CHECK_MESSAGE(!parse_signal(text).has_value(), std::string(text));
}

}  // namespace panal
