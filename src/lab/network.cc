#include "lab/network.h"

#include <fcntl.h>
#include <sys/mount.h>

#include <cerrno>

#include <fmt/format.h>

#include "client/process.h"
#include "lab/rootless_holder.h"
#include "sys/netlink/link_kinds.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"
#include "sys/process/find_program.h"

namespace panal {
namespace {

constexpr int kMtu = LabSite::kMaxMtu;

// Makes /run/netns a shared mount point, as `ip netns add` does. If that command created the mount later, it
// would hide the lab's namespaces, and `lab down` could not remove them.
Result<> prepare_namespaces() {
  const std::string path = lab_netns_dir();
  const char* dir = path.c_str();
  TRYV(make_dirs(dir, 0755));
  const auto share = [&] { return ::mount("", dir, "none", MS_SHARED | MS_REC, nullptr) == 0; };
  if (share()) return {};
  // EINVAL means that the directory is not a mount point yet, so it is first bound onto itself.
  if (errno == EINVAL && ::mount(dir, dir, "none", MS_BIND | MS_REC, nullptr) == 0 && share()) return {};
  return fail(sys_error(errno, "mount", dir));
}

// Creates a network namespace and returns a descriptor of it.
Result<Fd> create_and_open_namespace(const std::string& path) {
  TRYV(create_net_namespace(path));
  Fd netns(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!netns) return fail(sys_error(errno, "open", path));
  return netns;
}

Result<> in_namespace(const std::string& path, const std::function<Result<>(Rtnl&)>& change) {
  TRY(const auto ns_guard, NamespaceGuard::enter(path));
  TRY(auto rtnl, Rtnl::open());
  return change(rtnl);
}

// These interfaces are in the switch's namespace.
std::string bridge_name(const LabSite& site) {
  if (site.has_router()) return "site" + std::to_string(site.number);
  return site.name == kPublicSite ? "public0" : "lab0";
}
std::string node_port(const LabNode& node) { return "port" + std::to_string(node.number); }
std::string uplink_port(const LabSite& site) { return kRouterUplink + std::to_string(site.number); }
std::string downlink_port(const LabSite& site) { return kRouterDownlink + std::to_string(site.number); }

// The switch is the gateway of the sites that have no router.
Result<> add_site_bridge(Rtnl& rtnl, const LabSite& site) {
  const std::string bridge = bridge_name(site);
  // The index 0 means that the interface does not exist yet.
  if (rtnl.index(bridge) == 0) TRYV(netlink::add_bridge(rtnl, bridge, 0, kMtu));
  if (!site.has_router()) TRYV(rtnl.add_address(bridge, site_gateway(site) + "/24"));
  return rtnl.set_up(bridge);
}

// Loads nftables rules into the calling thread's namespace.
Result<> load_rules(const std::string& rules) {
  const std::string nft = required_program_path("nft");
  TRY(const auto result, client::capture_output({.argv = {nft, "-f", "-"}}, rules));
  if (result.exit.code == 0) return {};
  return fail(Code::kInternal,
              fmt::format("failed to load the router's rules: nft exited with status {}", result.exit.code));
}

}  // namespace

bool has_switch(const LabState& state) { return is_namespace(state.netns_path(kLabSwitch)); }

Result<> check_has_switch(const LabState& state) {
  if (has_switch(state)) return {};
  return fail(Code::kConflict,
              "the lab has been down since the host restarted or its user logged out, and cannot resume; "
              "`panal lab up` replaces it with an empty one");
}

Result<> LabNetwork::create_switch() const {
  TRYV(prepare_namespaces());
  TRYV(create_net_namespace(state_.netns_path(kLabSwitch)));
  return in_namespace(state_.netns_path(kLabSwitch), [](Rtnl& rtnl) -> Result<> {
    // A switch does not filter the frames that it bridges. These files exist only if br_netfilter is loaded,
    // and otherwise there is nothing to disable.
    for (const char* table : {"iptables", "ip6tables", "arptables"})
      (void)write_file(std::string("/proc/sys/net/bridge/bridge-nf-call-") + table, "0");
    TRYV(rtnl.set_up("lo"));
    return add_site_bridge(rtnl, {.name = kLanSite});
  });
}

Result<> LabNetwork::ensure_public_site() const {
  TRYV(in_namespace(state_.netns_path(kLabSwitch), [](Rtnl& rtnl) -> Result<> {
    TRYV(add_site_bridge(rtnl, {.name = kPublicSite}));
    return sysctl("net/ipv4/ip_forward", "1");
  }));
  // Nodes that an earlier release created lack the route to the public site.
  for (const LabNode& node : state_.nodes())
    if (!node.is_unfinished && is_namespace(state_.netns_path(node.name))) TRYV(configure_interface(node));
  return {};
}

Result<> LabNetwork::create_router(const LabSite& site) const {
  TRYV(remove_router(site));
  TRYV(create_router_links(site));
  return configure_router(site);
}

Result<> LabNetwork::create_router_links(const LabSite& site) const {
  // For a site with a router, client_netns_path() is the router's namespace.
  TRY(const Fd router, create_and_open_namespace(state_.client_netns_path(site)));
  return in_namespace(state_.netns_path(kLabSwitch), [&](Rtnl& rtnl) -> Result<> {
    TRYV(add_site_bridge(rtnl, site));
    // The MAC address depends only on the site number, for the same reason as that of a node.
    const std::string mac = fmt::format("02:50:4c:00:01:{:02x}", site.number);
    const std::string public_bridge = bridge_name({.name = kPublicSite});
    TRYV(netlink::add_veth(rtnl, uplink_port(site), kRouterUplink, router.get(), mac, kMtu, public_bridge));
    TRYV(netlink::add_veth(rtnl, downlink_port(site), kRouterDownlink, router.get(), "", kMtu,
                           bridge_name(site)));
    if (!site.drops_fragments) return {};
    // The router's rules must see each packet in its real size.
    TRYV(rtnl.disable_gso(uplink_port(site)));
    return rtnl.disable_gso(downlink_port(site));
  });
}

// The MTU is set on the routes, because a veth with a lower MTU would drop larger packets without an ICMP
// error. The addresses have no prefix, so that the kernel adds no routes of its own.
Result<> LabNetwork::configure_router(const LabSite& site) const {
  return in_namespace(state_.client_netns_path(site), [&](Rtnl& rtnl) -> Result<> {
    const LabSite public_site{.name = kPublicSite};
    const auto mtu = static_cast<uint32_t>(site.mtu);
    for (const std::string& link : {std::string("lo"), kRouterUplink, kRouterDownlink})
      TRYV(rtnl.set_up(link));
    TRYV(rtnl.add_address(kRouterUplink, router_public_address(site)));
    TRYV(rtnl.add_address(kRouterDownlink, site_gateway(site)));
    TRYV(rtnl.add_route(
        {.destination = site_subnet(site), .device = kRouterDownlink, .link_scope = true, .mtu = mtu}));
    TRYV(rtnl.add_route(
        {.destination = site_subnet(public_site), .device = kRouterUplink, .link_scope = true, .mtu = mtu}));
    TRYV(rtnl.add_route(
        {.destination = site_subnet({.name = kLanSite}), .via = site_gateway(public_site), .mtu = mtu}));
    TRYV(load_rules(router_rules(site)));
    return sysctl("net/ipv4/ip_forward", "1");
  });
}

Result<> LabNetwork::remove_router(const LabSite& site) const {
  TRYV(in_namespace(state_.netns_path(kLabSwitch), [&](Rtnl& rtnl) -> Result<> {
    TRYV(rtnl.remove(uplink_port(site)));
    TRYV(rtnl.remove(downlink_port(site)));
    return rtnl.remove(bridge_name(site));
  }));
  return unpin_namespace(state_.client_netns_path(site));
}

Result<> LabNetwork::create_link(const LabNode& node) const {
  TRY(const Fd netns, create_and_open_namespace(state_.netns_path(node.name)));
  // The MAC address depends only on the node number, so neighbor caches stay valid when a node replaces a
  // removed one.
  const std::string mac = fmt::format("02:50:4c:00:00:{:02x}", node.number);
  TRYV(in_namespace(state_.netns_path(kLabSwitch), [&](Rtnl& rtnl) {
    return netlink::add_veth(rtnl, node_port(node), kNodeInterface, netns.get(), mac, kMtu,
                             bridge_name(state_.site_of(node)));
  }));
  return configure_interface(node);
}

// The node loses its carrier meanwhile, as a laptop does when it changes networks.
Result<> LabNetwork::attach(const LabNode& node) const {
  TRYV(set_link(node, LinkState::kDown));
  TRYV(in_namespace(state_.netns_path(kLabSwitch), [&](Rtnl& rtnl) {
    return rtnl.set_master(node_port(node), bridge_name(state_.site_of(node)));
  }));
  TRYV(in_namespace(state_.netns_path(node.name), [](Rtnl& rtnl) -> Result<> {
    TRY(const auto addresses, rtnl.addresses(kNodeInterface));
    for (const std::string& address : addresses) TRYV(rtnl.remove_address(kNodeInterface, address));
    return {};
  }));
  TRYV(configure_interface(node));
  return reconcile_link(node);
}

Result<> LabNetwork::configure_interface(const LabNode& node) const {
  return in_namespace(state_.netns_path(node.name), [&](Rtnl& rtnl) -> Result<> {
    TRYV(rtnl.set_up("lo"));
    TRYV(rtnl.add_address(kNodeInterface, state_.address(node) + "/24"));
    TRYV(rtnl.set_up(kNodeInterface));
    const std::string gateway = site_gateway(state_.site_of(node));
    // A node has no default route. It gets routes only to the built-in sites, because the others are behind
    // NAT.
    for (const std::string& other : {kLanSite, kPublicSite})
      if (other != node.site)
        TRYV(rtnl.add_route({.destination = site_subnet({.name = other}), .via = gateway}));
    return {};
  });
}

// The kernel keeps running for a node that is powered off. With a link, it would respond to probes, refuse
// connections and, with the WireGuard module, relay traffic.
Result<> LabNetwork::reconcile_link(const LabNode& node) const {
  return set_link(node, node.is_disconnected || node.is_powered_off ? LinkState::kDown : LinkState::kUp);
}

Result<> LabNetwork::set_link(const LabNode& node, LinkState link) const {
  return in_namespace(state_.netns_path(kLabSwitch), [&](Rtnl& rtnl) {
    return link == LinkState::kUp ? rtnl.set_up(node_port(node)) : rtnl.set_down(node_port(node));
  });
}

Result<> LabNetwork::remove_link(const LabNode& node) const {
  TRYV(in_namespace(state_.netns_path(kLabSwitch), [&](Rtnl& rtnl) { return rtnl.remove(node_port(node)); }));
  return unpin_namespace(state_.netns_path(node.name));
}

}  // namespace panal
