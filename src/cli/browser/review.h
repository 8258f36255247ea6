// Previews or carries out a deployment or a rollback, so that what happens is what the page has shown.
#pragma once
#include "cli/browser/target.h"

namespace panal::browser {

Result<JsonObject> review_and_deploy(const compose::Context& ctx, const Target& target,
                                     const ProjectJob& job);

}  // namespace panal::browser
