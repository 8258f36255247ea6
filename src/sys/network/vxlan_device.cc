#include "sys/network/vxlan_device.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <filesystem>

#include "model/private_swarm.h"
#include "network/tunnel_address.h"
#include "sys/netlink/link_kinds.h"
#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"

namespace panal {

Underlay underlay_of(const std::string& node_address) {
  return is_tunnel_address(node_address) ? Underlay::kTunnel : Underlay::kHost;
}

std::string underlay_namespace(const std::string& namespaces_dir, const std::string& local_address) {
  return underlay_of(local_address) == Underlay::kTunnel ? tunnel_sandbox_path(namespaces_dir) : "";
}

// The kernel reports no local address for 0.0.0.0 and ::, so an empty address equals those.
static bool is_same_address(const std::string& a, const std::string& b) {
  const auto bytes_of = [](const std::string& text) {
    return netlink::parse_address(text).value_or(netlink::Address{}).bytes;
  };
  return bytes_of(a) == bytes_of(b);
}

Result<bool> is_vxlan_current(const VxlanDevice& device) {
  TRY(auto rtnl, Rtnl::enter(device.sandbox));
  TRY(const auto link, rtnl.find_link(device.name));
  if (!link) return false;
  // A node that does not know its address yet must not take a device out of the tunnel.
  if (device.local_address.empty()) return true;
  return link->vxlan_port == device.port && is_same_address(link->vxlan_local, device.local_address);
}

Result<bool> ensure_vxlan(const VxlanDevice& device) {
  TRY(const bool is_current, is_vxlan_current(device));
  if (is_current) return true;
  {
    TRY(auto rtnl, Rtnl::enter(device.sandbox));
    TRYV(rtnl.remove(device.name));
  }

  const Fd sandbox(::open(device.sandbox.c_str(), O_RDONLY | O_CLOEXEC));
  if (!sandbox) return fail(sys_error(errno, "open", device.sandbox));
  const std::string namespaces_dir = std::filesystem::path(device.sandbox).parent_path();
  // The device is created in its underlay, where its socket stays when the device moves into the sandbox.
  // That of a private swarm has no peers, so its socket is kept off the host.
  const std::string underlay = is_private_swarm_address(device.local_address)
                                   ? device.sandbox
                                   : underlay_namespace(namespaces_dir, device.local_address);
  TRY(auto rtnl, Rtnl::enter(underlay));
  // Until it moves, the device has a name derived from its VNI, in hex to fit the limit of 15 characters. An
  // interrupted attempt may have left a device of that name behind.
  const std::string temporary = fmt::format("panal-vx{:x}", device.vni);
  TRYV(rtnl.remove(temporary));
  TRYV(netlink::add_vxlan(rtnl, temporary, device.vni, device.port, device.local_address, device.answers_arp,
                          device.mac));
  TRYV(rtnl.move(temporary, sandbox.get(), device.name));
  return false;
}

Result<> remove_vxlan_devices(const std::string& namespaces_dir, Underlay underlay) {
  for (const std::string& name : list_dir_or_empty(namespaces_dir)) {
    // These are the sandboxes of overlays, the routing mesh and the path prober. The other namespaces belong
    // to containers, which may have VXLAN devices of their own.
    if (!name.starts_with("ov-") && name != "ingress" && name != "probes") continue;
    const std::string sandbox = namespaces_dir + "/" + name;
    if (!is_namespace(sandbox)) continue;

    TRY(auto rtnl, Rtnl::enter(sandbox));
    TRY(const auto links, rtnl.list_links());
    for (const LinkInfo& link : links)
      if (link.kind == "vxlan" && underlay_of(link.vxlan_local) == underlay) TRYV(rtnl.remove(link.name));
  }
  return {};
}

}  // namespace panal
