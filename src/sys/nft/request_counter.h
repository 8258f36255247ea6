// How many requests are answered in a container's namespace, whatever the protocol and however long its
// connections last: the kernel counts how often a program that was connected to says something after it was
// asked something. So an answer in pieces counts once, and so does a large upload. Encrypted connections are
// no secret to this; opening one counts as an answer or two. Several requests that are on their way over one
// connection at the same time (HTTP/2) count less than they are. What comes over the loopback interface does
// not count: health checks. Blocking, in the calling thread's namespace.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"

namespace panal::nft {

/// The rules, for nft.
std::string request_counter_table();
/// nullopt: nobody counts here.
Result<std::optional<uint64_t>> read_request_counter();

}  // namespace panal::nft
