// Describes how two specs of a service differ, for a person. The text is safe for the log of a pipeline: it
// has no value of a field in which users keep passwords.
#pragma once
#include "compose/stack/diff.h"

namespace panal::compose {

// Like diff_service_specs(), with the values or a detail for each field. It also reports a new digest.
std::vector<FieldChange> describe_spec_changes(const Json& before, const Json& after);

}  // namespace panal::compose
