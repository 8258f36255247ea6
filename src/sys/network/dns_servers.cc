#include "sys/network/dns_servers.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>

#include "base/log.h"
#include "sys/loop/socket_address.h"
#include "sys/netlink/namespaces.h"
#include "sys/network/dns_forwarder.h"
#include "sys/nft/dns_rules.h"
#include "sys/process/systemd.h"

namespace panal {

struct DnsServers::Listener {
  Listener(AsioLoop& loop, Fd udp_socket, Fd tcp_socket, KernelNetwork::DnsHandler query_handler)
      : udp(loop, std::move(udp_socket)),
        tcp(loop, std::move(tcp_socket)),
        handler(std::move(query_handler)) {}
  AsyncFd udp, tcp;
  KernelNetwork::DnsHandler handler;
  ino_t namespace_inode = 0;
  int in_flight = 0;  // UDP queries and TCP connections.
};

namespace {

constexpr int kMaxDnsInFlight = 256;
// Without a daemon, queries wait for this long. Later ones are refused.
constexpr std::chrono::seconds kDnsHoldTime = 60s;

struct DnsSockets {
  Fd udp, tcp;
};

struct OpenedDnsSockets {
  std::vector<DnsSockets> sockets;
  DnsRedirect redirect;
};

// Returns the port of a socket of this type, or 0 if it is closed or has another type.
uint16_t dns_socket_port(const Fd& socket, int type) {
  int actual_type = 0;
  socklen_t length = sizeof actual_type;
  if (::getsockopt(socket.get(), SOL_SOCKET, SO_TYPE, &actual_type, &length) != 0 || actual_type != type)
    return 0;
  return SocketAddress::local_end(socket.get()).host_port().port;
}

// Returns a socket on 127.0.0.11 and its port. If `port` is 0, the kernel chooses a free one. A suitable
// socket among the `held` ones is preferred, because queries may be waiting in it.
Result<std::pair<Fd, uint16_t>> bound_socket(int type, uint16_t port, std::vector<Fd>& held) {
  for (Fd& socket : held) {
    const uint16_t held_port = dns_socket_port(socket, type);
    const bool is_chosen_by_kernel = held_port != 0 && held_port != 53 && held_port != nft::kIptablesDnsPort;
    if (port == 0 ? is_chosen_by_kernel : held_port == port) return std::pair{std::move(socket), held_port};
  }

  Fd fd(::socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd) return fail(sys_error(errno, "socket"));
  const int one = 1;
  if (port != 0) ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
  TRY(const SocketAddress address, SocketAddress::parse({"127.0.0.11", port}));
  if (::bind(fd.get(), address.get(), address.size) != 0) return fail(sys_error(errno, "bind", "127.0.0.11"));
  if (type == SOCK_STREAM && ::listen(fd.get(), 64) != 0)
    return fail(sys_error(errno, "listen", "127.0.0.11"));
  const uint16_t bound_port = dns_socket_port(fd, type);
  return std::pair{std::move(fd), bound_port};
}

// Opens the sockets to which the iptables rules for 127.0.0.11 lead, and adds those rules. The sockets need
// their own port, because redirect_dns() rewrites responses from its ports before conntrack sees them.
Result<DnsSockets> open_for_iptables(std::vector<Fd>& held) {
  TRY(auto udp, bound_socket(SOCK_DGRAM, nft::kIptablesDnsPort, held));
  TRY(auto tcp, bound_socket(SOCK_STREAM, nft::kIptablesDnsPort, held));
  TRYV(nft::add_dns_iptables_rules());
  return DnsSockets{std::move(udp.first), std::move(tcp.first)};
}

// Opens the resolver's sockets on free ports in a container's namespace, and redirects port 53 to them. If
// the redirect fails, it binds port 53 itself. With kVisible, it also opens a second pair for iptables.
Result<OpenedDnsSockets> open_dns_sockets(const std::string& ns_path, KernelNetwork::DnsIptables iptables,
                                          std::vector<Fd>& held) {
  TRY(auto ns, NamespaceGuard::enter(ns_path));
  TRY(auto udp, bound_socket(SOCK_DGRAM, /*port=*/0, held));
  TRY(auto tcp, bound_socket(SOCK_STREAM, /*port=*/0, held));

  OpenedDnsSockets out;
  out.redirect = {udp.second, tcp.second};
  if (auto redirected = nft::redirect_dns(udp.second, tcp.second); !redirected) {
    log::warn("failed to redirect DNS queries; the resolver occupies port 53 in the container",
              {{"error", redirected.error().message}});
    TRY(udp, bound_socket(SOCK_DGRAM, 53, held));
    TRY(tcp, bound_socket(SOCK_STREAM, 53, held));
    out.redirect = {};
  }
  out.sockets.push_back({std::move(udp.first), std::move(tcp.first)});

  if (iptables == KernelNetwork::DnsIptables::kVisible) {
    if (auto sockets = open_for_iptables(held))
      out.sockets.push_back(std::move(*sockets));
    else
      log::warn("failed to add the resolver's iptables rules in a container",
                {{"error", sockets.error().message}});
  }
  return out;
}

}  // namespace

Task<Result<>> DnsServers::start(std::string ns_path, KernelNetwork::DnsHandler handler,
                                 KernelNetwork::DnsIptables iptables) {
  if (listeners_.contains(ns_path)) co_return Result<>{};
  const auto held = std::make_shared<std::vector<Fd>>();
  struct stat ns{};
  if (::stat(ns_path.c_str(), &ns) == 0)
    if (auto claimed = unclaimed_.extract(ns.st_ino)) held->swap(claimed.mapped());
  // The sockets that this call keeps are stored again below.
  if (supervisor_ && !held->empty()) supervisor_->remove_stored(ns.st_ino);
  auto open = [ns_path, iptables, held] { return open_dns_sockets(ns_path, iptables, *held); };
  CO_TRY(auto opened, co_await blocking(loop_, open));
  rules_.track_dns_redirect(ns_path, opened.redirect);
  for (auto& sockets : opened.sockets) {
    auto listener =
        std::make_shared<Listener>(loop_, std::move(sockets.udp), std::move(sockets.tcp), handler);
    listener->namespace_inode = ns.st_ino;
    if (supervisor_) supervisor_->store(ns.st_ino, std::array{listener->udp.get(), listener->tcp.get()});
    listeners_[ns_path].push_back(listener);
    scope_.spawn(serve_udp(listener));
    scope_.spawn(serve_tcp(listener));
  }
  co_return Result<>{};
}

void DnsServers::stop(const std::string& ns_path) {
  auto it = listeners_.find(ns_path);
  if (it == listeners_.end()) return;
  if (supervisor_) supervisor_->remove_stored(it->second.front()->namespace_inode);
  for (const auto& listener : it->second) {
    listener->udp.close();
    listener->tcp.close();
  }
  listeners_.erase(it);
}

void DnsServers::stop_all() {
  while (!listeners_.empty()) stop(std::string(listeners_.begin()->first));
}

void DnsServers::hand_over() {
  std::vector<int> sockets;
  for (const auto& [ns_path, listeners] : listeners_)
    for (const auto& listener : listeners)
      sockets.insert(sockets.end(), {listener->udp.get(), listener->tcp.get()});
  if (sockets.empty()) return;
  if (const auto held = hold_sockets(holder_file_, std::move(sockets), kDnsHoldTime); !held)
    return log::warn("failed to keep the DNS sockets open for the next daemon",
                     {{"error", held.error().message}});

  // The UDP sockets stay open for the remaining responses.
  is_handed_over_ = true;
  for (const auto& [ns_path, listeners] : listeners_)
    for (const auto& listener : listeners) listener->tcp.close();
}

void DnsServers::take_over(Systemd& supervisor) {
  supervisor_ = &supervisor;
  unclaimed_ = supervisor.take_stored();
  if (auto held = take_held_sockets(holder_file_))
    unclaimed_.merge(*held);
  else
    log::warn("failed to take over the previous daemon's DNS sockets", {{"error", held.error().message}});
}

void DnsServers::close_unclaimed() {
  for (const auto& [inode, sockets] : std::exchange(unclaimed_, {})) supervisor_->remove_stored(inode);
}

Task<void> DnsServers::serve_udp(std::shared_ptr<Listener> listener) {
  std::array<char, 4096> packet;
  for (;;) {
    const auto ready = co_await listener->udp.readable();
    if (ready == AsyncFd::Ready::kClosed || is_handed_over_) co_return;
    sockaddr_in peer{};
    socklen_t length = sizeof peer;
    const ssize_t n = ::recvfrom(listener->udp.get(), packet.data(), packet.size(), MSG_DONTWAIT,
                                 reinterpret_cast<sockaddr*>(&peer), &length);
    // A packet that is shorter than a DNS header is dropped, and so is a query over the limit.
    if (n < 12 || listener->in_flight >= kMaxDnsInFlight) continue;
    scope_.spawn(respond_udp(listener, std::string(packet.data(), static_cast<size_t>(n)),
                             std::string(reinterpret_cast<char*>(&peer), sizeof peer)));
  }
}

// Handles one query. `peer` holds the bytes of the client's sockaddr_in. An empty response is not sent.
Task<void> DnsServers::respond_udp(std::shared_ptr<Listener> listener, std::string query, std::string peer) {
  ++listener->in_flight;
  const std::string response =
      co_await listener->handler(std::move(query), KernelNetwork::DnsTransport::kUdp);
  --listener->in_flight;
  if (!response.empty() && !listener->udp.is_closed())
    ::sendto(listener->udp.get(), response.data(), response.size(), MSG_DONTWAIT,
             reinterpret_cast<const sockaddr*>(peer.data()), static_cast<socklen_t>(peer.size()));
}

Task<void> DnsServers::serve_tcp(std::shared_ptr<Listener> listener) {
  while (Fd fd = co_await accept_fd(loop_, listener->tcp))
    if (listener->in_flight < kMaxDnsInFlight) scope_.spawn(serve_connection(listener, std::move(fd)));
}

// Responds to the queries of one TCP connection in order, and closes it after ten seconds at the latest.
Task<void> DnsServers::serve_connection(std::shared_ptr<Listener> listener, Fd fd) {
  ++listener->in_flight;
  FdStream stream(loop_, std::move(fd));
  const TimerId deadline = loop_.call_after(10s, [&stream] { stream.close(); });
  std::string buffer;
  while (auto query = co_await read_dns_message(stream, buffer)) {
    std::string response = co_await listener->handler(std::move(*query), KernelNetwork::DnsTransport::kTcp);
    if (!co_await write_dns_message(stream, std::move(response))) break;
  }
  loop_.cancel(deadline);
  --listener->in_flight;
}

}  // namespace panal
