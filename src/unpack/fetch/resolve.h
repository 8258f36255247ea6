// Resolves a host name before the sandbox is entered. Inside it, glibc can neither load NSS modules, such as
// mdns and myhostname, nor reach the services behind them.
#pragma once
#include <string>

#include "base/host_port.h"
#include "base/result.h"

namespace panal {

// Returns an entry for CURLOPT_RESOLVE, or "" if libcurl handles the name itself.
Result<std::string> resolve_for_curl(const HostPort& peer);

}  // namespace panal
