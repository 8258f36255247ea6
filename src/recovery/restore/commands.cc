#include "recovery/restore/commands.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "model/alert_settings.h"
#include "model/cluster_state.h"
#include "recovery/backups/setup.h"
#include "recovery/restore/plan.h"
#include "recovery/restore/restorer.h"
#include "recovery/state/swarm_backup.h"
#include "store/document_form.h"
#include "store/user_objects.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// ---- A whole backup

// The backups and the heartbeat stay paused, so that a test restore neither harms nor hides the original.
static void write_restore(const BackupContext& context, const BackupArchive& archive,
                          const RestoreState& restore, ObjectEdit& edit) {
  // If the rules for expiry are unknown, nothing expires.
  auto settings = edit.get<BackupSettings>().value_or(BackupSettings{.keep = "all"});
  settings.target = archive.target();
  settings.key = archive.key();
  settings.writer = generate_writer(context.entropy);
  settings.restored_at = std::max(context.loop.wall_now(), restore.backup_time + 1ms);
  settings.is_paused = true;
  settings.requested_backup = settings.requested_check = 0;
  edit.put(settings);
  edit.put(restore);
  edit.remove(BackupState::kObjectId);
  edit.remove(AlertState::kObjectId);
  if (auto alerts = edit.get<AlertSettings>(); alerts && !alerts->heartbeat.empty()) {
    alerts->is_heartbeat_paused = true;
    edit.put(*alerts);
  }
}

static Task<Result<>> restore_swarm_state(const BackupContext& context, BackupArchive& archive,
                                          BackupManifest manifest, InitOptions options) {
  CO_TRY(std::string text, co_await archive.read_swarm(manifest.id));
  CO_TRY(const SwarmBackup backup, decode_swarm_backup(std::move(text)));
  Store store;
  CO_TRYV(store.restore(backup.snapshot));
  const RestoreState restore = begin_restore(manifest, &store);
  forget_nodes(store, context.entropy);
  ObjectEdit edit(store.object_table());
  write_restore(context, archive, restore, edit);
  replace_objects(store, edit.result());
  store.cluster.restore_holds = find_restore_holds(restore);

  options.data_port = backup.data_port;
  options.node_id = context.entropy.swarm_id();
  if (store.cluster.transport.has_tunnel()) store.cluster.transport.relay = options.node_id;
  CO_TRYV(co_await context.swarm.driver().restore(std::move(options), store.snapshot()));
  co_return Result<>{};
}

// Returns true if the restore has begun already.
static Result<bool> check_can_restore(const BackupContext& context, const BackupSelection& selection) {
  TRY(const auto settings, context.objects.get<BackupSettings>());
  TRY(const auto restore, context.objects.get<RestoreState>());
  TRY(const std::string url, parse_target_url(selection.location.target));
  const bool has_begun = !restore.backup_id.empty() && settings.target.url == url;
  const bool is_same = selection.id.empty()
                           ? selection.before == WallTime{} || selection.before >= restore.backup_time
                           : selection.id.starts_with(restore.backup_id);
  if (has_begun && is_same) return true;
  if (context.swarm.is_member())
    return fail(
        Code::kConflict,
        "this machine is in a swarm: restore one volume with --volume, or the whole swarm on an empty "
        "machine; if this swarm is new and empty, run \"panal swarm leave --force\" first");
  if (!has_begun && !settings.target.url.empty())
    return fail(Code::kConflict,
                "this machine has backups of its own: restore one volume with --volume, or end them with "
                "\"panal backup target --rm\" first");
  return false;
}

Task<Result<>> start_restore(const BackupContext& context, BackupSelection selection, InitOptions options,
                             Cancel cancel) {
  CO_TRY(const bool has_begun, check_can_restore(context, selection));
  if (has_begun) co_return Result<>{};
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, std::move(cancel)));
  CO_TRY(const BackupManifest manifest, co_await archive.select(selection));
  if (manifest.has_swarm)
    co_return co_await restore_swarm_state(context, archive, manifest, std::move(options));

  CO_TRYV(check_can_restore(context, selection));
  co_return co_await context.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRY(const auto earlier, edit.get<RestoreState>());
    if (!std::ranges::all_of(earlier.items, &RestoreItem::has_ended))
      return fail(Code::kConflict, "another restore has not ended: see \"panal backup status\"");
    const ObjectTable restored = documents_to_objects(manifest.documents);
    if (has_user_objects(restored)) remove_all_users(edit);
    for (const auto& [id, object] : restored) edit.put_object(object);
    write_restore(context, archive, begin_restore(manifest, /*backup=*/nullptr), edit);
    return {};
  });
}

// ---- One item

static Result<BackupItem> find_item(const BackupManifest& manifest, const BackupSelection& selection) {
  const std::string name =
      selection.name.starts_with('/') ? "/" + clean_path(selection.name) : selection.name;
  std::vector<const BackupItem*> found;
  std::vector<std::string> nodes;
  for (const BackupItem& item : manifest.items) {
    if (item.kind == BackupKind::kImage || item.name != name) continue;
    nodes.push_back(item.node);
    if (selection.node.empty() || selection.node == item.node || selection.node == item.node_id)
      found.push_back(&item);
  }
  if (nodes.empty())
    return fail(Code::kNotFound,
                fmt::format("backup {} has no volume {}: \"panal backup show\" lists what it has, and "
                            "--at selects another backup",
                            manifest.id, name));
  if (found.size() != 1)
    return fail(Code::kInvalid, fmt::format("backup {} has {} from {}: choose one with --node", manifest.id,
                                            name, join(nodes, ", ")));
  if (found.front()->copy.snapshot.empty())
    return fail(Code::kNotFound,
                fmt::format("backup {} has no copy of {}: {}", manifest.id, name, found.front()->error));
  return *found.front();
}

// Returns the node on which the item is restored, and gives it the kind of the volume that it replaces.
static Result<std::string> choose_node(const BackupContext& context, BackupItem& item, bool keeps_name) {
  const Store* store = context.objects.store();
  const std::string& own_id = context.swarm.node_id();
  if (const ClusterVolume* volume = store ? store->volume_by_name(item.name) : nullptr) {
    item.kind = BackupKind::kClusterVolume;
    return volume->primary.empty() ? own_id : volume->primary;
  }
  if (const auto existing = context.engine.volumes.find(item.name); existing && !store)
    item.kind =
        (*existing)->driver == kClusterVolumeDriver ? BackupKind::kClusterVolume : BackupKind::kLocalVolume;
  if (!store || !item.is_per_node()) return own_id;
  if (store->node(item.node_id) && (keeps_name || store->node(item.node_id)->state == NodeState::kReady))
    return item.node_id;
  // The node is gone, so the volume goes to where its service now looks for it.
  for (const auto& [id, node] : store->nodes)
    if (std::ranges::count(node.local_volumes, item.name, &LocalVolumeUse::volume) > 0) return id;
  return own_id;
}

Task<Result<VolumeRestoreResult>> restore_volume(const BackupContext& context, BackupSelection selection,
                                                 Cancel cancel) {
  CO_TRYV(co_await context.objects.catch_up());
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, std::move(cancel)));
  CO_TRY(const BackupManifest manifest, co_await archive.select(selection));
  CO_TRY(BackupItem item, find_item(manifest, selection));
  if (const std::string& name = selection.new_name; name.starts_with('/')) {
    item.kind = BackupKind::kBind;
    item.name = "/" + clean_path(name);
  } else if (!name.empty()) {
    if (!is_valid_name(name))
      co_return fail(Code::kInvalid, "--to needs the name of a volume, or an absolute path");
    if (item.kind == BackupKind::kBind) item.kind = BackupKind::kLocalVolume;
    item.name = name;
    // The copy belongs to no stack, and must not write to the original's backup directory.
    item.labels.clear();
    item.options.erase("backup");
  }

  CO_TRY(const std::string node_id, choose_node(context, item, selection.new_name.empty()));
  const Store* store = context.objects.store();
  VolumeRestoreResult result{item.name, store ? node_name(*store, node_id) : context.hostname,
                             item.copy.time};
  const auto reply = co_await restore_item_on(context, archive, node_id, item);
  if (!reply) co_return fail(wrap(fmt::format("restore {} on {}", item.name, result.node), reply.error()));
  result.saved_as = reply->saved_as;
  result.warning = reply->warning;
  co_return result;
}

Task<Result<>> dump_from_backup(const BackupContext& context, BackupSelection selection, Sink sink,
                                Cancel cancel) {
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, std::move(cancel)));
  CO_TRY(const BackupManifest manifest, co_await archive.select(selection));
  CO_TRY(const BackupItem item, find_item(manifest, selection));
  Repository repository = archive.repository(item.repository);
  const std::string path = "/" + clean_path(kResticDataDir + ("/" + clean_path(selection.path)));
  const auto dumped = co_await repository.dump(item.copy.snapshot, path, std::move(sink));
  if (dumped || !dumped.error().message.contains("not found in snapshot")) co_return dumped;
  co_return fail(Code::kNotFound,
                 fmt::format("{} has no file {} in backup {}; the path starts at the volume's root",
                             item.name, selection.path, manifest.id));
}

}  // namespace panal
