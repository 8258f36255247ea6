#include "recovery/restore/item_selection.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "model/cluster_state.h"
#include "recovery/backups/item_records.h"
#include "recovery/restore/overlaps.h"
#include "recovery/restore/plan.h"
#include "recovery/state/item_users.h"
#include "swarm/volumes/mounts.h"

namespace panal {

std::vector<BackupItem> find_named_items(const BackupManifest& manifest, const std::string& name,
                                         const std::string& node) {
  const std::string wanted = name.starts_with('/') ? clean_absolute_path(name) : name;
  std::vector<BackupItem> found;
  for (const BackupItem& item : manifest.items)
    if ((item.name == wanted || item.id == name) &&
        (node.empty() || node == item.node || node == item.node_id))
      found.push_back(item);
  return found;
}

Result<BackupItem> find_item(const BackupManifest& manifest, const BackupSelection& selection) {
  std::vector<BackupItem> found = find_named_items(manifest, selection.name, selection.node);
  std::erase_if(found, [&selection](const BackupItem& item) {
    return item.kind == BackupKind::kImage && item.id != selection.name;
  });
  if (found.empty())
    return fail(Code::kNotFound, fmt::format("backup {} has no volume {}{}: \"panal backup show\" lists what "
                                             "it has, and --at selects another backup",
                                             manifest.id, selection.name,
                                             selection.node.empty() ? "" : " from " + selection.node));
  if (!std::ranges::all_of(found, &BackupItem::is_superseded))
    std::erase_if(found, [](const BackupItem& item) { return item.is_superseded(); });
  if (std::ranges::any_of(found, &BackupItem::has_data))
    std::erase_if(found, [all = found](const BackupItem& item) {
      // Another node's copy is no substitute for one that has failed.
      return !item.has_data() &&
             (item.has_copy() || std::ranges::count(all, item.node_id, &BackupItem::node_id) > 1);
    });
  if (found.size() > 1) {
    std::vector<std::string> copies;
    copies.reserve(found.size());
    for (const BackupItem& item : found)
      copies.push_back(fmt::format("{} (ID {}{}{})", item.node, item.id,
                                   item.has_vanished() ? ", the last copy of what " : "",
                                   item.has_vanished() ? describe(item.loss) : ""));
    return fail(Code::kInvalid,
                fmt::format("backup {} has {} from {}: choose one with {}its ID as the --volume", manifest.id,
                            selection.name, join(copies, ", "),
                            found.front().node == found.back().node ? "" : "--node, or with "));
  }
  if (!found.front().has_copy())
    return fail(Code::kNotFound, fmt::format("backup {} has no copy of {}: {}", manifest.id, selection.name,
                                             found.front().error));
  return found.front();
}

std::vector<BackupItem> find_items_of_node(const BackupManifest& manifest, const std::string& node_id) {
  std::map<ItemPlace, const BackupItem*> best;
  for (const auto* list : {&manifest.items, &manifest.definitions})
    for (const BackupItem& item : *list) {
      if (item.node_id != node_id || item.is_superseded()) continue;
      if (const BackupItem*& chosen = best[place_of(item)]; !chosen || is_better_record(item, *chosen))
        chosen = &item;
    }
  std::vector<BackupItem> items;
  items.reserve(best.size());
  for (const auto& [place, item] : best) items.push_back(*item);
  std::ranges::stable_sort(items, std::greater(), &BackupItem::host_path);
  std::ranges::stable_partition(items, [&best](const BackupItem& item) {
    return item.host_path().empty() ||
           std::ranges::none_of(best, [&item](const auto& other) { return covers(*other.second, item); });
  });
  return items;
}

// A backup of a release before 0.15.0 has no owners.
static std::set<BackupOwner> owners_of(const BackupItem& item, const Store* store) {
  std::set<BackupOwner> owners;
  for (const BackupOwner& owner : item.owners) owners.insert({owner.service, owner.slot, owner.container});
  if (owners.empty() && store)
    for (const Service* service : services_needing(*store, item)) owners.insert({service->spec.name});
  return owners;
}

std::vector<BackupItem> find_item_group(const BackupManifest& manifest, const BackupItem& item,
                                        const Store* store) {
  const std::set<BackupOwner> owners = owners_of(item, store);
  std::vector<BackupItem> group;
  for (const BackupItem& other : find_items_of_node(manifest, item.node_id)) {
    const auto is_shared = [&owners](const BackupOwner& owner) { return owners.contains(owner); };
    if (place_of(other) == place_of(item))
      group.push_back(item);
    else if (other.has_copy() && other.image_id.empty() && item.image_id.empty() &&
             std::ranges::any_of(owners_of(other, store), is_shared))
      group.push_back(other);
  }
  return group;
}

std::string find_home_node(const Store& store, const BackupItem& item) {
  const DataLocations locations(store);
  std::set<std::string> nodes;
  for (const BackupOwner& owner : owners_of(item, &store))
    if (const std::string id = locations.node_of(owner, item); !id.empty()) nodes.insert(id);
  if (nodes.size() == 1) return *nodes.begin();
  return store.node(item.node_id) ? item.node_id : "";
}

Result<> check_no_other_owner(const Store& store, const BackupManifest& manifest, const BackupItem& item,
                              const std::string& node_id) {
  if (node_id == item.node_id || !item.is_per_node() || item.is_node_image || item.is_definition) return {};
  BackupItem there{.kind = item.kind, .name = item.name, .node_id = node_id};
  for (const BackupItem& other : manifest.items)
    if (place_of(other) == place_of(there) && !other.has_vanished()) there.owners = other.owners;
  DataLocations(store).update_owners(there);
  const std::set<BackupOwner> owners = owners_of(item, &store);
  for (const BackupOwner& other : there.owners) {
    // A slot that has moved to another replica's node must not replace that one's data.
    const Service* service = service_of(store, other);
    const auto is_same = [&](const BackupOwner& owner) {
      return owner.service == other.service && owner.container == other.container &&
             (owner.slot == other.slot || owner.slot == 0 || (service && desired_replicas(*service) == 1));
    };
    if (other.has_left || (other.container.empty() && !service_of(store, other)) ||
        std::ranges::any_of(owners, is_same))
      continue;
    return fail(
        Code::kConflict,
        fmt::format(
            "{} on {} has the data of {}: choose another node with --to-node, or another name with --to",
            item.name, node_name(store, node_id), other.service + other.container));
  }
  return {};
}

Result<> check_owners_stopped(const Store& store, const BackupItem& item, const std::string& node_id) {
  for (const BackupOwner& owner : item.owners) {
    const Service* service = service_of(store, owner);
    if (!service || is_job(service->spec.mode) || owner.has_left) continue;
    for (const std::string& id : store.indexes.tasks_by_service(service->meta.id)) {
      const ClusterTask& task = *store.task(id);
      if (!should_run(task) || !is_placed(task) || task.node_id == item.node_id) continue;
      if (!has_one_slot(*service) && task.node_id == node_id && task.slot == owner.slot)
        return fail(Code::kConflict,
                    fmt::format("service {0} has started on {1} without its {2}: run \"panal node update "
                                "--availability drain {1}\" first",
                                owner.service, node_name(store, node_id), item.description()));
      if (has_one_slot(*service))
        return fail(Code::kConflict,
                    fmt::format("service {0} has started on {1} without its {2}: run \"panal service scale "
                                "{0}=0\" first, and scale it up afterwards",
                                owner.service, node_name(store, task.node_id), item.description()));
    }
  }
  return {};
}

std::string explain_lost_primary(const std::string& volume) {
  return fmt::format(
      "volume {0} has lost its node: run \"panal volume failover {0}\"; without a replica, remove its "
      "services, run "
      "\"panal volume rm --force {0}\" and \"panal backup restore --volume {0}\", and deploy them again",
      volume);
}

bool is_of_global_service(const Store& store, const BackupItem& item) {
  return !item.owners.empty() && std::ranges::all_of(item.owners, [&store](const BackupOwner& owner) {
    return service_of(store, owner) && service_of(store, owner)->spec.mode == ServiceMode::kGlobal;
  });
}

}  // namespace panal
