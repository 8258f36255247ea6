#include "recovery/restore/item_commands.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "model/cluster_state.h"
#include "recovery/backups/setup.h"
#include "recovery/restore/item_selection.h"
#include "recovery/restore/node_calls.h"
#include "recovery/restore/overlaps.h"
#include "recovery/restore/plan.h"
#include "recovery/restore/succession.h"
#include "recovery/state/item_users.h"
#include "recovery/state/swarm_backup.h"
#include "swarm/control/lookup.h"
#include "swarm/volumes/mounts.h"

namespace panal {
namespace {

// Restores items one after the other.
class ItemRestore {
 public:
  ItemRestore(const BackupContext& context, const BackupArchive& archive)
      : context_(context), archive_(archive) {}

  // Several items must be the cluster volumes of one group. Those with an ID continue their records.
  Task<Result<>> download(std::vector<BackupItem> items, std::string node_id, NodeRequest request = {}) {
    request.is_manual = true;
    request.is_covered = std::ranges::any_of(
        restored, [&items](const BackupItem& outer) { return covers(outer, items.front()); });
    for (const BackupItem& inner : restored)
      if (std::string path = nested_path(inner, items.front()); !path.empty())
        request.nested_paths.push_back(std::move(path));
    const Store* store = context_.objects.store();
    const std::string node = store ? node_name(*store, node_id) : context_.hostname;
    const auto reply = co_await restore_items_on(context_, archive_, node_id, items, std::move(request));
    if (!reply)
      co_return fail(wrap(fmt::format("{}restore {} on {}", describe_progress(), items.front().name, node),
                          reply.error()));

    for (const BackupItem& item : items) {
      restored.push_back(item);
      if (reply->has_kept_original || item.is_definition)
        result.notes.push_back(fmt::format(
            "{} on {} {}", item.description(), node,
            item.is_definition ? "has its options, but no data from the backup" : "keeps its newer data"));
      else
        result.items.push_back({item.name, node, item.copy.time, reply->saved_as, reply->warning});
    }
    std::vector<ItemDecision> decisions;
    for (const BackupItem& item : items)
      if (!item.id.empty() && !has_live_source(item, node_id))
        decisions.push_back({.item_id = item.id,
                             .snapshot = item.copy.snapshot,
                             .node_id = node_id,
                             .origin = items.size() > 1 ? find_volume_origin(item.name) : reply->origin,
                             .saved_as = reply->saved_as,
                             .saved_origin = reply->saved_origin});
    if (decisions.empty()) co_return Result<>{};
    // After a failure, the backups only keep the old record, too.
    (void)co_await context_.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
      TRY(const auto settings, edit.get<BackupSettings>());
      if (settings.target.url == archive_.target().url) add_decisions(edit, decisions);
      return {};
    });
    co_return Result<>{};
  }

  ItemsRestoreResult result;
  std::vector<BackupItem> restored;

 private:
  DataOrigin find_volume_origin(const std::string& name) const {
    if (const Store* store = context_.objects.store())
      return store->volume_by_name(name) ? DataOrigin{store->volume_by_name(name)->meta.created}
                                         : DataOrigin{};
    const auto volume = context_.engine.volumes.find(name);
    return volume ? DataOrigin{(*volume)->created} : DataOrigin{};
  }

  bool has_live_source(const BackupItem& item, const std::string& node_id) const {
    const Node* source = context_.objects.store() ? context_.objects.store()->node(item.node_id) : nullptr;
    return item.is_per_node() && !item.has_vanished() && node_id != item.node_id && source &&
           source->state == NodeState::kReady;
  }

  std::string describe_progress() const {
    std::string text;
    for (const VolumeRestoreResult& item : result.items) text += item.name + " is restored; ";
    return text;
  }

  const BackupContext& context_;
  const BackupArchive& archive_;
};

// The copy belongs to no stack or service.
Result<> rename_item(BackupItem& item, const std::string& name) {
  if (item.kind == BackupKind::kImage) return fail(Code::kInvalid, "--to does not apply to an image");
  if (!name.starts_with('/') && (item.is_file || !is_valid_name(name)))
    return fail(Code::kInvalid, item.is_file ? "--to needs an absolute path for a file"
                                             : "--to needs the name of a volume, or an absolute path");
  if (item.is_per_node()) item.options.clear();
  if (item.is_per_node()) item.kind = BackupKind::kLocalVolume;
  if (name.starts_with('/')) item.kind = BackupKind::kBind;
  item.name = name.starts_with('/') ? clean_absolute_path(name) : name;
  item.id.clear();
  item.labels.clear();
  item.real_path.clear();
  item.parents.clear();
  item.origin = {};
  item.owners.clear();
  remove_backup_options(item.options);
  return {};
}

// Gives the item the kind of the volume that it replaces.
void match_existing_kind(const BackupContext& context, BackupItem& item) {
  const Store* store = context.objects.store();
  const auto existing = context.engine.volumes.find(item.name);
  if (item.kind == BackupKind::kImage || (store ? !store->volume_by_name(item.name) : !existing)) return;
  const BackupKind kind = store || (*existing)->driver == kClusterVolumeDriver ? BackupKind::kClusterVolume
                                                                               : BackupKind::kLocalVolume;
  if (std::exchange(item.kind, kind) == kind) return;
  item.id.clear();
  item.options.clear();
}

std::string explain_lost_primary(const std::string& volume) {
  return fmt::format(
      "volume {0} has lost its node: run \"panal volume failover {0}\"; without a replica, remove its "
      "services, run "
      "\"panal volume rm --force {0}\" and \"panal backup restore --volume {0}\", and deploy them again",
      volume);
}

// Each node has data of its own for such a service.
bool is_of_global_service(const Store& store, const BackupItem& item) {
  return !item.owners.empty() && std::ranges::all_of(item.owners, [&store](const BackupOwner& owner) {
    return service_of(store, owner) && service_of(store, owner)->spec.mode == ServiceMode::kGlobal;
  });
}

Result<std::string> choose_destination(const BackupContext& context, const BackupManifest& manifest,
                                       const BackupSelection& selection, const BackupItem& item) {
  const Store* store = context.objects.store();
  if (!store && !selection.destination.empty()) return fail(Code::kInvalid, "--to-node needs a swarm");
  if (!store) return context.swarm.node_id();
  const ClusterVolume* volume =
      item.kind == BackupKind::kClusterVolume ? store->volume_by_name(item.name) : nullptr;
  const Node* node = store->node(volume               ? volume->primary
                                 : item.is_per_node() ? find_home_node(*store, item)
                                                      : "");
  if (volume && !volume->primary.empty() && (!node || node->state == NodeState::kDown))
    return fail(Code::kUnavailable, explain_lost_primary(item.name));
  if (!node && selection.destination.empty() && is_of_global_service(*store, item))
    return fail(Code::kInvalid, item.node + " is gone: drain its successor, and name that with --to-node");
  if (!selection.destination.empty()) {
    TRY(const Node* named, control::find_node(*store, selection.destination));
    if (volume && node && node != named)
      return fail(Code::kConflict, fmt::format("volume {} is restored on its primary {}: omit --to-node",
                                               item.name, display_name(*node)));
    node = named;
  } else if (node && node->state != NodeState::kReady && !volume && !selection.new_name.empty()) {
    node = nullptr;
  }
  if (node && node->state == NodeState::kDown)
    return fail(Code::kUnavailable,
                fmt::format("restore {} on {}: the node is down, and --to-node selects another one",
                            item.name, display_name(*node)));
  const std::string id = node ? node->meta.id : context.swarm.node_id();
  if (selection.new_name.empty()) TRYV(check_no_other_owner(*store, manifest, item, id));
  return id;
}

// Returns an empty string if the item's services are going to run on that node.
std::string explain_unused_copy(const Store* store, const BackupItem& item, const std::string& node_id) {
  const Node* node = store ? store->node(node_id) : nullptr;
  if (!node || !item.is_per_node() || services_needing(*store, item).empty()) return {};
  if (!is_schedulable(*node))
    return fmt::format("{} takes no new tasks now, and --to-node selects another node", display_name(*node));
  const std::string home = find_home_node(*store, item);
  if (home.empty() || home == node_id || store->node(home)->state != NodeState::kReady) return {};
  return fmt::format("its service uses {} on {}, and not this copy", item.name, node_name(*store, home));
}

}  // namespace

Task<Result<ItemsRestoreResult>> restore_volume(const BackupContext& context, BackupSelection selection,
                                                Cancel cancel) {
  CO_TRYV(co_await context.objects.catch_up());
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, std::move(cancel)));
  CO_TRY(const BackupManifest manifest, co_await archive.select(selection));
  CO_TRY(BackupItem item, find_item(manifest, selection));
  std::vector<BackupItem> group = find_item_group(manifest, item, context.objects.store());
  ItemRestore restore(context, archive);
  if (!selection.new_name.empty()) {
    if (selection.includes_group) co_return fail(Code::kInvalid, "--group and --to cannot be combined");
    CO_TRYV(rename_item(item, selection.new_name));
  } else if (!selection.includes_group && group.size() > 1) {
    std::vector<std::string> others;
    for (const BackupItem& other : group)
      if (other.id != item.id) others.push_back(other.name);
    restore.result.notes.push_back(
        fmt::format("{} is used together with {}, whose data was not restored: --group restores all of them",
                    item.name, join(others, ", ")));
  }
  if (!selection.includes_group) group = {item};

  // Cluster volumes come last and at once, because their restore restarts the tasks.
  std::vector<std::pair<BackupItem, std::string>> placed;
  std::map<std::string, std::vector<BackupItem>> cluster_volumes;
  for (BackupItem& member : group) {
    match_existing_kind(context, member);
    CO_TRY(const std::string node_id, choose_destination(context, manifest, selection, member));
    if (member.kind == BackupKind::kClusterVolume)
      cluster_volumes[node_id].push_back(member);
    else
      placed.emplace_back(member, node_id);
  }
  for (const auto& [member, node_id] : placed) {
    CO_TRYV(co_await restore.download(std::vector(1, member), node_id));
    if (std::string note = explain_unused_copy(context.objects.store(), member, node_id); !note.empty())
      restore.result.notes.push_back(std::move(note));
  }
  for (const auto& [node_id, volumes] : cluster_volumes) CO_TRYV(co_await restore.download(volumes, node_id));
  co_return std::move(restore.result);
}

// ---- A node

static Result<> name_successor(ObjectEdit& edit, const std::string& name, const Node& successor) {
  TRY(auto restore, edit.get<RestoreState>());
  TRY(FormerNode * former, find_former_node(restore.nodes, name));
  if (former->successor_id == successor.meta.id) return {};
  if (!former->successor.empty())
    return fail(Code::kConflict,
                fmt::format("{} has already taken the place of {}", former->successor, name));
  TRYV(check_can_succeed(former->node, successor));
  former->successor_id = successor.meta.id;
  former->successor = display_name(successor);
  former->has_labels = false;
  edit.put(restore);
  return {};
}

// A manifest of a release before 0.15.0 has the nodes and the owners only in the swarm's state.
static Task<Result<>> add_nodes_and_owners(BackupArchive& archive, BackupManifest& manifest) {
  if (!manifest.nodes.empty() || !manifest.has_swarm) co_return Result<>{};
  CO_TRY(std::string text, co_await archive.read_swarm(manifest.id));
  CO_TRY(const SwarmBackup backup, decode_swarm_backup(std::move(text)));
  Store store;
  CO_TRYV(store.restore(backup.snapshot));
  for (const auto& [id, node] : store.nodes) manifest.nodes.push_back(describe_node(node));
  const DataLocations locations(store);
  for (BackupItem& item : manifest.items) locations.update_owners(item);
  co_return Result<>{};
}

// Its replacement may have the same name.
static Result<BackupNode> find_lost_node(const Store& store, const BackupManifest& manifest,
                                         const std::string& name) {
  std::vector<FormerNode> lost, all;
  for (const BackupNode& node : manifest.nodes) {
    all.push_back({node});
    if (!store.node(node.id) || store.node(node.id)->state == NodeState::kDown) lost.push_back({node});
  }
  // An earlier node of that name may have had its successor already.
  const auto has_no_items = [&manifest](const FormerNode& former) {
    return std::ranges::count(manifest.items, former.node.id, &BackupItem::node_id) == 0;
  };
  if (!find_former_node(lost, name)) std::erase_if(lost, has_no_items);
  if (const auto found = find_former_node(lost, name)) return (*found)->node;
  TRYV(find_former_node(all, name));
  return fail(Code::kConflict, "node " + name + " is not down, and has newer data than the backup");
}

// Returns why a node's item does not move to its successor, or an empty string.
static std::string explain_omission(const Store& store, const BackupItem& item, const std::string& node_id) {
  if (!item.has_copy() && !item.is_definition) return "the backup has no copy of it";
  if (item.owners.empty()) return {};
  if (std::ranges::all_of(item.owners, &BackupOwner::has_left)) return "its services had left it behind";
  const bool is_new_node = store.node(node_id) && store.node(node_id)->meta.created > item.copy.time;
  if (is_new_node) return {};
  BackupItem there{.kind = item.kind, .name = item.name, .node_id = node_id};
  DataLocations(store).update_owners(there);
  return !there.owners.empty() && is_of_global_service(store, item)
             ? "its global service has its own data on that node"
             : "";
}

// Checks everything before the first download.
static Result<std::vector<BackupItem>> plan_succession(const BackupContext& context,
                                                       const BackupManifest& manifest,
                                                       const BackupNode& former, const Node& successor,
                                                       ItemRestore& restore) {
  const Store& store = *context.objects.store();
  const std::vector<ItemDecision> decisions = read_decisions(context.objects);
  TRYV(check_can_succeed(former, successor));
  std::vector<BackupItem> items;
  for (BackupItem& item : find_items_of_node(manifest, former.id)) {
    const auto is_done = [&](const ItemDecision& decision) {
      return decision.item_id == item.id && decision.node_id == successor.meta.id;
    };
    const ClusterVolume* volume =
        item.kind == BackupKind::kClusterVolume ? store.volume_by_name(item.name) : nullptr;
    if (std::ranges::any_of(decisions, is_done)) {
      restore.restored.push_back(std::move(item));
    } else if (volume) {
      if (volume->primary == former.id) restore.result.notes.push_back(explain_lost_primary(item.name));
    } else if (const std::string reason = explain_omission(store, item, successor.meta.id); !reason.empty()) {
      restore.result.notes.push_back(fmt::format("{} was not restored: {}", item.description(), reason));
    } else {
      std::erase_if(item.owners, [](const BackupOwner& owner) { return owner.has_left; });
      TRYV(check_owners_stopped(store, item, successor.meta.id));
      TRYV(check_no_other_owner(store, manifest, item, successor.meta.id));
      items.push_back(std::move(item));
    }
  }
  return items;
}

Task<Result<ItemsRestoreResult>> restore_node(const BackupContext& context, BackupSelection selection,
                                              Cancel cancel) {
  CO_TRY(const ManagerPtr manager, context.swarm.require_manager());
  CO_TRYV(co_await context.objects.catch_up());
  CO_TRY(const Node* found, control::find_node(manager->store(), selection.destination));
  const Node successor = *found;
  if (successor.state != NodeState::kReady)
    co_return fail(Code::kUnavailable, "node " + selection.destination + " is not ready");
  if (context.objects.table().contains(RestoreState::kObjectId)) {
    CO_TRYV(co_await context.objects.edit_all(
        [&](ObjectEdit& edit) { return name_successor(edit, selection.node, successor); }));
    co_return ItemsRestoreResult{};
  }

  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, cancel));
  CO_TRY(BackupManifest manifest, co_await archive.select(selection));
  CO_TRYV(co_await add_nodes_and_owners(archive, manifest));
  CO_TRYV(context.swarm.require_manager());
  CO_TRY(const BackupNode former, find_lost_node(manager->store(), manifest, selection.node));
  ItemRestore restore(context, archive);
  CO_TRY(const auto items, plan_succession(context, manifest, former, successor, restore));
  for (const BackupItem& item : items)
    CO_TRYV(co_await restore.download(std::vector(1, item), successor.meta.id, {.keeps_original = true}));

  // The labels release the services that wait for the node, so they follow the data.
  std::vector<std::string>& notes = restore.result.notes;
  CO_TRY(const auto constraints, co_await hand_over_to(context, former, successor.meta.id));
  notes.insert(notes.end(), constraints.begin(), constraints.end());
  if (Command moves = move_slots_to(
          {.store = manager->store(), .entropy = context.entropy, .now = context.loop.wall_now()},
          restore.restored, successor.meta.id, notes);
      !moves.empty())
    CO_TRYV(co_await manager->propose(std::move(moves)));
  if (former.containers.empty()) co_return std::move(restore.result);
  CO_TRY(const auto unstarted, co_await restore_containers_on(context, successor.meta.id, former.containers,
                                                              restore.restored, cancel));
  notes.insert(notes.end(), unstarted.begin(), unstarted.end());
  co_return std::move(restore.result);
}

// ---- A file

Task<Result<>> dump_from_backup(const BackupContext& context, BackupSelection selection, Sink sink,
                                Cancel cancel) {
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, std::move(cancel)));
  CO_TRY(const BackupManifest manifest, co_await archive.select(selection));
  CO_TRY(const BackupItem item, find_item(manifest, selection));
  Repository repository = archive.repository(item.repository);
  const std::string path =
      "/" + clean_path(kResticDataDir + ("/" + clean_path(item.is_file ? "" : selection.path)));
  const auto dumped = co_await repository.dump(item.copy.snapshot, path, std::move(sink));
  if (dumped || !dumped.error().message.contains("not found in snapshot")) co_return dumped;
  co_return fail(Code::kNotFound,
                 fmt::format("{} has no file {} in backup {}; the path starts at the volume's root",
                             item.name, selection.path, manifest.id));
}

}  // namespace panal
