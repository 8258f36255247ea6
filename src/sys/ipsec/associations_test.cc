#include "sys/ipsec/associations.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "model/swarm_ports.h"

namespace panal::ipsec {

static OverlayEncryption encryption_for(uint32_t self, std::vector<uint32_t> others, uint32_t number) {
  const auto peer = [](uint32_t index) {
    return OverlayEncryption::Peer{"192.0.2." + std::to_string(index), index};
  };
  OverlayEncryption out{.port = kFirstEncryptedPort + 7, .self = peer(self), .key_number = number};
  for (const uint32_t index : others) out.peers.push_back(peer(index));
  for (uint32_t n = number - 1; n <= number + 1; ++n) out.keys.push_back("secret " + std::to_string(n));
  return out;
}

static bool accepts(const OverlayEncryption& receiver, const Association& packet) {
  return std::ranges::count(desired_associations(receiver), packet) == 1;
}

TEST_CASE("nodes that are one key rotation apart can still communicate") {
  for (uint32_t number = 1; number < 9; ++number)
    for (const uint32_t other : {number, number + 1}) {
      const auto a = encryption_for(1, {2, 3}, number), b = encryption_for(2, {1, 3}, other);
      CHECK(accepts(b, outgoing_association(a, a.peers[0])));
      CHECK(accepts(a, outgoing_association(b, b.peers[0])));
    }
  const auto older = encryption_for(1, {2}, 5), newer = encryption_for(2, {1}, 7);
  CHECK(!accepts(newer, outgoing_association(older, older.peers[0])));
}

TEST_CASE("every direction has its own key, and every sender has a distinct SPI") {
  std::set<std::string> keys;
  std::set<std::pair<std::string, uint32_t>> found;
  size_t count = 0;
  const auto all = desired_associations(encryption_for(1, {2, 3, 4}, 2));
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
