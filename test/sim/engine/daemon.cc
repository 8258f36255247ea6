#include "sim/engine/daemon.h"

#include "model/network_json.h"
#include "model/volume_json.h"

namespace panal::engine_sim {

Daemon::Daemon(Machine& machine, uint64_t crash_at)
    : machine_(machine),
      loop(machine.timeline, 1, &machine.clock_offset),
      io(machine, loop),
      entropy(machine.random.fork(1)),
      db(machine, io),
      layers(machine, io),
      rootfs_files(machine, loop),
      kernel(machine, io),
      runtime(machine, loop, io),
      events(loop),
      images(loop, layers, db, events, settings().boot_id),
      networks(loop, entropy, kernel, db, events,
               {.namespaces = "/run/netns", .host_resolver = [] { return HostResolver{}; }}),
      shares(loop, machine.files),
      volumes(loop, entropy, db, events, layers, machine.files, shares, kVolumesDir, {}, nullptr),
      containers({loop, entropy, runtime, machine.files, layers, rootfs_files, db, events, images, networks,
                  volumes},
                 settings()) {
  machine.note("the daemon starts");
  io.crash_at = crash_at;
  machine.files.before_change = [this](const char* call, const std::string& path,
                                       test::MemoryFiles::Change change) {
    const bool allocates = change == test::MemoryFiles::Change::kAllocates;
    return io.call(call, path, allocates ? IoGate::Kind::kAllocateDisk : IoGate::Kind::kRelease);
  };
  requests.spawn(start());
}

Daemon::~Daemon() {
  io.dead = true;
  machine_.on_exit_file = nullptr;
  containers.shutdown();
  const auto is_idle = [this] { return requests.size() == 0 && containers.is_idle(); };
  if (!loop.drain_isolated(is_idle, 1h)) {
    machine_.violate("a coroutine never ends");
    machine_.print_trace();
  }
  machine_.files.before_change = nullptr;
}

ContainerSettings Daemon::settings() const {
  ContainerSettings settings;
  settings.containers_dir = kContainersDir;
  settings.init_layers_dir = "/data/init-layers";
  settings.boot_id = "boot-" + std::to_string(machine_.boot);
  settings.execs_dir = "/run/execs";
  settings.mapped_roots_dir = "/run/roots";
  settings.defaults.log = {"none", {}};  // the log files are not behind an I/O interface
  settings.runtimes = &runtimes_;
  settings.default_runtime = &default_runtime_;
  return settings;
}

// The order is that of the real daemon.
Task<Result<>> Daemon::start_services() {
  CO_TRYV(images.load());
  CO_TRYV(networks.load());
  CO_TRYV(volumes.load());
  CO_TRYV(containers.load());
  const auto has_process = [](const auto& entry) { return entry.second->record.state.pid > 0; };
  CO_TRYV(co_await networks.setup(std::ranges::any_of(containers.all(), has_process)));
  co_await images.recover();
  CO_TRYV(co_await containers.adopt());

  if (!networks.find(kUserNetwork)) {
    Network network;
    network.name = kUserNetwork;
    CO_TRYV(co_await networks.create(network));
  }
  const std::map<std::string, std::string> options = {{"type", "ext4"}, {"device", "/dev/sdb"}};
  bool created = false;
  CO_TRYV(co_await volumes.ensure(kDeviceVolume, "", {}, options, created));
  co_return co_await volumes.sync();
}

Task<void> Daemon::start() {
  const auto started = co_await start_services();
  ready = started.has_value();
  if (ready || io.dead) co_return;
  if (!machine_.faults.disk_full) machine_.violate("the daemon cannot start: " + started.error().message);
  io.dead = true;
}

}  // namespace panal::engine_sim
