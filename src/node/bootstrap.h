// The ways into a swarm: create one, join one, restore a backup, or recover from a lost quorum. On success,
// the node listens, and except after a join, it is the only manager and the leader. The caller starts the
// agent afterwards, and cleans up after a failure.
#pragma once
#include "ca/server.h"
#include "node/joiner.h"
#include "node/peer_listener.h"
#include "node/transport/reconciler.h"

namespace panal {

class SwarmBootstrap {
 public:
  struct Deps : MemberContext {
    CaServer& ca;
    ManagerHost& host;
    ManagerClient& client;
    PeerListener& listener;
    const AgentHost& agent;
    TransportReconciler& swarm_transport;
  };
  explicit SwarmBootstrap(Deps deps) : deps_(deps) {}

  Task<Result<>> join(Admission admission);
  Task<Result<>> create(InitOptions options);
  // Keeps the saved state and demotes all other managers. No manager may be running on this node.
  Task<Result<>> force_new_cluster();
  // `backup` is the decoded form of `snapshot`. This node gets a new identity at its current address. The
  // certificates of the old nodes remain valid, so those that can reach it reconnect.
  Task<Result<>> restore(InitOptions options, Store backup, std::string snapshot);

 private:
  Task<Result<>> begin_membership(const InitOptions& options, std::string cluster_id);
  void assign_identity(Membership membership);
  Task<bool> wait_for_leadership();
  Task<Result<Node>> prepare_own_node(Availability availability, TransportSettings transport,
                                      uint32_t free_index);
  Task<Result<Command>> make_initial_objects(InitOptions options, Node self);

  Deps deps_;
};

}  // namespace panal
