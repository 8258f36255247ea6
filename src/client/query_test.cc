#include "client/query.h"

#include <doctest/doctest.h>

namespace panal::client {

TEST_CASE("query: parameters are encoded, and unset ones are omitted") {
  CHECK(Query("/x").add_if_set("a", "").add_flag("b", false).add_filters({}).target() == "/x");
  CHECK(Query("/x").add("a", "1&b=2").add_flag("c", true).add_bool("d", false).target() ==
        "/x?a=1%26b%3d2&c=1&d=0");
  CHECK(Query("/x").add_each("t", {"a", "b"}).target() == "/x?t=a&t=b");
}

TEST_CASE("query: a name cannot add parameters to a path") {
  CHECK(object_path("containers", "a?force=1", "stop") == "/containers/a%3fforce%3d1/stop");
}

TEST_CASE("query: filters group their values by key") {
  Filters filters{{"label", "a=1"}, {"name", "web"}};
  filters.add("label", "b").add("label", "b");
  CHECK(filters.to_json() == R"({"label":{"a=1":true,"b":true},"name":{"web":true}})");
}

}  // namespace panal::client
