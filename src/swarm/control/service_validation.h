// Validates service specs, so that an invalid one is rejected when it is written instead of failing in its
// tasks. The checks run in a fixed order, and the first error is reported.
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

// Runs all checks. `current` is the service that is being updated, or null for a new one. An older release
// may have accepted a spec that is now invalid, so some checks tolerate an error that the service already
// has. Those of check_service_spec() never do.
Result<> validate_service(const Context& context, const ServiceSpec& spec, const Service* current);
// The part of validate_service() that checks the spec's fields and the objects that they refer to.
// `service_id` is empty for a new service.
Result<> check_service_spec(const Context& context, const ServiceSpec& spec, const std::string& service_id);

// Returns a warning for each option that Docker accepts, but that has no effect.
std::vector<std::string> ignored_options(const ServiceSpec& spec);
// Explains why no node offers the devices of the service. Returns an empty string if a node does.
std::string device_warning(const Store& store, const ServiceSpec& spec);

}  // namespace panal::control
