// The DNS servers of containers. Each listens on UDP and TCP at 127.0.0.11 in its container's namespace, on
// ports that nftables rules present as port 53. A handler supplies the responses.
//
// The sockets outlive a daemon that restarts, so queries wait in them for the next one. A daemon that stops
// leaves them to a holder. For one that crashes, systemd has copies, under the inode number of their
// namespace.
#pragma once
#include "io/kernel_network.h"
#include "sys/loop/async_fd.h"
#include "sys/network/container_rules.h"
#include "sys/network/socket_holder.h"

namespace panal {

class Systemd;

class DnsServers {
 public:
  DnsServers(AsioLoop& loop, Scope& scope, ContainerRules& rules, std::string holder_file)
      : loop_(loop), scope_(scope), rules_(rules), holder_file_(std::move(holder_file)) {}

  // Does nothing if the namespace already has a server.
  Task<Result<>> start(std::string ns_path, KernelNetwork::DnsHandler handler,
                       KernelNetwork::DnsIptables iptables);
  void stop(const std::string& ns_path);
  void stop_all();

  // Leaves the sockets to the next daemon. Queries that have been read already still get their responses.
  void hand_over();
  // Takes the sockets of the previous daemon, which start() then uses instead of new ones.
  void take_over(Systemd& supervisor);
  // Closes those that start() has not used, because they would keep their namespaces alive.
  void close_unclaimed();

 private:
  struct Listener;
  Task<void> serve_udp(std::shared_ptr<Listener> listener);
  Task<void> respond_udp(std::shared_ptr<Listener> listener, std::string query, std::string peer);
  Task<void> serve_tcp(std::shared_ptr<Listener> listener);
  Task<void> serve_connection(std::shared_ptr<Listener> listener, Fd fd);

  AsioLoop& loop_;
  Scope& scope_;
  ContainerRules& rules_;
  const std::string holder_file_;
  Systemd* supervisor_ = nullptr;
  HeldSockets unclaimed_;
  bool is_handed_over_ = false;
  std::map<std::string, std::vector<std::shared_ptr<Listener>>> listeners_;  // By namespace.
};

}  // namespace panal
