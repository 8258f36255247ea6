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
Result<Fd> connect_inside(const std::string& network, const std::string& address, uint16_t port);

struct Greeting {
  bool answered = false;
  std::string text;  // the answer's first line, or why there was none
};
/// GET / on that port; blocks, for some seconds at most.
Greeting ask_inside(const std::string& network, const std::string& address, uint16_t port);

class OpenPorts {
 public:
  OpenPorts(AsioLoop& loop, std::string network) : loop_(loop), network_(std::move(network)) {}

  /// A port on this machine's loopback that leads to one of the playground: the same number where it is free.
  /// `addresses`: of the nodes that run now.
  Result<uint16_t> open(uint16_t port, std::vector<std::string> addresses);
  Task<void> end();

 private:
  struct Way {
    std::vector<std::string> addresses;
    uint16_t here = 0;
    std::unique_ptr<LocalListener> listener;
  };
  Task<void> join(uint16_t port, Stream& client);

  AsioLoop& loop_;
  std::string network_;
  std::map<uint16_t, Way> ways_;
};

}  // namespace panal
