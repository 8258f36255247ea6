#include "dockerfile/parse.h"

#include <doctest/doctest.h>

namespace panal {

static std::string parse_error(std::string_view text) {
  const auto file = parse_dockerfile(text);
  return file ? "no error" : file.error().message;
}
static Instruction first_step(std::string_view line) {
  const auto file = parse_dockerfile("FROM scratch\n" + std::string(line));
  if (!file) FAIL(file.error().message);
  REQUIRE(!file->stages[0].steps.empty());
  return file->stages[0].steps[0];
}
using Strings = std::vector<std::string>;

TEST_CASE("stages, names and the arguments before them") {
  const auto file = parse_dockerfile(
      "ARG V=1\nFROM --platform=$P debian:${V} AS Builder\nRUN make\nFROM scratch\nCOPY --from=builder /a "
      "/b\n");
  REQUIRE(file.has_value());
  REQUIRE(file->stages.size() == 2);
  CHECK(file->arguments[0].pairs[0] == std::pair<std::string, std::string>{"V", "1"});
  CHECK(file->stages[0].name == "builder");
  CHECK(file->stages[0].base == "debian:${V}");
  CHECK(file->stages[0].from.flag("platform") == "$P");
  CHECK(file->stages[1].steps[0].flag("from") == "builder");
  CHECK(file->stages[1].steps[0].args == Strings{"/a", "/b"});
  CHECK(file->stages[1].steps[0].line == 5);
}

TEST_CASE("continuation lines are joined without comments and empty lines") {
  const auto run = first_step("# a comment\nRUN a \\\n  # within\n\n  && b\\\nc\n");
  CHECK(run.args == Strings{"a   && bc"});
  CHECK(run.line == 3);
  CHECK(first_step("RUN echo a\\\\\n").args == Strings{"echo a\\\\"});
  CHECK(first_step("run\techo  x  ").text == "RUN echo  x");
}

TEST_CASE("parser directives") {
  const auto file =
      parse_dockerfile("# syntax=docker/dockerfile:1\n# escape=`\nFROM scratch\nRUN a `\n b\nENV P=C:\\x\n");
  REQUIRE(file.has_value());
  CHECK(file->escape == '`');
  CHECK(file->stages[0].steps[0].args == Strings{"a  b"});
  CHECK(file->stages[0].steps[1].pairs[0].second == "C:\\x");
  CHECK(parse_error("# escape=x\nFROM a") == "Dockerfile:1: invalid ESCAPE 'x'. Must be ` or \\");
  CHECK(parse_error("# escape=`\n# escape=`\nFROM a") ==
        "Dockerfile:2: only one escape parser directive can be used");
  CHECK(parse_dockerfile("FROM a\n# escape=x\n").has_value());  // after an instruction, it is a comment
}

TEST_CASE("exec and shell form") {
  CHECK(first_step("CMD [\"a\", \"b c\"]").args == Strings{"a", "b c"});
  CHECK(first_step("CMD [\"a\", \"b c\"]").exec_form);
  CHECK(!first_step("CMD [ 'a' ]").exec_form);
  CHECK(first_step("CMD [ 'a' ]").args == Strings{"[ 'a' ]"});
  CHECK(first_step("COPY [\"a b\", \"/c\"]").args == Strings{"a b", "/c"});
  CHECK(first_step("VOLUME /a /b").args == Strings{"/a", "/b"});
  CHECK(first_step("CMD").args == Strings{""});
}

TEST_CASE("ENV, LABEL and ARG") {
  using Pairs = std::vector<std::pair<std::string, std::string>>;
  CHECK(first_step("ENV a=b c=\"d e\" f=g\\ h").pairs == Pairs{{"a", "b"}, {"c", "\"d e\""}, {"f", "g\\ h"}});
  CHECK(first_step("ENV a  b c").pairs == Pairs{{"a", "b c"}});
  CHECK(first_step("LABEL \"x.y\"=1").pairs == Pairs{{"\"x.y\"", "1"}});
  const auto arg = first_step("ARG a b=1");
  CHECK(arg.pairs == Pairs{{"a", ""}, {"b", "1"}});
  CHECK(arg.has_value == std::vector<bool>{false, true});
}

TEST_CASE("here-documents") {
  const auto run = first_step("RUN <<EOT bash -e\necho $a\n\n# kept\nEOT\n");
  REQUIRE(run.heredocs.size() == 1);
  CHECK(run.heredocs[0].content == "echo $a\n\n# kept\n");
  CHECK(run.args == Strings{"<<EOT bash -e"});
  const auto copy = first_step("COPY <<-\"a.txt\" <<b.txt /x/\n\tone\n\ta.txt\ntwo\nb.txt\n");
  REQUIRE(copy.heredocs.size() == 2);
  CHECK(copy.heredocs[0].name == "a.txt");
  CHECK(copy.heredocs[0].content == "one\n");
  CHECK(!copy.heredocs[0].expand);
  CHECK(copy.heredocs[1].content == "two\n");
  CHECK(copy.heredocs[1].expand);
  CHECK(first_step("RUN cat <<<EOT").heredocs.empty());
  CHECK(first_step("ENV a=<<EOT").heredocs.empty());
  CHECK(first_step("ONBUILD RUN <<X\na\nX\n").heredocs.size() == 1);
  CHECK(parse_error("FROM a\nRUN <<EOT\nx\n") == "Dockerfile:2: unterminated heredoc");
}

TEST_CASE("a space may precede the delimiter of a here-document") {
  const auto run = first_step("RUN cat << EOT > /x\na\nEOT\n");
  REQUIRE(run.heredocs.size() == 1);
  CHECK(run.heredocs[0].name == "EOT");
  CHECK(run.heredocs[0].token == "<< EOT");
  CHECK(run.heredocs[0].content == "a\n");
  CHECK(first_step("RUN cat <<- EOT\n\ta\n\tEOT\n").heredocs[0].content == "a\n");
  CHECK(first_step("RUN echo $((1 << 2))\n").heredocs.empty());
}

TEST_CASE("a logical line records its last line and the comments above it") {
  const auto source =
      read_dockerfile("# syntax=x\n# one\n#\n# two\n# three\nRUN a \\\n\n b\nRUN c\n", "Dockerfile");
  REQUIRE(source.has_value());
  CHECK(source->lines[0].comments == Strings{"two", "three"});
  CHECK(
      (source->lines[0].line == 6 && source->lines[0].last_line == 8 && source->lines[0].empty_continuation));
  CHECK((source->lines[1].comments.empty() && !source->lines[1].empty_continuation));
}

TEST_CASE("here-documents in a file with CRLF line endings") {
  CHECK(first_step("RUN <<EOT\r\nset -e\r\n\r\necho a\r\nEOT\r\n").heredocs[0].content ==
        "set -e\n\necho a\n");
  CHECK(first_step("COPY <<-a.txt /\r\n\tone\r\n\ta.txt\r\n").heredocs[0].content == "one\n");
  // In a file with LF line endings, a CR in a here-document is content.
  CHECK(first_step("COPY <<a.bat /\necho\r\na.bat\n").heredocs[0].content == "echo\r\n");
}

TEST_CASE("health checks") {
  const auto healthcheck = first_step("HEALTHCHECK --interval=5s --retries=3 CMD curl -f http://x");
  CHECK(healthcheck.args == Strings{"CMD-SHELL", "curl -f http://x"});
  CHECK(healthcheck.flag("interval") == "5s");
  CHECK(first_step("HEALTHCHECK cmd [\"a\",\"b\"]").args == Strings{"CMD", "a", "b"});
  CHECK(first_step("HEALTHCHECK NONE").args == Strings{"NONE"});
}

TEST_CASE("flags") {
  const auto copy = first_step("COPY --from=0 --chown=a:b --link --exclude=*.o --exclude=x . /");
  CHECK(copy.flag("from") == "0");
  CHECK(copy.flag("link") == "true");
  CHECK(copy.flags.size() == 5);
  CHECK(copy.rest == ". /");
  CHECK(first_step("RUN --mount=type=cache,target=/c --mount=type=tmpfs,target=/t make").flags.size() == 2);
  CHECK(first_step("CMD --version").args == Strings{"--version"});
  CHECK(parse_error("FROM a\nCOPY --form=x a b") ==
        "Dockerfile:2: unknown flag: --form (did you mean from?)");
  CHECK(parse_error("FROM a\nRUN --mont=x true") ==
        "Dockerfile:2: unknown flag: --mont (did you mean mount?)");
  CHECK(parse_error("FROM a\nWORKDIR --x /a") == "Dockerfile:2: unknown flag: --x");
  CHECK(parse_error("FROM a\nCOPY --link=maybe a b") ==
        "Dockerfile:2: expecting boolean value for flag --link, not: maybe");
  CHECK(first_step("COPY --link=TRUE --chown=\"a b\" -- --a b").flag("chown") == "a b");
  CHECK(first_step("COPY --link=TRUE -- --a b").args == Strings{"--a", "b"});
  CHECK(parse_error("FROM a\nCOPY --from a b") == "Dockerfile:2: missing a value on flag: --from");
  CHECK(parse_error("FROM a\nCOPY --from=a --from=b a b") ==
        "Dockerfile:2: duplicate flag specified: --from");
}

TEST_CASE("errors name file and line") {
  CHECK(parse_error("FROM a\n\nRUNN x") == "Dockerfile:3: unknown instruction: RUNN (did you mean RUN?)");
  CHECK(parse_error("FROM a\nFUTURE x") == "Dockerfile:2: unknown instruction: FUTURE");
  CHECK(parse_error("FROM a\nCOPY x") ==
        "Dockerfile:2: COPY requires at least two arguments, but only one was provided. Destination could "
        "not be determined.");
  CHECK(parse_error("FROM a b") == "Dockerfile:1: FROM requires either one or three arguments");
  CHECK(parse_error("RUN x\nFROM a") == "Dockerfile:1: no build stage in current context");
  CHECK(parse_error("ARG x") == "dockerfile contains no stages to build");
  CHECK(parse_error("# nothing\n") == "file with no instructions");
  CHECK(parse_error("FROM a AS 1x") ==
        "Dockerfile:1: invalid name for build stage: \"1x\", name can't start with a number or contain "
        "symbols");
  CHECK(parse_error("FROM a\nENV x") == "Dockerfile:2: ENV must have two arguments");
  CHECK(parse_error("FROM a\nENV a=b c") ==
        "Dockerfile:2: Syntax error - can't find = in \"c\". Must be of the form: name=value");
  CHECK(parse_error("FROM a\nSHELL bash") == "Dockerfile:2: SHELL requires the arguments to be in JSON form");
  CHECK(parse_error("FROM a\nHEALTHCHECK X y") ==
        "Dockerfile:2: Unknown type \"X\" in HEALTHCHECK (try CMD)");
  CHECK(parse_error("FROM a\nONBUILD ONBUILD RUN x") ==
        "Dockerfile:2: Chaining ONBUILD via `ONBUILD ONBUILD` isn't allowed");
  CHECK(parse_error("FROM a\nONBUILD RNU x") == "Dockerfile:2: unknown instruction: RNU (did you mean RUN?)");
  CHECK(parse_error("FROM a\nWORKDIR") == "Dockerfile:2: WORKDIR requires exactly one argument");
  CHECK(parse_error("FROM a\nRUN [\"a\", 1]") ==
        "Dockerfile:2: when using JSON array syntax, arrays must be comprised of strings only");
  CHECK(parse_error("FROM a\nCOPY b <<EOT\nEOT\n") ==
        "Dockerfile:2: COPY cannot accept a heredoc as a destination");
}

}  // namespace panal
