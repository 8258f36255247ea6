// "HOST:PORT" as people and clients write it: a name, an interface, IPv4, or IPv6 with or without brackets.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace panal {

struct HostPort {
  std::string host;  // without brackets
  uint16_t port = 0;
  /// "192.0.2.1:2377", "[2001:db8::1]:2377".
  std::string text() const;
};
/// `port` where none is given; nullopt when what is given is none. "tcp://" before it is left out.
std::optional<HostPort> parse_host_port(std::string_view text, uint16_t default_port);

bool is_ip(const std::string& text);
/// 0.0.0.0 and ::, in any spelling.
bool is_unspecified_ip(const std::string& text);

}  // namespace panal
