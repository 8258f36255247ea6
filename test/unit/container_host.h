// A simulated host on virtual time, with the stores that the components of engine/containers build on. A test
// adds only the component that it is about.
#pragma once
#include "engine/containers/container_events.h"
#include "engine/containers/container_host.h"
#include "engine/containers/container_links.h"
#include "engine/volumes/volumes.h"
#include "io/shares.h"
#include "sim/engine/kernel_network.h"
#include "sim/engine/runtime.h"

namespace panal::test {

struct SimulatedHost {
  engine_sim::Machine machine{/*seed=*/1, /*verbose=*/false};
  Loop& loop = machine.loop;
  engine_sim::IoGate io{machine, loop};
  sim::SimEntropy entropy{sim::Random(1)};
  engine_sim::SimDatabase db{machine, io};
  engine_sim::SimLayers layers{machine, io};
  engine_sim::SimRuntime runtime{machine, loop, io};
  engine_sim::SimKernelNetwork kernel{machine, io};
  const NamedRuntimes runtimes;
  const std::string default_runtime = "crun";
  Shares shares{loop, machine.files};
  ContainerHost host{loop,
                     entropy,
                     runtime,
                     machine.files,
                     shares,
                     layers,
                     {.containers_dir = engine_sim::kContainersDir,
                      .init_layers_dir = "/data/init-layers",
                      .boot_id = "boot",
                      .execs_dir = "/run/execs",
                      .defaults = {.log = {"none", {}}},
                      .runtimes = &runtimes,
                      .default_runtime = &default_runtime,
                      .mapped_roots_dir = "/run/roots"}};

  Events events{loop};
  Images images{loop, layers, db, events, "boot"};
  Networks networks{loop,   entropy,
                    kernel, db,
                    events, {.namespaces = "/run/netns", .host_resolver = [] { return HostResolver{}; }}};
  Volumes volumes{loop, entropy, db, events, layers, machine.files, shares, engine_sim::kVolumesDir,
                  {},   nullptr};
  Records records{loop, db};
  Signal<const Container&> changed;
  ContainerEvents container_events{loop, events, changed};
  ContainerLinks links{records, networks};

  SimulatedHost() {
    engine_sim::install_image(machine);
    REQUIRE(images.load());
    REQUIRE(run(networks.setup(/*has_running_containers=*/false)));
  }
  ~SimulatedHost() { CHECK(machine.violation() == ""); }

  // Advances the time until the task has finished.
  template <class T>
  T run(Task<T> task) {
    std::optional<std::conditional_t<std::is_void_v<T>, bool, T>> result;
    const auto store_result = [&]() -> Task<void> {
      if constexpr (std::is_void_v<T>) {
        co_await std::move(task);
        result = true;
      } else {
        result.emplace(co_await std::move(task));
      }
    };
    Scope scope;
    scope.spawn(store_result());
    const MonoTime deadline = loop.now() + 1h;
    while (!result && machine.timeline.step(deadline)) continue;
    REQUIRE(result.has_value());
    if constexpr (!std::is_void_v<T>) return std::move(*result);
  }
  void advance(Duration duration) {
    const MonoTime end = loop.now() + duration;
    while (machine.timeline.step(end)) continue;
  }

  // Returns a container on the default bridge that has no record yet.
  Container container(const std::string& name) {
    Container c;
    c.id = entropy.hex_id();
    c.name = name;
    c.hostname = name;
    c.path = "app";
    c.host.log_config.type = "none";
    c.host.network_mode = "bridge";
    c.networks["bridge"] = {};
    return c;
  }
  // Stores the record and creates the directory.
  LivePtr add(const Container& c) {
    const auto live = std::make_shared<LiveContainer>(c);
    records.reserve_name(c);
    REQUIRE(records.add(live));
    REQUIRE(host.ensure_container_dir(c));
    return live;
  }
  // Also gives the container a process, but no mounts or interfaces.
  LivePtr add_running(Container c) {
    c.state.phase = Phase::kRunning;
    c.state.pid = machine.spawn({.container = c.id, .started = true});
    c.state.pid_start = runtime.process_start_time(c.state.pid);
    c.state.boot_id = host.settings.boot_id;
    return add(c);
  }
  // Creates the volume unless it exists. Without a name, it is an anonymous volume of `c`.
  std::string add_volume(Container& c, const std::string& name,
                         std::map<std::string, std::string> options = {}) {
    bool created = false;
    const Volume* volume = run(volumes.ensure(name, "", {}, std::move(options), created, c.id)).value();
    c.mounts.push_back({.type = "volume",
                        .name = volume->name,
                        .source = volume->mountpoint,
                        .destination = "/" + volume->name});
    return volume->name;
  }
};

}  // namespace panal::test
