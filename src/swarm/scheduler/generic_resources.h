// Generic resources: what nodes have of a kind (GPUs, disks, licences) and tasks reserve by number. Pure.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/task_options.h"

namespace panal {

/// "gpu=UUID1", "gpu=UUID2", "disk=4", as daemon.json names them.
Result<std::vector<GenericResource>> parse_generic_resources(const std::vector<std::string>& texts);

/// Takes what is `wanted` out of what is free: a count, that number of named resources, or the one with the
/// wanted name. Returns nullopt if there is not enough.
std::optional<std::vector<GenericResource>> claim_resources(const std::vector<GenericResource>& free,
                                                            const std::vector<GenericResource>& requested);
/// What is left of `all` when these are held.
std::vector<GenericResource> subtract_resources(std::vector<GenericResource> all,
                                                const std::vector<GenericResource>& held);

}  // namespace panal
