#include "node/address_tracker.h"

#include <algorithm>

#include "base/log.h"
#include "model/private_swarm.h"
#include "network/subnet.h"

namespace panal {

// A new lease removes one address and adds another. The delay lets both changes share a check.
static constexpr Duration kSettleDelay = 200ms;
static constexpr Duration kRetryInterval = 2s;
// A literal address may return, for example when a cable is plugged in again.
static constexpr Duration kLostAddressGrace = 4s;
// DNS follows an address change with some delay, so a host name is resolved often for this long.
static constexpr Duration kDnsUpdatePeriod = 2min;
static constexpr Duration kResolveInterval = 30s;
// After this time, a leader without a network marks the other nodes as down and takes over their tasks.
static constexpr Duration kMaxOfflineGrace = 1min;

void AddressTracker::start() {
  has_started_ = true;
  deps_.network.watch([this] { recheck(); });
  deps_.stop.on_cancel(this, [this] { deps_.network.watch(nullptr); });
  needs_check_ = true;
  deps_.background.spawn(run());
}

void AddressTracker::recheck() {
  needs_check_ = true;
  wake_.notify(deps_.loop);
}

// Reconciles the addresses after each notification or poll interval.
Task<void> AddressTracker::run() {
  for (;;) {
    if (!needs_check_) (void)co_await wake_.wait(deps_.loop, poll_interval(), &deps_.stop);
    if (!co_await sleep_unless_cancelled(deps_.loop, kSettleDelay, deps_.stop)) break;
    needs_check_ = false;
    reconcile();
    if (deps_.membership().sources.advertise.kind == AddressSource::Kind::kHostName) co_await resolve_name();
  }
}

// Resolves the advertised host name and reconciles with the result, unless the name has changed meanwhile.
Task<void> AddressTracker::resolve_name() {
  const AddressSource source = deps_.membership().sources.advertise;
  auto resolved = co_await deps_.resolve(source.name);
  if (!resolved || !is_running() || source != deps_.membership().sources.advertise) co_return;
  resolved_ = std::move(*resolved);
  reconcile();
}

// Returns nullopt if only a notification can change anything.
std::optional<Duration> AddressTracker::poll_interval() const {
  if (missing_since_ || error_since_ || needs_listen_ || deps_.identity.has_unsaved_changes())
    return kRetryInterval;
  if (deps_.identity.membership().sources.advertise.kind != AddressSource::Kind::kHostName)
    return std::nullopt;
  return deps_.loop.now() - last_host_change_ < kDnsUpdatePeriod ? kRetryInterval : kResolveInterval;
}

// Returns the destination whose route shows which of the host's addresses this node sends from: the IP
// address of another manager, or else a documentation address, which selects the default route.
std::string AddressTracker::route_destination() const {
  const Membership& membership = deps_.identity.membership();
  for (const auto& [id, address] : membership.managers)
    if (const auto manager = parse_host_port(address, 0); manager && id != membership.node_id)
      return manager->host;
  return is_ipv6_address(membership.address) ? "2001:db8::1" : "192.0.2.1";
}

void AddressTracker::reconcile() {
  auto host = deps_.network.addresses();
  if (!host) return log::warn("failed to list the host's addresses", {{"error", host.error().message}});
  const bool has_host_changed = *host != host_;
  if (has_host_changed) update_host(std::move(*host));

  NodeAddresses next = deps_.membership();
  const HostPort listen = listen_endpoint(next);
  const LocalAddresses current{next.address, next.data_address, listen.host, next.sources};
  AddressPlan plan =
      reconcile_addresses(current, {host_, deps_.network.source_address(route_destination()), resolved_});

  needs_listen_ |= deps_.listener.set_address_missing(plan.lacks_listen_address);
  if (plan.addresses != current) {
    next.address = plan.addresses.advertise;
    next.data_address = plan.addresses.data_path;
    next.listen = HostPort{plan.addresses.listen, listen.port}.text();
    next.sources = plan.addresses.sources;
    apply(next);
  }
  if (!plan.lacks_advertise_address)
    missing_since_.reset();
  else if (!missing_since_)
    missing_since_ = deps_.loop.now();
  update_error(std::move(plan.error));

  // Before start(), the node does not listen yet. The first check after start() does the rest.
  if (!is_running()) return;
  extend_node_grace();
  finish_changes();
  if (has_host_changed) host_changed.emit();
}

// Records the host's new addresses, and closes the connections of those that it has lost. Connections survive
// if their address returns, so they are closed only once the host has a different one.
void AddressTracker::update_host(std::vector<InterfaceAddress> host) {
  last_host_change_ = deps_.loop.now();
  for (const InterfaceAddress& entry : host_)
    if (!find_address(host, entry.address)) removed_.insert(entry.address);

  bool has_new_address = false;
  for (const InterfaceAddress& entry : host)
    // An address that has only returned does not count as new.
    has_new_address |= removed_.erase(entry.address) == 0 && !find_address(host_, entry.address);
  host_ = std::move(host);
  if (has_new_address)
    for (const std::string& ip : std::exchange(removed_, {})) deps_.transport.disconnect(ip);
}

// Gives the node new addresses, and reports them to the local manager. finish_changes() later moves the
// listeners and saves them.
void AddressTracker::apply(const NodeAddresses& next) {
  const Membership& membership = deps_.membership();
  const bool has_moved = next.manager_address() != membership.manager_address();
  const bool concerns_other_nodes = has_moved || next.data_address != membership.data_address;
  if (concerns_other_nodes)
    log::info(
        "the address of this node has changed",
        {{"previous", membership.address}, {"address", next.address}, {"data_path", next.data_address}});

  deps_.identity.observe(membership::AddressesChanged{next});
  needs_listen_ = true;

  if (const ManagerPtr& manager = deps_.host.manager(); manager && has_moved) {
    manager->set_address(membership.manager_address());
    // The other nodes need time to find the new address, so a leader must not mark them as down yet.
    manager->node_monitor().restart_grace(deps_.loop.now());
  }
  if (concerns_other_nodes && is_running()) changed.emit();
}

// Publishes an error only after it has lasted for kLostAddressGrace, and clears it at once.
void AddressTracker::update_error(std::string error) {
  if (error.empty())
    error_since_.reset();
  else if (!error_since_)
    error_since_ = deps_.loop.now();
  if (error_since_ && deps_.loop.now() - *error_since_ < kLostAddressGrace) return;
  if (error == error_) return;

  error_ = std::move(error);
  if (!error_.empty()) log::error("other nodes cannot reach this node", {{"error", error_}});
  if (is_running()) changed.emit();
}

// Keeps this manager from marking other nodes as down while it lacks its own address. The nodes cannot reach
// a leader that has lost its address, and that is no reason to replace their tasks. In the tunnel, a swarm
// keeps working without the leader's literal address, so it must still detect failures.
void AddressTracker::extend_node_grace() {
  const ManagerPtr& manager = deps_.host.manager();
  if (!manager) return;
  const MonoTime now = deps_.loop.now();
  // An error means that the host has lost an address that the user gave as a literal IP. Only the user can
  // replace it, so this case has no time limit.
  const bool waits_for_user = error_since_ && !manager->store().cluster.transport.uses_tunnel();
  if (waits_for_user || (missing_since_ && now - *missing_since_ < kMaxOfflineGrace))
    manager->node_monitor().restart_grace(now);
}

// Listens on the new address and saves the membership. A step that fails is repeated with the next check, and
// a locked node postpones both steps until it has been unlocked.
void AddressTracker::finish_changes() {
  if (deps_.identity.is_locked()) return;
  if (needs_listen_) {
    const auto listening = deps_.listener.listen();
    needs_listen_ = !listening;
    if (!listening) log::warn("failed to listen on the new address", {{"error", listening.error().message}});
  }
  if (deps_.identity.has_unsaved_changes())
    if (const auto saved = deps_.identity.save(); !saved)
      log::warn("failed to save the address of this node", {{"error", saved.error().message}});
}

Task<Result<>> AddressTracker::update(AddressOptions options) {
  CO_TRY(const NetworkFacts facts, co_await gather_network_facts(deps_.network, options.advertise));
  if (deps_.stop.is_cancelled())
    co_return fail(Code::kUnavailable, "this node has left the swarm or is stopping");
  CO_TRY(const NodeAddresses next, change_addresses(options, facts, deps_.membership()));

  // Try the new listen address first, so that a port that is in use changes nothing.
  NodeAddresses trial = deps_.membership();
  if (is_private_swarm_address(trial.address)) trial.address = next.address;
  // This turns off the listener's fallback to loopback, which would hide an unusable address.
  if (std::exchange(trial.listen, next.listen) != next.listen) deps_.listener.set_address_missing(false);
  const auto listening = deps_.listener.listen_at(trial);
  if (listening) {
    resolved_ = facts.resolved;
    apply(next);
  }
  // After a failure, this makes the node listen on its previous address again.
  needs_listen_ = true;
  reconcile();
  recheck();  // The new sources may need polling.
  CO_TRYV(listening);
  // After a restart, the node cannot derive the user's choice from the host's addresses, so a failure to save
  // it is an error.
  co_return deps_.identity.has_unsaved_changes() ? deps_.identity.save() : Result<>{};
}

}  // namespace panal
