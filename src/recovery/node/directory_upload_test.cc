#include "recovery/node/directory_upload.h"

namespace panal {

TEST_CASE("backup upload: no copy builds on one from before 0.12.0") {
  const std::vector<ResticSnapshot> snapshots = {{.id = "aaaaaaaa11"},
                                                 {.id = "bbbbbbbb22", .tags = {"live"}}};
  CHECK(can_be_live_parent(snapshots, {.snapshot = "bbbbbbbb"}));
  for (const char* id : {"aaaaaaaa", "cccccccc", ""}) CHECK(!can_be_live_parent(snapshots, {.snapshot = id}));
}

TEST_CASE("backup upload: a missing previous copy is noticed") {
  const std::vector<ResticSnapshot> snapshots = {{.id = "aaaaaaaa11"}};
  CHECK(is_lost_copy(snapshots, {.snapshot = "bbbbbbbb"}));
  CHECK(is_lost_copy({}, {.snapshot = "aaaaaaaa"}));
  for (const char* id : {"aaaaaaaa", ""}) CHECK(!is_lost_copy(snapshots, {.snapshot = id}));
}

TEST_CASE("backup upload: a database gets a local copy, and a media library with a busy log does not") {
  constexpr int64_t kGigabyte = 1'000'000'000;
  CHECK(is_worth_copying({.entry_count = 2000, .size_bytes = 2 * kGigabyte, .changed_bytes = 8192}));
  CHECK(
      is_worth_copying({.entry_count = 2000, .size_bytes = 20 * kGigabyte, .changed_bytes = 3 * kGigabyte}));
  CHECK(!is_worth_copying({.entry_count = 2000, .size_bytes = 500 * kGigabyte, .changed_bytes = kGigabyte}));
  CHECK(!is_worth_copying({.entry_count = 5'000'000, .size_bytes = kGigabyte, .changed_bytes = 8192}));
}

}  // namespace panal
