// Resolves a source at its project's home, and plans the way to that release or to an earlier one. It builds
// and pulls the images and stores content, but changes no container, no tag and no file of the project.
#pragma once
#include "project/model/messages.h"

namespace panal::project {

// Returns what the engine knows about a project's networks and volumes, without `read_small_files`.
compose::MachineFacts read_machine_facts(const Engine& engine);

Result<Preparation> prepare_project(const Machine& machine, PrepareRequest request);

}  // namespace panal::project
