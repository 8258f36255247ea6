#include "node/image_references.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {

static std::string digest_of_digit(char digit) { return "sha256:" + std::string(64, digit); }

TEST_CASE("image references: a tag, a digest and an ID prefix each refer to the image") {
  const ImagePeers::ImageNames image{{digest_of_digit('a'), digest_of_digit('b')}, {"app:latest"}};
  const auto refers = [&](const std::string& text) {
    ImageReferences references;
    references.add(text);
    return references.matches(image);
  };
  CHECK(refers("app"));
  CHECK(refers("docker.io/library/app:latest"));
  CHECK(refers("other:1@" + digest_of_digit('b')));
  CHECK(refers(digest_of_digit('a')));
  CHECK(refers("aaaaaaaaaaaa"));
  CHECK_FALSE(refers("app:1"));
  CHECK_FALSE(refers("app:latest@" + digest_of_digit('c')));
  CHECK_FALSE(refers(""));
}

TEST_CASE("image references: specs, previous specs, image mounts and live tasks are in use") {
  test::Cluster c;
  c.add_node("a");
  ServiceSpec spec = c.make_spec("web", 1);
  const auto id = c.add_service(spec);
  c.settle();
  for (const char* image : {"image:2", "image:3"}) {
    spec.task.container.image = image;
    spec.task.container.mounts.resize(1);
    spec.task.container.mounts[0].type = "image";
    spec.task.container.mounts[0].source = "assets:1";
    c.update(id, spec);
  }
  const auto in_use = [&](const char* tag) { return references_in_use(c.store).matches({{}, {tag}}); };
  CHECK(in_use("image:1"));  // Its task is still running.

  c.settle();
  CHECK_FALSE(in_use("image:1"));
  CHECK(in_use("image:2"));
  CHECK(in_use("image:3"));
  CHECK(in_use("assets:1"));
}

}  // namespace panal
