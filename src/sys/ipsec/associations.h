// Which security associations (RFC 4301) the packets of an encrypted overlay network need on this node: one
// for each neighbour, direction and key. Pure.
#pragma once
#include "io/kernel_network.h"

namespace panal::ipsec {

struct Association {
  std::string from, to;  // addresses of nodes
  uint32_t spi = 0;
  std::string key;  // AES-256 and its salt, RFC 4106
  auto operator<=>(const Association&) const = default;
};

constexpr size_t kKeyBytes = 36;

/// Tells a receiver who sends, for which network, with which key.
uint32_t spi_of(uint16_t port, uint32_t sender, uint32_t key_number);
/// The one that packets to this node are sent with.
Association outgoing_association(const OverlayEncryption& encryption, const OverlayEncryption::Peer& to);
/// Those that are to be there: what neighbours may send with, and what this node sends with.
std::vector<Association> desired_associations(const OverlayEncryption& encryption);

}  // namespace panal::ipsec
