// The routes of off-site backups. Those that take or return a secret, or read from the target, use POST,
// which a read-only socket proxy does not pass.
#include "recovery/backups.h"

#include <algorithm>

#include "api/body.h"
#include "api/cluster/common.h"
#include "api/recovery/documents.h"
#include "api/recovery/projects.h"
#include "recovery/backups/setup.h"
#include "recovery/dormant_objects.h"
#include "recovery/requests.h"
#include "recovery/restore/commands.h"
#include "recovery/restore/file_search.h"
#include "recovery/restore/item_commands.h"
#include "recovery/restore/node_command.h"
#include "recovery/storage/history.h"

namespace panal {

template <class T>
static Task<Result<>> reply_with(Call& call, Task<Result<T>> work) {
  CO_TRY(const T value, co_await std::move(work));
  co_return co_await call.reply(200, encode_json(value));
}

// Without a quorum, a manager's own store is the best answer.
static Task<Result<>> catch_up_if_possible(ObjectStore& objects) {
  const auto current = co_await objects.catch_up();
  co_return objects.store() ? Result<>{} : current;
}

static Task<Result<>> handle_backup_status(const BackupContext& context, Call& call) {
  CO_TRYV(co_await catch_up_if_possible(context.objects));
  CO_TRY(BackupStatus status, read_backup_status(context));
  if (!status.state.activity.empty())
    if (std::string activity = co_await context.progress.leader_activity(); !activity.empty())
      status.state.activity = std::move(activity);
  co_return co_await call.reply(200, encode_json(status));
}

static Task<Result<>> handle_set_target(const BackupContext& context, Call& call) {
  CO_TRY(BackupSetup setup, co_await read_body_as<BackupSetup>(call));
  co_return co_await reply_with(call,
                                set_backup_target(context, std::move(setup), call.cancel_on_disconnect()));
}

static Task<Result<>> handle_remove_target(const BackupContext& context, Call&) {
  CO_TRY(const bool is_done, co_await dismiss_former_swarm(context));
  if (is_done) co_return Result<>{};
  co_return co_await remove_backup_target(context);
}

static Task<Result<>> handle_recovery_key(const BackupContext& context, Call& call) {
  CO_TRYV(co_await catch_up_if_possible(context.objects));
  CO_TRY(const auto settings, context.objects.get<BackupSettings>());
  if (settings.key.empty())
    co_return fail(Code::kNotFound, "there is no recovery key yet: run \"panal backup target\"");
  co_return co_await call.reply_json(200, Json(settings.key));
}

static Task<Result<>> handle_pause_backups(const BackupContext& context, Call&) {
  return pause_backups(context);
}

static Task<Result<>> handle_resume_backups(const BackupContext& context, Call& call) {
  return resume_backups(
      context,
      {.abandons_items = call.request().flag("force"), .takes_over = call.request().flag("take-over")},
      call.cancel_on_disconnect());
}

static Task<Result<>> handle_forget_items(const BackupContext& context, Call& call) {
  CO_TRY(auto removal, co_await read_body_as<BackupRemoval>(call));
  co_return co_await reply_with(call, forget_items(context, std::move(removal), call.cancel_on_disconnect()));
}

static Task<Result<>> handle_remove_backups(const BackupContext& context, Call& call) {
  CO_TRY(auto removal, co_await read_body_as<BackupRemoval>(call));
  co_return co_await reply_with(call, request_backup_removal(context, std::move(removal)));
}

static Task<Result<>> handle_run_backup(const BackupContext& context, Call& call) {
  return reply_with(call, request_backup(context));
}

static Task<Result<>> handle_check_backups(const BackupContext& context, Call& call) {
  return reply_with(call,
                    request_backup_check(context, call.request().flag("all") ? 100 : kDefaultCheckPercent));
}

static Task<Result<>> handle_list_offsite_backups(const BackupContext& context, Call& call) {
  CO_TRY(const auto location, co_await read_body_as<BackupLocation>(call));
  CO_TRY(BackupArchive archive, co_await open_backups(context, location, call.cancel_on_disconnect()));
  CO_TRY(auto backups, co_await archive.list());
  const BackupState state = read_backup_state(context.objects.table(), archive.target().url);
  const bool has_own = find_newest_own(backups) != nullptr;
  for (BackupSummary& backup : backups) {
    backup.is_foreign &= has_own;
    backup.is_damaged = std::ranges::count(state.damaged_backups, backup.id) > 0;
  }
  co_return co_await call.reply(200, encode_json(backups));
}

static Task<Result<>> handle_show_backup(const BackupContext& context, Call& call) {
  CO_TRY(const auto selection, co_await read_body_as<BackupSelection>(call));
  CO_TRY(BackupArchive archive,
         co_await open_backups(context, selection.location, call.cancel_on_disconnect()));
  CO_TRY(BackupManifest manifest, co_await archive.select(selection));
  manifest.documents.clear();
  for (BackupNode& node : manifest.nodes) node.containers.clear();
  co_return co_await call.reply(200, encode_json(manifest));
}

static Task<Result<>> handle_restore_volume(const Backups& backups, Call& call) {
  CO_TRY(auto selection, co_await read_body_as<BackupSelection>(call));
  selection.includes_group = false;
  CO_TRY(ItemsRestoreResult result,
         co_await restore_volume(backups.context(), std::move(selection), backups.cancel_on_shutdown()));
  if (result.items.empty()) co_return fail(Code::kInternal, "the node has restored nothing");
  VolumeRestoreResult& item = result.items.front();
  if (!item.warning.empty()) result.notes.push_back(item.warning);
  item.warning = join(result.notes, "; ");
  co_return co_await call.reply(200, encode_json(item));
}

static Task<Result<>> handle_restore_items(const Backups& backups, Call& call) {
  CO_TRY(const auto selection, co_await read_body_as<BackupSelection>(call));
  const auto restore = selection.name.empty() ? restore_node : restore_volume;
  co_return co_await reply_with(call, restore(backups.context(), selection, backups.cancel_on_shutdown()));
}

static Task<Result<>> handle_restore_file(const Backups& backups, Call& call) {
  CO_TRY(const auto selection, co_await read_body_as<BackupSelection>(call));
  co_return co_await reply_with(call,
                                restore_file(backups.context(), selection, backups.cancel_on_shutdown()));
}

static Task<Result<>> handle_list_backup_files(const BackupContext& context, Call& call) {
  CO_TRY(const auto selection, co_await read_body_as<BackupSelection>(call));
  co_return co_await reply_with(call, search_backups(context, selection, call.cancel_on_disconnect()));
}

static Task<Result<>> handle_dump_file(const BackupContext& context, Call& call) {
  CO_TRY(auto selection, co_await read_body_as<BackupSelection>(call));
  const Sink sink = response_sink(call.http, "application/octet-stream");
  CO_TRYV(co_await dump_from_backup(context, std::move(selection), sink, call.cancel_on_disconnect()));
  if (!call.http.has_started()) co_return co_await call.reply(200, "", "application/octet-stream");
  co_return co_await call.http.end_chunked();
}

static Task<Result<>> handle_restore_everything(ApiDeps& deps, Call& call) {
  CO_TRY(auto selection, co_await read_body_as<BackupSelection>(call));
  InitOptions options{.advertise = selection.advertise,
                      .data_path = selection.data_path,
                      .bridges = managed_bridges(deps.networks)};
  if (!selection.listen.empty()) options.listen = selection.listen;
  co_return co_await start_restore(deps.backups->context(), std::move(selection), std::move(options),
                                   call.cancel_on_disconnect());
}

void add_offsite_backup_routes(Api& api) {
  const auto route = [&api](const char* method, const std::string& path, auto handler) {
    api.route(method, "/panal/backups" + path, Access::kAdmin,
              [handler](ApiDeps& deps, Call& call) { return handler(deps.backups->context(), call); });
  };
  route("GET", "", handle_backup_status);
  route("POST", "/target", handle_set_target);
  route("DELETE", "/target", handle_remove_target);
  route("POST", "/key", handle_recovery_key);
  route("POST", "/pause", handle_pause_backups);
  route("POST", "/resume", handle_resume_backups);
  route("POST", "/run", handle_run_backup);
  route("POST", "/check", handle_check_backups);
  route("POST", "/list", handle_list_offsite_backups);
  route("POST", "/show", handle_show_backup);
  route("POST", "/files", handle_list_backup_files);
  route("POST", "/forget", handle_forget_items);
  route("POST", "/remove", handle_remove_backups);
  route("POST", "/dump", handle_dump_file);
  // These continue without their client.
  const auto restore_route = [&api](const std::string& path, auto handler) {
    api.route("POST", "/panal/backups" + path, Access::kAdmin,
              [handler](ApiDeps& deps, Call& call) { return handler(*deps.backups, call); });
  };
  restore_route("/restore-volume", handle_restore_volume);
  restore_route("/restore-items", handle_restore_items);
  restore_route("/restore-file", handle_restore_file);
  api.route("POST", "/panal/backups/restore", Access::kAdmin, handle_restore_everything);
  add_project_restore_routes(api);
  add_document_routes(api);
}

}  // namespace panal
