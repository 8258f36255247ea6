#include "recovery/restore/plan.h"

#include "recovery/restore/placement.h"
#include "swarm/spec/held_tasks.h"

namespace panal {
namespace {

struct RestoreFixture {
  RestoreFixture() {
    for (const char* id : {"a", "b"}) {
      store.nodes[id].meta.id = id;
      store.nodes[id].state = NodeState::kReady;
    }
    Mount mount;
    mount.type = "volume";
    mount.source = "data-{{.Task.Slot}}";
    Service service;
    service.meta.id = service.spec.name = task.service_id = task.service_name = "s";
    service.spec.task.container.mounts = {mount};
    put(Kind::kService, service);
    task.meta.id = "t";
    task.slot = 2;
    task.spec = store.services["s"].spec.task;
    task.status.state = TaskState::kAssigned;
    task.node_id = "b";
    manifest.items = {
        {.name = "data-2", .node_id = "old", .node = "old", .is_in_use = true, .copy = {"0123abcd"}}};
  }

  void put(Kind kind, Object object) {
    Command command;
    command.put(kind, std::move(object));
    REQUIRE(store.apply(store.index + 1, command));
  }

  bool is_held(const RestoreState& restore) {
    store.cluster.restore_holds = find_restore_holds(restore);
    return !find_restore_hold(store, task).empty();
  }

  Store store;
  ClusterTask task;
  BackupManifest manifest;
};

}  // namespace

TEST_CASE_FIXTURE(RestoreFixture, "restore plan: a local volume follows its task, which waits for it") {
  RestoreState restore = begin_restore(manifest, &store);
  place_items(&store, "a", "a", restore);
  CHECK(restore.items[0].step == RestoreStep::kWaiting);
  put(Kind::kTask, task);
  place_items(&store, "a", "a", restore);
  CHECK(restore.items[0].node_id == "b");
  CHECK(is_held(restore));
  restore.items[0].step = RestoreStep::kDone;
  CHECK(!is_held(restore));
}

TEST_CASE_FIXTURE(RestoreFixture, "restore plan: a copy that its service has left behind is not restored") {
  manifest.items.insert(manifest.items.begin(),
                        {.name = "data-2", .node_id = "b", .node = "b", .copy = {"4567abcd"}});
  put(Kind::kTask, task);
  RestoreState restore = begin_restore(manifest, &store);
  place_items(&store, "a", "a", restore);
  CHECK(restore.items[0].item.node == "old");
  CHECK(restore.items[0].node_id == "b");
  CHECK(restore.items[1].step == RestoreStep::kSkipped);
}

TEST_CASE_FIXTURE(RestoreFixture, "restore plan: a volume without a copy keeps its task waiting") {
  manifest.items[0].copy = {};
  put(Kind::kTask, task);
  RestoreState restore = begin_restore(manifest, &store);
  place_items(&store, "a", "a", restore);
  CHECK(restore.items[0].message.starts_with("the backup has no copy"));
  CHECK(is_held(restore));
  task.desired_state = TaskState::kShutdown;
  CHECK(!is_held(restore));
}

TEST_CASE_FIXTURE(RestoreFixture, "restore plan: a slot's own volume follows the one that it shares") {
  const auto add_stopped_service = [this](const std::string& name, const std::vector<std::string>& volumes) {
    Service service;
    service.meta.id = service.spec.name = name;
    service.spec.replicas = 0;
    for (const std::string& volume : volumes) {
      Mount& mount = service.spec.task.container.mounts.emplace_back();
      mount.type = "volume";
      mount.source = volume;
    }
    put(Kind::kService, service);
  };
  add_stopped_service("free", {"shared", "own"});
  add_stopped_service("pinned", {"shared"});
  store.services["pinned"].spec.task.placement.constraints = {"node.labels.disk==ssd"};
  manifest.items = {{.name = "own", .node_id = "old1", .copy = {"0123abcd", {}, 1}, .owners = {{"free", 1}}},
                    {.name = "shared",
                     .node_id = "old2",
                     .copy = {"4567abcd", {}, 1},
                     .owners = {{"free", 1}, {"pinned", 1}}}};
  RestoreState restore = begin_restore(manifest, &store);
  place_items(&store, "a", "a", restore);
  for (const RestoreItem& entry : restore.items) {
    CHECK(entry.step == RestoreStep::kWaiting);
    CHECK(entry.message.contains(entry.item.name == "own" ? "service free shares"
                                                          : "constraints of service pinned"));
  }
  store.nodes["b"].spec.labels["disk"] = "ssd";
  place_items(&store, "a", "a", restore);
  for (const RestoreItem& entry : restore.items) CHECK(entry.node_id == "b");
}

TEST_CASE_FIXTURE(RestoreFixture, "restore plan: a worker's own bind mount is written to no other node") {
  manifest.items = {{.kind = BackupKind::kBind, .name = "/root/.ssh", .node_id = "b", .copy = {"0123abcd"}}};
  manifest.items.push_back({.name = "data-2",
                            .node_id = "b",
                            .options = {{"o", "bind"}, {"device", "/root"}},
                            .copy = {"4567abcd"}});
  put(Kind::kTask, task);
  RestoreState restore = begin_restore(manifest, &store);
  place_items(&store, "a", "a", restore);
  REQUIRE(restore.items.size() == 2);
  for (const RestoreItem& entry : restore.items)
    CHECK(entry.step == (entry.item.name == "data-2" ? RestoreStep::kWaiting : RestoreStep::kSkipped));
}

TEST_CASE_FIXTURE(RestoreFixture, "restore plan: a project gets the copy from its home") {
  store.stacks["shop"].home = ProjectHome{.node_id = "b"};
  const BackupItem current{.name = "shop_db",
                           .node_id = "b",
                           .labels = {{"com.docker.compose.project", "shop"}},
                           .copy = {"0123abcd", {}, 1},
                           .owners = {{.container = "shop/db"}}};
  manifest.items = {current, current};
  BackupItem& old = manifest.items.front();
  old.node_id = "a";
  const auto list_restored = [this] {
    std::string nodes;
    for (const RestoreItem& entry : begin_restore(manifest, &store).items)
      if (!entry.has_ended()) nodes += entry.item.node_id;
    return nodes;
  };
  old.is_in_use = true;
  CHECK(list_restored() == "b");
  old.is_in_use = false;
  old.owners.clear();
  CHECK(list_restored() == "b");

  SUBCASE("without a home, the copy that a container mounts comes first") {
    store.stacks.clear();
    CHECK(list_restored() == "ba");
  }
  SUBCASE("another project keeps its copy") {
    old.owners = {{.container = "blog/db"}};
    CHECK(list_restored() == "ab");
  }
  SUBCASE("the only copy is restored") {
    manifest.items.pop_back();
    CHECK(list_restored() == "a");
  }
}

}  // namespace panal
