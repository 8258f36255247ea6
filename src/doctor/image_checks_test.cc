#include "doctor/image_checks.h"

#include <doctest/doctest.h>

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

}  // namespace panal
