// Selects the proxy for a request from HTTP_PROXY, HTTPS_PROXY and NO_PROXY. The grammar is that of Go's
// golang.org/x/net/http/httpproxy, which Docker uses. Nothing here does I/O.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/host_port.h"
#include "base/result.h"

namespace panal {

struct ProxySettings {
  std::string http_proxy;
  std::string https_proxy;
  std::string no_proxy;
};

// `variable` returns the value of an environment variable, or "". Uppercase names take precedence.
ProxySettings proxy_settings(const std::function<std::string(const std::string& name)>& variable);

struct ForwardProxy {
  std::string scheme;  // http, https, socks5, socks5h, socks4 or socks4a
  HostPort address;
  std::string username;  // percent-decoded, like the password
  std::string password;

  bool has_credentials() const { return !username.empty() || !password.empty(); }
  // With an explicit port and with the credentials, so it must not be logged.
  std::string url() const;
};

// Parses a URL or HOST[:PORT]. An error never contains the text, which may hold a password.
Result<ForwardProxy> parse_proxy(std::string_view text);

// Whether `no_proxy` excludes the target. Loopback addresses and "localhost" are always excluded.
bool bypasses_proxy(std::string_view no_proxy, const HostPort& target);

enum class TargetScheme { kHttp, kHttps };

// Returns nullopt for a direct connection. Unlike Go, an invalid setting is an error, so that traffic does
// not bypass the proxy unnoticed.
Result<std::optional<ForwardProxy>> select_proxy(const ProxySettings& settings, TargetScheme scheme,
                                                 const HostPort& target);

// Reads the environment of the daemon or of its child. The daemon copies its `proxies` setting there at
// startup.
ProxySettings daemon_proxy_settings();
// Returns the proxy's URL for libcurl, or an empty string for a direct connection.
Result<std::string> proxy_url_for(const ProxySettings& settings, const std::string& url);

}  // namespace panal
