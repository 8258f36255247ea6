#include "base/path.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("clean_path normalizes paths") {
  CHECK(clean_path("./a//b/../c/") == "a/c");
  CHECK(clean_path("../../a") == "a");
  CHECK(clean_path("/") == "");
  CHECK(clean_path("/a//b/./c/") == "a/b/c");
}

TEST_CASE("a valid name is a single path component") {
  for (const char* name : {"lab", "a1", "my_lab-2.0", "A-"}) CHECK_MESSAGE(is_valid_name(name), name);
  for (const char* name :
       {"", "a", ".", "..", "../x", "a/b", "/", "/etc", ".hidden", "-f", "_x", "a b", "a\n", "\xc3\xa4x"})
    CHECK_MESSAGE(!is_valid_name(name), name);
  CHECK(!is_valid_name(std::string_view("ab\0c", 4)));
  CHECK(is_valid_name(std::string(255, 'a')));
  CHECK(!is_valid_name(std::string(256, 'a')));
  CHECK(is_valid_name("a", 1));
  CHECK(!is_valid_name("", 0));
}

}  // namespace panal
