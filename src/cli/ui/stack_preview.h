// Previews a stack deployment by running the real deployment code as a dry run and recording its requests.
#pragma once
#include "cli/compose/swarm/options.h"
#include "compose/project.h"

namespace panal::cli {

// Returns objects {act, kind, name}. A new service also has `image`, and an updated one has `changes`, a list
// of {field, before, after}. `act` is "create", "update", "keep", "remove" (applies only with pruning) or
// "stuck", which is a config whose content the daemon would refuse to change. An existing secret is always
// "keep", because the API does not return its content.
Result<JsonArray> preview_deployment(const compose::Context& ctx, const compose::Project& project,
                                     const compose::MessageSink& warn);

}  // namespace panal::cli
