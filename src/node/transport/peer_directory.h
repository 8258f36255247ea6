// What this node knows about the swarm's transport: the settings, its own index, and the keys and indices of
// the other nodes. The leader's assignments are the authority. Between them, a node takes what it needs to
// reach the managers from its saved state and from the managers' responses. This code does no I/O.
//
// A node's index is its mesh index, from which its tunnel address is derived. An outer address is one outside
// the tunnel.
#pragma once
#include "network/wireguard/topology.h"
#include "swarm/assignments.h"

namespace panal {

struct TunnelMember {
  std::string id;
  uint32_t index = 0;
  std::string public_key, next_public_key;
  std::string advertised_address, data_address;  // Outer IP addresses. The second is empty if it is the same.
  uint64_t raft_id = 0;                          // 0 on a worker.
  std::vector<std::string> public_addresses = {};  // See Node::public_addresses.
  bool operator==(const TunnelMember&) const = default;
};
TunnelMember tunnel_member(const Node& node);
// Returns the address at which the member receives VXLAN or WireGuard packets, unless it is behind NAT.
const std::string& outer_data_address(const TunnelMember& member);
bool have_common_key(const TunnelMember& a, const TunnelMember& b);

// The part of a directory that suffices to reach the leader through the tunnel.
struct DirectorySummary {
  TransportSettings settings;
  uint32_t own_index = 0;  // Of the node that the summary is for; 0 if it has none yet.
  std::vector<TunnelMember> managers;
  bool operator==(const DirectorySummary&) const = default;
};

// What a node reports to the managers.
struct SyncRequest {
  NodeTransport transport;
  // The public IP addresses at which the node reaches managers that advertise another one, by node ID.
  std::map<std::string, std::string> manager_addresses = {};
  bool operator==(const SyncRequest&) const = default;
};

// A manager's response to a node that has reported its NodeTransport.
struct SyncResponse {
  std::string manager_id;
  DirectorySummary summary;
  bool has_session = false, is_leader = false;  // Of the manager.
  bool is_recorded = false;                     // The store has the node's report.
};

class PeerDirectory {
 public:
  // How current a manager's summary is.
  enum class Freshness {
    kMaybeStale,  // The manager has no session with a leader, so it may know less than this node.
    kFollower,    // It may be a moment behind the leader.
    kLeader,
  };

  explicit PeerDirectory(std::string own_id = "") : own_id_(std::move(own_id)) {}

  // Replaces the settings and the members with those in the leader's assignments.
  void update(const Assignments& assignments);
  // Adopts a summary. Only the leader can take the settings back to an earlier generation, as after a
  // restore. From a stale summary, this takes only unknown managers and what the author says about itself.
  void merge(const DirectorySummary& summary, const std::string& author_id, Freshness freshness);
  // Adds or replaces a node, and drops any other node that has its index or key. It ignores a node without an
  // index.
  void put(TunnelMember member);

  const std::string& own_id() const { return own_id_; }
  uint32_t own_index() const { return own_index_; }
  const TransportSettings& settings() const { return settings_; }
  // Returns null for an unknown node.
  const TunnelMember* find(const std::string& node_id) const;
  // Returns true if another node has one of the member's keys.
  bool has_key_conflict(const TunnelMember& member) const;
  size_t node_count() const { return members_.size(); }
  const std::set<std::string>& manager_ids() const { return manager_ids_; }
  DirectorySummary summary() const;
  // Returns the managers' addresses and ports inside the tunnel.
  std::vector<std::string> manager_addresses() const;
  // Returns 0 for an unknown member.
  uint32_t index_of_raft_member(uint64_t raft_id) const;
  // Returns the other managers and a few of the nodes that follow this one, so that the checks of all nodes
  // together grow linearly with the swarm. In a small swarm, these are all other nodes.
  std::vector<TunnelMember> nodes_to_check() const;
  // Returns the members, the relay and the encrypted networks, from which the tunnel's paths are chosen.
  wireguard::Topology topology(const std::string& own_public_key) const;

 private:
  std::string own_id_;
  uint32_t own_index_ = 0;
  TransportSettings settings_;
  std::map<std::string, TunnelMember> members_;  // By ID. Empty while the swarm has no tunnel.
  std::set<std::string> manager_ids_;            // A subset of the members.
  std::vector<wireguard::EncryptedNetwork> encrypted_networks_;
};

}  // namespace panal
