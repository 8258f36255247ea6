#include "project/model/inputs.h"

#include "compose/load/project_test.h"

namespace panal::compose {

TEST_CASE(
    "project inputs: a recorded project loads without its files, and keeps only the variables that matter") {
  const TestFiles files = {
      {"/p/shop/compose.yaml",
       "services: {web: {image: 'a:${TAG}', env_file: a.env, command: 'echo $$PATH $UNSET', environment: "
       "[TOKEN],"
       "                 volumes: ['~/d:/d'], secrets: [key]}}\nsecrets: {key: {environment: KEY}}"},
      {"/p/shop/compose.override.yaml", "services: {web: {user: '${NAME}'}}"},
      {"/p/shop/.env", "NAME=app"},
      {"/p/shop/a.env", "# caf\xe9\nUSER=db"},
      {"/p/shop/unused.yaml", ""}};
  const Variables needed = {{"TAG", "2"}, {"TOKEN", "t"}, {"KEY", "k"}, {"HOME", "/home/a"}};
  ProjectInputs inputs{.name = "shop", .working_dir = "/p/shop", .environment = needed};
  inputs.environment.insert({{"PATH", "/bin"}, {"USER", "a"}, {"CLOUD_PASSWORD", "x"}});

  const Result<Project> project = record_project(inputs, make_test_reader(files));
  REQUIRE_MESSAGE(project, load_error(project));
  CHECK(inputs.environment == needed);
  CHECK(inputs.contents.size() == 4);
  CHECK(project->unset_variables == std::set<std::string>{"UNSET"});
  const Result<Project> again = load_recorded_project(*decode_json<ProjectInputs>(encode_json(inputs)));
  REQUIRE(again);
  CHECK(is_same_project(*project, *again));
}

TEST_CASE("a recorded project loads without the home directory that only a disabled service needs") {
  const ReadFile read =
      make_test_reader({{"/p/shop/compose.yaml",
                         "services: {a: {image: b}, c: {image: b, profiles: [p], volumes: ['~/c:/c']}}"}});
  ProjectInputs inputs{.working_dir = "/p/shop"};
  CHECK_FALSE(record_project(inputs, read));
  inputs.environment = {{"HOME", "/home/a"}};
  REQUIRE(record_project(inputs, read));
  CHECK(inputs.environment.empty());
  CHECK(load_recorded_project(inputs));
}

}  // namespace panal::compose
