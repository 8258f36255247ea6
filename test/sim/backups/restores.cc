#include "sim/backups/restores.h"

#include <fmt/core.h>

#include <algorithm>

#include "recovery/backups/settings.h"
#include "recovery/restore/item_selection.h"
#include "recovery/restore/placement.h"
#include "recovery/restore/plan.h"
#include "recovery/restore/rival_copies.h"
#include "recovery/storage/history.h"

namespace panal::backup_sim {
namespace {

// The data that a restore replaces moves to a volume of its own. The user clears a directory.
ItemDecision download_copy(const Target& target, Site& site, Machine& machine, const BackupItem& item) {
  Data& data = site.ensure_data(machine, item.name);
  ItemDecision decision{.item_id = item.id,
                        .snapshot = item.copy.snapshot,
                        .node_id = machine.node_id,
                        .origin = data.origin,
                        .kind = item.kind,
                        .name = item.name};
  site.replaced.insert(data.content.lineage);
  if (const StoredBackup* newest = target.newest(site))
    for (const BackupItem& other : newest->manifest.items)
      if (other.id == item.id || (other.name == item.name && !other.has_vanished() &&
                                  (other.node_id == machine.node_id || other.node == machine.name)))
        site.replaced.insert(target.content_of(other).lineage);
  if (data.content.writes > 0 && item.kind == BackupKind::kLocalVolume) {
    decision.saved_as = fmt::format("before-restore-{}", site.world->next_number);
    Data& saved = site.ensure_data(machine, decision.saved_as);
    saved.content = data.content;
    decision.saved_origin = saved.origin;
  }
  data.content = target.content_of(item);
  if (data.content.writes == 0) data.content.lineage = site.world->next_number++;
  site.world->note(fmt::format("{} gets {} {}.{} from {}", machine.name, item.name, data.content.lineage,
                               data.content.writes, item.node));
  return decision;
}

class WholeRestore {
 public:
  WholeRestore(const Target& target, const Site& lost, std::vector<Machine> survivors)
      : target_(target),
        world_(*lost.world),
        backup_(*target.newest(lost)),
        survivors_(std::move(survivors)),
        expected_(backup_.slots),
        restore_(begin_restore(backup_.manifest, &backup_.store)),
        site_{.world = lost.world,
              .settings = lost.settings,
              .promised = lost.promised,
              .replaced = lost.replaced} {
    site_.fingerprint = site_.settings.writer = generate_writer(world_.entropy);
    site_.settings.inherited = inherit_backups(target.list(lost), lost.settings);
    Store store = backup_.store;
    forget_nodes(store, world_.entropy);
    store.cluster.restore_holds = find_restore_holds(restore_);
    world_.require(site_.store.restore(store.snapshot()).has_value(), "the restored store is invalid");

    std::erase_if(survivors_, [this](const Machine& machine) {
      return !find_former_node(restore_.nodes, machine.node_id);
    });
    for (const Machine& machine : survivors_) {
      (*find_former_node(restore_.nodes, machine.node_id))->is_awaited = true;
      for (auto& [slot, content] : expected_)
        if (const auto data = machine.data.find(std::get<2>(slot));
            data != machine.data.end() && data->second.content.lineage == content.lineage)
          content = data->second.content;
    }
  }

  Site run() {
    const Machine& first = site_.add_machine();
    choose_first_successor(restore_, {first.node_id, first.name, first.id});
    converge();
    for (Machine& machine : survivors_) {
      site_.join(std::move(machine));
      if (world_.random.chance(0.5)) converge();
    }
    converge();
    // Some users give up instead of adding the nodes that `doctor` asks for.
    const bool is_patient = world_.random.chance(0.8);
    for (FormerNode& former : restore_.nodes) {
      if (!is_patient || !former.successor.empty() || restore_.has_ended()) continue;
      const Machine& successor = site_.add_machine();
      std::tie(former.successor_id, former.successor) = std::tie(successor.node_id, successor.name);
      converge();
    }
    if (is_patient) check_progress();
    if (restore_.has_ended()) check_slots_stay_free();
    site_.decisions = conclude_restore(restore_);
    set_holds({});
    site_.settle();
    return std::move(site_);
  }

 private:
  void set_holds(RestoreHolds holds) {
    ClusterSettings settings = site_.store.cluster;
    if (std::exchange(settings.restore_holds, holds) == holds) return;
    Command command;
    command.put(Kind::kCluster, settings);
    site_.apply(std::move(command));
  }

  void converge() {
    for (int round = 0; round < 200; ++round) {
      const uint64_t index = site_.store.index;
      site_.settle();
      check_tasks();
      if (!step() && site_.store.index == index) return;
    }
    world_.require(false, "the restore does not settle");
  }

  // Returns whether anything is still to be done.
  bool step() {
    for (NodeSurveyResult& node : site_.survey())
      inventories_.try_emplace(node.node_id, std::move(*node.inventory));
    recognize_survivors(site_.store, inventories_, restore_);
    const Machine& own = site_.machines.front();
    set_holds(place_items(&site_.store, own.node_id, own.name, restore_, &inventories_).holds);
    site_.apply(remove_misplaced_tasks(site_.store, world_.now));

    bool is_busy = answer_questions();
    for (FormerNode& former : restore_.nodes) {
      if (former.successor.empty() || std::exchange(former.has_labels, true)) continue;
      is_busy = true;
      site_.apply(*hand_over_placement({site_.store, world_.entropy, world_.now}, former.node,
                                       former.successor_id, former.messages));
    }
    for (RestoreItem& entry : restore_.items) {
      if (entry.has_ended() || entry.node.empty()) continue;
      is_busy = true;
      if (!world_.random.chance(0.8) ||
          std::exchange(entry.step, RestoreStep::kRunning) != RestoreStep::kRunning)
        continue;
      world_.require(
          restore_.is_chosen(entry.item) || find_rivals(entry.item).empty(),
          fmt::format("{} is restored without a question, although it may be a stand-in", entry.item.id));
      Machine& machine = *site_.machine_of(entry.node_id);
      const Data& data = site_.ensure_data(machine, entry.item.name);
      const bool is_original = data.content.writes > 0 && entry.item.was_copied_from(data.origin) &&
                               entry.item.loss != DataLoss::kEmptied;
      entry.origin = is_original ? data.origin : download_copy(target_, site_, machine, entry.item).origin;
      entry.step = RestoreStep::kDone;
      site_.apply(record_restored_volume(site_.store, entry.item, entry.node_id, world_.now));
    }
    return is_busy;
  }

  // Returns the other copies of that place which the user has been warned about, and has not given up.
  std::vector<BackupItem> find_rivals(const BackupItem& item) const {
    std::vector<BackupItem> rivals = backup_.manifest.items;
    std::erase_if(rivals, [&](const BackupItem& other) {
      return other.id == item.id || other.name != item.name || other.node_id != item.node_id ||
             !other.is_lost() || target_.content_of(other).writes == 0;
    });
    return rivals;
  }

  bool answer_questions() {
    for (const RestoreItem& entry : restore_.items) {
      std::vector<BackupItem> copies =
          entry.step == RestoreStep::kWaiting ? find_rivals(entry.item) : std::vector<BackupItem>();
      if (copies.empty() || restore_.is_chosen(entry.item)) continue;
      const uint64_t lineage = target_.content_of(entry.item).lineage;
      copies.push_back(entry.item);
      const BackupItem chosen = world_.random.pick(copies);
      world_.note("the user chooses " + chosen.id);
      for (const BackupItem& copy : copies) site_.replaced.insert(target_.content_of(copy).lineage);
      if (chosen.id != entry.item.id)
        std::erase_if(expected_, [lineage](const auto& slot) { return slot.second.lineage == lineage; });
      world_.require(choose_copy(restore_, chosen.id) != nullptr,
                     "the restore does not take the choice of " + chosen.id);
      return true;
    }
    return false;
  }

  void check_tasks() {
    for (const auto& [slot, data] : site_.mounted_data())
      if (const auto wanted = expected_.find(slot);
          wanted != expected_.end() && wanted->second != data->content)
        world_.require(false,
                       fmt::format("{}.{} has started with {}.{} instead of {}.{} in {}", std::get<0>(slot),
                                   std::get<1>(slot), data->content.lineage, data->content.writes,
                                   wanted->second.lineage, wanted->second.writes, std::get<2>(slot)));
  }

  // An update or a drain leaves a slot without a running task for a moment.
  void check_slots_stay_free() {
    Store store = site_.store;
    for (auto& [id, task] : store.tasks) task.desired_state = TaskState::kShutdown;
    RestoreState restore = restore_;
    const Machine& own = site_.machines.front();
    const RestorePlacement placement = place_items(&store, own.node_id, own.name, restore, &inventories_);
    for (const auto& [key, nodes] : placement.holds)
      world_.require(store.cluster.restore_holds.contains(key), key + " is held again after it has started");
  }

  // With as many nodes as before, the data of a complete backup must find a place.
  void check_progress() {
    std::string stuck;
    for (const RestoreItem& entry : restore_.items) {
      const auto is_expected = [&](const auto& slot) {
        return slot.second.lineage == target_.content_of(entry.item).lineage;
      };
      world_.note(fmt::format("{}@{}: {} on {}: {} {}", entry.item.name, entry.item.node, name_of(entry.step),
                              entry.node, entry.message, encode_json(entry.item.owners)));
      if (backup_.summary.is_complete && !entry.has_ended() && std::ranges::any_of(expected_, is_expected))
        stuck =
            fmt::format("{} from {} is not restored: {}", entry.item.name, entry.item.node, entry.message);
    }
    world_.require(stuck.empty(), stuck);
  }

  const Target& target_;
  World& world_;
  const StoredBackup& backup_;
  std::vector<Machine> survivors_;
  std::map<SlotMount, Content> expected_;
  RestoreState restore_;
  Site site_;
  NodeInventories inventories_;
};

}  // namespace

Site restore_site(const Target& target, const Site& lost, std::vector<Machine> survivors) {
  return WholeRestore(target, lost, std::move(survivors)).run();
}

void restore_older_copy(const Target& target, Site& site, Machine& machine, const BackupItem& item) {
  // A bind mount's directory is set aside as a whole.
  if (item.kind == BackupKind::kBind && machine.data.contains(item.name))
    machine.data[item.name].origin.created = site.world->now += 1ms;
  const Content newer = site.ensure_data(machine, item.name).content;
  site.decisions.push_back(download_copy(target, site, machine, item));
  // What a volume sets aside is a new item, whose first upload may fail.
  if (!site.decisions.back().saved_as.empty()) site.promised.erase(newer.lineage);
  // The restored data has a future of its own. If it is the last copy, nothing else has to stay.
  if (const Content copy = target.content_of(item);
      site.promised.contains(copy.lineage) && site.promised.at(copy.lineage) == copy.writes)
    site.promised.erase(copy.lineage);
  machine.data.at(item.name).content.lineage = site.world->next_number++;
  site.apply(record_restored_volume(site.store, item, machine.node_id, site.world->now));
}

void restore_vanished(const Target& target, Site& site, const BackupItem& item) {
  const BackupManifest& manifest = target.newest(site)->manifest;
  const auto found = find_item(manifest, {.name = item.id});
  site.world->require(found && found->copy.snapshot == item.copy.snapshot,
                      "the ID does not select the vanished item");
  Machine* home = site.machine_of(find_home_node(site.store, item));
  Machine& machine = home ? *home : site.machines.front();
  if (!machine.is_up || !check_no_other_owner(site.store, manifest, item, machine.node_id)) return;
  site.decisions.push_back(download_copy(target, site, machine, item));
  site.apply(record_restored_volume(site.store, item, machine.node_id, site.world->now));
}

}  // namespace panal::backup_sim
