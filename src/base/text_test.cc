#include "base/text.h"

#include <doctest/doctest.h>

#include <random>

namespace panal {

using Strings = std::vector<std::string>;

TEST_CASE("join reverses split") {
  CHECK(split("", ',') == Strings{""});
  CHECK(split("a,,b,", ',') == Strings{"a", "", "b", ""});
  for (const auto* text : {"", ",", "a", "a,b", ",a,,"}) CHECK(join(split(text, ','), ",") == text);
  CHECK(trim(" \t a b \r\n") == "a b");
  CHECK(trim("   ").empty());
}

TEST_CASE("base64 and URL encoding round-trip arbitrary bytes") {
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): the test must be reproducible.
  for (size_t size = 0; size < 70; ++size) {
    std::string bytes(size, '\0');
    for (char& c : bytes) c = static_cast<char>(random());
    CHECK(base64_decode(base64_encode(bytes)) == bytes);
    CHECK(url_decode(url_encode(bytes)) == bytes);
  }
  CHECK(base64_encode("any carnal pleas") == "YW55IGNhcm5hbCBwbGVhcw==");
  CHECK(base64_decode("-_8") == base64_decode("+/8="));
  CHECK(!base64_decode("a*b="));
}

TEST_CASE("url_decode leaves incomplete escapes unchanged") {
  CHECK(url_decode("a%20b+c") == "a b+c");
  CHECK(url_decode("a+b", true) == "a b");
  CHECK(url_decode("100%") == "100%");
  CHECK(url_decode("%4") == "%4");
  CHECK(url_decode("%zz%41") == "%zzA");
}

TEST_CASE("parse_int rejects input that is not entirely a number") {
  CHECK(parse_int("42") == 42);
  CHECK(parse_int("-7") == -7);
  CHECK(parse_int("9223372036854775807") == INT64_MAX);
  for (const auto* text : {"", " 1", "1 ", "1x", "0x10", "9223372036854775808", "+1"})
    CHECK_MESSAGE(!parse_int(text), std::string(text));
}

TEST_CASE("glob_match supports * and ?") {
  CHECK(glob_match("*", ""));
  CHECK(glob_match("a*c", "abbbc"));
  CHECK(glob_match("a?c*", "abcd"));
  CHECK(glob_match("*a*b*", "xxaxxbxx"));
  CHECK(glob_match("*", "*a"));
  CHECK(!glob_match("a*c", "ab"));
  CHECK(!glob_match("", "a"));
  CHECK(!glob_match("?", ""));
  CHECK(!glob_match(std::string(30, '*') + "b", std::string(3000, 'a')));
}

TEST_CASE("sizes are formatted and parsed as in Docker") {
  CHECK(human_size(0) == "0B");
  CHECK(human_size(999) == "999B");
  CHECK(human_size(1000) == "1kB");
  CHECK(human_size(1234567) == "1.235MB");
  CHECK(human_size(5e18) == "5000PB");
  CHECK(parse_bytes("4096") == 4096);
  CHECK(parse_bytes("256m") == 256LL << 20);
  CHECK(parse_bytes("1.5G") == 3LL << 29);
  CHECK(parse_bytes("1kb") == 1024);
  CHECK(parse_bytes("1KiB") == 1024);
  CHECK(parse_bytes("10b") == 10);
  for (const auto* text : {"", "m", "-1", "1x", "1 m x", "9e99t", "99999999999t", "nan", "inf"})
    CHECK_MESSAGE(!parse_bytes(text), std::string(text));
}

TEST_CASE("to_utf8 preserves valid text and repairs invalid text") {
  CHECK(to_utf8("gr\xc3\xbc\xc3\x9f \xf0\x9f\x90\x8b") == "gr\xc3\xbc\xc3\x9f \xf0\x9f\x90\x8b");
  for (const auto* text :
       {"\xff", "\xc3", "a\xe2\x82", "\xc0\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\x80z"}) {
    const std::string repaired = to_utf8(text);
    CHECK(repaired != text);
    CHECK(to_utf8(repaired) == repaired);
  }
}

TEST_CASE("UTF-8 lengths, case conversion and Go booleans") {
  CHECK(utf8_length("a") == 1);
  CHECK(utf8_length("\xc3\xbc!") == 2);
  CHECK(utf8_length("\xf0\x9f\x90\x8b") == 4);
  for (const auto* invalid : {"", "\xff", "\xc3", "\xc0\xaf"}) CHECK(utf8_length(invalid) == 0);
  CHECK(upper("Ab-1") == "AB-1");
  for (const auto* yes : {"1", "t", "T", "true", "True", "TRUE"}) CHECK(parse_bool(yes) == true);
  for (const auto* no : {"0", "f", "F", "false", "False", "FALSE"}) CHECK(parse_bool(no) == false);
  for (const auto* invalid : {"", "yes", "tRUE", " true"}) CHECK(!parse_bool(invalid));
}

}  // namespace panal
