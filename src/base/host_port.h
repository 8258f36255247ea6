// Parses and formats "HOST:PORT". The host is a name, an interface, an IPv4 address, or an IPv6 address with
// or without brackets.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace panal {

struct HostPort {
  std::string host;  // without brackets
  uint16_t port = 0;
  // Returns "192.0.2.1:2377" or "[2001:db8::1]:2377".
  std::string text() const;
};
// Uses `default_port` if the text has no port, and ignores a "tcp://" prefix. Returns nullopt for invalid
// input.
std::optional<HostPort> parse_host_port(std::string_view text, uint16_t default_port);

bool is_ip(const std::string& text);
// Returns true for any spelling of 0.0.0.0 and ::.
bool is_unspecified_ip(const std::string& text);

}  // namespace panal
