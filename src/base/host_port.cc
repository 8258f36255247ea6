#include "base/host_port.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "base/text.h"

namespace panal {

std::string HostPort::text() const {
  const bool is_ipv6 = host.find(':') != std::string::npos;
  return (is_ipv6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

std::optional<HostPort> parse_host_port(std::string_view text, uint16_t default_port) {
  if (text.starts_with("tcp://")) text.remove_prefix(6);
  HostPort out{"", default_port};
  std::string_view rest;
  if (text.starts_with('[')) {
    const size_t end = text.find(']');
    if (end == std::string_view::npos) return std::nullopt;
    out.host = text.substr(1, end - 1);
    rest = text.substr(end + 1);
  } else if (std::ranges::count(text, ':') > 1) {
    out.host = text;  // an IPv6 address without a port
  } else {
    out.host = text.substr(0, text.find(':'));
    rest = text.substr(out.host.size());
  }
  if (rest.empty()) return out;
  const auto number = rest.starts_with(':') ? parse_int(rest.substr(1)) : std::nullopt;
  if (!number || *number <= 0 || *number > 65535) return std::nullopt;
  out.port = static_cast<uint16_t>(*number);
  return out;
}

static bool parse_ip_bytes(const std::string& text, std::array<unsigned char, 16>& bytes) {
  if (text.contains('\0')) return false;  // inet_pton would stop at the NUL.
  return ::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1 ||
         ::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1;
}

bool is_ip(const std::string& text) {
  std::array<unsigned char, 16> bytes{};
  return parse_ip_bytes(text, bytes);
}

bool is_unspecified_ip(const std::string& text) {
  std::array<unsigned char, 16> bytes{};
  return parse_ip_bytes(text, bytes) && std::ranges::all_of(bytes, [](unsigned char b) { return b == 0; });
}

}  // namespace panal
