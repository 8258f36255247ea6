#include "recovery/backups/writer.h"

#include "base/log.h"
#include "recovery/backups/expiry_plan.h"
#include "recovery/storage/history.h"
#include "recovery/storage/job_log.h"

namespace panal {

static constexpr size_t kBackupJobIdBytes = 6, kMachineFingerprintLength = 12;

// A copy of a machine has all of its stored IDs, but other hardware or a new data root. A change without a
// copy, or a failed read, only keeps one more backup.
static Task<std::string> read_machine_fingerprint(const BackupEngine& engine) {
  const auto read = [&engine] {
    const PathFacts root = engine.read_path_facts(engine.data_root).value_or(PathFacts{});
    std::string facts = root.created == WallTime{} ? std::to_string(root.inode) : rfc3339(root.created);
    for (const char* path : {"/sys/class/dmi/id/product_uuid", "/sys/firmware/devicetree/base/serial-number"})
      facts += " " + engine.restic.files.read_file(path).value_or("");
    return facts;
  };
  const std::string facts = co_await blocking(engine.restic.loop, read);
  co_return engine.restic.sha256_hex(engine.machine_id + " " + facts).substr(0, kMachineFingerprintLength);
}

static Result<BackupSettings> read_settings_of_target(ObjectEdit& edit, const std::string& target) {
  TRY(BackupSettings settings, edit.get<BackupSettings>());
  if (settings.target.url != target) return fail(Code::kConflict, "the target has changed meanwhile");
  return settings;
}

Task<Result<std::vector<BackupSummary>>> begin_backup_job(const BackupContext& context,
                                                          BackupSettings& settings, BackupArchive& archive,
                                                          bool is_first_job) {
  const std::string fingerprint = co_await read_machine_fingerprint(context.engine);
  CO_TRY(auto backups, co_await archive.list());
  const NewBackupJob job{make_job_id(hex(context.entropy.bytes(kBackupJobIdBytes)), fingerprint),
                         generate_writer(context.entropy)};
  BackupSettings stored;
  BackupState state;
  CO_TRYV(co_await context.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRYV(context.objects.check_is_leader());
    TRY(stored, read_settings_of_target(edit, settings.target.url));
    state = read_backup_state(context.objects.table(), settings.target.url);
    record_job(job, backups, stored, state.jobs);
    mark_foreign_backups(stored, state.jobs, backups);
    hold_common_backups(backups, stored, is_first_job, context.loop.wall_now(), state.jobs);
    const BackupSummary* other = find_other_writer(backups);
    state.other_writer = other ? other->writer : "";
    if (stored.writer == job.spare_writer) edit.put(stored);
    edit.put(state);
    return {};
  }));
  if (stored.writer == job.spare_writer)
    log::warn("a clone has written a backup under this swarm's name",
              {{"name", settings.writer}, {"new_name", stored.writer}});
  settings.writer = stored.writer;
  archive.set_job(stored.writer, state.jobs);
  context.annotate(stored, archive);
  co_return backups;
}

Task<Result<>> dismiss_other_writers(const BackupContext& context, BackupSettings settings, Cancel cancel) {
  BackupArchive archive = context.open(settings, std::move(cancel));
  CO_TRY(const auto backups, co_await archive.list());
  co_return co_await context.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRYV(read_settings_of_target(edit, settings.target.url));
    BackupState state = read_backup_state(context.objects.table(), settings.target.url);
    if (!backups.empty()) state.jobs.dismissed_sequence = backups.back().sequence;
    state.other_writer.clear();
    edit.put(state);
    return {};
  });
}

}  // namespace panal
