#include "recovery/node/inventory.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/log.h"
#include "base/path.h"
#include "image/reference.h"
#include "node/image_gc/image_holder.h"
#include "recovery/node/host_path_download.h"
#include "recovery/node/image_download.h"
#include "recovery/node/inventory_mounts.h"
#include "recovery/node/ledger.h"
#include "recovery/node/standalone.h"

namespace panal {
namespace {

BackupOwner standalone_owner(const Container& container) {
  const std::string project = label_value(container.config.labels, "com.docker.compose.project");
  if (project.empty()) return {.container = clean_path(container.name)};
  return {.container = project + "/" + label_value(container.config.labels, "com.docker.compose.service")};
}

class InventoryBuilder {
 public:
  InventoryBuilder(const BackupEngine& engine, const NodeRequest& request, UnreadItems& unread)
      : engine_(engine),
        request_(request),
        unread_(unread),
        users_(engine.containers, request.service_labels),
        mounts_(engine, request, users_, ledger_) {}

  Task<Result<NodeInventory>> run() {
    CO_TRY(const Ledger stored, read_ledger(engine_.db));
    recall(stored);
    CO_TRYV(co_await mounts_.decide());
    add_cluster_volumes();
    add_images();
    for (BackupItem& item : list_local_data()) co_await add_local_data(std::move(item));
    CO_TRYV(add_discarded(stored));

    std::erase_if(ledger_, [](const auto& entry) {
      const LedgerEntry& row = entry.second;
      return !row.was_covered() && !row.is_skipped && !row.is_spool && !row.is_large;
    });
    // A full disk must not prevent a backup.
    if (const auto written = write_ledger(engine_.db, stored, ledger_); !written)
      log::warn("failed to record the items of a backup", {{"error", written.error().message}});

    inventory_.uncovered = mounts_.list_uncovered(inventory_.entries);
    if (request_.is_manual) inventory_.mounts = mounts_.list_sizes(inventory_.entries);
    inventory_.machine = engine_.machine_id;
    StandaloneRecords containers = co_await export_standalone(engine_, request_.rollback_images);
    if (containers.omitted_count > 0)
      inventory_.uncovered.push_back(fmt::format(
          "{} containers: their records exceed the limit, so remove some", containers.omitted_count));
    inventory_.container_count = containers.count;
    inventory_.containers = std::move(containers.text);
    co_return std::move(inventory_);
  }

 private:
  void recall(const Ledger& stored) {
    for (const auto& [name, row] : stored) {
      const auto volume = engine_.volumes.find(name);
      if (name.starts_with('/') || (volume && (*volume)->created == row.created)) ledger_[name] = row;
    }
    for (const std::string& name : request_.forgotten)
      if (ledger_.contains(name)) {
        ledger_[name].real_path.clear();
        ledger_[name].is_spool = false;
      }
    const bool needs_label = !request_.coverage.includes_binds && !request_.coverage.includes_all;
    for (const BackupItem& item : request_.known) {
      if (std::string path = item.host_path(); !path.empty() && ledger_[item.name].real_path.empty())
        ledger_[item.name] = {.real_path = std::move(path), .is_labeled = needs_label};
      if (item.is_spool && !stored.contains(item.name)) ledger_[item.name].is_spool = true;
    }
  }

  // An anonymous volume is a part of its container, and leaves the backups with the last one that has it.
  Result<> add_discarded(const Ledger& stored) {
    const auto has_container = [this](const std::string& name) {
      return engine_.volumes.find(name) ? mounts_.is_item(name)
                                        : !engine_.containers.records().containers_using_volume(name).empty();
    };
    for (const auto& [name, row] : stored)
      if (row.is_anonymous && !has_container(name)) {
        record_discarded(engine_, {.name = name, .origin = {.created = row.created}});
        ledger_.erase(name);
      }
    TRY(auto discarded, list_discarded(engine_));
    for (BackupItem& item : discarded)
      if (!ledger_.contains(item.name) || !ledger_.at(item.name).is_anonymous)
        inventory_.discarded.push_back(std::move(item));
    return {};
  }

  void add_cluster_volumes() {
    for (ExportableVolume& volume : engine_.trees.list()) {
      NodeInventory::Entry& entry = add({.kind = BackupKind::kClusterVolume,
                                         .name = std::move(volume.name),
                                         .labels = std::move(volume.labels),
                                         .options = std::move(volume.options),
                                         .copy = {.time = volume.time},
                                         .origin = {.created = volume.created}});
      entry.is_replica = !volume.is_primary;
      entry.is_unlisted = volume.is_unlisted;
    }
  }

  std::vector<BackupItem> list_local_data() {
    std::vector<BackupItem> items;
    for (const auto& [name, volume] : engine_.volumes.all()) {
      if (volume.driver == kClusterVolumeDriver || (volume.anonymous && !mounts_.is_item(name))) continue;
      BackupItem item{.kind = BackupKind::kLocalVolume,
                      .name = name,
                      .labels = volume.labels,
                      .is_anonymous = volume.anonymous};
      if (volume.driver != "local") item.driver = volume.driver;
      const bool is_external = !item.driver.empty() || volume.options.contains("device");
      if (is_external) item.options = volume.options;
      if (is_external && !mounts_.is_item(name))
        add_definition(std::move(item));
      else
        items.push_back(std::move(item));
    }
    for (const std::string& path : mounts_.list_binds())
      items.push_back({.kind = BackupKind::kBind, .name = path});
    return items;
  }

  void add_definition(BackupItem item) {
    if (label_value(item.options, "type") != "tmpfs")
      mounts_.leave_out(item, item.driver.empty() ? "its data is on the device that its options name"
                                                  : "its data is with the plugin " + item.driver);
    item.is_definition = true;
    // A leader before 0.15.0 would otherwise upload the empty mount point.
    add(std::move(item)).is_skipped = true;
  }

  Task<void> add_local_data(BackupItem item) {
    const std::string path = item.host_path();
    // After any other error, the upload fails, too, and reports it.
    const auto found = co_await find_data(engine_, item, kInventoryShareTimeout);
    unread_.erase(item.name);
    if (!found && found.error().is(kUnresponsiveShare)) unread_[item.name] = found.error();
    const bool is_missing = !found && found.error().code == Code::kNotFound;
    if ((is_missing || (found && found->path.is_empty)) && mounts_.is_withdrawn_file(item.name)) {
      item.copy.time = engine_.restic.loop.wall_now();
      inventory_.discarded.push_back(std::move(item));
      co_return;
    }
    if (is_missing || (found && !found->path.is_directory && !found->path.is_regular)) {
      if (mounts_.is_requested(item.name))
        mounts_.leave_out(item,
                          is_missing ? "it does not exist" : "it is neither a directory nor a regular file");
      co_return;
    }
    if (found) {
      item.origin = found->origin;
      item.is_file = found->path.is_regular;
      item.is_empty = found->path.is_empty;
      if (!path.empty() && found->path.real_path != path) item.real_path = found->path.real_path;
      item.parents = found->parents;
      if (!item.real_path.empty()) mounts_.follow_link(item.name, item.real_path);
    }
    LedgerEntry& row = ledger_[item.name];
    const bool is_switched_off = mounts_.is_left_out(item.name);
    if (is_switched_off && !item.options.empty()) co_return add_definition(std::move(item));
    if (is_switched_off && !row.was_covered()) co_return;
    row.is_anonymous = item.is_anonymous;
    const std::string earlier_real_path = row.real_path;
    if (!path.empty() && (!users_.of(item).empty() || row.real_path.empty()))
      row.real_path = (co_await users_.resolve_bind(engine_, path, /*remembered=*/"", kInventoryShareTimeout))
                          .value_or(row.real_path);
    const bool has_new_link = row.real_path != path && row.real_path != earlier_real_path;

    NodeInventory::Entry& entry = add(std::move(item));
    entry.is_replaceable = !path.empty() && (row.is_replaceable || entry.item.is_file || has_new_link);
    entry.is_skipped |= is_switched_off;
    entry.is_switched_off = is_switched_off;
  }

  void add_images() {
    std::map<std::string, std::set<BackupOwner>> images;
    for (const std::string& reference : request_.images) images[reference];
    for (const BackupItem& item : request_.known)
      if (item.kind == BackupKind::kImage) images[item.name];
    for (const auto& [id, owner] : request_.rollback_images)
      if (is_only_local_image(engine_, id)) images[id].insert({.container = owner});
    const std::set<std::string> needed = standalone_images(engine_);
    for (const auto& [id, live] : engine_.containers.all()) {
      const Container& container = live->record;
      if (!is_workload(container) || container.managed_by_swarm) continue;
      images[container.image_ref].insert(standalone_owner(container));
      if (needed.contains(container.image_id)) images[container.image_id].insert(standalone_owner(container));
      for (const MountPoint& mount : container.mounts)
        if (mount.type == "image")
          images[needed.contains(mount.image_id) ? mount.image_id : mount.name].insert(
              standalone_owner(container));
    }
    for (const auto& [reference, owners] : images) add_image(reference, owners);
  }

  void add_image(const std::string& reference, const std::set<BackupOwner>& owners) {
    const auto held = find_held_image(engine_.images, reference);
    const auto ref = parse_tagged_reference(reference);
    if (!held || !ref) return;
    const NamedImage image = *engine_.images.catalog().resolve_content(reference);
    const std::string tag = ref->familiar_name() + ":" + ref->tag;
    inventory_.entries.push_back({.item = {.kind = BackupKind::kImage,
                                           .name = reference,
                                           .options = pinned_documents(engine_, reference),
                                           .image_id = image.id(),
                                           .image_tag = std::ranges::count(image.tags(), tag) > 0 ? tag : "",
                                           .owners = {owners.begin(), owners.end()}},
                                  .is_in_registry = held->is_in_registry,
                                  .is_peer_copy = held->is_copy,
                                  .platform_count = std::ssize(held->variants)});
  }

  NodeInventory::Entry& add(BackupItem item) {
    const std::vector<LivePtr> users = users_.of(item);
    std::set<BackupOwner> owners;
    for (const LivePtr& user : users) {
      item.is_in_use |= is_up(user->record.state.phase);
      if (!user->record.managed_by_swarm) owners.insert(standalone_owner(user->record));
    }
    item.owners.assign(owners.begin(), owners.end());
    const BackupMode mode = users_.mode_of(item);
    item.is_labeled_live = mode == BackupMode::kLive;

    LedgerEntry& row = ledger_[item.name];
    if (const auto volume = engine_.volumes.find(item.name)) row.created = (*volume)->created;
    if (!users.empty() || item.labels.contains(kBackupLabel)) row.is_skipped = mode == BackupMode::kSkip;
    if (!users.empty()) {
      row.is_excluded = users_.is_excluded(item);
      row.is_spool = users_.is_spool(item);
    }
    item.is_spool = row.is_spool;
    const bool is_excluded = row.is_skipped && row.is_excluded;
    if (is_excluded) mounts_.leave_out(item, kExcludedReason);
    return inventory_.entries.emplace_back(NodeInventory::Entry{
        .item = std::move(item), .is_skipped = row.is_skipped, .is_excluded = is_excluded});
  }

  const BackupEngine& engine_;
  const NodeRequest& request_;
  UnreadItems& unread_;
  const MountUsers users_;
  Ledger ledger_;
  InventoryMounts mounts_;
  NodeInventory inventory_;
};

}  // namespace

Task<Result<NodeInventory>> take_inventory(const BackupEngine& engine, const NodeRequest& request,
                                           UnreadItems& unread) {
  CO_TRYV(co_await note_earlier_copied_files(engine));
  InventoryBuilder builder(engine, request, unread);
  co_return co_await builder.run();
}

Task<Result<FoundData>> find_data(const BackupEngine& engine, BackupItem item, Duration timeout) {
  std::string path = item.host_path();
  std::optional<WallTime> volume_created;
  if (path.empty()) {
    CO_TRY(const Volume* volume, engine.volumes.find(item.name));
    path = volume->mountpoint;
    volume_created = volume->created;
  }
  const auto read = [&engine, volume_created](HostFiles& files,
                                              const std::string& data) -> Result<FoundData> {
    FoundData found;
    TRY(found.path, engine.read_path_facts(data));
    if (volume_created) {
      found.origin.created = *volume_created;
      return found;
    }
    found.origin = {found.path.created, std::to_string(found.path.inode), found.path.mounts};
    found.parents = describe_parents(files, data);
    return found;
  };
  co_return co_await engine.restic.shares.access(UserPath(path), read, timeout);
}

}  // namespace panal
