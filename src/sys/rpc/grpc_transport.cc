#include "sys/rpc/grpc_transport.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/host_port.h"
#include "base/log.h"
#include "base/text.h"
#include "sys/rpc/h2_streams.h"

namespace panal {

static constexpr Duration kLinger = 30s, kDial = 10s;
// Managers send each other snapshots. The longest that a worker says are the statuses of all its tasks. Who
// has no certificate comes to get one, and may say no more than that takes.
static constexpr size_t kRecord = 16 << 10;  // of TLS, the longest: more is never read at once
static constexpr H2Limits kManagersLimits = {
    .message_bytes = 64 << 20, .streams = 1000, .held_bytes = 96 << 20, .read_bytes = kRecord};
static constexpr H2Limits kWorkersLimits = {
    .message_bytes = 16 << 20, .streams = 256, .held_bytes = 32 << 20, .read_bytes = kRecord};
static constexpr H2Limits kStrangersLimits = {
    .message_bytes = 64 << 10, .streams = 8, .held_bytes = 128 << 10, .read_bytes = kRecord};
static constexpr H2Limits kOwnLimits = {.read_bytes = kRecord};  // of connections that this side makes
static constexpr Duration kStrangersTime = 60s;
// A node that was removed hears that it has nothing to run any more.
static constexpr Duration kLastWords = 5s;

namespace {

// The kernel asks the peer's, and gives it up when it does not answer for five seconds.
void ask_after(int fd, std::chrono::seconds silence) {
  const int idle = static_cast<int>(silence.count()), timeout_ms = (idle + 5) * 1000;
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
  ::setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
}

// A peer that vanished is noticed within ten seconds, also while nothing is said.
void tune(int fd) {
  const int one = 1, interval = 2, count = 3;
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval, sizeof interval);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
  ask_after(fd, 5s);
}

std::function<void(Duration)> asker(const std::shared_ptr<TlsStream>& stream) {
  return [weak = std::weak_ptr(stream)](Duration silence) {
    const auto s = weak.lock();
    if (s) ask_after(s->fd(), std::chrono::duration_cast<std::chrono::seconds>(silence));
  };
}

H2Limits limits_of(const Peer& peer) {
  if (peer.role.empty()) return kStrangersLimits;
  return peer.role == "manager" ? kManagersLimits : kWorkersLimits;
}

// "192.0.2.1:2377", "[2001:db8::1]:2377", "node1:2377".
Task<Result<Fd>> dial(AsioLoop& loop, std::string address) {
  const auto at = parse_host_port(address, 0);
  if (!at || at->port == 0) co_return fail(Code::kInvalid, "invalid address " + address);
  const std::string host = at->host;
  Result<Fd> fd = co_await connect_tcp(loop, host, at->port, 5s);
  if (fd || fd.error().code != Code::kInvalid) co_return fd;  // it was a number
  CO_TRY(const auto found, co_await blocking(loop, [host] { return addresses_of(host); }, Lane::kRemote));
  for (const auto& number : found) {
    fd = co_await connect_tcp(loop, number, at->port, 5s);
    if (fd) break;
  }
  co_return fd;
}

// A worker's certificate at a manager's address: nothing is said to it.
Result<> may_answer(const H2Connection& connection, const std::string& address, const std::string& method) {
  if (!is_for_managers(method) || connection.peer.role == "manager") return {};
  return fail(Code::kUnavailable,
              address + " does not have a manager certificate, so it cannot serve " + method);
}

}  // namespace

Result<> GrpcTransport::set_identity(const std::string& certificate, const std::string& key,
                                     const std::string& ca) {
  TRY(context_, make_tls_context(certificate, key, ca, &forgives_ended_));
  // New calls go under the new name; those that run may end under the old one.
  for (auto& [address, connection] : std::exchange(connections_, {}))
    loop_.call_after(kLinger, [weak = std::weak_ptr(connection)] {
      if (auto c = weak.lock()) c->close();
    });
  return {};
}

void GrpcTransport::clear_identity() {
  context_.reset();
  stop_listening();
  for (auto& [address, connection] : std::exchange(connections_, {})) connection->close();
  for (const auto& weak : std::list(served_))
    if (auto c = weak.lock()) c->close();
}

void GrpcTransport::follow(std::shared_ptr<const Roster> roster) {
  roster_ = roster;
  methods_.follow(std::move(roster));
}

void GrpcTransport::look_again() {
  methods_.look_again();
  if (!roster_) return;
  for (const auto& weak : served_) {
    const auto connection = weak.lock();
    if (!connection || connection->peer.role.empty() || !roster_->role_of(connection->peer, "").empty())
      continue;
    loop_.call_after(kLastWords, [weak, roster = roster_] {
      if (const auto c = weak.lock(); c && roster->role_of(c->peer, "").empty()) c->close();
    });
  }
}

Result<> GrpcTransport::listen(const std::string& address, uint16_t port) {
  TRY(Fd fd, listen_tcp(address, port));
  listeners_.push_back(std::make_shared<AsyncFd>(loop_, std::move(fd)));
  scope_.spawn(accept_loop(listeners_.back()));
  listening_ports_.insert(port);
  if (on_listening) on_listening(listening_ports_);
  return {};
}

void GrpcTransport::stop_listening() {
  for (auto& l : std::exchange(listeners_, {})) l->close();
  listening_ports_.clear();
  if (on_listening) on_listening(listening_ports_);
}
void GrpcTransport::stop() { clear_identity(); }

Task<void> GrpcTransport::accept_loop(std::shared_ptr<AsyncFd> listener) {
  for (;;) {
    std::string address;
    auto fd = co_await accept_fd(*listener, &address);
    if (!fd) {
      if (fd.error().code == Code::kCancelled) co_return;
      co_await loop_.sleep(100ms);
      continue;
    }
    if (context_) scope_.spawn(serve_connection(std::move(*fd), std::move(address)));
  }
}

Task<void> GrpcTransport::serve_connection(Fd fd, std::string address) {
  tune(fd.get());
  auto stream = std::make_shared<TlsStream>(loop_, std::move(fd), context_, TlsStream::Side::kServer);
  const auto greeting = greeting_.enter(address, [weak = std::weak_ptr(stream)] {
    if (auto s = weak.lock()) s->close();
  });
  auto shaken = co_await stream->handshake(10s);
  greeting_.leave(greeting);
  if (!shaken) {
    log::debug("msg=\"TLS handshake failed\" peer={} error=\"{}\"", address, shaken.error().message);
    co_return;
  }
  Peer peer = stream->peer();
  peer.address =
      address.starts_with("::ffff:") ? address.substr(7) : address;  // on a socket of both families
  const bool stranger = peer.role.empty();
  auto connection =
      std::make_shared<H2Connection>(loop_, stream, H2Connection::Side::kServer, limits_of(peer));
  connection->peer = peer;
  connection->ask_after = asker(stream);
  const std::weak_ptr<H2Connection> weak = connection;
  const auto close = [weak] {
    if (auto c = weak.lock()) c->close();
  };
  connection->on_stream = [this, weak, peer](std::shared_ptr<H2Stream> s) {
    if (auto c = weak.lock()) scope_.spawn(serve_one(c, std::move(s), peer));
  };
  const auto at = served_.insert(served_.end(), weak);
  Visitors& visitors = stranger ? strangers_ : members_;
  const auto visit = visitors.enter(stranger ? address : peer.node_id, close);
  const auto late = stranger ? std::optional(loop_.call_after(kStrangersTime, close)) : std::nullopt;
  co_await connection->run();
  if (late) loop_.cancel(*late);
  visitors.leave(visit);
  served_.erase(at);
}

Task<void> GrpcTransport::serve_one(std::shared_ptr<H2Connection> connection,
                                    std::shared_ptr<H2Stream> stream, Peer peer) {
  co_await loop_.yield();  // not from inside nghttp2's callback
  connection->start_response(*stream);
  ServerStream rpc(connection, stream);
  const Result<> result = co_await methods_.run(loop_, stream->path, std::move(peer), rpc);
  connection->reply(*stream, result);
}

Task<Result<std::shared_ptr<H2Connection>>> GrpcTransport::connect(std::string address, TlsContext context,
                                                                   std::string pin) {
  CO_TRY(Fd fd, co_await dial(loop_, address));
  tune(fd.get());
  auto stream = std::make_shared<TlsStream>(loop_, std::move(fd), context, TlsStream::Side::kClient);
  CO_TRYV(co_await stream->handshake(5s));
  if (!pin.empty() && stream->chain_root_fingerprint() != pin)
    co_return fail(Code::kForbidden, "remote CA does not match fingerprint. Expected: " + pin);
  if (!pin.empty() && stream->shown_role() != "manager")
    co_return fail(Code::kForbidden, address + " is not a manager of the swarm");
  auto connection = std::make_shared<H2Connection>(loop_, stream, H2Connection::Side::kClient, kOwnLimits);
  connection->peer = stream->peer();
  connection->ask_after = asker(stream);
  scope_.spawn(connection->run());
  co_return connection;
}

Task<void> GrpcTransport::attempt(std::string address, std::shared_ptr<Attempt> result) {
  const TlsContext context = context_;
  auto made = co_await connect(address, context, "");
  if (made && context != context_) {
    (*made)->close();
    made = fail(Code::kUnavailable, "the identity of this node changed while connecting; retry the request");
  }
  if (made) connections_[address] = *made;
  connecting_.erase(address);
  result->result = std::move(made);
  result->ended.notify(loop_);
}

// Callers of one address share one attempt, and its failure: a machine that is off costs each of them one,
// not one after the other.
Task<Result<std::shared_ptr<H2Connection>>> GrpcTransport::connection_to(std::string address,
                                                                         Duration timeout) {
  if (auto it = connections_.find(address); it != connections_.end() && !it->second->closed())
    co_return it->second;
  if (!context_) co_return fail(Code::kUnavailable, "this node has no swarm certificate yet");
  auto& slot = connecting_[address];
  const bool first = !slot;
  if (first) slot = std::make_shared<Attempt>();
  const auto mine = slot;
  if (first) scope_.spawn(attempt(address, mine));
  const MonoTime deadline = loop_.now() + timeout;
  while (!mine->result) {
    if (loop_.now() >= deadline) co_return fail(Code::kTimeout, "dial tcp " + address + ": i/o timeout");
    (void)co_await mine->ended.wait(loop_, deadline - loop_.now());
  }
  co_return *mine->result;
}

Task<Result<std::string>> GrpcTransport::unary(std::shared_ptr<H2Connection> connection, std::string address,
                                               std::string method, std::string request, Duration timeout) {
  CO_TRY(auto stream, connection->open(address, method));
  bool late = false;
  const TimerId timer = loop_.call_after(timeout, [&late, connection, stream] {
    late = true;
    connection->cancel(*stream);
  });
  auto sent = co_await connection->write(stream, std::move(request));
  connection->finish(*stream);
  Result<std::optional<std::string>> reply = std::optional<std::string>();
  if (sent) reply = co_await connection->read(stream);
  if (sent && reply && *reply) {  // trailers tell whether the reply counts
    auto end = co_await connection->read(stream);
    if (!end) reply = std::unexpected(end.error());
  }
  if (!late) loop_.cancel(timer);
  if (late) co_return fail(Code::kTimeout, method + " at " + address + ": deadline exceeded");
  if (!sent) co_return std::unexpected(sent.error());
  if (!reply) co_return std::unexpected(reply.error());
  if (!*reply) co_return fail(Code::kInternal, method + ": the response is empty");
  co_return std::move(**reply);
}

Task<Result<std::string>> GrpcTransport::call(std::string address, std::string method, std::string request,
                                              Duration timeout) {
  const MonoTime deadline = loop_.now() + timeout;
  CO_TRY(auto connection, co_await connection_to(address, timeout));
  CO_TRYV(may_answer(*connection, address, method));
  co_return co_await unary(connection, address, std::move(method), std::move(request),
                           deadline - loop_.now());
}

Task<Result<std::string>> GrpcTransport::call_pinned(std::string address, std::string method,
                                                     std::string request, std::string pin, Duration timeout) {
  if (!anonymous_) {
    CO_TRY(anonymous_, make_anonymous_context());
  }
  CO_TRY(auto connection, co_await connect(address, anonymous_, pin));
  auto reply = co_await unary(connection, address, std::move(method), std::move(request), timeout);
  connection->close();
  co_return reply;
}

Task<Result<std::unique_ptr<RpcStream>>> GrpcTransport::open(std::string address, std::string method) {
  CO_TRY(auto connection, co_await connection_to(address, kDial));
  CO_TRYV(may_answer(*connection, address, method));
  CO_TRY(auto stream, connection->open(address, method));
  co_return std::unique_ptr<RpcStream>(new ClientStream(connection, stream));
}

}  // namespace panal
