// Tests the components that set up, serve and restart the runs of a container, each on the simulated host.
#include <doctest/doctest.h>

#include "engine/containers/bundles.h"
#include "engine/containers/execs.h"
#include "engine/containers/restart_scheduler.h"
#include "unit/container_host.h"

namespace panal {

namespace {

struct MountsFixture : test::SimulatedHost {
  ContainerMounts mounts{host, {events, images, volumes, records}};
};

struct NetworkingFixture : test::SimulatedHost {
  EtcFiles etc_files{host, {records, networks, networks.resolver(), links}};
  ContainerNetworking networking{host, {networks, records, container_events, etc_files}};

  Container container_with_port(const std::string& name) {
    Container c = container(name);
    c.host.port_bindings["80/tcp"].emplace().emplace_back().host_port = "8080";
    return c;
  }
};

struct BundlesFixture : NetworkingFixture {
  ConmonPool pool{host};
  ContainerLogs logs{loop, host.settings};
  ContainerMounts mounts{host, {events, images, volumes, records}};
  DataDisks disks{host, records, volumes};
  Bundles bundles{host, {records, pool, logs, links, etc_files, mounts, networking, disks}};

  bool is_host_clean() const {
    return machine.processes.empty() && machine.mounts.empty() && machine.namespaces.empty() &&
           machine.interfaces.empty() && machine.port_rules.empty();
  }
};

struct ExecsFixture : test::SimulatedHost {
  ConmonPool pool{host};
  Execs execs{host, {records, container_events, links, pool}};
};

struct RestartsFixture : test::SimulatedHost {
  std::vector<std::string> restarted;
  DataDisks disks{host, records, volumes};
  RestartScheduler scheduler{host,
                             {records, disks, std::bind_front(&RestartsFixture::restart, this), nullptr}};

  Task<void> restart(LivePtr live) {
    restarted.push_back(live->record.name);
    co_return;
  }
};

}  // namespace

TEST_CASE("container mounts: a volume stays mounted until its last user is torn down") {
  MountsFixture f;
  Container first = f.container("first");
  Container second = f.container("second");
  f.add_volume(first, "disk", {{"type", "ext4"}, {"device", "/dev/sdb"}});
  f.add_volume(second, "disk");
  REQUIRE(f.run(f.mounts.set_up(f.add(first))));
  REQUIRE(f.run(f.mounts.set_up(f.add(second))));

  CHECK(f.run(f.mounts.tear_down(first)));
  CHECK(f.machine.mounts.contains(first.mounts[0].source));
  CHECK(f.run(f.mounts.tear_down(second)));
  CHECK(f.machine.mounts.empty());
}

TEST_CASE("container mounts: the last lease of a stopped container unmounts it") {
  MountsFixture f;
  const LivePtr live = f.add(f.container("web"));
  auto first = f.run(f.mounts.acquire_lease(live)).value();
  auto second = f.run(f.mounts.acquire_lease(live)).value();

  first.reset();
  f.advance(1s);
  CHECK(f.machine.mounts.contains(f.host.paths.rootfs(live->record)));
  second.reset();
  f.advance(1s);
  CHECK(f.machine.mounts.empty());
}

TEST_CASE("container mounts: a removal aborts a file operation after ten seconds") {
  MountsFixture f;
  const LivePtr live = f.add(f.container("web"));
  auto lease = f.run(f.mounts.acquire_lease(live)).value();
  lease->stop = [&] { f.loop.post([&] { lease.reset(); }); };

  const MonoTime start = f.loop.now();
  f.run(f.mounts.revoke_leases(live));
  CHECK((f.loop.now() - start) / 1ms == 10'000);
  CHECK(live->leases.empty());
  f.advance(1s);
}

TEST_CASE("container networking: a host port is stored, and is free again after the teardown") {
  NetworkingFixture f;
  Container first = f.container_with_port("first");
  Container second = f.container_with_port("second");
  const LivePtr first_live = f.add(first);
  const LivePtr second_live = f.add(second);
  REQUIRE(f.run(f.networking.set_up(first_live, first)));
  CHECK(first_live->record.ports.at(0).host_port == 8080);
  CHECK(
      f.run(f.networking.set_up(second_live, second)).error().message.ends_with("port is already allocated"));

  f.run(f.networking.tear_down(first));
  f.run(f.networking.tear_down(second));
  REQUIRE(f.run(f.networking.set_up(second_live, second)));
  CHECK(f.machine.port_rules.at(8080) == second.networks.at("bridge").ip_address);
}

TEST_CASE("container networking: a port that cannot be stored is not published") {
  NetworkingFixture f;
  Container draft = f.container_with_port("web");
  const LivePtr live = f.add(draft);
  f.machine.faults.disk_full = true;
  CHECK(!f.run(f.networking.set_up(live, draft)));
  CHECK(f.machine.port_rules.empty());
}

TEST_CASE("etc files: an update keeps the container's own edits") {
  NetworkingFixture f;
  Container c = f.container("web");
  c.networks["bridge"].ip_address = "172.17.0.2";
  f.add(c);
  REQUIRE(f.etc_files.write(c));
  test::MemoryFiles& files = f.machine.files;
  const std::string dir = f.host.paths.dir(c);
  REQUIRE(files.write_file(dir + "/hosts", files.read_file(dir + "/hosts").value() + "10.0.0.1\town\n"));
  REQUIRE(files.write_file(dir + "/resolv.conf", "nameserver 10.0.0.53\n"));

  c.state.phase = Phase::kRunning;
  c.networks["backend"].ip_address = "172.18.0.2";
  REQUIRE(f.etc_files.write(c));
  const std::string hosts = files.read_file(dir + "/hosts").value();
  CHECK(hosts.contains("172.18.0.2\tweb\n"));
  CHECK(hosts.contains("10.0.0.1\town\n"));
  CHECK(!f.etc_files.lists_embedded_resolver(c));
}

TEST_CASE("bundles: a rollback leaves nothing on the host, wherever the setup has ended") {
  for (const std::string program : {"app", "missing"}) {
    BundlesFixture f;
    Container draft = f.container_with_port("web");
    draft.path = program;
    draft.host.ipc_mode = "shareable";
    const LivePtr live = f.add(draft);
    CHECK(f.run(f.bundles.set_up(live, draft)).has_value() == (program == "app"));
    CHECK(draft.state.pid == f.machine.pid_of(draft.id));
    CHECK(!f.is_host_clean());
    CHECK(f.run(f.bundles.roll_back(live, draft)) == lifecycle::Leftovers::kFilesOnly);
    CHECK(f.is_host_clean());
  }
}

TEST_CASE("bundles: a recovery tells a running container from one that has exited or was lost") {
  BundlesFixture f;
  const LivePtr live = f.add_running(f.container("web"));
  CHECK(std::holds_alternative<lifecycle::FoundRunning>(f.run(f.bundles.recover(live))));

  // After a reboot, the process with the recorded PID is another one.
  f.host.settings.boot_id = "next boot";
  CHECK(std::get<lifecycle::Exited>(f.run(f.bundles.recover(live))).lost_in_reboot);

  f.machine.exit_now(live->record.state.pid, 3);
  const auto exited = std::get<lifecycle::Exited>(f.run(f.bundles.recover(live)));
  CHECK(exited.exit_code == 3);
  CHECK(!exited.lost_in_reboot);
}

TEST_CASE("bundles: a recovery tears down a start that was not recorded") {
  BundlesFixture f;
  Container draft = f.container_with_port("web");
  const LivePtr live = f.add(draft);
  REQUIRE(f.run(f.bundles.set_up(live, draft)));
  CHECK(std::holds_alternative<lifecycle::FoundStopped>(f.run(f.bundles.recover(live))));
  CHECK(f.is_host_clean());
  CHECK(!f.runtime.recorded_exit(draft.id));
}

TEST_CASE("execs: an exec needs a running container, runs once, and is forgotten with the container") {
  ExecsFixture f;
  CHECK(f.run(f.execs.create(f.add(f.container("stopped")), {.cmd = {"ls"}}, {})).error().code ==
        Code::kConflict);

  const LivePtr live = f.add_running(f.container("web"));
  const ExecPtr exec = f.run(f.execs.create(live, {.cmd = {"ls"}}, {})).value();
  REQUIRE(f.run(f.execs.start(exec, /*detach=*/true)));
  CHECK(f.run(f.execs.start(exec, /*detach=*/true)).error().message.ends_with("is already running"));
  f.advance(1s);
  CHECK(f.execs.find(exec->id).value()->exit_code.has_value());
  CHECK(f.run(f.execs.start(exec, /*detach=*/true)).error().message.ends_with("has already run"));
  f.execs.forget_all(*live);
  CHECK(!f.execs.find(exec->id));
}

TEST_CASE("execs: an internal command leaves no exec behind, even after its timeout") {
  ExecsFixture f;
  const LivePtr live = f.add_running(f.container("web"));
  CHECK(f.run(f.execs.run_internal_command(live, {.cmd = {"check"}}, 1s)));
  CHECK(f.run(f.execs.run_internal_command(live, {.cmd = {"check"}}, 1us)).error().code == Code::kTimeout);
  CHECK(live->execs.empty());
}

TEST_CASE("restart scheduler: a restart waits for its delay and for the end of a suspension") {
  RestartsFixture f;
  const LivePtr cancelled = f.add(f.container("cancelled"));
  f.scheduler.schedule(cancelled, 1s);
  f.scheduler.schedule(f.add(f.container("early")), 1s);
  f.scheduler.schedule(f.add(f.container("late")), 1min);
  f.scheduler.cancel(cancelled);

  const auto suspend = [&]() -> Task<void> {
    const auto guard = co_await f.scheduler.suspend();
    co_await f.loop.sleep(5s);
    CHECK(f.restarted.empty());
  };
  f.run(suspend());
  f.advance(1s);
  CHECK(f.restarted == std::vector<std::string>{"early"});
}

TEST_CASE("restart scheduler: the start of a dependency ends the delay") {
  RestartsFixture f;
  Container client = f.container("client");
  client.host.network_mode = "container:vpn";
  f.scheduler.schedule(f.add(client), 1min);
  f.scheduler.schedule(f.add(f.container("unrelated")), 1min);
  f.scheduler.on_started(f.add_running(f.container("vpn"))->record);
  CHECK(f.restarted == std::vector<std::string>{"client"});
}

}  // namespace panal
