#include "client/json_lines.h"

#include <doctest/doctest.h>

namespace panal::client {

TEST_CASE("json lines: objects may span chunks, and the last one needs no newline") {
  std::string seen;
  JsonLineReader reader([&](const Json& object) {
    seen += dump(object);
    return true;
  });
  CHECK(reader.feed("{\"a\":1}\r\nnot json\n{\"b\""));
  CHECK(reader.feed(":2}\n{\"c\":3}"));
  CHECK(reader.finish());
  CHECK(seen == R"({"a":1}{"b":2}{"c":3})");

  CHECK(reader.feed("{\"d\":"));
  CHECK(!reader.finish());
}

TEST_CASE("json lines: the callback stops the reader") {
  int calls = 0;
  JsonLineReader reader([&](const Json&) { return ++calls < 2; });
  CHECK(!reader.feed("{}\n{}\n{}\n"));
  CHECK(calls == 2);
}

}  // namespace panal::client
