#include "node/transport/reconciler.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/host_port.h"
#include "base/log.h"
#include "manager/leader_errors.h"
#include "network/public_address.h"
#include "network/tunnel_address.h"
#include "node/transport/messages.h"
#include "swarm/transport.h"

namespace panal {

static constexpr size_t kMaxSummaryBytes = 1 << 20;
static constexpr size_t kMaxDeviceErrorBytes = 1024;
static constexpr Duration kDeviceRetryDelay = 2s;
// The leader allocates an index right after it has admitted a node.
static constexpr Duration kIndexTimeout = 10s, kIndexPollInterval = 50ms;
// WireGuard tries each endpoint for six seconds.
static constexpr Duration kJoinHandshakeTimeout = 13s;
static constexpr Duration kAbandonJoinTimeout = 5s;
// The time for which a node announces its next key before it uses it.
static constexpr Duration kNextKeyDelay = 3s;
// Most sessions are restored within this time, without asking for keys.
static constexpr Duration kResyncDelay = 2s;
// The leader takes up to 2 ms per node to tell all nodes about a change of one. Nodes also wait this much
// longer before they leave the tunnel to ask for keys, so that an election does not make them all ask.
static constexpr Duration kDelayPerNode = 4ms;
static constexpr Duration kReportRepeatInterval = 20s;

static std::string without_port(const std::string& address) {
  return parse_host_port(address, 0).value_or(HostPort{}).host;
}

TransportReconciler::TransportReconciler(Deps deps)
    : deps_(std::move(deps)),
      device_({.loop = deps_.loop,
               .entropy = deps_.entropy,
               .tunnel = deps_.tunnel,
               .files = deps_.files,
               .vault = deps_.vault,
               .dir = deps_.dir,
               .on_started_or_stopping = [this] { changed.emit(); },
               .on_paths_changed = [this] { update_report(); }}),
      switch_({.loop = deps_.loop,
               .transport = deps_.transport,
               .network = deps_.network,
               .directory = deps_.directory,
               .data_port = [this] { return deps_.identity.membership().data_port; },
               .own_addresses =
                   [this] {
                     std::set<std::string> addresses = host_addresses_;
                     addresses.insert(deps_.identity.membership().address);
                     return addresses;
                   },
               .on_paths_checked = [this] { update_report(); }}),
      client_({.loop = deps_.loop,
               .transport = deps_.transport,
               .stop = stop_,
               .manager_addresses = deps_.manager_addresses,
               .outer_manager_addresses = [this] { return outer_manager_addresses(); },
               .has_session = deps_.has_session,
               .on_response = std::bind_front(&TransportReconciler::on_resync_response, this),
               .on_failure =
                   [this](const Error& error) {
                     on_call_failed(error);
                     resync_failed.emit(error);
                   }}),
      server_({.loop = deps_.loop,
               .transport = deps_.transport,
               .directory = deps_.directory,
               .require_manager = deps_.require_manager,
               .describe_self =
                   [this] {
                     const Membership& membership = deps_.identity.membership();
                     return TunnelMember{.id = membership.node_id,
                                         .index = deps_.directory.own_index(),
                                         .public_key = device_.keyring().current().public_key,
                                         .next_public_key = device_.keyring().next().public_key,
                                         .advertised_address = membership.address,
                                         .data_address = membership.data_address,
                                         .raft_id = membership.raft_id};
                   },
               .has_session = deps_.has_session,
               .on_directory_changed = [this] { on_directory_changed(); }}) {}

// ---- Entering and leaving a swarm

Task<Result<NodeTransport>> TransportReconciler::create(TransportSettings settings, uint32_t index) {
  deps_.directory = PeerDirectory(deps_.identity.membership().node_id);
  deps_.directory.merge({.settings = std::move(settings), .own_index = index}, /*author_id=*/"",
                        PeerDirectory::Freshness::kLeader);
  on_directory_changed();
  CO_TRYV(co_await reconcile_device());
  start();
  co_return NodeTransport{.public_key = device_.keyring().current().public_key};
}

Task<Result<>> TransportReconciler::join(std::string remote) {
  deps_.directory = PeerDirectory(deps_.identity.membership().node_id);
  const auto entered = co_await enter_tunnel(remote);
  if (entered) {
    start();
    // The manager has already admitted this node, so a failed join asks it to remove the node again.
  } else if (const auto removed =
                 co_await deps_.transport.call(remote, kAbandonJoinMethod, "", kAbandonJoinTimeout);
             !removed) {
    log::warn("failed to withdraw from the swarm; remove this node with docker node rm",
              {{"node", deps_.directory.own_id()}, {"error", removed.error().message}});
  }
  co_return entered;
}

// A responding manager that has no session with the leader may have missed updates.
static PeerDirectory::Freshness freshness_of(const SyncResponse& response) {
  using enum PeerDirectory::Freshness;
  if (!response.has_session) return kMaybeStale;
  return response.is_leader ? kLeader : kFollower;
}

// Sends this node's key to the manager at `remote` until the node has an index, opens the device, and waits
// until that manager responds in the tunnel.
Task<Result<>> TransportReconciler::enter_tunnel(std::string remote) {
  PeerDirectory& directory = deps_.directory;
  CO_TRYV(device_.reconcile_keys(certificate_issued_));
  holds_port_ = true;  // Until the key is removed again.
  client_.set_report({.transport = {.public_key = device_.keyring().current().public_key}});

  const MonoTime deadline = deps_.loop.now() + kIndexTimeout;
  Result<SyncResponse> response = co_await client_.exchange(remote);
  // The node needs an index for its tunnel address, unless the swarm has given up its tunnel meanwhile.
  const auto is_complete = [&] {
    return response && response->is_recorded &&
           (response->summary.own_index != 0 || !response->summary.settings.has_tunnel());
  };
  while (!is_complete() && deps_.loop.now() < deadline && !stop_.is_cancelled()) {
    co_await deps_.loop.sleep(kIndexPollInterval);
    response = co_await client_.exchange(remote);
  }
  if (!response) co_return fail(wrap("failed to exchange WireGuard keys", response.error()));
  if (!is_complete())
    co_return fail(Code::kUnavailable,
                   "the managers did not assign a tunnel address in time: check them with docker node ls");

  directory.merge(response->summary, response->manager_id, freshness_of(*response));
  on_directory_changed();
  CO_TRYV(co_await reconcile_device());
  co_await add_hint(response->manager_id, remote);
  if (!paths()) co_return Result<>{};  // The swarm has just given up its tunnel.

  if (co_await paths()->wait_for_peer(response->manager_id, kJoinHandshakeTimeout)) co_return Result<>{};
  co_return fail(
      Code::kUnavailable,
      fmt::format("no response from {} on {}/udp: this swarm uses the WireGuard transport, so that "
                  "port must be open on the manager and on the way to it",
                  without_port(remote), kTunnelPort));
}

// A manager that responds over TCP at an address probably does so over UDP too, even if it advertises
// another.
Task<void> TransportReconciler::add_hint(std::string manager_id, std::string address) {
  const std::string host = without_port(address);
  if (is_ip(host)) co_return device_.add_hint(manager_id, host);

  const auto ips = (co_await deps_.resolve(host)).value_or(std::vector<std::string>{});
  const auto has_route = [this](const std::string& ip) { return !deps_.network.source_address(ip).empty(); };
  if (const auto ip = std::ranges::find_if(ips, has_route); ip != ips.end())
    device_.add_hint(manager_id, *ip);
}

void TransportReconciler::resume(const std::optional<Assignments>& tables) {
  if (has_started_) return;
  deps_.directory = PeerDirectory(deps_.identity.membership().node_id);
  if (tables) deps_.directory.update(*tables);
  // The summary is at least as new as the tables, which are saved later. It is missing in a plain swarm.
  const auto text = deps_.files->read(deps_.dir + "/transport.json", kMaxSummaryBytes);
  if (const auto summary = text ? decode_json<DirectorySummary>(*text) : fail(text.error())) {
    saved_ = *summary;
    deps_.directory.merge(saved_, /*author_id=*/"", PeerDirectory::Freshness::kFollower);
  }
  holds_port_ = device_.may_exist();
  on_directory_changed();
  changed.emit();
  if (!deps_.identity.is_locked()) start();
}

void TransportReconciler::start() {
  if (stop_.is_cancelled()) return;
  has_started_ = true;
  scope_.spawn(run());
  client_.start();
}

void TransportReconciler::shutdown() {
  stop_.cancel();
  switch_.release_data_port();
}

Task<void> TransportReconciler::stop() {
  stop_.cancel();
  co_await scope_.join();
  co_await switch_.stop();
  co_await client_.join();
  co_await device_.stop();
  for (const char* method : {kTransportSyncMethod, kAbandonJoinMethod, kPingMethod})
    co_await deps_.transport.stop_serving(method);
}

Task<void> TransportReconciler::leave() {
  co_await stop();
  if (holds_port_ || device_.may_exist())
    if (const auto closed = co_await device_.close(); !closed)
      log::warn("failed to remove the WireGuard tunnel", {{"error", closed.error().message}});
}

// ---- Events

void TransportReconciler::on_certificate_changed(const Crypto::Subject& subject) {
  certificate_issued_ = subject.issued;
  // Each new certificate leads to a new WireGuard key.
  if (holds_port_) wake();
}

void TransportReconciler::on_host_addresses(const std::vector<InterfaceAddress>& addresses) {
  host_addresses_.clear();
  std::vector<std::string> subnets;
  for (const InterfaceAddress& entry : addresses) {
    host_addresses_.insert(entry.address);
    subnets.push_back(fmt::format("{}/{}", entry.address, entry.prefix_length));
  }
  device_.set_local_addresses(std::move(subnets));
}

void TransportReconciler::on_assignments(const Assignments& assignments) {
  session_failing_since_.reset();
  failures_ = {};
  client_.on_session();
  const Node* self = find_mesh_node(assignments, deps_.directory.own_id());
  const TunnelKeyring& keyring = device_.keyring();
  // If the store has other keys than this node, the node reports its keys again.
  if (self && (self->transport.public_key != keyring.current().public_key ||
               self->transport.next_public_key != keyring.next().public_key))
    client_.invalidate();

  // The directory of a plain swarm holds nothing but the settings.
  if (!assignments.transport.has_tunnel() && assignments.transport == deps_.directory.settings()) return;
  deps_.directory.update(assignments);
  on_directory_changed();
}

void TransportReconciler::on_tables_applied(const Assignments& assignments) {
  // Only the tables from a leader advance a switch. Those loaded from disk have the Raft index 0, and are
  // applied only in part.
  if (assignments.index == 0 || !assignments.transport.is_switching()) return;
  switch_.on_tables_applied(assignments.transport.generation);
  wake();
}

void TransportReconciler::on_session_failed(const Error& error, MonoTime attempt_start) {
  const MonoTime now = deps_.loop.now();
  failures_.record_session(error, now);
  if (!session_failing_since_) session_failing_since_ = attempt_start;
  const bool has_waited =
      now - *session_failing_since_ >= kResyncDelay + kDelayPerNode * deps_.directory.node_count();
  // The node may have missed the switch to WireGuard or a change of keys, so it asks outside the tunnel.
  if (is_tunnel_required_error(error) || (deps_.directory.settings().has_tunnel() && has_waited))
    client_.request_resync();
}

// Adopts the response that the manager at `address` has sent outside the tunnel while this node had no
// session.
Task<void> TransportReconciler::on_resync_response(std::string address, SyncResponse response) {
  failures_ = {};
  const DirectorySummary before = deps_.directory.summary();
  deps_.directory.merge(response.summary, response.manager_id, freshness_of(response));
  if (deps_.directory.summary() != before) {
    on_directory_changed();
    resynced.emit();
  }
  if (deps_.directory.settings().has_tunnel()) co_await add_hint(response.manager_id, std::move(address));
}

// Saves the summary before acting on it, so that a restart cannot take the node out of the tunnel. If the
// save fails, the node still applies the summary, and the next call retries the save.
void TransportReconciler::on_directory_changed() {
  const DirectorySummary summary = deps_.directory.summary();
  if (summary != saved_) {
    auto written = replace_file(*deps_.files, deps_.dir + "/transport.json", encode_json(summary));
    if (written) written = deps_.files->sync_dir(deps_.dir);
    if (written)
      saved_ = summary;
    else
      log::warn("failed to save the transport settings", {{"error", written.error().message}});
  }

  // The VXLAN port is tested only in kCheckingPlain, and VXLAN devices may need it in the next phase.
  if (summary.settings.phase != TransportPhase::kCheckingPlain) switch_.release_data_port();
  // Only reconcile_device() clears the flag, once the device is closed.
  holds_port_ |= summary.settings.has_tunnel();
  if (std::exchange(announced_settings_, summary.settings) != summary.settings) changed.emit();
  wake();
}

// ---- Reconciling

void TransportReconciler::wake() {
  needs_reconcile_ = true;
  wake_.notify(deps_.loop);
}

void TransportReconciler::wake_after(Duration delay) {
  const MonoTime due = deps_.loop.now() + delay;
  if (next_reconcile_ && *next_reconcile_ <= due) return;
  next_reconcile_ = due;
  wake_.notify(deps_.loop);
}

// Reconciles the device, advances a switch and updates the report, after each wake() and when a wake_after()
// is due.
Task<void> TransportReconciler::run() {
  needs_reconcile_ = true;
  while (!stop_.is_cancelled()) {
    const MonoTime now = deps_.loop.now();
    if (!needs_reconcile_ && (!next_reconcile_ || now < *next_reconcile_)) {
      (void)co_await wake_.wait(
          deps_.loop, next_reconcile_ ? std::optional(*next_reconcile_ - now) : std::nullopt, &stop_);
      continue;
    }
    needs_reconcile_ = false;
    next_reconcile_.reset();

    const TransportSettings settings = deps_.directory.settings();
    const auto reconciled = co_await reconcile_device();
    const std::string error = reconciled ? "" : reconciled.error().message.substr(0, kMaxDeviceErrorBytes);
    if (std::exchange(device_error_, error) != error && !reconciled)
      log::error("failed to configure the WireGuard tunnel; retrying", {{"error", error}});
    if (!reconciled) wake_after(kDeviceRetryDelay);
    using enum SwitchParticipant::DeviceState;
    const auto state_without_error = paths() ? kOpen : kClosed;
    if (!stop_.is_cancelled()) switch_.reconcile(settings, reconciled ? state_without_error : kFailed);
    update_report();
    repeat_report_during_switch();
  }
}

// Opens or updates the WireGuard device while the swarm has a tunnel, and closes it otherwise.
Task<Result<>> TransportReconciler::reconcile_device() {
  if (deps_.directory.settings().has_tunnel()) {
    CO_TRYV(device_.reconcile_keys(certificate_issued_));
    // A key that cannot be renewed stays in use.
    if (const auto renewed = renew_key(); !renewed) {
      log::warn("failed to renew the WireGuard key; retrying", {{"error", renewed.error().message}});
      wake_after(kDeviceRetryDelay);
    }
    // The tunnel address is derived from the node's index, which is 0 until the leader has allocated one.
    if (deps_.directory.own_index() == 0) co_return Result<>{};
    co_return co_await device_.open(deps_.directory);
  }

  if (!holds_port_) co_return Result<>{};
  CO_TRYV(co_await device_.close());
  relay_feedback_ = {};
  holds_port_ = deps_.directory.settings().has_tunnel();  // Another switch may have begun meanwhile.
  changed.emit();
  co_return Result<>{};
}

// Starts to use the next key once the other nodes have had the time to learn it.
Result<> TransportReconciler::renew_key() {
  TunnelKeyring& keyring = device_.keyring();
  const TunnelMember* self = deps_.directory.find(deps_.directory.own_id());
  // The delay starts over unless this node has a session and the leader's assignments list its next key.
  if (keyring.next().public_key.empty() || !self || self->next_public_key != keyring.next().public_key ||
      !deps_.has_session()) {
    next_key_known_since_.reset();
    return {};
  }

  if (!next_key_known_since_) next_key_known_since_ = deps_.loop.now();
  const MonoTime due = *next_key_known_since_ + kNextKeyDelay + kDelayPerNode * deps_.directory.node_count();
  if (deps_.loop.now() < due) {
    wake_after(due - deps_.loop.now());
    return {};
  }
  TRYV(keyring.finish_renewal());
  next_key_known_since_.reset();
  log::info("WireGuard key renewed");
  wake();  // The certificate may have changed again.
  return {};
}

// Returns the public address at which this node reaches each manager that advertises another one. A node at
// the site of such a manager has no other way to learn it before it moves away.
static std::map<std::string, std::string> reached_public_addresses(const PeerDirectory& directory,
                                                                   const TunnelPaths* paths) {
  std::map<std::string, std::string> addresses;
  if (!paths) return addresses;
  for (const std::string& id : directory.manager_ids()) {
    const auto path = paths->path_to(id);
    const std::string host = without_port(path ? path->endpoint : "");
    if (is_public_address(host) && host != outer_data_address(*directory.find(id))) addresses[id] = host;
  }
  return addresses;
}

// Gives the sync client this node's current report: its keys, its progress in a switch and its paths to the
// managers.
void TransportReconciler::update_report() {
  const PeerDirectory& directory = deps_.directory;
  if (!directory.settings().has_tunnel()) return client_.set_report({});

  // The leader chooses the relay from the managers that the nodes cannot reach directly.
  if (paths()) {
    std::set<std::string> indirect = directory.manager_ids();
    indirect.erase(directory.own_id());
    for (const std::string& id : paths()->direct_managers()) indirect.erase(id);
    if (const auto delay =
            relay_feedback_.update(std::move(indirect), directory.settings().relay, deps_.loop.now()))
      wake_after(*delay);
  }
  NodeTransport transport{.public_key = device_.keyring().current().public_key,
                          .next_public_key = device_.keyring().next().public_key,
                          .generation = switch_.completed_generation(),
                          .error = to_utf8(device_error_),
                          .unreachable_nodes = switch_.unreachable_nodes(),
                          .indirect_managers = relay_feedback_.indirect_managers()};
  client_.set_report({std::move(transport), reached_public_addresses(directory, paths())});
}

// Sends the report again periodically while the swarm switches. A call that has timed out can still take
// effect, and then replaces a later report. The leader would otherwise wait for this node forever.
void TransportReconciler::repeat_report_during_switch() {
  if (!deps_.directory.settings().is_switching()) return next_report_repeat_.reset();
  const MonoTime now = deps_.loop.now();
  if (next_report_repeat_ && now >= *next_report_repeat_) {
    client_.invalidate();
    next_report_repeat_.reset();
  }
  if (!next_report_repeat_)
    next_report_repeat_ = now + kReportRepeatInterval + kDelayPerNode * deps_.directory.node_count();
  wake_after(*next_report_repeat_ - now);
}

// ---- Queries

// Returns the managers' addresses outside the tunnel. A manager behind NAT advertises an address that only
// its own site reaches, so this adds the hosts at which its tunnel has responded to this or another node, and
// the join hosts.
std::vector<std::string> TransportReconciler::outer_manager_addresses() const {
  const Membership& membership = deps_.identity.membership();
  std::set<std::string> addresses(membership.join_hosts.begin(), membership.join_hosts.end());
  std::map<std::string, uint16_t> ports;  // By node ID.
  for (const auto& [id, address] : membership.managers) {
    ports[id] = parse_host_port(address, kManagementPort).value_or(HostPort{}).port;
    if (id != membership.node_id) addresses.insert(address);
  }

  // Add the advertised address of each manager that the membership does not list, and the other hosts
  // of each manager.
  const TunnelPaths::Endpoints endpoints = paths() ? paths()->endpoints() : TunnelPaths::Endpoints{};
  for (const std::string& id : deps_.directory.manager_ids()) {
    if (id == membership.node_id) continue;
    const uint16_t port = ports.contains(id) ? ports[id] : kManagementPort;
    const TunnelMember& manager = *deps_.directory.find(id);
    const std::string& advertised = manager.advertised_address;
    if (!ports.contains(id) && !advertised.empty()) addresses.insert(HostPort{advertised, port}.text());
    for (const std::string& host : manager.public_addresses) addresses.insert(HostPort{host, port}.text());
    if (const auto working = endpoints.find(id); working != endpoints.end())
      for (const std::string& endpoint : working->second)
        addresses.insert(HostPort{without_port(endpoint), port}.text());
  }

  // A manager that stops right after another one has joined may know that one only from its Raft log, and
  // needs its key to win an election. A member that has lost its address to another has no port.
  if (const auto manager = deps_.require_manager())
    for (const raft::Server& server : (*manager)->replica().newest_configuration())
      if (server.id != membership.raft_id && deps_.directory.index_of_raft_member(server.id) == 0 &&
          parse_host_port(server.address, 0).value_or(HostPort{}).port != 0)
        addresses.insert(server.address);
  return {addresses.begin(), addresses.end()};
}

std::string TransportReconciler::error() const {
  const bool uses_tunnel = deps_.directory.settings().uses_tunnel();
  if (uses_tunnel && !device_error_.empty())
    return "this swarm uses the WireGuard transport: " + device_error_;
  if (deps_.has_session()) return "";
  if (std::string mismatch = failures_.ca_mismatch(deps_.loop.now()); !mismatch.empty()) return mismatch;
  if (!uses_tunnel) return failures_.dial_failure();
  // The other causes are a manager's refusal of this node, and a tunnel that reaches no manager.
  if (!client_.refusal().empty()) return client_.refusal();
  if (!paths() || !paths()->is_isolated()) return "";
  return fmt::format(
      "no response from any manager on {}/udp: check that they are running and that the port is open. {}. {}",
      kTunnelPort, kManagersBehindNatRemedy, kManagerMovedRemedy);
}

}  // namespace panal
