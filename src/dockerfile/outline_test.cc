#include "dockerfile/outline.h"

#include <doctest/doctest.h>

namespace panal {

static const char* const kOutlineDockerfile =
    "# BASE of everything\nARG BASE=alpine\nARG UNUSED=1\nFROM $BASE AS build\n# VERSION of the app\n"
    "ARG VERSION=1.0\nENV X=y\nARG FULL=$VERSION-$X\nRUN --mount=type=secret,id=tok,required=true "
    "--mount=type=ssh true\n\n# app is what runs\nFROM scratch AS app\nCOPY --from=build /a /a\nARG BASE\n";

static std::string format_entries(const std::vector<OutlineEntry>& entries) {
  std::string out;
  for (const auto& entry : entries)
    out += entry.name + "=" + entry.value + ":" + std::to_string(entry.line) + (entry.required ? "!" : "") +
           (entry.description.empty() ? " " : "(" + entry.description + ") ");
  return out;
}

TEST_CASE("an outline lists a target's parameters with their values and descriptions") {
  const auto file = parse_dockerfile(kOutlineDockerfile);
  REQUIRE(file.has_value());
  const Variables globals = [](const std::string& name) {
    return name == "BASE" ? std::optional<std::string>("alpine") : std::nullopt;
  };
  const Variables build_args = [](const std::string& name) {
    return name == "VERSION" ? std::optional<std::string>("2") : std::nullopt;
  };
  const auto plan = plan_build(*file, "", globals, "Dockerfile");
  REQUIRE(plan.has_value());
  const auto outline = make_outline(*file, kOutlineDockerfile, *plan, globals, build_args);
  REQUIRE(outline.has_value());
  CHECK(outline->name == "app");
  CHECK(outline->description == "is what runs");
  CHECK(format_entries(outline->arguments) ==
        "BASE=alpine:2(of everything) VERSION=2:6(of the app) FULL=2-y:8 ");
  CHECK(format_entries(outline->secrets) == "tok=:9! ");
  CHECK(format_entries(outline->ssh_keys) == "default=:9 ");
  const auto targets = list_targets(*file, kOutlineDockerfile);
  CHECK(
      (targets.size() == 2 && targets[0].base == "$BASE" && !targets[0].is_default && targets[1].is_default));
}

}  // namespace panal
