#include "network/wireguard/path_selector.h"

#include <algorithm>

#include "network/wireguard/inherited_paths.h"

namespace panal::wireguard {

// The kernel's keepalives hold NAT mappings open while the daemon is stopped.
static constexpr Duration kKeepaliveInterval = 5s;
static constexpr Duration kWakeSpacing = 1ms;
// In a large swarm, all workers retransmit to a failed manager, so they must do it rarely.
static constexpr Duration kSmallSwarmMaxBackoff = 5s;
static constexpr Duration kLargeSwarmMaxBackoff = 30s;

// The messages that a manager keeps until it has read their senders' current endpoints.
static constexpr size_t kMaxForwardedMessages = 1024;
// How long the device is watched closely after a peer has announced its next key.
static constexpr Duration kKeyWatchDuration = 30s;
static constexpr size_t kMaxManagerEndpoints = 4;

// A manager behind NAT has one endpoint for its own site and another for all other networks, and no peer can
// send them to an isolated node. The managers report the current endpoint of a worker.
static size_t endpoint_limit(const Member& member) { return member.is_manager ? kMaxManagerEndpoints : 1; }

PathSelector::PathSelector(const Topology& topology, const std::vector<TunnelPeerStatus>& device,
                           const WorkingEndpoints& saved_endpoints, uint64_t random_seed, MonoTime now)
    : membership_(topology), jitter_(random_seed), reads_(now) {
  adopt(device, now);
  reconcile_peers(now);
  for (auto& [index, peer] : peers_) {
    const Member& member = *membership_.find(index);
    const auto saved = saved_endpoints.find(member.id);
    if (saved == saved_endpoints.end()) continue;
    for (auto text = saved->second.rbegin(); text != saved->second.rend(); ++text)
      if (const auto endpoint = parse_endpoint(*text))
        peer.session.search().add_working(*endpoint, endpoint_limit(member));
  }
  on_device_read(device, now);
}

// Creates the sessions for the device's peers with the carriers that they have, so that no path changes.
void PathSelector::adopt(const std::vector<TunnelPeerStatus>& device, MonoTime now) {
  const InheritedPaths inherited = find_inherited_paths(membership_, device);
  if (membership_.is_other_manager(inherited.default_relay))
    device_.set_default_relay(inherited.default_relay);
  for (const InheritedPath& path : inherited.paths) {
    const Member& member = *membership_.find(path.peer);
    Peer& peer = add_peer(member, path.carrier);
    peer.public_key = path.public_key;
    // The path may still carry traffic, and such a session would otherwise end at once.
    if (membership_.upkeep(member) == Upkeep::kWhileUsed) peer.session.note_traffic(now);
    if (path.has_live_session) peer.session.adopt();
    wake_paced(path.peer, now);
  }
}

PathSelector::Peer& PathSelector::add_peer(const Member& member, NodeIndex carrier) {
  // Each session gets its own random seed.
  const uint64_t seed = uint64_t{jitter_.next()} << 32 | member.index;
  Peer created{.session = {membership_.self().index, member.index, carrier, seed},
               .public_key = member.public_key};
  Peer& peer = peers_.emplace(member.index, std::move(created)).first->second;
  peer.session.search().set_advertised(parse_endpoint(member.address));
  peer.session.search().set_public_addresses(member.public_addresses);
  configure_peer(member);
  return peer;
}

// Updates the member's keys and keepalive interval in the device table.
void PathSelector::configure_peer(const Member& member) {
  // The next key is a standby until it is in use. A manager of a large swarm sends no keepalives, because its
  // workers do.
  const std::string& key = peers_.at(member.index).public_key;
  device_.set_peer(member.index, key, key == member.public_key ? member.next_public_key : "",
                   membership_.upkeep(member) == Upkeep::kOnRequest ? 0s : kKeepaliveInterval);
}

void PathSelector::remove_peer(NodeIndex index) {
  schedule_.erase({peers_.at(index).due, index});
  peers_.erase(index);
  device_.remove_peer(index);
  actions_.has_status_changed = true;
}

void PathSelector::set_topology(const Topology& topology, MonoTime now) {
  const Membership previous = std::exchange(membership_, Membership(topology));
  const bool has_new_key = previous.self().public_key != membership_.self().public_key;
  for (const auto& [index, before] : previous.peers()) {
    const auto it = peers_.find(index);
    if (it == peers_.end()) continue;
    const Member* member = membership_.find(index);
    // The node has left the swarm, or another node has taken its index.
    if (!member || member->id != before.id) {
      remove_peer(index);
      continue;
    }
    if (has_new_key) it->second.session.on_key_change();
    if (*member != before) update_member(before, *member, now);
    // A manager of a large swarm does not step all of its workers for each change of the topology.
    if (membership_.upkeep(*member) != Upkeep::kOnRequest) schedule(index, now);
  }
  reconcile_peers(now);
  if (has_new_key) {
    // The new handshakes go to the last endpoints that worked, which must be current.
    reads_.request();
    for (const auto& [index, peer] : peers_) wake_paced(index, now);
  }
  actions_.has_status_changed = true;
}

// Applies a change of a member's keys or addresses to its session.
void PathSelector::update_member(const Member& before, const Member& member, MonoTime now) {
  Peer& peer = peers_.at(member.index);
  // The member has switched to a key that this node has not seen in use, so the WireGuard session is lost.
  if (peer.public_key != member.public_key && peer.public_key != member.next_public_key) {
    peer.public_key = member.public_key;
    peer.session.on_key_change();
  }
  // Only a read of the device shows the first handshake with the next key.
  if (!member.next_public_key.empty() && member.next_public_key != before.next_public_key)
    reads_.request_until(now + kKeyWatchDuration);
  peer.session.search().set_advertised(parse_endpoint(member.address));
  peer.session.search().set_public_addresses(member.public_addresses);
  wake(member.index, now);
}

// Moves a peer's addresses to its next key once that key has completed a handshake.
void PathSelector::accept_next_keys(const std::vector<TunnelPeerStatus>& device, MonoTime now) {
  std::set<std::string_view> proven_keys;
  for (const TunnelPeerStatus& status : device)
    // A peer of the device without allowed addresses is the standby for a next key.
    if (status.allowed.empty() && status.handshake_age) proven_keys.insert(status.public_key);
  if (proven_keys.empty()) return;

  for (auto& [index, peer] : peers_) {
    const Member& member = *membership_.find(index);
    if (!proven_keys.contains(member.next_public_key)) continue;
    peer.public_key = member.next_public_key;
    configure_peer(member);
    peer.session.search().extend_attempt(now);
    wake(index, now);
  }
}

// Returns the carrier that both nodes use before they have exchanged offers.
static NodeIndex first_carrier(const Member& self, const Member& member, NodeIndex default_relay) {
  // Only a path between two workers starts on the default relay.
  const bool is_direct = member.is_manager || self.is_manager || default_relay == kNoNode;
  return is_direct ? member.index : default_relay;
}

// Adds the sessions that the topology calls for, and moves all traffic away from nodes that are not managers.
void PathSelector::reconcile_peers(MonoTime now) {
  for (const auto& [index, member] : membership_.peers()) {
    if (peers_.contains(index)) {
      configure_peer(member);
    } else if (membership_.upkeep(member) != Upkeep::kWhileUsed) {
      add_peer(member, kNoNode);
      wake_paced(index, now);
    }
  }

  update_relays();
  for (auto& [index, peer] : peers_) {
    PeerSession& session = peer.session;
    // A valid carrier is the peer itself or a manager. A new session has none yet.
    if (session.carrier() != index && !membership_.is_other_manager(session.carrier()))
      session.set_carrier(
          first_carrier(membership_.self(), *membership_.find(index), device_.default_relay()), now);
    device_.set_carrier(index, session.carrier());
  }
}

// Updates the list of managers that this node reaches directly, and chooses the default relay.
void PathSelector::update_relays() {
  std::vector<NodeIndex> direct;
  for (const NodeIndex manager : membership_.other_managers())
    if (peers_.at(manager).session.is_direct()) direct.push_back(manager);
  if (direct != direct_managers_) {
    direct_managers_ = std::move(direct);
    actions_.has_status_changed = true;
    for (const auto& [index, peer] : peers_)
      // The available relays have changed. That affects each active path, unless both of its nodes report a
      // working direct link.
      if (peer.status.first != PathState::kIdle && !peer.session.is_link_up_on_both_sides())
        schedule(index, kImmediately);
  }

  // Workers that reach the same managers choose the same one. A manager keeps the leader's choice, because
  // two managers that chose each other would pass packets for unknown addresses back and forth.
  NodeIndex relay = membership_.chosen_relay();
  // A worker that cannot reach the leader's choice uses the reachable manager with the lowest index. If it
  // reaches none, it keeps its current relay, or else picks one so that it has a relay at all.
  if (!membership_.self().is_manager && !std::ranges::binary_search(direct_managers_, relay)) {
    if (!direct_managers_.empty())
      relay = direct_managers_.front();
    else if (membership_.is_other_manager(device_.default_relay()))
      relay = device_.default_relay();
    else if (relay == kNoNode && !membership_.other_managers().empty())
      relay = membership_.other_managers().front();
  }
  device_.set_default_relay(relay);
}

// Makes the peer's next step no later than `due`.
void PathSelector::schedule(NodeIndex index, MonoTime due) {
  Peer& peer = peers_.at(index);
  if (due >= peer.due) return;
  schedule_.erase({peer.due, index});
  schedule_.emplace(due, index);
  peer.due = due;
}

// Makes the peer's session probe at `start`, even if it was suspended.
void PathSelector::wake(NodeIndex index, MonoTime start) {
  peers_.at(index).session.wake(start);
  schedule(index, start);
}

// Like wake(), but a manager of a large swarm contacts its workers one after the other, in the order of their
// indexes.
void PathSelector::wake_paced(NodeIndex index, MonoTime now) {
  const bool is_paced = membership_.upkeep(*membership_.find(index)) == Upkeep::kOnRequest;
  wake(index, is_paced ? now + kWakeSpacing * index : now);
}

// Probes the workers from which nothing has arrived since the last routine read. A worker cannot report a
// failure if this manager's NAT has dropped its mapping and there is no other manager.
void PathSelector::wake_silent_workers(const std::vector<TunnelPeerStatus>& device, MonoTime now) {
  std::map<std::string_view, uint64_t> received;  // By key.
  for (const TunnelPeerStatus& status : device) received[status.public_key] = status.received_bytes;
  for (auto& [index, peer] : peers_) {
    const uint64_t bytes = received[peer.public_key];
    const bool is_silent = std::exchange(peer.received_bytes, bytes) == bytes;
    if (is_silent && membership_.upkeep(*membership_.find(index)) == Upkeep::kOnRequest)
      wake_paced(index, now);
  }
}

void PathSelector::set_local_addresses(const std::vector<std::string>& addresses, MonoTime now) {
  const std::vector<IpSubnet> previous = std::exchange(local_addresses_, usable_addresses(addresses));
  const bool has_lost_address = std::ranges::any_of(previous, [this](const IpSubnet& subnet) {
    return std::ranges::count(local_addresses_, subnet.base, &IpSubnet::base) == 0;
  });
  for (auto& [index, peer] : peers_) {
    // A peer's NAT drops packets from the new address, so the traffic should return to a relay soon. The
    // links to the managers get the full timeout, because the return depends on them.
    if (has_lost_address && !membership_.is_other_manager(index)) peer.session.suspect_link();
    peer.session.on_local_address_change();
    // A packet from the new address makes the peer's WireGuard device follow to it.
    if (peer.session.link().is_up()) actions_.keepalive_keys.push_back(peer.public_key);
    wake_paced(index, now);
  }
}

void PathSelector::add_address_hint(NodeIndex peer, const std::string& address, MonoTime now) {
  const auto endpoint = parse_endpoint(address);
  if (!endpoint || !peers_.contains(peer)) return;
  peers_.at(peer).session.search().add_hint(*endpoint);
  // Hints repeat while the node is isolated, and must not keep a session without traffic from ending.
  if (membership_.upkeep(*membership_.find(peer)) == Upkeep::kWhileUsed)
    schedule(peer, now);
  else
    wake(peer, now);
}

void PathSelector::note_traffic(NodeIndex peer, MonoTime now) {
  const Member* member = membership_.find(peer);
  if (!member) return;
  if (!peers_.contains(peer))
    add_peer(*member, first_carrier(membership_.self(), *member, device_.default_relay()));
  // Relayed traffic also depends on the path to the relay, so both are probed as busy.
  for (const NodeIndex index : {peer, peers_.at(peer).session.carrier()}) {
    peers_.at(index).session.note_traffic(now);
    schedule(index, now);
  }
}

void PathSelector::on_probe_response(Destination destination, MonoTime sent_at, Duration rtt) {
  const auto it = peers_.find(destination.node);
  if (it == peers_.end()) return;
  PeerSession& session = it->second.session;
  const bool is_new_link = !session.link().is_confirmed() || session.is_searching();
  // Only the device knows the endpoint at which the link has come up.
  if (destination.channel == Channel::kLink && is_new_link) reads_.request();
  session.on_probe_response(destination.channel, sent_at, rtt);
  schedule(destination.node, kImmediately);
}

void PathSelector::on_datagram(Destination source, std::string_view payload, MonoTime now) {
  auto message = decode_message(payload);
  const Member* sender = message ? membership_.find(message->from) : nullptr;
  if (!sender) return;
  const bool is_forwarded = source.node != sender->index;
  // A message for another node is forwarded only by a manager, and only once.
  if (message->to != membership_.self().index) {
    if (!is_forwarded && membership_.self().is_manager) forward(std::move(*message));
    return;
  }
  // Only managers forward messages.
  if (is_forwarded && !membership_.is_other_manager(source.node)) return;

  if (!peers_.contains(sender->index)) {
    // An offer that only gives up the path must not create a session again.
    if (!message->offer.is_wanted) return;
    add_peer(*sender, first_carrier(membership_.self(), *sender, device_.default_relay()));
  }
  PeerSession& session = peers_.at(sender->index).session;
  if (is_forwarded && message->observed) session.search().set_observed(source.node, *message->observed);
  // The sender may have moved, and the device has then followed it to its new endpoint.
  if (!is_forwarded && source.channel == Channel::kLink) reads_.request();
  session.on_message(*message, is_forwarded ? Channel::kPath : source.channel, now);
  schedule(sender->index, now);
}

// Forwards a message with the endpoint at which this manager sees its sender. If the next read of the device
// shows that the sender has moved, on_device_read() forwards the message again.
void PathSelector::forward(PathMessage message) {
  if (!peers_.contains(message.to)) return;
  message.observed = peers_.at(message.from).session.search().last_working();
  actions_.messages.push_back({{message.to, Channel::kLink}, encode_message(message)});
  if (forwarded_.size() < kMaxForwardedMessages) forwarded_.push_back(std::move(message));
  reads_.request();
}

void PathSelector::on_device_read(const std::vector<TunnelPeerStatus>& device, MonoTime now) {
  const bool is_routine = reads_.record_read(now, peers_.size());
  if (is_routine) wake_silent_workers(device, now);
  accept_next_keys(device, now);
  device_.compare(device);

  std::map<std::string_view, std::string_view> endpoints;  // By key.
  for (const TunnelPeerStatus& status : device) endpoints[status.public_key] = status.endpoint;
  std::set<NodeIndex> senders;
  for (const PathMessage& message : forwarded_) senders.insert(message.from);

  for (auto& [index, peer] : peers_) {
    // This loop records the endpoints that work. The device's endpoint is proven only if the link is up or a
    // message to forward has just arrived from the peer. Otherwise it is the candidate that is being tried.
    if (!peer.session.link().is_up() && !senders.contains(index)) continue;
    const auto endpoint = parse_endpoint(endpoints[peer.public_key]);
    EndpointSearch& search = peer.session.search();
    if (!endpoint || endpoint == search.last_working()) continue;
    // After a key change, the link still counts as up while the search tries its candidates.
    if (peer.session.is_searching() && !senders.contains(index) &&
        std::ranges::count(search.candidates(local_addresses_), *endpoint) > 0)
      continue;
    search.add_working(*endpoint, endpoint_limit(*membership_.find(index)));
    actions_.has_status_changed = true;
  }

  // A message that was forwarded with an outdated endpoint of its sender is sent again with the current one.
  for (PathMessage& message : std::exchange(forwarded_, {})) {
    const auto sender = peers_.find(message.from);
    if (sender != peers_.end() && sender->second.session.search().last_working() != message.observed)
      forward(std::move(message));
  }
}

Actions PathSelector::step(MonoTime now) {
  while (!schedule_.empty() && schedule_.begin()->first <= now) {
    const NodeIndex index = schedule_.extract(schedule_.begin()).value().second;
    peers_.at(index).due = kNever;
    step_peer(index, now);
    if (membership_.is_other_manager(index)) update_relays();
  }
  actions_.device = device_.take_update();
  return std::exchange(actions_, {});
}

// Queues a message for the peer. If both nodes report that their direct link works, the message uses only
// that link. Otherwise it also goes through the current relay and every directly reachable manager, because
// any of these routes may be the only one that works.
static void queue_message(const PathMessage& message, const PeerSession& session,
                          const std::vector<NodeIndex>& direct_managers, std::vector<OutgoingMessage>& out) {
  const std::string payload = encode_message(message);
  out.push_back({{message.to, Channel::kLink}, payload});
  // An offer that gives up the path takes every route too, because the session may end right after it.
  if (session.is_link_up_on_both_sides() && session.is_direct() && message.offer.is_wanted) return;
  if (session.carrier() != message.to) out.push_back({{message.to, Channel::kPath}, payload});
  for (const NodeIndex manager : direct_managers)
    if (manager != message.to) out.push_back({{manager, Channel::kLink}, payload});
}

// Steps one session, turns its output into device changes, probes and messages, and reports a change of the
// path's state.
void PathSelector::step_peer(NodeIndex index, MonoTime now) {
  const Member& member = *membership_.find(index);
  Peer& peer = peers_.at(index);
  PeerSession& session = peer.session;
  const std::vector<NodeIndex> relays = membership_.rank_relays(index, direct_managers_);
  const PeerSession::Output output =
      session.step({.now = now,
                    .upkeep = membership_.upkeep(member),
                    .local_addresses = local_addresses_,
                    .relays = relays,
                    .default_relay = device_.default_relay(),
                    .max_backoff = membership_.is_small() ? kSmallSwarmMaxBackoff : kLargeSwarmMaxBackoff});
  if (output.message) queue_message(*output.message, session, direct_managers_, actions_.messages);
  if (output.has_ended) {
    remove_peer(index);
    return;
  }

  device_.set_carrier(index, session.carrier());
  if (output.attempt) device_.reconnect(index, output.attempt->text());
  // A link fails when the peer switches to its next key, and only the device knows whether it has.
  if (!member.next_public_key.empty() && output.probe_link && !session.link().is_up()) reads_.request();
  // WireGuard updates a peer's endpoint when the peer moves. Read it now, because the search for a working
  // endpoint will begin there.
  if (output.probe_link && session.link().is_failing()) reads_.request();
  if (output.probe_link) actions_.probes.push_back({index, Channel::kLink});
  if (output.probe_path) actions_.probes.push_back({index, Channel::kPath});
  schedule(index, output.next_step);

  const PathState state = session.state();
  const std::pair status(state, state == PathState::kRelayed ? session.carrier() : kNoNode);
  if (std::exchange(peer.status, status) == status) return;
  actions_.has_status_changed = true;
  // A transition is reported only if it differs from the last reported one, so an idle period in between
  // causes none.
  const bool is_verdict = state != PathState::kIdle && state != PathState::kConnecting;
  if (is_verdict && std::exchange(peer.announced, status) != status)
    actions_.transitions.push_back(path_to(member));
}

MonoTime PathSelector::next_step() const { return schedule_.empty() ? kNever : schedule_.begin()->first; }

MonoTime PathSelector::next_device_read() const { return reads_.next_read(peers_.size()); }

PeerPath PathSelector::path_to(const Member& member) const {
  const auto it = peers_.find(member.index);
  const PeerSession* session = it == peers_.end() ? nullptr : &it->second.session;
  PeerPath path{.node_id = member.id, .state = session ? session->state() : PathState::kIdle};

  // A member without a session is idle, and its traffic goes to the default relay.
  const NodeIndex carrier = session ? session->carrier() : device_.default_relay();
  // An idle path names the relay on which its traffic would start.
  const bool has_relay = path.state == PathState::kIdle || path.state == PathState::kRelayed;
  if (has_relay && carrier != member.index && carrier != kNoNode) {
    path.relay_id = membership_.find(carrier)->id;
    path.blocked_vnis = membership_.blocked_vnis(member.index, carrier);
  }
  if (path.state == PathState::kIdle) return path;

  path.rtt = session->path().rtt();
  if (path.state != PathState::kDirect)
    path.reason = session->explain(local_addresses_);
  else if (const auto endpoint = session->search().last_working())
    path.endpoint = endpoint->text();
  return path;
}

std::vector<PeerPath> PathSelector::active_paths() const {
  std::vector<PeerPath> paths;
  for (const auto& [index, peer] : peers_)
    if (peer.session.state() != PathState::kIdle) paths.push_back(path_to(*membership_.find(index)));
  return paths;
}

WorkingEndpoints PathSelector::endpoints() const {
  WorkingEndpoints result;
  for (const auto& [index, peer] : peers_)
    for (const Endpoint& endpoint : peer.session.search().working())
      result[membership_.find(index)->id].push_back(endpoint.text());
  return result;
}

}  // namespace panal::wireguard
