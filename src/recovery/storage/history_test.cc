#include "recovery/storage/history.h"

namespace panal {

TEST_CASE("backup history: a wrong clock spoils only its own backup") {
  const WallTime day = *parse_rfc3339("2027-01-07T00:00:00Z");
  const std::vector<BackupSummary> backups = {{"first", day},
                                              {"ahead", day + 8760h},
                                              {"second", day + 24h},
                                              {"behind", WallTime(1h)},
                                              {"third", day + 48h}};
  CHECK(select_backup(backups, {})->id == "third");
  CHECK(select_backup(backups, {.before = day + 25h})->id == "second");
  CHECK(select_backup(backups, {.before = day + 1h})->id == "first");
}

}  // namespace panal
