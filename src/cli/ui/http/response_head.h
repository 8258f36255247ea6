// Checks the head of a daemon's response before the browser gets it. The daemon may be hostile, and the
// browser trusts everything that comes from the origin of `panal ui`.
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace panal::cli {

// Returns the status code of a head that ends with its empty line.
//
// Rejects a head that the browser might parse differently, and any redirect: the browser would follow it
// with the session token, to the lab or to a route that adds registry credentials.
Result<int> check_response_head(std::string_view head);

}  // namespace panal::cli
