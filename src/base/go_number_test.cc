#include "base/go_number.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("Go numbers: integers have signs, base prefixes and digit separators") {
  CHECK(parse_go_decimal("+010") == 10);
  CHECK(parse_go_decimal("-9223372036854775808") == INT64_MIN);
  for (const auto* text : {"", "+", "+-1", "1_0", "0x1", "9223372036854775808"})
    CHECK_MESSAGE(!parse_go_decimal(text), std::string(text));

  for (const auto* text : {"8", "+8", "010", "08", "0o10", "0X_8", "0b10_00"})
    CHECK_MESSAGE(parse_go_integer(text) == 8, std::string(text));
  for (const auto* text : {"", "0x", "0x-1", "0b2", "_1", "1_", "1__0", "--1", " 1", "1e3"})
    CHECK_MESSAGE(!parse_go_integer(text), std::string(text));
}

TEST_CASE("Go numbers: floats are finite") {
  for (const auto* text : {"0.25", "+.25", "25E-2", "0.2_5", "0x1p-2"})
    CHECK_MESSAGE(parse_go_float(text) == 0.25, std::string(text));
  for (const auto* text : {"", ".", "1e", "+-1", "1_.5", "0x10", "inf", "nan", "1e999"})
    CHECK_MESSAGE(!parse_go_float(text), std::string(text));
}

TEST_CASE("Go numbers: a size may have one space before its unit") {
  for (const auto* text : {"512 MB", "512 m", "+512MiB", "0.5 g", "536870912 B", " 512m "})
    CHECK_MESSAGE(parse_go_size(text, 1024) == 512 << 20, std::string(text));
  CHECK(parse_go_size("2p", 1024) == 2LL << 50);
  CHECK(parse_go_size("1.5 KiB", 1000) == 1500);
  for (const auto* text : {"", "b", "512  m", "5 12m", "1 m b", "-1k", "8192p"})
    CHECK_MESSAGE(!parse_go_size(text, 1024), std::string(text));
}

}  // namespace panal
