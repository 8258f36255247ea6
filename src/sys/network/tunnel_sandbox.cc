#include "sys/network/tunnel_sandbox.h"

#include <algorithm>

#include "network/tunnel_address.h"
#include "sys/netlink/namespaces.h"
#include "sys/tunnel/wireguard_device.h"

namespace panal {

// ---- The namespace

// Creates and configures the tunnel's namespace, or completes a setup that was interrupted.
static Result<> create_sandbox(const std::string& namespaces_dir, const std::string& path) {
  if (!is_namespace(path)) {
    // These devices belong to an earlier sandbox that a socket has kept alive.
    TRYV(remove_vxlan_devices(namespaces_dir, Underlay::kTunnel));
    TRYV(create_net_namespace(path));
  }
  TRY(auto rtnl, Rtnl::enter(path));
  TRY(const auto loopback, rtnl.find_link("lo"));
  if (loopback && loopback->is_up) return {};  // Setting it up is the last step.

  // A new namespace inherits these settings from the host. A relay forwards packets through the device on
  // which they arrived, which would cause redirects.
  TRYV(sysctl("net/ipv4/ip_forward", "0"));
  for (const std::string name : {"all", "default"})
    for (const char* key : {"send_redirects", "accept_redirects"})
      TRYV(sysctl("net/ipv4/conf/" + name + "/" + key, "0"));
  TRYV(ipv6_sysctl("default", "disable_ipv6", "1"));
  // TCP finds the path's MTU itself, because a node must reach a manager over a path with a small MTU before
  // it has the tables for probing that path.
  TRYV(sysctl("net/ipv4/tcp_mtu_probing", "2"));
  return rtnl.set_up("lo");
}

Task<Result<>> TunnelSandbox::ensure() {
  const auto lock = co_await mutex_.lock(loop_);
  if (is_ready_ && is_namespace(path_)) co_return Result<>{};
  auto work = [dir = namespaces_dir_, path = path_] { return create_sandbox(dir, path); };
  CO_TRYV(co_await blocking(loop_, work));
  is_ready_ = true;
  if (on_change) on_change(path_);
  co_return Result<>{};
}

Task<Result<>> TunnelSandbox::remove() {
  const auto lock = co_await mutex_.lock(loop_);
  if (std::exchange(is_ready_, false) && on_change) on_change("");
  auto work = [path = path_] { return unpin_namespace(path); };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> TunnelSandbox::set_forwarding(TunnelForwarding forwarding) {
  return blocking(loop_, [path = path_, forwarding]() -> Result<> {
    TRY(auto ns, NamespaceGuard::enter(path));
    return sysctl("net/ipv4/ip_forward", forwarding == TunnelForwarding::kOn ? "1" : "0");
  });
}

// ---- The device

namespace {

// One of the device's two subnets, with this node's address in it.
struct LocalSubnet {
  std::string subnet, address;
};

// Besides its tunnel address, a node has a link address that no relay forwards, for testing direct paths.
std::vector<LocalSubnet> local_subnets(const std::string& self) {
  return {{kTunnelSubnet, self}, {kLinkSubnet, link_address(tunnel_index(self).value_or(0))}};
}

// Adds a route with `mtu` to the node with the tunnel address `address`, or removes that route if the path is
// as wide as the device. `self` is this node's tunnel address.
Result<> program_path_mtu(Rtnl& rtnl, const std::string& self, const std::string& address, int mtu) {
  Route route{.destination = address + "/32", .device = kTunnelInterface};
  if (mtu >= kTunnelMtu) return rtnl.remove_route(route);
  route.source = self;
  route.mtu = static_cast<uint32_t>(mtu);
  return rtnl.add_route(route);
}

// Brings the WireGuard device up with the addresses and routes of `routes`, and removes its other addresses.
// The addresses have the length 32, because the last node's would otherwise be a broadcast address.
Result<> program_device(const std::string& sandbox, const TunnelRoutes& routes) {
  TRY(auto rtnl, Rtnl::enter(sandbox));
  TRYV(rtnl.set_mtu(kTunnelInterface, kTunnelMtu));
  TRYV(rtnl.set_up(kTunnelInterface));

  TRY(auto stale, rtnl.addresses(kTunnelInterface));
  for (const auto& [subnet, address] : local_subnets(routes.address)) {
    if (std::erase(stale, address + "/32") == 0) TRYV(rtnl.add_address(kTunnelInterface, address + "/32"));
    TRYV(rtnl.add_route({.destination = subnet, .device = kTunnelInterface, .source = address}));
  }
  for (const std::string& address : stale) TRYV(rtnl.remove_address(kTunnelInterface, address));
  for (const auto& [address, mtu] : routes.path_mtus)
    TRYV(program_path_mtu(rtnl, routes.address, address, mtu));
  return {};
}

// Returns whether the routes that program_device() adds exist, which also shows that the device is intact.
// The kernel deletes the routes together with their device or source address, and when the device goes down.
Result<bool> has_routes(const std::string& sandbox, const TunnelRoutes& routes) {
  if (!is_namespace(sandbox)) return false;
  TRY(auto rtnl, Rtnl::enter(sandbox));
  TRY(const auto destinations, rtnl.routes());
  const std::set<std::string> present(destinations.begin(), destinations.end());
  return present.contains(kTunnelSubnet) && present.contains(kLinkSubnet) &&
         std::ranges::all_of(routes.path_mtus,
                             [&](const auto& path) { return present.contains(path.first + "/32"); });
}

}  // namespace

Task<Result<std::optional<LinkInfo>>> TunnelSandbox::find_device() {
  return blocking(loop_, [path = path_]() -> Result<std::optional<LinkInfo>> {
    if (!is_namespace(path)) return std::nullopt;
    TRY(auto rtnl, Rtnl::enter(path));
    return rtnl.find_link(kTunnelInterface);
  });
}

Task<Result<>> TunnelSandbox::configure_device(TunnelRoutes routes) {
  return blocking(loop_, [path = path_, routes = std::move(routes)] { return program_device(path, routes); });
}

Task<Result<bool>> TunnelSandbox::is_device_configured(TunnelRoutes routes) {
  return blocking(loop_, [path = path_, routes = std::move(routes)] { return has_routes(path, routes); });
}

Task<Result<>> TunnelSandbox::set_path_mtu(std::string self, std::string address, int mtu) {
  return blocking(loop_, [=, path = path_]() -> Result<> {
    TRY(auto rtnl, Rtnl::enter(path));
    return program_path_mtu(rtnl, self, address, mtu);
  });
}

}  // namespace panal
