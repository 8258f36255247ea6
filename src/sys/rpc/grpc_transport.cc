#include "sys/rpc/grpc_transport.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>

#include "base/host_port.h"
#include "base/log.h"
#include "base/text.h"
#include "io/dial_error.h"
#include "model/private_swarm.h"
#include "model/swarm_ports.h"
#include "network/tunnel_address.h"
#include "sys/loop/socket_address.h"
#include "sys/netlink/namespaces.h"
#include "sys/rpc/h2_streams.h"

namespace panal {

static constexpr Duration kOldIdentityGracePeriod = 30s;
static constexpr Duration kDialTimeout = 10s;
// These TCP segments fit into packets of 1280 bytes. The tunnel's size is the one with which the kernel's MTU
// probing starts, but some kernels ignore that for the first segments of an accepted connection.
static constexpr int kSafeSegmentBytes = 1220;
static constexpr int kSafeTunnelSegmentBytes = 1024;
static constexpr size_t kMaxTlsRecordBytes = 16 << 10;  // A single read never returns more.
// Managers send each other snapshots. A worker's largest message holds the statuses of all its tasks. A peer
// without a certificate only needs to request one.
static constexpr H2Limits kManagerLimits = {
    .message_bytes = 64 << 20, .streams = 1000, .buffered_bytes = 96 << 20, .read_bytes = kMaxTlsRecordBytes};
static constexpr H2Limits kWorkerLimits = {
    .message_bytes = 16 << 20, .streams = 256, .buffered_bytes = 32 << 20, .read_bytes = kMaxTlsRecordBytes};
static constexpr H2Limits kAnonymousLimits = {
    .message_bytes = 64 << 10, .streams = 8, .buffered_bytes = 128 << 10, .read_bytes = kMaxTlsRecordBytes};
static constexpr H2Limits kClientLimits = {.read_bytes = kMaxTlsRecordBytes};  // For outgoing connections.
// A leader writes to thousands of agent sessions at once, so little data may wait for each socket. Other
// calls, such as image transfers, are faster with a deeper queue.
static constexpr std::string_view kDispatcherMethodPrefix = "/panal.Dispatcher/";
static constexpr size_t kMaxUnsentDispatcherBytes = 64 << 10;
static constexpr Duration kAnonymousTimeout = 60s;
// A removed node stays connected long enough to learn that it has no tasks.
static constexpr Duration kRemovedNodeGracePeriod = 5s;

namespace {

// After `idle_time` the kernel sends keepalive probes, and it closes the connection if the peer does not
// respond for five seconds.
void set_keepalive_idle(int fd, std::chrono::seconds idle_time) {
  const int idle = static_cast<int>(idle_time.count());
  const int timeout_ms = (idle + 5) * 1000;
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
  ::setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
}

// Detects a vanished peer within ten seconds, even on an idle connection.
void enable_keepalive(int fd) {
  const int one = 1;
  const int interval = 2;
  const int count = 3;
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval, sizeof interval);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
  set_keepalive_idle(fd, 5s);
}

// Returns the function with which a call changes the keepalive idle time of its connection.
std::function<void(Duration)> keepalive_setter(const std::shared_ptr<TlsStream>& stream) {
  return [weak = std::weak_ptr(stream)](Duration idle_time) {
    const auto s = weak.lock();
    if (s) set_keepalive_idle(s->fd(), std::chrono::duration_cast<std::chrono::seconds>(idle_time));
  };
}

H2Limits limits_of(const Peer& peer) {
  if (peer.role.empty()) return kAnonymousLimits;
  return peer.role == "manager" ? kManagerLimits : kWorkerLimits;
}

// Limits the segments of a connection to `port` in both directions. Call it before connecting. Joins,
// sessions and Raft must work before any path MTU is known, even if the path drops large packets without an
// ICMP error. Image transfers on the peer port keep the full size.
void limit_segment_size(const Fd& socket, uint16_t port, int bytes) {
  if (port != kPeerPort) ::setsockopt(socket.get(), IPPROTO_TCP, TCP_MAXSEG, &bytes, sizeof bytes);
}

// Connects to an IP address from the host's namespace, and fails with kInvalid for a host name.
Task<Result<Fd>> dial_ip(AsioLoop& loop, std::string ip, uint16_t port) {
  Fd socket;
  if (is_ip(ip)) {
    socket =
        Fd(::socket(ip.contains(':') ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (socket) limit_segment_size(socket, port, kSafeSegmentBytes);
  }
  co_return co_await connect_tcp(loop, std::move(ip), port, 5s, std::move(socket));
}

// Connects to an address such as "192.0.2.1:2377", "[2001:db8::1]:2377" or "node1:2377".
Task<Result<Fd>> dial(AsioLoop& loop, std::string address, std::string tunnel_namespace) {
  const auto at = parse_host_port(address, 0);
  if (!at || at->port == 0) co_return fail(Code::kInvalid, "invalid address " + address);
  const std::string host = at->host;
  if (is_tunnel_address(host)) {
    if (tunnel_namespace.empty())
      co_return fail(Code::kUnavailable, kDialFailed,
                     "dial tcp " + address + ": the WireGuard tunnel is not open");
    CO_TRY(Fd socket, socket_in_namespace(tunnel_namespace, AF_INET, SOCK_STREAM, 0));
    limit_segment_size(socket, at->port, kSafeTunnelSegmentBytes);
    co_return co_await connect_tcp(loop, host, at->port, 5s, std::move(socket));
  }
  Result<Fd> fd = co_await dial_ip(loop, host, at->port);
  if (fd || fd.error().code != Code::kInvalid) co_return fd;  // The host was an IP address.
  CO_TRY(const auto found, co_await blocking(loop, [host] { return resolve_host(host); }, Lane::kRemote));
  for (const auto& ip : found) {
    fd = co_await dial_ip(loop, ip, at->port);
    if (fd) break;
  }
  co_return fd;
}

Error describe_handshake_error(const std::string& address, Error error) {
  if (error.is(kOlderSwarmCa))
    error.message = "the manager at " + address + " has an older CA than this node";
  if (error.is(kNewerSwarmCa)) error.message = "the manager at " + address + " has a newer CA than this node";
  return error;
}

// A request for managers must not be sent to a peer that presents a worker certificate.
Result<> check_server_role(const H2Connection& connection, const std::string& address,
                           const std::string& method) {
  if (!is_manager_method(method) || connection.peer.role == "manager") return {};
  return fail(Code::kUnavailable,
              address + " does not have a manager certificate, so it cannot serve " + method);
}

}  // namespace

Result<> GrpcTransport::set_identity(const std::string& certificate, const std::string& key,
                                     const std::string& ca) {
  TRY(context_, make_tls_context(certificate, key, ca, &accepts_expired_));
  // New calls use the new certificate. Running calls get a grace period on their old connections.
  for (auto& [address, connection] : std::exchange(connections_, {}))
    loop_.call_after(kOldIdentityGracePeriod, [weak = std::weak_ptr(connection)] {
      if (auto c = weak.lock()) c->close();
    });
  return {};
}

void GrpcTransport::clear_identity() {
  context_.reset();
  stop_listening();
  for (auto& [address, connection] : std::exchange(connections_, {})) connection->close();
  for (const auto& weak : std::list(accepted_))
    if (auto c = weak.lock()) c->close();
}

void GrpcTransport::set_roster(std::shared_ptr<const Roster> roster) {
  roster_ = roster;
  methods_.set_roster(std::move(roster));
}

void GrpcTransport::recheck_peers() {
  methods_.recheck_peers();
  // Connections of nodes that have left the roster are closed, unless the node is back after the grace
  // period.
  if (!roster_) return;
  for (const auto& weak : accepted_) {
    const auto connection = weak.lock();
    // An anonymous peer has no role, and the roster returns none for a node that it does not list.
    if (!connection || connection->peer.role.empty() || !roster_->role_of(connection->peer, "").empty())
      continue;
    loop_.call_after(kRemovedNodeGracePeriod, [weak, roster = roster_] {
      if (const auto c = weak.lock(); c && roster->role_of(c->peer, "").empty()) c->close();
    });
  }
}

Result<> GrpcTransport::listen(const std::string& address, uint16_t port) {
  TRY(Fd fd, listen_tcp(address, port));
  listeners_.push_back(std::make_shared<AsyncFd>(loop_, std::move(fd)));
  scope_.spawn(accept_loop(listeners_.back()));
  if (listening_ports_.insert(port).second) listen_in_tunnel(port);
  if (on_listening && !is_private_swarm_address(address)) on_listening(listening_ports_);
  return {};
}

void GrpcTransport::listen_in_tunnel(uint16_t port) {
  if (tunnel_namespace_.empty()) return;
  auto fd = open_in_namespace(tunnel_namespace_, [port] { return listen_tcp("", port); });
  if (!fd) return log::error("failed to listen in the WireGuard tunnel", {{"error", fd.error().message}});
  tunnel_listeners_.push_back(std::make_shared<AsyncFd>(loop_, std::move(*fd)));
  scope_.spawn(accept_loop(tunnel_listeners_.back()));
}

void GrpcTransport::set_tunnel_namespace(const std::string& path) {
  for (auto& listener : std::exchange(tunnel_listeners_, {})) listener->close();
  // These connections belong to the previous namespace, and would keep it alive.
  std::set<std::string> stale;
  for (const auto& [ip, connection] : open_by_ip_)
    if (!tunnel_namespace_.empty() && is_tunnel_address(ip)) stale.insert(ip);
  tunnel_namespace_ = path;
  for (const std::string& ip : stale) disconnect(ip);
  for (const uint16_t port : listening_ports_) listen_in_tunnel(port);
}

void GrpcTransport::stop_listening() {
  for (auto& l : std::exchange(tunnel_listeners_, {})) l->close();
  for (auto& l : std::exchange(listeners_, {})) l->close();
  listening_ports_.clear();
  if (on_listening) on_listening(listening_ports_);
}
void GrpcTransport::stop() { clear_identity(); }

// Closes the connections and dials to both the previous and the new address, because each now leads to
// another node: the previous one may be reassigned, and the new one may have belonged to another node.
void GrpcTransport::set_local_address(const std::string& address) {
  if (address == local_address_) return;
  for (const std::string& changed : {std::exchange(local_address_, address), address}) {
    if (auto connection = connections_.extract(changed)) connection.mapped()->close();
    abort_dial(changed);
  }
}

// Closes the connections that have `ip` at either end, and fails the dials to it. TCP would take ten seconds
// to notice that the address is lost.
void GrpcTransport::disconnect(const std::string& ip) {
  std::vector<std::shared_ptr<H2Connection>> stale;
  for (auto [it, end] = open_by_ip_.equal_range(ip); it != end; ++it)
    stale.push_back(it->second->shared_from_this());
  for (const auto& connection : stale) connection->close();

  std::vector<std::string> dials;
  for (const auto& [address, attempt] : connecting_)
    if (parse_host_port(address, 0).value_or(HostPort{}).host == ip) dials.push_back(address);
  for (const std::string& address : dials) abort_dial(address);
}

// Fails the dial to `address`, if one is in progress. The callers fail at once. run_dial_attempt() discards
// its result later.
void GrpcTransport::abort_dial(const std::string& address) {
  const auto attempt = connecting_.extract(address);
  if (!attempt) return;
  attempt.mapped()->result =
      fail(Code::kUnavailable, kDialFailed, "dial tcp " + address + ": the address has changed");
  attempt.mapped()->finished.notify(loop_);
}

// Runs a connection until it closes. While the connection runs, disconnect() can find it by the address of
// either end.
Task<void> GrpcTransport::run_connection(std::shared_ptr<H2Connection> connection, int socket) {
  const auto local = open_by_ip_.emplace(SocketAddress::local_end(socket).host_port().host, connection.get());
  const auto remote =
      open_by_ip_.emplace(SocketAddress::remote_end(socket).host_port().host, connection.get());
  co_await connection->run();
  open_by_ip_.erase(local);
  open_by_ip_.erase(remote);
}

// Connects to this node's own server through a socket pair, and returns the client's end. The connection
// still uses TLS, so that the server side identifies and authorizes it like any other.
Result<Fd> GrpcTransport::dial_self() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) != 0)
    return fail(sys_error(errno, "socketpair"));
  scope_.spawn(serve_connection(Fd(ends[0]), parse_host_port(local_address_, 0).value_or(HostPort{}).host));
  return Fd(ends[1]);
}

Task<void> GrpcTransport::accept_loop(std::shared_ptr<AsyncFd> listener) {
  std::string address;
  // Without a certificate, the node closes the connection.
  while (Fd fd = co_await accept_fd(loop_, *listener, &address))
    if (context_) scope_.spawn(serve_connection(std::move(fd), address));
}

// Performs the TLS handshake on an incoming connection from the IP `address`, and serves its calls within the
// limits of the peer's role until it closes.
Task<void> GrpcTransport::serve_connection(Fd fd, std::string address) {
  enable_keepalive(fd.get());
  auto stream = std::make_shared<TlsStream>(loop_, std::move(fd), context_, TlsStream::Side::kServer);
  const auto handshake_ticket = handshake_limiter_.add(address, [weak = std::weak_ptr(stream)] {
    if (auto s = weak.lock()) s->close();
  });
  auto handshake = co_await stream->handshake(10s);
  handshake_limiter_.remove(handshake_ticket);
  if (!handshake) {
    log::debug("TLS handshake failed", {{"peer", address}, {"error", handshake.error().message}});
    co_return;
  }
  Peer peer = stream->peer();
  peer.address = address.starts_with("::ffff:") ? address.substr(7) : address;  // On a dual-stack socket.
  // A peer without a certificate comes to join the swarm. It gets small limits and only a short time.
  const bool is_anonymous = peer.role.empty();
  auto connection =
      std::make_shared<H2Connection>(loop_, stream, H2Connection::Side::kServer, limits_of(peer));
  connection->peer = peer;
  connection->set_keepalive = keepalive_setter(stream);
  const std::weak_ptr<H2Connection> weak = connection;
  const auto close = [weak] {
    if (auto c = weak.lock()) c->close();
  };
  connection->on_stream = [this, weak, peer](std::shared_ptr<H2Stream> s) {
    if (auto c = weak.lock()) scope_.spawn(serve_call(c, std::move(s), peer));
  };
  const auto at = accepted_.insert(accepted_.end(), weak);
  ConnectionLimiter& limiter = is_anonymous ? anonymous_limiter_ : member_limiter_;
  const auto ticket = limiter.add(is_anonymous ? address : peer.node_id, close);
  const auto timer = is_anonymous ? std::optional(loop_.call_after(kAnonymousTimeout, close)) : std::nullopt;
  co_await run_connection(connection, stream->fd());
  if (timer) loop_.cancel(*timer);
  limiter.remove(ticket);
  accepted_.erase(at);
}

Task<void> GrpcTransport::serve_call(std::shared_ptr<H2Connection> connection,
                                     std::shared_ptr<H2Stream> stream, Peer peer) {
  co_await loop_.yield();  // Leave nghttp2's callback first.
  if (stream->path.starts_with(kDispatcherMethodPrefix)) stream->max_unsent = kMaxUnsentDispatcherBytes;
  connection->start_response(*stream);
  ServerStream rpc(connection, stream);
  const Result<> result = co_await methods_.run(loop_, stream->path, std::move(peer), rpc);
  connection->reply(*stream, result);
}

// Opens a new TLS connection and starts to run it, without adding it to connections_. A non-empty `pin` is
// the fingerprint of the CA that must have issued the server's manager certificate.
Task<Result<std::shared_ptr<H2Connection>>> GrpcTransport::connect(std::string address, TlsContext context,
                                                                   std::string pin) {
  Result<Fd> dialed = fail(Code::kUnavailable, "this node has no swarm certificate yet");
  // This node's own manager is reached without the network, because the host may have lost that address.
  if (address != local_address_)
    dialed = co_await dial(loop_, address, tunnel_namespace_);
  else if (context_)
    dialed = dial_self();
  CO_TRY(Fd fd, std::move(dialed));
  enable_keepalive(fd.get());
  auto stream = std::make_shared<TlsStream>(loop_, std::move(fd), context, TlsStream::Side::kClient);
  if (auto handshake = co_await stream->handshake(5s); !handshake)
    co_return fail(describe_handshake_error(address, std::move(handshake.error())));
  if (!pin.empty() && stream->chain_root_fingerprint() != pin)
    co_return fail(Code::kForbidden, "remote CA does not match fingerprint. Expected: " + pin);
  if (!pin.empty() && stream->unverified_role() != "manager")
    co_return fail(Code::kForbidden, address + " is not a manager of the swarm");
  auto connection = std::make_shared<H2Connection>(loop_, stream, H2Connection::Side::kClient, kClientLimits);
  connection->peer = stream->peer();
  connection->set_keepalive = keepalive_setter(stream);
  scope_.spawn(run_connection(connection, stream->fd()));
  co_return connection;
}

// Connects to `address` for all callers that wait in connection_to(), and stores the connection for reuse. It
// discards the connection if the attempt was aborted or this node's certificate has changed meanwhile.
Task<void> GrpcTransport::run_dial_attempt(std::string address, std::shared_ptr<DialAttempt> result) {
  const TlsContext context = context_;
  auto connected = co_await connect(address, context, /*pin=*/"");
  if (result->result) {  // The attempt was aborted.
    if (connected) (*connected)->close();
    co_return;
  }
  if (connected && context != context_) {
    (*connected)->close();
    connected =
        fail(Code::kUnavailable, "the identity of this node changed while connecting; retry the request");
  }
  if (connected) connections_[address] = *connected;
  connecting_.erase(address);
  result->result = std::move(connected);
  result->finished.notify(loop_);
}

// Returns the open connection to `address`, or dials one. Concurrent callers share one dial attempt and its
// result, so that they do not wait for an unreachable host one after the other.
Task<Result<std::shared_ptr<H2Connection>>> GrpcTransport::connection_to(std::string address,
                                                                         Duration timeout) {
  if (auto it = connections_.find(address); it != connections_.end() && !it->second->is_closed())
    co_return it->second;
  if (!context_) co_return fail(Code::kUnavailable, "this node has no swarm certificate yet");
  auto& slot = connecting_[address];
  const bool first = !slot;
  if (first) slot = std::make_shared<DialAttempt>();
  const auto dial_attempt = slot;
  if (first) scope_.spawn(run_dial_attempt(address, dial_attempt));
  if (!co_await dial_attempt->finished.wait_until(
          loop_, [&] { return dial_attempt->result.has_value(); }, timeout))
    co_return fail(Code::kTimeout, kDialFailed, "dial tcp " + address + ": i/o timeout");
  co_return *dial_attempt->result;
}

// Sends one request on the connection and returns the response. It cancels the call after `timeout`.
Task<Result<std::string>> GrpcTransport::unary(std::shared_ptr<H2Connection> connection, std::string address,
                                               std::string method, std::string request, Duration timeout) {
  CO_TRY(auto stream, connection->open(address, method));
  bool timed_out = false;
  const TimerId timer = loop_.call_after(timeout, [&timed_out, connection, stream] {
    timed_out = true;
    connection->cancel(*stream);
  });
  auto sent = co_await connection->write(stream, std::move(request));
  connection->finish(*stream);
  Result<std::optional<std::string>> response = std::optional<std::string>();
  if (sent) response = co_await connection->read(stream);
  if (sent && response && *response) {  // The status in the trailers decides whether the call succeeded.
    auto end = co_await connection->read(stream);
    if (!end) response = std::unexpected(end.error());
  }
  if (!timed_out) loop_.cancel(timer);
  if (timed_out) co_return fail(Code::kTimeout, method + " at " + address + ": deadline exceeded");
  if (!sent) co_return std::unexpected(sent.error());
  if (!response) co_return std::unexpected(response.error());
  if (!*response) co_return fail(Code::kInternal, method + ": the response is empty");
  co_return std::move(**response);
}

Task<Result<std::string>> GrpcTransport::call(std::string address, std::string method, std::string request,
                                              Duration timeout) {
  const MonoTime deadline = loop_.now() + timeout;
  CO_TRY(auto connection, co_await connection_to(address, timeout));
  CO_TRYV(check_server_role(*connection, address, method));
  co_return co_await unary(connection, address, std::move(method), std::move(request),
                           deadline - loop_.now());
}

// A joining node has neither a certificate nor the CA, so it uses a separate connection that only `pin`
// authenticates. An empty `pin` accepts any server. Unlike in call(), `timeout` does not include the time to
// connect.
Task<Result<std::string>> GrpcTransport::call_pinned(std::string address, std::string method,
                                                     std::string request, std::string pin, Duration timeout) {
  if (!anonymous_context_) {
    CO_TRY(anonymous_context_, make_anonymous_context());
  }
  CO_TRY(auto connection, co_await connect(address, anonymous_context_, pin));
  auto response = co_await unary(connection, address, std::move(method), std::move(request), timeout);
  connection->close();
  co_return response;
}

Task<Result<std::unique_ptr<RpcStream>>> GrpcTransport::open(std::string address, std::string method) {
  CO_TRY(auto connection, co_await connection_to(address, kDialTimeout));
  CO_TRYV(check_server_role(*connection, address, method));
  CO_TRY(auto stream, connection->open(address, method));
  co_return std::unique_ptr<RpcStream>(new ClientStream(connection, stream));
}

}  // namespace panal
