#include "sys/proxy/proxy_settings.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "base/text.h"
#include "image/url.h"

namespace panal {
namespace {

// IPv4 addresses are stored in their IPv4-mapped form, so that both spellings compare equal.
using IpBytes = std::array<uint8_t, 16>;
constexpr int kMappedPrefixBits = 96;
constexpr IpBytes kMappedPrefix = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

std::optional<IpBytes> parse_ip_bytes(const std::string& text) {
  if (text.contains('\0')) return std::nullopt;
  IpBytes bytes = kMappedPrefix;
  if (::inet_pton(AF_INET, text.c_str(), &bytes[kMappedPrefixBits / 8]) == 1) return bytes;
  if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) return bytes;
  return std::nullopt;
}

bool share_prefix(const IpBytes& a, const IpBytes& b, int64_t bits) {
  for (size_t bit = 0; bit < static_cast<size_t>(bits); ++bit)
    if ((a[bit / 8] ^ b[bit / 8]) & (0x80 >> bit % 8)) return false;
  return true;
}

bool is_ipv4(const IpBytes& ip) { return share_prefix(ip, kMappedPrefix, kMappedPrefixBits); }

bool cidr_contains(const std::string& cidr, const IpBytes& ip) {
  const size_t slash = cidr.find('/');
  const auto network = parse_ip_bytes(cidr.substr(0, slash));
  const auto length = parse_int(cidr.substr(slash + 1));
  // The prefix length of an IPv4 range counts from the end of the IPv4-mapped prefix.
  const int offset = cidr.contains(':') ? 0 : kMappedPrefixBits;
  if (!network || !length || *length < 0 || *length > 128 - offset) return false;
  return is_ipv4(*network) == is_ipv4(ip) && share_prefix(*network, ip, offset + *length);
}

// An entry is "*", a CIDR, an IP address or a domain, and the last two may have a port. A domain matches
// itself and its subdomains. With a leading "." or "*.", it matches only the subdomains. `ip` is set if the
// target's host is an IP address.
bool entry_matches(const std::string& entry, const HostPort& target, const std::optional<IpBytes>& ip) {
  if (entry == "*") return true;
  if (entry.contains('/')) return ip && cidr_contains(entry, *ip);

  const auto pattern = parse_host_port(entry, target.port);
  if (!pattern || pattern->host.empty() || pattern->port != target.port) return false;
  if (ip) return parse_ip_bytes(pattern->host) == ip;

  std::string_view domain = pattern->host;
  if (domain.starts_with("*.")) domain.remove_prefix(1);
  if (domain.starts_with('.')) return target.host.ends_with(domain);
  return target.host == domain || target.host.ends_with("." + std::string(domain));
}

std::optional<uint16_t> default_proxy_port(const std::string& scheme) {
  if (scheme == "http") return 80;
  if (scheme == "https") return 443;
  if (scheme == "socks5" || scheme == "socks5h" || scheme == "socks4" || scheme == "socks4a") return 1080;
  return std::nullopt;
}

bool is_proxy_host(const std::string& host) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
  };
  return !host.empty() && (parse_ip_bytes(host) || std::ranges::all_of(host, allowed));
}

}  // namespace

ProxySettings proxy_settings(const std::function<std::string(const std::string&)>& variable) {
  const auto either_case = [&](const std::string& name) {
    const std::string value = variable(name);
    return value.empty() ? variable(lower(name)) : value;
  };
  return {either_case("HTTP_PROXY"), either_case("HTTPS_PROXY"), either_case("NO_PROXY")};
}

std::string ForwardProxy::url() const {
  const std::string userinfo =
      has_credentials() ? url_encode(username) + ":" + url_encode(password) + "@" : "";
  return scheme + "://" + userinfo + address.text();
}

Result<ForwardProxy> parse_proxy(std::string_view text) {
  text = trim(text);
  ForwardProxy proxy{.scheme = "http"};
  if (const size_t end = text.find("://"); end != std::string_view::npos) {
    proxy.scheme = lower(text.substr(0, end));
    text.remove_prefix(end + 3);
  }
  const auto port = default_proxy_port(proxy.scheme);
  if (!port) return fail(Code::kInvalid, "unsupported proxy scheme: use http://, https:// or socks5://");

  const Error invalid{Code::kInvalid,
                      "invalid proxy address: use SCHEME://[USER:PASSWORD@]HOST[:PORT], and percent-encode "
                      "special characters in the password"};
  const size_t path = std::min(text.find_first_of("/?#"), text.size());
  // Otherwise the part of a password before a "/" or "#" would be taken for the host and port.
  if (text.substr(path).contains('@')) return fail(invalid);
  text = text.substr(0, path);
  if (const size_t at = text.rfind('@'); at != std::string_view::npos) {
    const std::string_view userinfo = text.substr(0, at);
    const size_t colon = userinfo.find(':');
    proxy.username = url_decode(userinfo.substr(0, colon));
    if (colon != std::string_view::npos) proxy.password = url_decode(userinfo.substr(colon + 1));
    text.remove_prefix(at + 1);
  }

  const auto address = parse_host_port(lower(text), *port);
  if (!address || !is_proxy_host(address->host)) return fail(invalid);
  proxy.address = *address;
  return proxy;
}

bool bypasses_proxy(std::string_view no_proxy, const HostPort& given) {
  const HostPort target{lower(given.host), given.port};
  const auto ip = parse_ip_bytes(target.host);
  if (target.host.empty() || target.host == "localhost") return true;
  if (ip && (cidr_contains("127.0.0.0/8", *ip) || cidr_contains("::1/128", *ip))) return true;

  // Go separates entries only by commas. Lists that were written for curl also use spaces.
  std::string list = lower(no_proxy);
  std::ranges::replace_if(list, [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }, ',');
  return std::ranges::any_of(split(list, ','),
                             [&](const std::string& entry) { return entry_matches(entry, target, ip); });
}

Result<std::optional<ForwardProxy>> select_proxy(const ProxySettings& settings, TargetScheme scheme,
                                                 const HostPort& target) {
  const bool https = scheme == TargetScheme::kHttps;
  const std::string& value = https ? settings.https_proxy : settings.http_proxy;
  if (trim(value).empty() || bypasses_proxy(settings.no_proxy, target)) return std::nullopt;
  auto proxy = parse_proxy(value);
  if (!proxy) return fail(wrap(https ? "HTTPS_PROXY" : "HTTP_PROXY", proxy.error()));
  return std::move(*proxy);
}

ProxySettings daemon_proxy_settings() {
  const auto variable = [](const std::string& name) {
    const char* value = std::getenv(name.c_str());
    return std::string(value ? value : "");
  };
  ProxySettings settings = proxy_settings(variable);
  // Go ignores ALL_PROXY, but earlier releases of Panal honored it.
  const std::string fallback = variable("ALL_PROXY").empty() ? variable("all_proxy") : variable("ALL_PROXY");
  if (settings.http_proxy.empty()) settings.http_proxy = fallback;
  if (settings.https_proxy.empty()) settings.https_proxy = fallback;
  return settings;
}

Result<std::string> proxy_url_for(const ProxySettings& settings, const std::string& url) {
  const auto target = endpoint_of(url);
  if (!target) return fail(Code::kInvalid, "invalid URL " + redacted_url(url) + ": check its host and port");
  const TargetScheme scheme = url.starts_with("https:") ? TargetScheme::kHttps : TargetScheme::kHttp;
  TRY(auto proxy, select_proxy(settings, scheme, *target));
  if (!proxy) return "";
  if (proxy->scheme == "socks5") proxy->scheme = "socks5h";  // as in Go, the proxy resolves the name
  return proxy->url();
}

}  // namespace panal
