// Limits the builds of a user with the role deploy.
#pragma once
#include "api/api.h"
#include "builder/build_policy.h"

namespace panal {

// Returns null for a client that may build anything.
std::shared_ptr<const BuildPolicy> build_policy_of(ApiDeps& deps, const Call& call);

}  // namespace panal
