#include "agent/tunnel_paths.h"

#include <algorithm>

#include "base/log.h"
#include "network/tunnel_address.h"
#include "network/wireguard/path_selector.h"

namespace panal {

using wireguard::Channel;
using wireguard::Destination;
using wireguard::PathState;
using wireguard::PeerPath;

// A later response is ignored. stop() waits this long for the probes that are in flight.
static constexpr Duration kEchoTimeout = 2s;
static constexpr Duration kErrorRetryDelay = 1s;
static constexpr Duration kWaitTrafficInterval = 1s;  // How often wait_for_peer() renews its interest.

// Each node has a link address, which is reached only directly, and a tunnel address, which may be relayed.
static std::string address_of(Destination destination) {
  return destination.channel == Channel::kLink ? link_address(destination.node)
                                               : tunnel_address(destination.node);
}

// The inverse of address_of(). Returns nullopt for an address that is neither a link nor a tunnel address.
static std::optional<Destination> find_source(const std::string& address) {
  if (const auto node = link_index(address)) return Destination{*node, Channel::kLink};
  if (const auto node = tunnel_index(address)) return Destination{*node, Channel::kPath};
  return std::nullopt;
}

static bool responds(const PeerPath& path) {
  return path.state == PathState::kDirect || path.state == PathState::kRelayed;
}

static void log_transition(const PeerPath& path) {
  if (path.state == PathState::kDirect)
    log::info("using a direct path to a node", {{"node", path.node_id}});
  else if (path.state == PathState::kRelayed)
    log::info("using a relay to reach a node", {{"node", path.node_id}, {"relay", path.relay_id}});
  else
    log::warn("there is no path to a node", {{"node", path.node_id}, {"reason", path.reason}});
}

TunnelPaths::TunnelPaths(Loop& loop, Tunnel& tunnel, uint64_t random_seed)
    : loop_(loop), tunnel_(tunnel), random_seed_(random_seed) {}

TunnelPaths::~TunnelPaths() = default;

Task<Result<>> TunnelPaths::start(wireguard::Topology topology, Endpoints saved) {
  CHECK(!selector_);
  topology_ = std::move(topology);
  CO_TRY(const std::vector<TunnelPeerStatus> device, co_await tunnel_.peers());
  CO_TRY(socket_, tunnel_.open_socket(wireguard::kMessagePort));
  create_selector(device, saved);
  forwarding_.reset();
  is_running_ = true;
  scope_.spawn(run());
  scope_.spawn(receive_messages());
  co_return Result<>{};
}

void TunnelPaths::create_selector(const std::vector<TunnelPeerStatus>& device, const Endpoints& saved) {
  selector_ =
      std::make_unique<wireguard::PathSelector>(topology_, device, saved, ++random_seed_, loop_.now());
  selector_->set_local_addresses(local_addresses_, loop_.now());
  apply_hints();
  request_step();
}

Task<void> TunnelPaths::stop() {
  if (!std::exchange(is_running_, false)) co_return;
  socket_->close();
  wakeup_.notify(loop_);
  changed_.notify(loop_);
  co_await scope_.join();
  // The calls of wait_for_peer() that were just woken must return before this object may be destroyed.
  while (waiter_count_ > 0) co_await loop_.yield();
  socket_.reset();
  selector_.reset();
}

void TunnelPaths::request_step() {
  has_events_ = true;
  wakeup_.notify(loop_);
}

// Only this coroutine reads and updates the WireGuard device, so a read never overlaps with an update.
Task<void> TunnelPaths::run() {
  while (is_running_) {
    if (needs_device_read_ || loop_.now() >= selector_->next_device_read()) co_await read_device();
    if (!needs_device_read_) co_await step();
    if (!is_running_) break;

    const MonoTime due = std::min(selector_->next_step(), selector_->next_device_read());
    if (needs_device_read_)
      co_await loop_.sleep(kErrorRetryDelay);
    else if (has_events_ || due <= loop_.now())
      co_await loop_.yield();
    else
      (void)co_await wakeup_.wait(loop_, due - loop_.now());
  }
}

Task<void> TunnelPaths::read_device() {
  const auto device = co_await tunnel_.peers();
  needs_device_read_ = !device;
  if (device)
    selector_->on_device_read(*device, loop_.now());
  else
    log::warn("failed to read the WireGuard peers", {{"error", device.error().message}});
}

Task<void> TunnelPaths::step() {
  has_events_ = false;
  wireguard::Actions actions = selector_->step(loop_.now());
  for (const PeerPath& path : actions.transitions) log_transition(path);

  Result<> applied = co_await update_forwarding();
  if (applied && !actions.device.is_empty())
    applied =
        co_await tunnel_.update_peers(std::move(actions.device.changed), std::move(actions.device.removed));
  if (applied && !actions.keepalive_keys.empty())
    applied = co_await tunnel_.send_keepalives(std::move(actions.keepalive_keys));
  if (!applied) {
    log::warn("failed to configure the WireGuard peers", {{"error", applied.error().message}});
    needs_device_read_ = true;
  }
  if (!is_running_) co_return;

  // Sending fails while a peer has no endpoint. That is the same as a lost message, which is retransmitted.
  for (const wireguard::OutgoingMessage& message : actions.messages)
    (void)socket_->send({address_of(message.destination), wireguard::kMessagePort}, message.payload);
  for (const Destination destination : actions.probes) scope_.spawn(probe(destination));
  if (actions.has_status_changed) changed_.notify(loop_);
}

Task<Result<>> TunnelPaths::update_forwarding() {
  // Only managers relay packets for other nodes.
  const auto wanted =
      selector_->membership().self().is_manager ? TunnelForwarding::kOn : TunnelForwarding::kOff;
  if (forwarding_ == wanted) co_return Result<>{};
  CO_TRYV(co_await tunnel_.set_forwarding(wanted));
  forwarding_ = wanted;
  co_return Result<>{};
}

Task<void> TunnelPaths::receive_messages() {
  while (is_running_) {
    const auto datagram = co_await socket_->receive();
    if (!is_running_) break;
    if (!datagram) {
      log::warn("failed to receive a path message", {{"error", datagram.error().message}});
      co_await loop_.sleep(kErrorRetryDelay);
    } else if (const auto source = find_source(datagram->source.host)) {
      selector_->on_datagram(*source, datagram->payload, loop_.now());
      request_step();
    }
  }
}

// Sends one echo request, and passes its round-trip time to the selector. The selector infers a failure from
// the lack of a response, so errors need no handling.
Task<void> TunnelPaths::probe(Destination destination) {
  const MonoTime sent_at = loop_.now();
  std::vector<EchoRequest> requests{{.address = address_of(destination)}};
  const auto rtts = co_await tunnel_.echo(std::move(requests), kEchoTimeout);
  if (!is_running_ || !rtts || !rtts->front()) co_return;
  selector_->on_probe_response(destination, sent_at, *rtts->front());
  request_step();
}

void TunnelPaths::set_topology(wireguard::Topology topology) {
  if (topology == topology_) return;
  const bool has_new_index = topology.self != topology_.self;
  topology_ = std::move(topology);
  if (!selector_) return;
  if (has_new_index) {
    // This node's index, from which its tunnel address derives, has changed, so the selector starts over. It
    // removes the old peers after the next read of the device, which needs_device_read_ forces.
    create_selector({}, selector_->endpoints());
    needs_device_read_ = true;
    return;
  }
  selector_->set_topology(topology_, loop_.now());
  apply_hints();
  request_step();
}

void TunnelPaths::set_local_addresses(std::vector<std::string> addresses) {
  if (addresses == local_addresses_) return;
  local_addresses_ = std::move(addresses);
  if (!selector_) return;
  selector_->set_local_addresses(local_addresses_, loop_.now());
  request_step();
}

void TunnelPaths::add_address_hint(const std::string& node_id, const std::string& address) {
  pending_hints_.emplace(node_id, address);
  if (!selector_) return;
  apply_hints();
  request_step();
}

// The hints for nodes that are not in the topology stay pending.
void TunnelPaths::apply_hints() {
  std::erase_if(pending_hints_, [this](const auto& hint) {
    const wireguard::Member* member = selector_->membership().find(hint.first);
    if (member) selector_->add_address_hint(member->index, hint.second, loop_.now());
    return member != nullptr;
  });
}

void TunnelPaths::note_traffic(const std::set<std::string>& tunnel_addresses) {
  if (!selector_ || tunnel_addresses.empty()) return;
  for (const std::string& address : tunnel_addresses)
    if (const auto peer = tunnel_index(address)) selector_->note_traffic(*peer, loop_.now());
  request_step();
}

Task<Result<>> TunnelPaths::wait_for_peer(std::string node_id, Duration timeout) {
  const MonoTime deadline = loop_.now() + timeout;
  while (is_running_) {
    if (node_id == selector_->membership().self().id) co_return Result<>{};
    const wireguard::Member* member = selector_->membership().find(node_id);
    const PeerPath path =
        member ? selector_->path_to(*member) : PeerPath{.reason = "the node's WireGuard key is not known"};
    if (responds(path)) co_return Result<>{};
    if (loop_.now() >= deadline)
      co_return fail(Code::kTimeout, path.reason.empty() ? "no response" : path.reason);
    // The wait counts as traffic, because a large swarm bypasses the relay only for peers with traffic.
    if (member) {
      selector_->note_traffic(member->index, loop_.now());
      request_step();
    }
    ++waiter_count_;
    (void)co_await changed_.wait(loop_, std::min(deadline - loop_.now(), kWaitTrafficInterval));
    --waiter_count_;
  }
  co_return fail(Code::kCancelled, "the WireGuard transport is not running");
}

std::set<std::string> TunnelPaths::direct_managers() const {
  std::set<std::string> ids;
  if (!selector_) return ids;
  for (const wireguard::NodeIndex manager : selector_->direct_managers())
    ids.insert(selector_->membership().find(manager)->id);
  return ids;
}

bool TunnelPaths::is_isolated() const {
  if (!selector_) return false;
  const wireguard::Membership& membership = selector_->membership();
  const auto is_unreachable = [&](wireguard::NodeIndex manager) {
    return selector_->path_to(*membership.find(manager)).state == PathState::kUnreachable;
  };
  return !membership.other_managers().empty() &&
         std::ranges::all_of(membership.other_managers(), is_unreachable);
}

std::vector<PeerPath> TunnelPaths::paths() const {
  return selector_ ? selector_->active_paths() : std::vector<PeerPath>{};
}

std::optional<PeerPath> TunnelPaths::path_to(const std::string& node_id) const {
  const wireguard::Member* member = selector_ ? selector_->membership().find(node_id) : nullptr;
  if (!member) return std::nullopt;
  return selector_->path_to(*member);
}

TunnelPaths::Endpoints TunnelPaths::endpoints() const {
  return selector_ ? selector_->endpoints() : Endpoints{};
}

}  // namespace panal
