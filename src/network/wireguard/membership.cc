#include "network/wireguard/membership.h"

#include <algorithm>
#include <set>
#include <tuple>

namespace panal::wireguard {

static constexpr NodeIndex kMaxNodeIndex = 0xffff;

Membership::Membership(const Topology& topology)
    : self_{.index = topology.self}, encrypted_networks_(topology.encrypted_networks) {
  // WireGuard identifies a peer by its key. If several nodes claim one key, this order decides who keeps it.
  std::vector<const Member*> members;
  for (const Member& member : topology.members)
    if (member.index != kNoNode && member.index <= kMaxNodeIndex && !member.public_key.empty())
      members.push_back(&member);
  std::ranges::sort(members, {}, [&](const Member* member) {
    return std::tuple(member->index != topology.self, !member->is_manager, member->index);
  });

  std::set<std::string_view> keys;
  for (const Member* member : members) {
    if (!keys.insert(member->public_key).second) continue;
    if (member->index == topology.self) {
      self_ = *member;
    } else if (peers_.emplace(member->index, *member).second) {
      indexes_[member->id] = member->index;
      if (member->is_manager) other_managers_.push_back(member->index);
    }
  }
  // A node announces its next key before a rotation. That key is dropped if another node already has it.
  for (auto& [index, peer] : peers_)
    if (!peer.next_public_key.empty() && !keys.insert(peer.next_public_key).second)
      peer.next_public_key.clear();
  if (is_other_manager(topology.relay)) chosen_relay_ = topology.relay;
  for (EncryptedNetwork& network : encrypted_networks_) std::ranges::sort(network.members);
}

const Member* Membership::find(NodeIndex index) const {
  const auto it = peers_.find(index);
  return it == peers_.end() ? nullptr : &it->second;
}

const Member* Membership::find(const std::string& node_id) const {
  const auto it = indexes_.find(node_id);
  return it == indexes_.end() ? nullptr : find(it->second);
}

bool Membership::is_other_manager(NodeIndex index) const {
  // The constructor has added the managers in the order of their indices.
  return std::ranges::binary_search(other_managers_, index);
}

// Elections depend on the paths between managers. In a large swarm, a manager leaves the probing to its
// workers, and two workers keep a path only while they use it.
Upkeep Membership::upkeep(const Member& peer) const {
  if (peer.is_manager) return self_.is_manager ? Upkeep::kFrequent : Upkeep::kRegular;
  if (is_small()) return Upkeep::kRegular;
  return self_.is_manager ? Upkeep::kOnRequest : Upkeep::kWhileUsed;
}

std::vector<uint32_t> Membership::blocked_vnis(NodeIndex peer, NodeIndex relay) const {
  std::vector<uint32_t> vnis;
  for (const EncryptedNetwork& network : encrypted_networks_)
    if (std::ranges::binary_search(network.members, peer) &&
        !std::ranges::binary_search(network.members, relay))
      vnis.push_back(network.vni);
  return vnis;
}

std::vector<NodeIndex> Membership::rank_relays(NodeIndex peer, std::vector<NodeIndex> managers) const {
  std::erase(managers, peer);
  std::ranges::sort(managers, {}, [&](NodeIndex manager) {
    return std::tuple(blocked_vnis(peer, manager).size(), manager != chosen_relay_, manager);
  });
  if (managers.size() > kMaxOfferedRelays) managers.resize(kMaxOfferedRelays);
  return managers;
}

}  // namespace panal::wireguard
