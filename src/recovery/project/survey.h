// Finds out how a project runs now.
#pragma once
#include "recovery/backups/context.h"
#include "recovery/project/plan.h"
#include "swarm/control/context.h"

namespace panal::project_restore {

// Fails if a manager runs a release that would not continue the restore as the leader.
Task<Result<PresentNodes>> survey_nodes(const BackupContext& context, std::string project, Cancel cancel);
// Fails if the project is being deployed.
Result<ProjectRelease> read_present_release(const Store* store, const PresentNodes& nodes,
                                            const std::string& project);
control::Context make_control_context(const BackupContext& context, const Store& store);

}  // namespace panal::project_restore
