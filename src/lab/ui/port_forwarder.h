// Makes the published ports of a lab reachable from the host. The lab's network is isolated, so each
// connection is opened from inside the switch's namespace.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sys/loop/async_fd.h"

namespace panal {

// Connects from the network namespace at `netns`. It blocks for up to 2 seconds.
Result<Fd> connect_in_netns(const std::string& netns, const std::string& address, uint16_t port);

struct ProbeResult {
  bool responded = false;
  std::string text;  // the first line of the body, or the error
};
// Sends GET / to the port. It blocks for up to a few seconds.
ProbeResult probe_http(const std::string& netns, const std::string& address, uint16_t port);

class PortForwarder {
 public:
  PortForwarder(AsioLoop& loop, std::string netns) : loop_(loop), netns_(std::move(netns)) {}

  // Forwards a loopback port to `port` on the first of `addresses` that accepts a connection, and returns the
  // local port. It has the same number if that is free.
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
