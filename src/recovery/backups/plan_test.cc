#include "recovery/backups/plan.h"

namespace panal {

static NodeSurveyResult surveyed(const std::string& node, std::vector<NodeInventory::Entry> entries) {
  return {node, node, false, NodeInventory{std::move(entries)}};
}

TEST_CASE("backup plan: an absent node's items keep their copies, and a removed volume does not") {
  const Store store;
  BackupManifest previous;
  previous.items = {
      {.name = "away", .node_id = "b", .is_in_use = true, .repository = "r", .copy = {"0123abcd"}},
      {.name = "removed", .node_id = "a", .copy = {"4567abcd"}}};
  const BackupPlan plan =
      plan_backup(&store, {surveyed("a", {}), {"b", "b", true, fail(Code::kUnavailable, "down")}}, previous);
  REQUIRE(plan.manifest.items.size() == 1);
  CHECK(plan.manifest.items[0].copy.snapshot == "0123abcd");
  CHECK(plan.manifest.items[0].repository == "r");
  CHECK(plan.manifest.gaps.at(0).is_node_down);
  CHECK(plan.uploads.empty());
}

TEST_CASE("backup plan: a removed node's volume keeps its copy while a service mounts it") {
  Store store;
  BackupManifest previous;
  previous.items = {{.name = "db", .node_id = "gone", .node = "b", .copy = {"0123abcd"}}};
  const auto plan = [&] { return plan_backup(&store, {surveyed("a", {})}, previous).manifest; };
  CHECK(plan().items.empty());
  Mount& mount = store.services["s"].spec.task.container.mounts.emplace_back();
  mount.type = "volume";
  mount.source = "db";
  CHECK(plan().items.at(0).copy.snapshot == "0123abcd");
  CHECK(plan().uncovered.at(0).starts_with("b: local volume db: the node was removed"));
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

TEST_CASE("backup plan: an image is uploaded once, and not at all if a registry has it") {
  NodeInventory::Entry image{{.kind = BackupKind::kImage, .name = "app", .image_id = "1"}};
  BackupManifest previous;
  previous.items = {image.item};
  previous.items[0].copy.snapshot = "0123abcd";
  const auto plan = [&] { return plan_backup(nullptr, {surveyed("", {image})}, previous); };
  CHECK((plan().uploads.empty() && plan().manifest.items.size() == 1));
  image.item.image_id = "2";
  CHECK(plan().uploads.size() == 1);
  image.is_in_registry = true;
  CHECK(plan().manifest.items.empty());
}

}  // namespace panal
