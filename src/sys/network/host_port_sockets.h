// Keeps published ports bound on the host, so that no host process can listen on a port whose traffic is
// redirected. The IPv6 sockets also act as a userland proxy, because NAT rules cover neither [::1], nor
// link-local clients, nor containers without IPv6.
#pragma once
#include <map>

#include "model/container.h"
#include "sys/loop/async_fd.h"

namespace panal {

class HostPorts {
 public:
  HostPorts(AsioLoop& loop, Scope& scope) : loop_(loop), scope_(scope) {}
  // Fails with the kernel's error message, in lowercase as Docker prints it.
  Result<> bind(const PublishedPort& port, const std::string& fallback_ip);
  void release(const PublishedPort& port);
  void stop();

 private:
  struct Relay;
  struct Connections;
  struct Client;
  struct Flow;
  Task<void> accept_loop(std::shared_ptr<Relay> relay);
  Task<void> relay_tcp(std::shared_ptr<Connections> connections, Fd client);
  Task<void> relay_udp_requests(std::shared_ptr<Relay> relay);
  void forward(const std::shared_ptr<Relay>& relay, const Client& client, std::string_view datagram);
  Task<void> relay_udp_responses(std::shared_ptr<Relay> relay, std::shared_ptr<Connections> connections,
                                 std::shared_ptr<Flow> flow);

  AsioLoop& loop_;
  Scope& scope_;
  std::map<std::tuple<std::string, std::string, uint16_t>, std::variant<Fd, std::shared_ptr<Relay>>>
      bindings_;           // By protocol, host address and port.
  int relayed_count_ = 0;  // TCP connections and recently active UDP flows.
  std::string datagram_;   // The shared receive buffer.
};

}  // namespace panal
