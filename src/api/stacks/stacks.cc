// Registers the routes below /panal/stacks.
#include "api/stacks/deployments.h"
#include "api/stacks/projects.h"
#include "api/stacks/queue.h"
#include "api/stacks/revisions.h"

namespace panal {

void add_stack_routes(Api& api) {
  stacks::add_revision_routes(api);
  stacks::add_project_routes(api);
  stacks::add_queue_routes(api);
  stacks::add_deployment_routes(api);
}

}  // namespace panal
