#include "agent/volumes/groups.h"

#include <doctest/doctest.h>

#include "agent/volumes/copy_json.h"
#include "agent/volumes/lineage.h"
#include "io/loop_test.h"

namespace panal {
namespace {

// A node that has replicas of the volumes "db" and "wal".
struct ReplicaPair {
  CopyPtr add(const std::string& id) {
    ClusterVolume volume;
    volume.meta.id = id;
    volume.replicas = {"self"};
    CopyPtr copy = copies.add(volume, Ownership::kAssigned, "self");
    copy->has_directory = true;
    return copy;
  }
  static DataVersion version(uint64_t number, const std::string& other, uint64_t other_number) {
    return {.snapshot = {1, number}, .is_promotable = true, .group = {{other, {1, other_number}}}};
  }
  std::pair<uint64_t, uint64_t> common() const {
    return {common_version(copies, *db).snapshot.number, common_version(copies, *wal).snapshot.number};
  }

  test::ImmediateLoop loop;
  VolumeCopies copies{loop, nullptr, ""};
  CopyPtr db = add("db"), wal = add("wal");
};
using SnapshotNumbers = std::pair<uint64_t, uint64_t>;

TEST_CASE_FIXTURE(ReplicaPair, "volume groups: a replica offers only snapshots of one instant") {
  db->received = version(1, "wal", 1);
  CHECK(common() == SnapshotNumbers{0, 0});
  wal->received = version(1, "db", 1);
  CHECK(common() == SnapshotNumbers{1, 1});

  db->record.fallback = *std::exchange(db->received, version(2, "wal", 2));
  CHECK(common() == SnapshotNumbers{1, 1});
  wal->record.fallback = *std::exchange(wal->received, version(2, "db", 2));
  CHECK(common() == SnapshotNumbers{2, 2});
  db->replica.is_receiving = true;
  CHECK(common() == SnapshotNumbers{1, 1});
}

TEST_CASE_FIXTURE(ReplicaPair, "volume groups: an unchanged member belongs to later instants") {
  db->received = version(3, "wal", 3);
  wal->received = version(7, "db", 3);
  CHECK(common() == SnapshotNumbers{3, 7});
  wal->received = version(8, "db", 4);
  CHECK(common() == SnapshotNumbers{0, 0});
}

TEST_CASE_FIXTURE(ReplicaPair,
                  "volume groups: a member that has left or has no replica here does not count") {
  db->received = version(3, "wal", 3);
  wal->received = DataVersion{.snapshot = {1, 5}, .is_promotable = true};
  CHECK(common() == SnapshotNumbers{3, 5});
  db->received = version(4, "cache", 9);
  CHECK(common() == SnapshotNumbers{4, 5});
}

TEST_CASE("volume groups: the largest version fits into the label of a transfer") {
  const SnapshotId late{99'999, 999'999'999};
  DataVersion version{late, WallTime{} + 500'000h + 1ns, UINT64_MAX / 2, true, late.epoch};
  version.lineage.assign(kMaxBranches, {std::string(16, 'b'), late});
  for (size_t i = 0; i < kMaxCompanions; ++i)
    version.group[std::string(25, static_cast<char>('a' + i))] = late;
  CHECK(encode_json(version).size() <= 4096);
}

TEST_CASE_FIXTURE(ReplicaPair, "volume groups: a member that is ahead keeps the time of the common version") {
  const WallTime taken(1h), idle_until(5h), written(6h);
  const auto offer = [&](uint64_t number, WallTime synced_at) {
    record_offered_progress(copies, *db, {{"self", {1, number}, synced_at}});
    VolumeStatus status{db->volume};
    VolumeReport& report = status.reports["self"];
    report.snapshot = common_version(copies, *db).snapshot;
    report.snapshot_time = taken;
    report.replicas = db->replica.progress_from_primary;
    return replica_synced_at(status, "self");
  };
  db->received = version(1, "wal", 1);
  wal->received = version(1, "db", 1);
  CHECK(offer(1, idle_until) == idle_until);

  db->record.fallback = *std::exchange(db->received, version(2, "wal", 2));
  CHECK(offer(2, written) == idle_until);
  CHECK(offer(2, written + 1s) == idle_until);
  CHECK(db->replica.progress_from_primary.size() == 2);

  wal->received = version(2, "db", 2);
  CHECK(offer(2, written + 2s) == written + 2s);
  CHECK(db->replica.progress_from_primary.size() == 1);
}

}  // namespace
}  // namespace panal
