// Builds netlink request messages, and converts IP and MAC addresses to their binary form. Include it only in
// .cc files.
#pragma once
#include <arpa/inet.h>
#include <libmnl/libmnl.h>

#include <array>
#include <cstdlib>
#include <string>

#include "base/result.h"
#include "base/text.h"

namespace panal::netlink {

struct Message {
  alignas(8) std::array<char, 4096> buffer{};
  nlmsghdr* header;
  explicit Message(int type, int flags = 0) {
    header = mnl_nlmsg_put_header(buffer.data());
    header->nlmsg_type = static_cast<uint16_t>(type);
    header->nlmsg_flags = static_cast<uint16_t>(NLM_F_REQUEST | NLM_F_ACK | flags);
  }
  // Appends a zeroed header of type T, so each call grows the message.
  template <class T>
  T* body() {
    return static_cast<T*>(mnl_nlmsg_put_extra_header(header, sizeof(T)));
  }
};

struct Mac {
  std::array<uint8_t, 6> bytes{};
};
inline Mac parse_mac(const std::string& text) {
  Mac mac;
  const char* cursor = text.c_str();
  for (uint8_t& byte : mac.bytes) {
    char* end = nullptr;
    byte = static_cast<uint8_t>(std::strtoul(cursor, &end, 16));
    cursor = *end == ':' ? end + 1 : end;
  }
  return mac;
}
inline std::string format_mac(const uint8_t* b) {
  static constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text(17, ':');
  for (size_t i = 0; i < 6; ++i) {
    text[3 * i] = kDigits[b[i] >> 4];
    text[3 * i + 1] = kDigits[b[i] & 15];
  }
  return text;
}

// Returns the MAC address of an IPv4 address in the routing mesh, which is 02:42 followed by the address's
// four bytes.
inline std::string mesh_mac(const std::string& address) {
  std::array<uint8_t, 6> bytes{0x02, 0x42};
  ::inet_pton(AF_INET, address.c_str(), &bytes[2]);
  return format_mac(bytes.data());
}

struct Address {
  int family = AF_INET, prefix = 32;
  std::array<uint8_t, 16> bytes{};
  size_t size() const { return family == AF_INET ? 4 : 16; }
};
// Parses an IPv4 or IPv6 address with an optional "/PREFIX". Without one, the prefix has the full length.
inline Result<Address> parse_address(const std::string& text) {
  Address a;
  const size_t slash = text.find('/');
  const std::string ip = text.substr(0, slash);
  if (::inet_pton(AF_INET6, ip.c_str(), a.bytes.data()) == 1) {
    a.family = AF_INET6;
    a.prefix = 128;
  } else if (::inet_pton(AF_INET, ip.c_str(), a.bytes.data()) != 1) {
    return fail(Code::kInvalid, "invalid address: " + text);
  }
  if (slash == std::string::npos) return a;
  const auto prefix = parse_int(text.substr(slash + 1));
  if (!prefix || *prefix < 0 || *prefix > a.prefix) return fail(Code::kInvalid, "invalid address: " + text);
  a.prefix = static_cast<int>(*prefix);
  return a;
}

}  // namespace panal::netlink
