#include "sys/network/host_port_sockets.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cstring>
#include <set>

#include "base/text.h"
#include "network/subnet.h"
#include "sys/loop/socket_address.h"

namespace panal {

static constexpr int kMaxRelayed = 4096;
static constexpr Duration kUdpFlowTimeout = 90s;   // As in docker-proxy.
static constexpr int kMaxDatagramsPerWakeup = 64;  // Then other coroutines get to run.
// Beyond this many bindings, one dual-stack socket holds a port on both families, which halves the file
// descriptors of a large port range. Rules translate IPv4 traffic before it can reach that socket.
static constexpr size_t kMaxSingleStackBindings = 1024;

// The sender of a datagram and the local address that it was sent to, which must be the source of the
// response.
struct HostPorts::Client {
  sockaddr_in6 from{};
  in6_pktinfo local_address{};
  auto key() const {
    return std::tuple(
        std::string(reinterpret_cast<const char*>(&from.sin6_addr), sizeof from.sin6_addr), from.sin6_port,
        from.sin6_scope_id,
        std::string(reinterpret_cast<const char*>(&local_address.ipi6_addr), sizeof local_address.ipi6_addr));
  }
};

// The upstream socket for one UDP client.
struct HostPorts::Flow {
  Flow(AsioLoop& loop, Fd fd, const Client& c) : upstream(loop, std::move(fd)), client(c) {}
  AsyncFd upstream;
  Client client;
  MonoTime last_active;
};

// The relayed connections of one published port. They are closed with the port, so that none waits for a
// container that is gone.
struct HostPorts::Connections {
  std::string to, fallback_ip;
  uint16_t port = 0;
  bool closed = false;
  std::set<AsyncFd*> open;
  std::map<decltype(std::declval<Client>().key()), std::shared_ptr<Flow>> flows;
};

// The socket of a published port whose traffic the daemon itself copies to and from the container.
struct HostPorts::Relay {
  Relay(AsioLoop& loop, Fd fd) : listener(loop, std::move(fd)) {}
  AsyncFd listener;
  std::shared_ptr<Connections> connections;
  bool dual_stack = false;
  void set_target(const PublishedPort& p, const std::string& fallback_ip) {
    connections = std::make_shared<Connections>(p.container_ip, fallback_ip, p.port);
  }
  void close_connections() {
    connections->closed = true;
    for (AsyncFd* fd : connections->open) fd->close();
  }
};

enum class Stack { kSingle, kDual };

// With `listening`, the socket also accepts connections. Otherwise it only reserves the port or receives
// datagrams.
static Result<Fd> bind_port(const PublishedPort& port, bool listening, Stack stack = Stack::kSingle) {
  const bool ipv6 = is_ipv6_address(port.host_ip);
  const bool udp = port.protocol == "udp";
  const bool tcp = port.protocol == "tcp";
  const auto address = SocketAddress::parse({port.host_ip, port.host_port});
  if (!address) return fail(Code::kInvalid, "invalid IP address: " + port.host_ip);
  // The second attempt sets SO_REUSEADDR, and succeeds if only TIME_WAIT connections hold the port.
  for (const int reuse : {0, 1}) {
    Fd fd(::socket(ipv6 ? AF_INET6 : AF_INET, (udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC,
                   port.protocol == "sctp" ? IPPROTO_SCTP : 0));
    if (!fd && errno == EPROTONOSUPPORT)
      return fail(Code::kUnsupported, "this kernel does not support " + port.protocol);
    if (!fd) return fail(sys_error(errno, "socket"));
    const int none = 0;
    const int one = 1;
    if (ipv6)
      ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, stack == Stack::kDual ? &none : &one, sizeof one);
    if (reuse) ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
    if (::bind(fd.get(), address->get(), address->size) == 0 &&
        (!listening || ::listen(fd.get(), 256) == 0)) {
      // SO_REUSEADDR is cleared again, because a server that also sets it could otherwise bind the same port.
      ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &none, sizeof none);
      return fd;
    }
    if (errno != EADDRINUSE || !tcp) break;
  }
  return fail(Code::kInternal, lower(std::strerror(errno)));
}

static std::optional<Fd> connect_udp(const std::string& to, uint16_t port) {
  const auto address = SocketAddress::parse({to, port});
  if (!address) return std::nullopt;
  Fd fd(::socket(address->family(), SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd || ::connect(fd.get(), address->get(), address->size) != 0) return std::nullopt;
  return fd;
}

// If NAT rules forward the port, the socket is bound but does not listen. Should the rules be missing,
// clients are then refused instead of waiting in the backlog.
Result<> HostPorts::bind(const PublishedPort& port, const std::string& fallback_ip) {
  const auto key = std::tuple(port.protocol, port.host_ip, port.host_port);
  // A relay that release() has not closed yet still holds the port, so it is reused for the new target.
  if (auto it = bindings_.find(key); it != bindings_.end())
    if (auto* relay = std::get_if<std::shared_ptr<Relay>>(&it->second)) {
      (*relay)->set_target(port, fallback_ip);
      return {};
    }
  // A port that moves to or from loopback cannot reuse its released relay, which would block the new socket.
  const bool is_loopback = port.host_ip == "127.0.0.1" || port.host_ip == "::1";
  if (auto it = bindings_.find({port.protocol, is_loopback ? "::" : "::1", port.host_port});
      it != bindings_.end())
    if (auto* relay = std::get_if<std::shared_ptr<Relay>>(&it->second);
        relay && (*relay)->connections->closed) {
      (*relay)->listener.close();
      bindings_.erase(it);
    }
  // A dual-stack socket already holds the IPv4 port, so an empty descriptor records the binding.
  if (const auto ipv6 = bindings_.find({port.protocol, "::", port.host_port});
      ipv6 != bindings_.end() && port.host_ip == "0.0.0.0")
    if (auto* relay = std::get_if<std::shared_ptr<Relay>>(&ipv6->second); relay && (*relay)->dual_stack) {
      bindings_[key] = Fd();
      return {};
    }
  const bool tcp = port.protocol == "tcp";
  // Only IPv6 sockets relay traffic. NAT rules handle all of IPv4, so those sockets just reserve the port.
  const bool relays =
      (tcp || port.protocol == "udp") && is_ipv6_address(port.host_ip) && !port.container_ip.empty();
  const auto ipv4 = bindings_.find({port.protocol, "0.0.0.0", port.host_port});
  const bool dual_stack =
      relays && port.host_ip == "::" && ipv4 != bindings_.end() && bindings_.size() > kMaxSingleStackBindings;
  // The IPv4 socket must be closed first. It is bound again if the dual-stack socket fails.
  if (dual_stack) ipv4->second = Fd();
  auto fd = bind_port(port, relays && tcp, dual_stack ? Stack::kDual : Stack::kSingle);
  if (!fd && dual_stack)
    ipv4->second = bind_port({.host_port = port.host_port, .protocol = port.protocol}, /*listening=*/false)
                       .value_or(Fd());
  if (!fd) return std::unexpected(fd.error());
  if (!relays) {
    bindings_[key] = std::move(*fd);
    return {};
  }
  auto relay = std::make_shared<Relay>(loop_, std::move(*fd));
  relay->dual_stack = dual_stack;
  relay->set_target(port, fallback_ip);
  bindings_[key] = relay;
  scope_.spawn(tcp ? accept_loop(relay) : relay_udp_requests(relay));
  return {};
}

// A relay's listener is closed asynchronously, so bind() can still reuse it until then.
void HostPorts::release(const PublishedPort& port) {
  const auto key = std::tuple(port.protocol, port.host_ip, port.host_port);
  auto it = bindings_.find(key);
  if (it == bindings_.end()) return;
  auto* relay = std::get_if<std::shared_ptr<Relay>>(&it->second);
  if (!relay) {
    bindings_.erase(it);
    return;
  }
  (*relay)->close_connections();
  loop_.post([this, key, relay = *relay] {
    // If the connections are open again, bind() has reused the relay for a new target. If the listener is
    // closed, bind(), stop() or an earlier release() has already removed the binding.
    if (!relay->connections->closed || relay->listener.is_closed()) return;
    relay->listener.close();
    bindings_.erase(key);
  });
}

void HostPorts::stop() {
  for (auto& [key, binding] : bindings_)
    if (auto* relay = std::get_if<std::shared_ptr<Relay>>(&binding)) {
      (*relay)->close_connections();
      (*relay)->listener.close();
    }
  bindings_.clear();
}

// Accepts TCP connections until the listener is closed. A connection is closed at once beyond kMaxRelayed, or
// if the port has been released.
Task<void> HostPorts::accept_loop(std::shared_ptr<Relay> relay) {
  while (Fd client = co_await accept_fd(loop_, relay->listener))
    if (relayed_count_ < kMaxRelayed && !relay->connections->closed)
      scope_.spawn(relay_tcp(relay->connections, std::move(client)));
}

// Copies one direction of a connection until it ends, and then half-closes `to`. If a write fails, it also
// closes `from`.
static Task<void> pump(FdStream& from, FdStream& to) {
  std::vector<char> chunk(16384);
  for (;;) {
    auto n = co_await from.read(chunk);
    if (!n || *n == 0) break;
    if (!co_await to.write({chunk.data(), *n})) {
      from.close();
      break;
    }
  }
  to.close_write();
}

// Connects an accepted client to the container's port, and copies data both ways until both have ended.
Task<void> HostPorts::relay_tcp(std::shared_ptr<Connections> connections, Fd client) {
  ++relayed_count_;
  const int one = 1;
  ::setsockopt(client.get(), SOL_SOCKET, SO_REUSEADDR, &one,
               sizeof one);  // Lets the port be bound again while this is in TIME_WAIT.
  auto server = co_await connect_tcp(loop_, connections->to, connections->port, 10s);
  // Many servers listen only on IPv4, even if their network has IPv6.
  if (!server && server.error().code != Code::kTimeout && !connections->fallback_ip.empty() &&
      !connections->closed)
    server = co_await connect_tcp(loop_, connections->fallback_ip, connections->port, 10s);
  if (server && !connections->closed) {
    for (const int fd : {client.get(), server->get()})
      ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
    FdStream outer(loop_, std::move(client)), inner(loop_, std::move(*server));
    connections->open.insert({&outer.fd(), &inner.fd()});
    Scope pumps;
    pumps.spawn(pump(outer, inner));
    pumps.spawn(pump(inner, outer));
    co_await pumps.join();
    connections->open.erase(&outer.fd());
    connections->open.erase(&inner.fd());
  }
  --relayed_count_;
}

// ---- UDP. A datagram that cannot be sent immediately is dropped.

// Receives the clients' datagrams on the published port and forwards them, until the listener is closed.
Task<void> HostPorts::relay_udp_requests(std::shared_ptr<Relay> relay) {
  const int fd = relay->listener.get();
  const int one = 1;
  ::setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &one, sizeof one);
  datagram_.resize(65536);
  while (co_await relay->listener.readable() != AsyncFd::Ready::kClosed)
    for (int n = 0; n < kMaxDatagramsPerWakeup; ++n) {
      Client client;
      alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control;
      iovec part{datagram_.data(), datagram_.size()};
      msghdr message{&client.from, sizeof client.from, &part, 1, control.data(), control.size(), 0};
      const ssize_t size = ::recvmsg(fd, &message, MSG_DONTWAIT);
      if (size < 0) break;
      for (cmsghdr* c = CMSG_FIRSTHDR(&message); c; c = CMSG_NXTHDR(&message, c))
        if (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_PKTINFO)
          std::memcpy(&client.local_address, CMSG_DATA(c), sizeof client.local_address);
      forward(relay, client, {datagram_.data(), static_cast<size_t>(size)});
    }
}

// Sends a client's datagram to the container. The client's first datagram opens a flow, which is a socket of
// its own that receives the responses. Beyond kMaxRelayed, the datagrams of new clients are dropped.
void HostPorts::forward(const std::shared_ptr<Relay>& relay, const Client& client,
                        std::string_view datagram) {
  const auto connections = relay->connections;
  if (connections->closed) return;
  auto& flow = connections->flows[client.key()];
  if (!flow) {
    auto fd = relayed_count_ < kMaxRelayed ? connect_udp(connections->to, connections->port) : std::nullopt;
    if (!fd) {
      connections->flows.erase(client.key());
      return;
    }
    flow = std::make_shared<Flow>(loop_, std::move(*fd), client);
    flow->last_active = loop_.now();
    scope_.spawn(relay_udp_responses(relay, connections, flow));
  }
  flow->last_active = loop_.now();
  // A send fails without sending if it reports the ICMP error of an earlier datagram, so it is retried once.
  for (int attempt = 0; attempt < 2; ++attempt)
    if (::send(flow->upstream.get(), datagram.data(), datagram.size(), MSG_DONTWAIT) >= 0) return;
}

// Sends the container's datagrams back to the flow's client, from the address that the client used. It
// removes the flow after kUdpFlowTimeout without traffic, or when the port is released.
Task<void> HostPorts::relay_udp_responses(std::shared_ptr<Relay> relay,
                                          std::shared_ptr<Connections> connections,
                                          std::shared_ptr<Flow> flow) {
  ++relayed_count_;
  connections->open.insert(&flow->upstream);
  while (!connections->closed && loop_.now() - flow->last_active < kUdpFlowTimeout) {
    const auto ready = co_await flow->upstream.readable(kUdpFlowTimeout - (loop_.now() - flow->last_active));
    if (ready == AsyncFd::Ready::kClosed) break;
    for (int n = 0; ready == AsyncFd::Ready::kYes && n < kMaxDatagramsPerWakeup; ++n) {
      const ssize_t size = ::recv(flow->upstream.get(), datagram_.data(), datagram_.size(), MSG_DONTWAIT);
      // ECONNREFUSED only reports that an earlier datagram found no listener, so reading continues.
      if (size < 0 && errno != ECONNREFUSED) break;
      if (size < 0) continue;
      flow->last_active = loop_.now();
      alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
      iovec part{datagram_.data(), static_cast<size_t>(size)};
      msghdr message{&flow->client.from, sizeof flow->client.from, &part, 1,
                     control.data(),     control.size(),           0};
      cmsghdr* c = CMSG_FIRSTHDR(&message);
      c->cmsg_level = IPPROTO_IPV6;
      c->cmsg_type = IPV6_PKTINFO;
      c->cmsg_len = CMSG_LEN(sizeof(in6_pktinfo));
      std::memcpy(CMSG_DATA(c), &flow->client.local_address, sizeof(in6_pktinfo));
      (void)::sendmsg(relay->listener.get(), &message, MSG_DONTWAIT);
    }
  }
  connections->open.erase(&flow->upstream);
  connections->flows.erase(flow->client.key());
  --relayed_count_;
}

}  // namespace panal
