#include "sim/volumes/checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/volumes/mounts.h"

namespace panal::volume_sim {

// ---- While the databases run

static std::string describe(const Store& store, const ClusterVolume& volume) {
  std::string text =
      fmt::format("volume {}: epoch {} on {}", volume.name, volume.epoch, node_name(store, volume.primary));
  for (const std::string& id : volume.replicas) text += ", replica " + node_name(store, id);
  for (const std::string& id : volume.retired) text += ", retired " + node_name(store, id);
  if (const auto& operation = volume.operation)
    text += fmt::format(", {} {} {} {}", name_of(operation->kind), operation->id, name_of(operation->phase),
                        node_name(store, operation->target));
  if (volume.lease_extension != 0) text += ", extended lease";
  return text + "; " + volume.wait_reason;
}

void Checker::observe(sim::SimNode& node) {
  const ManagerPtr manager = node.manager();
  if (!manager || manager->store().index <= index_) return;
  const Store& store = manager->store();
  index_ = store.index;
  for (const auto& [id, volume] : store.volumes) {
    Lineage& lineage = lineages_[id];
    if (volume.meta.version == lineage.volume.meta.version) continue;
    world_.note(describe(store, volume));
    if (volume.epoch < lineage.volume.epoch) world_.violate("the epoch of " + volume.name + " has decreased");
    if (volume.epoch == lineage.volume.epoch && volume.primary != lineage.volume.primary &&
        !volume.is_removed)
      world_.violate(volume.name + " has a new primary in the same epoch");
    for (const EpochStart& start : volume.history)
      if (start.epoch > lineage.volume.epoch) on_new_epoch(store, lineage, start);
    lineage.volume = volume;
  }
}

RowId Checker::last_row_before(const Lineage& lineage, WallTime time) const {
  RowId row = lineage.content;
  while (row != kNoRows && ledger_.rows()[row].time >= time) row = ledger_.rows()[row].previous;
  return row;
}

void Checker::on_new_epoch(const Store& store, Lineage& lineage, const EpochStart& start) {
  moves += start.cause == EpochCause::kMove;
  if (start.cause != EpochCause::kFailover) return;
  ++failovers;
  const ClusterVolume& before = lineage.volume;
  const bool is_requested = !before.failover_target.empty() || !store.node(before.primary);
  const bool is_manual = before.options.failover == FailoverMode::kManual &&
                         store.volume(before.meta.id)->options.failover == FailoverMode::kManual;
  if (is_manual && !is_requested) world_.violate(before.name + " has failed over without a user's request");
  if (before.failover_target.empty() && start.base.epoch < before.epoch && !descends_from(before, start.base))
    world_.violate(before.name + " has failed over to a diverged replica without a user's request");
  if (is_requested && !before.is_lease_enforced) lineage.unfenced_epochs.insert(before.epoch);
  lineage.is_exact = false;
  lineage.older.reset();
  if (lineage.has_forked) {
    lineage.content = kNoRows;
    return;
  }
  const auto& snapshots = ledger_.snapshots[lineage.volume.meta.id];
  const auto base = snapshots.find(start.base);
  if (base == snapshots.end()) return world_.violate("a failover uses a snapshot that was never taken");

  const RowId newest_promised = last_row_before(lineage, start.data_time);
  // A replica from an abandoned epoch is the last resort, and promises nothing about the current one.
  if (descends_from(lineage.volume, start.base) && !ledger_.contains(base->second, newest_promised))
    world_.violate("a failover of " + lineage.volume.name +
                   " loses a row that is older than the reported lag");
  lineage.content = base->second;
}

void Checker::check_content(Lineage& lineage, const Host& host) {
  const std::string& id = lineage.volume.meta.id;
  const auto stored = host.disk.volumes.find(id);
  if (stored == host.disk.volumes.end()) return world_.violate("a database runs without its volume's data");
  const RowId content = stored->second.data;
  if (content != lineage.content && content == lineage.older) {
    lineage.content = *std::exchange(lineage.older, std::nullopt);
    lineage.has_forked = true;
  }
  const auto is_snapshot = [content](const auto& entry) { return entry.second == content; };
  const bool is_later_snapshot =
      !lineage.is_exact && ledger_.contains(content, lineage.content) &&
      (lineage.has_forked || std::ranges::any_of(ledger_.snapshots[id], is_snapshot));
  if (content != lineage.content && !is_later_snapshot)
    return world_.violate(fmt::format("{} on node{} ends with row {} instead of row {}", lineage.volume.name,
                                      host.index + 1, content, lineage.content));
  lineage.content = content;
  lineage.is_exact = true;
}

// A frozen database counts, too, because it may resume.
void Checker::check_single_writer(const Host& host, const Database& database) {
  for (const auto& [id, other] : host.containers)
    if (other.task_id != database.task_id && other.service_id == database.service_id &&
        other.state == Database::State::kRunning)
      world_.violate("tasks " + other.task_id + " and " + database.task_id + " use the same data at once");
}

void Checker::check_one_instant(const Host& host, const Database& database) {
  if (database.volumes.size() != 2) return;
  std::vector<RowId> contents;
  std::set<WallTime> failover_times;
  for (const TaskVolume& volume : database.volumes) {
    const Lineage& lineage = lineages_.at(volume.id);
    if (lineage.is_exact || volume.epoch != lineage.volume.epoch || lineage.has_forked) return;
    contents.push_back(host.disk.volumes.at(volume.id).data);
    failover_times.insert(lineage.volume.history.back().time);
  }
  if (failover_times.size() == 1 &&
      !(ledger_.has_partners(contents[0], contents[1]) && ledger_.has_partners(contents[1], contents[0])))
    world_.violate("the volumes of a database have failed over to different instants");
}

void Checker::on_start(const Host& host, const Database& database) {
  world_.note("the database of task " + database.task_id + " starts");
  check_single_writer(host, database);
  check_one_instant(host, database);
  for (const TaskVolume& volume : database.volumes)
    if (Lineage& lineage = lineages_.at(volume.id); volume.epoch == lineage.volume.epoch)
      check_content(lineage, host);
}

void Checker::write_rows() {
  for (const auto& host : hosts_)
    for (const auto& [container_id, database] : host->containers) {
      if (!host->can_write(container_id)) continue;
      RowId first_part = kNoRows;
      for (const TaskVolume& volume : database.volumes) {
        Lineage& lineage = lineages_.at(volume.id);
        const bool is_current = volume.epoch == lineage.volume.epoch;
        if (is_current) check_content(lineage, *host);
        if (!is_current && !lineage.unfenced_epochs.contains(volume.epoch))
          world_.violate(fmt::format("node{} writes to {} in epoch {}, but epoch {} has begun",
                                     host->index + 1, volume.name, volume.epoch, lineage.volume.epoch));
        const auto stored = host->disk.volumes.find(volume.id);
        if (stored == host->disk.volumes.end() || stored->second.data == kTornRows)
          world_.violate("a database has lost the data of " + volume.name);
        if (!world_.violation().empty()) return;
        if (host->disk.is_full) continue;
        stored->second.data = ledger_.append(stored->second.data, volume.id, host->index, world_.true_time());
        if (is_current) lineage.content = stored->second.data;
        if (first_part != kNoRows) ledger_.join(first_part, stored->second.data);
        first_part = stored->second.data;
      }
    }
}

bool Checker::is_replicated(const Store& store, WallTime time) const {
  for (const auto& [id, volume] : store.volumes)
    for (const auto& host : hosts_) {
      // The target of a move has the role of a replica, but may have received nothing yet.
      if (std::ranges::count(volume.replicas, world_.node(host->index).node_id()) == 0) continue;
      const auto stored = host->disk.volumes.find(id);
      if (stored == host->disk.volumes.end() ||
          !ledger_.contains(stored->second.data, last_row_before(lineages_.at(id), time)))
        return false;
    }
  return true;
}

// ---- In the end

std::string Checker::explain_copies(const Store& store, const ClusterVolume& volume) const {
  const Lineage& lineage = lineages_.at(volume.meta.id);
  // A copy is useful only on a node that can run all the services that must stay together.
  std::vector<const Service*> services;
  for (const std::string& id : find_shared_volumes(store, volume).service_ids)
    services.push_back(store.service(id));
  size_t candidates = 0, useful_replicas = 0;
  bool has_snapshots = false;
  for (const auto& host : hosts_) {
    const Node* node = store.node(world_.node(host->index).node_id());
    if (!node) continue;
    const VolumeRole role = role_of(volume, node->meta.id);
    const auto stored = host->disk.volumes.find(volume.meta.id);
    const bool has_copy = stored != host->disk.volumes.end();
    if (has_copy != (role == VolumeRole::kPrimary || role == VolumeRole::kReplica))
      return display_name(*node) + (has_copy ? " has a needless copy" : " has no copy");
    const bool keeps_diverged_data =
        std::ranges::count(volume.diverged, node->meta.id, &DivergedVolume::node_id) > 0;
    if (role == VolumeRole::kRetired && !keeps_diverged_data)
      return display_name(*node) + " has deleted its copy, but is still listed as retired";
    if (has_copy && stored->second.data != lineage.content) return display_name(*node) + " has not caught up";
    const auto is_unnamed = [](const auto& entry) { return !entry.first.contains('.'); };
    if (has_copy && std::ranges::count_if(stored->second.snapshots, is_unnamed) > 1)
      return display_name(*node) + " keeps snapshots that it does not need";
    const auto fits = [&](const Service* service) { return satisfies_placement(service->spec.task, *node); };
    if (role == VolumeRole::kPrimary && !std::ranges::all_of(services, fits))
      return "the primary is misplaced";
    if (role == VolumeRole::kPrimary) {
      has_snapshots = host->disk.supports_snapshots;
    } else if (host->disk.supports_snapshots && std::ranges::all_of(services, fits)) {
      ++candidates;
      useful_replicas += role == VolumeRole::kReplica;
    }
  }
  const size_t desired = has_snapshots ? volume.options.replicas : 0;
  if (useful_replicas < std::min(desired, candidates)) return "it has too few replicas";
  return volume.replicas.size() > desired && candidates >= desired ? "it has too many replicas" : "";
}

std::string Checker::explain_unconverged(const Store& store) const {
  for (const auto& [id, volume] : store.volumes) {
    if (volume.is_removed) return volume.name + " has not been deleted";
    if (volume.operation || !volume.wait_reason.empty()) return describe(store, volume);
    // Under manual failover an extension stays, because the mode may change back before the primary knows.
    if (volume.options.failover == FailoverMode::kAuto &&
        (!volume.is_lease_enforced || volume.lease_extension != 0))
      return describe(store, volume) + "it has no ordinary lease";
    if (const std::string reason = explain_copies(store, volume); !reason.empty())
      return describe(store, volume) + reason;
  }
  size_t writers = 0;
  for (const auto& host : hosts_)
    for (const auto& [container_id, database] : host->containers) {
      if (removed_nodes.contains(host->index) || database.state != Database::State::kRunning) continue;
      const ClusterTask* task = store.task(database.task_id);
      if (!task || !should_run(*task) || !task->serving || !is_running_healthy(*task) ||
          !host->can_write(container_id))
        return "the database of task " + database.task_id + " is frozen or unwanted";
      ++writers;
    }
  return writers == store.services.size()
             ? ""
             : fmt::format("{} of {} databases run", writers, store.services.size());
}

void Checker::check_no_row_is_lost(const Store& store) const {
  std::vector<bool> is_kept(ledger_.rows().size());
  const auto keep = [&](RowId content) {
    for (; content != kTornRows && content != kNoRows; content = ledger_.rows()[content].previous)
      is_kept[content] = true;
  };
  for (const auto& [id, volume] : store.volumes) keep(lineages_.at(id).content);
  for (const auto& host : hosts_) {
    // A removed node takes its rows with it.
    if (removed_nodes.contains(host->index))
      for (const auto& [id, volume] : host->disk.volumes) keep(volume.data);
    for (const auto& [id, volume] : host->disk.volumes)
      for (const auto& [name, content] : volume.snapshots)
        if (name.contains('.')) keep(content);
    for (const auto& [name, content] : host->disk.local_volumes) {
      keep(content);
      const DivergedVolume expected{world_.node(host->index).node_id(), name};
      const auto lists_it = [&](const auto& entry) {
        return std::ranges::count(entry.second.diverged, expected) > 0;
      };
      if (!removed_nodes.contains(host->index) && std::ranges::none_of(store.volumes, lists_it))
        world_.violate("the diverged volume " + name + " is not reported");
    }
  }
  for (RowId id = 1; id < is_kept.size(); ++id)
    if (const Ledger::Row& row = ledger_.rows()[id]; !is_kept[id] && store.volume(row.volume_id))
      return world_.violate(fmt::format("row {} of {} from node{} is lost", id,
                                        store.volume(row.volume_id)->name, row.node + 1));
}

}  // namespace panal::volume_sim
