#include "base/text_encoding.h"

#include <doctest/doctest.h>

namespace panal {

using namespace std::string_view_literals;

TEST_CASE("text is decoded according to its byte order mark") {
  CHECK(decode_text_file("a\r\nb").value() == "a\r\nb");
  CHECK(decode_text_file("\xef\xbb\xbf"
                         "a")
            .value() == "a");
  CHECK(decode_text_file("\xff\xfe"
                         "F\0\xfc\0\x3d\xd8\x00\xde"sv)
            .value() == "F\u00fc\U0001f600");
  CHECK(decode_text_file("\xfe\xff\0F\x20\xac"sv).value() == "F\u20ac");
  CHECK(decode_text_file("\xff\xfe\x3d\xd8"
                         "F\0x"sv)
            .value() == "\ufffdF\ufffd");
  CHECK(decode_text_file("").value().empty());
}

TEST_CASE("UTF-16 without a byte order mark is rejected") {
  const auto text = decode_text_file("F\0R\0O\0M\0 \0a\0"sv);
  REQUIRE(!text);
  CHECK(text.error().message == "the file is UTF-16 without a byte order mark: save it as UTF-8");
  CHECK(decode_text_file("one\0byte"sv));
}

TEST_CASE("the first invalid UTF-8 byte is located") {
  CHECK(locate_invalid_utf8("{\n\"\xc3\xa4\": \"\xe4\"}") == "line 2, column 7: byte 0xe4");
  CHECK(locate_invalid_utf8("\xc3\xa4\n").empty());
  CHECK(locate_invalid_utf8("ab\xc3") == "line 1, column 3: byte 0xc3");
}

}  // namespace panal
