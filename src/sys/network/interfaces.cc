#include "sys/network/interfaces.h"

#include <fcntl.h>
#include <linux/if_link.h>

#include <algorithm>

#include "network/subnet.h"
#include "sys/netlink/link_kinds.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/neighbors.h"
#include "sys/netlink/rtnl.h"
#include "sys/nft/nat_and_filter_tables.h"
#include "sys/process/user_namespace.h"

namespace panal {

static constexpr uint32_t kFirstReplyTable = 1000;  // A container has one such routing table per interface.

Result<> create_container_namespace(const std::string& path, const std::optional<NamespaceOwner>& owner) {
  // With an `owner`, the network namespace must belong to the container's user namespace, so both are created
  // together.
  if (!is_namespace(path))
    TRYV(owner ? create_user_namespace(owner->ids, owner->joined_path, user_namespace_of(path), path)
               : create_net_namespace(path));
  TRY(auto rtnl, Rtnl::enter(path));
  // As in Docker, any user may bind low ports and send pings. The container also works without that.
  (void)sysctl("net/ipv4/ip_unprivileged_port_start", "0");
  (void)sysctl("net/ipv4/ping_group_range", "0 2147483647");
  return rtnl.set_up("lo");
}

Result<> remove_container_namespace(const std::string& path) {
  const std::string user = user_namespace_of(path);
  if (exists(user)) TRYV(unpin_namespace(user));
  return unpin_namespace(path);
}

// Configures the bridge's end of a container's veth pair, with the same result whether or not br_netfilter is
// active. With br_netfilter, a connection to a published port of a container on the same bridge is translated
// and then bridged, not routed. The kernel's port isolation would drop it, and so would the rule that a frame
// never leaves through the port on which it arrived.
static Result<> configure_bridge_port(Rtnl& rtnl, const AttachPlan& plan, PortIsolation isolation) {
  // Hairpin mode lets a container reach itself through its published port.
  if (plan.publishes_ports) TRYV(rtnl.set_hairpin(plan.host_interface));
  if (!plan.isolated) return {};
  // The nftables rules recognize an isolated port by its interface group.
  TRYV(rtnl.set_group(plan.host_interface, nft::kIsolatedGroup));
  return isolation == PortIsolation::kFlag ? rtnl.set_isolated(plan.host_interface) : Result<>{};
}

// Creates a veth pair between the bridge and the container. `plan.host_interface` is the interface name of
// the bridge's end, and `container_ns` is a descriptor of the container's network namespace.
static Result<> attach_to_bridge(const AttachPlan& plan, int container_ns, PortIsolation isolation) {
  TRY(auto rtnl, Rtnl::enter(plan.bridge_ns));
  if (rtnl.index(plan.bridge) == 0)  // The kernel would take index 0 as "no master".
    return fail(Code::kInternal,
                "bridge " + plan.bridge + " does not exist; restart the daemon to create it again");
  // A leftover interface of this name would make the creation fail.
  TRYV(rtnl.remove(plan.host_interface));
  const auto created =
      netlink::add_veth(rtnl, plan.host_interface, plan.name, container_ns, plan.mac, plan.mtu, plan.bridge);
  if (!created) return fail(wrap("add interface " + plan.name + " to the container", created.error()));
  auto configured = configure_bridge_port(rtnl, plan, isolation);
  // Only an overlay's bridge has its own namespace. It may have learned the MAC address when a container on
  // another node had it, and would then drop the frames for this container until that sends one.
  if (configured && !plan.bridge_ns.empty())
    configured = netlink::set_bridge_fdb(rtnl, plan.host_interface, plan.mac);
  // After a failure, the pair is removed, because a running container could bring it up without isolation.
  if (!configured) TRYV(rtnl.remove(plan.host_interface));
  return configured;
}

static Result<> add_subinterface(Rtnl& rtnl, const AttachPlan& plan, int container_ns) {
  static const std::map<std::string, uint32_t> kMacvlanModes = {{"private", MACVLAN_MODE_PRIVATE},
                                                                {"vepa", MACVLAN_MODE_VEPA},
                                                                {"bridge", MACVLAN_MODE_BRIDGE},
                                                                {"passthru", MACVLAN_MODE_PASSTHRU}};
  static const std::map<std::string, uint16_t> kIpvlanModes = {
      {"l2", IPVLAN_MODE_L2}, {"l3", IPVLAN_MODE_L3}, {"l3s", IPVLAN_MODE_L3S}};
  static const std::map<std::string, uint16_t> kIpvlanFlags = {
      {"bridge", 0}, {"private", IPVLAN_F_PRIVATE}, {"vepa", IPVLAN_F_VEPA}};
  const ParentPlan& parent = plan.parent;
  if (parent.kind == "macvlan")
    return netlink::add_macvlan(rtnl, plan.host_interface, parent.name, container_ns,
                                kMacvlanModes.at(parent.mode), plan.mac, plan.mtu);
  return netlink::add_ipvlan(rtnl, plan.host_interface, parent.name, container_ns,
                             kIpvlanModes.at(parent.mode), kIpvlanFlags.at(parent.flag), plan.mtu);
}

// Creates a macvlan or ipvlan interface, which shares a parent interface of the host.
static Result<> attach_to_parent(const AttachPlan& plan, int container_ns) {
  {
    TRY(auto rtnl, Rtnl::enter(plan.ns_path));
    for (const auto& name : {plan.name, plan.host_interface})  // A daemon crash may have left them behind.
      TRYV(rtnl.remove(name));
  }
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(plan.parent.name) == 0)
    return fail(Code::kInternal,
                "the requested parent interface " + plan.parent.name + " was not found on the Docker host");
  // The interface starts under the temporary `host_interface`, because the kernel may reject a name such as
  // eth0 that also exists on the host.
  TRYV(add_subinterface(rtnl, plan, container_ns));
  TRY(auto container_rtnl, Rtnl::enter(plan.ns_path));
  TRYV(container_rtnl.rename(plan.host_interface, plan.name));
  // A passthru interface starts with its parent's MAC address, and the parent shares the new one until the
  // container exits.
  return plan.parent.mode == "passthru" ? container_rtnl.set_mac(plan.name, plan.mac) : Result<>{};
}

// An all-zero gateway means a route without a gateway.
static Route default_route(const std::string& gateway, const std::string& device) {
  if (gateway == "0.0.0.0") return {.destination = "0.0.0.0/0", .device = device, .link_scope = true};
  if (gateway == "::") return {.destination = "::/0", .device = device};
  return {.via = gateway, .device = device};
}

// Sets the addresses and routes of an interface. Call it in the container's namespace.
static Result<> configure_interface(const AttachPlan& plan) {
  TRY(auto rtnl, Rtnl::open());
  const bool ipv6 = std::ranges::any_of(plan.addresses, is_ipv6_address);
  // IPv6 is disabled if the network has none.
  TRYV(ipv6_sysctl(plan.name, "disable_ipv6", ipv6 ? "0" : "1"));
  for (const auto& address : plan.addresses) TRYV(rtnl.add_address(plan.name, address));
  TRYV(rtnl.set_up(plan.name));
  for (auto [key, value] : plan.sysctls) {
    key.replace(key.find("IFNAME"), 6, plan.name);
    TRYV(sysctl(key, value));
  }

  for (const auto& subnet : plan.on_link)
    TRYV(rtnl.add_route({.destination = subnet, .device = plan.name, .link_scope = true}));
  for (const auto& gateway : plan.gateways) TRYV(rtnl.add_route(default_route(gateway, plan.name)));
  // Packets from `reply_address` leave through this interface, even if the default route uses another one.
  if (plan.reply_gateway.empty()) return {};
  const uint32_t table = kFirstReplyTable + static_cast<uint32_t>(rtnl.index(plan.name));
  TRYV(rtnl.add_route({.via = plan.reply_gateway, .device = plan.name, .table = table}));
  return rtnl.add_rule({.source = plan.reply_address + "/32", .table = table});
}

Result<> attach_interface(const AttachPlan& plan, PortIsolation isolation) {
  Fd container_ns(::open(plan.ns_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!container_ns) return fail(sys_error(errno, "open", plan.ns_path));
  // Only macvlan and ipvlan networks have a parent interface.
  TRYV(plan.parent.kind.empty() ? attach_to_bridge(plan, container_ns.get(), isolation)
                                : attach_to_parent(plan, container_ns.get()));
  TRY(auto ns, NamespaceGuard::enter(plan.ns_path));
  auto configured = configure_interface(plan);
  if (!configured)  // A running container must not keep a half-configured interface.
    if (auto rtnl = Rtnl::open()) (void)rtnl->remove(plan.name);
  return configured;
}

Result<> delete_interface(const std::string& ns_path, const std::string& name) {
  TRY(auto rtnl, Rtnl::enter(ns_path));
  return rtnl.remove(name);
}

Result<> set_default_routes(const std::string& ns_path, const std::string& name,
                            const std::vector<std::string>& gateways) {
  TRY(auto rtnl, Rtnl::enter(ns_path));
  for (const auto& gateway : gateways) TRYV(rtnl.add_route(default_route(gateway, name)));
  return {};
}

Result<std::vector<std::string>> subinterfaces_in(const std::string& ns_path) {
  TRY(auto rtnl, Rtnl::enter(ns_path));
  TRY(const auto links, rtnl.list_links());
  std::vector<std::string> out;
  for (const LinkInfo& link : links)
    if (link.kind == "macvlan" || link.kind == "ipvlan") out.push_back(link.name);
  return out;
}

Result<> create_vlan_parent(const std::string& name, const std::string& parent, int id) {
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(name) != 0) return {};
  if (rtnl.index(parent) == 0)
    return fail(Code::kInvalid, "-o parent interface was not found on the host: " + parent);
  TRYV(netlink::add_vlan(rtnl, name, parent, id));
  return rtnl.set_up(name);
}

Result<> create_dummy_parent(const std::string& name) {
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(name) != 0) return {};
  TRYV(netlink::add_dummy(rtnl, name));
  return rtnl.set_up(name);
}

}  // namespace panal
