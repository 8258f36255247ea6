// Completes and checks a service's image when a client writes the service.
//
// Clients report no variants among an image's platforms, and some report no platforms, so the daemon finds
// them itself for the scheduler.
//
// Docker cannot pin an image that no registry has, so each new task starts whatever the tag names at that
// time. Panal pins it, so that other nodes can fetch it and a rollback finds it. An update that starts new
// tasks therefore has to resolve the tag again.
#pragma once
#include "api/api.h"
#include "engine/images/peers.h"
#include "store/store.h"

namespace panal {

// Whether to ask the registry for more platforms of a local tag, which may take seconds.
enum class RegistryLookup { kSkip, kAllow };

// Returns the value of Placement::image_platforms for `image`, which is empty if they are unknown.
// `registry_auth` is an X-Registry-Auth header.
Task<std::vector<std::string>> find_image_platforms(ApiDeps& deps, std::string image,
                                                    std::string registry_auth,
                                                    RegistryLookup lookup = RegistryLookup::kAllow);

// Returns when the image got its tag. A copy from another node or a registry has only its build time.
WallTime tag_time(ApiDeps& deps, const ImagePeers::Location& found);

// Returns the task spec of `next`, with the platforms of its image. The image differs from the requested one
// if the update keeps the service's image, starts new tasks, and the tag has moved since it was pinned.
Task<TaskSpec> with_current_image(ApiDeps& deps, Service service, ServiceSpec next,
                                  std::string registry_auth);

// Fails if no node and no registry has the image to which a service would roll back.
Task<Result<>> check_image_exists(ApiDeps& deps, std::string service, std::string image,
                                  std::string registry_auth);
// Fails if a rollback would replace running tasks with an image that no node and no registry has.
Task<Result<>> check_rollback_image(ApiDeps& deps, const Store& store, Service service);

}  // namespace panal
