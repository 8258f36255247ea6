#include "compose/plan/selection.h"

#include "base/text.h"
#include "compose/load/project_test.h"

namespace panal::compose {
namespace {

constexpr const char* kSelectionFile = R"(
services:
  app: {image: b, networks: [front], depends_on: {db: {condition: service_healthy, restart: true}}}
  db: {image: b, volumes: ["data:/data"]}
  mail: {image: b, volumes: ["spool:/spool"], depends_on: {db: {condition: service_healthy}}}
  proxy: {image: b, network_mode: "service:app"}
  tool: {image: b, profiles: [tools], volumes: ["cache:/cache"]}
networks: {front: {external: true, name: shop_front}, unused: }
volumes: {data: , spool: , cache: }
)";

Project selection_project(LoadOptions options = {}) {
  auto project = load_test_project(TestFiles{{"/p/shop/compose.yaml", kSelectionFile}}, std::move(options));
  REQUIRE_MESSAGE(project, load_error(project));
  return *project;
}

Project project_without_files() {
  Project project;
  project.name = "shop";
  return project;
}

ProjectContainer labeled_container(const std::string& service, const std::string& depends_on = "") {
  return {.name = service,
          .service = service,
          .state = "running",
          .dependencies = parse_depends_on_label(depends_on)};
}

ProjectContainer one_off_container(const std::string& service, const std::string& state) {
  return {.name = service + "-" + state, .service = service, .state = state, .is_one_off = true};
}

// Every service runs, including one of an inactive profile and one that the file no longer defines.
ActualState running_shop() {
  return {.containers = {one_off_container("app", "exited"), one_off_container("app", "running"),
                         labeled_container("app", "db:service_healthy:true"), labeled_container("db"),
                         labeled_container("mail", "db:service_healthy:false"), labeled_container("old"),
                         labeled_container("proxy", "app:service_started:true"), labeled_container("tool")},
          .networks = {{"shop_default", "default"}, {"shop_front", "front"}},
          .volumes = {
              {"shop_cache", "cache"}, {"shop_data", "data"}, {"shop_old", "old"}, {"shop_spool", "spool"}}};
}

Selection must_select(const SelectionRequest& request, const Project& project = selection_project(),
                      const ActualState& actual = running_shop()) {
  auto selection = select_targets(project, request, actual);
  REQUIRE_MESSAGE(selection, selection.error().message);
  return *selection;
}

std::string joined_containers(const std::vector<ProjectContainer>& containers) {
  std::vector<std::string> names;
  names.reserve(containers.size());
  for (const ProjectContainer& container : containers) names.push_back(container.name);
  return join(names, " ");
}

std::string joined_keys(const std::set<std::string>& keys) {
  return join(std::vector<std::string>(keys.begin(), keys.end()), " ");
}

std::string selected_container_names(const SelectionRequest& request,
                                     const Project& project = selection_project()) {
  return joined_containers(must_select(request, project).containers);
}

}  // namespace

TEST_CASE("compose selection: up takes the dependencies and only the resources that they use") {
  const Selection up = must_select({.kind = SelectionKind::kConverge, .services = {"app"}});
  REQUIRE(join(up.service_names(), " ") == "db app");
  CHECK(!up.services[0].is_named);
  CHECK(up.services[1].is_named);
  CHECK(joined_keys(up.networks) == "default front");
  CHECK(joined_keys(up.volumes) == "data");
  CHECK(joined_containers(up.orphans) == "app-exited old");
  REQUIRE(up.namespace_users.size() == 1);
  CHECK(up.namespace_users[0].name == "proxy");

  const Selection alone =
      must_select({.kind = SelectionKind::kConverge, .services = {"app"}, .follows_dependencies = false});
  CHECK(joined_containers(alone.containers) == "app");
  CHECK(alone.volumes.empty());

  LoadOptions options;
  options.keep_unused_resources = true;
  const Selection all =
      must_select({.kind = SelectionKind::kConverge, .all_resources = true}, selection_project(options));
  CHECK(joined_keys(all.networks) == "default front unused");
}

TEST_CASE("compose selection: run leaves the service's own containers alone") {
  const Selection run = must_select({.kind = SelectionKind::kRun, .services = {"app"}});
  CHECK(joined_containers(run.containers) == "db");
  CHECK(joined_keys(run.networks) == "default front");
  CHECK(run.namespace_users.empty());
}

TEST_CASE("compose selection: a service must be defined or have a container") {
  const Project project = selection_project();
  CHECK(selected_container_names({.kind = SelectionKind::kControl, .services = {"old"}}) == "old");
  CHECK(!select_targets(project, {.kind = SelectionKind::kControl, .services = {"none"}}, running_shop()));
  CHECK(!select_targets(project, {.kind = SelectionKind::kConverge, .services = {"old"}}, running_shop()));

  const auto disabled =
      load_test_project("services: {a: {image: b, depends_on: [p]}, p: {image: b, profiles: [p]}}");
  REQUIRE(disabled);
  CHECK(!select_targets(*disabled, {.kind = SelectionKind::kConverge, .services = {"a"}}, ActualState{}));
  CHECK(select_targets(*disabled, {.kind = SelectionKind::kDefinitions, .services = {"a"}}, ActualState{}));
}

TEST_CASE("compose selection: each command sees its own share of profiles, orphans and one-off containers") {
  const std::string everything = "app-exited app-running app db mail old proxy tool";
  CHECK(selected_container_names({.kind = SelectionKind::kControl}) == "app db mail proxy");
  CHECK(selected_container_names({.kind = SelectionKind::kControl, .services = {"app"}}) == "app");
  CHECK(selected_container_names({.kind = SelectionKind::kControl, .selects_by_labels = true}) ==
        "app db mail old proxy tool");
  CHECK(selected_container_names({.kind = SelectionKind::kKill}) ==
        "app-exited app-running app db mail proxy");
  CHECK(selected_container_names({.kind = SelectionKind::kKill, .includes_orphans = true}) == everything);
  CHECK(selected_container_names({.kind = SelectionKind::kInspect}) == everything);
  CHECK(selected_container_names({.kind = SelectionKind::kDown}) == "app db mail proxy");
  CHECK(selected_container_names({.kind = SelectionKind::kDown, .includes_orphans = true}) ==
        "app-exited app-running app db mail old proxy");
}

TEST_CASE("compose selection: start and restart follow dependencies, with or without files") {
  for (const Project& project : {selection_project(), project_without_files()}) {
    CHECK(selected_container_names({.kind = SelectionKind::kStart, .services = {"proxy"}}, project) ==
          "app db proxy");
    const Selection restart = must_select({.kind = SelectionKind::kRestart, .services = {"db"}}, project);
    REQUIRE(join(restart.service_names(), " ") == "db app proxy");
    CHECK(restart.services[1].dependencies.at(0).condition == Condition::kHealthy);
    CHECK(selected_container_names(
              {.kind = SelectionKind::kRestart, .services = {"db"}, .follows_dependencies = false},
              project) == "db");
  }
  // Without `restart: true`, a restart keeps the order and does not wait.
  const Selection both = must_select(
      {.kind = SelectionKind::kRestart, .services = {"mail", "db"}, .follows_dependencies = false});
  REQUIRE(join(both.service_names(), " ") == "db mail");
  CHECK(both.services[1].dependencies.at(0).condition == Condition::kStarted);
}

TEST_CASE("compose selection: outdated labels cannot form a cycle") {
  const ActualState actual{.containers = {labeled_container("a", "b,gone"), labeled_container("b", "a")}};
  const Selection start = must_select({.kind = SelectionKind::kStart}, project_without_files(), actual);
  REQUIRE(start.services.size() == 2);
  CHECK(start.services[0].dependencies.empty());
  CHECK(start.services[1].dependencies.size() == 1);
}

TEST_CASE("compose selection: down removes only what the active model manages") {
  for (const bool by_labels : {false, true}) {
    const Selection down =
        must_select({.kind = SelectionKind::kDown, .includes_orphans = true, .selects_by_labels = by_labels});
    CHECK(joined_keys(down.networks) == "shop_default");
    CHECK(joined_keys(down.volumes) == "shop_data shop_spool");
    CHECK(joined_keys(down.anonymous_volume_owners) == "app db mail proxy");
  }
  CHECK(must_select({.kind = SelectionKind::kDown, .services = {"db"}}).volumes.empty());
  CHECK(must_select({.kind = SelectionKind::kDown}, project_without_files()).volumes.size() == 4);
}

TEST_CASE("compose selection: dependent containers stop first, also without files") {
  const std::vector<ProjectContainer> containers = must_select({.kind = SelectionKind::kControl}).containers;
  for (const Project& project : {selection_project(), project_without_files()}) {
    std::vector<std::string> groups;
    for (const auto& group : group_by_stop_order(project, containers))
      groups.push_back(joined_containers(group));
    CHECK(join(groups, ", ") == "proxy, app mail, db");
  }
}

}  // namespace panal::compose
