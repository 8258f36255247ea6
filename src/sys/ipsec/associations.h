// Computes the security associations (RFC 4301) that an encrypted overlay network needs on this node: one for
// each peer, direction and key. This code does no I/O.
#pragma once
#include "io/kernel_network.h"

namespace panal::ipsec {

struct Association {
  std::string from, to;  // The addresses of the nodes.
  uint32_t spi = 0;
  std::string key;  // The AES-256 key and its salt (RFC 4106).
  auto operator<=>(const Association&) const = default;
};

constexpr size_t kKeyBytes = 36;

// Returns the security parameter index (SPI) that identifies an association. It encodes the network, by its
// VXLAN port, the index of the sending node, and the key number.
uint32_t spi_of(uint16_t port, uint32_t sender, uint32_t key_number);
// Returns the association for packets to the peer.
Association outgoing_association(const OverlayEncryption& encryption, const OverlayEncryption::Peer& to);
// Returns all associations that must exist: the outgoing one and three incoming ones for each peer.
std::vector<Association> desired_associations(const OverlayEncryption& encryption);

}  // namespace panal::ipsec
