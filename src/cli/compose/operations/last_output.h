// Shows why a container has failed while a command was waiting for it.
#pragma once
#include "cli/compose/operations/context.h"

namespace panal::compose {

// Prints the end of the container's log to standard error, if the progress is text and the log can be read.
// For an unhealthy container, it also prints the output of the last health check.
void print_last_output(const Context& ctx, const client::ContainerDetails& container);

}  // namespace panal::compose
