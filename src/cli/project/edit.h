// Previews and deploys an edit of the web UI with the code of `panal deploy`. It must run in the sandbox,
// because it writes the files of a stack and loads them.
#pragma once
#include "cli/project/target.h"

namespace panal::project {

// The response also describes a failure.
JsonObject deploy_edit(const compose::Context& ctx, const Target& target, const ProjectJob& job);
// A stack keeps no files, so its source is an export.
Result<JsonObject> read_stack_source(const compose::Context& ctx, const Target& target);

}  // namespace panal::project
