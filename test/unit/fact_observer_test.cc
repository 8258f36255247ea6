// Tests the observer of a node's facts with the real engine, on the simulated host.
#include "agent/facts/fact_observer.h"

#include <doctest/doctest.h>

#include "agent/task_container.h"
#include "swarm/assignments.h"
#include "unit/container_host.h"

namespace panal {

namespace {

struct FactObserverFixture : test::SimulatedHost {
  engine_sim::SimRootfsFiles rootfs_files{machine, loop};
  Containers containers{
      {loop, entropy, runtime, machine.files, layers, rootfs_files, db, events, images, networks, volumes},
      host.settings};
  RoutedPorts routes;
  TcpListeners listeners;
  int looks = 0;
  FactObserver observer{{loop, containers, routes, std::bind_front(&FactObserverFixture::look, this)}};

  FactObserverFixture() {
    REQUIRE(containers.load().has_value());
    REQUIRE(run(containers.adopt()).has_value());
    observer.start();
    advance(1s);
  }
  ~FactObserverFixture() {
    observer.stop();
    containers.shutdown();
    advance(1h);
  }

  Result<TcpListeners> look(int) {
    ++looks;
    return listeners;
  }
  LivePtr launch(const std::string& name, HostConfig host_config, Labels labels = {},
                 ContainerOrigin origin = ContainerOrigin::kUser) {
    ContainerConfig config;
    config.image = engine_sim::kImageId;
    config.cmd = std::vector<std::string>{"app"};
    config.labels = std::move(labels);
    const auto created = run(containers.create(name, std::move(config), std::move(host_config), {}, origin));
    LivePtr live = containers.records().get(created.value().id);
    REQUIRE(run(containers.lifecycle().start(live)).has_value());
    advance(1s);
    return live;
  }
  void stop(const LivePtr& live) {
    REQUIRE(run(containers.lifecycle().stop(live, std::nullopt, "")).has_value());
    advance(1s);
  }
  const NodeFacts& facts() const { return *observer.current(); }
};

}  // namespace

TEST_CASE(
    "fact observer: a container's ports are unknown while it is paused, or once a sidecar may forward") {
  FactObserverFixture f;
  f.listeners.reachable = {3000};
  HostConfig published;
  published.port_bindings["80/tcp"].emplace().emplace_back().host_port = "8080";
  const LivePtr web = f.launch("web", published);
  const auto web_facts = [&f] { return f.facts().containers.at(0); };
  CHECK(web_facts().published_ports == std::vector<uint16_t>{80});
  CHECK(web_facts().listeners.value().reachable == std::vector<uint16_t>{3000});

  REQUIRE(f.run(f.containers.lifecycle().pause(web)).has_value());
  f.advance(1s);
  CHECK_FALSE(web_facts().listeners.has_value());
  REQUIRE(f.run(f.containers.lifecycle().unpause(web)).has_value());
  f.advance(1h);
  f.listeners.reachable = {80, 3000};
  f.run(f.observer.refresh());
  CHECK(web_facts().listeners.value() ==
        PortFacts{.reachable = {80, 3000}, .uptime = Uptime::kLong, .has_no_health_check = true});

  HostConfig sidecar;
  sidecar.network_mode = "container:web";
  sidecar.cap_add = {"NET_ADMIN"};
  f.stop(f.launch("wireguard", sidecar));
  CHECK_FALSE(web_facts().listeners.has_value());
}

TEST_CASE("fact observer: a route to the host is reported without a routed port") {
  FactObserverFixture f;
  const LivePtr hub = f.launch("hub", {});
  CHECK_FALSE(f.facts().containers.at(0).has_external_route);
  const std::vector<HttpRoute> routes = {{.source_id = "hub", .network_id = kHostRouteNetwork}};
  f.routes.update(routes, {{hub->record.id, "hub"}});
  f.advance(1s);
  CHECK(f.facts().containers.at(0).has_external_route);
  CHECK(f.facts().containers.at(0).routed_ports.empty());
}

TEST_CASE("fact observer: a task is observed only while a port in the mesh or a route leads to it") {
  FactObserverFixture f;
  f.launch("web.1", {}, {{kTaskLabel, "task"}, {kServiceLabel, "service"}}, ContainerOrigin::kSwarm);
  f.advance(1h);
  CHECK(f.looks == 0);
  CHECK(f.observer.version() == 1);

  Assignments assignments;
  assignments.tasks.emplace_back().meta.id = "task";
  assignments.tasks[0].service_id = "service";
  assignments.mesh_services.emplace_back().meta.id = "service";
  assignments.mesh_services[0].ports.emplace_back().target = 80;
  f.observer.assign(assignments);
  f.advance(1s);
  CHECK(f.facts().tasks.at("task").uptime == Uptime::kLong);
  f.observer.assign({});
  f.advance(1s);
  CHECK(f.facts().tasks.empty());

  std::vector<HttpRoute> routes(1);
  routes[0].source_id = "service";
  routes[0].network_id = "network";
  routes[0].port = 80;
  f.routes.update(routes, {});
  f.advance(1s);
  CHECK(f.facts().tasks.contains("task"));

  routes[0].port = 0;  // The image exposes no port either.
  f.routes.update(routes, {});
  f.advance(1s);
  CHECK(f.facts().tasks.contains("task"));
}

TEST_CASE("fact observer: a named volume is listed while it has a file") {
  FactObserverFixture f;
  HostConfig mounts;
  mounts.binds = {"data:/data", "empty:/empty"};
  const LivePtr database = f.launch("database", mounts);
  CHECK(f.facts().volumes.empty());

  REQUIRE(f.machine.files.write_file(f.volumes.all().at("data").mountpoint + "/rows", "").has_value());
  f.advance(1min);
  CHECK(f.facts().volumes == std::vector<std::string>{"data"});
  f.stop(database);
  CHECK(f.facts().containers.empty());
  CHECK(f.facts().volumes == std::vector<std::string>{"data"});

  f.volumes.lock("empty");
  REQUIRE(f.machine.files.write_file(f.volumes.all().at("empty").mountpoint + "/restored", "").has_value());
  f.volumes.unlock("empty");
  REQUIRE(f.run(f.volumes.remove("data", /*force=*/false)).has_value());
  f.advance(1s);
  CHECK(f.facts().volumes == std::vector<std::string>{"empty"});
}

TEST_CASE("fact observer: a container has lost the network of one that has stopped or restarted") {
  FactObserverFixture f;
  const auto joining = [](const std::string& name) {
    HostConfig host;
    host.network_mode = "container:" + name;
    return host;
  };
  const auto losses = [&f] {
    std::string text;
    for (const ContainerFacts& container : f.facts().containers)
      if (container.network_loss != NetworkLoss::kNone)
        text += container.name + ": " + container.network_container + " " +
                std::string(name_of(container.network_loss)) + ";";
    return text;
  };
  const auto start = [&f](const LivePtr& live) {
    REQUIRE(f.run(f.containers.lifecycle().start(live)).has_value());
    f.advance(1s);
  };
  const LivePtr vpn = f.launch("vpn", {});
  const LivePtr app = f.launch("app", joining("vpn"));
  const LivePtr exporter = f.launch("exporter", joining("app"));
  CHECK(losses().empty());
  f.stop(vpn);
  CHECK(losses() == "app: vpn stopped;exporter: vpn stopped;");
  start(vpn);
  f.stop(exporter);
  start(exporter);
  CHECK(losses() == "app: vpn restarted;exporter: vpn restarted;");
  f.stop(app);
  start(app);
  CHECK(losses() == "exporter: vpn restarted;");
}

TEST_CASE("fact observer: a task counts as paused only if a person has paused it") {
  FactObserverFixture f;
  const LivePtr task = f.launch("web.1", {}, {{kTaskLabel, "t1"}}, ContainerOrigin::kSwarm);
  for (const auto cause : {lifecycle::PauseCause::kCommit, lifecycle::PauseCause::kPauseCommand}) {
    REQUIRE(f.run(f.containers.lifecycle().pause(task, cause)).has_value());
    f.advance(1s);
    CHECK(f.facts().paused_tasks.size() == (cause == lifecycle::PauseCause::kCommit ? 0U : 1U));
    REQUIRE(f.run(f.containers.lifecycle().unpause(task)).has_value());
    f.advance(1s);
    CHECK(f.facts().paused_tasks.empty());
  }
}

}  // namespace panal
