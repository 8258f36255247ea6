#include "sys/ipsec/associations.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "model/swarm_ports.h"

namespace panal::ipsec {

static OverlaySecurity seen_by(uint32_t self, std::vector<uint32_t> others, uint32_t number) {
  const auto peer = [](uint32_t index) {
    return OverlaySecurity::Peer{"192.0.2." + std::to_string(index), index};
  };
  OverlaySecurity out{.port = kFirstEncryptedPort + 7, .self = peer(self), .key_number = number};
  for (const uint32_t index : others) out.peers.push_back(peer(index));
  for (uint32_t n = number - 1; n <= number + 1; ++n) out.keys.push_back("secret " + std::to_string(n));
  return out;
}

static bool hears(const OverlaySecurity& receiver, const Association& packet) {
  return std::ranges::count(associations(receiver), packet) == 1;
}

TEST_CASE("who has a key more or less still hears, and is heard") {
  for (uint32_t number = 1; number < 9; ++number)
    for (const uint32_t other : {number, number + 1}) {
      const auto a = seen_by(1, {2, 3}, number), b = seen_by(2, {1, 3}, other);
      CHECK(hears(b, outgoing(a, a.peers[0])));
      CHECK(hears(a, outgoing(b, b.peers[0])));
    }
  const auto late = seen_by(1, {2}, 5), early = seen_by(2, {1}, 7);
  CHECK(!hears(early, outgoing(late, late.peers[0])));
}

TEST_CASE("every direction has a key of its own, and a receiver tells all senders apart") {
  std::set<std::string> keys;
  std::set<std::pair<std::string, uint32_t>> found;
  size_t count = 0;
  const auto all = associations(seen_by(1, {2, 3, 4}, 2));
  for (const auto& a : all) {
    CHECK(a.key.size() == kKeyBytes);
    CHECK(a.spi > 255);
    keys.insert(a.key);
    found.insert({a.to, a.spi});
    ++count;
  }
  CHECK(count == 12);
  CHECK(keys.size() == count);
  CHECK(found.size() == count);
}

}  // namespace panal::ipsec
