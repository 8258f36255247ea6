#include "recovery/backups/setup.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "recovery/backups/loss_report.h"
#include "recovery/backups/survey.h"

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
                      .restore = std::move(restore),
                      .coverage = settings.coverage,
                      .pauses_writers = settings.pauses_writers};
  for (const ItemDecision& decision : read_decisions(objects))
    std::erase_if(status.state.vanished,
                  [&decision](const BackupItem& item) { return ends_report(decision, item); });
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

Result<> check_not_rehearsal(const BackupContext& context) {
  if (!context.objects.is_rehearsal()) return {};
  return fail(Code::kConflict,
              "this is a rehearsal, which takes no backups: erase its machines when you are done");
}

// ---- The target

// Without new credentials, the same target keeps its old ones.
static Result<BackupTarget> choose_target(const BackupTarget& current, const BackupLocation& location) {
  if (location.target.empty() && current.url.empty()) return not_set_up();
  TRY(const std::string url, parse_target_url(location.target.empty() ? current.url : location.target));
  if (url == current.url && location.credentials.empty()) return current;
  return parse_target(url, location.credentials);
}

static Result<> apply_coverage_flags(const BackupSetup& setup, BackupCoverage& coverage) {
  constexpr size_t kMaxIncludedMounts = 200, kMaxIncludedPathBytes = 1024;
  const std::string binds = lower(trim(setup.bind_mounts));
  if (!binds.empty() && binds != "all" && binds != "labeled")
    return fail(Code::kInvalid, "--bind-mounts must be all or labeled");
  if (binds == "labeled" && setup.includes_all)
    return fail(Code::kInvalid, "--all-mounts conflicts with --bind-mounts labeled");
  if (binds == "labeled") coverage = {};
  coverage.includes_binds |= binds == "all";
  coverage.includes_all |= setup.includes_all;
  for (const std::string& text : setup.included) {
    if (text.starts_with('/') ? text.size() > kMaxIncludedPathBytes : !is_valid_name(text))
      return fail(Code::kInvalid, "--include takes a volume's name, or an absolute path of up to 1024 bytes");
    const std::string name = text.starts_with('/') ? clean_absolute_path(text) : text;
    if (std::ranges::count(coverage.included, name) == 0) coverage.included.push_back(name);
    if (coverage.included.size() > kMaxIncludedMounts)
      return fail(Code::kInvalid,
                  "--include takes up to 200 mounts in all: use the label panal.backup.binds");
  }
  return {};
}

static Result<> apply_flags(const BackupSetup& setup, BackupSettings& settings) {
  if (!setup.keep.empty()) settings.keep = trim(setup.keep);
  if (!setup.schedule.empty()) settings.schedule = trim(setup.schedule);
  if (!setup.time_zone.empty()) settings.time_zone = trim(setup.time_zone);
  TRYV(apply_coverage_flags(setup, settings.coverage));
  const std::string consistency = lower(trim(setup.consistency));
  if (!consistency.empty() && consistency != "pause" && consistency != "live")
    return fail(Code::kInvalid, "--consistency must be pause or live");
  if (!consistency.empty()) settings.pauses_writers = consistency == "pause";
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

// With `continues`, the settings inherit the backups that the target has.
static Task<Result<>> open_new_target(const BackupContext& context, BackupArchive& archive, bool continues,
                                      BackupSettings& settings) {
  const auto foreign = fail(
      Code::kConflict,
      fmt::format(
          "{0} has the backups of another swarm or machine, which stay as they are: to get them back, run "
          "\"panal backup restore {0}\"; if they are of this machine, add --key-file; and otherwise choose "
          "another path",
          archive.target().url));
  const auto backups = co_await archive.list();
  if (!backups && backups.error().is(kRepositoryMissing) && !continues)
    co_return co_await archive.create_if_missing();
  if (!backups && backups.error().is(kWrongRepositoryPassword) && !continues) co_return foreign;
  CO_TRYV(Result(backups));
  if (backups->empty() || !backups->back().is_foreign) co_return Result<>{};
  if (!continues) co_return foreign;
  // The backups of an empty machine would hide those that it should restore, and let them expire.
  CO_TRY(const BackupManifest newest, co_await archive.read_manifest(backups->back().id));
  const bool is_listed =
      newest.nodes.empty()
          ? std::ranges::count(newest.items, context.hostname, &BackupItem::node) > 0 &&
                !context.engine.volumes.all().empty()
          : std::ranges::count(newest.nodes, context.engine.machine_id, &BackupNode::machine) > 0;
  if (!is_listed)
    co_return fail(Code::kConflict, fmt::format("this machine is not in the newest backup at {0}: run "
                                                "\"panal backup restore {0}\", or choose another path",
                                                archive.target().url));
  settings.inherited[backups->back().writer] = backups->back().sequence;
  co_return Result<>{};
}

// Adds the mounts, and what the next backup will leave out.
static Task<void> describe_coverage(const BackupContext& context, BackupSettings settings,
                                    const BackupSetup& setup, BackupSetupResult& result, Cancel cancel) {
  NodeRequest request = make_list_request(context, settings);
  request.is_manual = setup.lists_mounts;
  const auto nodes = co_await survey_nodes(context, std::move(request), {}, {}, std::move(cancel));
  BackupManifest manifest = plan_backup(context.objects.store(), nodes, {}).manifest;
  result.uncovered = std::move(manifest.uncovered);
  for (const BackupGap& gap : manifest.gaps) result.uncovered.push_back(gap.message);
  for (const std::string& name : setup.included)
    if (std::ranges::count(manifest.items, name.starts_with('/') ? clean_absolute_path(name) : name,
                           &BackupItem::name) == 0)
      result.warnings.push_back(
          fmt::format("--include {} has no effect now, because no node can back up such a mount.", name));
  for (const NodeSurveyResult& node : nodes) {
    if (!node.inventory) continue;
    for (BackupMount mount : node.inventory->mounts) {
      mount.name = limit_node_text(mount.name);
      mount.description = limit_node_text(mount.description);
      if (context.objects.store()) mount.node = node.node;
      if (result.mounts.size() < kMaxBackupItems) result.mounts.push_back(std::move(mount));
    }
  }
}

// A restored swarm may move to a target of its own once it has read everything.
static Result<> check_can_change_target(const BackupContext& context, const BackupSetup& setup, bool is_new) {
  TRYV(check_not_rehearsal(context));
  TRY(const auto restore, context.objects.get<RestoreState>());
  if (is_new && !restore.has_ended())
    return fail(Code::kConflict,
                "a restore reads the current target: end it with \"panal backup resume\" first");
  if (!is_new && !setup.location.key.empty())
    return fail(Code::kInvalid, "--key-file applies only to another target than the current one");
  return {};
}

// Only the first target gets the default, because a later one keeps the coverage.
static void choose_default_coverage(const BackupSettings& settings, BackupSetup& setup) {
  const bool has_had_target =
      !settings.target.url.empty() || settings.requested_backup > 0 || !settings.inherited.empty();
  if (!has_had_target && lower(trim(setup.bind_mounts)) != "labeled") setup.includes_all = true;
}

Task<Result<BackupSetupResult>> set_backup_target(const BackupContext& context, BackupSetup setup,
                                                  Cancel cancel) {
  ObjectStore& objects = context.objects;
  CO_TRYV(co_await objects.catch_up());
  CO_TRY(auto settings, objects.get<BackupSettings>());
  CO_TRY(BackupTarget target, choose_target(settings.target, setup.location));
  CO_TRYV(apply_flags(setup, settings));
  const bool is_new = target.url != settings.target.url, continues = !setup.location.key.empty();
  CO_TRYV(check_can_change_target(context, setup, is_new));
  BackupSetupResult result;
  choose_default_coverage(settings, setup);
  if (continues && setup.keep.empty()) {
    setup.keep = "all";
    result.warnings.emplace_back("No backup expires until you set the rules with --keep.");
  }
  if (const auto status = read_backup_status(context); status && is_new)
    for (const BackupItem& item : status->state.vanished)
      result.warnings.push_back(
          fmt::format("Only {} has the last copy of the {}.", status->target, item.description()));
  if (target.is_directory()) {
    CO_TRY(const auto warnings, co_await check_directory(context, target.url));
    result.warnings.insert(result.warnings.end(), warnings.begin(), warnings.end());
  }

  // The key is stored before anything is encrypted with it.
  CO_TRYV(co_await objects.edit<BackupSettings>([&](BackupSettings& stored) -> Result<> {
    if (stored.key.empty() && !continues) stored.key = generate_recovery_key(context.entropy);
    if (stored.writer.empty()) stored.writer = generate_writer(context.entropy);
    settings = stored;
    return {};
  }));
  if (continues) {
    CO_TRY(const std::string key, parse_recovery_key(setup.location.key));
    if (const std::string old = std::exchange(settings.key, key); !old.empty() && old != key)
      result.warnings.push_back("Backups at earlier targets, if any, still need the previous recovery key: " +
                                old);
  }
  settings.target = std::move(target);
  BackupArchive archive = context.open(settings, cancel);
  CO_TRYV(co_await (is_new ? open_new_target(context, archive, continues, settings)
                           : check_index_exists(archive)));
  CO_TRYV(apply_flags(setup, settings));
  co_await describe_coverage(context, settings, setup, result, std::move(cancel));

  CO_TRYV(co_await objects.edit<BackupSettings>([&](BackupSettings& stored) {
    result.key = stored.target.url.empty() || stored.key != settings.key ? settings.key : "";
    // A backup shows whether new credentials work on all nodes, and gives the added mounts their first copy.
    if (stored.target != archive.target() || setup.includes_all || !setup.included.empty())
      ++stored.requested_backup;
    stored.pauses_writers |= is_new;
    stored.target = archive.target();
    stored.key = settings.key;
    stored.inherited = settings.inherited;
    return apply_flags(setup, stored);
  }));
  co_return result;
}

Task<Result<>> remove_backup_target(const BackupContext& context) {
  CO_TRYV(co_await require_backup_settings(context));
  CO_TRYV(check_not_rehearsal(context));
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

}  // namespace panal
