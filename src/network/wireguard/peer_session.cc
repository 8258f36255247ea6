#include "network/wireguard/peer_session.h"

#include <algorithm>

#include "base/text.h"

namespace panal::wireguard {

static constexpr Duration kBusyProbeInterval = 1s;
static constexpr Duration kIdleProbeInterval = 5s;  // Also keeps NAT mappings alive.
static constexpr Duration kDownProbeInterval = 2s;
static constexpr Duration kBusyAfterTraffic = 10s;
static constexpr Duration kWantedAfterTraffic = 5min;

// Offers are repeated while the link is down, so that the managers report new NAT mappings.
static constexpr Duration kRelayedRenewalInterval = 15s;
static constexpr Duration kUnreachableRenewalInterval = 5s;
static constexpr Duration kAwakeDuration = kRelayedRenewalInterval + 5s;

// The longest attempts. The search is faster when no relay carries the traffic meanwhile.
static constexpr Duration kRelayedAttemptDuration = 6s;
static constexpr Duration kUnreachableAttemptDuration = 3s;

static constexpr Duration kStableLinkDuration = 1min;  // An earlier failure counts as a repeated one.
static constexpr Duration kLinkHoldStep = 5s;
static constexpr int kMaxLinkHoldSteps = 4;

static constexpr Duration kAckTimeout = 1s;  // The peer's daemon is then presumed to be stopped.
static constexpr Duration kFallbackStep = 1500ms;
static constexpr size_t kMaxFallbackSteps = 8;

PeerSession::PeerSession(NodeIndex self, NodeIndex peer, NodeIndex carrier, uint64_t random_seed)
    : peer_(peer), carrier_(carrier), jitter_(random_seed), negotiation_(self, peer, jitter_.next()) {}

void PeerSession::adopt() {
  path_.assume_up();
  if (carrier_ == peer_) link_.assume_up();
}

void PeerSession::note_traffic(MonoTime now) {
  busy_until_ = now + kBusyAfterTraffic;
  wanted_until_ = now + kWantedAfterTraffic;
  awake_until_ = std::max(awake_until_, busy_until_);
}

void PeerSession::wake(MonoTime now) {
  awake_until_ = std::max(awake_until_, now + kAwakeDuration);
  link_.probe_now();
  path_.probe_now();
}

void PeerSession::on_local_address_change() {
  search_.restart();
  link_failure_count_ = 0;  // Failures at the old address must not delay the link's return.
  // The renewed offer makes the peer read this node's new endpoint from its device.
  negotiation_.renew();
}

void PeerSession::on_key_change() {
  needs_handshake_ = true;
  search_.restart();
}

void PeerSession::on_probe_response(Channel channel, MonoTime sent_at, Duration rtt) {
  if (channel == Channel::kPath) {
    // A probe from before the last change of carrier says nothing about the current path.
    if (sent_at < carrier_since_) return;
    // A message that could not get through may do so now.
    if (!path_.is_up() && !negotiation_.is_acknowledged()) negotiation_.renew();
    path_.record_response(rtt);
    return;
  }
  // An attempt discards the WireGuard session, so an earlier probe says nothing about the link.
  if (sent_at < last_attempt_at_) return;
  if (!link_.is_up()) {
    link_up_since_ = sent_at + rtt;
    // After its first failure, a link is used at once. Each further one delays its return by another step.
    link_hold_ = kLinkHoldStep * std::clamp(link_failure_count_ - 1, 0, kMaxLinkHoldSteps);
    if (!path_.is_up()) path_.probe_now();
  }
  needs_handshake_ = false;
  is_link_suspect_ = false;
  link_.record_response(rtt);
}

void PeerSession::on_message(const PathMessage& message, Channel channel, MonoTime now) {
  awake_until_ = std::max(awake_until_, now + kAwakeDuration);
  // The message shows that the current endpoint works. The next attempt would discard the WireGuard session,
  // so it waits for a probe to confirm the link.
  if (channel == Channel::kLink && is_searching()) {
    search_.extend_attempt(now);
    link_.probe_now();
  }
  const bool was_link_shared = is_link_up_on_both_sides();
  // A duplicate or outdated message changes nothing else.
  if (!negotiation_.receive(message)) return;
  if (!message.offer.addresses.empty()) search_.set_peer_addresses(message.offer.addresses);
  // The peer has lost the link, so this node checks its own side, and does not offer the link meanwhile.
  // Otherwise the peer could return to the link just as this node declares it down.
  if (was_link_shared && !is_link_up_on_both_sides()) {
    is_link_suspect_ = true;
    link_.probe_now();
  }
  if (!path_.is_up()) path_.probe_now();
}

void PeerSession::set_carrier(NodeIndex carrier, MonoTime now) {
  if (std::exchange(carrier_, carrier) == carrier) return;
  carrier_since_ = now;
  path_.probe_now();
}

PeerSession::Output PeerSession::step(const Context& context) {
  Output output;
  // A manager of a large swarm leaves the probing to the worker. The empty output schedules no further step.
  is_suspended_ = context.upkeep == Upkeep::kOnRequest && context.now >= awake_until_;
  if (is_suspended_) {
    link_.suspend();
    path_.suspend();
    return output;
  }

  probe(context, output);
  update_offer(context);
  if (context.now >= next_renewal()) negotiation_.renew();
  if (const NodeIndex agreed = negotiation_.agreed_carrier(); agreed != kNoNode)
    set_carrier(agreed, context.now);
  fall_back(context);
  // probe() counts a later failure of the link only if both nodes had agreed on it.
  if (is_link_up_on_both_sides()) has_used_link_ = true;

  output.message = negotiation_.poll(context.now, context.max_backoff);
  output.has_ended = has_ended(context);
  output.next_step = next_step(context);
  return output;
}

Duration PeerSession::probe_interval(const Liveness& liveness, const Context& context) const {
  if (liveness.is_down()) return kDownProbeInterval;
  // Until the peer has the link too, its next attempt may discard the new WireGuard session.
  const bool is_link_one_sided =
      link_.is_up() && negotiation_.is_acknowledged() && !is_link_up_on_both_sides();
  const bool is_busy = context.upkeep == Upkeep::kFrequent || context.now < busy_until_ || is_link_one_sided;
  return is_busy ? kBusyProbeInterval : kIdleProbeInterval;
}

// Adds the probes and the handshake attempt that are due to `output`, and handles timeouts.
void PeerSession::probe(const Context& context, Output& output) {
  const MonoTime now = context.now;
  // A direct path fails together with its link, and both must be declared down at the same time.
  if (carrier_ == peer_ && link_.is_up() && now >= path_.next_probe(probe_interval(path_, context)))
    link_.probe_now();
  const bool was_link_up = link_.is_up();
  output.probe_link = link_.poll(now, probe_interval(link_, context));
  if (was_link_up && !link_.is_up()) {
    if (now - link_up_since_ >= kStableLinkDuration) link_failure_count_ = 0;
    // A link that fails before both nodes have agreed on it has interrupted no traffic, so that does not
    // count.
    if (has_used_link_) ++link_failure_count_;
    has_used_link_ = false;
    search_.restart();
  }

  const bool was_path_down = path_.is_down();
  output.probe_path = path_.poll(now, probe_interval(path_, context));
  if (!was_path_down && path_.is_down()) {
    // A new exchange of offers shows whether the peer's daemon is running. If it is not, fall_back() takes
    // over.
    negotiation_.renew();
    // An attempt at an endpoint that no manager uses can take the port that this site's router forwards to a
    // manager. A peer that returns to that endpoint would then reach only this node.
    search_.forget_observed();
  }

  if (!is_searching()) return;
  const Duration max_duration = path_.is_up() ? kRelayedAttemptDuration : kUnreachableAttemptDuration;
  output.attempt = search_.poll(now, context.local_addresses, max_duration, jitter_);
  if (!output.attempt) return;
  last_attempt_at_ = now;
  // The probe starts the handshake, and WireGuard sends it as soon as that completes.
  output.probe_link = true;
}

// Rebuilds this node's offer from the state of the link. Negotiation sends it only if it has changed.
void PeerSession::update_offer(const Context& context) {
  // A link that has failed repeatedly is offered only after it has been up for `link_hold_`. That delay ends
  // early if no relay carries the traffic meanwhile.
  const bool has_working_relay = carrier_ != peer_ && path_.is_up();
  if (!has_working_relay || context.now >= link_up_since_ + link_hold_) link_hold_ = {};

  Offer offer{.is_link_up = link_.is_up() && !is_link_suspect_ && link_hold_ == Duration::zero(),
              .is_wanted = context.upkeep != Upkeep::kWhileUsed || context.now < wanted_until_};
  // The relays and addresses are left out while both nodes have the link, so that the offers of direct paths
  // do not change when a manager fails.
  const auto& peer_offer = negotiation_.peer_offer();
  if (!offer.is_link_up || !peer_offer || !peer_offer->is_link_up) {
    offer.relays = context.relays;
    for (const IpSubnet& subnet : context.local_addresses) offer.addresses.push_back(subnet.base);
  }
  negotiation_.set_offer(std::move(offer));
}

// Without an agreement, this node tries the carriers in turn until it finds the one that the peer's kernel
// uses. That happens while the peer's daemon is stopped, or while no manager's daemon forwards messages.
void PeerSession::fall_back(const Context& context) {
  if (!path_.is_down() || negotiation_.is_acknowledged()) {
    fallback_options_.clear();
    return;
  }
  std::vector<NodeIndex> options = context.relays;
  if (link_.is_up()) options.insert(options.begin(), peer_);
  if (options != fallback_options_) {
    fallback_options_ = std::move(options);
    fallback_count_ = 0;
    fallback_due_ = kImmediately;
  }
  if (context.now < next_fallback()) return;

  set_carrier(fallback_options_[fallback_count_ % fallback_options_.size()], context.now);
  ++fallback_count_;
  // Each carrier gets more time than the one before, up to a limit.
  const auto steps = static_cast<int>(std::min(fallback_count_, kMaxFallbackSteps));
  fallback_due_ = context.now + jitter_.around(kFallbackStep * steps);
}

// A session ends when neither node wants it, or when this node does not want it and the peer is silent.
bool PeerSession::has_ended(const Context& context) const {
  if (negotiation_.own_offer().is_wanted) return false;
  const auto& peer_offer = negotiation_.peer_offer();
  if (peer_offer && !peer_offer->is_wanted) return true;
  if (context.now < awake_until_) return false;
  // A silent peer's daemon may be stopped, and its kernel then cannot follow to the default relay. A path
  // that still works therefore ends only if it already uses that relay.
  return path_.is_down() || (!negotiation_.is_acknowledged() && carrier_ == context.default_relay &&
                             negotiation_.unacknowledged_since() < context.now - kAwakeDuration);
}

// Returns when to repeat an acknowledged offer, so that the managers report the current NAT mappings. A
// working direct path needs no repetition, and Negotiation retransmits an unacknowledged offer by itself.
MonoTime PeerSession::next_renewal() const {
  if (!negotiation_.is_acknowledged() || (is_link_up_on_both_sides() && !path_.is_down())) return kNever;
  return negotiation_.last_sent_at() +
         (path_.is_down() ? kUnreachableRenewalInterval : kRelayedRenewalInterval);
}

// Returns when fall_back() tries the next carrier. The peer first gets kAckTimeout to acknowledge the offer.
MonoTime PeerSession::next_fallback() const {
  const MonoTime since = negotiation_.unacknowledged_since();
  if (fallback_options_.empty() || since == kNever) return kNever;
  return std::max(since + kAckTimeout, fallback_due_);
}

MonoTime PeerSession::next_step(const Context& context) const {
  return std::min({link_.next_probe(probe_interval(link_, context)),
                   path_.next_probe(probe_interval(path_, context)),
                   is_searching() ? search_.next_attempt() : kNever, negotiation_.next_message(),
                   next_renewal(), next_fallback()});
}

bool PeerSession::is_link_up_on_both_sides() const {
  const auto& peer_offer = negotiation_.peer_offer();
  return negotiation_.own_offer().is_link_up && peer_offer && peer_offer->is_link_up;
}

PathState PeerSession::state() const {
  if (is_suspended_) return PathState::kIdle;
  if (path_.is_down()) return PathState::kUnreachable;
  if (!path_.is_confirmed()) return PathState::kConnecting;
  return carrier_ == peer_ ? PathState::kDirect : PathState::kRelayed;
}

std::string PeerSession::explain(const std::vector<IpSubnet>& local_addresses) const {
  if (link_.is_up()) {
    return link_hold_ > Duration::zero() ? "the direct path has failed repeatedly"
                                         : "the node has not yet agreed to the direct path";
  }
  std::vector<std::string> endpoints;
  for (const Endpoint& endpoint : search_.candidates(local_addresses))
    endpoints.push_back(endpoint.text() + "/udp");
  if (endpoints.empty()) return "no usable address of the node is known";
  return "no response from " + join(endpoints, ", ");
}

}  // namespace panal::wireguard
