#include "node/peer_listener.h"

#include "model/private_swarm.h"
#include "network/ipv4.h"
#include "node/address_options.h"

namespace panal {

// The first check of the open connections batches changes that arrive together. It is repeated because a
// demoted manager leaves the Raft group slightly later.
static constexpr Duration kFirstRecheckDelay = 20ms;
static constexpr Duration kRecheckInterval = 500ms;
static constexpr int kRecheckCount = 10;

PeerListener::PeerListener(const MemberContext& context, const ManagerHost& host, AgentHost& agent)
    : deps_(context),
      roster_(std::make_shared<SwarmRoster>(host.watch_manager())),
      recheck_timer_(deps_.loop, deps_.stop) {
  deps_.transport.set_roster(roster_);
  agent.peers_listed.subscribe_permanently([this](const Assignments& assignments) {
    if (roster_->update(assignments)) schedule_recheck(kFirstRecheckDelay, kRecheckCount);
  });
}

Result<> PeerListener::listen_at(const NodeAddresses& addresses) {
  const NodeRole role = deps_.membership().role;
  HostPort address = listen_endpoint(addresses);
  const bool advertises_ipv6 = addresses.address.contains(':');
  if (advertises_ipv6 && is_unspecified_ip(address.host)) address.host = "::";  // Both address families.
  if (is_private_swarm_address(addresses.address)) address.host = addresses.address;

  auto bound = bind({role, address.host, address.port});
  if (bound || !address_missing_) return bound;
  return bind({role, "127.0.0.1", address.port});
}

Result<> PeerListener::bind(const Binding& binding) {
  if (bound_ == binding) return {};
  deps_.transport.stop_listening();
  bound_.reset();
  // Every node listens on the peer port (7946), and only a manager on the management port (2377 by default).
  TRYV(deps_.transport.listen(binding.ip, kPeerPort));
  if (binding.role == NodeRole::kManager) TRYV(deps_.transport.listen(binding.ip, binding.management_port));
  bound_ = binding;
  return {};
}

// Makes the transport check its open connections against the roster `remaining` times, the first after
// `delay`.
void PeerListener::schedule_recheck(Duration delay, int remaining) {
  recheck_timer_.start(delay, [this, remaining] {
    deps_.transport.recheck_peers();
    if (remaining > 1) schedule_recheck(kRecheckInterval, remaining - 1);
  });
}

}  // namespace panal
