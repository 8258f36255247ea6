// Stores who writes to the target: this swarm's jobs, and what the user has said about other writers.
// recovery/storage/job_log.h has the decisions.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Stores a new job, which may change the writer in `settings`, and assigns the archive to it. No backup may
// be written without it. Returns the backups at the target. `is_first_job` is true until this daemon has
// stored one.
Task<Result<std::vector<BackupSummary>>> begin_backup_job(const BackupContext& context,
                                                          BackupSettings& settings, BackupArchive& archive,
                                                          bool is_first_job);
// Ends the report of other writers until one writes again. Their backups stay foreign.
Task<Result<>> dismiss_other_writers(const BackupContext& context, BackupSettings settings, Cancel cancel);

}  // namespace panal
