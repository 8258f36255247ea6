#include "swarm/spec/held_tasks.h"

#include "swarm/spec/policies.h"

namespace panal {
namespace {

struct AssignedTask {
  Store store;
  ClusterTask task;
  explicit AssignedTask(RestoreHolds holds) {
    store.cluster.restore_holds = std::move(holds);
    store.nodes["a"].meta.id = "a";
    task.service_name = "db";
    task.slot = 2;
    task.node_id = "a";
    task.status.state = TaskState::kAssigned;
  }
  Mount& add_mount(const std::string& type) {
    Mount& mount = task.spec.container.mounts.emplace_back();
    mount.type = type;
    return mount;
  }
  std::string hold() const { return find_restore_hold(store, task); }
};

}  // namespace

TEST_CASE("holds: a task needs the consent of its slot and of its service") {
  const AssignedTask t({{"task/db.0", {"b", "c"}}, {"task/db.1", {}}, {"task/db.2", {"a", "b"}}});
  CHECK(t.hold() == "task/db.0");
  CHECK(describe_restore_hold(t.store, t.task) == "waiting for the restore of its data");
  CHECK(restore_allows_node(t.store, t.task, "b"));
  CHECK(!restore_allows_node(t.store, t.task, "c"));
}

TEST_CASE("holds: a bind mount waits for a directory above it") {
  AssignedTask t(RestoreHolds{{"bind/srv/app", {}}});
  t.add_mount("bind").source = "/srv/apple";
  t.add_mount("bind").source = "/";
  CHECK(t.hold().empty());
  t.add_mount("bind").source = "/srv/app/data/";
  CHECK(t.hold() == "bind/srv/app");
}

TEST_CASE("holds: a rehearsal runs no task that could disturb the original") {
  AssignedTask t(RestoreHolds{{kRehearsalHold, {}}});
  t.add_mount("volume").driver_name = "panal";
  t.add_mount("volume").driver_options = {{"type", "tmpfs"}, {"device", "tmpfs"}};
  t.add_mount("volume").driver_options = {{"o", "bind"}, {"device", "/srv"}};
  Mount& share = t.add_mount("volume");
  share.driver_options = {{"type", "cifs"}, {"device", "//nas/share"}};
  share.read_only = true;
  CHECK(t.hold().empty());

  SUBCASE("a writable share") { share.read_only = false; }
  SUBCASE("a plugin") { share.driver_name = "rclone"; }
  SUBCASE("an address on the LAN") {
    t.store.networks["lan"].network.driver = "ipvlan";
    t.task.spec.networks.push_back({.target = "lan"});
  }
  SUBCASE("the last run of a scheduled job") {
    t.task.belongs_to_job = true;
    t.task.service_labels[kScheduleLabel] = "@daily";
  }
  CHECK(t.hold() == kRehearsalHold);
  t.store.cluster.restore_holds = {{"volume/other", {}}};
  CHECK(t.hold().empty());
}

}  // namespace panal
