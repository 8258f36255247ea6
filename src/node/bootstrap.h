// The three ways to make this node the only manager of a swarm: create a new one, recover from a lost quorum,
// or restore a backup. On success, the manager is the leader and listens. The caller holds the identity lock,
// starts the agent afterwards, and cleans up after a failure.
#pragma once
#include "ca/server.h"
#include "node/options.h"
#include "node/peer_listener.h"
#include "node/transport/reconciler.h"

namespace panal {

class SwarmBootstrap {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Crypto& crypto;
    NodeIdentity& identity;
    CaServer& ca;
    ManagerHost& host;
    PeerListener& listener;
    HostNetwork& network;
    std::function<NodeDescription()> describe_node;
    TransportReconciler& transport;
  };
  explicit SwarmBootstrap(Deps deps) : deps_(std::move(deps)) {}

  Task<Result<>> create(InitOptions options);
  // Keeps the saved state and demotes all other managers. No manager may be running on this node.
  Task<Result<>> force_new_cluster();
  // `backup` is the decoded form of `snapshot`. This node gets a new identity at its current address. The
  // certificates of the old nodes remain valid, so those that can reach it reconnect.
  Task<Result<>> restore(InitOptions options, Store backup, std::string snapshot);

 private:
  Task<Result<>> begin_membership(const InitOptions& options, std::string cluster_id);
  Task<bool> wait_for_leadership();
  Task<Result<Node>> prepare_own_node(Availability availability, TransportSettings transport,
                                      uint32_t free_index);
  Task<Result<Command>> make_initial_objects(InitOptions options, Node self);

  Deps deps_;
};

}  // namespace panal
