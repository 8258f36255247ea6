#include "recovery/node/directory_upload.h"

namespace panal {

TEST_CASE("backup upload: no copy builds on one from before 0.12.0") {
  const std::vector<ResticSnapshot> snapshots = {{.id = "aaaaaaaa11"},
                                                 {.id = "bbbbbbbb22", .tags = {"live"}}};
  CHECK(can_be_live_parent(snapshots, {.snapshot = "bbbbbbbb"}));
  for (const char* id : {"aaaaaaaa", "cccccccc", ""}) CHECK(!can_be_live_parent(snapshots, {.snapshot = id}));
}

}  // namespace panal
