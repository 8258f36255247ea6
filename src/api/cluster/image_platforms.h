// Finds the platforms of a service's image when a client writes the service. Clients report no variants, and
// some report nothing, so the scheduler cannot rely on their list alone.
#pragma once
#include "api/api.h"
#include "model/cluster.h"

namespace panal {

// Whether to ask the registry for more platforms of a local tag, which may take seconds.
enum class RegistryLookup { kSkip, kAllow };

// Returns the value of Placement::image_platforms for `image`, which is empty if they are unknown.
// `registry_auth` is an X-Registry-Auth header.
Task<std::vector<std::string>> find_image_platforms(ApiDeps& deps, std::string image,
                                                    std::string registry_auth,
                                                    RegistryLookup lookup = RegistryLookup::kAllow);

}  // namespace panal
