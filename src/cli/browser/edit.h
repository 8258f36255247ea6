// Previews and deploys an edit of the web UI with the code of `panal deploy`. It must run in the sandbox,
// because it writes the files of a stack and loads them.
#pragma once
#include "cli/browser/target.h"

namespace panal::browser {

// The response also describes a failure.
JsonObject deploy_edit(const compose::Context& ctx, const Target& target, const ProjectJob& job);
// Plans the rollback to the revision `To`. The action `deploy` gives the home its answers, and the browser
// then requests the rollback.
Result<JsonObject> prepare_rollback(const compose::Context& ctx, const ProjectJob& job);
// A stack keeps no files, so its source is an export.
Result<JsonObject> read_stack_source(const compose::Context& ctx, const Target& target);

}  // namespace panal::browser
