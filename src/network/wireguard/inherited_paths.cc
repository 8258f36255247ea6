#include "network/wireguard/inherited_paths.h"

#include "network/tunnel_address.h"

namespace panal::wireguard {

static constexpr Duration kSessionLifetime = 3min;  // WireGuard rejects older sessions.

InheritedPaths find_inherited_paths(const Membership& membership,
                                    const std::vector<TunnelPeerStatus>& device) {
  // A peer without allowed addresses holds a next key that is not in use yet.
  std::map<std::string_view, const TunnelPeerStatus*> by_key;
  for (const TunnelPeerStatus& status : device)
    if (!status.allowed.empty()) by_key[status.public_key] = &status;

  std::map<NodeIndex, const TunnelPeerStatus*> statuses;
  std::map<std::string, NodeIndex> owners;  // By allowed prefix.
  for (const auto& [index, member] : membership.peers()) {
    // The next key has the allowed addresses if the peer has switched to it already.
    auto found = by_key.find(member.next_public_key);
    if (found == by_key.end()) found = by_key.find(member.public_key);
    if (found == by_key.end()) continue;
    statuses[index] = found->second;
    for (const std::string& prefix : found->second->allowed) owners[prefix] = index;
  }

  InheritedPaths inherited{.default_relay = owners[kTunnelSubnet]};
  for (const auto& [index, member] : membership.peers()) {
    // The carrier is the peer that is allowed the node's tunnel address. A missing prefix yields kNoNode, and
    // the default relay then covers it with the whole subnet.
    const NodeIndex owner = owners[tunnel_address(index) + "/32"];
    const NodeIndex carrier = owner == kNoNode ? inherited.default_relay : owner;
    const auto handshake_age = carrier == kNoNode ? std::nullopt : statuses.at(carrier)->handshake_age;
    const bool has_live_session = handshake_age && *handshake_age < kSessionLifetime;
    if (const auto status = statuses.find(index); status != statuses.end()) {
      inherited.paths.push_back({index, status->second->public_key, carrier, has_live_session});
    } else if (has_live_session && membership.upkeep(member) != Upkeep::kWhileUsed) {
      // A handshake attempt removes the peer and adds it again. If the daemon stopped between the two steps,
      // the relay still carries the member's traffic. The member may also be new, so the path is unconfirmed.
      inherited.paths.push_back({index, member.public_key, carrier});
    }
  }
  return inherited;
}

}  // namespace panal::wireguard
