#include "recovery/node/inventory.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "image/reference.h"
#include "node/image_gc/image_holder.h"

namespace panal {

namespace {

class InventoryBuilder {
 public:
  InventoryBuilder(const BackupEngine& engine, const ServiceLabels& service_labels)
      : engine_(engine), users_(engine.containers, service_labels) {}

  void add_cluster_volumes() {
    for (ExportableVolume& volume : engine_.trees.list())
      add({.kind = BackupKind::kClusterVolume,
           .name = std::move(volume.name),
           .labels = std::move(volume.labels),
           .options = std::move(volume.options),
           .copy = {.time = volume.time}})
          .is_replica = !volume.is_primary;
  }

  void add_local_volumes() {
    for (const auto& [name, volume] : engine_.volumes.all()) {
      if (volume.anonymous || volume.driver == kClusterVolumeDriver) continue;
      if (volume.driver != "local")
        uncovered_.insert(fmt::format("volume {}: its data is with the plugin {}", name, volume.driver));
      else if (volume.options.contains("device"))
        uncovered_.insert(fmt::format("volume {}: its data is on the device that its options name", name));
      else
        add({.kind = BackupKind::kLocalVolume, .name = name, .labels = volume.labels});
    }
  }

  void add_mounts(const Container& container) {
    std::vector<std::string> wanted;
    for (const std::string& path : split(users_.label_of(container, kBackupBindsLabel), ','))
      if (!trim(path).empty()) wanted.push_back(clean_absolute_path(std::string(trim(path))));
    const bool is_ended_task = container.managed_by_swarm && !is_up(container.state.phase);
    const std::string owner =
        container.managed_by_swarm
            ? "service " + label_value(container.config.labels, "com.docker.swarm.service.name")
            : "container " + clean_path(container.name);

    std::set<std::string> unmatched(wanted.begin(), wanted.end());
    for (const MountPoint& mount : container.mounts) {
      const std::string source = mounted_path(mount);
      bool is_wanted = false;
      for (const std::string& name :
           {source, clean_absolute_path(mount.source), clean_absolute_path(mount.destination)}) {
        is_wanted = is_wanted || std::ranges::count(wanted, name) > 0;
        unmatched.erase(name);
      }
      const auto volume = engine_.volumes.find(mount.name);
      if (mount.type == "volume" && volume && (*volume)->anonymous && !is_ended_task)
        uncovered_.insert(
            fmt::format("the anonymous volume at {} in {}: give it a name", mount.destination, owner));
      if (mount.type != "bind") continue;
      // The upload refuses a directory above the data root, which makes the backup partial.
      const bool has_user_data = !is_system_path(source) || (is_above_data_root(source) && !is_ended_task);
      if (is_wanted && has_user_data)
        included_binds_.insert(source);
      else if (is_wanted)
        uncovered_.insert(fmt::format("bind mount {} of {}: it is a system path", source, owner));
      else if (has_user_data && source != "/" && !is_ended_task)
        other_binds_.emplace(source, owner);
    }
    if (is_ended_task) return;
    for (const std::string& path : unmatched)
      uncovered_.insert(fmt::format("{} in the label {} of {}: no mount has this source or target", path,
                                    kBackupBindsLabel, owner));
  }

  void add_binds() {
    for (const std::string& path : included_binds_) add({.kind = BackupKind::kBind, .name = path});
    for (const auto& [path, owner] : other_binds_)
      if (!included_binds_.contains(path))
        uncovered_.insert(fmt::format("bind mount {} of {}: the label {} does not list it", path, owner,
                                      kBackupBindsLabel));
  }

  void add_image(const std::string& reference) {
    const auto held = find_held_image(engine_.images, reference);
    const auto ref = parse_tagged_reference(reference);
    if (!held || !ref) return;
    const NamedImage image = *engine_.images.catalog().resolve_content(reference);
    const std::string tag = ref->familiar_name() + ":" + ref->tag;
    NodeInventory::Entry& entry = add({.kind = BackupKind::kImage,
                                       .name = reference,
                                       .image_id = image.id(),
                                       .image_tag = std::ranges::count(image.tags(), tag) > 0 ? tag : ""});
    entry.is_in_registry = held->is_in_registry;
    entry.is_peer_copy = held->is_copy;
    entry.platform_count = static_cast<int64_t>(held->variants.size());
  }

  NodeInventory finish() { return {std::move(entries_), {uncovered_.begin(), uncovered_.end()}}; }

 private:
  NodeInventory::Entry& add(BackupItem item) {
    item.is_in_use = std::ranges::any_of(users_.of(item),
                                         [](const LivePtr& user) { return is_up(user->record.state.phase); });
    const bool is_skipped = users_.mode_of(item) == BackupMode::kSkip;
    return entries_.emplace_back(NodeInventory::Entry{std::move(item), is_skipped});
  }

  bool is_above_data_root(const std::string& path) const {
    return path != engine_.data_root && is_within(engine_.data_root, path);
  }

  // Such a path has no data of the user's, or would give restic the swarm's keys.
  bool is_system_path(const std::string& path) const {
    const std::string dir = path == "/" ? path : path + "/";
    for (const std::string& own : {engine_.data_root, engine_.exec_root})
      if (dir.starts_with(own + "/") || (own + "/").starts_with(dir)) return true;
    return std::ranges::any_of(std::array{"/proc/", "/sys/", "/dev/", "/var/run/", "/var/lib/docker/",
                                          "/etc/localtime/", "/etc/timezone/", "/run/docker", "/run/panal."},
                               [&dir](const char* prefix) { return dir.starts_with(prefix); });
  }

  const BackupEngine& engine_;
  const MountUsers users_;
  std::vector<NodeInventory::Entry> entries_;
  std::set<std::string> uncovered_, included_binds_;
  std::map<std::string, std::string> other_binds_;  // the owners by path
};

}  // namespace

NodeInventory take_inventory(const BackupEngine& engine, const NodeRequest& request, OwnImages own_images) {
  InventoryBuilder inventory(engine, request.service_labels);
  inventory.add_cluster_volumes();
  inventory.add_local_volumes();
  std::set<std::string> images(request.images.begin(), request.images.end());
  for (const auto& [id, live] : engine.containers.all()) {
    const Container& container = live->record;
    if (container.is_build_step || container.is_ingress_proxy) continue;
    inventory.add_mounts(container);
    if (own_images == OwnImages::kInclude && !container.managed_by_swarm) images.insert(container.image_ref);
  }
  inventory.add_binds();
  for (const std::string& reference : images) inventory.add_image(reference);
  return inventory.finish();
}

}  // namespace panal
