#include "node/lan_discovery.h"

#include <algorithm>

#include "network/discovery_packet.h"

namespace panal {

static constexpr size_t kMaxOpenQueries = 2;
static constexpr Duration kQueryLifetime = 5s;
// Verifying a datagram takes about a millisecond, so a flood can use at most a twentieth of a CPU.
static constexpr int kMaxVerificationsPerSecond = 50;
static constexpr Duration kReceiveRetryDelay = 100ms;

Result<> LanDiscovery::open() {
  if (socket_) return {};
  TRY(socket_, deps_.network.open_multicast(deps_.port));
  deps_.background.spawn(receive_loop(socket_));
  return {};
}

void LanDiscovery::close() {
  queries_.clear();
  if (const auto socket = std::exchange(socket_, nullptr)) socket->close();
}

void LanDiscovery::serve_queries() {
  if (socket_) socket_->join_group();
}

void LanDiscovery::query() {
  if (!socket_) return;
  const std::string nonce = deps_.entropy.bytes(kDiscoveryNonceBytes);
  const auto bytes =
      sign_and_encode({.type = DiscoveryPacket::Type::kQuery, .cluster_id = {}, .nonce = nonce});
  if (!bytes) return;
  queries_.push_back({nonce, deps_.loop.now()});
  if (queries_.size() > kMaxOpenQueries) queries_.pop_front();
  socket_->multicast(*bytes);
}

// Dispatches the datagrams of this node's swarm. It ends when close() has released `socket`, even if open()
// has bound a new one since.
Task<void> LanDiscovery::receive_loop(std::shared_ptr<MulticastSocket> socket) {
  while (socket == socket_) {
    const auto datagram = co_await socket->receive();
    if (socket != socket_) break;
    if (!datagram) {
      co_await deps_.loop.sleep(kReceiveRetryDelay);
      continue;
    }

    const auto packet = decode_discovery_packet(datagram->payload);
    if (!packet || packet->cluster_id != deps_.identity.membership().cluster_id) continue;
    if (packet->type == DiscoveryPacket::Type::kQuery)
      handle_query(*packet, datagram->source);
    else
      handle_response(*packet, datagram->source);
  }
}

// Responds to the query of an authenticated node, unless the owner wants to stay silent. The response to a
// replayed query is useless to the sender, and about as large as the query.
void LanDiscovery::handle_query(const DiscoveryPacket& query, const HostPort& source) {
  auto payload = deps_.make_response();
  if (!payload || !authenticate(query)) return;
  const auto bytes = sign_and_encode({.type = DiscoveryPacket::Type::kResponse,
                                      .cluster_id = {},
                                      .nonce = query.nonce,
                                      .payload = std::move(*payload)});
  if (bytes) (void)socket_->send({source.host, deps_.port}, *bytes);  // The node repeats its query.
}

void LanDiscovery::handle_response(const DiscoveryPacket& response, const HostPort& source) {
  const auto query = std::ranges::find(queries_, response.nonce, &Query::nonce);
  if (query == queries_.end() || deps_.loop.now() - query->sent > kQueryLifetime) return;
  const auto sender = authenticate(response);
  if (sender && query->responders.insert(sender->node_id).second)
    deps_.on_response({sender->node_id, sender->role, source.host, response.payload});
}

// Returns the sender if it is another node of this swarm. An expired certificate is accepted, because the
// node must find a manager to renew it. Datagrams beyond kMaxVerificationsPerSecond are rejected unchecked.
std::optional<Crypto::Subject> LanDiscovery::authenticate(const DiscoveryPacket& packet) {
  if (deps_.loop.now() - rate_period_start_ >= 1s) {
    rate_period_start_ = deps_.loop.now();
    verified_in_period_ = 0;
  }
  if (verified_in_period_ == kMaxVerificationsPerSecond) return std::nullopt;
  ++verified_in_period_;

  Crypto& crypto = deps_.crypto;
  const Membership& membership = deps_.identity.membership();
  auto sender = crypto.subject(packet.certificate);
  if (!sender || sender->cluster != membership.cluster_id || sender->node_id == membership.node_id ||
      !crypto.find_issuer(packet.certificate, deps_.identity.credentials().ca_bundle) ||
      !crypto.verify_message(packet.certificate, signed_part(packet), packet.signature))
    return std::nullopt;
  return std::move(*sender);
}

// Adds this node's cluster ID, certificate and signature.
Result<std::string> LanDiscovery::sign_and_encode(DiscoveryPacket packet) const {
  const NodeCredentials& credentials = deps_.identity.credentials();
  if (credentials.key.empty()) return fail(Code::kUnavailable, "this node has no certificate");
  packet.cluster_id = deps_.identity.membership().cluster_id;
  packet.certificate = credentials.certificate;
  TRY(packet.signature, deps_.crypto.sign_message(credentials.key, signed_part(packet)));
  return encode(packet);
}

}  // namespace panal
