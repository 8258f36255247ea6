#include "recovery/backups/plan.h"

#include "recovery/backups/item_records.h"

namespace panal {

static NodeSurveyResult surveyed(const std::string& node, std::vector<NodeInventory::Entry> entries) {
  return {node, node, false, NodeInventory{std::move(entries)}};
}

TEST_CASE("backup plan: an absent node's items keep their copies, and a removed volume does not") {
  const Store store;
  BackupManifest previous;
  previous.items = {
      {.name = "away", .node_id = "b", .is_in_use = true, .repository = "r", .copy = {"0123abcd"}},
      {.name = "removed", .node_id = "a", .copy = {"4567abcd", {}, 1}}};
  NodeSurveyResult a = surveyed("a", {});
  a.inventory->discarded = {{.name = "removed"}};
  const BackupPlan plan =
      plan_backup(&store, {a, {"b", "b", true, fail(Code::kUnavailable, "down")}}, previous);
  REQUIRE(plan.manifest.items.size() == 1);
  CHECK(plan.manifest.items[0].copy.snapshot == "0123abcd");
  CHECK(plan.manifest.items[0].repository == "r");
  CHECK(plan.manifest.gaps.at(0).is_node_down);
  CHECK(plan.uploads.empty());
}

TEST_CASE("backup plan: a removed node's volume keeps its copy, also beside a new one of its name") {
  const Store store;
  BackupManifest previous;
  previous.items = {{.name = "db", .node_id = "gone", .node = "b", .copy = {"0123abcd", {}, 1}}};
  const BackupManifest manifest = plan_backup(&store, {surveyed("a", {{{.name = "db"}}})}, previous).manifest;
  CHECK(manifest.items.at(1).copy.snapshot == "0123abcd");
  CHECK(manifest.items.at(1).loss == DataLoss::kNodeGone);
}

TEST_CASE("backup plan: a restore on a machine that has joined again keeps the copy of what it replaces") {
  Store store;
  store.nodes["new"];
  store.nodes["clone"];
  const DataOrigin directory{.created = WallTime(1h), .inode = "7"};
  const auto bind = [&](const std::string& id, const std::string& node_id) {
    return BackupItem{.kind = BackupKind::kBind,
                      .name = "/srv/shop",
                      .node_id = node_id,
                      .copy = {id, {}, 1},
                      .id = id,
                      .origin = directory};
  };
  BackupManifest previous;
  previous.items = {bind("restored", "lost"), bind("replaced", "former"), bind("cloned", "clone")};
  previous.items[0].loss = DataLoss::kNodeGone;
  apply_decisions({{.item_id = "restored", .snapshot = "restored", .node_id = "new", .origin = directory}},
                  &store, previous);
  CHECK(previous.items[0].loss == DataLoss::kNone);
  CHECK(previous.items[1].loss == DataLoss::kOverwritten);
  CHECK(previous.items[2].loss == DataLoss::kNone);
}

TEST_CASE("backup plan: the restore of an item that was set aside keeps the copy of what it replaces") {
  BackupManifest previous;
  previous.items = {{.name = "before-restore", .node_id = "a", .copy = {"earlier", {}, 1}, .id = "aside"},
                    {.name = "notes", .node_id = "a", .copy = {"later", {}, 1}, .id = "present"}};
  apply_decisions({{.item_id = "aside", .snapshot = "first", .node_id = "a", .name = "notes"}}, nullptr,
                  previous);
  REQUIRE(previous.items.size() == 2);
  CHECK(previous.items[0].loss == DataLoss::kNone);
  CHECK(previous.items[1].loss == DataLoss::kOverwritten);
}

TEST_CASE("backup plan: a restore over a recreated volume keeps the last copy of the removed one") {
  const DataOrigin original{.created = WallTime(1h)}, recreated{.created = WallTime(2h)};
  const auto restore_over = [&](const DataOrigin& origin) {
    BackupManifest previous;
    previous.items = {{.name = "db", .node_id = "a", .copy = {"later", {}, 1}, .id = "db"}};
    previous.items[0].origin = original;
    ItemDecision restore{.item_id = "db", .snapshot = "first", .node_id = "a", .origin = origin};
    restore.saved_as = "db-before-restore";
    apply_decisions({restore}, nullptr, previous);
    return previous.items;
  };
  CHECK(restore_over(original).size() == 1);
  const auto items = restore_over(recreated);
  REQUIRE(items.size() == 2);
  CHECK(items[1].copy.snapshot == "later");
  CHECK(items[1].has_vanished());
}

TEST_CASE("backup plan: a restore onto a disk that has returned keeps the disk's last copy") {
  const Store store;
  const DataOrigin mount_point{.created = WallTime(1h), .mounts = {"/"}},
      disk{.created = WallTime(2h), .mounts = {"/mnt/usb"}};
  const auto bind = [](const std::string& snapshot, const DataOrigin& origin) {
    return BackupItem{.kind = BackupKind::kBind,
                      .name = "/mnt/usb",
                      .node_id = "a",
                      .copy = {snapshot, {}, 1},
                      .origin = origin};
  };
  BackupManifest previous;
  previous.items = {bind("mount point", mount_point), bind("disk", disk), bind("restored", disk)};
  previous.items[1].loss = DataLoss::kUnmounted;
  const auto items = plan_backup(&store, {surveyed("a", {{bind("", disk)}})}, previous).manifest.items;
  CHECK(items.at(0).copy.snapshot == "restored");
  CHECK(std::ranges::any_of(items, [](const BackupItem& item) { return item.copy.snapshot == "disk"; }));
}

TEST_CASE("backup plan: a machine keeps its items when it joins again under another name") {
  const Store store;
  BackupManifest previous{.nodes = {{.id = "old", .name = "raspberrypi", .machine = "m"}}};
  previous.items = {{.name = "db", .node_id = "old", .node = "raspberrypi", .copy = {"0123abcd", {}, 1}}};
  NodeSurveyResult renamed = surveyed("pi1", {{{.name = "db"}}});
  renamed.inventory->machine = "m";
  CHECK(plan_backup(&store, {renamed}, previous).manifest.items.size() == 1);
  NodeSurveyResult clone = renamed;
  clone.node_id = clone.node = "pi2";
  CHECK(plan_backup(&store, {renamed, clone}, previous).manifest.items.back().loss == DataLoss::kNodeGone);
}

TEST_CASE("backup plan: daily backups read all files every 30 days") {
  const Store store;
  BackupManifest previous;
  std::vector<int> days;
  for (int day = 0; day < 70; ++day) {
    BackupPlan plan = plan_backup(&store, {surveyed("a", {{{.name = "db"}}})}, previous);
    plan.manifest.time = WallTime(std::chrono::days(20'000 + day));
    if (plan.reads_all_files(0, "r")) days.push_back(day);
    plan.record_copy(0, "r", {"0123abcd", plan.manifest.time, 1});
    previous = plan.manifest;
  }
  CHECK(days == std::vector{0, 30, 60});
}

TEST_CASE("backup plan: a removed cluster volume keeps its copy only if its primary was lost") {
  const Store store;
  BackupManifest previous{.has_swarm = true};
  previous.items = {
      {.kind = BackupKind::kClusterVolume, .name = "db", .node_id = "a", .copy = {"0123abcd", {}, 1}}};
  CHECK(plan_backup(&store, {surveyed("a", {})}, previous).manifest.items.empty());
  CHECK(plan_backup(&store, {surveyed("b", {})}, previous).manifest.items.at(0).has_vanished());
}

TEST_CASE("backup plan: a removed node keeps its labels, and another user's skip label drops no copy") {
  const Store store;
  BackupManifest previous{.nodes = {{.id = "gone", .name = "b", .labels = {{"disk", "ssd"}}}}};
  previous.items = {{.name = "db", .node_id = "a", .copy = {"0123abcd", {}, 1}, .owners = {{"stopped"}}}};
  const BackupManifest manifest =
      plan_backup(&store, {surveyed("a", {{.item = {.name = "db"}, .is_skipped = true}})}, previous).manifest;
  CHECK(manifest.items.at(0).loss == DataLoss::kUncovered);
  CHECK(manifest.nodes.at(1).labels.at("disk") == "ssd");
}

TEST_CASE("backup plan: a worker gets no password for what it only claims to hold") {
  Store store;
  store.nodes["a"].spec.role = NodeRole::kManager;
  store.nodes["worker"];
  ClusterVolume volume;
  volume.meta.id = "v";
  volume.name = "db";
  volume.primary = "a";
  volume.has_data = true;
  Command command;
  command.put(Kind::kVolume, volume);
  REQUIRE(store.apply(1, command));
  const NodeInventory::Entry db{{.kind = BackupKind::kClusterVolume, .name = "db"}};
  const BackupPlan plan = plan_backup(
      &store,
      {surveyed("worker",
                {db, {{.kind = BackupKind::kImage, .name = "postgres:16"}}, {{.name = "../index"}}}),
       surveyed("a", {db})},
      {});
  CHECK(plan.manifest.items.size() == 1);
  CHECK(!plan.uploads.contains("worker"));
}

TEST_CASE("backup plan: a stale replica displaces no newer copy") {
  const WallTime copied(1000h);
  Store store;
  ClusterVolume& volume = store.volumes["v"];
  volume.meta.created = WallTime(1h);
  volume.name = "db";
  volume.primary = "dead";
  volume.replicas = {"b"};
  volume.has_data = true;
  BackupManifest previous;
  previous.items = {
      {.kind = BackupKind::kClusterVolume, .name = "db", .node_id = "dead", .copy = {"0123abcd", copied, 1}}};
  NodeInventory::Entry replica{
      .item = {.kind = BackupKind::kClusterVolume, .name = "db", .copy = {.time = copied - 1h}},
      .is_replica = true};
  CHECK(plan_backup(&store, {surveyed("b", {replica})}, previous).uploads.empty());

  volume.primary = "b";
  volume.history = {{.cause = EpochCause::kFailover, .time = copied + 1h, .data_time = copied - 1h}};
  replica.is_replica = false;
  const BackupPlan plan = plan_backup(&store, {surveyed("b", {replica})}, previous);
  CHECK(plan.manifest.items.at(0).loss == DataLoss::kOverwritten);
  CHECK(plan.uploads.contains("b"));
}

TEST_CASE("backup plan: an image is uploaded once, and not at all if a registry has it") {
  NodeInventory::Entry image{{.kind = BackupKind::kImage, .name = "app", .image_id = "1"}};
  BackupManifest previous;
  previous.items = {image.item};
  previous.items[0].copy.snapshot = "0123abcd";
  const auto plan = [&] { return plan_backup(nullptr, {surveyed("", {image})}, previous); };
  CHECK((plan().uploads.empty() && plan().manifest.items.size() == 1));
  image.item.image_id = "2";
  CHECK(plan().uploads.size() == 1);
  BackupPlan failed = plan();
  failed.record_gap(0, "the target is full", /*is_node_down=*/false);
  CHECK(failed.manifest.items.at(0).copy.snapshot == "0123abcd");
  image.is_in_registry = true;
  CHECK(plan().manifest.items.empty());
}

}  // namespace panal
