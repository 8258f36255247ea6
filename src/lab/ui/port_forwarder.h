// Ports that the playground's services publish, seen from this machine: the playground itself has no way out.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sys/loop/async_fd.h"

namespace panal {

/// A connection from a client on the playground's switch. Blocks, for 2 s at most.
Result<Fd> connect_in_netns(const std::string& netns, const std::string& address, uint16_t port);

struct ProbeResult {
  bool responded = false;
  std::string text;  // the answer's first line, or why there was none
};
/// GET / on that port; blocks, for some seconds at most.
ProbeResult probe_http(const std::string& netns, const std::string& address, uint16_t port);

class PortForwarder {
 public:
  PortForwarder(AsioLoop& loop, std::string netns) : loop_(loop), netns_(std::move(netns)) {}

  /// A port on this machine's loopback that leads to one of the playground: the same number where it is free.
  /// `addresses`: of the nodes that run now.
  Result<uint16_t> open(uint16_t port, std::vector<std::string> addresses);
  Task<void> shut_down();

 private:
  struct Forward {
    std::vector<std::string> addresses;
    uint16_t local_port = 0;
    std::unique_ptr<LocalListener> listener;
  };
  Task<void> forward_connection(uint16_t port, Stream& client);

  AsioLoop& loop_;
  std::string netns_;
  std::map<uint16_t, Forward> forwards_;
};

}  // namespace panal
