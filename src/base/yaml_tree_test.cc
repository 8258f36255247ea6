#include "base/yaml_tree.h"

#include <doctest/doctest.h>

namespace panal {

static std::string describe(const YamlNode& node) {
  std::string out = node.tag;
  for (const YamlNode& item : node.items) out += describe(item) + " ";
  for (const YamlEntry& entry : node.entries) out += entry.key + "=" + describe(entry.value) + " ";
  if (node.is_list()) return "[ " + out + "]";
  if (node.is_map()) return "{ " + out + "}";
  if (node.is_string()) return out + "'" + node.text + "'";
  return out + (node.is_null() ? "null" : node.text);
}
static std::string parse_and_describe(std::string_view text) {
  const auto documents = parse_yaml_tree(text);
  if (!documents) return documents.error().message;
  std::string out;
  for (const YamlNode& document : *documents) out += describe(document);
  return out;
}

TEST_CASE("YAML scalars resolve as in Go and keep their positions") {
  CHECK(parse_and_describe(
            "[1, 010, 0x1f, 1_000, -3, 1.10, 1e21, .5, yes, true, ~, 'x', 2001-01-01, 2:30, 1.2.3]") ==
        "[ 1 8 31 1000 -3 1.1 1e+21 0.5 'yes' true null 'x' '2001-01-01' '2:30' '1.2.3' ]");
  CHECK(parse_and_describe("a: !reset [1]\nb: !!str 7\nc: !!int \"7\"\n1.10: x\n") ==
        "{ a=[ !reset1 ] b='7' c=7 1.10='x' }");
  const auto documents = parse_yaml_tree("a:\n  b: [x, y]\n", 3);
  const YamlNode& second = documents.value()[0].find("a")->find("b")->items[1];
  CHECK(second.mark.file == 3);
  CHECK(second.mark.line == 2);
  CHECK(second.mark.column == 10);
}

TEST_CASE("YAML aliases expand, and explicit keys override merged keys") {
  CHECK(parse_and_describe("x: &x {a: 1, b: 2}\ny: {<<: *x, b: 3}\nz: {<<: [{c: 4}, *x]}\n") ==
        "{ x={ a=1 b=2 } y={ b=3 a=1 } z={ c=4 a=1 b=2 } }");
  CHECK(parse_and_describe("a: 1\n---\nb: 2\n") == "{ a=1 }{ b=2 }");
  CHECK(parse_and_describe("a:\u00a0\n  b: 1\n").find("line 1 contains a non-breaking space") !=
        std::string::npos);
  CHECK(parse_and_describe("```yaml\na: 1\n```\n").contains("line 1 is a Markdown code fence"));
  CHECK(parse_and_describe("a: 1\n```\n").contains("line 2 is a Markdown code fence"));
  CHECK(parse_and_describe("a: *b") == "1:4: alias *b refers to anchor &b, which is not defined before it");
  CHECK(parse_and_describe("a: {<<: 1}").starts_with("1:9: the value of \"<<\" must be a mapping"));
}

TEST_CASE("excessive YAML alias expansion and nesting are rejected") {
  std::string bomb = "- &a [" + std::string(2000, ' ') + "x, x, x, x, x, x, x, x, x, x]\n";
  for (char c = 'b'; c < 'j'; ++c) {
    bomb += std::string("- &") + c + " [";
    for (int i = 0; i < 10; ++i) bomb += std::string("*") + static_cast<char>(c - 1) + ", ";
    bomb += "]\n";
  }
  CHECK(parse_and_describe(bomb).find("aliases expand to more than the limit") != std::string::npos);
  CHECK(parse_and_describe("- &a \"" + std::string(1 << 20, 'x') +
                           "\"\n- [*a, *a, *a, *a, *a, *a, *a, *a, *a, *a, *a, *a, *a, *a, *a, *a]")
            .find("16 MB") != std::string::npos);
  CHECK(parse_and_describe(std::string(100, '[')).find("nested too deeply") != std::string::npos);
}

}  // namespace panal
