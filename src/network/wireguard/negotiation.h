// Exchanges offers with one peer over a channel that loses, duplicates and reorders messages. It retransmits
// this node's offer until the peer acknowledges it. Once that has happened, both nodes hold the same two
// offers and derive the same path from them. This code does no I/O.
#pragma once
#include "network/wireguard/liveness.h"
#include "network/wireguard/message.h"

namespace panal::wireguard {

class Negotiation {
 public:
  Negotiation(NodeIndex self, NodeIndex peer, uint32_t session)
      : self_(self), peer_(peer), last_sent_{.session = session} {}

  const Offer& own_offer() const { return own_offer_; }
  const std::optional<Offer>& peer_offer() const { return peer_offer_; }
  bool is_acknowledged() const { return is_acknowledged_; }
  // Returns when the first message that the peer has not acknowledged was sent, or kNever.
  MonoTime unacknowledged_since() const { return unacknowledged_since_; }
  // Returns the node that both offers choose to carry the traffic: the peer itself for a direct path, or a
  // manager. Returns kNoNode if there is none, or if the peer has not acknowledged this node's offer.
  NodeIndex agreed_carrier() const;

  // An equal offer is ignored.
  void set_offer(Offer offer);
  // Asks the peer to acknowledge the current offer again, which shows whether its daemon still responds.
  void renew();
  // Takes the peer's offer and acknowledgment from the message, and schedules a response if one is needed.
  // Returns false for a duplicate or an outdated message.
  bool receive(const PathMessage& message);

  MonoTime last_sent_at() const { return last_sent_at_; }
  MonoTime next_message() const { return next_message_; }
  // Returns the message to send now, if one is due.
  std::optional<PathMessage> poll(MonoTime now, Duration max_backoff);

 private:
  static constexpr Duration kFirstBackoff = 100ms;

  NodeIndex self_;
  NodeIndex peer_;
  Offer own_offer_;
  std::optional<Offer> peer_offer_;
  MessageId last_sent_;
  MessageId last_received_;
  uint32_t offer_sequence_ = 1;  // The first message that carries the current offer.
  bool is_acknowledged_ = false;
  MonoTime unacknowledged_since_ = kNever;
  MonoTime last_sent_at_{};
  MonoTime next_message_ = kImmediately;
  Duration backoff_ = kFirstBackoff;
};

}  // namespace panal::wireguard
