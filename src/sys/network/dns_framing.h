// The framing of DNS over TCP, where each message is preceded by its 16-bit length (RFC 1035, 4.2.2).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace panal {

inline std::string add_length_prefix(const std::string& message) {
  std::string out = {static_cast<char>(message.size() >> 8), static_cast<char>(message.size())};
  return out + message;
}

// Returns the first message in `data`, or nullopt if it is incomplete or empty.
inline std::optional<std::string> first_dns_message(std::string_view data) {
  if (data.size() < 2) return std::nullopt;
  const size_t size = static_cast<size_t>(static_cast<uint8_t>(data[0]) << 8 | static_cast<uint8_t>(data[1]));
  if (size == 0 || data.size() < 2 + size) return std::nullopt;
  return std::string(data.substr(2, size));
}

}  // namespace panal
