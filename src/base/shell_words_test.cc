#include "base/shell_words.h"

#include <doctest/doctest.h>

namespace panal {

static std::string bracketed_words(std::string_view text, ShellSyntax syntax) {
  const auto words = split_shell_words(text, syntax);
  if (!words) return "invalid";
  std::string out;
  for (const std::string& word : *words) out += "<" + word + ">";
  return out;
}

TEST_CASE("shell words: quotes and backslashes work the same in every syntax") {
  for (const ShellSyntax syntax : {ShellSyntax::kFlag, ShellSyntax::kStack, ShellSyntax::kCompose}) {
    CHECK(bracketed_words(R"( a "b \"c" 'd\n' e\ f "" x''y )", syntax) == R"(<a><b "c><d\n><e f><><xy>)");
    CHECK(bracketed_words("", syntax).empty());
    CHECK(bracketed_words("a 'b", syntax) == "invalid");
  }
}

TEST_CASE("shell words: comments, operators and a final backslash depend on the syntax") {
  CHECK(bracketed_words("a #b | c\\", ShellSyntax::kFlag) == "<a><#b><|><c\\>");
  CHECK(bracketed_words("a|b #c\nd", ShellSyntax::kStack) == "<a|b><d>");
  CHECK(bracketed_words("a\\", ShellSyntax::kStack) == "invalid");
  CHECK(bracketed_words("a #b $(c d) 2>e", ShellSyntax::kCompose) == "<a><#b><$(c d)>");
  CHECK(bracketed_words("f(x)", ShellSyntax::kCompose) == "invalid");
}

}  // namespace panal
