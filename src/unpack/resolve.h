// Resolves a host name before the sandbox is entered. Inside it, glibc can neither load NSS modules, such as
// mdns and myhostname, nor reach the services behind them.
#pragma once
#include <string>
#include <vector>

#include "base/host_port.h"
#include "base/result.h"

namespace panal {

// Omits link-local addresses, which are useless without their interface.
Result<std::vector<std::string>> resolve_host_addresses(const std::string& host);
// Returns an entry for CURLOPT_RESOLVE, or "" if libcurl handles the name itself.
Result<std::string> resolve_for_curl(const HostPort& peer);

}  // namespace panal
