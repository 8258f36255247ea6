// Makes the published ports of a lab reachable from the host. The lab's network is isolated, so each
// connection is opened from the namespace of a client at the node's site.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sys/loop/async_fd.h"

namespace panal {

// The address of a node, and the path of a network namespace that reaches it.
struct NodeTarget {
  std::string netns;
  std::string address;
};

struct ProbeResult {
  bool responded = false;
  std::string text;  // the first line of the body, or the error
};
// Sends GET / to the port. It blocks for up to a few seconds. The web UI displays the results.
ProbeResult probe_http(const NodeTarget& target, uint16_t port);

class PortForwarder {
 public:
  using FindTargets = std::function<std::vector<NodeTarget>()>;

  // `find_targets` is called for each connection, because nodes can move.
  PortForwarder(AsioLoop& loop, FindTargets find_targets)
      : loop_(loop), find_targets_(std::move(find_targets)) {}

  // Forwards a loopback port to `port` on the first target that accepts a connection, and returns the local
  // port. The local port is `port` itself if that is free on the host.
  Result<uint16_t> open(uint16_t port);
  Task<void> shut_down();

 private:
  struct Forward {
    uint16_t local_port = 0;
    std::unique_ptr<LocalListener> listener;
  };
  Task<void> forward_connection(uint16_t port, Stream& client);

  AsioLoop& loop_;
  FindTargets find_targets_;
  std::map<uint16_t, Forward> forwards_;
};

}  // namespace panal
