#include "unpack/resolve.h"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "base/text.h"

namespace panal {

// libcurl maps *.localhost to the loopback address and converts international names to Punycode.
static bool is_resolved_by_curl(const std::string& host) {
  return host.contains(':') || is_ip(host) || host == "localhost" || host.ends_with(".localhost") ||
         std::ranges::any_of(host, [](unsigned char c) { return c >= 0x80 || c == '%'; });
}

Result<std::vector<std::string>> resolve_host_addresses(const std::string& host) {
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0)
    return fail(Code::kUnavailable, "dial tcp: lookup " + host + ": no such host");
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owned(found, ::freeaddrinfo);

  std::vector<std::string> addresses;
  for (const addrinfo* entry = found; entry; entry = entry->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) != 0)
      continue;
    const std::string address = text.data();
    if (!address.contains('%')) addresses.push_back(address);
  }
  return addresses;
}

Result<std::string> resolve_for_curl(const HostPort& peer) {
  if (is_resolved_by_curl(peer.host)) return "";
  TRY(auto addresses, resolve_host_addresses(peer.host));
  for (std::string& address : addresses)
    if (address.contains(':')) address = "[" + address + "]";
  return addresses.empty() ? "" : peer.text() + ":" + join(addresses, ",");
}

}  // namespace panal
