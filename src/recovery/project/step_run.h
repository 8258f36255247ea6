// Carries out one step of a project's restore. steps.h says what each does.
#pragma once
#include "recovery/backups/context.h"
#include "recovery/project/state.h"

namespace panal::project_restore {

// Adds what it has learned to the state, also if it fails, but does not store that.
Task<Result<>> take_step(const BackupContext& context, State& state, Cancel cancel);

}  // namespace panal::project_restore
