// An indexed form of the topology. It leaves out the nodes that cannot be WireGuard peers, and answers the
// questions that depend only on the topology. This code does no I/O.
#pragma once
#include <map>

#include "network/wireguard/peer_session.h"

namespace panal::wireguard {

class Membership {
 public:
  // In a swarm of up to this many nodes, every node maintains a path to every other.
  static constexpr size_t kSmallSwarmSize = 16;

  explicit Membership(const Topology& topology);

  const Member& self() const { return self_; }
  // The other nodes.
  const std::map<NodeIndex, Member>& peers() const { return peers_; }
  const std::vector<NodeIndex>& other_managers() const { return other_managers_; }
  // The next two return null for this node and for unknown ones.
  const Member* find(NodeIndex index) const;
  const Member* find(const std::string& node_id) const;
  bool is_other_manager(NodeIndex index) const;
  // Returns the relay that the leader has chosen, or kNoNode unless that relay is another manager.
  NodeIndex chosen_relay() const { return chosen_relay_; }
  bool is_small() const { return peers_.size() < kSmallSwarmSize; }
  // Returns how much effort the path to `peer` gets while it has no traffic.
  Upkeep upkeep(const Member& peer) const;

  // Returns the encrypted networks that this node shares with `peer` and that `relay` is not attached to.
  std::vector<uint32_t> blocked_vnis(NodeIndex peer, NodeIndex relay) const;
  // Orders `managers` by their suitability as a relay to `peer`: first by the encrypted networks that they
  // may carry, then by the leader's choice, then by index. The result omits `peer` itself and has at most
  // kMaxOfferedRelays entries.
  std::vector<NodeIndex> rank_relays(NodeIndex peer, std::vector<NodeIndex> managers) const;

 private:
  Member self_;
  std::map<NodeIndex, Member> peers_;
  std::map<std::string, NodeIndex> indexes_;  // By node ID.
  std::vector<NodeIndex> other_managers_;
  NodeIndex chosen_relay_ = kNoNode;
  std::vector<EncryptedNetwork> encrypted_networks_;  // Their members are sorted.
};

}  // namespace panal::wireguard
