// The errors of requests that only the leader can serve. An RPC error carries only a code and a message, and
// all releases recognize these errors by their text, so the text is part of the wire format. The functions
// below are its only decoders.
#pragma once
#include <optional>
#include <string>

#include "base/result.h"

namespace panal {

// The manager rejected the request without acting on it.
inline constexpr ErrorReason kNotLeader{"not the leader"};

std::unexpected<Error> not_leader();
// Also names the address at which to retry. `leader_address` is empty if there is no known leader.
std::unexpected<Error> redirect_to_leader(const std::string& leader_address);

// Restores the reason of an error that a manager has sent: kNotLeader or kOutOfSequence. It returns any other
// error unchanged.
Error decode_leader_error(Error error);
// Returns the address in a redirect, which may be empty, or nullopt for any other error.
std::optional<std::string> parse_leader_redirect(const Error& error);

// A manager refuses a session outside the tunnel with this error, from which a node that has missed the
// switch to WireGuard learns of it.
std::unexpected<Error> tunnel_required();
bool is_tunnel_required_error(const Error& error);

// Returns true if a manager has refused the node because the swarm does not list it.
bool is_removed_node_error(const Error& error);

}  // namespace panal
