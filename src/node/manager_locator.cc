#include "node/manager_locator.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/log.h"
#include "model/private_swarm.h"

namespace panal {

// Most sessions are restored within this time, at the known addresses.
static constexpr Duration kSearchDelay = 1s;
static constexpr Duration kMaxSearchInterval = 4s;
// With this much more time for each node, all nodes together send at most 40 queries a second.
static constexpr Duration kSearchIntervalPerNode = 25ms;
static constexpr Duration kLocationTimeout = 3s;
static constexpr size_t kMaxAddressesPerJoinHost = 4;
static constexpr Duration kAnnouncementLifetime = 15s;
static constexpr Duration kFallbackInterval = 4s;

LanDiscovery::Deps ManagerLocator::lan_deps(Scope& background, uint16_t port) {
  return {.loop = deps_.loop,
          .entropy = deps_.entropy,
          .crypto = deps_.crypto,
          .network = deps_.network,
          .identity = deps_.identity,
          .background = background,
          .port = port,
          .make_response = std::bind_front(&ManagerLocator::make_lan_response, this),
          .on_response = std::bind_front(&ManagerLocator::on_lan_response, this)};
}

// Returns a random delay, which keeps the nodes of a large swarm from all asking at once.
static Duration search_spread(Entropy& entropy, size_t node_count) {
  return kSearchIntervalPerNode * (entropy.number() % (2 * node_count + 1));
}

ManagerLocator::ManagerLocator(Deps deps) : deps_(deps), lan_(lan_deps(deps_.background, kPeerPort)) {
  deps_.transport.serve(kAnnounceMethod, {"manager"}, std::bind_front(&ManagerLocator::on_announce, this));
  deps_.transport.serve(kLocationMethod, {"worker", "manager"},
                        [this](Peer, std::string) { return on_location_request(); });
  deps_.agent.session_lost.subscribe_permanently([this] { on_session_lost(); });
  deps_.agent.peers_listed.subscribe_permanently(
      [this](const Assignments& assignments) { node_count_ = assignments.mesh_nodes.size(); });
  deps_.stop.on_cancel(this, [this] { lan_.close(); });
}

void ManagerLocator::start() {
  has_started_ = true;
  reconcile_socket();
  deps_.background.spawn(run_fallback_search());
}

Task<void> ManagerLocator::stop_serving() {
  co_await deps_.transport.stop_serving(kAnnounceMethod);
  co_await deps_.transport.stop_serving(kLocationMethod);
}

void ManagerLocator::set_enabled(bool enabled) {
  if (std::exchange(enabled_, enabled) == enabled) return;
  reconcile_socket();
  on_session_lost();
}

// The port stays open between searches, because some firewalls take seconds to open it.
void ManagerLocator::reconcile_socket() {
  if (!is_running() || !enabled_ || is_private_swarm_address(deps_.membership().address)) return lan_.close();
  const auto opened = lan_.open();
  if (!opened && !std::exchange(has_logged_socket_error_, true))
    log::warn("failed to open the port for finding managers on the LAN", {{"error", opened.error().message}});
  if (deps_.identity.membership().role == NodeRole::kManager) lan_.serve_queries();
}

std::optional<ManagerLocation> ManagerLocator::own_location() const {
  if (!deps_.host.manager()) return std::nullopt;
  const Membership& membership = deps_.identity.membership();
  return ManagerLocation{membership.node_id, membership.raft_id, membership.manager_address()};
}

// ---- Searching

// Starts a search unless the agent has a session within a second.
void ManagerLocator::on_session_lost() {
  if (should_search() && !std::exchange(searching_, true)) deps_.background.spawn(search());
}

bool ManagerLocator::should_search() const {
  return is_running() && enabled_ && !deps_.identity.is_locked() && !deps_.agent.is_connected();
}

// Returns the locations of the managers that currently respond to this one's Raft node. Raft may have found a
// manager first, while the agent still waits for it at its old address.
static std::vector<ManagerLocation> raft_peers_in_contact(const ManagerPtr& manager) {
  std::vector<ManagerLocation> locations;
  if (!manager) return locations;
  for (const raft::Server& server : manager->replica().configuration()) {
    const std::string* address = manager->reported_address(server.id);
    if (!address || !manager->is_responsive(server.id)) continue;
    for (const std::string& node_id : manager->store().indexes.nodes_by_raft_id(std::to_string(server.id)))
      locations.push_back({node_id, server.id, *address});
  }
  return locations;
}

// Asks Raft, the LAN and the known addresses for the managers, at growing intervals, until should_search() is
// false.
Task<void> ManagerLocator::search() {
  for (Backoff interval(kSearchDelay, kMaxSearchInterval);;) {
    const Duration delay = interval.next_delay() + search_spread(deps_.entropy, node_count_);
    (void)co_await sleep_unless_cancelled(deps_.loop, delay, deps_.stop);
    if (!should_search()) break;

    searching.emit();
    for (const ManagerLocation& location : raft_peers_in_contact(deps_.host.manager()))
      record_location(location);
    reconcile_socket();
    lan_.query();
    if (!std::exchange(asking_managers_, true)) deps_.background.spawn(ask_managers());
  }
  deps_.client.set_preferred_addresses({});
  searching_ = false;
}

// Searches the LAN on the UDP port with the number of the management port, until the locator stops. The usual
// ports depend on the transport, plain or WireGuard: both are taken during a switch between the two, and a
// node that has missed a switch asks on the wrong one.
//
// A node binds this port only while it has been without a session for a whole interval, or while it manages a
// swarm that has ever had a tunnel.
Task<void> ManagerLocator::run_fallback_search() {
  Scope receiving;
  LanDiscovery lan(lan_deps(receiving, kManagementPort));
  std::optional<MonoTime> next_query;  // Set while the node has no session.
  while (co_await sleep_unless_cancelled(deps_.loop, kFallbackInterval, deps_.stop)) {
    const ManagerPtr& manager = deps_.host.manager();
    // The generation counts the phases of switches, so it is 0 in a swarm that has never had a tunnel.
    // `enabled_` is false while WireGuard has the usual port.
    const bool serves = manager && (!enabled_ || manager->store().cluster.transport.generation != 0);
    if (deps_.agent.is_connected() || deps_.identity.is_locked()) next_query.reset();
    const bool searches = next_query.has_value();

    if ((serves || searches) && !is_private_swarm_address(deps_.membership().address))
      (void)lan.open();  // The next round tries again.
    else
      lan.close();
    if (serves) lan.serve_queries();

    const MonoTime now = deps_.loop.now();
    const bool is_due = searches && now >= *next_query;
    if (is_due) lan.query();
    // The first round without a session only schedules a query, which a later round sends.
    if (is_due || (!searches && !deps_.agent.is_connected()))
      next_query = now + search_spread(deps_.entropy, node_count_);
  }
  lan.close();
  co_await receiving.join();
}

Task<std::vector<std::string>> ManagerLocator::resolve_join_hosts() {
  std::vector<std::string> addresses;
  // The list is copied, because the membership may change while a name is resolved.
  for (const std::string& text : std::vector(deps_.identity.membership().join_hosts)) {
    const auto host = parse_host_port(text, kManagementPort);
    if (!host || !should_search()) continue;
    auto resolved = (co_await deps_.resolve(host->host)).value_or(std::vector<std::string>{});
    resolved.resize(std::min(resolved.size(), kMaxAddressesPerJoinHost));
    for (const std::string& ip : resolved) addresses.push_back(HostPort{ip, host->port}.text());
  }
  co_return addresses;
}

// Asks the known managers and the join hosts for their locations. The agent tries one address at a time and
// waits seconds for each that is gone, so this asks all at once.
Task<void> ManagerLocator::ask_managers() {
  responsive_.clear();
  Scope calls;
  std::set<std::string> asked;
  for (const auto& [id, address] : std::vector(deps_.identity.membership().managers))
    if (id != deps_.identity.membership().node_id && asked.insert(address).second)
      calls.spawn(ask_manager(address));
  const std::vector<std::string> join_addresses = co_await resolve_join_hosts();
  for (const std::string& address : join_addresses)
    if (asked.insert(address).second) calls.spawn(ask_manager(address));
  co_await calls.join();

  // An address that has stopped responding must not delay the agent any longer.
  if (responsive_.empty() && should_search()) deps_.client.set_preferred_addresses({});
  asking_managers_ = false;
}

Task<void> ManagerLocator::ask_manager(std::string address) {
  if (const auto located = co_await locate(std::move(address)); !located) call_failed.emit(located.error());
}

Task<Result<std::optional<ManagerLocation>>> ManagerLocator::locate(std::string address) {
  const auto response = co_await deps_.transport.call(address, kLocationMethod, "", kLocationTimeout);
  if (!response && response.error().code != Code::kUnsupported) co_return fail(response.error());
  std::optional<ManagerLocation> location;
  if (const auto locations = decode_manager_locations(response.value_or(""));
      locations && locations->size() == 1)
    location = locations->front();
  if (!should_search()) co_return location;

  if (location) record_location(*location);
  responsive_.push_back(std::move(address));
  deps_.client.set_preferred_addresses(responsive_);
  deps_.agent.retry_now();
  co_return location;
}

void ManagerLocator::on_lan_response(const LanDiscovery::Response& response) {
  const auto locations = decode_manager_locations(response.payload);
  // A response counts only if it comes from a manager and reports the location of that manager alone.
  if (response.role != "manager" || !locations || locations->size() != 1 ||
      locations->front().node_id != response.node_id)
    return;
  record_location(locations->front());
  add_if_unknown_raft_peer(locations->front());
}

// ---- Serving other nodes

// Returns nullopt unless a manager is running on this node.
std::optional<std::string> ManagerLocator::make_lan_response() const {
  auto location = own_location();
  if (!location) return std::nullopt;
  for (const raft::Server& server : deps_.host.manager()->replica().configuration())
    location->raft_members.push_back(server.id);
  return encode(std::vector{*location});
}

// Records the location that a manager has announced, and responds with those that other managers have
// announced recently. Managers that have all moved find each other through a node that has not.
Task<Result<std::string>> ManagerLocator::on_announce(Peer peer, std::string request) {
  CO_TRY(const auto locations, decode_manager_locations(request));
  if (locations.size() != 1 || locations.front().node_id != peer.node_id)
    co_return fail(Code::kForbidden, "a manager may announce only its own address");
  if (!is_running()) co_return fail(Code::kUnavailable, "this node is not running as a member of the swarm");
  record_location(locations.front());

  const MonoTime now = deps_.loop.now();
  std::erase_if(announced_, [&](const auto& entry) {
    return entry.first == peer.node_id || now - entry.second.second > kAnnouncementLifetime;
  });
  std::vector<ManagerLocation> others;
  others.reserve(announced_.size());
  for (const auto& [id, entry] : announced_) others.push_back(entry.first);
  announced_[peer.node_id] = {locations.front(), now};
  co_return encode(others);
}

Task<Result<std::string>> ManagerLocator::on_location_request() {
  const auto location = own_location();
  if (!location) co_return fail(deps_.host.not_manager_error());
  co_return encode(std::vector{*location});
}

// ---- Recording

void ManagerLocator::learn_unless_in_contact(const ManagerLocation& location) {
  const ManagerPtr& manager = deps_.host.manager();
  if (!manager) return;
  const std::string* reported = manager->reported_address(location.raft_id);
  const bool is_in_contact = reported && manager->is_responsive(location.raft_id);
  record_location({location.node_id, location.raft_id, is_in_contact ? *reported : location.address});
}

// Returns true if the store has the location's Raft ID only for other nodes. A removed manager still has a
// valid certificate, with which it could respond on the LAN in another's place.
static bool claims_raft_id_of_another_node(const Store& store, const ManagerLocation& location) {
  const auto& owners = store.indexes.nodes_by_raft_id(std::to_string(location.raft_id));
  return !owners.empty() && std::ranges::find(owners, location.node_id) == owners.end();
}

// Gives Raft the manager's address, and updates and saves the membership's list if it has that manager at
// another one.
void ManagerLocator::record_location(const ManagerLocation& location) {
  const Membership& membership = deps_.membership();
  if (!is_running() || location.node_id == membership.node_id) return;
  const ManagerPtr& manager = deps_.host.manager();
  if (manager && !claims_raft_id_of_another_node(manager->store(), location))
    manager->learn_address(location.raft_id, location.address);

  const std::string* known = membership.address_of_manager(location.node_id);
  if (!known || *known == location.address) return;
  const std::string previous = *known;
  deps_.identity.observe(membership::ManagerFound{location.node_id, location.address});
  log::info("found a manager at a new address",
            {{"node", location.node_id}, {"previous", previous}, {"address", location.address}});
  (void)deps_.identity.save();  // After a restart, the node finds the manager again.

  // Close the connections to the previous address instead of waiting for their timeout, unless this node has
  // been given that address.
  const auto old = parse_host_port(previous, 0);
  if (old && old->host != membership.address) deps_.transport.disconnect(old->host);
  deps_.agent.retry_now();
}

// Adds a manager to the membership's list if this node has no leader and is in that manager's Raft group. All
// other managers may have been replaced while this one was off, and the new ones cannot call it if it has
// moved or its certificate has expired.
void ManagerLocator::add_if_unknown_raft_peer(const ManagerLocation& location) {
  const ManagerPtr& manager = deps_.host.manager();
  if (!is_running() || deps_.agent.is_connected() || !manager || manager->replica().leader_id() != 0) return;
  const Membership& membership = deps_.membership();
  if (membership.address_of_manager(location.node_id) ||
      std::ranges::count(location.raft_members, membership.raft_id) == 0)
    return;

  deps_.identity.observe(membership::ManagerFound{location.node_id, location.address});
  log::info("found a new manager", {{"node", location.node_id}, {"address", location.address}});
  (void)deps_.identity.save();  // After a restart, the node finds the manager again.
  deps_.agent.retry_now();
}

}  // namespace panal
