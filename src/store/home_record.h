// Keeps the releases of a project's home in its history, as a part of stack_recorder.h.
#pragma once
#include "store/store.h"

namespace panal {

// Records what `panal deploy` has found, before its deployment takes the latest revision as its base.
void record_project_start(StackHistory& history, const ProjectStart& start, WallTime time);

// Returns the release that the command's transition sends to the home, if it begins a deployment's first run
// or a restoration.
std::optional<RecordedHome> find_ordered_release(const StackHistory& history, const Command& command);
// Whether the release is the current one. If so, it only updates that one's origin.
bool refresh_home_release(StackHistory& history, const HomeRelease& release);
// Makes the release that of the latest revision.
void set_home_release(StackHistory& history, RecordedHome recorded);

// For the active deployment.
void record_home_progress(StackHistory& history, HomeProgress progress);
// Keeps what later deployments need to know, and drops the rest.
void conclude_home_progress(StackHistory& history, StackDeployment& deployment);
// Returns false unless the deployment has begun to prune. It has then succeeded and cannot be undone, so a
// failure only ends the wait for the home.
bool interrupt_home_prune(StackDeployment& deployment, const std::string& reason, WallTime time);

}  // namespace panal
