#include "network/tunnel_peers.h"

#include <doctest/doctest.h>

#include <random>

#include "base/text.h"
#include "network/tunnel_address.h"

namespace panal {
namespace {

std::string peer_key(uint32_t index) {
  return base64_encode(std::string(kTunnelKeyBytes, static_cast<char>(index)));
}
std::string host_prefix(uint32_t index) { return tunnel_address(index) + "/32"; }

TunnelPeer peer_with(uint32_t index, std::vector<std::string> allowed) {
  allowed.push_back(link_address(index) + "/32");
  return {peer_key(index), tunnel_address(index), "192.0.2.1:7946", allowed};
}

// Applies edits as WireGuard does.
void apply_edit(std::vector<TunnelPeerStatus>& device, const TunnelPeerEdit& edit) {
  auto peer = std::ranges::find(device, edit.public_key, &TunnelPeerStatus::public_key);
  if (peer == device.end()) peer = device.insert(peer, {.public_key = edit.public_key});
  if (edit.remove) {
    device.erase(peer);
    return;
  }
  if (!edit.endpoint.empty()) peer->endpoint = edit.endpoint;
  peer->keepalive = edit.keepalive;
  for (const std::string& prefix : edit.add_allowed) {
    for (TunnelPeerStatus& other : device) std::erase(other.allowed, prefix);
    peer->allowed.push_back(prefix);
  }
}

}  // namespace

TEST_CASE("the peer with the longest prefix carries an address") {
  TunnelPeerTable table;
  CHECK(table.carrier_of(tunnel_address(2)).empty());
  table.update({peer_with(1, {kTunnelSubnet}), peer_with(2, {host_prefix(2)})});
  CHECK(table.carrier_of(tunnel_address(2)) == tunnel_address(2));
  CHECK(table.carrier_of(tunnel_address(3)) == tunnel_address(1));
  table.remove({peer_key(2)});
  CHECK(table.carrier_of(tunnel_address(2)) == tunnel_address(1));
}

TEST_CASE("a prefix moves between peers with one edit") {
  TunnelPeerTable table;
  table.update({peer_with(1, {kTunnelSubnet}), peer_with(2, {})});
  const TunnelPeerEdits edits = table.update({peer_with(1, {}), peer_with(2, {kTunnelSubnet})});
  REQUIRE(edits.size() == 2);
  CHECK(edits[0].add_allowed.empty());
  CHECK(edits[1].add_allowed == std::vector<std::string>{kTunnelSubnet});
}

TEST_CASE("edits keep a WireGuard device equal to the peer table") {
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): the test must be reproducible.
  const auto any_index = [&] { return static_cast<uint32_t>(1 + random() % 5); };
  TunnelPeerTable table;
  std::vector<TunnelPeerStatus> device;
  for (int step = 0; step < 500; ++step) {
    TunnelPeerEdits edits = table.remove({peer_key(any_index())});
    const std::vector<TunnelPeer> changed = {
        peer_with(any_index(), {host_prefix(any_index())}),
        peer_with(any_index(), {kTunnelSubnet, host_prefix(any_index())})};
    std::ranges::move(table.update(changed), std::back_inserter(edits));
    std::ranges::move(table.keepalive_edits(table.public_keys()), std::back_inserter(edits));
    // Every tenth set of edits is lost, and the device is reconciled instead.
    for (const TunnelPeerEdit& edit : step % 10 == 0 ? table.reconcile(device) : edits)
      apply_edit(device, edit);

    REQUIRE(table.reconcile(device).empty());
    const std::string address = tunnel_address(any_index());
    REQUIRE(TunnelPeerTable::adopt(device).carrier_of(address) == table.carrier_of(address));
  }
}

TEST_CASE("invalid WireGuard peers are rejected") {
  CHECK(validate_tunnel_peer(peer_with(1, {kTunnelSubnet})).has_value());
  CHECK_FALSE(validate_tunnel_peer({.public_key = "c2hvcnQ="}).has_value());
  CHECK_FALSE(validate_tunnel_peer(peer_with(1, {"240.80.0.1/32\nremove=true"})).has_value());
  for (const char* endpoint : {"192.0.2.1", "example.org:7946", "192.0.2.1:7946\n", "tcp://192.0.2.1:7946"})
    CHECK_FALSE(validate_tunnel_peer({.public_key = peer_key(1), .endpoint = endpoint}).has_value());
}

}  // namespace panal
