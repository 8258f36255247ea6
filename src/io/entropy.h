// The source of randomness. The daemon reads it from the kernel, and the simulator derives it from its seed.
#pragma once
#include <cstdint>
#include <string>

#include "base/text.h"

namespace panal {

class Entropy {
 public:
  virtual ~Entropy() = default;
  virtual std::string bytes(size_t count) = 0;

  // Returns 64 hex digits, like Docker's container and network IDs. The first 12 are a container's default
  // hostname, so they always contain a letter: resolvers treat a name of only digits as an IP address.
  std::string hex_id() {
    while (true) {
      std::string id = hex(bytes(32));
      if (id.find_first_not_of("0123456789") < 12) return id;
    }
  }
  // Returns 25 base-36 digits, like SwarmKit's IDs.
  std::string swarm_id() {
    static constexpr char kDigits[] = "0123456789abcdefghijklmnopqrstuvwxyz";
    const std::string raw = bytes(25);
    std::string out;
    for (const char c : raw) out += kDigits[static_cast<uint8_t>(c) % 36];
    return out;
  }
  uint64_t number() {
    const std::string raw = bytes(8);
    uint64_t n = 0;
    for (const char c : raw) n = n << 8 | static_cast<uint8_t>(c);
    return n;
  }
};

}  // namespace panal
