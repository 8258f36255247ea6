#include "node/peer_listener.h"

#include "base/host_port.h"
#include "network/ipv4.h"

namespace panal {

// The first check of the open connections batches changes that arrive together. It is repeated because a
// demoted manager leaves the Raft group slightly later.
static constexpr Duration kFirstRecheckDelay = 20ms;
static constexpr Duration kRecheckInterval = 500ms;
static constexpr int kRecheckCount = 10;

PeerListener::PeerListener(Loop& loop, Transport& transport, const NodeIdentity& identity,
                           const ManagerHost& host)
    : loop_(loop),
      transport_(transport),
      identity_(identity),
      roster_(std::make_shared<SwarmRoster>([&host] { return host.manager(); })) {
  transport_.set_roster(roster_);
}

Result<> PeerListener::listen() {
  const Membership& membership = identity_.membership();
  HostPort address =
      parse_host_port(membership.listen, kManagementPort).value_or(HostPort{"0.0.0.0", kManagementPort});
  const bool advertises_ipv6 = membership.address.contains(':');
  if (advertises_ipv6 && is_unspecified_ip(address.host)) address.host = "::";  // Both address families.

  auto bound = bind({membership.role, address.host, address.port});
  if (bound || !address_missing_) return bound;
  return bind({membership.role, "127.0.0.1", address.port});
}

Result<> PeerListener::bind(const Binding& binding) {
  if (bound_ == binding) return {};
  transport_.stop_listening();
  bound_.reset();
  // Every node listens on the peer port (7946), and only a manager on the management port (2377 by default).
  TRYV(transport_.listen(binding.ip, kPeerPort));
  if (binding.role == NodeRole::kManager) TRYV(transport_.listen(binding.ip, binding.management_port));
  bound_ = binding;
  return {};
}

void PeerListener::update_roster(const Assignments& assignments) {
  if (roster_->update(assignments)) schedule_recheck(kFirstRecheckDelay, kRecheckCount);
}

// Makes the transport check its open connections against the roster `remaining` times, the first after
// `delay`.
void PeerListener::schedule_recheck(Duration delay, int remaining) {
  if (stopping_) return;
  if (recheck_timer_) loop_.cancel(*recheck_timer_);
  recheck_timer_ = loop_.call_after(delay, [this, remaining] {
    recheck_timer_.reset();
    transport_.recheck_peers();
    if (remaining > 1) schedule_recheck(kRecheckInterval, remaining - 1);
  });
}

void PeerListener::reset() {
  bound_.reset();
  address_missing_ = false;
  roster_->clear();
}

void PeerListener::stop() {
  stopping_ = true;
  if (recheck_timer_) loop_.cancel(*std::exchange(recheck_timer_, std::nullopt));
}

}  // namespace panal
