#include "node/transport/path_checker.h"

#include "base/host_port.h"
#include "network/tunnel_address.h"
#include "node/transport/messages.h"

namespace panal {

static constexpr Duration kPingTimeout = 2s;

PathChecker::PathChecker(Transport& transport, const PeerDirectory& directory, DataPortCheck& data_port)
    : transport_(transport), directory_(directory), data_port_(data_port) {
  transport_.serve(kPingMethod, {"worker", "manager"},
                   [this](Peer peer, std::string) { return on_ping(std::move(peer)); });
}

Task<std::vector<std::string>> PathChecker::find_unreachable(TransportKind kind,
                                                             std::set<std::string> own_addresses) {
  Round round{kind, std::move(own_addresses)};
  Scope checks;
  for (TunnelMember& node : directory_.nodes_to_check()) checks.spawn(check(std::move(node), round));
  co_await checks.join();
  co_return std::vector<std::string>(round.unreachable.begin(), round.unreachable.end());
}

// Pings one node on the round's transport, and adds it to `round.unreachable` if the check fails.
Task<void> PathChecker::check(TunnelMember node, Round& round) {
  const bool is_in_tunnel = round.kind == TransportKind::kWireGuard;
  const HostPort address{is_in_tunnel ? tunnel_address(node.index) : node.advertised_address, kPeerPort};
  // The plain transport also needs the VXLAN port. The response says whether a datagram has arrived on it.
  const bool has_sent_datagram = !is_in_tunnel && data_port_.send_to(node);
  const auto body = co_await transport_.call(address.text(), kPingMethod, "", kPingTimeout);
  const auto response = body ? decode_json<PingResponse>(*body) : fail(body.error());
  // The node ID is compared because nodes at different sites can have the same private address. Outside the
  // tunnel, the node must also see this node's own address as the source, which rules out NAT.
  const bool is_reached = response && response->node_id == node.id &&
                          (is_in_tunnel || round.own_addresses.contains(response->source)) &&
                          (!has_sent_datagram || response->has_passed_data_port);
  if (!is_reached) round.unreachable.insert(node.id);
}

Task<Result<std::string>> PathChecker::on_ping(Peer peer) {
  co_return encode_json(PingResponse{.node_id = directory_.own_id(),
                                     .source = std::move(peer.address),
                                     .has_passed_data_port = data_port_.has_passed(peer.node_id)});
}

}  // namespace panal
