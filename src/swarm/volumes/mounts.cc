#include "swarm/volumes/mounts.h"

#include <algorithm>

#include "base/text.h"
#include "model/cluster_state.h"

namespace panal {

bool is_cluster_mount(const Store& store, const Mount& mount) {
  if (mount.type != "volume") return false;
  return mount.driver_name == kClusterVolumeDriver ||
         (mount.driver_name.empty() && store.volume_by_name(mount.source));
}

std::vector<std::string> cluster_volume_names(const Store& store, const TaskSpec& spec) {
  std::set<std::string> names;
  for (const Mount& mount : spec.container.mounts)
    if (is_cluster_mount(store, mount)) names.insert(mount.source);
  return {names.begin(), names.end()};
}

bool mounts_volume(const Store& store, const TaskSpec& spec, const std::string& name) {
  return std::ranges::any_of(spec.container.mounts, [&](const Mount& mount) {
    return mount.source == name && is_cluster_mount(store, mount);
  });
}

std::vector<const Service*> services_mounting(const Store& store, const std::string& name) {
  std::vector<const Service*> services;
  for (const auto& id : store.indexes.services_by_volume(name))
    if (const Service* service = store.service(id); mounts_volume(store, service->spec.task, name))
      services.push_back(service);
  return services;
}

SharedVolumes find_shared_volumes(const Store& store, const ClusterVolume& volume) {
  SharedVolumes shared{.volume_ids = {volume.meta.id}, .service_ids = {}};
  if (volume.is_removed || volume.removal) return shared;  // Its name may belong to a new volume.
  std::vector<std::string> unvisited = {volume.name};
  while (!unvisited.empty()) {
    const auto services = services_mounting(store, unvisited.back());
    unvisited.pop_back();
    for (const Service* service : services) {
      if (!shared.service_ids.insert(service->meta.id).second) continue;
      for (const std::string& name : cluster_volume_names(store, service->spec.task))
        if (const ClusterVolume* other = store.volume_by_name(name);
            other && shared.volume_ids.insert(other->meta.id).second)
          unvisited.push_back(name);
    }
  }
  return shared;
}

Result<> check_volume_replicas_label(const Node& node, const Labels& labels) {
  const auto label = labels.find(kVolumeReplicasLabel), before = node.spec.labels.find(kVolumeReplicasLabel);
  if (label == labels.end() || (before != node.spec.labels.end() && before->second == label->second))
    return {};
  const auto is_allowed = [](unsigned char c) {
    return c < 0x80 && (std::isalnum(c) != 0 || std::string_view("_.-*?").contains(static_cast<char>(c)));
  };
  for (const std::string& pattern : split(label->second, ','))
    if (!std::ranges::all_of(trim(pattern), is_allowed))
      return fail(Code::kInvalid, "invalid pattern \"" + to_utf8(pattern) + "\" in the node label " +
                                      label->first +
                                      ": use volume names with the wildcards * and ?, separated by commas");
  return {};
}

bool accepts_replica(const Node& node, const std::string& volume_name) {
  const auto label = node.spec.labels.find(kVolumeReplicasLabel);
  return label != node.spec.labels.end() &&
         std::ranges::any_of(split(label->second, ','), [&](const std::string& pattern) {
           return glob_match(trim(pattern), volume_name);
         });
}

std::string node_name(const Store& store, const std::string& node_id) {
  const Node* node = store.node(node_id);
  return node ? display_name(*node) : node_id;
}

}  // namespace panal
