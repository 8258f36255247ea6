// Counts the requests that the TCP servers in a container's namespace answer, for any protocol and any
// connection lifetime. The kernel counts one request each time a server sends data after it has received
// some.
//
// A streamed response or a large upload therefore counts once. TLS works too, and its handshake counts as one
// or two requests. Concurrent requests on one connection (HTTP/2) are undercounted. Loopback traffic, such as
// health checks, is excluded. Blocking, in the calling thread's namespace.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"

namespace panal::nft {

// Returns the ruleset, as input for nft.
std::string request_counter_table();
// Returns nullopt if the counter is not installed.
Result<std::optional<uint64_t>> read_request_counter();

}  // namespace panal::nft
