// The RPC messages with which nodes exchange WireGuard keys and check their paths. Include this header only
// in .cc files, because it pulls in the JSON codec.
#pragma once
#include "model/cluster_json.h"
#include "node/transport/peer_directory.h"

namespace panal {

// SyncRequest to SyncResponse. Managers also serve it outside the tunnel, so that a node whose keys are
// outdated can get in.
constexpr const char* kTransportSyncMethod = "/panal.Join/Transport";
// Removes the caller from the swarm, if it has never had a session.
constexpr const char* kAbandonJoinMethod = "/panal.Join/Abandon";
// An empty request to PingResponse. Every node serves it.
constexpr const char* kPingMethod = "/panal.Node/Ping";

template <class A>
void fields(A& a, TunnelMember& m) {
  a("ID", m.id);
  a("Index", m.index);
  a("PublicKey", m.public_key);
  a.opt("NextPublicKey", m.next_public_key);
  a.opt("Address", m.advertised_address);
  a.opt("DataAddress", m.data_address);
  a.opt("RaftID", m.raft_id);
  a.opt("PublicAddresses", m.public_addresses);
}
template <class A>
void fields(A& a, DirectorySummary& s) {
  a("Transport", s.settings);
  a.opt("Index", s.own_index);
  a.opt("Managers", s.managers);
}

template <class A>
void fields(A& a, SyncRequest& r) {
  fields(a, r.transport);
  a.opt("ManagerAddresses", r.manager_addresses);
}
template <class A>
void fields(A& a, SyncResponse& r) {
  a("Manager", r.manager_id);
  a("Summary", r.summary);
  a.opt("HasSession", r.has_session);
  a.opt("Leader", r.is_leader);
  a.opt("Recorded", r.is_recorded);
}

struct PingResponse {
  std::string node_id;
  std::string source;                 // The caller's IP address as the node sees it.
  bool has_passed_data_port = false;  // See DataPortCheck::has_passed().
};
template <class A>
void fields(A& a, PingResponse& r) {
  a("NodeID", r.node_id);
  a("Source", r.source);
  a.opt("PassedDataPort", r.has_passed_data_port);
}

}  // namespace panal
