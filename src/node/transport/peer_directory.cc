#include "node/transport/peer_directory.h"

#include <algorithm>

#include "swarm/transport.h"

namespace panal {

static constexpr size_t kCheckedSuccessors = 16;

TunnelMember tunnel_member(const Node& node) {
  return {.id = node.meta.id,
          .index = node.mesh_index,
          .public_key = node.transport.public_key,
          .next_public_key = node.transport.next_public_key,
          .advertised_address = node.address,
          .data_address = node.data_address,
          .raft_id = node.raft_id,
          .public_addresses = node.public_addresses};
}

const std::string& outer_data_address(const TunnelMember& member) {
  return member.data_address.empty() ? member.advertised_address : member.data_address;
}

bool have_common_key(const TunnelMember& a, const TunnelMember& b) {
  const auto is_in_b = [&](const std::string& key) {
    return !key.empty() && (key == b.public_key || key == b.next_public_key);
  };
  return is_in_b(a.public_key) || is_in_b(a.next_public_key);
}

// ---- Changes

void PeerDirectory::update(const Assignments& assignments) {
  settings_ = assignments.transport;
  members_.clear();
  manager_ids_.clear();
  encrypted_networks_.clear();
  if (!settings_.has_tunnel()) {
    own_index_ = 0;
    return;
  }

  for (const Node& node : assignments.mesh_nodes)
    if (node.mesh_index != 0) members_.emplace_hint(members_.end(), node.meta.id, tunnel_member(node));
  for (const auto& [id, address] : assignments.managers)
    if (members_.contains(id)) manager_ids_.insert(id);
  if (const TunnelMember* self = find(own_id_)) own_index_ = self->index;

  // List the nodes of each encrypted network, because only they may relay its traffic. A network without its
  // own port is not encrypted.
  for (const NetworkTable& table : assignments.networks) {
    if (table.network.encryption.port == 0) continue;
    std::set<wireguard::NodeIndex> indices = {own_index_};
    for (const EndpointRow& row : table.rows)
      if (const TunnelMember* member = find(row.node_id)) indices.insert(member->index);
    encrypted_networks_.push_back({table.network.vni, {indices.begin(), indices.end()}});
  }
}

void PeerDirectory::merge(const DirectorySummary& summary, const std::string& author_id,
                          Freshness freshness) {
  const bool is_current = freshness != Freshness::kMaybeStale;
  if (freshness == Freshness::kLeader || summary.settings.generation > settings_.generation)
    settings_ = summary.settings;
  // Without a tunnel, update() clears the members and this node's index.
  if (!settings_.has_tunnel()) return update({.transport = settings_});
  // The summary is older than this node's settings, and lists no members.
  if (!summary.settings.has_tunnel()) return;
  if (summary.own_index != 0) own_index_ = summary.own_index;

  // A current summary replaces the list of managers. A stale one only adds to it, and replaces a known entry
  // only if that is the author's own or has no key.
  if (is_current) manager_ids_.clear();
  for (const TunnelMember& manager : summary.managers) {
    const TunnelMember* known = find(manager.id);
    if (is_current || manager.id == author_id || !known || known->public_key.empty()) put(manager);
    if (members_.contains(manager.id)) manager_ids_.insert(manager.id);
  }
}

void PeerDirectory::put(TunnelMember member) {
  // A node without an index has no tunnel address yet.
  if (member.index == 0) return;
  if (const TunnelMember* known = find(member.id); known && *known == member) return;
  std::erase_if(members_, [&](const auto& entry) {
    const TunnelMember& other = entry.second;
    return other.id != member.id && (other.index == member.index || have_common_key(member, other));
  });
  const std::string id = member.id;
  members_[id] = std::move(member);
  std::erase_if(manager_ids_, [this](const std::string& manager) { return !members_.contains(manager); });
}

// ---- Queries

const TunnelMember* PeerDirectory::find(const std::string& node_id) const {
  const auto it = members_.find(node_id);
  return it == members_.end() ? nullptr : &it->second;
}

bool PeerDirectory::has_key_conflict(const TunnelMember& member) const {
  return std::ranges::any_of(members_, [&](const auto& entry) {
    return entry.first != member.id && have_common_key(member, entry.second);
  });
}

DirectorySummary PeerDirectory::summary() const {
  DirectorySummary summary{.settings = settings_, .own_index = own_index_};
  for (const std::string& id : manager_ids_) summary.managers.push_back(members_.at(id));
  return summary;
}

std::vector<std::string> PeerDirectory::manager_addresses() const {
  std::vector<std::string> addresses;
  addresses.reserve(manager_ids_.size());
  for (const std::string& id : manager_ids_)
    addresses.push_back(manager_tunnel_address(members_.at(id).index));
  return addresses;
}

uint32_t PeerDirectory::index_of_raft_member(uint64_t raft_id) const {
  for (const std::string& id : manager_ids_)
    if (const TunnelMember& manager = members_.at(id); manager.raft_id == raft_id) return manager.index;
  return 0;
}

std::vector<TunnelMember> PeerDirectory::nodes_to_check() const {
  std::set<std::string> ids = manager_ids_;
  auto next = members_.upper_bound(own_id_);
  for (size_t count = 0; count < std::min(kCheckedSuccessors, members_.size()); ++count, ++next) {
    if (next == members_.end()) next = members_.begin();
    ids.insert(next->first);
  }
  ids.erase(own_id_);

  std::vector<TunnelMember> nodes;
  nodes.reserve(ids.size());
  for (const std::string& id : ids) nodes.push_back(members_.at(id));
  return nodes;
}

wireguard::Topology PeerDirectory::topology(const std::string& own_public_key) const {
  wireguard::Topology topology{.self = own_index_, .encrypted_networks = encrypted_networks_};
  if (const TunnelMember* relay = find(settings_.relay)) topology.relay = relay->index;

  // This node's own key is the one in use, whatever the leader has recorded so far.
  const TunnelMember* self = find(own_id_);
  topology.members.push_back({.id = own_id_,
                              .index = own_index_,
                              .public_key = own_public_key,
                              .address = self ? outer_data_address(*self) : "",
                              .is_manager = manager_ids_.contains(own_id_)});
  for (const auto& [id, member] : members_) {
    // A member with this node's index is an outdated entry.
    if (id == own_id_ || member.index == own_index_) continue;
    topology.members.push_back({.id = id,
                                .index = member.index,
                                .public_key = member.public_key,
                                .address = outer_data_address(member),
                                .is_manager = manager_ids_.contains(id),
                                .next_public_key = member.next_public_key,
                                .public_addresses = member.public_addresses});
  }
  return topology;
}

}  // namespace panal
