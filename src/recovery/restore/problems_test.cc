#include "recovery/restore/problems.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("restore: a changed project waits for data only until the restore has ended") {
  const auto find_fix = [](RestoreStep step) {
    RestoreState restore{.backup_id = "backup"};
    restore.items.emplace_back().step = step;
    DoctorReport report;
    report.hints.push_back({.kind = ProblemKind::kProjectChanged, .fix = "Deploy it."});
    check_restore(restore, /*store=*/nullptr, report);
    return report.hints.at(0).fix;
  };
  CHECK(find_fix(RestoreStep::kWaiting).starts_with("First provide the data"));
  CHECK(find_fix(RestoreStep::kDone) == "Deploy it.");
}

}  // namespace panal
