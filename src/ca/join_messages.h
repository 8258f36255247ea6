// The RPC messages with which a node joins a swarm, renews its certificate or changes its role. Include this
// header only in .cc files, because it pulls in the JSON codec.
#pragma once
#include "model/cluster_json.h"
#include "model/swarm_ports.h"

namespace panal {

// JoinRequest to JoinResponse. The caller needs no certificate.
constexpr const char* kJoinMethod = "/panal.Join/Certificate";
// JoinRequest to JoinResponse, for a node whose certificate is still valid.
constexpr const char* kRenewMethod = "/panal.Join/Renew";
// MemberRequest: adds the caller to the Raft group, or removes it.
constexpr const char* kMemberMethod = "/panal.Join/Manager";
// Reports that the caller has left the swarm and no longer runs any task.
constexpr const char* kLeaveMethod = "/panal.Join/Leave";

struct ManagerRow {
  std::string id, address;
};
template <class A>
void fields(A& a, ManagerRow& r) {
  a("ID", r.id);
  a("Addr", r.address);
}

// Encodes or decodes pairs of node ID and address.
template <class A>
void manager_list(A& a, std::string_view key, std::vector<std::pair<std::string, std::string>>& list) {
  std::vector<ManagerRow> rows;
  rows.reserve(list.size());
  for (auto& [id, address] : list) rows.push_back({id, address});
  a(key, rows);
  if (!A::kReading) return;
  list.clear();
  for (auto& r : rows) list.emplace_back(r.id, r.address);
}

struct JoinRequest {
  std::string secret, csr, availability;
  std::string certificate;  // Replaces the secret when a node renews an expired certificate.
  std::string version;      // Panal's version; empty up to 0.4.0.
  std::string node_id;      // Of an imported node that has never connected. Empty for a new node.
};
template <class A>
void fields(A& a, JoinRequest& j) {
  a("Secret", j.secret);
  a("Request", j.csr);
  a("Availability", j.availability);
  a.opt("Certificate", j.certificate);
  a.opt("Version", j.version);
  a.opt("NodeID", j.node_id);
}

struct JoinResponse {
  std::string node_id, cluster_id, certificate, ca;
  std::string address;  // The node's address as the manager sees it.
  uint16_t data_port = kDataPort;
  NodeRole role = NodeRole::kWorker;
  std::vector<std::pair<std::string, std::string>> managers;
  bool has_tunnel = false;  // The node must open the WireGuard tunnel to complete its join.
};
template <class A>
void fields(A& a, JoinResponse& j) {
  a("NodeID", j.node_id);
  a("ClusterID", j.cluster_id);
  a("Certificate", j.certificate);
  a("CA", j.ca);
  a("Role", j.role);
  a.opt("Address", j.address);
  a.opt("DataPathPort", j.data_port);
  a.opt("Tunnel", j.has_tunnel);
  manager_list(a, "Managers", j.managers);
}

struct MemberRequest {
  uint64_t raft_id = 0;
  std::string address;
  bool remove = false;
};
template <class A>
void fields(A& a, MemberRequest& m) {
  a("RaftID", m.raft_id);
  a("Address", m.address);
  a("Remove", m.remove);
}

}  // namespace panal
