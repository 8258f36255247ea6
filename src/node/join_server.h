// Serves the RPCs with which other nodes join the swarm, renew their certificates, enter or leave the Raft
// group, and leave the swarm. The handlers are registered on every node and fail unless it runs a manager.
#pragma once
#include "ca/server.h"
#include "node/manager_host.h"

namespace panal {

struct JoinRequest;

class JoinServer {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    const NodeIdentity& identity;
    const ManagerHost& host;
    CaServer& ca;
  };
  explicit JoinServer(Deps deps) : deps_(deps) {}

  void serve(Transport& transport);

 private:
  Task<Result<std::string>> on_join(Peer peer, std::string bytes);
  Task<Result<std::string>> on_renew(Peer peer, std::string bytes);
  Task<Result<std::string>> on_member_request(Peer peer, std::string bytes);
  Task<Result<std::string>> on_leave(Peer peer);
  Task<Result<std::string>> admit_node(ManagerPtr manager, Peer peer, JoinRequest request);
  Task<Result<std::string>> reissue_certificate(ManagerPtr manager, std::string node_id, std::string csr);

  Deps deps_;
};

}  // namespace panal
