#include "sim/engine/fixed_cases.h"

#include <fmt/format.h>

#include "sim/engine/boot_cases.h"
#include "sim/engine/checker.h"

namespace panal::engine_sim {

namespace {

constexpr uint16_t kHostPort = 8080;

// The latency of `docker run --rm` depends on this: one write each for the creation, the start and the exit,
// then the deletion, and no sync.
void run_with_auto_remove(Script& script) {
  const uint64_t writes_before = script.machine.row_writes();
  const int syncs_before = script.daemon().db.syncs;
  HostConfig host;
  host.auto_remove = true;
  script.run("box", std::move(host));
  const LivePtr box = script.find("box");
  if (!box) return;
  script.machine.exit_after(10ms, box->record.state.pid, 0);
  script.run_for(10s);
  const uint64_t writes = script.machine.row_writes() - writes_before;
  const int syncs = script.daemon().db.syncs - syncs_before;
  script.expect(writes == 4 && syncs == 0, fmt::format("it takes {} writes and {} syncs", writes, syncs));
}

// The published port moves to the remaining network, although that cannot be recorded. After a crash, the
// next daemon restores what the record says.
void disconnect_on_full_disk(Script& script) {
  HostConfig host;
  host.port_bindings["80/tcp"] = std::vector<PortBinding>{{"", std::to_string(kHostPort)}};
  script.run("box", std::move(host));
  LivePtr box = script.find("box");
  if (!box) return;
  script.send(script.containers().networking().connect(box, kUserNetwork, {}));
  if (!script.machine.violation().empty()) return;
  auto& rules = script.machine.port_rules;
  const std::string old_target = rules[kHostPort];
  const bool uses_bridge = box->record.networks.at("bridge").ip_address == old_target;
  const std::string new_target = box->record.networks.at(uses_bridge ? kUserNetwork : "bridge").ip_address;

  script.machine.faults.disk_full = true;
  script.send(script.containers().networking().disconnect(std::move(box),
                                                          uses_bridge ? "bridge" : kUserNetwork, false));
  script.expect(rules[kHostPort] == new_target, "the port does not lead to the remaining network");

  script.restart_daemon();
  script.run_until_idle();
  script.expect(rules[kHostPort] == old_target, "the port does not lead to the recorded network");
}

// The generated MAC address is derived from the IP address. A container whose interface was restored must not
// keep it when it gets another IP address.
void restart_after_restored_interface(Script& script) {
  script.run("first");
  script.machine.interfaces.clear();
  script.restart_daemon();
  script.run_until_idle();
  const LivePtr first = script.find("first");
  if (!first) return;
  script.send(script.containers().lifecycle().stop(first, 1, ""));
  script.run("second");
  script.send(script.containers().lifecycle().start(first));
}

// The exit must not unmount the volume that the other container uses.
void exit_during_daemon_startup(Script& script) {
  HostConfig host;
  host.binds = {kDeviceVolume + ":/device"};
  script.run("stays", host);
  script.run("exits", host);
  const int pid = script.find("exits") ? script.find("exits")->record.state.pid : 0;
  script.kill_daemon();
  script.machine.faults.slow_bridges = true;
  script.start_daemon();
  script.machine.exit_after(0s, pid, 1);
  script.run_for(10s);
  script.run_until_idle();
}

// A container whose removal was not durable comes back after a power loss, and still needs its volume.
void power_loss_during_removal(Script& script) {
  HostConfig host;
  host.binds = {"/anonymous"};
  for (uint64_t call = 1; script.machine.violation().empty(); ++call) {
    const std::string name = fmt::format("box{}", call);
    script.run(name, host);
    if (!script.find(name)) return;
    const std::string volume = script.find(name)->record.mounts.at(0).name;
    auto removal =
        script.containers().lifecycle().remove(script.find(name), /*force=*/true, /*volumes=*/true);
    if (!script.send_with_power_loss(std::move(removal), call)) return;
    script.expect(!script.find(name) || script.daemon().volumes.find(volume).has_value(),
                  "the container is back without its volume");
  }
}

// `docker rm` without --volumes keeps an anonymous volume, so the next daemon must not take it for an orphan.
void removal_on_full_disk(Script& script) {
  HostConfig host;
  host.binds = {"/anonymous"};
  script.run("box", std::move(host));
  if (!script.find("box")) return;
  const std::string volume = script.find("box")->record.mounts.at(0).name;

  script.machine.faults.disk_full = true;
  script.send(script.containers().lifecycle().remove(script.find("box"), /*force=*/true, /*volumes=*/false));
  script.machine.faults.disk_full = false;
  script.restart_daemon();
  script.run_until_idle();
  script.expect(script.daemon().volumes.find(volume).has_value(), "the volume was deleted");
}

// After a crash, a stopped container's record can list a port that a running container has taken since.
void reassigned_port(Script& script) {
  HostConfig host;
  host.port_bindings["80/tcp"] = std::vector<PortBinding>{{"", std::to_string(kHostPort)}};
  script.run("stopped", host);
  if (!script.find("stopped")) return;
  const auto ports = script.find("stopped")->record.ports;
  script.send(script.containers().lifecycle().stop(script.find("stopped"), 1, ""));
  script.run("owner", host);
  // No request produces this record without a crash, so the case writes it directly.
  auto& records = const_cast<Records&>(script.containers().records());
  records.update_best_effort(script.find("stopped"), [&](Container& record) { record.ports = ports; });
  const auto rules = script.machine.port_rules;

  script.restart_daemon();
  script.run_until_idle();
  script.send_allowing_failure(script.containers().lifecycle().start(script.find("stopped")));
  script.expect(script.machine.port_rules == rules, "the port does not lead to its owner");
}

// An init process loses a signal that arrives before it has installed its handler.
void signal_right_after_start(Script& script) {
  script.run("box");
  const LivePtr box = script.find("box");
  if (!box) return;
  Lifecycle& lifecycle = script.containers().lifecycle();
  const auto restart_and_signal = [&]() -> Task<Result<>> {
    CO_TRYV(co_await lifecycle.restart(box, 1, ""));
    CO_TRYV(co_await lifecycle.kill(box, "HUP"));
    script.expect(script.daemon().loop.wall_now() - box->record.state.started_at >= 100ms,
                  "the process has no time to install a handler");
    co_return Result<>{};
  };
  script.send(restart_and_signal());
}

// Docker restarts containers before it serves requests, so clients expect to find them running.
void exec_right_after_reboot(Script& script) {
  HostConfig host;
  host.restart_policy.name = "always";
  script.run("box", std::move(host));
  script.power_fails_with_next_crash = true;
  script.restart_daemon();
  while (!script.daemon().ready && script.machine.violation().empty()) script.run_for(1ms);
  const LivePtr box = script.find("box");
  if (!box) return script.machine.violate("the container is lost");
  const auto create_exec = [&]() -> Task<Result<>> {
    CO_TRYV(co_await script.containers().execs().create(box, {.cmd = {"app"}}, {}));
    co_return Result<>{};
  };
  script.send(create_exec());
}

// A request stops waiting for a start that does not end.
void exec_during_blocked_start(Script& script) {
  script.run("box");
  const LivePtr box = script.find("box");
  if (!box) return;
  script.send(script.containers().lifecycle().stop(box, 1, ""));
  box->memory.activity = lifecycle::Activity::kStarting;  // no simulated call blocks
  const MonoTime sent = script.daemon().loop.now();
  const auto create_exec = [&]() -> Task<Result<>> {
    const auto exec = co_await script.containers().execs().create(box, {.cmd = {"app"}}, {});
    script.expect(!exec && script.daemon().loop.now() - sent >= 10s, "the request does not wait");
    co_return Result<>{};
  };
  script.send(create_exec());
  box->memory.activity = lifecycle::Activity::kNone;
}

// Returns the owner of the namespace.
LivePtr run_in_shared_namespace(Script& script, const std::string& owner) {
  script.run(owner);
  HostConfig host;
  host.network_mode = "container:" + owner;
  script.run(owner + "-app", std::move(host));
  return script.find(owner);
}

// The next container gets the address, wherever the daemon crashes during the stop.
void stop_of_namespace_owner(Script& script) {
  for (uint64_t call = 1; call <= 12; ++call) {
    LivePtr owner = run_in_shared_namespace(script, fmt::format("vpn{}", call));
    if (!owner) return;
    script.daemon().io.crash_at = script.daemon().io.calls + call;
    script.send_allowing_failure(script.containers().lifecycle().stop(std::move(owner), 1, ""));
    script.daemon().io.crash_at = 0;
    script.run(fmt::format("next{}", call));
  }
}

void exit_of_namespace_owner_without_daemon(Script& script) {
  if (!run_in_shared_namespace(script, "vpn")) return;
  const int pid = script.find("vpn")->record.state.pid;
  script.kill_daemon();
  script.machine.exit_now(pid, 0);
  script.start_daemon();
  script.run_until_idle();
  script.run("next");
}

constexpr FixedCase kFixedCases[] = {
    {"docker run --rm", run_with_auto_remove},
    {"disconnect on a full disk", disconnect_on_full_disk},
    {"restart after a restored interface", restart_after_restored_interface},
    {"exit during the daemon's startup", exit_during_daemon_startup},
    {"power loss during a removal", power_loss_during_removal},
    {"removal on a full disk", removal_on_full_disk},
    {"reassigned port", reassigned_port},
    {"signal right after a start", signal_right_after_start},
    {"exec right after a reboot", exec_right_after_reboot},
    {"exec during a blocked start", exec_during_blocked_start},
    {"stop of a namespace's owner", stop_of_namespace_owner},
    {"exit of a namespace's owner without a daemon", exit_of_namespace_owner_without_daemon},
};

}  // namespace

std::string run_fixed_cases(uint64_t seed, bool verbose) {
  std::vector<FixedCase> cases(std::begin(kFixedCases), std::end(kFixedCases));
  std::ranges::copy(boot_cases(), std::back_inserter(cases));
  for (const auto& [name, run] : cases) {
    Script script(seed, verbose);
    run(script);
    check_resources(script.machine, script.daemon());
    if (!script.machine.violation().empty()) return script.report(fmt::format("{}: ", name));
  }
  return "";
}

}  // namespace panal::engine_sim
