#include "recovery/backups/context.h"

#include "recovery/backups/expiry_plan.h"
#include "recovery/storage/job_log.h"

namespace panal {

BackupArchive BackupContext::open(const BackupSettings& settings, Cancel cancel) const {
  BackupArchive archive(engine.restic, settings.target, settings.key, settings.writer, std::move(cancel));
  annotate(settings, archive);
  return archive;
}

void BackupContext::annotate(const BackupSettings& settings, BackupArchive& archive) const {
  archive.set_annotator([this, settings](std::vector<BackupSummary>& backups) {
    const BackupState state = read_backup_state(objects.table(), settings.target.url);
    mark_foreign_backups(settings, state.jobs, backups);
    // Nothing expires at a former target.
    if (const auto stored = objects.get<BackupSettings>();
        stored && stored->target.url == settings.target.url)
      predict_expiry(*stored, state, loop.wall_now(), backups);
  });
}

}  // namespace panal
