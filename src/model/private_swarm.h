// A private swarm is a single node that advertises a reserved loopback address. It has no socket or firewall
// rule for other hosts, and becomes an ordinary swarm when its address changes. See
// docs/internals/addresses.md.
#pragma once
#include <string_view>

namespace panal {

// It differs from 127.0.0.1, because a swarm that a user has put there must never open by itself.
// packaging/setup/node-add has the same value.
constexpr const char* kPrivateSwarmAddress = "127.0.23.77";

inline bool is_private_swarm_address(std::string_view ip) { return ip == kPrivateSwarmAddress; }

}  // namespace panal
