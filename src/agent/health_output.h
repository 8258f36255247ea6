// Quotes the output of a failed health check for a task's error. This code does no I/O.
#pragma once
#include "model/container.h"

namespace panal {

// Returns a clause such as "the health check printed: not found; ", or an empty string without any output.
std::string quote_last_health_check(const ContainerState& state);

}  // namespace panal
