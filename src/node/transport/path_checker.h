// Checks, before a swarm switches its transport, that this node reaches other nodes on the transport that it
// will switch to. It also responds to the checks of other nodes.
#pragma once
#include "io/rpc/transport.h"
#include "node/transport/data_port_check.h"

namespace panal {

class PathChecker {
 public:
  PathChecker(Transport& transport, const PeerDirectory& directory, DataPortCheck& data_port);

  // Calls the directory's nodes_to_check() once, and returns the sorted IDs of those that failed.
  // `own_addresses` are this node's outer IP addresses. A node that sees another one is on the other side of
  // a NAT, which plain VXLAN cannot cross.
  Task<std::vector<std::string>> find_unreachable(TransportKind kind, std::set<std::string> own_addresses);

 private:
  struct Round {
    TransportKind kind;
    std::set<std::string> own_addresses;
    std::set<std::string> unreachable = {};
  };
  Task<void> check(TunnelMember node, Round& round);
  Task<Result<std::string>> on_ping(Peer peer);

  Transport& transport_;
  const PeerDirectory& directory_;
  DataPortCheck& data_port_;
};

}  // namespace panal
