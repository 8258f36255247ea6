#include "agent/volumes/lineage.h"

#include <doctest/doctest.h>

namespace panal {

// Returns the version after `count` more snapshots on the branch, as the primary of epoch 1 sends it.
static DataVersion continue_on_branch(DataVersion version, const std::string& branch_id, uint64_t count) {
  version.lineage = extend_lineage(version, branch_id);
  version.snapshot = {1, version.snapshot.number + count};
  version.is_promotable = true;
  version.sender_epoch = 1;
  return version;
}

TEST_CASE("volume lineage: equal snapshot IDs from a restored disk are not equal data") {
  const DataVersion backup = continue_on_branch({{1, 0}}, "a", 10);
  const DataVersion replica = continue_on_branch(backup, "a", 40);
  CHECK(is_ancestor(backup, replica));
  CHECK(is_replica_ahead(replica, backup, 1));
  CHECK_FALSE(is_replica_ahead(replica, backup, 2));  // A failover has chosen the older data.
  CHECK_FALSE(is_replica_ahead(backup, replica, 1));
  CHECK_FALSE(is_replica_ahead(replica, replica, 1));

  for (const uint64_t count : {1U, 40U, 100U}) {
    const DataVersion restored = continue_on_branch(backup, "b", count);
    CHECK(is_ancestor(backup, restored));
    CHECK_FALSE(is_ancestor(replica, restored));
    CHECK_FALSE(is_replica_ahead(replica, restored, 1));  // Both sides have writes of their own.
    CHECK(is_ancestor(earlier_version(replica, {1, 10}, {}), restored));
    CHECK_FALSE(is_ancestor(earlier_version(replica, {1, 11}, {}), restored));
  }
}

TEST_CASE("volume lineage: it continues from the snapshots of an earlier release") {
  const DataVersion old{.snapshot = {1, 10}, .is_promotable = true, .sender_epoch = 1};
  const DataVersion upgraded = continue_on_branch(old, "a", 20);
  CHECK(is_ancestor(old, upgraded));
  CHECK(is_ancestor({{1, 9}}, old));
  CHECK_FALSE(is_ancestor({{1, 11}}, upgraded));
  CHECK(is_replica_ahead(old, {{1, 9}}, 1));
}

TEST_CASE("volume lineage: a forgotten branch is not taken for an ancestor") {
  const DataVersion first = continue_on_branch({{1, 0}}, "first", 5);
  DataVersion latest = first;
  for (size_t restart = 1; restart < kMaxBranches; ++restart)
    latest = continue_on_branch(latest, std::to_string(restart), 5);
  CHECK(is_ancestor(first, latest));
  latest = continue_on_branch(latest, "last", 5);
  CHECK(latest.lineage.size() == kMaxBranches);
  CHECK(ancestry(first, latest) == Ancestry::kUnknown);
  CHECK(is_replica_ahead(latest, first, 1));
}

}  // namespace panal
