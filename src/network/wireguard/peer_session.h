// The state machine for the path to one peer. It probes the direct link and the path in use, searches for an
// endpoint while the link is down, and chooses the carrier. A working carrier changes only by an exchange of
// offers with the peer, because WireGuard drops packets from any other. This code does no I/O.
#pragma once
#include "network/wireguard/endpoint_search.h"
#include "network/wireguard/negotiation.h"

namespace panal::wireguard {

// How much effort a node spends on a path that carries no traffic.
enum class Upkeep {
  kFrequent,   // Between managers, whose elections depend on it.
  kRegular,    // From a worker to a manager, and between all nodes of a small swarm.
  kOnRequest,  // From a manager to a worker in a large swarm. The worker probes and reports failures.
  kWhileUsed,  // Between workers in a large swarm. The session ends when neither has traffic.
};

// A node has two addresses in the tunnel. Its link address is always reached directly, and its tunnel address
// through the carrier.
enum class Channel { kLink, kPath };

class PeerSession {
 public:
  struct Context {
    MonoTime now;
    Upkeep upkeep;
    const std::vector<IpSubnet>& local_addresses;
    const std::vector<NodeIndex>& relays;  // The managers that could relay to this peer, best first.
    NodeIndex default_relay;
    Duration max_backoff;  // For messages that the peer does not acknowledge.
  };
  struct Output {
    std::optional<Endpoint> attempt;  // Start a new handshake with this endpoint.
    bool probe_link = false;
    bool probe_path = false;
    std::optional<PathMessage> message;
    bool has_ended = false;  // Neither node needs the session. Its traffic returns to the default relay.
    MonoTime next_step = kNever;
  };

  PeerSession(NodeIndex self, NodeIndex peer, NodeIndex carrier, uint64_t random_seed);

  // Assumes that the path which an earlier daemon process configured still works.
  void adopt();
  // Records that this node sends traffic to the peer.
  void note_traffic(MonoTime now);
  // Keeps a kOnRequest or kWhileUsed session running for a while, and probes at once.
  void wake(MonoTime now);
  void on_local_address_change();
  // Gives up on the link after half a second, unless it responds.
  void suspect_link() { link_.suspect(); }
  // Restarts the endpoint search, because the WireGuard session is lost when either node's key changes.
  void on_key_change();
  void on_probe_response(Channel channel, MonoTime sent_at, Duration rtt);
  // `channel` is kLink if the peer itself sent the message over the link.
  void on_message(const PathMessage& message, Channel channel, MonoTime now);
  void set_carrier(NodeIndex carrier, MonoTime now);
  // Handles timeouts, updates the offer and the carrier, and returns what to send now. Call it after any of
  // the functions above, when the context changes, and at Output::next_step.
  Output step(const Context& context);

  NodeIndex carrier() const { return carrier_; }
  PathState state() const;
  const Liveness& link() const { return link_; }
  const Liveness& path() const { return path_; }
  bool is_searching() const { return !link_.is_up() || needs_handshake_; }
  // True if the direct path works, so that the peer could relay for this node.
  bool is_direct() const { return carrier_ == peer_ && link_.is_up() && path_.is_up(); }
  // True if both nodes have the link, so that messages need no other route.
  bool is_link_up_on_both_sides() const;
  // Says why the path is not direct.
  std::string explain(const std::vector<IpSubnet>& local_addresses) const;
  EndpointSearch& search() { return search_; }
  const EndpointSearch& search() const { return search_; }

 private:
  Duration probe_interval(const Liveness& liveness, const Context& context) const;
  void probe(const Context& context, Output& output);
  void update_offer(const Context& context);
  void fall_back(const Context& context);
  bool has_ended(const Context& context) const;
  MonoTime next_renewal() const;
  MonoTime next_fallback() const;
  MonoTime next_step(const Context& context) const;

  NodeIndex peer_;
  NodeIndex carrier_;
  MonoTime carrier_since_ = kImmediately;
  MonoTime last_attempt_at_ = kImmediately;
  Jitter jitter_;
  Liveness link_;
  Liveness path_;
  EndpointSearch search_;
  Negotiation negotiation_;
  // A key has changed, so the endpoint search runs even if the link still appears to be up.
  bool needs_handshake_ = false;
  bool is_suspended_ = false;

  // Recent traffic shortens the probe interval until this time.
  MonoTime busy_until_ = kImmediately;
  // With kWhileUsed, this node's offer asks to keep the path until this time.
  MonoTime wanted_until_ = kImmediately;
  // With kOnRequest, probing is suspended from this time on.
  MonoTime awake_until_ = kImmediately;

  // A link that keeps failing must stay up for a while before it replaces a working relay.
  MonoTime link_up_since_{};
  Duration link_hold_{};
  int link_failure_count_ = 0;
  bool has_used_link_ = false;    // Since it last came up.
  bool is_link_suspect_ = false;  // The peer has lost the link, and no probe has confirmed it since.

  std::vector<NodeIndex> fallback_options_;
  size_t fallback_count_ = 0;
  MonoTime fallback_due_ = kImmediately;
};

}  // namespace panal::wireguard
