#include "sim/world.h"

#include <algorithm>

#include "base/log.h"
#include "sim/alerts/alert_daemon.h"
#include "sys/disk/file_vault.h"
#include "sys/disk/raft_files.h"
#include "sys/raft/libraft_core.h"

namespace panal::sim {

static constexpr int kWorldLoop = 1000;
static constexpr size_t kTraceLines = 600;
static constexpr Duration kStopTime = 300ms;  // from a graceful shutdown to the exit of the process
static constexpr const char* kDir = "/swarm";

static SwarmDeps make_deps(SimWorld& world, SimNode& node, Process& p) {
  SwarmDeps deps{.loop = p.loop,
                 .entropy = p.entropy,
                 .transport = p.transport,
                 .crypto = p.crypto,
                 .http = p.http,
                 .executor = p.addon ? p.addon->executor() : p.executor,
                 .images = nullptr,
                 .files = node.files,
                 .network = p.host_network};
  deps.vault = open_vault(node.files, kDir);
  p.vault = deps.vault.get();
  deps.manager.open_disk = [&](const std::string& dir, Vault& vault) {
    world.snapshot_starts += node.files->exists(dir + "/snapshot");
    world.manager_clocks_accurate &= node.wall_offset == Duration(0);
    const auto log = std::make_shared<RecordedLog>(open_raft_files(p.loop, node.files, dir, &vault));
    p.log = log;
    return log;
  };
  deps.manager.make_core = [&world, &p](raft::Settings settings) {
    if (const auto& timeouts = world.raft_timeouts()) {
      settings.election_ms = timeouts->election_ms;
      settings.heartbeat_ms = timeouts->heartbeat_ms;
    }
    std::unique_ptr<raft::Core> core = raft::make_libraft_core(settings);
    p.core = core.get();
    return core;
  };
  if (p.addon) deps.volumes = p.addon->volumes();
  deps.dir = kDir;
  deps.tunnel = &p.tunnel;
  deps.manager.retention = world.shape.retention;
  deps.manager.heartbeat_scale_nodes = world.shape.heartbeat_scale_nodes;
  return deps;
}

static Task<Result<ResolvedImage>> resolve_tag(SimWorld& world, SimNode& node, std::string image,
                                               std::shared_ptr<CancelToken> cancel) {
  CO_TRY(std::string digest, co_await world.registry.look_up(&node, std::move(image), std::move(cancel)));
  co_return ResolvedImage{std::move(digest)};
}

Process::Process(SimWorld& world, SimNode& node)
    : loop(world.timeline, node.index, &node.wall_offset),
      entropy(world.random.fork(1)),
      crypto(entropy),
      transport(world.network, loop, node.index),
      host_network(world.lan, loop, node.index),
      tunnel(world.network, loop, entropy, node.index),
      executor(*node.machine, loop),
      http(loop, crypto, world.external_ca),
      addon(world.make_addon ? world.make_addon(node, *this) : nullptr),
      swarm(make_deps(world, node, *this)) {
  loop.work_duration = [files = node.files] { return files->draw_latency(); };
  swarm.hooks().resolve_digest = [&world, &node](std::string image, std::string,
                                                 std::shared_ptr<CancelToken> cancel) {
    return resolve_tag(world, node, std::move(image), std::move(cancel));
  };
  if (!world.shape.has_alerts) return;
  executor.report_facts();
  alerts = std::make_unique<AlertDaemon>(*this, world.receiver);
}

Process::~Process() = default;

SimWorld::SimWorld(uint64_t s, ClusterShape cluster_shape, bool verbose)
    : seed(s),
      shape(cluster_shape),
      loop(timeline, kWorldLoop, &world_offset),
      random(s * 0x9e3779b97f4a7c15ull + 1),
      network(timeline, loop, random.fork(3)),
      lan(network, loop, Random(s)),
      registry(*this, random.fork(6)),
      demand(*this),
      receiver(Random(~s)),
      verbose_(verbose),
      raft_timeouts_(shape.raft_timeouts) {
  timeline.now = kSimulationStart;
  SimEntropy entropy(random.fork(4));
  external_ca.ca = *SimCrypto(entropy).create_ca("");
  for (int i = 0; i < shape.managers + shape.workers + shape.spares; ++i) {
    auto n = std::make_unique<SimNode>();
    n->index = i;
    network.set_ip(i, "10.1.0." + std::to_string(i + 1));
    n->files = std::make_shared<SimFiles>(random.fork(2));
    n->machine = std::make_unique<Machine>(loop, random.fork(5), "node" + std::to_string(i + 1));
    n->machine->violate = [this](const std::string& what) { violate(what); };
    n->machine->cpu_share = [this](const std::string& service_id) { return demand.cpu_per_task(service_id); };
    nodes.push_back(std::move(n));
  }
  log::set_level(log::Level::kInfo);
  log::set_sink([this](log::Level, std::string_view text) { note(std::string(text)); });
  timeline.on_event = [this](int loop_id, uint64_t key) {
    mix(static_cast<uint64_t>(timeline.now.time_since_epoch().count()));
    mix(key);
    mix(static_cast<uint64_t>(loop_id));
    if (on_event && loop_id != kWorldLoop && is_up(loop_id)) on_event(node(loop_id));
    crash_frozen_nodes();
  };
}

SimWorld::~SimWorld() {
  on_event = nullptr;
  for (auto& n : nodes)
    if (n->process) destroy_process(*n, SimTransport::CrashKind::kMachine);
  log::set_sink([](log::Level, std::string_view) {});
}

void SimWorld::mix(uint64_t value) { hash_ = (hash_ ^ value) * 1099511628211ull; }

void SimWorld::note(const std::string& text) {
  for (const char c : text) mix(static_cast<uint8_t>(c));
  char head[48];
  const int loop_id = timeline.current;
  std::snprintf(head, sizeof head, "%10.6f %-5s ", seconds() - 1000,
                loop_id < 0 || loop_id == kWorldLoop ? "world" : ("n" + std::to_string(loop_id + 1)).c_str());
  trace_.push_back(head + text);
  if (trace_.size() > kTraceLines) trace_.pop_front();
  if (verbose_) std::fprintf(stderr, "%s\n", trace_.back().c_str());
}

std::string SimWorld::describe() const {
  static constexpr const char* kStates[] = {"unavailable", "follower", "candidate", "leader"};
  std::string out;
  for (const auto& n : nodes) {
    out += "n" + std::to_string(n->index + 1) + " " + n->node_id() + ": ";
    if (!n->process) {
      out += "down\n";
      continue;
    }
    if (const auto m = n->manager()) {
      const auto& r = m->replica();
      out += std::string(kStates[static_cast<size_t>(r.state())]) + (r.is_ready() ? ", ready" : "") +
             ", term " + std::to_string(r.term()) + ", leader " + m->leader_address() + ", log to " +
             std::to_string(r.last_index()) + ", committed " + std::to_string(r.commit_index()) +
             ", applied " + std::to_string(r.applied()) + ", voters";
      for (const auto& s : r.configuration())
        if (s.role == raft::Role::kVoter) out += " " + s.address;
      if (r.has_failed()) out += ", FAILED " + r.failure();
      out += "; ";
    }
    const SwarmNode& swarm = n->process->swarm;
    out += swarm.is_connected() ? "worker connected"
                                : "worker not connected: " + swarm.connection_errors().agent;
    out += "\n";
  }
  return out;
}

void SimWorld::violate(const std::string& what) {
  if (!violation_.empty()) return;
  violation_ = what;
  note("VIOLATION: " + what);
}

// ---- Processes

void SimWorld::start_process(SimNode& n) {
  CHECK(!n.process);
  ++n.boots;
  n.booted = timeline.now;
  network.set_power(n.index, true);
  n.process = std::make_unique<Process>(*this, n);
  resume(&n);
  if (n.process->alerts) n.process->alerts->start(n.process->scope);
  if (on_event) on_event(n);  // A single manager applies its log on start.
}

// Like systemd, the world restarts a daemon that fails to start.
void SimWorld::resume(SimNode* n) {
  const int errors = n->files->errors;
  SwarmNode& swarm = n->process->swarm;
  const auto resumed = swarm.driver().resume();
  const bool idle =
      resumed && swarm.membership().role == NodeRole::kManager && !swarm.manager() && !swarm.is_locked();
  if (idle && n->files->errors == errors) violate(swarm.not_manager_error().message);
  if (resumed && n->is_member() && on_resumed) on_resumed(*n);
  if (resumed) return;
  note("n" + std::to_string(n->index + 1) + " failed to start: " + resumed.error().message);
  if (!n->files->is_frozen() && n->files->errors == errors)
    return violate("a node failed to resume its membership: " + resumed.error().message);
  loop.call_after(2s, [this, index = n->index] { restart(index); });
  n->files->freeze();
}

// Runs the process's coroutines to completion with all I/O failing, and then destroys it.
void SimWorld::destroy_process(SimNode& n, SimTransport::CrashKind kind) {
  Process& p = *n.process;
  n.last = {n.node_id(), n.raft_id(), n.role()};
  p.dying = true;
  n.files->freeze();
  p.transport.die(kind);
  p.tunnel.die();
  p.executor.die();
  if (p.addon) p.addon->die();
  if (p.alerts) p.alerts->stop();
  p.swarm.shutdown();
  if (const auto manager = n.manager()) manager->shutdown();
  bool ended = false;
  Scope waiting;
  auto wait = [](Process* dying, bool* done) -> Task<void> {
    co_await dying->scope.join();
    co_await dying->transport.join();
    co_await dying->swarm.wait_stopped();
    *done = true;
  };
  waiting.spawn(wait(&p, &ended));
  if (!p.loop.drain_isolated([&] { return ended; }, 300s)) {
    std::fprintf(stderr, "seed %llu: n%d: a coroutine does not end after shutdown\n",
                 static_cast<unsigned long long>(seed), n.index + 1);
    std::abort();
  }
  n.process.reset();
  n.files->reboot(kind == SimTransport::CrashKind::kMachine);
}

void SimWorld::crash(int index, Crash kind) {
  SimNode& n = node(index);
  if (!n.process) return;
  note(std::string("crash of ") + (kind == Crash::kMachine ? "machine" : "process") + " n" +
       std::to_string(index + 1));
  destroy_process(
      n, kind == Crash::kMachine ? SimTransport::CrashKind::kMachine : SimTransport::CrashKind::kProcess);
  if (kind == Crash::kMachine) {
    n.machine->lose_power();
    network.set_power(index, false);
  }
}

void SimWorld::stop(int index) {
  SimNode& n = node(index);
  note("n" + std::to_string(index + 1) + "'s daemon shuts down gracefully");
  if (n.process->alerts) n.process->alerts->stop();
  n.process->swarm.shutdown();
  loop.call_after(kStopTime, [this, index, boot = n.boots] {
    if (is_up(index) && node(index).boots == boot) crash(index, Crash::kProcess);
  });
}

void SimWorld::stop_for_restart(int index, std::function<void()> on_stopped) {
  note("n" + std::to_string(index + 1) + "'s daemon prepares its restart");
  node(index).process->scope.spawn(prepare_restart(&node(index), std::move(on_stopped)));
}

Task<void> SimWorld::prepare_restart(SimNode* n, std::function<void()> on_stopped) {
  co_await n->process->swarm.prepare_restart();
  if (n->process->dying) co_return;
  stop(n->index);
  loop.call_after(kStopTime, std::move(on_stopped));
}

void SimWorld::crash_after(int index, Crash kind, uint64_t disk_calls) {
  node(index).loses_power = kind == Crash::kMachine;
  node(index).files->freeze_after(disk_calls);
}

void SimWorld::crash_frozen_nodes() {
  for (auto& n : nodes)
    if (n->process && n->files->is_frozen())
      crash(n->index, n->loses_power ? Crash::kMachine : Crash::kProcess);
}

void SimWorld::restart(int index) {
  SimNode& n = node(index);
  if (n.process) return;
  note("restart of n" + std::to_string(index + 1));
  start_process(n);
}

void SimWorld::set_ip(int index, std::string ip) {
  note("n" + std::to_string(index + 1) + (ip.empty() ? " loses its address" : " moves to " + ip));
  network.set_ip(index, std::move(ip));
  if (is_up(index)) node(index).process->host_network.notify();
}

void SimWorld::set_raft_timeouts(RaftTimeouts timeouts) {
  raft_timeouts_ = timeouts;
  for (auto& n : nodes)
    if (n->manager()) n->process->core->set_timeouts(timeouts.election_ms, timeouts.heartbeat_ms);
}

SimNode* SimWorld::leader() {
  SimNode* best = nullptr;
  for (auto& n : nodes)
    if (const auto m = n->manager();
        m && m->is_leader() && (!best || m->replica().term() > best->manager()->replica().term()))
      best = n.get();
  return best;
}

// ---- Running

void SimWorld::run_for(Duration d) {
  const MonoTime end = timeline.now + d;
  while (violation_.empty() && timeline.step(end)) {
  }
}

bool SimWorld::run_until(const std::function<bool()>& done, Duration limit) {
  const MonoTime end = timeline.now + limit;
  while (violation_.empty()) {
    if (done()) return true;
    if (timeline.now >= end) return false;
    run_for(100ms);
  }
  return false;
}

// ---- Init, join and leave

Task<void> SimWorld::init_swarm(SimNode* n) {
  InitOptions options;
  options.transport = shape.transport;
  options.spec.cert_expiry_ns = shape.certificate_validity.count();
  auto done = co_await n->process->swarm.driver().init(std::move(options));
  if (!done) co_return violate("swarm init failed: " + done.error().message);
  initialized_ = true;
}

void SimWorld::join(SimNode& manager_node, SimNode& n, NodeRole role, bool must_succeed) {
  note("n" + std::to_string(n.index + 1) + " joins as a " + std::string(name_of(role)));
  if (on_join) on_join(manager_node);
  JoinOptions options;
  options.token = manager_node.manager() ? manager_node.process->swarm.ca().join_token(
                                               manager_node.manager()->store().cluster, role)
                                         : "";
  options.remotes = {
      (shape.joins_by_name ? SimNetwork::host_name(manager_node.index) : network.ip(manager_node.index)) +
      ":2377"};
  n.process->scope.spawn(run_join(&n, std::move(options), must_succeed));
}

Task<void> SimWorld::run_join(SimNode* n, JoinOptions options, bool must_succeed) {
  auto joined = co_await n->process->swarm.driver().join(std::move(options));
  if (n->process->dying) co_return;
  joined_ += joined.has_value();
  if (!joined) log::info(fmt::format("not joined: {}", joined.error().message));
  if (!joined && must_succeed) violate("a node failed to join: " + joined.error().message);
}

void SimWorld::leave(SimNode& n, bool force) {
  note("n" + std::to_string(n.index + 1) + " leaves" + (force ? " by force" : ""));
  n.process->scope.spawn(run_leave(&n, force));
}

Task<void> SimWorld::run_leave(SimNode* n, bool force) {
  if (auto left = co_await n->process->swarm.driver().leave(force); !left)
    log::info(fmt::format("stays: {}", left.error().message));
}

bool SimWorld::have_all_joined() {
  SimNode* l = leader();
  if (!l || joined_ + 1 < shape.managers + shape.workers) return false;
  size_t managers = 0;
  for (const auto& n : nodes) {
    if (!n->is_member()) continue;
    const Node* object = l->manager()->store().node(n->node_id());
    if (!object || object->state != NodeState::kReady) return false;
    managers += n->role() == NodeRole::kManager;
  }
  const auto voters =
      std::ranges::count(l->manager()->replica().configuration(), raft::Role::kVoter, &raft::Server::role);
  return static_cast<size_t>(voters) == managers;
}

bool SimWorld::bootstrap() {
  for (auto& n : nodes) start_process(*n);
  SimNode& first = *nodes[0];
  first.process->scope.spawn(init_swarm(&first));
  if (!run_until([&] { return initialized_; }, 10s)) return false;
  for (int i = 1; i < shape.managers + shape.workers; ++i) {
    join(first, node(i), i < shape.managers ? NodeRole::kManager : NodeRole::kWorker, true);
    if (random.chance(0.5)) run_for(random.between(Duration(0s), Duration(2s)));
  }
  return run_until([&] { return have_all_joined(); }, 60s);
}

}  // namespace panal::sim
