#include "recovery/dormant_objects.h"

#include <algorithm>

#include "base/log.h"
#include "base/shell_words.h"
#include "model/alert_settings.h"
#include "model/backup_settings.h"
#include "recovery/backups/context.h"
#include "store/user_objects.h"

namespace panal {

// Settings that cannot be read count as set up.
static bool may_have_backups(const ObjectTable& objects) {
  const auto settings = read_stored<BackupSettings>(objects);
  return !settings || !settings->target.url.empty();
}

static bool may_have_alerts(const ObjectTable& objects) {
  const auto settings = read_stored<AlertSettings>(objects);
  return !settings || settings->is_set_up();
}

// The result is that of `backup target --rm`. The state says which requests have been served.
static void keep_without_target(BackupSettings settings, const ObjectTable& swarm, ObjectEdit& local) {
  BackupState state = read_backup_state(swarm, settings.target.url);
  state.activity.clear();
  local.put(state);
  settings.target = {};
  settings.is_paused = false;
  local.put(settings);
  if (const auto decisions = read_stored<BackupDecisions>(swarm)) local.put(*decisions);
}

// Returns the path. It depends on the key, so that no other key is overwritten.
static Task<Result<std::string>> write_former_key(const BackupEngine& engine, std::string key) {
  const std::string path = engine.data_root + "/recovery-key-" + engine.restic.sha256_hex(key).substr(0, 8);
  CO_TRYV(engine.restic.files.write_file(path, key + "\n"));
  CO_TRYV(co_await engine.restic.host.sync_file_system(engine.data_root));
  co_return path;
}

static std::unexpected<Error> key_not_kept(const Error& cause) {
  return fail(
      wrap("the node stays in the swarm, because it cannot keep the recovery key of the backups", cause));
}

// A locked manager cannot read the recovery key. It knows of backups only by the cache that it has as their
// leader.
static Task<Result<>> keep_locked_state(const BackupContext& context) {
  const BackupEngine& engine = context.engine;
  if (!engine.restic.files.exists(engine.restic.cache_dir + "/" + kIndexRepository)) co_return Result<>{};
  const FormerSwarm former{.locked_state = engine.data_root + "/locked-swarm-" +
                                           std::to_string(context.loop.wall_now().time_since_epoch() / 1s)};
  if (auto copied = co_await engine.restic.host.copy_tree(engine.data_root + "/swarm", former.locked_state);
      !copied) {
    (void)engine.restic.files.remove_tree(former.locked_state);  // The first error names the cause.
    co_return copied;
  }
  CO_TRYV(co_await engine.restic.host.sync_file_system(engine.data_root));
  co_return co_await context.objects.edit_local([&former](ObjectEdit& local) -> Result<> {
    local.put(former);
    return {};
  });
}

Task<Result<>> remember_former_swarm(const BackupContext& context) {
  if (context.swarm.is_locked())
    if (const auto kept = co_await keep_locked_state(context); !kept) co_return key_not_kept(kept.error());
  ManagerPtr manager = context.swarm.manager();
  if (!manager || context.objects.is_rehearsal()) co_return Result<>{};
  const bool is_last =
      std::ranges::count(manager->replica().configuration(), raft::Role::kVoter, &raft::Server::role) <= 1;
  const bool may_be_last = is_last || manager->replica().leader_id() == 0;
  manager.reset();
  const ObjectTable swarm = context.objects.table();
  const BackupSettings settings = read_stored<BackupSettings>(swarm).value_or(BackupSettings{});
  FormerSwarm former{.target = settings.target.url, .had_alerts = may_have_alerts(swarm)};
  if (settings.key.empty() && !former.had_alerts) co_return Result<>{};

  // If other managers go on, they must stay the only ones with the swarm's writer ID.
  const auto own = read_stored<BackupSettings>(context.objects.dormant_table());
  const bool keeps_settings = is_last && !settings.key.empty() && own && own->target.url.empty() &&
                              (own->key.empty() || own->key == settings.key);
  if (may_be_last && !keeps_settings && !settings.key.empty()) {
    const auto path = co_await write_former_key(context.engine, settings.key);
    if (!path) co_return key_not_kept(path.error());
    former.key_file = *path;
  }
  const auto kept = co_await context.objects.edit_local([&](ObjectEdit& local) -> Result<> {
    if (keeps_settings) keep_without_target(settings, swarm, local);
    local.put(former);
    return {};
  });
  if (!kept && keeps_settings) co_return key_not_kept(kept.error());
  if (!former.target.empty() || former.had_alerts)
    log::warn("this node leaves the swarm, whose backups and alerts no longer cover it",
              {{"target", former.target}});
  co_return Result<>{};
}

Task<Result<bool>> dismiss_former_swarm(const BackupContext& context) {
  if (!context.objects.table().contains(FormerSwarm::kObjectId)) co_return false;
  CO_TRYV(co_await context.objects.edit_all([](ObjectEdit& objects) -> Result<> {
    objects.remove(FormerSwarm::kObjectId);
    return {};
  }));
  co_return !may_have_backups(context.objects.table());
}

void check_former_swarm(const ObjectTable& active, HostFiles& files, DoctorReport& report) {
  const FormerSwarm former = read_stored<FormerSwarm>(active).value_or(FormerSwarm{});
  Problem hint{.kind = ProblemKind::kBackupDormant, .object = "host"};
  std::vector<std::string> stopped;
  if (!former.target.empty() && !may_have_backups(active)) {
    stopped.emplace_back("backups");
    const bool has_key = former.key_file.empty() && active.contains(BackupSettings::kObjectId);
    hint.commands.push_back("panal backup target " + (has_key ? shell_quote(former.target) : "TARGET") +
                            (former.target.starts_with('/') ? "" : " --credentials FILE"));
  }
  if (former.had_alerts && !may_have_alerts(active)) {
    stopped.emplace_back("alerts");
    hint.commands.emplace_back("panal alerts add URL");
  }
  hint.message = "The " + join(stopped, " and ") + " have stopped since this machine left its swarm.";
  hint.fix = may_have_backups(active)
                 ? "Set them up again."
                 : "Set them up again, or end this hint with `panal backup target --rm`.";
  if (!stopped.empty()) report.hints.push_back(std::move(hint));

  if (!former.key_file.empty() && files.exists(former.key_file))
    report.hints.push_back(
        {.kind = ProblemKind::kBackupDormant,
         .message = "The recovery key of the swarm that this machine has left is in " + former.key_file + ".",
         .fix = "Store the key somewhere else, and then delete the file.",
         .commands = {"cat " + shell_quote(former.key_file)},
         .object = "backups"});
  if (!former.locked_state.empty() && files.exists(former.locked_state))
    report.hints.push_back({.kind = ProblemKind::kBackupDormant,
                            .message = "This machine has left a locked swarm, whose backups no longer cover "
                                       "it. The encrypted state with their recovery key is in " +
                                       former.locked_state + ".",
                            .fix = "If you have the recovery key, delete that directory. Otherwise, stop the "
                                   "daemon while it is in no swarm, rename the directory to `swarm`, start "
                                   "the daemon, and run `panal swarm unlock` and `panal backup key`.",
                            .object = "backups"});
}

void check_dormant_objects(const ObjectTable& dormant, const ObjectTable& active, DoctorReport& report) {
  if ((may_have_backups(dormant) && !may_have_backups(active)) ||
      (may_have_alerts(dormant) && !may_have_alerts(active)))
    report.hints.push_back(
        {.kind = ProblemKind::kBackupDormant,
         .message = "This machine's own backups and alerts have stopped since it joined a swarm.",
         .fix = "Make sure that the swarm has its own, which cover all nodes.",
         .commands = {"panal backup status", "panal alerts ls"},
         .object = "host"});

  const auto is_missing_user = [&active](const auto& entry) {
    const std::string& id = entry.first;
    return (id == UserDocument::kObjectId || id.starts_with(kUserObjectPrefix)) && !active.contains(id);
  };
  if (std::ranges::any_of(dormant, is_missing_user))
    report.hints.push_back(
        {.kind = ProblemKind::kDormantUsers,
         .message = "This machine's own users have had no access since it joined a swarm.",
         .fix = "On a manager, add those who still need access, and give them their new contexts.",
         .commands = {"panal user ls"},
         .object = "host"});
}

}  // namespace panal
