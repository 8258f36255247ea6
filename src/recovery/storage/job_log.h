// Distinguishes a swarm's backups and locks from those of a clone with the same settings. It does no I/O.
//
// Each job stores a random ID before it writes anything, and its backup has that ID as a tag. A crash or an
// election thus never leaves an unknown backup. An older release drops the log, which makes the next job
// accept all backups under the swarm's name.
#pragma once
#include "model/backup_settings.h"

namespace panal {

// Sets `is_foreign` and `is_dismissed`.
void mark_foreign_backups(const BackupSettings& settings, const BackupJobLog& log,
                          std::vector<BackupSummary>& backups);

// A job's ID ends with the fingerprint of the machine that runs it.
inline std::string make_job_id(const std::string& random, const std::string& fingerprint) {
  return random + "-" + fingerprint;
}
// Returns an empty string for a backup of a release that records none.
inline std::string fingerprint_of(const BackupSummary& backup) {
  const size_t dash = backup.job.find('-');
  return dash == std::string::npos ? "" : backup.job.substr(dash + 1);
}

struct NewBackupJob {
  std::string id;
  std::string spare_writer;  // a random name
};
// Adds the job to the log. If a clone has written under the swarm's name, the swarm takes the spare one and
// inherits its own backups. The two are then ordinary writers of one target, which report each other.
void record_job(const NewBackupJob& job, const std::vector<BackupSummary>& backups, BackupSettings& settings,
                BackupJobLog& log);

}  // namespace panal
