// What a stack's file changes in a service that the swarm has, in the names of compose files.
#pragma once
#include "base/json.h"

namespace panal::compose {

struct FieldChange {
  std::string field;          // "deploy.replicas"
  std::string before, after;  // of single values; else empty
};

/// Both are specs of Docker's API: `before` without defaults that somebody filled in.
std::vector<FieldChange> diff_service_specs(const Json& before, const Json& after);

}  // namespace panal::compose
