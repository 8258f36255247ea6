#include "recovery/restore/item_commands.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "model/cluster_state.h"
#include "recovery/backups/setup.h"
#include "recovery/restore/item_restore.h"
#include "recovery/restore/item_selection.h"
#include "recovery/restore/plan.h"
#include "recovery/restore/rival_copies.h"
#include "recovery/state/item_users.h"
#include "recovery/storage/snapshot_files.h"
#include "swarm/control/lookup.h"
#include "swarm/volumes/mounts.h"

namespace panal {
namespace {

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

// Returns a node that may be the item's machine after it has joined again, or null. Any node can claim a
// name, so the user must confirm that the data goes there.
const Node* find_namesake(const Store& store, const BackupItem& item) {
  for (const auto& [id, node] : store.nodes)
    if (item.is_per_node() && id != item.node_id && display_name(node) == item.node &&
        node.state == NodeState::kReady)
      return &node;
  return nullptr;
}

std::string describe_namesake(const Node& node) {
  return fmt::format(
      "{} has joined the swarm since this backup: select it with --to-node {}, or name another node",
      display_name(node), node.meta.id);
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
  const Node* namesake = find_namesake(*store, item);
  if (namesake && selection.destination.empty() && selection.new_name.empty() &&
      manifest.cluster_id == store->cluster.meta.id &&
      (node ? node->meta.id == item.node_id && node->state == NodeState::kDown
            : namesake->meta.id != context.swarm.node_id()))
    return fail(Code::kInvalid, describe_namesake(*namesake));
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
  std::string id = node ? node->meta.id : context.swarm.node_id();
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

// Returns nullopt unless the selection is only the ID of an item about which a whole restore has a question.
Task<Result<std::optional<VolumeRestoreResult>>> answer_whole_restore(const BackupContext& context,
                                                                      BackupSelection selection) {
  std::optional<VolumeRestoreResult> answer;
  if (!context.objects.table().contains(RestoreState::kObjectId) ||
      encode_json(selection) != encode_json(BackupSelection{.name = selection.name}))
    co_return answer;
  CO_TRYV(co_await context.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRY(auto restore, edit.get<RestoreState>());
    const BackupItem* chosen = choose_copy(restore, selection.name);
    if (!chosen) return {};
    answer = {.name = chosen->name, .node = chosen->node, .time = chosen->copy.time, .is_pending = true};
    edit.put(restore);
    return {};
  }));
  co_return answer;
}

// A backup counts as finished before its expiry, whose prune replaces the packs that a restore would read.
Task<void> await_expiry(const BackupContext& context, const std::string& target, CancelToken& cancel) {
  constexpr Duration kPollInterval = 200ms, kMaxWait = 30min;
  const auto has_ended = [&] {
    return read_backup_state(context.objects.table(), target).activity != kExpiryActivity;
  };
  (void)co_await poll_until(context.loop, kPollInterval, has_ended, kMaxWait,
                            &cancel);  // The restore may still work.
}

}  // namespace

Task<Result<ItemsRestoreResult>> restore_volume(const BackupContext& context, BackupSelection selection,
                                                Cancel cancel) {
  CO_TRYV(co_await context.objects.catch_up());
  CO_TRY(const auto answer, co_await answer_whole_restore(context, selection));
  if (answer) co_return ItemsRestoreResult{{*answer}};
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, std::move(cancel)));
  co_await await_expiry(context, archive.target().url, *archive.cancel());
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
  const NodeRequest options{.replaces_data = selection.new_name.empty(), .skips_damaged_files = true};
  for (const auto& [member, node_id] : placed) {
    CO_TRYV(co_await restore.download(std::vector(1, member), node_id, options));
    if (std::string note = explain_unused_copy(context.objects.store(), member, node_id); !note.empty())
      restore.result.notes.push_back(std::move(note));
  }
  for (const auto& [node_id, volumes] : cluster_volumes)
    CO_TRYV(co_await restore.download(volumes, node_id, options));
  CO_TRYV(restore.check_is_intact());
  co_return std::move(restore.result);
}

Task<Result<VolumeRestoreResult>> restore_file(const BackupContext& context, BackupSelection selection,
                                               Cancel cancel) {
  const std::string path = clean_path(selection.path);
  if (path.empty()) co_return fail(Code::kInvalid, "omit --path to restore the whole item");
  if (!selection.new_name.empty() && !selection.new_name.starts_with('/'))
    co_return fail(Code::kInvalid, "--to needs an absolute path for a file");
  CO_TRYV(co_await context.objects.catch_up());
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, cancel));
  CO_TRY(const BackupManifest manifest, co_await archive.select(selection));
  CO_TRY(BackupItem item, find_item(manifest, selection));
  if (item.is_file || item.kind == BackupKind::kImage)
    co_return fail(Code::kInvalid, item.name + " is no directory: omit --path");
  match_existing_kind(context, item);
  CO_TRY(const std::string node_id, choose_destination(context, manifest, selection, item));
  const std::string node =
      context.objects.store() ? node_name(*context.objects.store(), node_id) : context.hostname;

  auto reply = co_await context.nodes.ask(node_id,
                                          {.operation = "file",
                                           .target = archive.target(),
                                           .writer = archive.writer(),
                                           .transfers = {{item, archive.access(item.repository).password}},
                                           .file_path = path,
                                           .file_destination = selection.new_name},
                                          cancel);
  if (!reply && reply.error().code == Code::kUnsupported)
    reply.error().message += ": the node may need an upgrade";
  if (!reply)
    co_return fail(wrap(fmt::format("restore {} of {} on {}", path, item.name, node), reply.error()));
  co_return VolumeRestoreResult{
      reply->placed_at.empty() ? path + " in " + item.name : limit_node_text(reply->placed_at), node,
      item.copy.time, limit_node_text(reply->saved_as), limit_node_text(reply->warning)};
}

Task<Result<>> dump_from_backup(const BackupContext& context, BackupSelection selection, Sink sink,
                                Cancel cancel) {
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, std::move(cancel)));
  co_await await_expiry(context, archive.target().url, *archive.cancel());
  CO_TRY(const BackupManifest manifest, co_await archive.select(selection));
  CO_TRY(const BackupItem item, find_item(manifest, selection));
  Repository repository = archive.repository(item.repository);
  const auto dumped =
      co_await dump_path(repository, item.copy.snapshot, item.is_file ? "" : selection.path, std::move(sink));
  if (dumped || !dumped.error().message.contains("not found in snapshot")) co_return dumped;
  co_return fail(Code::kNotFound,
                 fmt::format("{} has no file {} in backup {}; the path starts at the volume's root, and "
                             "\"panal backup files NAME\" searches all backups",
                             item.name, selection.path, manifest.id));
}

}  // namespace panal
