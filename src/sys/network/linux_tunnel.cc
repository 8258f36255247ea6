#include "sys/network/linux_tunnel.h"

#include <fmt/format.h>

#include "base/log.h"
#include "network/tunnel_address.h"
#include "sys/loop/socket_address.h"
#include "sys/loop/udp_socket.h"
#include "sys/netlink/namespaces.h"

namespace panal {

// Bounds the CPU use if wireguard-go keeps dying.
static constexpr Duration kRestartDelay = 100ms;
// The smallest MTU that every IPv4 host must support.
static constexpr int kMinPathMtu = 576;

static std::unexpected<Error> not_open() {
  return fail(Code::kUnavailable, "the WireGuard tunnel is not open");
}

// ---- Opening and closing

Task<Result<TunnelImplementation>> LinuxTunnel::implementation() {
  // A running wireguard-go stays in use even if the kernel has gained the module.
  CO_TRY(const auto link, co_await sandbox_.find_device());
  if (link && link->kind == "tun") co_return TunnelImplementation::kWireguardGo;
  if (co_await kernel_.is_available()) co_return TunnelImplementation::kKernel;
  if (WireguardGo::is_available()) co_return TunnelImplementation::kWireguardGo;
  co_return fail(Code::kUnsupported,
                 "the kernel has no WireGuard module and wireguard-go is not installed; install the package "
                 "wireguard-go");
}

Task<Result<>> LinuxTunnel::open(TunnelOptions options) {
  CO_TRYV(decode_tunnel_key(options.private_key));
  if (!is_tunnel_address(options.address))
    co_return fail(Code::kInvalid, "invalid tunnel address " + options.address);
  auto lock = co_await mutex_.lock(loop_);
  // A repeated call with the same options changes nothing.
  if (options_ == options && is_configured_) co_return Result<>{};

  const bool was_open = is_open();
  options_ = options;
  routes_.address = options.address;
  // The first open() adopts the peers of a device that an earlier daemon process left running.
  const auto restored = co_await restore(was_open ? ExistingPeers::kReplace : ExistingPeers::kAdopt);
  if (!restored) {
    if (!was_open) options_.reset();
    co_return fail(wrap("open the WireGuard tunnel", restored.error()));
  }
  firewall_.set_tunnel_port(options.port);
  if (on_open) on_open();
  lock.release();
  co_await firewall_.sync();
  co_return Result<>{};
}

Task<Result<>> LinuxTunnel::close() {
  const auto lock = co_await mutex_.lock(loop_);
  stop();
  options_.reset();
  peers_ = {};
  routes_ = {};
  forwarding_.reset();
  is_configured_ = false;
  filter_.reset();
  firewall_.set_tunnel_port(0);
  // Without the sandbox, there is no device to remove.
  if (!exists(sandbox_.path())) co_return Result<>{};

  // An earlier daemon process may have used either implementation.
  CO_TRYV(co_await wireguard_go_.remove());
  CO_TRYV(co_await kernel_.remove());
  co_return co_await sandbox_.remove();
}

void LinuxTunnel::stop() {
  stop_watching();
  prober_.close();
}

// ---- Restoring the device

// Brings the sandbox, the filter and the device to the desired state, and creates whatever is missing. With
// kAdopt, the peers of an existing device become the desired ones instead of being replaced.
Task<Result<>> LinuxTunnel::restore(ExistingPeers existing_peers) {
  is_configured_ = false;
  stop_watching();
  CO_TRY(const TunnelImplementation kind, co_await implementation());
  device_ = kind == TunnelImplementation::kKernel ? static_cast<WireguardDevice*>(&kernel_) : &wireguard_go_;
  CO_TRYV(co_await sandbox_.ensure());
  CO_TRYV(co_await filter_.ensure_table());

  CO_TRY(const auto link, co_await sandbox_.find_device());
  std::optional<WireguardState> state;
  if (link)
    if (auto read = co_await device_->read()) state = std::move(*read);
  // A device that responds is reconfigured in place and keeps its sessions. Otherwise it is replaced.
  if (state) {
    if (existing_peers == ExistingPeers::kAdopt) peers_ = TunnelPeerTable::adopt(state->peers);
    peers_.note_endpoints(state->peers);
    CO_TRYV(co_await configure(std::move(*state)));
  } else if (const auto replaced = co_await replace_device(); !replaced) {
    (void)co_await device_->remove();  // The first error is the useful one.
    co_return replaced;
  }

  is_configured_ = true;
  // Only wireguard-go has a process whose exit can be watched.
  if (Fd watch = device_->watch_exit()) {
    exit_watch_ = std::make_shared<AsyncFd>(loop_, std::move(watch));
    scope_.spawn(repair_after_exit(exit_watch_));
  }
  co_return Result<>{};
}

// Replaces the device with a new one that has the desired state. The peers still use the sessions of the
// previous device, and would need 15 seconds to give up on them. The keepalives start new handshakes at once.
Task<Result<>> LinuxTunnel::replace_device() {
  CO_TRYV(co_await device_->remove());
  CO_TRYV(co_await device_->create());
  CO_TRYV(co_await configure({}));
  co_return co_await device_->edit_peers(peers_.keepalive_edits(peers_.public_keys()));
}

// Changes a device that has `state` to the desired state.
Task<Result<>> LinuxTunnel::configure(WireguardState state) {
  const TunnelOptions options = options_.value_or(TunnelOptions{});
  CO_TRYV(co_await sandbox_.configure_device(routes_));
  if (forwarding_) CO_TRYV(co_await sandbox_.set_forwarding(*forwarding_));
  if (state.port != options.port)
    if (const auto bound = co_await device_->set_port(options.port); !bound)
      co_return fail(wrap(fmt::format("listen on {}/udp", options.port), bound.error()));
  CO_TRYV(co_await device_->set_private_key(options.private_key));
  co_return co_await edit_peers(peers_.reconcile(state.peers));
}

Task<Result<bool>> LinuxTunnel::repair() {
  const auto lock = co_await mutex_.lock(loop_);
  if (!is_open()) co_return false;
  CO_TRY(const bool has_routes, co_await sandbox_.is_device_configured(routes_));
  // The device is intact, so only the filter can need a repair.
  if (is_configured_ && has_routes) {
    CO_TRY(const bool lacked_table, co_await filter_.ensure_table());
    CO_TRYV(co_await filter_.apply(peers_));
    co_return lacked_table;
  }
  CO_TRYV(co_await restore(ExistingPeers::kReplace));
  co_return true;
}

// Restarts wireguard-go when `watch` reports its exit, unless stop_watching() was called first.
Task<void> LinuxTunnel::repair_after_exit(std::shared_ptr<AsyncFd> watch) {
  if (co_await watch->readable() != AsyncFd::Ready::kYes) co_return;
  co_await loop_.sleep(kRestartDelay);
  if (watch->is_closed()) co_return;
  is_configured_ = false;
  // After a failure, the periodic repair tries again.
  if (const auto repaired = co_await repair())
    log::warn("restarted wireguard-go, which had exited");
  else
    log::error("failed to restart wireguard-go", {{"error", repaired.error().message}});
}

void LinuxTunnel::stop_watching() {
  if (const auto watch = std::exchange(exit_watch_, nullptr)) watch->close();
}

// ---- Peers

// Applies `edits`, which change the device's peers into peers_, and updates the filter. The filter is
// narrowed first, so it never permits more than both the old and the new peers allow.
Task<Result<>> LinuxTunnel::edit_peers(TunnelPeerEdits edits) {
  CO_TRYV(co_await filter_.restrict_to(peers_));
  if (!edits.empty()) CO_TRYV(co_await device_->edit_peers(std::move(edits)));
  co_return co_await filter_.apply(peers_);
}

Task<Result<>> LinuxTunnel::update_peers(std::vector<TunnelPeer> changed, std::vector<std::string> removed) {
  for (const TunnelPeer& peer : changed) CO_TRYV(validate_tunnel_peer(peer));
  const auto lock = co_await mutex_.lock(loop_);
  if (!is_open()) co_return not_open();

  // The traffic of a peer that is removed and added again takes the relay in between.
  TunnelPeerEdits edits = peers_.remove(removed);
  Result<> result = co_await filter_.restrict_to(peers_);
  std::ranges::move(peers_.update(changed), std::back_inserter(edits));
  // After a failure, the device's peers are unknown, so they are replaced as a whole instead of edited.
  if (!is_configured_) co_return co_await restore(ExistingPeers::kReplace);
  if (result) result = co_await edit_peers(std::move(edits));
  if (!result) is_configured_ = false;
  co_return result;
}

Task<Result<std::vector<TunnelPeerStatus>>> LinuxTunnel::peers() {
  const auto lock = co_await mutex_.lock(loop_);
  if (!is_open()) co_return not_open();
  CO_TRY(WireguardState state, co_await device_->read());
  peers_.note_endpoints(state.peers);
  co_return std::move(state.peers);
}

Task<Result<>> LinuxTunnel::send_keepalives(std::vector<std::string> public_keys) {
  const auto lock = co_await mutex_.lock(loop_);
  if (!is_open()) co_return not_open();
  CO_TRY(const WireguardState state, co_await device_->read());
  // Peers may have roamed, and a replacement device should start with their latest endpoints.
  peers_.note_endpoints(state.peers);
  co_return co_await device_->edit_peers(peers_.keepalive_edits(public_keys));
}

// ---- Routing

Task<Result<>> LinuxTunnel::set_forwarding(TunnelForwarding forwarding) {
  const auto lock = co_await mutex_.lock(loop_);
  if (!is_open()) co_return not_open();
  forwarding_ = forwarding;
  co_return co_await sandbox_.set_forwarding(forwarding);
}

Task<Result<>> LinuxTunnel::set_path_mtu(std::string address, int mtu) {
  if (!is_tunnel_address(address) || mtu < kMinPathMtu)
    co_return fail(Code::kInvalid, fmt::format("invalid path MTU {} for {}", mtu, address));
  const auto lock = co_await mutex_.lock(loop_);
  if (!is_open()) co_return not_open();
  // Only a path that is narrower than the device needs a route of its own.
  if (mtu < kTunnelMtu)
    routes_.path_mtus[address] = mtu;
  else
    routes_.path_mtus.erase(address);
  co_return co_await sandbox_.set_path_mtu(routes_.address, std::move(address), mtu);
}

// ---- Encrypted networks

Task<Result<>> LinuxTunnel::restrict_network(OverlayEncryption encryption) {
  std::set<std::string> members;
  for (const OverlayEncryption::Peer& peer : encryption.peers)
    if (is_tunnel_address(peer.address)) members.insert(peer.address);

  const auto lock = co_await mutex_.lock(loop_);
  CO_TRYV(co_await sandbox_.ensure());
  CO_TRYV(co_await filter_.set_network(encryption.port, std::move(members)));
  // Until the device is configured, its peers are unknown, and the filter keeps what it has.
  if (!is_configured_) co_return Result<>{};
  co_return co_await filter_.apply(peers_);
}

Task<Result<>> LinuxTunnel::forget_network(uint16_t port) {
  const auto lock = co_await mutex_.lock(loop_);
  // The change takes effect with apply(), which needs the peers of a configured device.
  filter_.remove_network(port);
  if (!is_configured_) co_return Result<>{};
  co_return co_await filter_.apply(peers_);
}

// ---- Sockets

Result<std::unique_ptr<DatagramSocket>> LinuxTunnel::open_socket(uint16_t port) {
  if (!is_open()) return not_open();
  TRY(Fd socket, socket_in_namespace(sandbox_.path(), AF_INET, SOCK_DGRAM, 0));
  TRY(auto address, SocketAddress::parse({"", port}));
  if (::bind(socket.get(), address.get(), address.size) != 0)
    return fail(sys_error(errno, "bind", fmt::format("{}/udp in the tunnel", port)));
  return std::make_unique<UdpSocket>(loop_, std::move(socket));
}

Task<Result<EchoProber::RoundTrips>> LinuxTunnel::echo(std::vector<EchoRequest> requests, Duration timeout) {
  if (!is_open()) co_return not_open();
  co_return co_await prober_.echo(std::move(requests), timeout);
}

}  // namespace panal
