// Decides on the bind mounts of a user's service. The functions require Rights::is_limited().
#pragma once
#include "access/rights.h"

namespace panal::access {

inline constexpr const char* kBackedUpBindsLabel = "panal.backup.binds";

// Returns the granted path that contains the source.
Result<std::string> check_bind(const Rights& rights, const Mount& mount);
// Checks how the spec changes the bind mounts that are backed up. `current` is null for a new service.
Result<> check_backed_up_binds(const Rights& rights, const ServiceSpec& spec, const Service* current);

}  // namespace panal::access
