#include "sim/engine/boot_cases.h"

namespace panal::engine_sim {

namespace {

const std::string kDisk = "/mnt/disk", kPhotos = kDisk + "/photos";

struct ServiceOptions {
  std::vector<std::string> binds = {};
  std::string depends_on = {};
  RestartPolicy restart = {"always"};
  bool has_health_check = false;
  std::string project = "shop";  // the only deployed one
};

void mount_disk(Script& script, const std::string& type = "ext4") {
  script.machine.files.mounted[kDisk] = {"8:17", kDisk, type, "/dev/sdb1"};
  (void)script.machine.files.make_dirs(kPhotos);  // no fault is enabled
}

void unmount_disk(Script& script) {
  script.machine.files.mounted.erase(kDisk);
  script.machine.files.entries.erase(kPhotos);
}

void run_service(Script& script, const std::string& name, const ServiceOptions& options) {
  script.machine.files.entries["/data/project-state/shop/files.json"] = {};
  ContainerConfig config;
  config.labels = {{"com.docker.compose.project", options.project},
                   {"com.docker.compose.service", name},
                   {"com.docker.compose.oneoff", "False"},
                   {"com.docker.compose.depends_on", options.depends_on}};
  // The first probe comes after the case has ended; report_healthy() stands for it.
  if (options.has_health_check)
    config.healthcheck = HealthConfig{.test = {"CMD", "app"}, .interval = Duration(1h).count()};
  HostConfig host;
  host.binds = options.binds;
  host.restart_policy = options.restart;
  script.run(name, std::move(host), std::move(config));
}

void edit_record(Script& script, const std::string& name, const Records::Edit& edit) {
  if (const LivePtr live = script.find(name))
    const_cast<Records&>(script.containers().records()).update_best_effort(live, edit);
}

void report_healthy(Script& script, const std::string& name) {
  edit_record(script, name, [](Container& c) { c.state.health = "healthy"; });
}

void reboot(Script& script) {
  script.machine.sync_rows(script.machine.row_writes());
  script.power_fails_with_next_crash = true;
  script.restart_daemon();
  script.run_until_idle();
}

// `names` are sorted.
void expect_running_after(Script& script, Duration delay, const std::string& names) {
  script.run_for(delay);
  script.run_until_idle();
  std::set<std::string> sorted;
  for (const auto& [id, live] : script.containers().all())
    if (is_up(live->record.state.phase)) sorted.insert(live->record.name);
  std::string running;
  for (const std::string& name : sorted) running += (running.empty() ? "" : " ") + name;
  script.expect(running == names, "\"" + running + "\" run instead of \"" + names + "\"");
}

void late_disk(Script& script) {
  mount_disk(script);
  script.machine.files.entries["/link"] = {{S_IFLNK | 0777}, "mnt/disk"};
  const auto create_volume = [&]() -> Task<Result<>> {
    const std::map<std::string, std::string> options = {{"type", "none"}, {"o", "bind"}, {"device", kPhotos}};
    bool created = false;
    CO_TRYV(co_await script.daemon().volumes.ensure("bound", "", {}, options, created));
    co_return Result<>{};
  };
  script.send(create_volume());
  run_service(script, "db", {.binds = {kPhotos + ":/data"}, .has_health_check = true});
  run_service(script, "app", {.depends_on = "db:service_healthy:false"});
  run_service(script, "linked", {.binds = {"/link/photos:/data:ro"}});
  run_service(script, "top", {.binds = {kDisk + ":/data"}});
  run_service(script, "volume", {.binds = {"bound:/data"}});
  run_service(script, "local", {.binds = {"/srv/local:/data", "named:/named"}});
  run_service(script, "other", {.binds = {kDisk + "/other:/data"}, .project = "blog"});
  unmount_disk(script);
  reboot(script);
  expect_running_after(script, 100s, "local other");
  script.expect(!script.machine.files.exists(kPhotos), "the source was created on the root file system");

  mount_disk(script);
  expect_running_after(script, 100s, "db linked local other top volume");
  report_healthy(script, "db");
  expect_running_after(script, 5s, "app db linked local other top volume");
  // The checker expects no other mounted volume than kDeviceVolume.
  script.send(script.containers().lifecycle().stop(script.find("volume"), 1, ""));
}

// The wait uses up no retry, and outlasts the daemon.
void disk_lost_while_running(Script& script) {
  mount_disk(script);
  run_service(script, "db", {.binds = {kPhotos + ":/data"}, .restart = {"on-failure", 1}});
  unmount_disk(script);
  script.restart_daemon();
  expect_running_after(script, 5s, "db");
  script.machine.exit_now(script.find("db")->record.state.pid, 1);
  expect_running_after(script, 10min, "");
  script.restart_daemon();
  expect_running_after(script, 10s, "");

  mount_disk(script, "autofs");  // Its own mount has failed.
  expect_running_after(script, 10s, "");
  script.machine.files.on_probe = [&script](const std::string&) { mount_disk(script, "nfs4"); };
  expect_running_after(script, 5s, "db");
}

void commands_during_the_wait(Script& script) {
  mount_disk(script);
  for (const char* name : {"moved", "removed", "stopped"})
    run_service(script, name, {.binds = {kPhotos + ":/data"}, .restart = {"unless-stopped"}});
  unmount_disk(script);
  reboot(script);
  expect_running_after(script, 5s, "");
  Lifecycle& lifecycle = script.containers().lifecycle();
  script.send(lifecycle.start(script.find("moved")));
  script.send(lifecycle.remove(script.find("removed"), /*force=*/true, /*volumes=*/false));
  script.send(lifecycle.stop(script.find("stopped"), 1, ""));
  script.expect(!script.find("moved")->memory.hold && !script.find("stopped")->memory.hold, "a hold remains");

  mount_disk(script);
  expect_running_after(script, 5s, "moved");
  unmount_disk(script);
  reboot(script);
  expect_running_after(script, 5s, "moved");
}

void started_by_an_earlier_release(Script& script) {
  const auto forget_disks = [](Container& c) { c.state.disks.clear(); };
  mount_disk(script);
  run_service(script, "adopted", {.binds = {kDisk + ":/data"}});
  run_service(script, "mounter", {.binds = {"/srv/remote:/remote"}});
  edit_record(script, "adopted", forget_disks);
  edit_record(script, "mounter", [&](Container& c) {
    forget_disks(c);
    c.mounts.at(0).propagation = "rshared";
  });
  script.machine.files.mounted["/srv/remote"] = {"0:60", "/srv/remote", "fuse.rclone", "remote:"};
  script.restart_daemon();
  expect_running_after(script, 5s, "adopted mounter");
  edit_record(script, "mounter", [](Container& c) { c.mounts.at(0).propagation = "rprivate"; });

  run_service(script, "unseen", {.binds = {kPhotos + ":/data"}});
  run_service(script, "cache", {.binds = {"/tmp/cache:/data"}});
  for (const char* name : {"unseen", "cache"}) edit_record(script, name, forget_disks);
  script.machine.files.entries.erase("/tmp/cache");
  script.machine.files.mounted.erase("/srv/remote");
  unmount_disk(script);
  reboot(script);
  expect_running_after(script, 10s, "cache mounter");
  mount_disk(script);
  expect_running_after(script, 5s, "adopted cache mounter unseen");
}

void dependencies_that_never_work(Script& script) {
  mount_disk(script);
  run_service(script, "db", {.has_health_check = true});
  run_service(script, "app", {.depends_on = "db:service_healthy:false", .has_health_check = true});
  run_service(script, "web", {.depends_on = "app:service_healthy:false"});
  run_service(script, "files", {.binds = {kPhotos + ":/data"}});
  run_service(script, "viewer", {.depends_on = "files:service_started:false"});
  run_service(script, "job", {.restart = {"no"}});
  run_service(script, "cron", {.depends_on = "db:service_started:false,job:service_started:false"});
  run_service(script, "ping", {.depends_on = "pong:service_started:false"});
  run_service(script, "pong", {.depends_on = "ping:service_started:false"});
  unmount_disk(script);
  reboot(script);
  expect_running_after(script, 100s, "cron db ping pong");
  expect_running_after(script, 100s, "app cron db ping pong viewer");
  expect_running_after(script, 60s, "app cron db ping pong viewer web");

  // Neither an exit nor a restart of the daemon is a boot.
  script.machine.exit_now(script.find("web")->record.state.pid, 1);
  expect_running_after(script, 5s, "app cron db ping pong viewer web");
  const int pid = script.find("app")->record.state.pid;
  script.kill_daemon();
  script.machine.exit_now(pid, 1);
  script.start_daemon();
  expect_running_after(script, 10s, "app cron db ping pong viewer web");
}

constexpr FixedCase kBootCases[] = {
    {"a late disk", late_disk},
    {"a disk that is lost while its container runs", disk_lost_while_running},
    {"commands during the wait for a disk", commands_during_the_wait},
    {"containers that an earlier release has started", started_by_an_earlier_release},
    {"dependencies that never work", dependencies_that_never_work},
};

}  // namespace

std::span<const FixedCase> boot_cases() { return kBootCases; }

}  // namespace panal::engine_sim
