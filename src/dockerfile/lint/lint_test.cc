#include "dockerfile/lint/lint.h"

#include <doctest/doctest.h>
#include "base/text.h"

namespace panal {

static std::vector<LintWarning> lint_text(const std::string& text, const LintContext& context = {}) {
  const auto file = parse_dockerfile(text);
  const auto options = resolve_lint_options(text, "");
  DOCTEST_REQUIRE(file);
  DOCTEST_REQUIRE(options);
  return lint_dockerfile(*file, text, *options, context);
}
// Returns "Rule:line " for each warning.
static std::string warning_rules(const std::string& text, const LintContext& context = {}) {
  std::string out;
  for (const auto& warning : lint_text(text, context))
    out += warning.rule + ":" + std::to_string(warning.line) + " ";
  return out;
}
// Returns "line: message" for each warning.
static std::vector<std::string> warning_texts(const std::string& text, const LintContext& context = {}) {
  std::vector<std::string> out;
  for (const auto& warning : lint_text(text, context))
    out.push_back(std::to_string(warning.line) + ": " + warning.text);
  return out;
}
using Strings = std::vector<std::string>;

TEST_CASE("lint rules report what the reference documents") {
  CHECK(warning_rules("from busybox as Base\nMAINTAINER me\nENV key value\nCMD echo hi\n") ==
        "ConsistentInstructionCasing:1 StageNameCasing:1 MaintainerDeprecated:2 LegacyKeyValueFormat:3 "
        "SecretsUsedInArgOrEnv:3 JSONArgsRecommended:4 ");
  CHECK(warning_rules("FROM busybox as a\nFROM busybox AS context\n") ==
        "FromAsCasing:1 ReservedStageName:2 ");
  CHECK(warning_rules("FROM a\nCMD [\"a\"]\nCMD [\"b\"]\nWORKDIR x\nWORKDIR y\n") ==
        "MultipleInstructionsDisallowed:2 WorkdirRelativePath:4 ");
  CHECK(warning_rules("FROM --platform=$TARGETPLATFORM a\nSHELL [\"/bin/bash\", \"-c\"]\nCMD echo hi\n") ==
        "RedundantTargetPlatform:1 ");
  CHECK(warning_rules("FROM a AS b\nFROM a AS b\nRUN a \\\n\n b\n") ==
        "DuplicateStageName:2 NoEmptyContinuation:5 ");
}

TEST_CASE("a clean file has no warnings") {
  CHECK(warning_rules(
            "FROM busybox AS one\nARG NAME=x\nENV PUBLIC_KEY=a TOKENS=b TOKEN_FILE=c\nWORKDIR /a\nWORKDIR "
            "b\nCMD [\"sh\"]\n")
            .empty());
  CHECK(warning_rules("from busybox as one\nrun true\n").empty());
  CHECK(
      warning_rules("FROM scratch AS a\nWORKDIR /app\nSHELL [\"x\"]\nCMD [\"a\"]\nFROM a\nWORKDIR b\nCMD c\n")
          .empty());
}

TEST_CASE("instruction casing follows the majority and ignores global arguments") {
  CHECK(warning_texts("arg V\nFROM a\ncopy a b\nCOPY c d\n") ==
        Strings{"3: Command 'copy' should match the case of the command majority (uppercase)"});
  CHECK(warning_texts("frOM a as b\nfrom a\n") ==
        Strings{"1: Command 'frOM' should match the case of the command majority (lowercase)"});
}

TEST_CASE("bases that are named by arguments") {
  CHECK(warning_texts("ARG tag=latest\nFROM a:${tag}${version}\nFROM --platform=$BULIDPLATFORM a\n") ==
        Strings{"2: FROM argument 'version' is not declared",
                "3: FROM argument 'BULIDPLATFORM' is not declared (did you mean BUILDPLATFORM?)"});
  LintContext context;
  context.build_args = [](const std::string& name) {
    return name == "VERSION" ? std::optional<std::string>("1") : std::nullopt;
  };
  CHECK(warning_texts("ARG VERSION\nFROM a:$VERSION\n", context) ==
        Strings{"2: Default value for ARG a:$VERSION results in empty or invalid base image name"});
  CHECK(warning_texts("ARG VERSION=1 KIND=\nFROM a:$VERSION$KIND\n", context).empty());
  CHECK(warning_texts("FROM --platform=linux/amd64 a\nFROM --platform=linux/amd64 a AS my_amd64\n") ==
        Strings{"1: FROM --platform flag should not use constant value \"linux/amd64\""});
}

TEST_CASE("undefined variables are reported only if the base image is known") {
  LintContext context;
  context.images["known"] = {
      .env = {"HOME_DIR=/h"}, .on_build = {"ARG LATER=1"}, .has_shell = true, .platform = ""};
  CHECK(warning_texts(
            "FROM known\nCOPY $HOME_DIR $LATER $foo /\nARG foo\nCOPY $foo /\nENV PATH=$PAHT:/x\nCMD a\n",
            context) == Strings{"2: Usage of undefined variable '$foo'",
                                "5: Usage of undefined variable '$PAHT' (did you mean $PATH?)"});
  CHECK(warning_texts("FROM unknown\nCOPY $foo /\n", context).empty());
  CHECK(warning_texts("FROM scratch AS a\nARG x=1\nFROM a\nCOPY $x $y /\nRUN echo $z\n") ==
        Strings{"4: Usage of undefined variable '$y' (did you mean $x?)"});
  CHECK(warning_texts("FROM scratch\nCOPY <<EOT <<'RAW' /d/\n$a\nEOT\n$b\nRAW\n") ==
        Strings{"2: Usage of undefined variable '$a'"});
}

TEST_CASE("stages that are not built are not checked line by line") {
  const std::string text = "FROM scratch AS a\nENV b c\nFROM scratch\nENV d e\n";
  const auto file = parse_dockerfile(text);
  const auto plan = plan_build(*file, "", [](const std::string&) { return std::nullopt; }, "Dockerfile");
  LintContext context;
  context.plan = &*plan;
  CHECK(warning_rules(text) == "LegacyKeyValueFormat:2 LegacyKeyValueFormat:4 ");
  CHECK(warning_rules(text, context) == "LegacyKeyValueFormat:4 ");
}

TEST_CASE("a base of another platform") {
  LintContext context;
  context.globals = [](const std::string& name) {
    return name == "TARGETPLATFORM" ? std::optional<std::string>("linux/amd64") : std::nullopt;
  };
  context.images["a"].platform = "linux/arm64";
  const auto found = lint_text("FROM a\nENV b=c\n", context);
  DOCTEST_REQUIRE(found.size() == 1);
  CHECK(found[0].text ==
        "Base image a was pulled with platform \"linux/arm64\", expected \"linux/amd64\" for current build");
  CHECK(found[0].url().empty());
  CHECK(warning_rules("FROM --platform=linux/arm64 a AS arm64\n", context).empty());
}

TEST_CASE("sources that .dockerignore excludes are reported") {
  LintContext context;
  context.ignore = {"Dockerfile", "*.md"};
  CHECK(warning_texts(
            "FROM scratch\nCOPY ./Dockerfile .\nADD a.md b /x/\nCOPY . .\nCOPY --from=x Dockerfile .\n",
            context) == Strings{"2: Attempting to Copy file \"Dockerfile\" that is excluded by .dockerignore",
                                "3: Attempting to Add file \"a.md\" that is excluded by .dockerignore"});
  context.ignore = {"*"};
  CHECK(warning_texts("FROM scratch\nCOPY . .\n", context) ==
        Strings{"2: Attempting to Copy file \".\" that is excluded by .dockerignore"});
  context.ignore = {"**", "!Dockerfile"};
  CHECK(warning_texts("FROM scratch\nCOPY Dockerfile a /x/\n", context).empty());
}

TEST_CASE("EXPOSE with an uppercase protocol or a host port is reported") {
  CHECK(warning_texts("FROM scratch\nARG P=80/TcP\nEXPOSE $P 8080/udp 127.0.0.1:80:80 5000:5000\n") ==
        Strings{"3: Defined protocol '80/TcP' in EXPOSE instruction should be lowercase",
                "3: EXPOSE instruction should not define an IP address or host-port mapping, found "
                "'127.0.0.1:80:80'",
                "3: EXPOSE instruction should not define an IP address or host-port mapping, found "
                "'5000:5000'"});
}

TEST_CASE("descriptions are checked only if the rule is enabled") {
  const std::string text =
      "# foo is a foo\nARG foo=1\n# other words\nFROM scratch AS base\n# odd\nARG a b\n# odd\n#\nARG c\n";
  CHECK(warning_rules(text).empty());
  CHECK(warning_texts("# check=experimental=InvalidDefinitionDescription\n" + text) ==
        Strings{"5: Comment for FROM should follow the format: `# base <description>`",
                "7: Comment for ARG should follow the format: `# <arg_key> <description>`"});
}

TEST_CASE("a check directive skips rules") {
  CHECK(
      warning_rules("# syntax=docker/dockerfile:1\n# check=skip=JSONArgsRecommended\nFROM a as b\nCMD x\n") ==
      "FromAsCasing:3 ");
  CHECK(warning_rules("# check=skip=all\nFROM a as b\nCMD x\n").empty());
  CHECK(warning_rules("FROM a\n# check=skip=SecretsUsedInArgOrEnv // it is none\nENV key=1\nENV token=1\n") ==
        "SecretsUsedInArgOrEnv:4 ");
  CHECK(resolve_lint_options("# check=error=true\n", "")->error);
  CHECK(resolve_lint_options("", "skip=A,B;error=true")->skip.size() == 2);
  CHECK(resolve_lint_options("# check=skip=all\n", "error=true")->skip.empty());
  CHECK_FALSE(resolve_lint_options("", "odd=1"));
  CHECK_FALSE(resolve_lint_options("", "error=maybe"));
}

TEST_CASE("each rule links to its documentation") {
  CHECK(LintWarning{"StageNameCasing"}.url().ends_with("/stage-name-casing/"));
  CHECK(LintWarning{"JSONArgsRecommended"}.url().ends_with("/json-args-recommended/"));
  CHECK(LintWarning{"SecretsUsedInArgOrEnv"}.url().ends_with("/secrets-used-in-arg-or-env/"));
}

}  // namespace panal
