#include "engine/disk/disk_warning.h"

#include <doctest/doctest.h>

namespace panal {

static constexpr int64_t kMegabyte = 1'000'000;

TEST_CASE("disk warning: it begins at 85% of the space or the inodes, unless 20 GiB are left") {
  CHECK_FALSE(is_almost_full({}));
  CHECK_FALSE(is_almost_full({84 * kMegabyte, 16 * kMegabyte}));
  CHECK(is_almost_full({85 * kMegabyte, 15 * kMegabyte}));
  CHECK_FALSE(is_almost_full({900'000 * kMegabyte, 100'000 * kMegabyte}));
  CHECK(is_almost_full({kMegabyte, 99 * kMegabyte, 900, 100}));
  CHECK(disk_warning("/data", {kMegabyte, 99 * kMegabyte, 900, 100}, {}).contains("90% of its inodes"));
}

TEST_CASE("disk warning: a consumer keeps its largest objects in order") {
  DiskConsumer volumes{"volumes", ""};
  for (const int size : {3, 12, 0, 1, 7, 2, 11, 4, 10, 5, 9, 6, 8}) volumes.add(std::to_string(size), size);
  CHECK(volumes.size_bytes == 78);
  REQUIRE(volumes.largest.size() == DiskConsumer::kMaxLargest);
  CHECK(volumes.largest.front().name == "12");
  CHECK(volumes.largest.back().name == "3");
}

TEST_CASE("disk warning: it names the largest consumers and the remedy for the first") {
  DiskConsumer logs{"container logs", "Limit them."};
  logs.add("quiet", kMegabyte);
  logs.add("noisy", 59 * kMegabyte);
  const std::vector<DiskConsumer> consumers = {
      {"volumes", "Prune.", kMegabyte}, {"images", "Prune.", 20 * kMegabyte}, logs};
  CHECK(disk_warning("/data", {90 * kMegabyte, 10 * kMegabyte}, consumers) ==
        "WARNING: The disk that holds /data is 90% full (10MB left). Most space is used by: container logs "
        "60MB (largest: noisy, 59MB); images 20MB; other files on this disk 9MB. Limit them.");
  CHECK(
      disk_warning("/data", {900 * kMegabyte, 0}, consumers).contains("by: other files on this disk 819MB;"));
  CHECK(disk_warning("/data", {90 * kMegabyte, 10 * kMegabyte}, {}).contains("still being measured"));
}

}  // namespace panal
