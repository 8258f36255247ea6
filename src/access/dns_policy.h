// Decides on the names that a user's tasks register on networks where others resolve them.
#pragma once
#include "access/rights.h"

namespace panal::access {

// A name that `current` already has on a network stays permitted there. It is null for a new service.
Result<> check_dns_names(const Rights& rights, const ServiceSpec& spec, const Service* current);

}  // namespace panal::access
