#include "sim/network.h"

#include <algorithm>

#include "base/host_port.h"
#include "io/dial_error.h"
#include "network/tunnel_address.h"
#include "sim/connection.h"

namespace panal::sim {

static constexpr Duration kDialTimeout = 5s;  // The same value as in sys/rpc.
static constexpr Duration kRevocationDelay = 5s, kLinger = 30s;

// ---- SimNetwork

int SimNetwork::node_of(const std::string& host) const {
  for (const auto& [node, ip] : ips_)
    if (!ip.empty() && (host == ip || (host.ends_with(".lan") && host == host_name(node)))) return node;
  return -1;
}

void SimNetwork::set_ip(int node, std::string ip) {
  if (!std::exchange(ips_[node], std::move(ip)).empty()) expire_stalled_later(node);
}

int SimNetwork::node_in_tunnel(int from, const std::string& address) const {
  const auto own = tunnels.find(from);
  if (own == tunnels.end()) return -1;
  if (own->second.address == address) return from;
  for (const auto& [node, device] : tunnels)
    if (device.address == address && own->second.peers.contains(device.public_key) &&
        device.peers.contains(own->second.public_key) && !ip(from).empty() && !ip(node).empty())
      return node;
  return -1;
}

void SimNetwork::expire_stalled_later(int node) {
  world_.call_after(kTcpUserTimeout, [this, node] {
    for (auto& weak : std::vector(connections_)) {
      const auto c = weak.lock();
      if (!c || (c->node[kClient] != node && c->node[kServer] != node) || !c->has_lost_address()) continue;
      c->close(kClient);
      c->close(kServer);
    }
  });
}

Duration SimNetwork::latency() {
  const Duration base = random_.between(conditions.min_latency, conditions.max_latency);
  return random_.chance(conditions.retransmit_rate)
             ? base + random_.between(Duration(200ms), Duration(1500ms))
             : base;
}

void SimNetwork::cut(int from, int to, bool on) {
  const std::pair<int, int> link{from, to};
  if (!on) {
    cuts_.erase(link);
    cut_since_.erase(link);
    return;
  }
  if (!cuts_.insert(link).second) return;
  cut_since_[link] = timeline_.now;
  world_.call_after(kTcpUserTimeout, [this, link, since = timeline_.now] {
    auto it = cut_since_.find(link);
    if (it != cut_since_.end() && it->second == since) expire(link.first, link.second);
  });
}

void SimNetwork::heal() {
  cuts_.clear();
  cut_since_.clear();
}

// Times out all connections between the two nodes, at both ends.
void SimNetwork::expire(int a, int b) {
  std::erase_if(connections_, [](const auto& weak) { return weak.expired(); });
  for (auto& weak : std::vector(connections_)) {
    auto c = weak.lock();
    if (!c || !((c->node[0] == a && c->node[1] == b) || (c->node[0] == b && c->node[1] == a))) continue;
    c->close(kClient);
    c->close(kServer);
  }
}

void SimNetwork::set_power(int node, bool on) {
  if (on)
    off_.erase(node);
  else
    off_.insert(node);
  if (!on && tunnels.erase(node) > 0) expire_stalled_later(node);
}

// ---- SimTransport

SimTransport::SimTransport(SimNetwork& network, SimLoop& loop, int node)
    : network_(network), loop_(loop), node_(node) {}

SimTransport::~SimTransport() {
  stop_listening();
  for (auto& weak : network_.connections_)
    if (auto c = weak.lock())
      for (auto& t : c->transport)
        if (t == this) t = nullptr;
}

Result<> SimTransport::listen(const std::string&, uint16_t port) {
  listening_.push_back(port);
  network_.listeners_[{node_, port}] = this;
  return {};
}
void SimTransport::stop_listening() {
  for (const uint16_t port : std::exchange(listening_, {}))
    if (auto it = network_.listeners_.find({node_, port});
        it != network_.listeners_.end() && it->second == this)
      network_.listeners_.erase(it);
}

void SimTransport::set_local_address(const std::string& address) {
  if (address == local_address_) return;
  for (const std::string& changed : {std::exchange(local_address_, address), address})
    if (const auto connection = connected_.extract(changed)) connection.mapped()->abort(kClient);
}

void SimTransport::disconnect(const std::string& ip) {
  if (dead_) return;
  ++disconnects_[ip];
  disconnected_.notify(loop_);
  for (auto& weak : std::vector(network_.connections_)) {
    const auto c = weak.lock();
    for (int side = 0; c && side < 2; ++side)
      if (c->transport[side] == this && (c->ip[kClient] == ip || c->ip[kServer] == ip)) c->abort(side);
  }
}

// New calls use the new identity. Calls in progress may finish with the old one.
Result<> SimTransport::set_identity(const std::string& certificate, const std::string&,
                                    const std::string& ca) {
  auto own = SimCertificate::read(certificate);
  if (!own) return fail(Code::kInvalid, "node certificate: not readable");
  identity_ = Identity{std::move(*own), SimCertificate::read_all(ca)};
  for (const auto& [address, c] : std::exchange(connected_, {})) {
    c->close_later(kClient, kLinger);
    c->close_later(kServer, kLinger + network_.latency());
  }
  return {};
}

void SimTransport::clear_identity() {
  identity_.reset();
  stop_listening();
  connected_.clear();
  for (auto& weak : std::vector(network_.connections_)) {
    const auto c = weak.lock();
    for (int side = 0; c && side < 2; ++side) {
      if (c->transport[side] != this || c->closed[side]) continue;
      c->close(side);
      c->close_later(other(side), network_.latency());
    }
  }
}

void SimTransport::recheck_peers() {
  methods_.recheck_peers();
  for (auto& weak : std::vector(network_.connections_)) {
    const auto c = weak.lock();
    if (!c || c->transport[kServer] != this || c->closed[kServer] || c->client.role.empty()) continue;
    if (!roster_->role_of(c->client, "").empty()) continue;
    network_.world_.call_after(kRevocationDelay, [c, &network = network_] {
      const SimTransport* server = c->transport[kServer];
      if (!server || server->dead_ || !server->roster_->role_of(c->client, "").empty()) return;
      c->close(kServer);
      c->close_later(kClient, network.latency());
    });
  }
}

void SimTransport::die(CrashKind kind) {
  dead_ = true;
  stop_listening();
  std::erase_if(network_.connections_, [](const auto& weak) { return weak.expired(); });
  for (auto& weak : std::vector(network_.connections_)) {
    auto c = weak.lock();
    if (!c) continue;
    for (int side = 0; side < 2; ++side) {
      if (c->transport[side] != this) continue;
      c->close(side);
      c->queue[side].clear();
      const bool is_noticed = kind == CrashKind::kProcess && !network_.is_cut(node_, c->node[other(side)]) &&
                              !c->has_lost_address();
      c->close_later(other(side), is_noticed ? network_.latency() : kTcpUserTimeout);
    }
  }
}

static HostPort endpoint_of(const std::string& address) {
  return parse_host_port(address, 0).value_or(HostPort{});
}

static std::unexpected<Error> dial_failure(const std::string& address, const char* reason) {
  return fail(Code::kUnavailable, kDialFailed, "dial tcp " + address + ": " + reason);
}

Task<Result<std::shared_ptr<SimConnection>>> SimTransport::connection_to(std::string address) {
  if (auto it = connected_.find(address); it != connected_.end() && !it->second->closed[kClient])
    co_return it->second;
  const uint64_t& disconnects = disconnects_[endpoint_of(address).host];
  const uint64_t disconnects_before = disconnects;
  const MonoTime start_time = loop_.now();
  auto& slot = connecting_[address];
  if (!slot) slot = std::make_shared<AsyncMutex>();
  auto mutex = slot;
  auto lock = co_await mutex->lock(loop_);
  if (auto it = connected_.find(address); it != connected_.end() && !it->second->closed[kClient])
    co_return it->second;
  if (disconnects != disconnects_before) co_return dial_failure(address, "the address has changed");
  // As in the daemon, concurrent callers do not wait for an unreachable host one after the other.
  if (loop_.now() - start_time >= 1s)
    co_return fail(Code::kTimeout, kDialFailed, "dial tcp " + address + ": i/o timeout");
  if (!identity_) co_return fail(Code::kUnavailable, "this node has no identity yet");
  const std::string name = identity_->own.text();
  auto connection = co_await connect(address, "");
  if (connection && (!identity_ || identity_->own.text() != name)) {
    (*connection)->close(kClient);
    (*connection)->close_later(kServer, network_.latency());
    connection = fail(Code::kUnavailable, "the identity of this node changed while connecting");
  }
  if (connection) connected_[address] = *connection;
  co_return connection;
}

// Each side verifies the other's certificate with its own clock. A client with a pin presents no certificate
// and checks only the server's issuer and role.
Result<> SimTransport::handshake(SimConnection& c, const std::string& pin) const {
  const SimTransport& server = *c.transport[kServer];
  if (!server.identity_) return fail(Code::kUnavailable, "tls handshake: connection closed");
  const SimCertificate& server_certificate = server.identity_->own;
  c.server_role = server_certificate.role;
  c.client.address = c.ip[kClient].empty() ? endpoint_of(local_address_).host : c.ip[kClient];
  if (!pin.empty()) {
    if (!pin.ends_with(server_certificate.issuer))
      return fail(Code::kForbidden, "remote CA does not match fingerprint");
    return server_certificate.role == "manager" ? Result<>{}
                                                : fail(Code::kForbidden, "not a manager of the swarm");
  }
  if (!identity_) return fail(Code::kUnavailable, "this node has no identity any more");
  const SimCertificate& own = identity_->own;
  const auto accepts_expired = [](const SimTransport& t) {
    return t.roster_ && t.roster_->accepts_expired_certificates();
  };
  TRYV(check_certificate(server_certificate, own, identity_->trusted_cas, loop_.wall_now(),
                         accepts_expired(*this)));
  TRYV(check_certificate(own, server_certificate, server.identity_->trusted_cas, server.loop_.wall_now(),
                         accepts_expired(server)));
  c.client = {own.node_id, own.role, own.cluster, c.client.address};
  return {};
}

// Returns the server. A dial keeps the source address with which it started.
Task<Result<SimTransport*>> SimTransport::dial(std::string address) {
  const HostPort endpoint = endpoint_of(address);
  const std::string source = network_.ip(node_);
  const uint64_t& disconnects = disconnects_[endpoint.host];
  const uint64_t disconnects_before = disconnects;
  const MonoTime deadline = loop_.now() + kDialTimeout;
  const auto find_target = [&] {
    return is_tunnel_address(endpoint.host) ? network_.node_in_tunnel(node_, endpoint.host)
                                            : network_.node_of(endpoint.host);
  };
  const auto is_reachable = [&](int target) {
    return target >= 0 && source == network_.ip(node_) && network_.can_send(node_, target) &&
           !network_.is_cut(target, node_);
  };

  for (;;) {
    if (dead_ || source.empty()) co_return dial_failure(address, "network is down");
    if (disconnects != disconnects_before) co_return dial_failure(address, "the address has changed");
    const int target = find_target();
    if (!is_reachable(target)) {
      if (loop_.now() >= deadline)
        co_return fail(Code::kTimeout, kDialFailed, "dial tcp " + address + ": i/o timeout");
      (void)co_await disconnected_.wait(loop_, 1s);
      continue;
    }

    co_await loop_.sleep(network_.latency() + network_.latency());
    if (dead_ || source != network_.ip(node_) || target != find_target()) continue;
    const auto listener = network_.listeners_.find({target, endpoint.port});
    if (listener == network_.listeners_.end()) co_return dial_failure(address, "connection refused");
    co_return listener->second;
  }
}

Task<Result<std::shared_ptr<SimConnection>>> SimTransport::connect(std::string address, std::string pin) {
  if (dead_) co_return dial_failure(address, "network is down");
  const bool is_local = address == local_address_;
  SimTransport* server = this;
  if (!is_local) {
    CO_TRY(server, co_await dial(address));
  }
  auto c = std::make_shared<SimConnection>(network_, this, server);
  c->is_in_tunnel = is_tunnel_address(endpoint_of(address).host);
  for (int side = 0; side < 2 && !is_local; ++side)
    c->ip[side] = c->is_in_tunnel ? network_.tunnels.at(c->node[side]).address : network_.ip(c->node[side]);
  CO_TRYV(handshake(*c, pin));
  network_.connections_.push_back(c);
  co_return c;
}

static Result<std::shared_ptr<SimStream>> open_on(const std::shared_ptr<SimConnection>& c,
                                                  const std::string& method) {
  if (c->closed[kClient]) return fail(Code::kUnavailable, "connection closed");
  auto s = std::make_shared<SimStream>();
  s->method = method;
  s->connection = c;
  std::erase_if(c->streams, [](const auto& weak) { return weak.expired(); });
  c->streams.push_back(s);
  return s;
}

Task<Result<std::unique_ptr<RpcStream>>> SimTransport::open(std::string address, std::string method) {
  CO_TRY(auto connection, co_await connection_to(address));
  if (is_manager_method(method) && connection->server_role != "manager")
    co_return fail(Code::kUnavailable, address + " has no manager's certificate");
  co_return open_stream(connection, method);
}

Result<std::unique_ptr<RpcStream>> SimTransport::open_stream(const std::shared_ptr<SimConnection>& connection,
                                                             const std::string& method) {
  TRY(auto s, open_on(connection, method));
  connection->send(kClient, method.size(), [s] {
    auto* server = s->connection->transport[kServer];
    if (server && !s->ends[kServer].closed)
      server->loop_.post([server, s] { server->scope_.spawn(server->serve_call(s, s->connection->client)); });
  });
  return make_stream_end(s, kClient);
}

Task<void> SimTransport::serve_call(std::shared_ptr<SimStream> stream, Peer peer) {
  if (dead_) co_return;
  const auto rpc = make_stream_end(stream, kServer);
  const Result<> result = co_await methods_.run(loop_, stream->method, std::move(peer), *rpc);
  reply_stream(stream, result);
}

Task<Result<std::string>> SimTransport::call(std::string address, std::string method, std::string request,
                                             Duration timeout) {
  CO_TRY(auto stream, co_await open(address, method));
  co_return co_await call_on(std::move(stream), method + " at " + address, std::move(request), timeout);
}

Task<Result<std::string>> SimTransport::call_pinned(std::string address, std::string method,
                                                    std::string request, std::string pin, Duration timeout) {
  CO_TRY(auto connection, co_await connect(address, pin));
  CO_TRY(auto stream, open_stream(connection, method));
  auto response = co_await call_on(std::move(stream), method + " at " + address, std::move(request), timeout);
  connection->close(kClient);
  connection->close_later(kServer, network_.latency());
  co_return response;
}

Task<Result<std::string>> SimTransport::call_on(std::unique_ptr<RpcStream> stream, std::string description,
                                                std::string request, Duration timeout) {
  bool timed_out = false;
  const TimerId timer = loop_.call_after(timeout, [&timed_out, s = stream.get()] {
    timed_out = true;
    s->cancel();
  });
  auto sent = co_await stream->write(std::move(request));
  stream->finish();
  Result<std::optional<std::string>> response = std::optional<std::string>();
  if (sent) response = co_await stream->read();
  if (sent && response && *response)
    if (auto end = co_await stream->read(); !end) response = std::unexpected(end.error());
  if (!timed_out) loop_.cancel(timer);
  if (timed_out) co_return fail(Code::kTimeout, description + ": deadline exceeded");
  if (!sent) co_return std::unexpected(sent.error());
  if (!response) co_return std::unexpected(response.error());
  if (!*response) co_return fail(Code::kInternal, description + ": an empty reply");
  co_return std::move(**response);
}

}  // namespace panal::sim
