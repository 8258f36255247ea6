// Carries a change of a service's spec over to another spec of that service.
#pragma once
#include "model/cluster.h"

namespace panal {

// Returns `target` with the fields in which `after` differs from `before`. Each label and environment
// variable is a field, and so is any other list as a whole.
ServiceSpec merge_spec_change(const ServiceSpec& before, const ServiceSpec& after, const ServiceSpec& target);

}  // namespace panal
