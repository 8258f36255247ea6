#include "sim/paths/device.h"

#include "network/tunnel_address.h"

namespace panal::path_sim {

// The timers of the WireGuard protocol.
static constexpr Duration kRekeyTimeout = 5s;
static constexpr Duration kRekeyAfter = 120s;
static constexpr Duration kRejectAfter = 180s;
static constexpr Duration kSilenceTimeout = 15s;
static constexpr int kMaxHandshakeAttempts = 18;
static constexpr size_t kMaxStagedPackets = 128;

static const Cidr kTunnelRange = *parse_cidr(kTunnelSubnet);

Device::Device(Loop& loop, Internet& internet, std::map<int, Device>& devices, int host, sim::Random random)
    : loop_(loop),
      internet_(internet),
      devices_(devices),
      host_(host),
      tunnel_ip_(*parse_ip4(tunnel_address(host))),
      link_ip_(*parse_ip4(link_address(host))),
      random_(random) {
  run_timers();
}

void Device::open(const std::string& key) {
  if (std::exchange(key_, key) == key) return;
  for (auto& [peer_key, peer] : peers_) peer = {.config = peer.config, .endpoint = peer.endpoint};
}

void Device::power_off() {
  key_.clear();
  peers_.clear();
  routes_.clear();
  is_forwarding = false;
}

void Device::update_peers(const std::vector<TunnelPeer>& changed, const std::vector<std::string>& removed) {
  const auto remove_routes = [this](const std::string& key) {
    std::erase_if(routes_, [&](const auto& route) { return route.second == key; });
  };
  for (const std::string& key : removed) {
    peers_.erase(key);
    remove_routes(key);
  }
  for (const TunnelPeer& config : changed) {
    Peer& peer = peers_[config.public_key];
    const bool had_keepalive = peer.config.keepalive > 0s;
    peer.config = config;
    if (on_peer_update) on_peer_update(config);
    if (!config.endpoint.empty()) {
      const HostPort endpoint = parse_host_port(config.endpoint, kTunnelPort).value();
      peer.endpoint = {parse_ip4(endpoint.host).value(), endpoint.port};
    }
    remove_routes(config.public_key);
    for (const std::string& prefix : config.allowed) {
      const Cidr cidr = *parse_cidr(prefix);
      routes_[{cidr.prefix, cidr.base}] = config.public_key;
    }
    if (!had_keepalive && config.keepalive > 0s) send_to_peer(peer, {});
  }
}

std::vector<TunnelPeerStatus> Device::peers() const {
  std::vector<TunnelPeerStatus> result;
  for (const auto& [key, peer] : peers_) {
    TunnelPeerStatus status{.public_key = key, .keepalive = peer.config.keepalive};
    status.received_bytes = peer.received_count;
    if (peer.endpoint) status.endpoint = HostPort{format_ip4(peer.endpoint->ip), peer.endpoint->port}.text();
    if (peer.handshake_done_at) status.handshake_age = loop_.now() - *peer.handshake_done_at;
    for (const auto& [prefix, owner] : routes_)
      if (owner == key) status.allowed.push_back(format_cidr({prefix.second, prefix.first}));
    result.push_back(std::move(status));
  }
  return result;
}

int Device::carrier_of(int node) {
  const Peer* peer = route(kTunnelRange.base + node);
  return peer ? static_cast<int>(*tunnel_index(peer->config.address)) : 0;
}

Device::Peer* Device::route(Ip4 address) {
  auto it = routes_.find({32, address});
  if (it == routes_.end()) it = routes_.find({kTunnelRange.prefix, address & kTunnelRange.mask()});
  return it == routes_.end() ? nullptr : &peers_.at(it->second);
}

void Device::send_keepalive(const std::string& key) {
  if (const auto it = peers_.find(key); it != peers_.end()) send_to_peer(it->second, {});
}

void Device::send_datagram(Ip4 destination, std::string payload) {
  send_local({.kind = Packet::Kind::kDatagram, .destination = destination, .payload = std::move(payload)});
}

void Device::echo(Ip4 destination, Duration timeout, std::function<void(std::optional<Duration>)> done) {
  const uint64_t id = random_.next();
  const TimerId timer = loop_.call_after(timeout, [this, id] { finish_echo(id, std::nullopt); });
  echoes_[id] = {loop_.now(), timer, std::move(done)};
  send_local({.kind = Packet::Kind::kEchoRequest, .destination = destination, .echo_id = id});
}

void Device::finish_echo(uint64_t id, std::optional<Duration> rtt) {
  const auto pending = echoes_.extract(id);
  loop_.cancel(pending.mapped().timer);
  pending.mapped().done(rtt);
}

void Device::send_local(Packet packet) {
  packet.source = kTunnelRange.contains(packet.destination) ? tunnel_ip_ : link_ip_;
  if (Peer* peer = route(packet.destination)) send_to_peer(*peer, std::move(packet));
}

void Device::send_to_peer(Peer& peer, Packet packet) {
  if (!peer.endpoint) return;
  const Duration age = peer.current ? loop_.now() - peer.current->created_at : kRejectAfter;
  if (age >= kRejectAfter) {
    if (peer.staged.size() == kMaxStagedPackets) peer.staged.erase(peer.staged.begin());
    peer.staged.push_back(std::move(packet));
    peer.handshake_attempts = 0;
    initiate(peer);
    return;
  }
  if (packet.kind != Packet::Kind::kKeepalive && !peer.unanswered_since) peer.unanswered_since = loop_.now();
  transmit(peer, {.session_id = peer.current->id, .packet = std::move(packet)});
  if (peer.current->is_initiator && age >= kRekeyAfter) initiate(peer);
}

void Device::initiate(Peer& peer) {
  if (peer.handshake_sent_at && loop_.now() - *peer.handshake_sent_at < kRekeyTimeout) return;
  peer.handshake_sent_at = loop_.now();
  peer.handshake_retry_at = loop_.now() + kRekeyTimeout;
  peer.initiation_id = random_.next();
  transmit(peer, {.kind = Message::Kind::kInitiation, .session_id = peer.initiation_id});
}

void Device::transmit(Peer& peer, Message message) {
  message.sender_key = key_;
  message.receiver_key = peer.config.public_key;
  peer.active_at = loop_.now();
  ++sent_count;
  internet_.send(host_, *peer.endpoint, [this, message = std::move(message)](int host, SocketAddress source) {
    devices_.at(host).receive(source, message);
  });
}

void Device::receive(SocketAddress source, const Message& message) {
  const auto it = peers_.find(message.sender_key);
  if (message.receiver_key != key_ || it == peers_.end()) return;
  Peer& peer = it->second;
  if (message.kind == Message::Kind::kResponse && message.session_id != peer.initiation_id) return;
  if (message.kind == Message::Kind::kData && !accept_session(peer, message.session_id)) return;
  peer.endpoint = source;
  peer.active_at = loop_.now();
  peer.unanswered_since.reset();
  ++peer.received_count;

  if (message.kind == Message::Kind::kInitiation) {
    // This replaces the peer's own handshake, so two initiations that cross both fail.
    peer.initiation_id = 0;
    peer.next = Session{message.session_id, loop_.now()};
    peer.handshake_sent_at = loop_.now();
    transmit(peer, {.kind = Message::Kind::kResponse, .session_id = message.session_id});
    return;
  }
  if (message.kind == Message::Kind::kResponse) {
    peer.initiation_id = 0;
    peer.next = Session{.id = message.session_id, .created_at = loop_.now(), .is_initiator = true};
    accept_session(peer, message.session_id);
    if (peer.staged.empty()) send_to_peer(peer, {});
  }
  for (Packet& packet : std::exchange(peer.staged, {})) send_to_peer(peer, std::move(packet));
  if (message.packet.kind != Packet::Kind::kKeepalive && route(message.packet.source) == &peer)
    deliver(message.packet);
}

bool Device::accept_session(Peer& peer, uint64_t session_id) {
  const auto matches = [&](const std::optional<Session>& session) {
    return session && session->id == session_id && loop_.now() - session->created_at < kRejectAfter;
  };
  if (matches(peer.next)) {
    peer.previous = std::exchange(peer.current, std::exchange(peer.next, std::nullopt));
    peer.handshake_done_at = loop_.now();
    peer.handshake_retry_at.reset();
  }
  return matches(peer.current) || matches(peer.previous);
}

void Device::deliver(Packet packet) {
  if (packet.destination != tunnel_ip_ && packet.destination != link_ip_) {
    Peer* peer =
        is_forwarding && kTunnelRange.contains(packet.destination) ? route(packet.destination) : nullptr;
    if (peer && --packet.hops_left > 0) send_to_peer(*peer, std::move(packet));
  } else if (packet.kind == Packet::Kind::kEchoRequest) {
    send_local(
        {.kind = Packet::Kind::kEchoResponse, .destination = packet.source, .echo_id = packet.echo_id});
  } else if (packet.kind == Packet::Kind::kEchoResponse) {
    const auto it = echoes_.find(packet.echo_id);
    if (it != echoes_.end()) finish_echo(it->first, loop_.now() - it->second.sent_at);
  } else if (on_datagram) {
    on_datagram(packet);
  }
}

void Device::run_timers() {
  const MonoTime now = loop_.now();
  for (auto& [key, peer] : peers_) {
    if (peer.handshake_retry_at && now >= *peer.handshake_retry_at) {
      if (++peer.handshake_attempts <= kMaxHandshakeAttempts) {
        initiate(peer);
      } else {
        peer.handshake_retry_at.reset();
        peer.staged.clear();
      }
    }
    if (peer.unanswered_since && now - *peer.unanswered_since >= kSilenceTimeout) {
      peer.unanswered_since.reset();
      initiate(peer);
    }
    if (peer.config.keepalive > 0s && now - peer.active_at >= peer.config.keepalive) send_to_peer(peer, {});
  }
  loop_.call_after(random_.between(700ms, 1s), [this] { run_timers(); });
}

}  // namespace panal::path_sim
