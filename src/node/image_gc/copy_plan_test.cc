#include "node/image_gc/copy_plan.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {

namespace {

using NodeIds = std::vector<std::string>;
const std::string kPinnedApp = "app:1@sha256:" + std::string(64, 'a');

struct CopyPlanFixture {
  CopyPlanFixture() {
    for (const std::string& id : nodes) {
      Node node = c.add_node(id);
      node.description.os = "linux";
      if (id == "arm") node.description.architecture = "aarch64";
      node.spec.role = id.starts_with("manager") ? NodeRole::kManager : NodeRole::kWorker;
      c.put(Kind::kNode, node);
    }
  }
  std::vector<ScarceVariant> scarce(const std::string& reference, const ImageHolders& holders) const {
    return find_scarce_variants(c.store, reference, holders, nodes);
  }

  test::Cluster c;
  const std::set<std::string> nodes = {"arm", "manager1", "manager2", "worker"};
};

}  // namespace

TEST_CASE_FIXTURE(CopyPlanFixture,
                  "image copies: each platform needs two holders, unless a registry has it") {
  ImageHolders holders = {{"manager1", {.variants = {{"linux/amd64", "x"}, {"linux/arm64", "y"}}}},
                          {"arm", {.variants = {{"linux/arm64", "y"}}, .is_copy = true}}};
  const auto found = scarce(kPinnedApp, holders);
  REQUIRE(found.size() == 1);
  CHECK(found[0].platform == "linux/amd64");
  CHECK(found[0].holder == "manager1");
  CHECK(found[0].targets == NodeIds{"manager2", "worker", "arm"});

  holders["manager1"].is_in_registry = true;
  CHECK(scarce(kPinnedApp, holders).empty());
  holders.erase("manager1");
  CHECK(scarce(kPinnedApp, holders).at(0).holder == "arm");
}

TEST_CASE_FIXTURE(CopyPlanFixture,
                  "image copies: a tag is copied only from a manager, and never over a build") {
  ImageHolders holders = {{"worker", {.variants = {{"linux/amd64", "own"}}}}};
  CHECK(scarce("app:1", holders).empty());

  holders["manager1"] = {.variants = {{"linux/amd64", "earlier"}}, .is_copy = true};
  holders["manager2"] = {.variants = {{"linux/amd64", "latest"}}};
  const auto found = scarce("app:1", holders);
  REQUIRE(found.size() == 1);
  CHECK(found[0].image_id == "latest");
  CHECK(found[0].targets == NodeIds{"manager1"});
}

TEST_CASE_FIXTURE(CopyPlanFixture, "image copies: previous specs and services without replicas count") {
  ServiceSpec spec = c.make_spec("web", 0);
  const std::string id = c.add_service(spec);
  spec.task.container.image = "image:2";
  c.update(id, spec);
  CHECK(spec_images(c.store).at("image:1").is_previous);
  CHECK_FALSE(spec_images(c.store).at("image:2").is_previous);
  c.add_service(c.make_spec("worker", 1));
  CHECK(spec_images(c.store).at("image:1") == SpecImage{.service = "worker"});
}

}  // namespace panal
