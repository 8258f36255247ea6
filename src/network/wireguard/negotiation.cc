#include "network/wireguard/negotiation.h"

#include <algorithm>

namespace panal::wireguard {

NodeIndex Negotiation::agreed_carrier() const {
  if (!is_acknowledged_ || !peer_offer_) return kNoNode;
  if (own_offer_.is_link_up && peer_offer_->is_link_up) return peer_;

  // The nodes may rank the relays differently. The order of the node with the lower index counts.
  const auto& ranking = self_ < peer_ ? own_offer_.relays : peer_offer_->relays;
  const auto& others = self_ < peer_ ? peer_offer_->relays : own_offer_.relays;
  const auto common = std::ranges::find_first_of(ranking, others);
  return common == ranking.end() ? kNoNode : *common;
}

void Negotiation::set_offer(Offer offer) {
  if (offer == own_offer_) return;
  own_offer_ = std::move(offer);
  renew();
}

void Negotiation::renew() {
  offer_sequence_ = last_sent_.sequence + 1;
  is_acknowledged_ = false;
  next_message_ = kImmediately;
  backoff_ = kFirstBackoff;
}

bool Negotiation::receive(const PathMessage& message) {
  const bool has_new_session = peer_offer_ && message.id.session != last_received_.session;
  if (peer_offer_ && !has_new_session && message.id.sequence <= last_received_.sequence) return false;
  last_received_ = message.id;
  peer_offer_ = message.offer;

  // The offer is acknowledged if the peer has received a message of this session that carried it.
  is_acknowledged_ = message.ack.session == last_sent_.session && message.ack.sequence >= offer_sequence_;
  // Sessions have no order, so this may be a late message from before a restart. The response to a renewed
  // offer comes from the current session.
  if (has_new_session) renew();
  if (is_acknowledged_) unacknowledged_since_ = kNever;
  backoff_ = kFirstBackoff;
  // An acknowledgment cancels the retransmission, but not a response that is still owed for an earlier
  // message.
  if (message.requests_ack || !is_acknowledged_)
    next_message_ = kImmediately;
  else if (next_message_ != kImmediately)
    next_message_ = kNever;
  return true;
}

std::optional<PathMessage> Negotiation::poll(MonoTime now, Duration max_backoff) {
  if (now < next_message_) return std::nullopt;
  ++last_sent_.sequence;
  last_sent_at_ = now;
  next_message_ = kNever;
  if (!is_acknowledged_) {
    unacknowledged_since_ = std::min(unacknowledged_since_, now);
    next_message_ = now + backoff_;
    backoff_ = std::min(backoff_ * 2, max_backoff);
  }
  return PathMessage{.from = self_,
                     .to = peer_,
                     .id = last_sent_,
                     .ack = last_received_,
                     .requests_ack = !is_acknowledged_,
                     .offer = own_offer_};
}

}  // namespace panal::wireguard
