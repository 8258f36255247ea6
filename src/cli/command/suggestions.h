// Guesses what the user meant by a name that does not exist. Each function returns a line to append to the
// error, which starts with a line break, or an empty string.
#pragma once
#include <span>
#include <string>
#include <string_view>

#include "client/swarm_types.h"

namespace panal::cli {

// `command` is one that users expect, such as "node drain".
std::string suggest_equivalent_command(std::string_view command, const std::string& program);
// Suggests services that have the name within their stack, or else one with a similar name.
std::string suggest_service(const std::string& name, std::span<const client::ServiceInfo> services);
// Suggests a task if the name, which was given for a container, is that of a service.
std::string suggest_task(const std::string& name, std::span<const client::ServiceInfo> services);

}  // namespace panal::cli
