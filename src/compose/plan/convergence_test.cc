#include "compose/plan/convergence.h"

#include "compose/load/project_test.h"
#include "compose/plan/requests.h"

namespace panal::compose {
namespace {

// A service with a volume, a secret from a file, an inline config and a network, and a container that matches
// it.
struct AttachmentFixture {
  AttachmentFixture() {
    const auto project = load_test_project(
        "services: {s: {image: b, volumes: [\"data:/data/\"], secrets: [key], configs: [site]}}\n"
        "volumes: {data: {name: one}}\nsecrets: {key: {file: keys/a}}\nconfigs: {site: {content: text}}\n");
    REQUIRE_MESSAGE(project, load_error(project));
    desired.attachments = expected_mounts(*project, *project->find_service("s"));
    desired.attachments.networks.push_back(std::set<std::string>{"0123", "shop_default"});
  }

  bool is_recreated() const { return !plan_container_changes({container}, desired).recreate.empty(); }

  DesiredService desired;
  ProjectContainer container{.id = "ID",
                             .state = "running",
                             .number = 1,
                             .created = WallTime(100s),
                             .networks = {"extra", "shop_default"},
                             .mounts = {{"/data", "one"}, {"/run/secrets/key", "/p/shop/keys/a"}}};
};

}  // namespace

TEST_CASE("a container is recreated if it lacks a volume or a network of its service") {
  AttachmentFixture fixture;
  CHECK(!fixture.is_recreated());
  fixture.container.mounts["/data"] = "two";
  CHECK(fixture.is_recreated());
  fixture.desired.recreate = RecreatePolicy::kNever;
  CHECK(!fixture.is_recreated());

  for (const char* state : {"running", "exited", "created"}) {
    AttachmentFixture disconnected;
    disconnected.container.state = state;
    disconnected.container.networks.clear();
    CHECK(disconnected.is_recreated());
  }
}

TEST_CASE("a container is recreated if a secret or config is known to have another source") {
  AttachmentFixture fixture;
  fixture.container.mounts["/run/secrets/key"] = "/host_mnt/p/shop/keys/a";
  CHECK(!fixture.is_recreated());
  fixture.container.mounts["/run/secrets/key"] = "/p/shop/a";
  CHECK(fixture.is_recreated());
  fixture.container.mounts.erase("/run/secrets/key");
  CHECK(fixture.is_recreated());

  AttachmentFixture mounted;
  mounted.container.mounts["/site"] = "/p/shop/site";
  CHECK(mounted.is_recreated());

  AttachmentFixture edited;
  edited.desired.with_outdated_files.insert("ID");
  CHECK(edited.is_recreated());
}

TEST_CASE("a container is recreated if an image that it mounts is known to have changed") {
  AttachmentFixture fixture;
  fixture.desired.attachments.images["/app"] = {"sha256:2", WallTime(100s + 500ms)};
  CHECK(!fixture.is_recreated());
  fixture.container.mounted_images = "/app=sha256:1";
  CHECK(fixture.is_recreated());
  fixture.desired.attachments.images["/app"].created = WallTime(200s);
  fixture.container.mounted_images = "/app=sha256:2";
  CHECK(!fixture.is_recreated());
  fixture.container.mounted_images.clear();
  CHECK(fixture.is_recreated());
}

TEST_CASE("a service that cannot get a container says why") {
  const auto project = load_test_project(
      "services: {a: {image: b, volumes_from: [\"o:ro\"]}, n: {image: b, pid: \"service:o\"}, o: {image: "
      "b},\n"
      "           p: {image: b, pre_start: [{command: [init]}]}}");
  REQUIRE_MESSAGE(project, load_error(project));
  ContainerRefsByService running;
  running["o"].push_back({"ID", "shop-o-1"});
  for (const char* name : {"a", "n"}) {
    const Result<> missing =
        check_container_references(*project->find_service(name), name, ContainerRefsByService());
    REQUIRE(!missing);
    CHECK(missing.error().message.ends_with("service o: container missing"));
    CHECK(check_container_references(*project->find_service(name), name, running));
  }
  CHECK(!check_supported_fields(*project->find_service("p"), "p"));
}

}  // namespace panal::compose
