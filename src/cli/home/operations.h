// What a node does for a project outside a deployment, whether Panal or Compose has created its containers.
#pragma once
#include "cli/compose/operations/context.h"
#include "project/model/messages.h"

namespace panal::home {

// Returns an entry of the response to the action `images`. `pulled` has the references with a digest under
// which the running image has come from a registry.
JsonObject check_for_newer_image(const compose::Context& ctx, const std::string& service,
                                 const std::string& image, const std::vector<std::string>& pulled);

// Returns the response to the request's action.
Result<JsonObject> run_operation(const compose::Context& ctx, const project::Machine& machine,
                                 const project::OperationRequest& request);

}  // namespace panal::home
