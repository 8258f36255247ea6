#include "recovery/requests.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/alert_settings.h"
#include "recovery/backups/setup.h"
#include "recovery/backups/writer.h"
#include "recovery/project/commands.h"
#include "recovery/restore/item_selection.h"
#include "recovery/restore/placement.h"
#include "recovery/restore/plan.h"
#include "recovery/storage/history.h"

namespace panal {

static constexpr Duration kContainerRestoreTimeout = 10min;

Task<Result<>> pause_backups(const BackupContext& context) {
  CO_TRYV(co_await require_backup_settings(context));
  co_return co_await context.objects.edit<BackupSettings>([](BackupSettings& settings) -> Result<> {
    settings.is_paused = true;
    return {};
  });
}

// The restore stays, in case the backups cannot be resumed.
static Result<> abandon_items(ObjectEdit& edit) {
  auto restore = edit.get<RestoreState>();
  if (!restore || restore->backup_id.empty()) {
    edit.remove(RestoreState::kObjectId);
    return {};
  }
  for (RestoreItem& entry : restore->items)
    if (!entry.has_ended())
      entry = {.item = entry.item, .step = RestoreStep::kSkipped, .message = "it was given up"};
  edit.put(*restore);
  edit.restore_holds = find_restore_holds(*restore);
  return {};
}

// The containers have waited for the abandoned items. They get one attempt.
static Task<Result<>> await_containers(const BackupContext& context, Cancel cancel) {
  const auto have_tried = [&context] {
    return std::ranges::none_of(
        context.objects.get<RestoreState>().value_or(RestoreState{}).nodes,
        [](const FormerNode& former) { return former.is_in_progress() && former.error.empty(); });
  };
  if (co_await poll_until(context.loop, 200ms, have_tried, kContainerRestoreTimeout, cancel.get()))
    co_return Result<>{};
  co_return fail(Code::kTimeout,
                 "the containers are still being restored: see \"panal backup status\", and try again");
}

static Result<> check_restore_has_ended(const RestoreState& restore) {
  if (restore.has_ended()) return {};
  const auto left = std::ranges::find_if_not(restore.items, &RestoreItem::has_ended);
  return fail(
      Code::kConflict,
      (left != restore.items.end() ? left->item.description() + " is" : "the containers are") +
          " not restored yet: see \"panal backup status\"; with --force, services start without such data");
}

// Returns the backups that the swarm inherits.
static Task<Result<std::map<std::string, int64_t>>> claim_target(const BackupContext& context,
                                                                 BackupSettings settings, bool takes_over,
                                                                 Cancel cancel) {
  BackupArchive archive = context.open(settings, std::move(cancel));
  CO_TRY(const auto backups, co_await archive.list());
  if (backups.empty() || !backups.back().is_foreign) co_return settings.inherited;
  const BackupSummary& newest = backups.back();
  if (!takes_over)
    co_return fail(Code::kConflict,
                   fmt::format("the backups stay paused, because another swarm ({}) has written the newer "
                               "backup {}: if it still runs, give "
                               "this one another target first; if it will not return, add --take-over",
                               newest.writer, newest.id));
  settings.inherited[newest.writer] = newest.sequence;
  co_return settings.inherited;
}

Task<Result<>> resume_backups(const BackupContext& context, ResumeOptions options, Cancel cancel) {
  CO_TRY(BackupSettings current, co_await require_backup_settings(context));
  CO_TRYV(co_await context.objects.edit_all([&options](ObjectEdit& edit) {
    return project_restore::check_none_is_active(edit, options.abandons_items);
  }));
  if (options.abandons_items) CO_TRYV(co_await context.objects.edit_all(abandon_items));
  if (options.abandons_items) CO_TRYV(co_await await_containers(context, cancel));
  CO_TRYV(check_not_rehearsal(context));
  CO_TRY(const auto before, context.objects.get<RestoreState>());
  if (!options.abandons_items) CO_TRYV(check_restore_has_ended(before));
  if (!before.backup_id.empty()) {
    CO_TRY(current.inherited, co_await claim_target(context, current, options.takes_over, std::move(cancel)));
  } else if (options.takes_over) {
    CO_TRYV(co_await dismiss_other_writers(context, current, std::move(cancel)));
  }
  co_return co_await context.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRY(const auto restore, edit.get<RestoreState>());
    if (!options.abandons_items) TRYV(check_restore_has_ended(restore));
    add_decisions(edit, conclude_restore(restore));
    edit.remove(RestoreState::kObjectId);
    edit.restore_holds = RestoreHolds{};

    TRY(auto settings, edit.get<BackupSettings>());
    settings.inherited = current.inherited;
    settings.is_paused = false;
    edit.put(settings);
    if (auto alerts = edit.get<AlertSettings>(); alerts && std::exchange(alerts->is_heartbeat_paused, false))
      edit.put(*alerts);
    return {};
  });
}

static Task<Result<uint64_t>> request_job(const BackupContext& context,
                                          std::function<uint64_t(BackupSettings&)> increment) {
  CO_TRYV(co_await require_backup_settings(context));
  CO_TRYV(check_not_rehearsal(context));
  uint64_t number = 0;
  CO_TRYV(co_await context.objects.edit<BackupSettings>([&](BackupSettings& settings) -> Result<> {
    if (settings.is_paused) return fail(Code::kConflict, "backups are paused: run \"panal backup resume\"");
    number = increment(settings);
    return {};
  }));
  co_return number;
}

Task<Result<uint64_t>> request_backup(const BackupContext& context) {
  return request_job(context, [](BackupSettings& settings) { return ++settings.requested_backup; });
}

Task<Result<uint64_t>> request_backup_check(const BackupContext& context, int percent_of_data) {
  return request_job(context, [percent_of_data](BackupSettings& settings) {
    settings.check_percent = percent_of_data;
    return ++settings.requested_check;
  });
}

Task<Result<uint64_t>> request_backup_removal(const BackupContext& context, BackupRemoval removal) {
  CO_TRY(const BackupSettings current, co_await require_backup_settings(context));
  if (read_backup_state(context.objects.table(), current.target.url).served_removal <
      current.requested_removal)
    co_return fail(Code::kConflict, "another deletion has not ended: see \"panal backup status\"");
  if (removal.names.empty() || removal.names.size() > kMaxBackupItems)
    co_return fail(Code::kInvalid, "name from 1 to 10000 backups");
  co_return co_await request_job(context, [&removal](BackupSettings& settings) {
    settings.removal = removal;
    return ++settings.requested_removal;
  });
}

static Result<BackupItem> find_item_to_forget(const BackupManifest& manifest, const std::string& name,
                                              const std::string& node) {
  std::vector<BackupItem> found = find_named_items(manifest, name, node);
  if (found.empty())
    return fail(Code::kNotFound,
                fmt::format("the newest backup has no item {}: see \"panal backup show\"", name));
  if (std::ranges::any_of(found, &BackupItem::has_vanished))
    std::erase_if(found, [](const BackupItem& item) { return !item.has_vanished(); });
  if (found.size() > 1)
    return fail(
        Code::kInvalid,
        fmt::format("the newest backup has several items named {}: use an ID from \"panal backup show\"",
                    name));
  const BackupItem& item = found.front();
  if (!item.has_vanished() && item.error.empty() && item.host_path().empty() && !item.is_node_image)
    return fail(Code::kConflict,
                fmt::format("{} still existed at the last backup: remove it, or label it panal.backup=skip",
                            item.description()));
  return item;
}

Task<Result<std::vector<BackupItem>>> forget_items(const BackupContext& context, BackupRemoval removal,
                                                   Cancel cancel) {
  CO_TRYV(check_not_rehearsal(context));
  CO_TRY(BackupArchive archive, co_await open_backups(context, {}, std::move(cancel)));
  CO_TRY(const BackupManifest manifest, co_await archive.select({}));
  std::vector<BackupItem> items;
  for (const std::string& name : removal.names) {
    CO_TRY(items.emplace_back(), find_item_to_forget(manifest, name, removal.node));
  }
  for (const BackupItem& item : manifest.items)
    if (removal.is_forced && item.has_vanished() && (removal.node.empty() || removal.node == item.node))
      items.push_back(item);
  std::vector<ItemDecision> decisions;
  decisions.reserve(items.size());
  for (const BackupItem& item : items) decisions.push_back({.item_id = item.id, .is_forgotten = true});
  CO_TRYV(co_await context.objects.edit_all([&decisions](ObjectEdit& edit) -> Result<> {
    add_decisions(edit, decisions);
    return {};
  }));
  co_return items;
}

}  // namespace panal
