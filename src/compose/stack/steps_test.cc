#include "compose/stack/steps.h"

#include "base/json_path.h"
#include "compose/load/project_test.h"

namespace panal::compose {

static Result<ProjectSteps> steps_of(const std::string& text, const StepOptions& options = {},
                                     const StackSnapshot& snapshot = {}) {
  const auto project = load_test_project(text);
  REQUIRE_MESSAGE(project, load_error(project));
  return make_stack_steps(*project, options, snapshot);
}

static std::string describe_steps(const Result<ProjectSteps>& made) {
  if (!made) return made.error().message;
  std::string text;
  for (const StackStep& step : made->steps) text += step.describe() + "\n";
  return text;
}

static const std::string kDependentServices = R"(
services:
  web:
    image: web
    depends_on: {db: {condition: service_healthy}, cache: {condition: service_started}}
  db: {image: db}
  cache: {image: cache}
)";

TEST_CASE("stack steps remove first, and write the services last and in dependency order") {
  const StackSnapshot snapshot{.services = {{"shop_db", {.id = "D"}}, {"shop_old", {.id = "O"}}},
                               .files = {{"/p/shop/key", "content"}}};
  const std::string text =
      "services: {web: {image: web, secrets: [key], depends_on: [db]}, db: {image: db}}\n"
      "secrets: {key: {file: ./key}}";
  CHECK(describe_steps(steps_of(text, {.prune = true}, snapshot)) ==
        "Removing service shop_old\nCreating network shop_default\nCreating secret shop_key\n"
        "Updating service shop_db (id: D)\nCreating service shop_web\n");
}

TEST_CASE("a stack step declares all dependencies, also if it waits for none") {
  for (const bool waits : {true, false}) {
    const auto made = steps_of(kDependentServices, {.services = {"web"}, .wait_for_dependencies = waits});
    REQUIRE(made);
    const StackStep& web = made->steps.back();
    CHECK(web.dependencies.size() == (waits ? 1 : 0));
    REQUIRE(web.declared.size() == 2);
    for (const StepDependency& dependency : web.declared)
      CHECK(dependency.is_order_only == (dependency.service == "shop_cache"));
  }
}

TEST_CASE("a service that is never recreated gets a stack step only if it is missing") {
  const StepOptions options{.services = {"db", "cache"},
                            .recreate = {{"db", RecreatePolicy::kNever}, {"cache", RecreatePolicy::kNever}}};
  const auto made = steps_of(kDependentServices, options, {.services = {{"shop_db", {}}}});
  CHECK(describe_steps(made) == "Creating network shop_default\nCreating service shop_cache\n");
  CHECK(made->kept == std::vector<std::string>{"shop_db"});
}

TEST_CASE("a stack step has the pinned image, and keeps the count of forced updates") {
  const JsonObject current{{"TaskTemplate", JsonObject{{"ForceUpdate", 3}}}};
  const auto made = steps_of("services: {web: {image: web}}", {},
                             {.services = {{"shop_web", {.spec = current}}},
                              .images = {{"web", {"web:latest@sha256:1", "web", {}, "token"}}}});
  REQUIRE(made);
  const StackStep& web = made->steps.back();
  CHECK(string_at(web.spec, {"TaskTemplate", "ContainerSpec", "Image"}) == "web:latest@sha256:1");
  CHECK(string_at(web.spec, {"Labels", kStackImageLabel}) == "web");
  CHECK(int_at(web.spec, {"TaskTemplate", "ForceUpdate"}) == 3);
  CHECK(web.registry_auth == "token");
}

TEST_CASE("a missing external network fails the stack steps, unless the user may only lack its grant") {
  const std::string text =
      "services: {web: {image: web, networks: [lan]}}\nnetworks: {lan: {external: true}}";
  CHECK(describe_steps(steps_of(text)).contains("could not be found"));
  const auto made = steps_of(text, {}, {.deploy_user = "ci"});
  REQUIRE(made);
  REQUIRE(made->hidden_networks.size() == 1);
  CHECK(made->hidden_networks[0].message.contains("--network-add lan ci"));
}

}  // namespace panal::compose
