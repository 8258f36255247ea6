#include "recovery/state/item_users.h"

#include <algorithm>

#include "base/path.h"
#include "model/cluster_state.h"
#include "swarm/spec/held_tasks.h"

namespace panal {

static bool may_expand_to(std::string source, const std::string& name) {
  for (size_t open = source.find("{{"); open != source.npos; open = source.find("{{", open))
    source.replace(open, std::min(source.find("}}", open), source.size()) + 2 - open, "*");
  return glob_match(source, name);
}

std::vector<const Service*> services_needing(const Store& store, const BackupItem& item) {
  const auto is_item = [&item](const Mount& mount) {
    if (item.kind == BackupKind::kBind)
      return mount.type == "bind" && may_expand_to("/" + clean_path(mount.source), item.name);
    return mount.type == "volume" && may_expand_to(mount.source, item.name);
  };
  std::vector<const Service*> services;
  for (const auto& [id, service] : store.services)
    if (std::ranges::any_of(service.spec.task.container.mounts, is_item)) services.push_back(&service);
  return services;
}

bool declares_volume(const Service& service, const BackupItem& volume) {
  return std::ranges::any_of(service.spec.task.container.mounts, [&volume](const Mount& mount) {
    return may_expand_to(mount.source, volume.name) && mount.driver_options == volume.options &&
           (mount.driver_name == "local" ? "" : mount.driver_name) == volume.driver;
  });
}

BackupNode describe_node(const Node& node) {
  return {.id = node.meta.id,
          .name = display_name(node),
          .labels = node.spec.labels,
          .is_worker = node.spec.role == NodeRole::kWorker};
}

const Service* service_of(const Store& store, const BackupOwner& owner) {
  const auto& ids = store.indexes.services_by_name(owner.service);
  return ids.empty() ? nullptr : store.service(*ids.begin());
}

bool has_one_slot(const Service& service) {
  return service.spec.mode == ServiceMode::kReplicatedJob ||
         (service.spec.mode == ServiceMode::kReplicated && desired_replicas(service) <= 1);
}

std::string hold_key(const BackupItem& item) {
  if (item.kind == BackupKind::kBind) return "bind" + item.name;
  if (item.is_node_image) return "container-image/" + item.name;
  return (item.kind == BackupKind::kImage ? "image/" : "volume/") + item.name;
}

DataLocations::DataLocations(const Store& store) : store_(store) {
  for (const auto& [id, task] : store.tasks) {
    const Node* node = store.node(task.node_id);
    const Service* service = store.service(task.service_id);
    const bool is_running = task.status.state == TaskState::kRunning;
    if (!node || !service || task.spec.container.mounts.empty() || (!is_running && !ran_longer_than(task, 0)))
      continue;
    const uint64_t slot = service->spec.mode == ServiceMode::kReplicated ? task.slot : 0;
    for (const std::string& key : restore_keys(task, *node)) {
      users_[{key, task.node_id}].insert({service->spec.name, slot});
      if (is_running && should_run(task) && (slot != 0 || has_one_slot(*service)))
        nodes_[{key, service->spec.name, has_one_slot(*service) ? 0 : slot}] = task.node_id;
    }
  }
  for (const auto& [id, node] : store.nodes)
    for (const LocalVolumeUse& use : node.local_volumes) {
      const std::string key = hold_key({.name = use.volume});
      const Service* service = service_of(store, {use.service});
      if (service && has_one_slot(*service) && nodes_.try_emplace({key, use.service, 0}, id).second)
        users_[{key, id}].insert({use.service, service->spec.mode == ServiceMode::kReplicated ? 1u : 0u});
    }
}

std::string DataLocations::node_of(const BackupOwner& owner, const BackupItem& item) const {
  const Service* service = service_of(store_, owner);
  const auto found =
      nodes_.find({hold_key(item), owner.service, service && has_one_slot(*service) ? 0 : owner.slot});
  return found == nodes_.end() ? "" : found->second;
}

void DataLocations::update_owners(BackupItem& item) const {
  if (const auto users = users_.find({hold_key(item), item.node_id}); users != users_.end()) {
    std::erase_if(item.owners, [this](const BackupOwner& owner) {
      return !owner.service.empty() && !service_of(store_, owner);
    });
    std::set<BackupOwner> added = users->second;
    for (const BackupOwner& owner : item.owners) added.erase({owner.service, owner.slot});
    // Tasks that run now have never seen data that has vanished.
    if (!item.has_vanished() || item.owners.empty())
      item.owners.insert(item.owners.end(), added.begin(), added.end());
  }
  for (BackupOwner& owner : item.owners)
    if (const std::string node_id = node_of(owner, item); !node_id.empty())
      owner.has_left = node_id != item.node_id;
}

}  // namespace panal
