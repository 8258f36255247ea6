// What deploying a stack would do, found by a rehearsal of the deployment itself.
#pragma once
#include "cli/command/session.h"
#include "compose/project.h"

namespace panal::cli {

/// Objects {act, kind, name}, with the service's image, and `changes` {field, before, after} of an update.
/// `act`: create, update, keep, remove (only if services are pruned), or stuck: a config whose content would
/// change, which the engine refuses.
Result<JsonArray> preview_deployment(Session& session, const compose::Project& project,
                                     const std::function<void(const std::string&)>& warn);

}  // namespace panal::cli
