#include "base/json_path.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("json path: a missing value or one of another type reads as empty") {
  const Json json = *parse_json(R"({"a": {"n": 3, "s": "x", "b": true, "null": null, "huge": 1e300}})");
  CHECK(int_at(json, {"a", "n"}) == 3);
  CHECK(string_at(json, {"a", "s"}) == "x");
  CHECK(string_at(json, {"a", "n"}) == "3");
  CHECK(bool_at(json, {"a", "b"}));

  CHECK(find_at(json, {"a", "n", "deeper"}) == nullptr);
  CHECK(string_at(json, {"a", "null"}).empty());
  CHECK(int_at(json, {"a", "s"}) == 0);
  CHECK(int_at(json, {"a", "huge"}) == 0);
  CHECK(!bool_at(json, {"a", "n"}));
  CHECK(array_at(json, {"a"}).empty());
  CHECK(object_at(json, {"a", "null"}).empty());
}

}  // namespace panal
