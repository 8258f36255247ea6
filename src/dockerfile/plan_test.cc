#include "dockerfile/plan.h"

#include <doctest/doctest.h>
#include "dockerfile/mounts.h"

namespace panal {

static Result<BuildPlan> plan(std::string_view text, const std::string& target = "") {
  const auto file = parse_dockerfile(text);
  if (!file) FAIL(file.error().message);
  const Variables globals = [](const std::string& name) {
    return name == "V" ? std::optional<std::string>("3") : std::nullopt;
  };
  return plan_build(*file, target, globals, "Dockerfile");
}

TEST_CASE("only the stages that the target needs are built, and counted") {
  const char* text =
      "ARG V\nFROM alpine:$V AS one\nRUN a\nFROM debian AS unused\nRUN b\nRUN c\nFROM one AS two\nCOPY "
      "--from=one /x /\nFROM scratch\nCOPY --from=2 /x /\nRUN --mount=from=one,target=/m d\n";
  auto p = plan(text);
  REQUIRE(p.has_value());
  CHECK(p->target == 3);
  CHECK(p->stages[0].base == "alpine:3");
  CHECK((p->stages[0].needed && !p->stages[1].needed && p->stages[2].needed && p->stages[3].needed));
  CHECK(p->stages[2].base_stage == 0);
  CHECK(p->stages[2].dependencies == std::vector<size_t>{0});
  CHECK(p->stages[3].dependencies == std::vector<size_t>{2, 0});
  CHECK(p->step_count == 1 + 2 + 2 + 3);
  CHECK(p->stages[0].first_step == 2);
  CHECK(p->stages[2].first_step == 4);
  p = plan(text, "TWO");
  REQUIRE(p.has_value());
  CHECK((p->target == 2 && p->step_count == 5 && !p->stages[3].needed));
  CHECK(plan(text, "1")->target == 1);
  CHECK(plan(text, "nothere").error().message == "target stage \"nothere\" could not be found");
}

TEST_CASE("a name that matches no earlier stage refers to an image") {
  const auto p = plan("FROM b AS a\nFROM a AS b\nCOPY --from=c /x /\n");
  REQUIRE(p.has_value());
  CHECK(!p->stages[0].base_stage);
  CHECK(p->stages[1].dependencies == std::vector<size_t>{0});
  CHECK(plan("FROM $NOT\n").error().message == "Dockerfile:1: base name ($NOT) should not be blank");
}

TEST_CASE("a reference to a later stage is an error") {
  const auto error = [](std::string_view text) { return plan(text).error().message; };
  CHECK(error("FROM b AS a\nCOPY --from=c /x /\nFROM b AS c\nFROM a\n") ==
        "Dockerfile:2: cannot copy from stage \"c\", it needs to be defined before current stage \"a\"");
  CHECK(
      error("FROM b\nCOPY --from=0 /x /\n") ==
      "Dockerfile:2: cannot copy from stage \"0\", it needs to be defined before current stage \"stage-0\"");
  CHECK(error("FROM b\nCOPY --from=5 /x /\n") == "Dockerfile:2: invalid stage index 5");
  CHECK(error("FROM b AS a\nRUN --mount=from=c,target=/x d\nFROM b AS c\nFROM a\n") ==
        "Dockerfile:2: cannot mount from stage \"c\", stage needs to be defined before current command");
}

TEST_CASE("a duplicate stage name refers to the later stage") {
  const auto p = plan("FROM b AS a\nFROM b AS a\nFROM a\nCOPY --from=a /x /\n");
  REQUIRE(p.has_value());
  CHECK(p->stages[2].dependencies == std::vector<size_t>{1});
  CHECK(plan("FROM b AS a\nFROM b AS a\nFROM b\n", "a")->target == 1);
}

TEST_CASE("an invalid platform suggests a similar variable") {
  CHECK(plan("FROM --platform=$BULIDPLATFORM b\n").error().message ==
        "Dockerfile:1: empty platform value from expression $BULIDPLATFORM (did you mean BUILDPLATFORM?)");
  CHECK(plan("ARG MY_ARCH\nFROM --platform=linux/${MYARCH} b\n").error().message ==
        "Dockerfile:2: failed to parse platform linux/${MYARCH}: \"\" is an invalid component of \"linux/\": "
        "invalid argument (did you mean MY_ARCH?)");
}

TEST_CASE("a stage depends on the sources of its base stage's ONBUILD triggers") {
  const auto p = plan(
      "FROM b AS src\nRUN a\nFROM b AS base\nONBUILD COPY --from=src /x /\nFROM base AS mid\nFROM scratch\n"
      "COPY --from=mid /x /\n");
  REQUIRE(p.has_value());
  CHECK(p->stages[2].dependencies == std::vector<size_t>{1, 0});
}

TEST_CASE("--from rejects variables, and mounts are validated during planning") {
  CHECK(
      plan("FROM b\nCOPY --from=$V /x /\n").error().message ==
      "Dockerfile:2: variable expansion is not supported for --from, define a new stage with FROM using ARG "
      "from global scope as a workaround");
  CHECK(plan("FROM b\nRUN --mount=from=$V,target=/m d\n").error().message ==
        "Dockerfile:2: 'from' doesn't support variable expansion, define alias stage instead");
  CHECK(plan("FROM b\nRUN --mount=typ=tmpfs d\n").error().message ==
        "Dockerfile:2: unexpected key 'typ' in 'typ=tmpfs' (did you mean type?)");
  CHECK(plan("FROM b\nRUN --mount=target=$V d\n").has_value());
}

TEST_CASE("RUN --mount") {
  const auto bind = parse_run_mount("target=/src,from=base,source=/a");
  REQUIRE(bind.has_value());
  CHECK((bind->type == RunMount::Type::kBind && bind->read_only && bind->from == "base" &&
         bind->source == "/a" && bind->target == "/src"));
  CHECK(!parse_run_mount("type=bind,target=/src,rw")->read_only);
  const auto cache =
      parse_run_mount("type=cache,id=apt,dst=/var/cache/apt,sharing=locked,mode=0700,uid=3,gid=4");
  REQUIRE(cache.has_value());
  CHECK((cache->type == RunMount::Type::kCache && !cache->read_only &&
         cache->sharing == RunMount::Sharing::kLocked && cache->mode == 0700u && cache->uid == 3 &&
         cache->gid == 4 && cache->id == "apt"));
  CHECK(parse_run_mount("type=cache,target=/c,uid=4294967294")->uid == 4294967294u);
  CHECK(!parse_run_mount("type=cache,target=/c,uid=4294967296"));
  CHECK(parse_run_mount("type=tmpfs,target=/t,size=1m")->size_bytes == 1 << 20);
  CHECK(parse_run_mount("type=secret,id=k,required=true")->required);
  CHECK(parse_run_mount("type=bind")->target == "");
  CHECK(parse_run_mount("type=tmpfs,\"target=/a,b\"")->target == "/a,b");
  const auto expand = [](const std::string& value) -> Result<std::string> {
    return value == "$P" ? "/c,d" : value;
  };
  CHECK(parse_run_mount("type=tmpfs,target=$P", expand)->target == "/c,d");
  for (const auto& [text, message] :
       {std::pair{"type=odd,target=/a", "unsupported mount type \"odd\""},
        {"type=tmpfs,target=/a,from=x", "unexpected key 'from' for this type of mount"},
        {"target=/a,nonsense=1", "unexpected key 'nonsense' in 'nonsense=1'"},
        {"type=cache,target=/a,sharing=odd", "unsupported sharing value \"odd\""},
        {"type=tmp,target=/a", "unsupported mount type \"tmp\" (did you mean tmpfs?)"},
        {"target=/a,mode=0700", "unexpected key 'mode' for this type of mount"},
        {"type=cache,target=/a,mode=9", "invalid value for mode: 9"}})
    CHECK(parse_run_mount(text).error().message == message);
}

}  // namespace panal
