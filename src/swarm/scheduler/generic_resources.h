// Accounting for generic resources, such as GPUs or licenses, which nodes advertise and tasks reserve by
// count or by name.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/task_options.h"

namespace panal {

// Parses the daemon's node-generic-resources setting: "gpu=UUID1", "gpu=UUID2", "disk=4".
Result<std::vector<GenericResource>> parse_generic_resources(const std::vector<std::string>& texts);

// Selects resources from `free` to satisfy each request: part of a count, a number of named resources, or the
// resource with a given name. Returns nullopt if there are not enough. It reserves nothing.
std::optional<std::vector<GenericResource>> select_resources(const std::vector<GenericResource>& free,
                                                             const std::vector<GenericResource>& requested);
// Returns what remains of `all` while `held` is reserved.
std::vector<GenericResource> subtract_resources(std::vector<GenericResource> all,
                                                const std::vector<GenericResource>& held);

}  // namespace panal
