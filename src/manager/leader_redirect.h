// The error with which a manager rejects a request that only the leader can serve. An RPC error carries only
// a code and a message, and all releases recognize this one by its text, so the text is part of the wire
// format. These functions are its only encoder and decoder.
#pragma once
#include <optional>
#include <string>

#include "base/result.h"

namespace panal {

std::unexpected<Error> not_leader();
// Also names the address at which to retry. `leader_address` is empty if there is no known leader.
std::unexpected<Error> redirect_to_leader(const std::string& leader_address);

// Returns true if the manager rejected the request without acting on it, because it is not the leader.
bool is_not_leader(const Error& error);
// Returns the address in a redirect, which may be empty, or nullopt for any other error.
std::optional<std::string> parse_leader_redirect(const Error& error);

}  // namespace panal
