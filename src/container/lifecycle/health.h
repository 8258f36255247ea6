// The health status of a container and the schedule of its probes. These functions depend only on the record.
#pragma once
#include <string>
#include <vector>

#include "model/container.h"

namespace panal {

// Returns whether a health check is configured, regardless of its results.
bool has_health_check(const Container& c);
// Returns the command line of a probe. The config must have a health check with a test.
std::vector<std::string> health_check_command(const ContainerConfig& config);
Duration health_check_timeout(const Container& c);
// Returns the time from `now` to the next probe.
Duration next_health_check_delay(const Container& c, WallTime now);
// Updates the health status as Docker does: a success makes it "healthy", and `retries` consecutive failures
// make it "unhealthy". Failures during the start period count only after the first success.
void record_health_result(Container& c, const HealthResult& result);

}  // namespace panal
