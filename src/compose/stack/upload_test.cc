#include "compose/stack/upload.h"

#include <doctest/doctest.h>

namespace panal::compose {
namespace {

Result<Project> load_text(const std::string& text, Variables values = {}) {
  return load_upload({text, "shop", std::move(values)});
}
std::string rejection_of(const std::string& text, Variables values = {}) {
  const auto project = load_text(text, std::move(values));
  return project ? "" : project.error().message;
}
std::string environment_of(const Result<Project>& project, const std::string& name) {
  if (!project) return project.error().message;
  const YamlNode* environment = project->section("services").find("web")->find("environment");
  const YamlNode* value = environment ? environment->find(name) : nullptr;
  return value && !value->is_null() ? value->text : "(unset)";
}
const std::string kWeb = "services:\n  web:\n    image: nginx\n";

}  // namespace

TEST_CASE("uploaded file: a reference to a file is rejected with its position") {
  for (const char* field :
       {"env_file: /etc/shadow", "env_file: [{path: a.env, required: false}]", "env_file: ${X:-/etc/shadow}",
        "label_file: ./labels", "build: .", "build: {context: 'https://example.org/a.git'}",
        "extends: {file: /etc/other.yaml, service: web}"}) {
    const std::string message = rejection_of(kWeb + "    " + field + "\n");
    CHECK_MESSAGE(message.starts_with("4:"), field << ": " << message);
    CHECK(message.contains("panal stack deploy"));
  }
  const std::string with_secret = "    secrets: [s]\nsecrets:\n  s:\n    file: /etc/shadow\n";
  CHECK(rejection_of(kWeb + with_secret).starts_with("7:11: secrets.s.file: "));
  CHECK(rejection_of("configs: {c: {file: ./c.conf}}\n" + kWeb).contains("configs.c.file"));
  CHECK(rejection_of("include: [/etc/passwd]\n" + kWeb).contains("include"));
  CHECK(rejection_of(kWeb + "    <<: {env_file: /etc/shadow}\n").contains("env_file"));
}

TEST_CASE("uploaded file: host paths must be absolute") {
  CHECK(load_text(kWeb + "    volumes: ['/srv/data:/data', 'data:/more']\nvolumes: {data: {}}\n"));
  for (const char* path : {"./data", "../data", "../../../data"})
    CHECK(rejection_of(kWeb + "    volumes: ['" + path + ":/data']\n").contains("services.web.volumes"));
  CHECK(
      rejection_of(kWeb + "    volumes: ['${D}:/data']\n", {{"D", "./x"}}).contains("services.web.volumes"));
  CHECK(rejection_of(kWeb + "    volumes: ['~/data:/data']\n").contains("needs a home directory"));
  const std::string bind = "volumes: {d: {driver_opts: {type: none, o: bind, device: ./d}}}\n";
  CHECK(rejection_of(kWeb + "    volumes: ['d:/data']\n" + bind).contains("volumes.d.driver_opts.device"));
}

TEST_CASE("uploaded file: variables come only from the upload") {
  REQUIRE(::setenv("PANAL_TEST_SECRET", "of this machine", 1) == 0);
  const std::string text = kWeb + "    environment: {A: '${PANAL_TEST_SECRET}', B: '${B:-two}'}\n";
  CHECK(rejection_of(text) == "required variables are not set: PANAL_TEST_SECRET");
  CHECK(environment_of(load_text(text, {{"PANAL_TEST_SECRET", "given"}}), "A") == "given");
  CHECK(environment_of(load_text(text, {{"PANAL_TEST_SECRET", "given"}}), "B") == "two");
  CHECK(environment_of(load_text(kWeb + "    environment: [PANAL_TEST_SECRET]\n"), "PANAL_TEST_SECRET") ==
        "(unset)");
}

}  // namespace panal::compose
