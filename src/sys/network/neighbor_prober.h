// Probes other nodes of the routing mesh. The probes are ARP requests, because the peer's kernel responds to
// them without a daemon, and because they take the same VXLAN path as the data.
#pragma once
#include <memory>
#include <set>
#include <vector>

#include "base/fd.h"
#include "io/loop.h"

namespace panal {

class NeighborProber {
 public:
  NeighborProber(Loop& loop, std::string sandbox) : loop_(loop), sandbox_(std::move(sandbox)) {}

  // Sends a probe from the mesh address `self` to each of `nodes`, waits for `timeout`, and returns the nodes
  // that have responded since the last call.
  Task<Result<std::set<std::string>>> probe(std::string self, std::vector<std::string> nodes,
                                            Duration timeout);
  // Returns the addresses of the nodes that received VXLAN traffic from this node in the last minute.
  Task<Result<std::set<std::string>>> recent_destinations();
  // Stops responding to the probes of other nodes.
  Task<Result<>> stop_answering();
  // Closes the socket, which would keep a removed sandbox alive.
  void reset() { socket_.reset(); }

 private:
  Loop& loop_;
  const std::string sandbox_;
  std::shared_ptr<Fd> socket_;  // Opened by the first probe.
};

}  // namespace panal
