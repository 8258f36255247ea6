// Services that run an image that no registry has. Docker cannot pin such an image, so each new task starts
// whatever the tag names at that time. Panal pins it, so that other nodes can fetch it and a rollback finds
// it. An update that starts new tasks therefore has to resolve the tag again.
#pragma once
#include "api/api.h"
#include "store/store.h"

namespace panal {

// Returns the task spec of `next`, with the platforms of its image. The image differs from the requested one
// if the update keeps the service's image, starts new tasks, and the tag has moved since it was pinned.
Task<TaskSpec> with_current_image(ApiDeps& deps, Service service, ServiceSpec next,
                                  std::string registry_auth);

// Fails if a rollback would replace running tasks with an image that no node and no registry has.
Task<Result<>> check_rollback_image(ApiDeps& deps, const Store& store, Service service);

}  // namespace panal
