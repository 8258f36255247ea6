// What a node and a manager say to each other when it joins, renews its certificate or changes its role.
// Include in .cc files only.
#pragma once
#include "model/cluster_json.h"
#include "node/swarm_node.h"

namespace panal {

struct ManagerRow {
  std::string id, address;
};
template <class A>
void fields(A& a, ManagerRow& r) {
  a("ID", r.id);
  a("Addr", r.address);
}
template <class A>
void manager_list(A& a, std::string_view key, std::vector<std::pair<std::string, std::string>>& list) {
  std::vector<ManagerRow> rows;
  for (auto& [id, address] : list) rows.push_back({id, address});
  a(key, rows);
  list.clear();
  for (auto& r : rows) list.emplace_back(r.id, r.address);
}
struct JoinRequest {
  std::string secret, csr, availability;
  std::string certificate;  // instead of a secret: of a node that was away for longer than it lasts
  std::string version;      // of Panal; 0.4.0 and earlier do not say
};
template <class A>
void fields(A& a, JoinRequest& j) {
  a("Secret", j.secret);
  a("Request", j.csr);
  a("Availability", j.availability);
  a.opt("Certificate", j.certificate);
  a.opt("Version", j.version);
}
struct JoinResponse {
  std::string node_id, cluster_id, certificate, ca;
  std::string address;  // of the node, as the manager sees it; older ones do not say
  uint16_t data_port = kDataPort;
  NodeRole role = NodeRole::kWorker;
  std::vector<std::pair<std::string, std::string>> managers;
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

/// Whether a node's tasks need an image: asked by another node that has it and is to hand it over.
constexpr const char* kNeedsImageMethod = "/panal.Manager/NeedsImage";

/// A node has left and runs nothing more.
constexpr const char* kLeaveMethod = "/panal.Join/Leave";

JoinResponse make_join_response(const Store& store, const std::string& node_id, NodeRole role,
                                std::string certificate);

}  // namespace panal
