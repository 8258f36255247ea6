// The DNS server of a container. It listens on UDP and TCP at 127.0.0.11 in the container's namespace, on
// ports that nftables rules present as port 53. The engine supplies the responses.
#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>

#include "base/log.h"
#include "sys/firewall/host_firewall.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/rules_watch.h"
#include "sys/nft/dns_iptables.h"
#include "sys/nft/dns_rules.h"
#include "sys/nft/ruleset.h"

namespace panal {

struct LinuxNetwork::DnsServer {
  DnsServer(AsioLoop& loop, Fd u, Fd t, DnsHandler a)
      : udp(loop, std::move(u)), tcp(loop, std::move(t)), handler(std::move(a)) {}
  AsyncFd udp, tcp;
  DnsHandler handler;
  int in_flight = 0;
};

static constexpr int kMaxDnsInFlight = 256;

// Over TCP, each message is preceded by its length.
static std::string add_length_prefix(const std::string& message) {
  std::string out = {static_cast<char>(message.size() >> 8), static_cast<char>(message.size())};
  return out + message;
}
static std::optional<std::string> take_length_prefixed(std::string_view data) {
  if (data.size() < 2) return std::nullopt;
  const size_t size = static_cast<size_t>(static_cast<uint8_t>(data[0]) << 8 | static_cast<uint8_t>(data[1]));
  if (size == 0 || data.size() < 2 + size) return std::nullopt;
  return std::string(data.substr(2, size));
}

static Result<std::pair<Fd, uint16_t>> bound_socket(int type, uint16_t port) {
  Fd fd(::socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd) return fail(sys_error(errno, "socket"));
  const int one = 1;
  if (port != 0) ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port)};
  socklen_t length = sizeof address;
  ::inet_pton(AF_INET, "127.0.0.11", &address.sin_addr);
  if (::bind(fd.get(), reinterpret_cast<sockaddr*>(&address), length) != 0)
    return fail(sys_error(errno, "bind", "127.0.0.11"));
  if (type == SOCK_STREAM && ::listen(fd.get(), 64) != 0)
    return fail(sys_error(errno, "listen", "127.0.0.11"));
  ::getsockname(fd.get(), reinterpret_cast<sockaddr*>(&address), &length);
  return std::pair{std::move(fd), ntohs(address.sin_port)};
}

namespace {

struct DnsSockets {
  Fd udp, tcp;
};

// These need their own port: redirect_dns() rewrites responses from its ports before conntrack sees them.
Result<DnsSockets> open_for_iptables() {
  TRY(auto udp, bound_socket(SOCK_DGRAM, nft::kIptablesDnsPort));
  TRY(auto tcp, bound_socket(SOCK_STREAM, nft::kIptablesDnsPort));
  TRYV(nft::add_dns_iptables_rules());
  return DnsSockets{std::move(udp.first), std::move(tcp.first)};
}

}  // namespace

Task<Result<>> LinuxNetwork::serve_dns(std::string ns_path, DnsHandler handler, DnsIptables iptables) {
  if (dns_.contains(ns_path)) co_return Result<>{};
  struct Opened {
    std::vector<DnsSockets> sockets;
    DnsPorts ports;
    uint32_t generation = 0;
  };
  auto open = [ns_path, iptables]() -> Result<Opened> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    TRY(auto udp, bound_socket(SOCK_DGRAM, 0));
    TRY(auto tcp, bound_socket(SOCK_STREAM, 0));
    Opened out;
    out.ports = {udp.second, tcp.second};
    if (auto redirected = nft::redirect_dns(udp.second, tcp.second); !redirected) {
      log::warn(
          "msg=\"failed to redirect DNS queries; the resolver occupies port 53 in the container\" "
          "error=\"{}\"",
          redirected.error().message);
      TRY(udp, bound_socket(SOCK_DGRAM, 53));
      TRY(tcp, bound_socket(SOCK_STREAM, 53));
      out.ports = {};
    }
    out.sockets.push_back({std::move(udp.first), std::move(tcp.first)});
    if (iptables == DnsIptables::kVisible) {
      if (auto sockets = open_for_iptables())
        out.sockets.push_back(std::move(*sockets));
      else
        log::warn("msg=\"failed to add the resolver's iptables rules in a container\" error=\"{}\"",
                  sockets.error().message);
    }
    out.generation = nft::generation().value_or(0);
    return out;
  };
  CO_TRY(auto opened, co_await blocking(loop_, open));
  rules_[ns_path] = {opened.ports, opened.generation};
  state_changed_.notify(loop_);
  for (auto& sockets : opened.sockets) {
    auto server = std::make_shared<DnsServer>(loop_, std::move(sockets.udp), std::move(sockets.tcp), handler);
    dns_[ns_path].push_back(server);
    scope_.spawn(dns_udp(server));
    scope_.spawn(dns_tcp(server));
  }
  co_return Result<>{};
}

void LinuxNetwork::stop_dns(const std::string& ns_path) {
  auto it = dns_.find(ns_path);
  if (it == dns_.end()) return;
  for (const auto& server : it->second) {
    server->udp.close();
    server->tcp.close();
  }
  dns_.erase(it);
}

void LinuxNetwork::stop() {
  stopped_ = true;
  state_changed_.notify(loop_);
  while (!dns_.empty()) stop_dns(std::string(dns_.begin()->first));
  host_ports_.stop();
  firewall_->stop();
  docker0_.assign("");
  for (const auto& watch : {node_watch_, mesh_watch_})
    if (watch) watch->fd.close();
}

Task<void> LinuxNetwork::dns_udp(std::shared_ptr<DnsServer> server) {
  std::array<char, 4096> packet;
  for (;;) {
    const auto ready = co_await server->udp.readable();
    if (ready == AsyncFd::Ready::kClosed) co_return;
    sockaddr_in peer{};
    socklen_t length = sizeof peer;
    const ssize_t n = ::recvfrom(server->udp.get(), packet.data(), packet.size(), MSG_DONTWAIT,
                                 reinterpret_cast<sockaddr*>(&peer), &length);
    if (n < 12 || server->in_flight >= kMaxDnsInFlight) continue;
    scope_.spawn(dns_respond(server, std::string(packet.data(), static_cast<size_t>(n)),
                             std::string(reinterpret_cast<char*>(&peer), sizeof peer)));
  }
}

Task<void> LinuxNetwork::dns_respond(std::shared_ptr<DnsServer> server, std::string query, std::string peer) {
  ++server->in_flight;
  const std::string response = co_await server->handler(std::move(query), DnsTransport::kUdp);
  --server->in_flight;
  if (!response.empty() && !server->udp.is_closed())
    ::sendto(server->udp.get(), response.data(), response.size(), MSG_DONTWAIT,
             reinterpret_cast<const sockaddr*>(peer.data()), static_cast<socklen_t>(peer.size()));
}

Task<void> LinuxNetwork::dns_tcp(std::shared_ptr<DnsServer> server) {
  for (;;) {
    auto fd = co_await accept_fd(server->tcp, nullptr);
    if (!fd && server->tcp.is_closed()) co_return;
    if (!fd) {  // Probably out of file descriptors.
      co_await loop_.sleep(100ms);
      continue;
    }
    if (server->in_flight < kMaxDnsInFlight) scope_.spawn(dns_connection(server, std::move(*fd)));
  }
}

Task<void> LinuxNetwork::dns_connection(std::shared_ptr<DnsServer> server, Fd fd) {
  ++server->in_flight;
  FdStream stream(loop_, std::move(fd));
  const TimerId deadline = loop_.call_after(10s, [&stream] { stream.close(); });
  std::string data;
  std::array<char, 4096> chunk;
  for (;;) {
    if (auto query = take_length_prefixed(data)) {
      data.erase(0, 2 + query->size());
      const std::string response = co_await server->handler(std::move(*query), DnsTransport::kTcp);
      auto sent = co_await stream.write(add_length_prefix(response));
      if (!sent) break;
      continue;
    }
    auto n = co_await stream.read(chunk);
    if (!n || *n == 0) break;
    data.append(chunk.data(), *n);
  }
  loop_.cancel(deadline);
  --server->in_flight;
}

// ---- Forwarding to upstream servers

static Result<sockaddr_storage> server_address(const std::string& server, socklen_t& length) {
  sockaddr_storage out{};
  const size_t zone = server.find('%');
  if (server.find(':') == std::string::npos) {
    auto* a = reinterpret_cast<sockaddr_in*>(&out);
    a->sin_family = AF_INET;
    a->sin_port = htons(53);
    length = sizeof *a;
    if (::inet_pton(AF_INET, server.c_str(), &a->sin_addr) == 1) return out;
  } else {
    auto* a = reinterpret_cast<sockaddr_in6*>(&out);
    a->sin6_family = AF_INET6;
    a->sin6_port = htons(53);
    length = sizeof *a;
    if (zone != std::string::npos) a->sin6_scope_id = ::if_nametoindex(server.c_str() + zone + 1);
    if (::inet_pton(AF_INET6, server.substr(0, zone).c_str(), &a->sin6_addr) == 1) return out;
  }
  return fail(Code::kInvalid, "invalid DNS server address: " + server);
}

static bool is_response_to(std::string_view response, std::string_view query) {
  return response.size() >= 12 && response.substr(0, 2) == query.substr(0, 2) && (response[2] & 0x80);
}

// For TCP, the connection may still be in progress: the first write waits for it.
static Task<Result<Fd>> connect_upstream(AsioLoop& loop, KernelNetwork::DnsUpstream server, int type) {
  auto open = [server, type]() -> Result<Fd> {
    TRY(auto ns, NamespaceGuard::enter(server.ns_path));
    socklen_t length = 0;
    TRY(const auto address, server_address(server.address, length));
    Fd fd(::socket(address.ss_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!fd) return fail(sys_error(errno, "socket"));
    if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), length) != 0 && errno != EINPROGRESS)
      return fail(sys_error(errno, "connect", server.address));
    return fd;
  };
  if (server.ns_path.empty()) co_return open();
  co_return co_await blocking(loop, open);
}

static Task<Result<std::string>> query_udp(AsioLoop& loop, std::string query,
                                           KernelNetwork::DnsUpstream upstream, Duration timeout) {
  const std::string server = upstream.address;
  CO_TRY(Fd fd, co_await connect_upstream(loop, upstream, SOCK_DGRAM));
  if (::send(fd.get(), query.data(), query.size(), 0) < 0) co_return fail(sys_error(errno, "send", server));
  AsyncFd socket(loop, std::move(fd));
  const MonoTime deadline = loop.now() + timeout;
  std::string response(65535, '\0');
  while (loop.now() < deadline) {
    if (co_await socket.readable(deadline - loop.now()) != AsyncFd::Ready::kYes) break;
    const ssize_t n = ::recv(socket.get(), response.data(), response.size(), MSG_DONTWAIT);
    if (n < 0 && errno != EAGAIN) co_return fail(sys_error(errno, "recv", server));
    if (n > 0 && is_response_to({response.data(), static_cast<size_t>(n)}, query))
      co_return response.substr(0, static_cast<size_t>(n));
  }
  co_return fail(Code::kTimeout, "DNS server " + server + " did not respond");
}

static Task<Result<std::string>> query_tcp(AsioLoop& loop, std::string query,
                                           KernelNetwork::DnsUpstream upstream, Duration timeout) {
  const std::string server = upstream.address;
  CO_TRY(Fd fd, co_await connect_upstream(loop, upstream, SOCK_STREAM));
  FdStream stream(loop, std::move(fd));
  const TimerId deadline = loop.call_after(timeout, [&stream] { stream.close(); });
  const auto exchange = [&]() -> Task<Result<std::string>> {
    CO_TRYV(co_await stream.write(add_length_prefix(query)));
    std::string data;
    std::array<char, 4096> chunk;
    for (;;) {
      if (const auto message = take_length_prefixed(data)) co_return *message;
      CO_TRY(const size_t n, co_await stream.read(chunk));
      if (n == 0) co_return fail(Code::kUnavailable, "DNS server " + server + " closed the connection");
      data.append(chunk.data(), n);
    }
  };
  auto response = co_await exchange();
  loop.cancel(deadline);
  if (response && !is_response_to(*response, query))
    co_return fail(Code::kUnavailable, "DNS server " + server + " sent an invalid response");
  co_return response;
}

Task<Result<std::string>> LinuxNetwork::forward_dns(std::string query, std::vector<DnsUpstream> servers,
                                                    DnsTransport transport) {
  std::optional<std::string> refusal;
  for (const auto& server : servers) {
    auto response = transport == DnsTransport::kTcp ? co_await query_tcp(loop_, query, server, 4s)
                                                    : co_await query_udp(loop_, query, server, 2s);
    if (!response) continue;
    const int code = (*response)[3] & 15;
    // After SERVFAIL or REFUSED, try the next server.
    if (code != 2 && code != 5) co_return std::move(*response);
    if (!refusal) refusal = std::move(*response);
  }
  if (refusal) co_return std::move(*refusal);
  co_return fail(Code::kUnavailable, "no DNS server responded");
}

}  // namespace panal
