// Turns a running stack into a Compose file, for `stack export` and the editor of the web UI.
#pragma once
#include "cli/compose/swarm/options.h"
#include "cli/compose/swarm/plan.h"

namespace panal::cli {

struct StackExport {
  std::string text;
  // What a deployment of `text` would change, because a stack file cannot express it. An error means that
  // this is unknown.
  Result<compose::Plan> changes;
};

// Reduces the plan for the deployment of an export to what the file cannot express.
compose::Plan list_export_differences(compose::Plan plan);
Result<std::string> export_stack_text(const compose::Context& ctx, const std::string& name);
Result<StackExport> read_stack_export(const compose::Context& ctx, const std::string& name);
Result<int> export_stack(Session& session);

}  // namespace panal::cli
