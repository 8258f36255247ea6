#include "recovery/restore/node_command.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "recovery/backups/item_records.h"
#include "recovery/backups/setup.h"
#include "recovery/restore/item_restore.h"
#include "recovery/restore/item_selection.h"
#include "recovery/restore/node_calls.h"
#include "recovery/restore/overlaps.h"
#include "recovery/restore/rival_copies.h"
#include "recovery/restore/succession.h"
#include "recovery/state/item_users.h"
#include "recovery/state/swarm_backup.h"
#include "swarm/control/lookup.h"

namespace panal {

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

// Returns the item and its rivals, without those that the user has forgotten.
static std::vector<const BackupItem*> find_plausible_copies(const BackupManifest& manifest,
                                                            const BackupItem& item,
                                                            const std::vector<ItemDecision>& decisions) {
  std::vector<const BackupItem*> copies = {&item};
  for (const BackupItem& other : manifest.items) {
    const auto forgets = [&other](const ItemDecision& decision) {
      return decision.is_forgotten && decision.item_id == other.id;
    };
    if (is_rival(item, other) && place_of(other) == place_of(item) &&
        std::ranges::none_of(decisions, forgets))
      copies.push_back(&other);
  }
  return copies;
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
    const std::vector<const BackupItem*> copies = find_plausible_copies(manifest, item, decisions);
    const auto is_done = [&](const ItemDecision& decision) {
      return std::ranges::count(copies, decision.item_id, &BackupItem::id) > 0 &&
             decision.node_id == successor.meta.id;
    };
    const ClusterVolume* volume =
        item.kind == BackupKind::kClusterVolume ? store.volume_by_name(item.name) : nullptr;
    if (std::ranges::any_of(decisions, is_done)) {
      restore.restored.push_back(std::move(item));
    } else if (volume) {
      if (volume->primary == former.id) restore.result.notes.push_back(explain_lost_primary(item.name));
    } else if (const std::string reason = explain_omission(store, item, successor.meta.id); !reason.empty()) {
      restore.result.notes.push_back(fmt::format("{} was not restored: {}", item.description(), reason));
    } else if (copies.size() > 1) {
      const std::string command = "panal backup restore --to-node " + successor.meta.id + " --volume";
      return fail(Code::kConflict, fmt::format("{}: {}, and then repeat this command", item.description(),
                                               explain_rivals(copies, command)));
    } else {
      std::erase_if(item.owners, [](const BackupOwner& owner) { return owner.has_left; });
      TRYV(check_owners_stopped(store, item, successor.meta.id));
      TRYV(check_no_other_owner(store, manifest, item, successor.meta.id));
      items.push_back(std::move(item));
    }
  }
  return items;
}

// Returns the items that did not return, and the first error.
static Task<std::pair<std::vector<BackupItem>, Result<>>> download_node_items(ItemRestore& restore,
                                                                              std::vector<BackupItem> items,
                                                                              std::string node_id) {
  std::vector<BackupItem> failed;
  Result<> first;
  for (const BackupItem& item : items) {
    const auto comes_first = [&item](const BackupItem& other) {
      return covers(other, item) || !nested_path(other, item).empty();
    };
    Result<> result = first;
    if (std::ranges::none_of(failed, comes_first))
      result = co_await restore.download(std::vector(1, item), node_id, {.keeps_original = true});
    if (!result) failed.push_back(item);
    if (first) first = result;
    if (!result && result.error().code == Code::kCancelled) co_return std::pair(items, result);
  }
  co_return std::pair(failed, first);
}

static Error describe_partial_succession(Error first, const std::vector<BackupItem>& failed,
                                         const std::vector<std::string>& notes) {
  std::vector<std::string> lines = {std::move(first.message)};
  for (const BackupItem& item : failed) lines.push_back(item.description() + " is not restored");
  lines.insert(lines.end(), notes.begin(), notes.end());
  lines.emplace_back(
      "the containers that need no such item are back: remove the cause, and repeat the command");
  first.message = join(lines, "\n");
  return first;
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
  const auto downloads = co_await download_node_items(restore, items, successor.meta.id);
  const auto& [failed, downloaded] = downloads;
  if (cancel->is_cancelled()) CO_TRYV(Result(downloaded));

  // The labels release the services that wait for the node, so they follow the data.
  std::vector<std::string>& notes = restore.result.notes;
  const auto is_for_services = [&manager](const BackupItem& item) {
    return !services_needing(manager->store(), item).empty() ||
           (item.kind == BackupKind::kImage && !item.is_node_image);
  };
  if (std::ranges::none_of(failed, is_for_services)) {
    CO_TRY(const auto constraints, co_await hand_over_to(context, former, successor.meta.id));
    notes.insert(notes.end(), constraints.begin(), constraints.end());
    if (Command moves = move_slots_to(
            {.store = manager->store(), .entropy = context.entropy, .now = context.loop.wall_now()},
            restore.restored, successor.meta.id, notes);
        !moves.empty())
      CO_TRYV(co_await manager->propose(std::move(moves)));
  }
  if (!former.containers.empty() || !list_home_releases(manager->store(), former).empty()) {
    const auto unstarted = co_await restore_containers_on(context, archive, successor.meta.id, former,
                                                          {.restored = restore.restored, .awaited = failed});
    if (!unstarted) co_return fail(downloaded ? unstarted.error() : downloaded.error());
    notes.insert(notes.end(), unstarted->begin(), unstarted->end());
  }
  if (!downloaded) co_return fail(describe_partial_succession(downloaded.error(), failed, notes));
  CO_TRY(const auto homes, co_await move_homes_to(context, former, successor.meta.id));
  notes.insert(notes.end(), homes.begin(), homes.end());
  co_return std::move(restore.result);
}

}  // namespace panal
