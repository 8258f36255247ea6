// Reads a project at its home, and turns it into a release. It builds and pulls the images, but changes no
// container and no file of the project.
#pragma once
#include "cli/compose/operations/context.h"
#include "cli/home/messages.h"

namespace panal::home {

// Returns what this daemon knows about a project's networks and volumes, without `read_small_files`.
compose::MachineFacts read_machine_facts(const compose::Context& ctx);

Result<Preparation> prepare_project(const compose::Context& ctx, const std::string& data_root,
                                    PrepareRequest request);

}  // namespace panal::home
