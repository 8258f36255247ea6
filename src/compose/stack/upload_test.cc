#include "compose/stack/upload.h"

#include <doctest/doctest.h>

namespace panal::compose {
namespace {

Result<Project> loaded(const std::string& text, Variables values = {}) {
  return load_sent({text, "shop", std::move(values)});
}
std::string refusal(const std::string& text, Variables values = {}) {
  const auto project = loaded(text, std::move(values));
  return project ? "" : project.error().message;
}
std::string environment_of(const Result<Project>& project, const std::string& name) {
  if (!project) return project.error().message;
  const YamlNode* own = project->section("services").find("web")->find("environment");
  const YamlNode* value = own ? own->find(name) : nullptr;
  return value && !value->is_null() ? value->text : "(unset)";
}
const std::string kWeb = "services:\n  web:\n    image: nginx\n";

}  // namespace

TEST_CASE("a sent compose file: what names a file is refused with its place, relative or absolute") {
  for (const char* field :
       {"env_file: /etc/shadow", "env_file: [{path: a.env, required: false}]", "env_file: ${X:-/etc/shadow}",
        "label_file: ./labels", "build: .", "build: {context: 'https://example.org/a.git'}",
        "extends: {file: /etc/other.yaml, service: web}"}) {
    const std::string message = refusal(kWeb + "    " + field + "\n");
    CHECK_MESSAGE(message.starts_with("4:"), field << ": " << message);
    CHECK(message.contains("panal stack deploy"));
  }
  const std::string with_secret = "    secrets: [s]\nsecrets:\n  s:\n    file: /etc/shadow\n";
  CHECK(refusal(kWeb + with_secret).starts_with("7:11: secrets.s.file: "));
  CHECK(refusal("configs: {c: {file: ./c.conf}}\n" + kWeb).contains("configs.c.file"));
  CHECK(refusal("include: [/etc/passwd]\n" + kWeb).contains("include"));
  CHECK(refusal(kWeb + "    <<: {env_file: /etc/shadow}\n").contains("env_file"));
}

TEST_CASE("a sent compose file: folders of nodes have whole paths") {
  CHECK(loaded(kWeb + "    volumes: ['/srv/data:/data', 'data:/more']\nvolumes: {data: {}}\n"));
  for (const char* path : {"./data", "../data", "../../../data", "~/data"})
    CHECK(refusal(kWeb + "    volumes: ['" + path + ":/data']\n").contains("services.web.volumes"));
  CHECK(refusal(kWeb + "    volumes: ['${D}:/data']\n", {{"D", "./x"}}).contains("services.web.volumes"));
  const std::string bind = "volumes: {d: {driver_opts: {type: none, o: bind, device: ./d}}}\n";
  CHECK(refusal(kWeb + "    volumes: ['d:/data']\n" + bind).contains("volumes.d.driver_opts.device"));
}

TEST_CASE("a sent compose file: variables come from its sender alone") {
  REQUIRE(::setenv("PANAL_TEST_SECRET", "of this machine", 1) == 0);
  const std::string text = kWeb + "    environment: {A: '${PANAL_TEST_SECRET}', B: '${B:-two}'}\n";
  CHECK(refusal(text) == "required variables are not set: PANAL_TEST_SECRET");
  CHECK(environment_of(loaded(text, {{"PANAL_TEST_SECRET", "given"}}), "A") == "given");
  CHECK(environment_of(loaded(text, {{"PANAL_TEST_SECRET", "given"}}), "B") == "two");
  CHECK(environment_of(loaded(kWeb + "    environment: [PANAL_TEST_SECRET]\n"), "PANAL_TEST_SECRET") ==
        "(unset)");
}

TEST_CASE("a sent compose file: what it asks for, in its order") {
  const std::string text =
      "services:\n  web:\n    image: nginx:${TAG:-1}\n    environment: [TOKEN, 'U=${USER_NAME:?who}', "
      "'X=${DB:-${HOST}}']\nsecrets: {p: {environment: PASSWORD}}\n";
  const auto all = wanted_variables({text, "shop", {}});
  REQUIRE(all.size() == 6);
  CHECK(all[0].name == "TAG");
  CHECK(all[0].fallback == "1");
  CHECK_FALSE(all[0].is_missing);
  CHECK(all[1].name == "USER_NAME");
  CHECK(all[1].is_missing);
  CHECK(all[3].name == "HOST");
  CHECK(all[3].is_missing);
  CHECK(all[4].name == "PASSWORD");
  CHECK(all[4].is_secret);
  CHECK(all[5].name == "TOKEN");
  CHECK_FALSE(all[5].is_missing);
  // One that is given makes the one in its place needless.
  const auto given =
      wanted_variables({text, "shop", {{"DB", "db"}, {"USER_NAME", "ana"}, {"PASSWORD", "x"}}});
  for (const WantedVariable& one : given) CHECK_FALSE_MESSAGE(one.is_missing, one.name);
}

TEST_CASE("a sent compose file: its errors say line and column") {
  const Fault typo = fault_of(refusal("services:\n  web:\n    imagee: nginx\n"));
  CHECK(typo.line == 3);
  CHECK(typo.column == 5);
  CHECK(typo.message.contains("image"));
  const Fault syntax = fault_of(refusal("services:\n  web: [\n"));
  CHECK(syntax.line > 0);
  CHECK_FALSE(syntax.message.contains("standard input"));
  const Fault first = fault_of(refusal("services:\n  web:\n    image: a:${TAG}\n    portss: []\n"));
  CHECK_MESSAGE(first.line == 4, first.message);
  const Fault none = fault_of("required variables are not set: A, B");
  CHECK(none.line == 0);
  CHECK(none.message == "required variables are not set: A, B");
}

}  // namespace panal::compose
