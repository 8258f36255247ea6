#include "network/tunnel_peers.h"

#include <algorithm>

#include "base/text.h"
#include "network/tunnel_address.h"

namespace panal {

// Returns the public key of a temporary peer that serves to remove prefixes. WireGuard can remove a prefix
// from a peer only by replacing all of its prefixes, which briefly sends the peer's other traffic elsewhere.
// Prefixes are instead moved to this peer, which is then removed. Its key is text, so no node has the private
// key.
static std::string placeholder_key() { return base64_encode("placeholder for unused prefixes."); }

static constexpr Duration kMaxKeepalive = 65535s;

Result<std::string> decode_tunnel_key(const std::string& key) {
  auto bytes = base64_decode(key);
  if (!bytes || bytes->size() != kTunnelKeyBytes || base64_encode(*bytes) != key)
    return fail(Code::kInvalid, "invalid WireGuard key: it must be 32 bytes in base64");
  return std::move(*bytes);
}

Result<> validate_tunnel_peer(const TunnelPeer& peer) {
  TRYV(decode_tunnel_key(peer.public_key));
  if (!peer.endpoint.empty()) {
    const auto endpoint = parse_host_port(peer.endpoint, 0);
    if (!endpoint || endpoint->port == 0 || !is_ip(endpoint->host) || endpoint->text() != peer.endpoint)
      return fail(Code::kInvalid, "invalid WireGuard endpoint " + peer.endpoint);
  }
  for (const std::string& prefix : peer.allowed)
    if (!parse_cidr(prefix)) return fail(Code::kInvalid, "invalid WireGuard prefix " + prefix);
  if (peer.keepalive < 0s || peer.keepalive > kMaxKeepalive)
    return fail(Code::kInvalid, "invalid WireGuard keepalive interval");
  return {};
}

static std::string format_prefix(const std::pair<Ip4, int>& prefix) {
  return format_cidr({prefix.first, prefix.second});
}

// Derives a peer's tunnel address from the link address among its allowed prefixes, or returns "". A device
// does not store the tunnel address, but each peer is allowed its own link address.
static std::string address_from_link(const std::vector<std::string>& allowed) {
  for (const std::string& prefix : allowed)
    if (const auto index = link_index(prefix.substr(0, prefix.find('/')))) return tunnel_address(*index);
  return {};
}

TunnelPeerTable TunnelPeerTable::adopt(const std::vector<TunnelPeerStatus>& device) {
  std::vector<TunnelPeer> peers;
  peers.reserve(device.size());
  for (const TunnelPeerStatus& peer : device)
    peers.push_back(
        {peer.public_key, address_from_link(peer.allowed), peer.endpoint, peer.allowed, peer.keepalive});
  TunnelPeerTable table;
  table.update(peers);
  return table;
}

TunnelPeerEdits TunnelPeerTable::remove(const std::vector<std::string>& public_keys) {
  TunnelPeerEdits edits;
  for (const std::string& key : public_keys) {
    const auto peer = peers_.extract(key);
    if (!peer) continue;
    for (const Prefix& prefix : peer.mapped().allowed) owners_.erase(prefix);
    edits.push_back({.public_key = key, .remove = true});
  }
  return edits;
}

TunnelPeerEdits TunnelPeerTable::update(const std::vector<TunnelPeer>& changed) {
  TunnelPeerEdits edits;
  std::set<Prefix> unused;
  for (const TunnelPeer& peer : changed) {
    std::set<Prefix> allowed;
    for (const std::string& text : peer.allowed)
      if (const auto cidr = parse_cidr(text)) allowed.emplace(cidr->first(), cidr->prefix);

    Entry& entry = peers_[peer.public_key];
    // A prefix that the peer loses counts as unused until another changed peer takes it over.
    for (const Prefix& prefix : entry.allowed) {
      if (allowed.contains(prefix)) continue;
      owners_.erase(prefix);
      unused.insert(prefix);
    }

    TunnelPeerEdit edit{
        .public_key = peer.public_key, .endpoint = peer.endpoint, .keepalive = peer.keepalive};
    for (const Prefix& prefix : allowed) {
      // The device takes an added prefix from its previous owner, so the table does the same.
      const std::string previous = std::exchange(owners_[prefix], peer.public_key);
      if (previous == peer.public_key) continue;
      if (!previous.empty()) peers_[previous].allowed.erase(prefix);
      unused.erase(prefix);
      edit.add_allowed.push_back(format_prefix(prefix));
    }
    edits.push_back(std::move(edit));
    entry = {peer.address, peer.endpoint.empty() ? entry.endpoint : peer.endpoint, peer.keepalive,
             std::move(allowed)};
  }
  // A prefix that no peer has taken over is removed by moving it to the placeholder peer and deleting that.
  if (unused.empty()) return edits;

  TunnelPeerEdit collect{.public_key = placeholder_key()};
  std::ranges::transform(unused, std::back_inserter(collect.add_allowed), format_prefix);
  edits.push_back(std::move(collect));
  edits.push_back({.public_key = placeholder_key(), .remove = true});
  return edits;
}

void TunnelPeerTable::note_endpoints(const std::vector<TunnelPeerStatus>& device) {
  for (const TunnelPeerStatus& status : device)
    if (const auto peer = peers_.find(status.public_key); peer != peers_.end() && !status.endpoint.empty())
      peer->second.endpoint = status.endpoint;
}

TunnelPeerEdits TunnelPeerTable::reconcile(const std::vector<TunnelPeerStatus>& device) const {
  // The edits are those that turn a table of the device's current peers into this table.
  TunnelPeerTable actual = adopt(device);
  std::vector<std::string> unwanted = actual.public_keys();
  std::erase_if(unwanted, [this](const std::string& key) { return peers_.contains(key); });
  TunnelPeerEdits edits = actual.remove(unwanted);

  std::vector<TunnelPeer> changed;
  for (const auto& [key, wanted] : peers_) {
    const auto found = actual.peers_.find(key);
    if (found != actual.peers_.end() && found->second.allowed == wanted.allowed &&
        found->second.keepalive == wanted.keepalive && found->second.endpoint == wanted.endpoint)
      continue;
    TunnelPeer peer{key, wanted.address, wanted.endpoint, {}, wanted.keepalive};
    std::ranges::transform(wanted.allowed, std::back_inserter(peer.allowed), format_prefix);
    changed.push_back(std::move(peer));
  }
  std::ranges::move(actual.update(changed), std::back_inserter(edits));
  return edits;
}

// WireGuard sends a keepalive when the interval changes from 0. Setting the endpoint makes it forget the
// source address of its earlier packets, which this node may no longer have.
TunnelPeerEdits TunnelPeerTable::keepalive_edits(const std::vector<std::string>& public_keys) const {
  TunnelPeerEdits edits;
  for (const std::string& key : public_keys) {
    const auto found = peers_.find(key);
    if (found == peers_.end() || found->second.endpoint.empty()) continue;
    const Entry& peer = found->second;
    // The first edit sets the interval to 0, and the second turns it on. A third turns it off again for a
    // peer without keepalives.
    edits.push_back({.public_key = key, .endpoint = peer.endpoint});
    edits.push_back({.public_key = key, .keepalive = peer.keepalive == 0s ? kMaxKeepalive : peer.keepalive});
    if (peer.keepalive == 0s) edits.push_back({.public_key = key});
  }
  return edits;
}

std::vector<std::string> TunnelPeerTable::public_keys() const {
  std::vector<std::string> keys;
  keys.reserve(peers_.size());
  for (const auto& [key, peer] : peers_) keys.push_back(key);
  return keys;
}

std::string TunnelPeerTable::carrier_of(const std::string& address) const {
  const auto ip = parse_ip4(address);
  // As in WireGuard, the longest matching prefix wins.
  for (int length = 32; ip && length >= 0; --length)
    if (const auto owner = owners_.find({Cidr{*ip, length}.first(), length}); owner != owners_.end())
      return peers_.at(owner->second).address;
  return {};
}

}  // namespace panal
