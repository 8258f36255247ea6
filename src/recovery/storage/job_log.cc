#include "recovery/storage/job_log.h"

#include <algorithm>

namespace panal {

static constexpr size_t kMaxLoggedJobs = 50;

static bool is_backup_of_clone(const BackupSummary& backup, const std::string& writer,
                               const BackupJobLog& log) {
  if (std::ranges::count(log.clone_backups, backup.id) > 0) return true;
  if (log.ids.empty() || backup.sequence < log.first_sequence) return false;
  const bool has_own_name =
      backup.writer == writer || (!log.former_writer.empty() && backup.writer == log.former_writer);
  return has_own_name && std::ranges::count(log.ids, backup.job) == 0;
}

void mark_foreign_backups(const BackupSettings& settings, const BackupJobLog& log,
                          std::vector<BackupSummary>& backups) {
  for (BackupSummary& backup : backups) {
    backup.is_foreign = !settings.owns(backup) || is_backup_of_clone(backup, settings.writer, log);
    backup.is_dismissed = backup.is_foreign && backup.sequence <= log.dismissed_sequence;
  }
}

static void leave_name_to_clone(const std::vector<BackupSummary>& backups, const std::string& new_writer,
                                BackupSettings& settings, BackupJobLog& log) {
  for (const BackupSummary& backup : backups)
    if (!backup.is_foreign) settings.inherited[backup.writer] = backup.sequence;
  settings.restored_at = {};
  log.former_writer = std::exchange(settings.writer, new_writer);
}

static void trim_job_log(const std::vector<BackupSummary>& backups, BackupJobLog& log) {
  if (log.hosts.size() > kMaxLoggedJobs) log.hosts.erase(log.hosts.begin());
  if (log.ids.size() <= kMaxLoggedJobs) return;
  for (const BackupSummary& backup : backups)
    if (backup.job == log.ids.front()) log.first_sequence = std::max(log.first_sequence, backup.sequence + 1);
  log.ids.erase(log.ids.begin());
}

void record_job(const NewBackupJob& job, const std::vector<BackupSummary>& backups, BackupSettings& settings,
                BackupJobLog& log) {
  std::vector<BackupSummary> marked = backups;
  mark_foreign_backups(settings, log, marked);
  const bool has_clone = std::ranges::any_of(marked, [&settings](const BackupSummary& backup) {
    return backup.is_foreign && backup.writer == settings.writer;
  });
  if (has_clone) leave_name_to_clone(marked, job.spare_writer, settings, log);
  // Two machines that back up at once use the same sequence number, so the settings would include both.
  log.clone_backups.clear();
  for (const BackupSummary& backup : marked)
    if (backup.is_foreign && settings.owns(backup)) log.clone_backups.push_back(backup.id);

  // Deleting the newest backups frees their numbers.
  const int64_t last_sequence = backups.empty() ? 0 : backups.back().sequence;
  if (log.ids.empty() || log.first_sequence > last_sequence) log.first_sequence = last_sequence + 1;
  log.dismissed_sequence = std::min(log.dismissed_sequence, last_sequence);
  log.ids.push_back(job.id);
  // A node knows only the current name, and must be able to remove the locks of an interrupted job.
  if (has_clone || !log.may_have_locks || log.hosts.empty())
    log.hosts.push_back(settings.writer + "-" + job.id);
  log.may_have_locks = true;
  trim_job_log(backups, log);
}

}  // namespace panal
