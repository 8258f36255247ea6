#include "doctor/image_checks.h"

#include <doctest/doctest.h>

#include "swarm/testing/fake_cluster_test.h"

namespace panal {

TEST_CASE(
    "doctor: an image with too few copies is one problem, and one that only a rollback lacks is a note") {
  DoctorReport report;
  check_images(Store(),
               {{.service = "web", .image = "app:2"},
                {.service = "worker", .image = "app:2"},
                {.service = "web", .image = "app:1", .is_previous = true},
                {.kind = ImageShortage::Kind::kSingleCopy, .image = "db:1", .platform = "linux/arm64"}},
               report);
  REQUIRE(report.problems.size() == 2);
  CHECK(report.problems[0].object == "image/app:2");
  CHECK(report.problems[1].kind == ProblemKind::kImageSingleCopy);
  CHECK(report.notes.size() == 1);
}

TEST_CASE("doctor: the image that a rollback has left is no note") {
  test::Cluster cluster(1);
  Service service;
  service.meta.id = "web";
  service.spec = cluster.make_spec("web", 1);
  service.rejected_images = {"app:typo"};
  Command command;
  command.put(Kind::kService, std::move(service));
  cluster.apply(std::move(command));
  DoctorReport report;
  check_images(cluster.store, {{.service = "web", .image = "app:typo", .is_previous = true}}, report);
  CHECK(report.notes.empty());
}

}  // namespace panal
