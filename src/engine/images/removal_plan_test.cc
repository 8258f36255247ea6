#include "engine/images/removal_plan.h"

#include <doctest/doctest.h>

namespace panal {

namespace {

using RemovedNames = std::vector<std::string>;
const std::string kRemovalDigest = "sha256:" + std::string(64, 'd');

Image image_with_names(RemovedNames tags, RemovedNames repo_digests = {}) {
  Image image;
  image.id = "sha256:" + std::string(64, '1');
  image.tags = std::move(tags);
  image.repo_digests = std::move(repo_digests);
  return image;
}

}  // namespace

TEST_CASE("image removal: a repository's digests are removed with its last tag") {
  const Image image = image_with_names({"a:1", "a:2", "b:1"}, {"a@" + kRemovalDigest, "b@" + kRemovalDigest});
  CHECK(plan_image_removal(image, "a:1", false, {})->untag == RemovedNames{"a:1"});
  const auto plan = plan_image_removal(image, "b:1", false, {"web", true});
  CHECK(plan->untag == RemovedNames{"b:1", "b@" + kRemovalDigest});
  CHECK_FALSE(plan->deletes_image);
}

TEST_CASE("image removal: the last tag deletes the image unless a container or another repository has it") {
  const Image image = image_with_names({"a:1"});
  CHECK(plan_image_removal(image, "a:1", false, {})->deletes_image);
  CHECK(plan_image_removal(image, "a:1", false, {"web", false}).error().message ==
        "conflict: unable to remove repository reference \"a:1\" (must force) - container web is using its "
        "referenced image 111111111111");
  CHECK(plan_image_removal(image, "a:1", true, {"web", false})->deletes_image);
  CHECK_FALSE(plan_image_removal(image, "a:1", true, {"web", true})->deletes_image);
  const Image pushed = image_with_names({"a:1"}, {"b@" + kRemovalDigest});
  CHECK_FALSE(plan_image_removal(pushed, "a:1", false, {})->deletes_image);
}

TEST_CASE("image removal: a digest deletes only an untagged image") {
  const std::string name = "a@" + kRemovalDigest;
  const auto tagged = plan_image_removal(image_with_names({"a:1"}, {name}), name, false, {"web", true});
  CHECK(tagged->untag == RemovedNames{name});
  CHECK_FALSE(tagged->deletes_image);
  CHECK(plan_image_removal(image_with_names({}, {name}), name, false, {})->deletes_image);
}

TEST_CASE("image removal: a digest never removes the names of another repository") {
  const std::string name = "b@" + kRemovalDigest;
  const Image image = image_with_names({"a:1", "b:1", "b:2"});
  for (const bool force : {false, true}) {
    const auto plan = plan_image_removal(image, name, force, {"web", true});
    REQUIRE(plan);
    CHECK(plan->untag == RemovedNames{"b:1", "b:2"});
    CHECK_FALSE(plan->deletes_image);
  }
  CHECK(plan_image_removal(image, "b:2@" + kRemovalDigest, true, {})->untag == RemovedNames{"b:2"});
  CHECK(plan_image_removal(image, "b:3@" + kRemovalDigest, true, {}).error().code == Code::kNotFound);

  const auto untagged =
      plan_image_removal(image_with_names({}, {"a@" + kRemovalDigest, name}), name, true, {});
  CHECK(untagged->untag == RemovedNames{name});
  CHECK_FALSE(untagged->deletes_image);
  CHECK(plan_image_removal(image_with_names({"b:1", "b:2"}), name, false, {})->deletes_image);
  CHECK_FALSE(plan_image_removal(image_with_names({"b:1", "b:2"}), name, false, {"web", false}));
}

TEST_CASE(
    "image removal: by ID, force overrides several tags and a stopped container, but not a running one") {
  const Image image = image_with_names({"a:1", "b:1"});
  CHECK(plan_image_removal(image, "1111", false, {}).error().message.ends_with("multiple repositories"));
  CHECK(plan_image_removal(image, "1111", true, {"web", false})->untag == image.tags);
  CHECK(plan_image_removal(image, "1111", true, {"web", true}).error().message.contains("cannot be forced"));
}

}  // namespace panal
