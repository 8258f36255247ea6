#include "recovery/restore/commands.h"

#include <algorithm>

#include "model/alert_settings.h"
#include "node/private_restore.h"
#include "recovery/backups/setup.h"
#include "recovery/restore/placement.h"
#include "recovery/restore/plan.h"
#include "recovery/state/swarm_backup.h"
#include "recovery/storage/history.h"
#include "store/document_form.h"
#include "store/user_objects.h"

namespace panal {

namespace {

struct ChosenBackup {
  BackupManifest manifest;
  std::string writer;
  std::vector<BackupSummary> all;
};

}  // namespace

static Task<Result<ChosenBackup>> choose_backup(BackupArchive& archive, BackupSelection selection) {
  CO_TRY(auto backups, co_await archive.list());
  if (backups.empty())
    co_return fail(Code::kNotFound, "there are no backups at " + archive.target().url + " yet");
  for (BackupSummary& backup : backups) backup.is_foreign = false;
  if (selection.id.empty()) CO_TRYV(check_one_writer(backups));
  CO_TRY(const BackupSummary selected, select_backup(backups, selection));
  ChosenBackup chosen{.writer = selected.writer, .all = backups};
  CO_TRY(chosen.manifest, co_await archive.read_manifest(selected.id));
  if (selected.id == backups.back().id) co_return chosen;

  // An image whose copy was lost has been uploaded again.
  const BackupManifest newest =
      (co_await archive.read_manifest(backups.back().id)).value_or(BackupManifest{});
  for (BackupItem& item : chosen.manifest.items)
    if (const auto same = std::ranges::find(newest.items, item.image_id, &BackupItem::image_id);
        item.kind == BackupKind::kImage && same != newest.items.end() && same->has_copy() &&
        same->node_id == item.node_id)
      std::tie(item.repository, item.copy) = std::tie(same->repository, same->copy);
  co_return chosen;
}

static Result<RestoreState> plan_restore(const BackupContext& context, const BackupSelection& selection,
                                         const BackupManifest& manifest, const Store* backup,
                                         const std::string& own_id) {
  RestoreState restore = begin_restore(manifest, backup);
  restore.is_rehearsal = selection.is_rehearsal;
  restore.is_rollback = !selection.id.empty() || selection.before != WallTime{};
  if (!selection.survivors.empty() && (!backup || selection.is_rehearsal))
    return fail(Code::kInvalid, "--surviving applies only to the real restore of a swarm");
  for (const std::string& name : selection.survivors) {
    TRY(FormerNode * former, find_former_node(restore.nodes, name));
    former->is_awaited = true;
  }
  for (const BackupNode& node : manifest.nodes)
    if (selection.is_rehearsal && node.machine == context.engine.machine_id && node.name == context.hostname)
      return fail(Code::kConflict, "the backup is from this machine: rehearse on another one");
  choose_first_successor(restore, {own_id, context.hostname, context.engine.machine_id});
  return restore;
}

// The backups and the heartbeat stay paused, because the original may still run.
static void write_restore(const BackupContext& context, const BackupArchive& archive,
                          const ChosenBackup& chosen, RestoreState restore, ObjectEdit& edit) {
  std::vector<std::string> users = edit.ids_with_prefix(kUserObjectPrefix);
  for (std::string& id : users) id.erase(0, std::string_view(kUserObjectPrefix).size());
  if (!users.empty())
    restore.notes.push_back(
        "these users have access as they had at the backup, even if you have removed them since: " +
        join(users, ", "));

  // If the rules for expiry are unknown, nothing expires.
  auto settings = edit.get<BackupSettings>().value_or(BackupSettings{.keep = "all"});
  if (restore.backup_id != chosen.all.back().id && std::exchange(settings.keep, "all") != "all")
    restore.notes.emplace_back(
        "newer backups exist, so none expires until you run \"panal backup target --keep RULES\"");
  settings.target = archive.target();
  settings.key = archive.key();
  settings.writer = chosen.writer;
  settings.inherited = inherit_backups(chosen.all, settings);
  settings.writer = generate_writer(context.entropy);
  settings.restored_at = {};
  if (restore.is_rehearsal) settings.inherited.clear();
  settings.is_paused = true;
  settings.requested_backup = settings.requested_check = settings.requested_removal = 0;
  edit.put(settings);
  edit.put(restore);
  BackupState state{.target = settings.target.url};
  for (const BackupSummary& backup : chosen.all)
    if (backup.is_complete && settings.owns(backup)) state.last_complete = backup.time;
  edit.put(state);
  edit.remove(BackupDecisions::kObjectId);
  edit.remove(AlertState::kObjectId);
  if (auto alerts = edit.get<AlertSettings>(); alerts && !alerts->heartbeat.empty()) {
    alerts->is_heartbeat_paused = true;
    edit.put(*alerts);
  }
}

static Task<Result<>> restore_swarm_state(const BackupContext& context, BackupArchive& archive,
                                          BackupSelection selection, ChosenBackup chosen,
                                          InitOptions options) {
  CO_TRY(std::string text, co_await archive.read_swarm(chosen.manifest.id));
  CO_TRY(const SwarmBackup backup, decode_swarm_backup(std::move(text)));
  Store store;
  CO_TRYV(store.restore(backup.snapshot));
  add_uncovered_data(store, selection.survivors, chosen.manifest);
  options.node_id = context.entropy.swarm_id();
  CO_TRY(const RestoreState restore,
         plan_restore(context, selection, chosen.manifest, &store, options.node_id));
  if (restore.is_rehearsal) remove_backup_options(store);
  keep_swarm_private(store, options);
  forget_nodes(store, context.entropy);
  ObjectEdit edit(store.object_table());
  write_restore(context, archive, chosen, restore, edit);
  replace_objects(store, edit.result());
  store.cluster.restore_holds = find_restore_holds(restore);

  options.data_port = backup.data_port;
  if (store.cluster.transport.has_tunnel()) store.cluster.transport.relay = options.node_id;
  CO_TRYV(co_await context.swarm.driver().restore(std::move(options), store.snapshot()));
  co_return Result<>{};
}

// Returns true if the restore has begun already.
static Result<bool> check_can_restore(const BackupContext& context, const BackupSelection& selection) {
  TRY(const auto settings, context.objects.get<BackupSettings>());
  TRY(auto restore, context.objects.get<RestoreState>());
  TRY(const std::string url, parse_target_url(selection.location.target));
  const bool has_begun = !restore.backup_id.empty() && settings.target.url == url;
  const bool is_same = selection.id.empty()
                           ? selection.before == WallTime{} || selection.before >= restore.backup_time
                           : selection.id.starts_with(restore.backup_id);
  if (has_begun && restore.is_rehearsal != selection.is_rehearsal)
    return fail(Code::kConflict, restore.is_rehearsal
                                     ? "this machine has a rehearsal: erase it before a real restore"
                                     : "this machine has a real restore: rehearse on another one");
  for (const std::string& name : selection.survivors)
    if (const auto former = find_former_node(restore.nodes, name);
        has_begun && !(former && (*former)->is_awaited))
      return fail(Code::kConflict, "the restore has begun without waiting for " + name +
                                       ": let that node join and run \"panal doctor\", or start again after "
                                       "\"panal swarm leave --force\"");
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
  CO_TRY(const ChosenBackup chosen, co_await choose_backup(archive, selection));
  const BackupManifest& manifest = chosen.manifest;
  if (manifest.has_swarm)
    co_return co_await restore_swarm_state(context, archive, selection, chosen, std::move(options));

  CO_TRYV(check_can_restore(context, selection));
  co_return co_await context.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRY(const auto earlier, edit.get<RestoreState>());
    if (!std::ranges::all_of(earlier.items, &RestoreItem::has_ended))
      return fail(Code::kConflict, "another restore has not ended: see \"panal backup status\"");
    const ObjectTable restored = documents_to_objects(manifest.documents);
    if (has_user_objects(restored)) remove_all_users(edit);
    for (const auto& [id, object] : restored) edit.put_object(object);
    TRY(RestoreState restore, plan_restore(context, selection, manifest, /*backup=*/nullptr, /*own_id=*/""));
    write_restore(context, archive, chosen, std::move(restore), edit);
    return {};
  });
}

}  // namespace panal
