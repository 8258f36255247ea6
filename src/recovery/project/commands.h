// The user's commands that begin, follow and undo the restore of a project. They work on any manager, and
// outside a swarm, and only change the stored state.
#pragma once
#include "model/doctor_report.h"
#include "recovery/backups/context.h"
#include "recovery/project/state.h"

namespace panal::project_restore {

Result<Status> describe(const State& state);

// These two change nothing. They return the state with which the steps would begin.
Task<Result<State>> prepare_restore(const BackupContext& context, std::string project, Request request,
                                    Cancel cancel);
Task<Result<State>> prepare_undo(const BackupContext& context, std::string project);
// Each fails if another request has come in between.
Task<Result<>> begin_restore(const BackupContext& context, State state);
Task<Result<>> begin_undo(const BackupContext& context, std::string project, std::string stamp);
// The write of begin_restore().
Result<> store_new_restore(ObjectEdit& edit, State state);

// For `backup resume`. Fails while a restore is active, unless `abandons` ends it where it is.
Result<> check_none_is_active(ObjectEdit& edit, bool abandons);
// Fails while a restore has stopped the project. A deployment would start it, or copy a mixture of its data.
Result<> check_may_deploy(const ObjectTable& objects, const std::string& project);
// Adds the problem of an active restore, in place of those that it causes.
void check_progress(const ObjectTable& objects, DoctorReport& report);

// Names the data that a restore sets aside. It differs from the last restore's, even within the same second.
std::string make_stamp(WallTime now, const std::string& last);

}  // namespace panal::project_restore
