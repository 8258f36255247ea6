#include "base/text_encoding.h"

#include <doctest/doctest.h>

namespace panal {

using namespace std::string_view_literals;

TEST_CASE("text is read as its byte order mark says") {
  CHECK(plain_text("a\r\nb").value() == "a\r\nb");
  CHECK(plain_text("\xef\xbb\xbf"
                   "a")
            .value() == "a");
  CHECK(plain_text("\xff\xfe"
                   "F\0\xfc\0\x3d\xd8\x00\xde"sv)
            .value() == "F\u00fc\U0001f600");
  CHECK(plain_text("\xfe\xff\0F\x20\xac"sv).value() == "F\u20ac");
  CHECK(plain_text("\xff\xfe\x3d\xd8"
                   "F\0x"sv)
            .value() == "\ufffdF\ufffd");
  CHECK(plain_text("").value().empty());
}

TEST_CASE("UTF-16 without a mark is told what it is") {
  const auto text = plain_text("F\0R\0O\0M\0 \0a\0"sv);
  REQUIRE(!text);
  CHECK(text.error().message == "the file is UTF-16 without a byte order mark: save it as UTF-8");
  CHECK(plain_text("one\0byte"sv));
}

TEST_CASE("the first byte of another encoding has a place") {
  CHECK(foreign_byte("{\n\"\xc3\xa4\": \"\xe4\"}") == "line 2, column 7: byte 0xe4");
  CHECK(foreign_byte("\xc3\xa4\n").empty());
  CHECK(foreign_byte("ab\xc3") == "line 1, column 3: byte 0xc3");
}

}  // namespace panal
