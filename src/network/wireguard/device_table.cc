#include "network/wireguard/device_table.h"

#include <algorithm>

#include "network/tunnel_address.h"

namespace panal::wireguard {

void DeviceTable::set_peer(NodeIndex peer, const std::string& public_key, const std::string& standby_key,
                           Duration keepalive) {
  Entry& entry = entries_[peer];
  if (entry.public_key == public_key && entry.standby_key == standby_key && entry.keepalive == keepalive)
    return;
  // The device identifies its peers by key, so an old key that has neither role any more must be removed.
  for (const std::string& key : {entry.public_key, entry.standby_key})
    if (!key.empty() && key != public_key && key != standby_key) removed_keys_.insert(key);
  entry.public_key = public_key;
  entry.standby_key = standby_key;
  entry.keepalive = keepalive;
  changed_.insert(peer);
}

void DeviceTable::remove_peer(NodeIndex peer) {
  const auto it = entries_.find(peer);
  if (it == entries_.end()) return;
  set_carrier(peer, kNoNode);
  for (const NodeIndex carried : it->second.carried) entries_.at(carried).carrier = kNoNode;
  if (default_relay_ == peer) default_relay_ = kNoNode;
  remove_keys(it->second);
  new_endpoints_.erase(peer);
  entries_.erase(it);
}

void DeviceTable::remove_keys(const Entry& entry) {
  removed_keys_.insert(entry.public_key);
  if (!entry.standby_key.empty()) removed_keys_.insert(entry.standby_key);
}

void DeviceTable::set_carrier(NodeIndex peer, NodeIndex carrier) {
  const NodeIndex previous = std::exchange(entries_.at(peer).carrier, carrier);
  if (previous == carrier) return;
  if (previous != kNoNode) entries_.at(previous).carried.erase(peer);
  if (carrier != kNoNode) entries_.at(carrier).carried.insert(peer);
  // The addresses of the default relay do not depend on the peers that it carries.
  for (const NodeIndex affected : {previous, carrier})
    if (affected != default_relay_) changed_.insert(affected);
}

void DeviceTable::set_default_relay(NodeIndex relay) {
  if (relay == default_relay_) return;
  changed_.insert(std::exchange(default_relay_, relay));
  changed_.insert(relay);
}

void DeviceTable::reconnect(NodeIndex peer, std::string endpoint) {
  new_endpoints_[peer] = std::move(endpoint);
}

std::vector<std::string> DeviceTable::allowed_addresses(NodeIndex peer, const Entry& entry) const {
  // A peer always gets its link address, which tests the direct path and is never relayed. The default relay
  // gets the whole subnet, and the /32 prefixes of other carriers take precedence over that.
  std::vector<std::string> allowed{link_address(peer) + "/32"};
  if (peer == default_relay_)
    allowed.emplace_back(kTunnelSubnet);
  else
    for (const NodeIndex carried : entry.carried) allowed.push_back(tunnel_address(carried) + "/32");
  std::ranges::sort(allowed);
  return allowed;
}

void DeviceTable::compare(const std::vector<TunnelPeerStatus>& device) {
  std::map<std::string_view, const TunnelPeerStatus*> unmatched;
  for (const TunnelPeerStatus& status : device) unmatched[status.public_key] = &status;

  changed_.clear();
  for (const auto& [peer, entry] : entries_) {
    const auto found = unmatched.extract(entry.public_key);
    std::vector<std::string> allowed;
    if (found) allowed = found.mapped()->allowed;
    std::ranges::sort(allowed);
    if (!found || found.mapped()->keepalive != entry.keepalive || allowed != allowed_addresses(peer, entry))
      changed_.insert(peer);
    if (!entry.standby_key.empty() && unmatched.erase(entry.standby_key) == 0) changed_.insert(peer);
  }
  removed_keys_.clear();
  // The device's remaining peers are not in the table.
  for (const auto& [key, status] : unmatched) removed_keys_.emplace(key);
}

DeviceUpdate DeviceTable::take_update() {
  // A peer that is both removed and changed in one update loses its session, as reconnect() requires.
  for (const auto& [peer, endpoint] : new_endpoints_) {
    remove_keys(entries_.at(peer));
    changed_.insert(peer);
  }
  DeviceUpdate update{.removed = {removed_keys_.begin(), removed_keys_.end()}};
  for (const NodeIndex peer : changed_) {
    const auto it = entries_.find(peer);
    // changed_ may contain kNoNode and peers that have been removed since.
    if (it == entries_.end()) continue;
    const Entry& entry = it->second;
    // The standby key has the same settings as the current one, but no allowed addresses. An empty endpoint
    // keeps the one that the device has.
    TunnelPeer config{.public_key = entry.standby_key,
                      .address = tunnel_address(peer),
                      .endpoint = new_endpoints_[peer],
                      .keepalive = entry.keepalive};
    if (!entry.standby_key.empty()) update.changed.push_back(config);
    config.public_key = entry.public_key;
    config.allowed = allowed_addresses(peer, entry);
    update.changed.push_back(std::move(config));
  }
  changed_.clear();
  new_endpoints_.clear();
  removed_keys_.clear();
  return update;
}

}  // namespace panal::wireguard
