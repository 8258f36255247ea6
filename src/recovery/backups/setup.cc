#include "recovery/backups/setup.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/alert_settings.h"

namespace panal {

static std::unexpected<Error> not_set_up() {
  return fail(Code::kConflict, "backups are not set up: run \"panal backup target\", or name a target");
}

Result<BackupStatus> read_backup_status(const BackupContext& context) {
  const ObjectStore& objects = context.objects;
  TRY(const auto settings, objects.get<BackupSettings>());
  if (settings.target.url.empty()) return BackupStatus{};
  TRY(auto restore, objects.get<RestoreState>());
  BackupStatus status{.target = settings.target.url,
                      .keep = settings.keep,
                      .schedule = effective_schedule(settings),
                      .time_zone = settings.time_zone.empty() ? "UTC" : settings.time_zone,
                      .is_paused = settings.is_paused,
                      .state = read_backup_state(objects.table(), settings.target.url),
                      .restore = std::move(restore)};
  if (!settings.is_paused)
    status.next = next_backup_time(settings, status.state, objects.store(), context.loop.wall_now());
  return status;
}

Task<Result<BackupSettings>> require_backup_settings(const BackupContext& context) {
  CO_TRYV(co_await context.objects.catch_up());
  CO_TRY(auto settings, context.objects.get<BackupSettings>());
  if (settings.target.url.empty()) co_return not_set_up();
  co_return settings;
}

// ---- The target

// Without new credentials, the same target keeps its old ones.
static Result<BackupTarget> choose_target(const BackupTarget& current, const BackupLocation& location) {
  if (location.target.empty() && current.url.empty()) return not_set_up();
  TRY(const std::string url, parse_target_url(location.target.empty() ? current.url : location.target));
  if (url == current.url && location.credentials.empty()) return current;
  return parse_target(url, location.credentials);
}

static Result<> apply_schedule(const BackupSetup& setup, BackupSettings& settings) {
  if (!setup.keep.empty()) settings.keep = trim(setup.keep);
  if (!setup.schedule.empty()) settings.schedule = trim(setup.schedule);
  if (!setup.time_zone.empty()) settings.time_zone = trim(setup.time_zone);
  TRYV(parse_keep(settings.keep));
  return check_schedule(settings);
}

static Task<Result<std::vector<std::string>>> check_directory(const BackupContext& context, std::string dir) {
  std::vector<std::string> warnings;
  const std::string& data_root = context.engine.data_root;
  if ((dir + "/").starts_with(data_root + "/"))
    co_return fail(Code::kInvalid, "the target must be outside Panal's data directory");
  if (co_await context.engine.restic.host.share_file_system(dir, data_root))
    warnings.push_back(
        dir + " is on the same file system as Panal's data, so it does not survive the loss of that disk.");
  if (const Store* store = context.objects.store(); store && store->nodes.size() > 1)
    warnings.push_back("Each node uploads its own data, so all of them must have the same share mounted at " +
                       dir + ".");
  co_return warnings;
}

// A new index would send the backups to the bare mount point of a share.
static Task<Result<>> check_index_exists(BackupArchive& archive) {
  const auto backups = co_await archive.list();
  if (backups) co_return Result<>{};
  if (!backups.error().is(kRepositoryMissing)) co_return fail(backups.error());
  co_return fail(Code::kConflict,
                 fmt::format("the backups are missing from {}, so nothing was changed: mount it again, or, "
                             "if they are lost, run \"panal backup target --rm\" and set it up again",
                             archive.target().url));
}

Task<Result<BackupSetupResult>> set_backup_target(const BackupContext& context, BackupSetup setup,
                                                  Cancel cancel) {
  ObjectStore& objects = context.objects;
  CO_TRYV(co_await objects.catch_up());
  CO_TRY(auto settings, objects.get<BackupSettings>());
  CO_TRY(const auto restore, objects.get<RestoreState>());
  CO_TRY(BackupTarget target, choose_target(settings.target, setup.location));
  CO_TRYV(apply_schedule(setup, settings));
  if (target.url != settings.target.url && !restore.backup_id.empty())
    co_return fail(Code::kConflict,
                   "a restore reads the current target: end it with \"panal backup resume\" first");
  BackupSetupResult result;
  if (target.is_directory()) {
    CO_TRY(result.warnings, co_await check_directory(context, target.url));
  }

  // The key is stored before anything is encrypted with it.
  CO_TRYV(co_await objects.edit<BackupSettings>([&](BackupSettings& stored) -> Result<> {
    if (stored.key.empty()) stored.key = generate_recovery_key(context.entropy);
    if (stored.writer.empty()) stored.writer = generate_writer(context.entropy);
    settings = stored;
    return {};
  }));
  const bool is_new = target.url != settings.target.url;
  settings.target = std::move(target);
  BackupArchive archive = context.open(settings, std::move(cancel));
  const auto created = co_await (is_new ? archive.create_if_missing() : check_index_exists(archive));
  if (!created && created.error().is(kWrongRepositoryPassword))
    co_return fail(
        Code::kConflict,
        fmt::format("{0} has the backups of another swarm or machine, which stay as they are: to get them "
                    "back, run \"panal backup restore {0}\", and otherwise choose another path",
                    settings.target.url));
  CO_TRYV(Result(created));

  CO_TRYV(co_await objects.edit<BackupSettings>([&](BackupSettings& stored) {
    result.key = stored.target.url.empty() ? stored.key : "";
    // A backup shows whether new credentials work on all nodes.
    if (stored.target != archive.target()) ++stored.requested_backup;
    stored.pauses_writers = stored.pauses_writers || is_new;
    stored.target = archive.target();
    return apply_schedule(setup, stored);
  }));
  co_return result;
}

Task<Result<>> remove_backup_target(const BackupContext& context) {
  CO_TRYV(co_await require_backup_settings(context));
  CO_TRY(const auto restore, context.objects.get<RestoreState>());
  if (!restore.backup_id.empty())
    co_return fail(Code::kConflict, "a restore reads the target: end it with \"panal backup resume\" first");
  co_return co_await context.objects.edit<BackupSettings>([](BackupSettings& settings) -> Result<> {
    settings.target = {};
    settings.is_paused = false;
    return {};
  });
}

Task<Result<BackupArchive>> open_backups(const BackupContext& context, BackupLocation location,
                                         Cancel cancel) {
  // Another target can be read on any node, even without a quorum.
  if (location.target.empty()) CO_TRYV(co_await require_backup_settings(context));
  auto stored = context.objects.get<BackupSettings>();
  if (!stored && location.key.empty()) co_return fail(stored.error());
  BackupSettings settings = std::move(stored).value_or(BackupSettings{});
  CO_TRY(settings.target, choose_target(settings.target, location));
  if (!location.key.empty() || settings.key.empty()) {
    CO_TRY(settings.key, parse_recovery_key(location.key));
  }
  if (settings.writer.empty()) settings.writer = generate_writer(context.entropy);
  co_return context.open(settings, std::move(cancel));
}

// ---- Pausing and requests

Task<Result<>> pause_backups(const BackupContext& context) {
  CO_TRYV(co_await require_backup_settings(context));
  co_return co_await context.objects.edit<BackupSettings>([](BackupSettings& settings) -> Result<> {
    settings.is_paused = true;
    return {};
  });
}

Task<Result<>> resume_backups(const BackupContext& context, UnrestoredItems unrestored) {
  CO_TRYV(co_await require_backup_settings(context));
  co_return co_await context.objects.edit_all([unrestored](ObjectEdit& edit) -> Result<> {
    if (unrestored == UnrestoredItems::kAbandon) edit.remove(RestoreState::kObjectId);
    TRY(const auto restore, edit.get<RestoreState>());
    const auto left = std::ranges::find_if_not(restore.items, &RestoreItem::has_ended);
    if (left != restore.items.end())
      return fail(Code::kConflict,
                  left->item.description() +
                      " is not restored yet: see \"panal backup status\"; with --force, services "
                      "start without such data, and its copies expire with their backups");
    edit.remove(RestoreState::kObjectId);
    edit.restore_holds = RestoreHolds{};

    TRY(auto settings, edit.get<BackupSettings>());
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

}  // namespace panal
