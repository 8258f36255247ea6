#include "sim/volumes/scenario.h"

#include <fmt/format.h>

#include <ranges>

#include "agent/volumes/copy_json.h"
#include "model/cluster_state.h"
#include "sim/volumes/commands.h"
#include "sim/volumes/redundancy.h"
#include "sim/volumes/removed_primary.h"
#include "sim/volumes/workload.h"

namespace panal::volume_sim {

static constexpr Duration kWriteInterval = 200ms;
static constexpr Duration kFaultTime = 75s;
// This covers an extended lease, and the backoff after repeated failures.
static constexpr Duration kConvergeTimeout = 12min;
static constexpr Duration kQuietTime = 11s;        // longer than any snapshot interval
static constexpr Duration kUpgradeDowntime = 22s;  // longer than a lease and its margin
// The longest interval of the workload, and a snapshot and a transfer in which every disk call is slow.
static constexpr Duration kMaxLag = 20s;

namespace {

// Raft heartbeats would otherwise take most of the simulator's time.
sim::ClusterShape draw_shape(sim::Random random) {
  const int managers = random.chance(0.5) ? 3 : random.chance(0.8) ? 1 : 2;
  return {.managers = managers,
          .workers = random.between(3, 4) - managers,
          .heartbeat_scale_nodes = random.chance(0.1) ? 1U : 200U,
          .raft_timeouts = RaftTimeouts{.election_ms = 1800, .heartbeat_ms = 600}};
}

class Scenario {
 public:
  Scenario(uint64_t seed, bool verbose) : world_(seed, draw_shape(sim::Random(seed)), verbose) {
    const bool has_plain_pools = random_.chance(0.15);
    has_backups_ = !has_plain_pools && random_.chance(0.4);
    for (const auto& node : world_.nodes) {
      hosts_.push_back(std::make_unique<Host>(world_, node->index));
      hosts_.back()->disk.supports_snapshots = !has_plain_pools || random_.chance(0.5);
    }
    world_.on_event = [this](sim::SimNode& node) { checker_.observe(node); };
    world_.make_addon = [this](sim::SimNode& node, sim::Process& process) {
      Host& host = *hosts_[static_cast<size_t>(node.index)];
      return make_host_daemon(node, process, host, ledger_, random_.fork(1),
                              [this, &host](const Database& database) { checker_.on_start(host, database); });
    };
  }

  void run() {
    if (has_backups_) commands_.add_earlier_backups();
    if (!world_.bootstrap() || !workload_.deploy(has_backups_))
      return world_.violate("the swarm failed to start");
    write_rows();
    interfere();
    converge();
    if (world_.violation().empty()) checker_.check_no_row_is_lost(store());
    if (random_.chance(0.25)) check_idle();
    if (random_.chance(0.2)) check_upgrade();
    if (random_.chance(0.2)) check_dead_primary();
    if (random_.chance(0.15)) check_bad_sector();
    if (random_.chance(0.3))
      check_restored_disk();
    else if (random_.chance(0.2))
      check_group_restore();
    else if (random_.chance(0.4))
      check_stale_offer();
    else if (random_.chance(0.3))
      check_restore_after_damage();
    if (random_.chance(0.3)) return check_removal();
    check_lag_after_export();
    if (find_replicated_primary() && checker_.removed_nodes.empty())
      remove_primary_after_failover(world_, faults_, workload_, [this] { write_for(kMaxLag); });
  }

  const sim::SimWorld& world() const { return world_; }
  std::string statistics() const {
    size_t diverged = 0;
    for (const auto& host : hosts_) diverged += host->disk.local_volumes.size();
    return fmt::format("{} events in {:.0f} s, {} rows, {} moves, {} failovers, {} diverged volumes",
                       world_.timeline.events, world_.seconds() - 1000, ledger_.rows().size() - 1,
                       checker_.moves, checker_.failovers, diverged);
  }

 private:
  const Store& store() { return world_.leader()->manager()->store(); }

  void write_rows() {
    if (!is_writing_) return;
    checker_.write_rows();
    world_.loop.call_after(kWriteInterval, [this] { write_rows(); });
  }

  // Some steps follow each other within a second, so that faults hit the short phases of a move.
  void interfere() {
    world_.run_for(random_.between(Duration(0s), Duration(10s)));
    const double fault_share = random_.chance(0.1) ? 0 : 0.5;
    for (const MonoTime end = world_.timeline.now + kFaultTime;
         world_.timeline.now < end && world_.violation().empty();) {
      if (random_.chance(0.2)) commands_.make_request();
      if (!random_.chance(fault_share)) {
        workload_.make_request();
      } else if (random_.chance(0.6)) {
        faults_.inject_one(random_.between(Duration(200ms), Duration(20s)));
      } else {  // This one lasts until a failover has taken place.
        faults_.inject_one(random_.between(Duration(21s), Duration(35s)));
        world_.run_for(random_.between(Duration(15s), Duration(22s)));
        workload_.make_request();
      }
      world_.run_for(random_.between(Duration(0s), Duration(random_.chance(0.6) ? 1500ms : 10s)));
    }
  }

  // A daemon may still be stopping, so the faults are healed repeatedly.
  void converge() {
    world_.note("the faults end");
    std::string reason;
    const MonoTime deadline = world_.timeline.now + kConvergeTimeout;
    int converged_checks = 0;
    for (int round = 0; converged_checks < 2 && world_.violation().empty(); ++round) {
      faults_.heal();
      commands_.remove_snapshots();
      if (has_restored_disk_) workload_.replace_stale_primaries();
      reason = workload_.restore_availability() ? "there is no leader, or a request is pending"
                                                : explain_unconverged();
      converged_checks = reason.empty() ? converged_checks + 1 : 0;
      if (round == 3) is_writing_ = false;
      if (world_.timeline.now >= deadline)
        return world_.violate("no convergence: " + reason + "\n" + world_.describe());
      world_.run_for(1s);
    }
    if (!world_.leader()) world_.violate("the swarm has lost its leader without a fault");
  }

  std::string explain_unconverged() {
    if (is_writing_) return "the databases are still writing";
    for (const auto& node : world_.nodes) {
      if (checker_.removed_nodes.contains(node->index)) continue;
      const Node* stored = store().node(node->node_id());
      if (!node->process || node->process->loop.stalled_until() > world_.timeline.now ||
          !node->process->swarm.is_connected() || stored->state != NodeState::kReady ||
          stored->restart_grace_until != WallTime{})
        return "a node is not ready";
    }
    for (const auto& [id, service] : store().services)
      if (service.rebalance && service.rebalance->completed == WallTime{} && !has_unfinished_update(service))
        return "a rebalance has not finished";
    if (std::string reason = checker_.explain_unconverged(store()); !reason.empty()) return reason;
    return commands_.explain_backups(store());
  }

  // A failure's backoff or an update's monitoring period may still cause a few writes, but then they must
  // stop.
  void check_idle() {
    const auto newest_write = [this] {
      uint64_t version = 0;
      for (const auto& [id, volume] : store().volumes) version = std::max(version, volume.meta.version);
      return version;
    };
    for (int attempt = 0; attempt < 3 && world_.violation().empty() && world_.leader(); ++attempt) {
      const uint64_t before = newest_write();
      world_.run_for(kQuietTime);
      if (world_.leader() && newest_write() == before) return;
    }
    world_.violate("the leader keeps writing an idle volume");
  }

  void check_upgrade() {
    const int node = static_cast<int>(random_.below(hosts_.size()));
    if (!world_.violation().empty() || !world_.is_up(node) || !world_.leader()) return;
    // Any other task is replaced if the daemon's last message is lost and its node is marked down.
    const auto has_lease = [this](const TaskVolume& used) {
      return store().volume(used.id)->is_lease_enforced;
    };
    std::vector<std::pair<const Host*, std::string>> databases;
    for (const auto& host : hosts_)
      for (const auto& [id, database] : host->containers)
        if (host->can_write(id) && std::ranges::any_of(database.volumes, has_lease))
          databases.emplace_back(host.get(), id);
    faults_.restart_daemon(node, kUpgradeDowntime);
    const auto is_interrupted = [&] {
      return std::ranges::any_of(databases, [](const auto& entry) {
        return !entry.first->containers.contains(entry.second) || !entry.first->can_write(entry.second);
      });
    };
    if (world_.run_until(is_interrupted, kUpgradeDowntime + 10s))
      world_.violate(fmt::format("the restart of n{}'s daemon has interrupted a database", node + 1));
    converge();
  }

  // Without other faults, the replicas keep up with the databases, and automatic failover does take place.
  void check_dead_primary() {
    if (!world_.violation().empty() || !world_.leader()) return;
    is_writing_ = true;
    write_rows();
    // A transfer that a fault has stalled lengthens the interval once.
    const WallTime first_row = world_.true_time() + kWriteInterval;
    const auto has_arrived = [&] { return world_.leader() && checker_.is_replicated(store(), first_row); };
    if (!world_.run_until(has_arrived, 2min)) return world_.violate("a replica receives no snapshots");
    const auto is_late = [&] {
      return !world_.leader() || !checker_.is_replicated(store(), world_.true_time() - kMaxLag);
    };
    const auto is_on_time = [&] { return !is_late(); };
    if (!world_.run_until(is_on_time, kMaxLag) || world_.run_until(is_late, kMaxLag))
      return world_.violate("a replica is more than one interval behind");

    const ClusterVolume volume = store().volumes.begin()->second;
    if (const sim::SimNode* primary = find_replaceable_primary(world_, store(), volume)) {
      faults_.cut_power(primary->index);
      const auto has_failed_over = [&] {
        return world_.leader() && store().volume(volume.meta.id)->epoch > volume.epoch;
      };
      if (!world_.run_until(has_failed_over, kFailoverTimeout))
        return world_.violate(volume.name + " does not fail over");
      world_.run_for(15s);
      workload_.check_is_current(volume.name);
      world_.run_for(5s);
    }
    converge();
    if (world_.violation().empty()) checker_.check_no_row_is_lost(store());
  }

  void write_for(Duration duration) {
    if (!std::exchange(is_writing_, true)) write_rows();
    world_.run_for(duration);
  }

  Host& host_of(const std::string& node_id) {
    const auto has_id = [&](const auto& host) { return world_.node(host->index).node_id() == node_id; };
    return **std::ranges::find_if(hosts_, has_id);
  }

  // Returns the primary of the first volume if it has replicas for all its volumes, or else null.
  Host* find_replicated_primary() {
    if (!world_.violation().empty() || !world_.leader()) return nullptr;
    const std::string& primary = store().volumes.begin()->second.primary;
    for (const auto& [id, volume] : store().volumes)
      if (volume.primary == primary && !has_replica_of_group(store(), volume)) return nullptr;
    return host_of(primary).disk.supports_snapshots ? &host_of(primary) : nullptr;
  }

  void check_bad_sector() {
    Host* primary = find_replicated_primary();
    if (!primary) return;
    const ClusterVolume volume = store().volumes.begin()->second;
    primary->disk.volumes.at(volume.meta.id).has_bad_sector = true;
    if (!commands_.run({VolumeCommand::Kind::kVerify, volume.name}) ||
        primary->disk.volumes.at(volume.meta.id).has_bad_sector)
      return world_.violate("a verification has not repaired the primary");
    converge();
  }

  // A restore would bring back the copy of a volume that has left the node since, and only a user removes it.
  bool can_restore(const Faults::DiskImage& image) {
    const Host* primary = find_replicated_primary();
    return primary && primary->index == image.node &&
           std::ranges::equal(std::views::keys(image.volumes), std::views::keys(primary->disk.volumes));
  }

  enum class Replicas { kRunning, kOff };

  // Boots a primary from an older copy of its disk. Without its replicas, it may serve the older data.
  void restore_disk(const Faults::DiskImage& image, const std::map<std::string, ClusterVolume>& volumes,
                    Replicas replicas) {
    has_restored_disk_ = true;
    faults_.restore_disk(image);
    for (const auto& [id, volume] : volumes) {
      if (replicas == Replicas::kRunning || volume.primary != world_.node(image.node).node_id()) continue;
      checker_.allow_older_content(id, image.volumes.at(id).data);
      for (const std::string& replica : volume.replicas)
        if (world_.is_up(host_of(replica).index)) faults_.cut_power(host_of(replica).index);
    }
    faults_.start(image.node);
  }

  // The replicas have every row when the primary's disk goes back in time, so none may be lost.
  void check_restored_disk() {
    Host* primary = find_replicated_primary();
    if (!primary) return;
    write_for(random_.between(Duration(0s), Duration(5s)));
    const Faults::DiskImage image = faults_.copy_disk(primary->index);
    write_for(random_.between(Duration(1s), Duration(20s)));
    converge();
    if (!can_restore(image)) return;
    const auto volumes = store().volumes;
    restore_disk(image, volumes, random_.chance(0.5) ? Replicas::kOff : Replicas::kRunning);
    write_for(random_.between(Duration(10s), Duration(60s)));
    converge();
    if (world_.violation().empty()) checker_.check_no_row_is_lost(store());
    if (random_.chance(0.5)) check_dead_primary();  // The restored node may become the primary again.
  }

  // A replica that has saved its data as a diverged volume has none until the primary sends its own.
  bool is_warned_of_damage(const std::string& node_id, const std::string& volume_id, RowId content) {
    const Disk& disk = host_of(node_id).disk;
    if (std::ranges::count(std::views::values(disk.local_volumes), content) > 0) return true;
    const std::string path = fmt::format("{}/{}.json", kRecordDirectory, volume_id);
    const auto text = world_.node(host_of(node_id).index).files->read(path, SIZE_MAX);
    return !decode_json<CopyRecord>(text.value_or("")).value_or(CopyRecord{}).damage.empty();
  }

  // The primary's disk returns to a time before it found damage. The replicas are off when it boots, so it
  // makes offers to them later. While they keep their newer data, they must keep the warning about it.
  void check_stale_offer() {
    Host* primary = find_replicated_primary();
    if (!primary) return;
    const Faults::DiskImage image = faults_.copy_disk(primary->index);
    write_for(2s);
    converge();
    if (!can_restore(image)) return;
    const auto volumes = store().volumes;
    const ClusterVolume& damaged = volumes.begin()->second;
    primary->disk.volumes.at(damaged.meta.id).has_bad_sector = true;
    if (commands_.run({VolumeCommand::Kind::kBackup, damaged.name}))
      return world_.violate("a backup of damaged data has succeeded");
    const RowId content = primary->disk.volumes.at(damaged.meta.id).data;
    const auto are_replicas_warned = [&] {
      return std::ranges::all_of(damaged.replicas, [&](const std::string& node_id) {
        return is_warned_of_damage(node_id, damaged.meta.id, content);
      });
    };
    if (!world_.run_until(are_replicas_warned, 2min))
      return world_.violate("a replica has not learned of the primary's damage");

    restore_disk(image, volumes, Replicas::kOff);
    world_.run_for(15s);
    faults_.heal();
    if (world_.run_until([&] { return !are_replicas_warned(); }, 15s))
      return world_.violate("the offer of a stale primary has cleared a replica's warning about damage");
    converge();
  }

  // Takes the snapshot "kept" of the volume's group, to which the data may then return.
  bool keep_snapshot(const Host& primary, const std::string& name) {
    write_for(1s);
    if (!commands_.run({VolumeCommand::Kind::kSnapshotGroup, name, "kept"})) return false;
    for (const auto& [id, volume] : primary.disk.volumes)
      for (const auto& [tree, content] : volume.snapshots)
        if (tree.ends_with(".kept")) checker_.allow_older_content(id, content);
    return true;
  }

  // A restore ends the primary's damage. A replica keeps its warning until it has the restored data.
  void check_restore_after_damage() {
    using enum VolumeCommand::Kind;
    Host* primary = find_replicated_primary();
    if (!primary) return;
    const ClusterVolume volume = store().volumes.begin()->second;
    const std::string& id = volume.meta.id;
    if (!keep_snapshot(*primary, volume.name)) return world_.violate("a snapshot has failed");
    const RowId earlier = primary->disk.volumes.at(id).data;
    write_for(2s);
    converge();
    if (find_replicated_primary() != primary || primary->disk.volumes.at(id).data == earlier) return;

    const RowId damaged = primary->disk.volumes.at(id).data;
    const std::string replica = store().volume(id)->replicas.front();
    const auto is_warned = [&] { return is_warned_of_damage(replica, id, damaged); };
    primary->disk.volumes.at(id).has_bad_sector = true;
    if (commands_.run({kBackup, volume.name}) || !world_.run_until(is_warned, 2min))
      return world_.violate("a replica has not learned of the primary's damage");
    primary->disk.volumes.at(id).has_bad_sector = false;
    commands_.start({kRestoreGroup, volume.name, "kept"});
    // A whole transfer fits between two checks of run_until().
    for (int step = 0; step < 2000 && is_warned(); ++step) world_.run_for(1ms);
    if (!world_.run_until([&] { return !is_warned(); }, 2min))
      return world_.violate("a replica keeps its warning about damage after a restore");
    if (host_of(replica).disk.volumes.at(id).data == damaged)
      return world_.violate("a replica has dropped its warning before the damaged data");
    converge();
  }

  void check_group_restore() {
    using enum VolumeCommand::Kind;
    Host* primary = find_replicated_primary();
    if (!primary) return;
    const std::string name = store().volumes.begin()->second.name;
    if (!keep_snapshot(*primary, name)) return world_.violate("a snapshot has failed");
    write_for(2s);
    if (!commands_.run({kRestoreGroup, name, "kept"})) return world_.violate("a restore has failed");
    converge();
    if (world_.violation().empty()) checker_.check_no_row_is_lost(store());
  }

  // The replicas must know that they are as new as a backup, because a removed primary's reports are lost.
  void check_lag_after_export() {
    if (!find_replicated_primary()) return;
    ClusterVolume volume = store().volumes.begin()->second;
    // The target of an abandoned move stays a replica for a moment, even if it cannot take snapshots.
    std::erase_if(volume.replicas,
                  [this](const std::string& id) { return !host_of(id).disk.supports_snapshots; });
    const auto exported = commands_.export_volume(volume);
    if (!exported) return world_.violate("an export has failed");
    const auto seems_older = [&] { return commands_.reports_replica_before(volume, *exported); };
    if (!world_.run_until([&] { return !seems_older(); }, 2min))
      return world_.violate("a current replica seems older than a backup");
    write_for(kWriteInterval);
    if (world_.run_until(seems_older, kQuietTime)) world_.violate("a write has turned idle time into lag");
  }

  void check_removal() {
    const MonoTime deadline = world_.timeline.now + 1min;
    while (world_.violation().empty() && workload_.remove_next()) {
      if (world_.timeline.now >= deadline) return world_.violate("a volume cannot be removed");
      world_.run_for(500ms);
    }
    for (const auto& host : hosts_)
      if (!host->disk.volumes.empty() && !checker_.removed_nodes.contains(host->index))
        world_.violate(fmt::format("node{} keeps the data of a removed volume", host->index + 1));
  }

  // The world's processes refer to these two, so they are destroyed after it.
  Ledger ledger_;
  Hosts hosts_;
  sim::SimWorld world_;
  sim::Random random_ = world_.random.fork(22);
  Checker checker_{world_, hosts_, ledger_};
  Faults faults_{world_, hosts_, checker_};
  Workload workload_{world_, checker_, faults_};
  DataCommands commands_{world_, checker_};
  bool is_writing_ = true, has_backups_ = false, has_restored_disk_ = false;
};

}  // namespace

std::string run_seed(uint64_t seed, const sim::RunOptions& options) {
  std::string violation;
  uint64_t hash = 0;
  {
    Scenario scenario(seed, options.verbose);
    scenario.run();
    const sim::SimWorld& world = scenario.world();
    violation = world.violation();
    hash = world.trace_hash();
    if (options.print_stats) fmt::print("seed {}: {}\n", seed, scenario.statistics());
    if (!violation.empty() && !options.verbose)
      for (const std::string& line : world.trace()) fmt::print(stderr, "{}\n", line);
  }
  if (!violation.empty() || !options.repeat) return violation;
  Scenario again(seed, /*verbose=*/false);
  again.run();
  return again.world().trace_hash() == hash ? "" : "two runs of this seed differ";
}

}  // namespace panal::volume_sim
