#include "base/json.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

struct Inner {
  int n = 0;
};
template <class A>
void fields(A& a, Inner& inner) {
  a.opt("N", inner.n);
}
struct Outer {
  std::string text = "default";
  bool flag = true;
  uint32_t small = 1;
  uint64_t large = 1;
  double ratio = 0;
  std::optional<int64_t> maybe;
  std::vector<Inner> list;
  std::map<std::string, Inner> map;
};
template <class A>
void fields(A& a, Outer& outer) {
  a("Text", outer.text);
  a("Flag", outer.flag);
  a("Small", outer.small);
  a("Large", outer.large);
  a("Ratio", outer.ratio);
  a.opt("Maybe", outer.maybe);
  a("List", outer.list);
  a("Map", outer.map);
  a.reject("Exotic", "not today");
  a.reject_if_set("Level");
  a.reject_if_nonempty("Options");
}
struct Optional {
  Inner inner;
  std::string text;
  std::vector<int> list;
  std::map<std::string, Inner> map;
  Json any;
};
template <class A>
void fields(A& a, Optional& optional) {
  a.opt("Inner", optional.inner);
  a.opt("Text", optional.text);
  a.opt("List", optional.list);
  a.opt("Map", optional.map);
  a.opt("Any", optional.any);
}
struct Enclosing {
  Optional section;
};
template <class A>
void fields(A& a, Enclosing& enclosing) {
  a.opt("Section", enclosing.section);
}
std::string error_of(std::string_view text) {
  const auto result = decode_json<Outer>(text);
  return result ? "" : result.error().message;
}

}  // namespace

TEST_CASE("fields round-trip, and absent fields keep their defaults") {
  Outer outer;
  outer.text = "a\"\\\n\t\x01";
  outer.maybe = 0;
  outer.list = {{1}, {0}};
  outer.map = {{"k.k", {2}}};
  outer.large = 1ull << 62;
  const auto decoded = decode_json<Outer>(encode_json(outer));
  REQUIRE(decoded.has_value());
  CHECK(decoded->text == outer.text);
  CHECK(decoded->maybe == outer.maybe);
  CHECK(decoded->list.size() == 2);
  CHECK(decoded->map.at("k.k").n == 2);
  CHECK(decoded->large == 1ull << 62);
  CHECK(decode_json<Outer>("{}")->text == "default");
  CHECK(decode_json<Outer>("{\"Text\":null,\"Flag\":null,\"Maybe\":null,\"List\":null}")->flag);
}

TEST_CASE("the encoded text equals that of the document") {
  Outer outer;
  outer.text = "a\"\\\n\x01\xc3\xb1\xff";
  outer.large = UINT64_MAX;
  outer.ratio = 0.1 + 0.2;
  outer.maybe = INT64_MIN;
  outer.list = {{1}, {0}};
  outer.map = {{"k\"", {2}}, {"l", {0}}};
  const std::string expected =
      "{\"Text\":\"a\\\"\\\\\\n\\u0001\xc3\xb1\xef\xbf\xbd\","
      R"("Flag":true,"Small":1,"Large":18446744073709551615,)"
      R"("Ratio":0.30000000000000004,"Maybe":-9223372036854775808,)"
      R"("List":[{"N":1},{}],"Map":{"k\"":{"N":2},"l":{}}})";
  CHECK(encode_json(outer) == expected);
  CHECK(dump(to_json(outer)) == expected);
}

TEST_CASE("an optional field is omitted only if it is blank") {
  CHECK(encode_json(Optional{.any = JsonObject{{"a", 0}}}) == "{}");
  CHECK(encode_json(Optional{.inner = {1}, .any = true}) == R"({"Inner":{"N":1},"Any":true})");
  CHECK(encode_json(Optional{.text = "a", .list = {0}}) == R"({"Text":"a","List":[0]})");
  CHECK(encode_json(Optional{.map = {{"80/tcp", {}}}}) == R"({"Map":{"80/tcp":{}}})");
}

TEST_CASE("a section whose map has only blank values is kept") {
  CHECK(encode_json(Enclosing{.section = {.map = {{"key", {}}}}}) == R"({"Section":{"Map":{"key":{}}}})");
  CHECK(encode_json(Enclosing{}) == "{}");
}

TEST_CASE("an error names the field by its path") {
  CHECK(error_of("{\"List\":[{\"N\":1},{\"N\":\"x\"}]}") ==
        "invalid JSON: field List[1].N must be an integer");
  CHECK(error_of("{\"Map\":{\"a\":{\"N\":[]}}}") == "invalid JSON: field Map.a.N must be an integer");
  CHECK(error_of("{\"Flag\":1}") == "invalid JSON: field Flag must be a boolean");
  CHECK(error_of("{\"Text\":{}}") == "invalid JSON: field Text must be a string");
  CHECK(error_of("{\"Small\":-1}") == "invalid JSON: field Small must be an integer in range");
  CHECK(error_of("{\"Small\":4294967296}") == "invalid JSON: field Small must be an integer in range");
  CHECK(error_of("{\"Small\":1.5}") == "invalid JSON: field Small must be an integer");
  CHECK(error_of("{\"Small\":1e300}") == "invalid JSON: field Small must be an integer");
  CHECK(error_of("{\"List\":{}}") == "invalid JSON: field List must be an array");
}

TEST_CASE("a rejected field is an error unless it is blank") {
  CHECK(error_of("{\"Exotic\":7}") == "Exotic is not supported yet: not today");
  for (const auto* blank : {"null", "0", "false", "\"\"", "[]"})
    CHECK(error_of("{\"Exotic\":" + std::string(blank) + "}") == "");
  for (const auto* object : {"{}", "{\"a\":null}"})
    CHECK(error_of("{\"Exotic\":" + std::string(object) + "}") == "Exotic is not supported yet: not today");
  CHECK(error_of("{\"Level\":null}") == "");
  CHECK(error_of("{\"Level\":0}") == "Level is not supported yet");
  CHECK(error_of("{\"Options\":{}}") == "");
  CHECK(error_of("{\"Options\":{\"a\":\"b\"}}") == "Options is not supported yet");
  CHECK((decode_json<Outer>("{\"Exotic\":[0]}").error().code == Code::kUnsupported));
}

TEST_CASE("malformed and deeply nested JSON is rejected") {
  for (const auto* text : {"", "{", "{}x", "{\"a\":}", "nul", "\"\xff\"", "{'a':1}"})
    CHECK_MESSAGE(!parse_json(text).has_value(), std::string(text));
  CHECK(parse_json(std::string(60, '[') + std::string(60, ']')).has_value());
  CHECK(!parse_json(std::string(100000, '[')).has_value());
}

TEST_CASE("numbers keep their value") {
  for (const int64_t n : {int64_t{0}, int64_t{-1}, INT64_MAX, INT64_MIN})
    CHECK(decode_json<int64_t>(encode_json(n)).value() == n);
  for (const uint64_t n : {uint64_t{1} << 63, UINT64_MAX}) {
    const auto decoded = decode_json<uint64_t>(encode_json(n));
    REQUIRE_MESSAGE(decoded.has_value(), n);
    CHECK(*decoded == n);
  }
}

}  // namespace panal
