#include "compose/load/interpolation.h"

#include <doctest/doctest.h>

#include "compose/load/env_file.h"

namespace panal::compose {

static VariableLookup test_lookup(std::vector<std::string>* missing = nullptr) {
  VariableLookup out;
  out.value = [](const std::string& name) -> std::optional<std::string> {
    if (name == "A") return "a";
    if (name == "EMPTY") return "";
    return std::nullopt;
  };
  if (missing) out.on_missing = [missing](const std::string& name) { missing->push_back(name); };
  return out;
}

static std::string interpolated(std::string_view text) {
  const auto result = interpolate(text, test_lookup());
  return result ? *result : "ERROR " + result.error().message;
}

TEST_CASE("interpolation supports the forms of Docker Compose") {
  CHECK(interpolated("$A ${A} $$A $${A} $ $1 $") == "a a $A ${A} $ $1 $");
  CHECK(interpolated("${U-d} ${EMPTY-d} ${A-d}") == "d  a");
  CHECK(interpolated("${U:-d} ${EMPTY:-d} ${A:-d}") == "d d a");
  CHECK(interpolated("[${U+p}] [${EMPTY+p}] [${A+p}]") == "[] [p] [p]");
  CHECK(interpolated("[${U:+p}] [${EMPTY:+p}] [${A:+p}]") == "[] [] [p]");
  CHECK(interpolated("${U:-${EMPTY:-x$A}} ${U:-a:b-c?d} ${U:-}") == "xa a:b-c?d ");
  CHECK(interpolated("$A-$Ab ${A}${U:-}}x") == "a- a}x");
}

TEST_CASE("an unset variable is empty with a warning, or an error if it is required") {
  std::vector<std::string> missing;
  CHECK(interpolate("$U ${V-} ${W}", test_lookup(&missing)).value() == "  ");
  CHECK(missing == std::vector<std::string>{"U", "W"});
  CHECK(interpolated("${U?}") == "ERROR required variable U is missing a value");
  CHECK(interpolated("${EMPTY:?need $A}") == "ERROR required variable EMPTY is missing a value: need a");
  CHECK(interpolated("${EMPTY?no}").empty());
}

TEST_CASE("unsupported shell syntax is rejected, and the error quotes it") {
  for (const std::string text : {"${}", "${A", "${A:=x}", "${A/x/y}", "${1}", "${A:}"})
    CHECK(interpolated("b " + text).starts_with("ERROR ${"));
  std::string deep = "x";
  for (int i = 0; i < 10'000; ++i) deep = "${U:-" + deep + "}";
  CHECK(interpolated(deep).starts_with("ERROR"));
}

TEST_CASE("variable references are listed with their default and alternate values") {
  std::string out;
  for (const VariableReference& reference :
       find_variable_references("$A $$B ${C:-c${D?why}} ${E+e} ${} $ ${F"))
    out += reference.name + "(" + reference.default_value + "," + reference.alternate_value +
           (reference.is_required ? ",!)" : ")");
  CHECK(out == "A(,)C(c${D?why},)D(,,!)E(,e)");
}

static std::string parsed_env(std::string_view text, bool is_raw = false) {
  const auto result = is_raw ? parse_raw_env_file(text, test_lookup()) : parse_env_file(text, test_lookup());
  if (!result) return result.error().message;
  std::string out;
  for (const EnvEntry& line : *result) out += "<" + line.name + "=" + line.value + ">";
  return out;
}

TEST_CASE(".env files: comments, whitespace, export, and = or : as the separator") {
  CHECK(parsed_env("# c\n\nP=a b  # cut\nH=a#b\nexport E=1\nC: yaml\nS = x\n  I=1") ==
        "<P=a b><H=a#b><E=1><C=yaml><S=x><I=1>");
  CHECK(parsed_env("E=\nA\nU\nD=1\nD=2") == "<E=><A=a><D=1><D=2>");
}

TEST_CASE(".env files: single quotes are literal, and double quotes allow escapes") {
  CHECK(parsed_env(R"(S='$A \n "q" \' ')") == R"(<S=$A \n "q" ' >)");
  CHECK(parsed_env("D=\"l1\nl2\\tT \\\"q\\\" $A \\$X ${NO:-d}\\041\" # c\nN=1") ==
        "<D=l1\nl2\tT \"q\" a $X d!><N=1>");
  CHECK(parsed_env("P=x\nDOLLAR=$$5 b$P\nBACK=a\\nb") == "<P=x><DOLLAR=$5 bx><BACK=a\\nb>");
}

TEST_CASE(".env files: a syntax error includes the line number") {
  CHECK(parsed_env("A=1\nA B=1") == "line 2: expected NAME=VALUE, but found \"A B=1\"");
  CHECK(parsed_env("\"A\"=1").starts_with("line 1: "));
  CHECK(parsed_env("A!=1").starts_with("line 1: "));
  CHECK(parsed_env("X=\"a\nb\"\nA='1") == "line 3: missing closing quote (')");
  CHECK(parsed_env("A=\"1\" 2") == "line 1: unexpected text after the closing quote: 2");
  CHECK(parsed_env("A=${X") == "line 1: invalid variable in ${X");
}

TEST_CASE("raw env files: everything after the = is the value, as in docker run") {
  CHECK(parsed_env("B=file2\nC=\"x\"\n# c\nQ=\"a\nA\nU\nE=a # b\nV=$A\r\n", true) ==
        "<B=file2><C=\"x\"><Q=\"a><A=a><E=a # b><V=$A>");
  CHECK(parsed_env("A B=1", true) == "line 1: variable 'A B' contains whitespaces");
}

}  // namespace panal::compose
