#include "compose/load/project_test.h"
#include "compose/plan/requests.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

TEST_CASE("the env files of a service are read only on request") {
  const TestFiles files{
      {"/p/shop/compose.yaml",
       "services: {web: {image: b, env_file: web.env}, mail: {image: b, env_file: lost.env}}"},
      {"/p/shop/web.env", "A=1"}};
  CHECK(!load_test_project(files));
  LoadOptions options;
  options.env_file_services = std::set<std::string>();
  const auto project = load_test_project(files, options);
  REQUIRE_MESSAGE(project, load_error(project));
  CHECK(!project->reload_with_env_files(std::set<std::string>{"mail"}));
  const auto web = project->reload_with_env_files(std::set<std::string>{"web"});
  CHECK(service_yaml(web, "web") ==
        service_yaml(load_test_project("services: {web: {image: b, environment: [A=1]}}"), "web"));
  REQUIRE(web);
  CHECK(web->reload_services(MergeRules::kCompose5));
}

TEST_CASE("an included file takes values from its own .env, and paths from its own directory") {
  const TestFiles files{
      {"/p/shop/compose.yaml",
       "include: [sub/compose.yaml]\nservices: {web: {image: b, secrets: [own]}}\nsecrets: {own: "
       "{environment: WORD}}"},
      {"/p/shop/sub/compose.yaml",
       "services: {db: {build: {ssh: [default, k=./key]}, environment: [WORD], secrets: [word]}}\n"
       "secrets: {word: {environment: WORD}}"},
      {"/p/shop/sub/.env", "WORD=open"}};
  const auto project = load_test_project(files);
  REQUIRE_MESSAGE(project, load_error(project));
  const YamlNode& db = *project->find_service("db");
  const auto injected = injected_files(*project, db);
  REQUIRE(injected);
  CHECK(injected->at(0).content == "open");
  CHECK(!project->environment_value("secrets", "own"));
  CHECK(field_or_empty(db, "environment").text_of("WORD") == "open");
  const YamlNode& ssh = field_or_empty(field_or_empty(db, "build"), "ssh");
  CHECK(ssh.items.at(0).text == "default");
  CHECK(ssh.items.at(1).text == "k=/p/shop/sub/key");
}

}  // namespace panal::compose
