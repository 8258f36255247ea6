#include "recovery/restore/plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "model/cluster_state.h"
#include "model/labels.h"
#include "recovery/backups/item_records.h"
#include "recovery/restore/succession.h"
#include "recovery/state/item_users.h"
#include "recovery/state/project_files.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/stacks/home.h"

namespace panal {
namespace {

constexpr size_t kMaxMissingEntries = 50;

// A copy that has failed may have had data.
bool may_have_data(const BackupItem& item) { return item.has_data() || !item.has_copy(); }

void skip_copy(RestoreItem& entry, std::string_view reason) {
  entry.step = RestoreStep::kSkipped;
  entry.message = reason;
  if (entry.item.has_data())
    entry.message +=
        fmt::format("; \"panal backup restore --volume {} --to NAME\" gets this one", entry.item.id);
}

void skip_displaced_records(std::vector<RestoreItem>& items) {
  std::map<ItemPlace, RestoreItem*> best;
  for (RestoreItem& entry : items) {
    if (entry.item.is_superseded()) {
      skip_copy(entry, "other data has taken its place");
      continue;
    }
    RestoreItem*& chosen = best.try_emplace(place_of(entry.item), &entry).first->second;
    if (chosen == &entry) continue;
    RestoreItem& other = is_better_record(entry.item, chosen->item) ? *std::exchange(chosen, &entry) : entry;
    skip_copy(other, other.item.has_data() ? "other data has taken its place" : "it is empty");
  }
}

// Returns the Compose project that alone uses the item, or an empty string.
std::string find_project(const BackupItem& item) {
  std::set<std::string> projects;
  for (const BackupOwner& owner : item.owners)
    projects.insert(owner.container.contains('/') ? split(owner.container, '/').front() : "");
  if (projects.empty()) return label_value(item.labels, "com.docker.compose.project");
  return projects.size() == 1 ? *projects.begin() : "";
}

// A project's former home may still have its data, and even run it if that machine was replaced and has
// returned. Such a copy must not take the place of the home's.
void skip_copies_outside_homes(const Store& backup, std::vector<RestoreItem>& items) {
  std::set<std::pair<std::string, std::string>> at_home;  // by project and hold key
  std::vector<RestoreItem*> elsewhere;
  for (RestoreItem& entry : items) {
    const auto history = backup.stacks.find(find_project(entry.item));
    if (entry.has_ended() || !entry.item.is_per_node() || entry.item.is_node_image ||
        history == backup.stacks.end() || !history->second.home)
      continue;
    const ProjectHome& home = *history->second.home;
    const Node* node = stacks::find_home_node(backup, home);
    if (entry.item.node_id != (node ? node->meta.id : home.node_id))
      elsewhere.push_back(&entry);
    else if (may_have_data(entry.item))
      at_home.emplace(history->first, hold_key(entry.item));
  }
  for (RestoreItem* entry : elsewhere)
    if (const std::string project = find_project(entry->item);
        at_home.contains({project, hold_key(entry->item)}))
      skip_copy(*entry, "project " + project + " uses the copy at its home");
}

// Gives each slot of a service its own newest copy of each volume and bind mount.
class CopyChooser {
 public:
  CopyChooser(const Store& backup, std::vector<RestoreItem>& items) : backup_(backup) {
    const DataLocations locations(backup);
    for (RestoreItem& entry : items) {
      if (entry.has_ended() || !entry.item.is_per_node() || entry.item.is_node_image) continue;
      locations.update_owners(entry.item);
      by_key_[hold_key(entry.item)].push_back(&entry);
    }
  }

  void run() {
    for (const auto& [key, copies] : by_key_) {
      const std::vector<const Service*> services = services_needing(backup_, copies.front()->item);
      const bool is_cluster_volume = backup_.volume_by_name(copies.front()->item.name) != nullptr;
      Owners owners;
      if (!is_cluster_volume)
        for (const Service* service : services) choose(*service, copies, owners);
      const bool has_chosen = is_cluster_volume || !owners.empty();
      for (RestoreItem* entry : copies) {
        std::erase_if(entry->item.owners, [](const BackupOwner& owner) { return owner.container.empty(); });
        entry->item.owners.insert(entry->item.owners.end(), owners[entry].begin(), owners[entry].end());
        if (is_cluster_volume || (has_chosen && entry->item.owners.empty()))
          skip_copy(*entry, "its services use another copy");
      }
    }
  }

 private:
  using Owners = std::map<RestoreItem*, std::set<BackupOwner>>;

  // The restored service numbers its slots from 1. Returns the new number of each old one.
  std::map<uint64_t, uint64_t> renumber_slots(const Service& service) const {
    std::set<uint64_t> old_slots;
    for (const std::string& id : backup_.indexes.tasks_by_service(service.meta.id))
      if (should_run(*backup_.task(id))) old_slots.insert(backup_.task(id)->slot);
    std::map<uint64_t, uint64_t> numbers;
    auto high = old_slots.upper_bound(desired_replicas(service));
    for (uint64_t slot = 1; slot <= desired_replicas(service); ++slot)
      numbers[old_slots.contains(slot) || high == old_slots.end() ? slot : *high++] = slot;
    return numbers;
  }

  // Whether the owner has left the data to another service, or can no longer run beside that one.
  bool has_ceded(const BackupOwner& owner, const BackupItem& item) const {
    const Node* node = backup_.node(item.node_id);
    const auto stays = [&](const BackupOwner& user) {
      const Service* service = service_of(backup_, user);
      return service && !user.has_left && (!node || satisfies_placement(service->spec.task, *node));
    };
    return !stays(owner) && std::ranges::any_of(item.owners, stays);
  }

  void choose(const Service& service, const std::vector<RestoreItem*>& copies, Owners& owners) const {
    const std::string& name = service.spec.name;
    std::vector<std::pair<RestoreItem*, BackupOwner>> uses;
    for (RestoreItem* entry : copies)
      for (const BackupOwner& owner : entry->item.owners)
        if (owner.service == name && !has_ceded(owner, entry->item)) uses.emplace_back(entry, owner);
    // A service that is not known to have run would have found such data.
    const bool is_guess = uses.empty();
    for (RestoreItem* entry : copies)
      if (is_guess && entry->item.owners.empty()) uses.emplace_back(entry, BackupOwner{name});

    const bool has_slots =
        !has_one_slot(service) && service.spec.mode == ServiceMode::kReplicated && !is_guess;
    if (!has_slots && !has_one_slot(service)) {
      for (const auto& [entry, owner] : uses)
        if (entry->item.loss != DataLoss::kNodeGone || uses.size() == 1) owners[entry].insert({name});
      return;
    }
    std::ranges::stable_sort(uses, std::greater(), [](const auto& use) {
      const BackupItem& item = use.first->item;
      return std::tuple(may_have_data(item), !use.second.has_left, !item.has_vanished(), item.is_in_use,
                        item.copy.time);
    });
    if (!has_slots && !uses.empty()) owners[uses.front().first].insert({name});
    auto open_slots = has_slots ? renumber_slots(service) : std::map<uint64_t, uint64_t>();
    for (const auto& [entry, owner] : uses)
      if (const auto slot = open_slots.extract(owner.slot)) owners[entry].insert({name, slot.mapped()});
  }

  const Store& backup_;
  std::map<std::string, std::vector<RestoreItem*>> by_key_;
};

// A task creates the volume if its own mount has the options.
bool is_definition_needed(const BackupItem& definition, const Store* backup) {
  if (!backup) return true;
  const std::vector<const Service*> services = services_needing(*backup, definition);
  return services.empty() || !std::ranges::all_of(services, [&](const Service* service) {
           return declares_volume(*service, definition);
         });
}

std::vector<FormerNode> list_former_nodes(const BackupManifest& manifest, const Store* backup) {
  std::vector<FormerNode> nodes;
  for (BackupNode node : manifest.nodes) {
    if (node.removed_after != WallTime{} &&
        std::ranges::count(manifest.items, node.id, &BackupItem::node_id) == 0)
      continue;
    const bool has_records =
        !std::exchange(node.containers, {}).empty() || (backup && !list_home_releases(*backup, node).empty());
    nodes.push_back(
        {.node = std::move(node), .containers = has_records ? RestoreStep::kPending : RestoreStep::kSkipped});
  }
  // The manifest of a release before 0.15.0 lacks them.
  if (nodes.empty() && backup)
    for (const auto& [id, node] : backup->nodes)
      nodes.push_back({.node = describe_node(node), .containers = RestoreStep::kSkipped});
  return nodes;
}

// A name stands for the node that had it last, also in constraints.
void rename_replaced_nodes(RestoreState& restore) {
  std::map<std::string, size_t> counts;
  std::map<std::string, std::string> names;
  for (const FormerNode& former : restore.nodes) ++counts[former.node.name];
  for (FormerNode& former : restore.nodes)
    if (BackupNode& node = former.node; node.is_absent && counts[node.name] > 1)
      names[node.id] = node.name += "-" + node.id.substr(0, 6);
  for (RestoreItem& entry : restore.items)
    if (names.contains(entry.item.node_id)) entry.item.node = names[entry.item.node_id];
}

}  // namespace

bool is_better_record(const BackupItem& a, const BackupItem& b) {
  const auto rank = [](const BackupItem& item) {
    return std::tuple(item.has_data() || item.is_definition, !item.has_vanished(), item.copy.time);
  };
  return rank(a) > rank(b);
}

RestoreState begin_restore(const BackupManifest& manifest, const Store* backup) {
  RestoreState restore{manifest.id, manifest.time, manifest.has_swarm};
  restore.nodes = list_former_nodes(manifest, backup);
  for (const BackupItem& item : manifest.items) {
    RestoreItem& entry = restore.items.emplace_back(RestoreItem{item});
    const ClusterVolume* volume =
        backup && item.kind == BackupKind::kClusterVolume ? backup->volume_by_name(item.name) : nullptr;
    if (!volume) continue;
    entry.former_copies = volume->replicas;
    entry.former_copies.insert(entry.former_copies.begin(), volume->primary);
  }
  for (const BackupItem& definition : manifest.definitions)
    if (find_former_node(restore.nodes, definition.node_id) && is_definition_needed(definition, backup))
      restore.items.push_back({definition});
  rename_replaced_nodes(restore);
  skip_displaced_records(restore.items);
  if (backup) CopyChooser(*backup, restore.items).run();
  if (backup) skip_copies_outside_homes(*backup, restore.items);
  // With fewer nodes than copies, the first ones get a place.
  std::ranges::stable_sort(restore.items, std::greater(), [](const RestoreItem& entry) {
    return std::tuple(!entry.has_ended(), !entry.item.is_per_node(), !entry.item.has_vanished(),
                      entry.item.is_in_use, !entry.item.owners.empty());
  });

  for (const BackupGap& gap : manifest.gaps) restore.missing.push_back(gap.message);
  restore.missing.insert(restore.missing.end(), manifest.uncovered.begin(), manifest.uncovered.end());
  if (restore.missing.size() > kMaxMissingEntries) restore.missing.resize(kMaxMissingEntries);
  return restore;
}

void add_uncovered_data(const Store& backup, const std::vector<std::string>& survivors,
                        BackupManifest& manifest) {
  std::set<ItemPlace> listed;
  for (const auto* list : {&manifest.items, &manifest.definitions})
    for (const BackupItem& item : *list) listed.insert(place_of(item));
  const auto add = [&](BackupKind kind, const std::string& name, const std::string& node_id) {
    const Node* node = backup.node(node_id);
    if (!node ||
        std::ranges::count(survivors, node_id) + std::ranges::count(survivors, display_name(*node)) == 0)
      return;
    const BackupItem item{
        .kind = kind, .name = name, .node_id = node_id, .node = display_name(*node), .is_uncovered = true};
    if (listed.insert(place_of(item)).second) manifest.items.push_back(item);
  };
  for (const auto& [id, volume] : backup.volumes)
    for (const std::string& node_id : member_nodes(volume))
      if (volume.has_data && !volume.removal && !volume.is_removed)
        add(BackupKind::kClusterVolume, volume.name, node_id);
  for (const auto& [id, node] : backup.nodes)
    for (const LocalVolumeUse& use : node.local_volumes)
      if (service_of(backup, {use.service})) add(BackupKind::kLocalVolume, use.volume, id);
  for (const auto& [id, task] : backup.tasks) {
    if (task.slot == 0 || task.status.state != TaskState::kRunning) continue;
    for (const std::string& volume : local_volume_names(backup, task))
      add(BackupKind::kLocalVolume, volume, task.node_id);
    for (const Mount& mount : task.spec.container.mounts)
      if (mount.type == "bind" && !mount.read_only && !mount.source.ends_with(".sock"))
        add(BackupKind::kBind, clean_absolute_path(mount.source), task.node_id);
  }
}

void forget_nodes(Store& backup, Entropy& entropy) {
  backup.nodes.clear();
  // A completed task stays, so that a job or a one-time migration does not run again.
  std::erase_if(backup.tasks,
                [](const auto& entry) { return entry.second.status.state != TaskState::kComplete; });
  for (auto& [id, service] : backup.services) service.rebalance.reset();
  // The tasks wait for their data, which an atomic deployment would take for a failure.
  for (auto& [name, history] : backup.stacks) history.deployments.clear();
  backup.cluster.lost_volumes.clear();
  backup.cluster.has_outdated_backup = false;

  // The leader creates each volume again. With a new ID, a copy on a machine that turns up cannot pass for
  // it.
  std::map<std::string, ClusterVolume> volumes;
  for (const auto& [id, old] : backup.volumes) {
    if (old.removal || old.is_removed) continue;
    ClusterVolume volume;
    volume.meta = old.meta;
    volume.meta.id = entropy.swarm_id();
    volume.name = old.name;
    volume.labels = old.labels;
    volume.driver_options = old.driver_options;
    volume.options = old.options;
    volumes[volume.meta.id] = volume;
  }
  backup.volumes = std::move(volumes);
}

void remove_backup_options(Labels& options) {
  std::erase_if(options, [](const auto& option) { return option.first.starts_with("backup"); });
}

void remove_backup_options(Store& backup) {
  for (auto& [id, volume] : backup.volumes) {
    remove_backup_options(volume.driver_options);
    volume.options.backup_directory.clear();
  }
  for (auto& [id, service] : backup.services)
    for (Mount& mount : service.spec.task.container.mounts) remove_backup_options(mount.driver_options);
}

std::vector<ItemDecision> conclude_restore(const RestoreState& restore) {
  std::set<ItemPlace> answered;
  for (const RestoreItem& entry : restore.items)
    if (restore.is_chosen(entry.item)) answered.insert(place_of(entry.item));
  std::vector<ItemDecision> decisions;
  for (const RestoreItem& entry : restore.items) {
    const BackupItem& item = entry.item;
    if (item.id.empty() || !item.has_copy() || (item.kind == BackupKind::kImage && !item.is_node_image))
      continue;
    if (entry.has_kept_original && item.has_vanished()) continue;
    if (entry.step == RestoreStep::kDone)
      decisions.push_back({.item_id = item.id,
                           .snapshot = item.copy.snapshot,
                           .node_id = entry.node_id,
                           .origin = entry.origin});
    else
      decisions.push_back(
          {.item_id = item.id, .is_declined = answered.contains(place_of(item)) && !restore.is_chosen(item)});
  }
  return decisions;
}

}  // namespace panal
