// Serves the RPCs with which other nodes join the swarm, renew their certificates, enter or leave the Raft
// group, and leave the swarm. The handlers are registered on every node and fail unless it runs a manager.
#pragma once
#include "io/entropy.h"
#include "manager/manager.h"

namespace panal {

class SwarmNode;
struct JoinRequest;

class JoinServer {
 public:
  JoinServer(Loop& loop, Entropy& entropy, SwarmNode& swarm);

 private:
  Task<Result<std::string>> on_join(Peer peer, std::string bytes);
  Task<Result<std::string>> on_renew(Peer peer, std::string bytes);
  Task<Result<std::string>> on_member_request(Peer peer, std::string bytes);
  Task<Result<std::string>> on_leave(Peer peer);
  Task<Result<std::string>> admit_node(ManagerPtr manager, Peer peer, JoinRequest request);
  Task<Result<std::string>> reissue_certificate(ManagerPtr manager, std::string node_id, std::string csr);

  Loop& loop_;
  Entropy& entropy_;
  SwarmNode& swarm_;
};

}  // namespace panal
