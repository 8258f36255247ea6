#include "dockerfile/arguments.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("arguments: --build-arg overrides a global default, and undeclared ones are reported") {
  const auto file = parse_dockerfile("ARG A=1 B=$A-$TARGETARCH\nFROM scratch AS app\n");
  BuildArguments arguments({{"A", "2"}, {"UNUSED", "x"}, {"http_proxy", "p"}, {"SOURCE_DATE_EPOCH", "7"}});
  REQUIRE(arguments.resolve_globals(*file, {"linux", "arm64", ""}, ""));
  CHECK(arguments.globals()("B") == "2-arm64");
  CHECK(arguments.globals()("TARGETSTAGE") == "app");
  CHECK(arguments.source_date_epoch() == 7);
  CHECK(arguments.unused() == std::vector<std::string>{"UNUSED"});
}

TEST_CASE("arguments: an ARG after an ENV takes precedence only in BuildKit") {
  const auto file = parse_dockerfile("FROM scratch\nARG A=arg\n");
  const std::vector<std::string> env = {"A=env"};
  BuildArguments build(ArgumentValues{{"http_proxy", "p"}});
  StageArguments classic(build, StageArguments::Dialect::kClassic);
  StageArguments buildkit(build, StageArguments::Dialect::kBuildKit);
  REQUIRE(classic.declare(file->stages[0].steps[0], file->escape, env));
  REQUIRE(buildkit.declare(file->stages[0].steps[0], file->escape, env));

  CHECK(classic.lookup("A", env) == "env");
  CHECK(classic.run_environment(env).empty());
  CHECK(buildkit.run_environment(env) == std::vector<std::string>{"A=arg"});
  buildkit.on_env_assigned("A");
  CHECK(buildkit.lookup("A", env) == "env");

  CHECK(classic.proxy_environment() == std::vector<std::string>{"http_proxy=p"});
  CHECK(buildkit.proxy_environment() == std::vector<std::string>{"http_proxy=p", "HTTP_PROXY=p"});
}

}  // namespace panal
