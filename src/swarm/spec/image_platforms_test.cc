#include "swarm/spec/image_platforms.h"

#include "swarm/scheduler/constraint.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {

using PlatformNames = std::vector<std::string>;

static NodeDescription machine(const std::string& architecture, const std::string& variant = "") {
  NodeDescription node;
  node.architecture = architecture;
  node.variant = variant;
  return node;
}

TEST_CASE("platforms: a node runs its own and older variants") {
  CHECK(runs_on({}, machine("s390x")));
  CHECK(runs_on({"linux/arm64"}, machine("aarch64")));
  CHECK(!runs_on({"linux/amd64"}, machine("arm64")));
  CHECK(!runs_on({"windows/amd64"}, machine("amd64")));
  CHECK(runs_on({"linux/arm/v6"}, machine("arm", "v7")));
  CHECK(!runs_on({"linux/arm/v7"}, machine("arm", "v6")));
  CHECK(!runs_on({"linux/arm/v7"}, machine("armv6l")));
  CHECK(runs_on({"linux/arm/v7"}, machine("armhf")));
  CHECK(runs_on({"linux/arm/v7"}, machine("arm64")));
  CHECK(!runs_on({"linux/arm64"}, machine("armv8l")));
  CHECK(!runs_on({"linux/amd64/v3"}, machine("amd64", "v2")));
  CHECK(!runs_on({"linux/amd64/v2"}, machine("amd64", "v1")));
  CHECK(runs_on({"linux/amd64/v3"}, machine("amd64")));  // an older release
}

TEST_CASE("platforms: constraints and a client's platforms agree on the names of architectures") {
  Node node;
  node.description = machine("arm", "v7");
  for (const char* name : {"arm", "armhf", "armv7l", "ARMv6l"}) {
    CAPTURE(name);
    CHECK(matches(parse_constraints({std::string("node.platform.arch==") + name})->front(), node));
    CHECK(supports_platform({.platforms = {{name, "linux"}}}, node.description));
    CHECK(!supports_platform({.platforms = {{name, "linux"}}}, machine("aarch64")));
  }
  // The docker CLI sends no architecture for 32-bit ARM.
  CHECK(!supports_platform({.platforms = {{"", "linux"}}, .image_platforms = {"linux/arm/v7"}},
                           machine("amd64")));
}

TEST_CASE("platforms: names are normalized, and one that is unknown or invalid lifts the restriction") {
  CHECK(platform_names({{"linux", "arm64", "v8"}, {"linux", "aarch64", ""}, {"linux", "arm", ""}}) ==
        PlatformNames{"linux/arm/v7", "linux/arm64"});
  CHECK(platform_names({{"linux", "amd64", ""}, {"linux", "", ""}}).empty());
  CHECK(platform_names({{"linux", "\x1b[2J", ""}}).empty());
}

TEST_CASE("platforms: a new digest replaces the client's list but not a user's restriction") {
  const PlatformNames both = {"linux/amd64", "linux/arm64"};
  TaskSpec task;
  task.container.image = "app:1@sha256:old";
  task.placement.platforms = {{"amd64", "linux"}};
  size_t expected = 2;
  SUBCASE("the list described the image") { task.placement.image_platforms = {"linux/amd64"}; }
  SUBCASE("an older release stored the service") {}
  SUBCASE("the list excluded a platform") {
    task.placement.image_platforms = both;
    expected = 1;
  }
  SUBCASE("the list names no architecture") {
    task.placement.platforms = {{"", "linux"}};
    expected = 1;
  }
  SUBCASE("no client pinned the image") {
    task.container.image = "app:1";
    expected = 1;
  }
  change_image(task, "app:1@sha256:new", both);
  CHECK(task.container.image == "app:1@sha256:new");
  CHECK(task.placement.image_platforms == both);
  CHECK(task.placement.platforms.size() == expected);
}

TEST_CASE("platforms: the advice keeps the image's platforms and adds those of the nodes") {
  TaskSpec task;
  task.container.image = "registry.test/app:1@sha256:" + std::string(64, 'a');
  const NodeDescription laptop = machine("amd64", "v3"), board = machine("arm", "v6");
  CHECK(build_advice(task, {&laptop}).empty());
  task.placement.image_platforms = {"linux/arm64", "windows/amd64"};
  CHECK(build_advice(task, {}).empty());
  CHECK(build_advice(task, {&laptop, &board})
            .contains("`docker build --platform linux/amd64,linux/arm/v6,linux/arm64 --push -t "
                      "registry.test/app:1 .`"));
  task.container.image = "sha256:" + std::string(64, 'a');
  CHECK(build_advice(task, {&laptop}).contains(" -t NAME ."));
}

TEST_CASE("platforms: a task waits for a variant, and runs once the image has it") {
  test::Cluster c;
  c.add_node("laptop");
  ServiceSpec spec = c.make_spec("web", 1);
  spec.task.placement.image_platforms = {"linux/arm64"};
  const std::string id = c.add_service(spec);
  c.settle();
  REQUIRE(c.store.tasks.size() == 1);
  CHECK(
      c.store.tasks.begin()->second.status.error ==
      "no suitable node: 1 node is linux/amd64, which the image does not support; run `docker build "
      "--platform "
      "linux/amd64,linux/arm64 -t image:1 .` and deploy the service again (unsupported platform on 1 node)");
  spec.task.placement.image_platforms = {"linux/amd64", "linux/arm64"};
  c.update(id, spec);
  c.settle();
  CHECK(c.running(id).size() == 1);
}

}  // namespace panal
