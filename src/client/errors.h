// The reasons that the client attaches to errors from the daemon. The Engine API sends only a status and a
// message, so this is the one place that recognizes messages. Callers branch on the reasons.
#pragma once
#include <string>

#include "base/result.h"

namespace panal::client {

// Any error response without a more specific reason.
inline constexpr ErrorReason kDaemonResponse{"error response"};
inline constexpr ErrorReason kImageNotFound{"image not found"};
inline constexpr ErrorReason kNotSwarmManager{"not a swarm manager"};
// The host has several addresses, and the message does not say how to select one.
inline constexpr ErrorReason kAmbiguousAddress{"ambiguous advertise address"};
// The daemon has no such route, for example because it is Docker's.
inline constexpr ErrorReason kUnknownRoute{"unknown route"};
inline constexpr ErrorReason kCommandNotFound{"command not found"};
inline constexpr ErrorReason kCommandNotExecutable{"command not executable"};

// Reports whether the daemon sent the error, as opposed to a failure of the connection or of the client.
// `run` chooses its exit code accordingly.
bool is_daemon_response(const Error& error);
// Reports whether the daemon, or a proxy in front of it, lacks the route or the object, or denies the
// request.
bool is_refusal(const Error& error);

// Returns the "message" field of an error response, or the whole body if it has none.
std::string extract_error_message(const std::string& body);
// Converts a response with a status of 400 or higher. Unless `docker_wording` is set, docker commands that
// the message suggests become panal commands, because the Docker CLI may not be installed.
Error make_daemon_error(int status, const std::string& message, bool docker_wording);
// Extracts the version from "client version 1.51 is too new. Maximum supported API version is 1.43". Returns
// an empty string for other messages.
std::string parse_max_api_version(const std::string& message);

}  // namespace panal::client
