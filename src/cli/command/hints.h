// Looks up what the user can do about a failure. Each function returns a line to append to the error, which
// starts with a line break, or an empty string. They may send requests, so call them only after a failure.
//
// Under the name docker, there are no hints, because programs parse the Docker CLI's errors.
#pragma once
#include <string>

#include "cli/command/session.h"

namespace panal::cli {

// For an error that the command's handler has returned.
std::string failed_command_hint(const Session& session, const Error& error);
std::string missing_service_hint(const client::Client& client, const std::string& name);
// For a network that the swarm does not have.
std::string missing_network_hint(const client::Client& client, const std::string& name);
// For an image that the daemon could not get from its registry.
std::string missing_image_hint(const client::Client& client, const std::string& image);

}  // namespace panal::cli
