#include "sys/ipsec/associations.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include "base/check.h"

#include "model/swarm_ports.h"

namespace panal::ipsec {

static std::string hmac_sha256(const std::string& key, const std::string& text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out;
  unsigned size = 0;
  CHECK(::HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
               reinterpret_cast<const unsigned char*>(text.data()), text.size(), out.data(), &size));
  return {reinterpret_cast<const char*>(out.data()), size};
}

// Each direction of each pair has a key of its own, since AES-GCM must never see two packets with the same
// key and number.
static std::string derived_key(const std::string& secret, const std::string& from, const std::string& to) {
  const std::string way = from + " > " + to;
  const std::string cipher = hmac_sha256(secret, "panal overlay key " + way);
  const std::string salt = hmac_sha256(secret, "panal overlay salt " + way);
  return (cipher + salt).substr(0, kKeyBytes);
}

uint32_t spi_of(uint16_t port, uint32_t sender, uint32_t key_number) {
  constexpr uint32_t kOurs = 1u << 31;  // the first 256 are reserved
  const uint32_t network = static_cast<uint32_t>(port - kFirstEncryptedPort) % kEncryptedPorts;
  return kOurs | network << 18 | (key_number & 3) << 16 | (sender & 0xffff);
}

Association outgoing(const OverlaySecurity& s, const OverlaySecurity::Peer& to) {
  return {s.self.address, to.address, spi_of(s.port, s.self.index, s.key_number),
          derived_key(s.keys.at(1), s.self.address, to.address)};
}

std::vector<Association> associations(const OverlaySecurity& s) {
  std::vector<Association> out;
  for (const auto& peer : s.peers) {
    out.push_back(outgoing(s, peer));
    for (uint32_t i = 0; i < s.keys.size(); ++i)
      out.push_back({peer.address, s.self.address, spi_of(s.port, peer.index, s.key_number + i - 1),
                     derived_key(s.keys[i], peer.address, s.self.address)});
  }
  return out;
}

}  // namespace panal::ipsec
