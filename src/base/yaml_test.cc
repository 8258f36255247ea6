#include "base/yaml.h"

#include <doctest/doctest.h>

namespace panal {

static Result<std::string> as_json(std::string_view text) {
  TRY(const Json json, parse_yaml(text));
  return dump(json);
}

TEST_CASE("YAML is converted to JSON") {
  CHECK(as_json("---\na: 1\nb: [x, 'y', \"1\", 0x10, 0666, -3, true, no, ~]\nc:\n  - d: e # f\n  - {}\n")
            .value() == R"({"a":1,"b":["x","y","1",16,438,-3,true,false,null],"c":[{"d":"e"},{}]})");
  CHECK(as_json("v: 0.5.0\nw: 1.5\nx: !!str 7\ny: |\n  a\n  b\n").value() ==
        R"({"v":"0.5.0","w":"1.5","x":"7","y":"a\nb\n"})");
  CHECK(as_json("{\"json\": [\"is\", \"yaml\"]}").value() == R"({"json":["is","yaml"]})");
}

TEST_CASE("errors for unsupported YAML name the line") {
  const auto error_of = [](std::string_view text) {
    const auto result = as_json(text);
    return result ? *result : result.error().message;
  };
  CHECK(error_of("a: &x 1\nb: *x\n") == "yaml: line 2: aliases are not supported");
  CHECK(error_of("a: 1\na: 2\n") == "yaml: line 2: key \"a\" already set in map");
  CHECK(error_of("a: 1\n---\nb: 2\n") == "yaml: line 2: multiple documents are not supported");
  CHECK(error_of("a: !!int 3\n") == "yaml: line 1: tags are not supported");
  CHECK(error_of("? [a]\n: 1\n") == "yaml: line 1: a key must be a string");
  CHECK(error_of("") == "yaml: the document is empty");
  CHECK(error_of(std::string(100, '[')).find("nested too deeply") != std::string::npos);
  CHECK(error_of("a: [1\n").starts_with("yaml: line "));
  CHECK(error_of("\tx: 1").starts_with("yaml: line "));
}

}  // namespace panal
