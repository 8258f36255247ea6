#include "agent/volumes/decisions.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

using Names = std::vector<std::string>;

ClusterVolume volume_in_move(uint64_t operation, std::optional<VolumeOperationPhase> phase) {
  ClusterVolume volume;
  volume.primary = "a";
  volume.epoch = 1;
  volume.has_data = true;
  volume.operation_count = operation;
  if (phase) volume.operation = VolumeOperation{operation, VolumeOperationKind::kMove, *phase, "b"};
  return volume;
}

// A primary of epoch 1 with the named snapshots 2 and 4, and the latest snapshot 5.
void make_primary(VolumeCopy& copy) {
  copy.record.primary_epoch = 1;
  copy.record.version = {{1, 5}, {}, 0, true};
  copy.record.named = {{"two", {1, 2}}, {"four", {1, 4}}};
  copy.snapshots.reset({"1-2.two", "1-4.four", "1-5"});
}

TEST_CASE("volume decisions: an older assignment cannot reopen a sealed volume") {
  const ClusterVolume sealed = volume_in_move(2, VolumeOperationPhase::kExecuting);
  CHECK(is_outdated(volume_in_move(1, std::nullopt), sealed));
  CHECK(is_outdated(volume_in_move(2, VolumeOperationPhase::kStopping), sealed));
  CHECK(!is_outdated(sealed, sealed));
  CHECK(!is_outdated(volume_in_move(2, std::nullopt), sealed));
  CHECK(!is_outdated(volume_in_move(3, VolumeOperationPhase::kPreparing), sealed));

  CHECK(!is_outdated(volume_in_move(1, std::nullopt), volume_in_move(2, std::nullopt)));

  ClusterVolume moved = volume_in_move(2, std::nullopt);
  moved.epoch = 2;
  CHECK(is_outdated(volume_in_move(9, std::nullopt), moved));
}

TEST_CASE("volume decisions: a move starts a new term only when a role or the epoch changes") {
  const ClusterVolume idle = volume_in_move(0, std::nullopt);
  const ClusterVolume moving = volume_in_move(1, VolumeOperationPhase::kExecuting);
  CHECK(!starts_new_term(moving, idle, "a"));
  CHECK(starts_new_term(moving, idle, "b"));
  ClusterVolume next_epoch = idle;
  ++next_epoch.epoch;
  CHECK(starts_new_term(next_epoch, idle, "a"));
}

TEST_CASE("volume decisions: a replica that is ahead of a failover has diverged") {
  ClusterVolume volume;
  volume.epoch = 2;
  volume.history = {{1, "a"}, {2, "b", EpochCause::kFailover, {1, 8}}};
  CHECK(!has_diverged(volume, {{1, 8}, {}, 0, true, 1}));
  CHECK(has_diverged(volume, {{1, 9}, {}, 0, true, 1}));
  CHECK(!has_diverged(volume, {{1, 9}, {}, 0, true, 2}));  // the new primary has sent it
  CHECK(!has_diverged(volume, {}));
}

TEST_CASE("volume decisions: a new replica receives the named snapshots in order") {
  VolumeCopy copy;
  make_primary(copy);
  ReplicaContents replica{{}, {}, true};
  std::vector<std::pair<uint64_t, bool>> received;
  while (const auto version = next_version_to_send(copy, replica)) {
    received.emplace_back(version->snapshot.number, version->is_promotable);
    replica.version = *version;
  }
  CHECK(received == std::vector<std::pair<uint64_t, bool>>{{2, false}, {4, false}, {5, true}});
}

TEST_CASE("volume decisions: a replica never goes back in time") {
  VolumeCopy copy;
  make_primary(copy);
  const auto next = next_version_to_send(copy, {{{1, 3}, {}, 0, true}, {}, true}).value_or(DataVersion{});
  CHECK(next.snapshot == SnapshotId{1, 4});
  CHECK(next.is_promotable);
  CHECK(next_version_to_send(copy, {}).value_or(DataVersion{}).snapshot == SnapshotId{1, 5});
  CHECK(!next_version_to_send(copy, {{{1, 5}, {}, 0, true}, {}, true}));
}

TEST_CASE("volume decisions: a replica that keeps claiming an old version is an error") {
  CHECK(check_delivery({}, {{{1, 1}}}));
  CHECK(check_delivery({1, 2}, {{{1, 2}}}));
  CHECK_FALSE(check_delivery({1, 2}, {{{1, 1}}}));
  CHECK_FALSE(check_delivery({1, 2}, {}));
}

TEST_CASE("volume decisions: a move needs a target that has or can receive every named snapshot") {
  VolumeCopy copy;
  make_primary(copy);
  const KeptSnapshot two = copy.record.named.front();
  CHECK(check_move_target(copy, {.supports_snapshots = true}));
  CHECK(check_move_target(copy, {.version = {{1, 3}}, .named = {two}, .supports_snapshots = true}));
  const auto passed =
      check_move_target(copy, {.version = {{1, 5}}, .named = {two}, .supports_snapshots = true});
  REQUIRE_FALSE(passed);
  CHECK(passed.error().is(kWouldLoseSnapshots));
  CHECK(passed.error().message.contains("snapshot four"));
  CHECK_FALSE(check_move_target(copy, {.supports_snapshots = false}));
  copy.record.named.clear();
  CHECK(check_move_target(copy, {.supports_snapshots = false}));
}

TEST_CASE("volume decisions: snapshots stay while a replica or a reader may need them") {
  VolumeCopy copy;
  make_primary(copy);
  for (const char* tree : {"1-1", "1-2", "1-3", "1-4", "1-1.removed"}) copy.snapshots.add(tree);
  copy.primary.inherited = {{1, 1}};
  const SnapshotSet::Pin pin(copy.snapshots, "1-2");
  const auto unused_trees = [](const VolumeCopy& primary) {
    return SnapshotSet(primary.snapshots).take_unused(needed_trees(primary));
  };
  const LinkPtr link = copy.primary.links["b"] = std::make_shared<ReplicaLink>();
  link->sending = {1, 4};
  CHECK(unused_trees(copy) == Names{"1-1.removed", "1-3"});

  link->has_responded = true;
  link->progress.snapshot = {1, 3};
  CHECK(unused_trees(copy) == Names{"1-1", "1-1.removed"});
}

TEST_CASE("volume decisions: the interval grows to twice the slowest transfer") {
  VolumeCopy copy;
  const LinkPtr link = copy.primary.links["b"] = std::make_shared<ReplicaLink>();
  link->last_duration = 5s;
  CHECK(effective_interval(10s, slowest_transfer(copy)) == 10s);
  link->last_duration = 7200ms;
  CHECK(effective_interval(10s, slowest_transfer(copy)) == 15s);
}

TEST_CASE("volume decisions: snapshot names are safe as file names") {
  for (const char* name : {"1", "before-upgrade_1.2"}) CHECK(is_valid_snapshot_name(name));
  for (const char* name : {"", ".", "..", "a/b", "-f", "a\n"}) CHECK(!is_valid_snapshot_name(name));
  CHECK(!is_valid_snapshot_name(std::string(129, 'a')));
}

}  // namespace
}  // namespace panal
