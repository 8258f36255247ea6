#include "sys/network/bridges.h"

#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/random.h>

#include <algorithm>

#include "network/subnet.h"
#include "sys/netlink/link_kinds.h"
#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/interfaces.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal {

// Makes the bridge keep its current MAC address, or a random one if it has none. Until its address is set
// explicitly, a bridge takes the lowest address among its ports, which changes as containers come and go. The
// other containers would keep a stale ARP entry for their gateway.
static Result<> pin_mac_address(Rtnl& rtnl, const std::string& bridge) {
  const Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  bridge.copy(request.ifr_name, IFNAMSIZ - 1);
  if (!socket || ::ioctl(socket.get(), SIOCGIFHWADDR, &request) != 0)
    return fail(sys_error(errno, "read the MAC address of", bridge));
  netlink::Mac mac;
  std::copy_n(request.ifr_hwaddr.sa_data, mac.bytes.size(), mac.bytes.begin());
  if (mac.bytes == netlink::Mac{}.bytes) {  // Its last port was removed.
    if (::getrandom(mac.bytes.data(), mac.bytes.size(), 0) < 0) return fail(sys_error(errno, "getrandom"));
    mac.bytes[0] = 0x02;  // Unicast and locally administered.
  }
  return rtnl.set_mac(bridge, netlink::format_mac(mac.bytes.data()));
}

// Creates the bridge unless it exists, assigns its gateway addresses and brings it up.
static Result<> configure_bridge(const BridgePlan& plan, bool has_ipv6_gateway) {
  TRY(auto rtnl, Rtnl::open());
  if (plan.is_external && rtnl.index(plan.name) != 0) {
    // The user's own bridge keeps its settings. It only joins the group that Panal's nftables rules match.
    TRYV(rtnl.set_group(plan.name, nft::kBridgeGroup));
  } else {
    TRYV(netlink::add_bridge(rtnl, plan.name, nft::kBridgeGroup, plan.mtu));
    TRYV(pin_mac_address(rtnl, plan.name));
    // Otherwise a container could become the host's IPv6 router.
    TRYV(ipv6_sysctl(plan.name, "accept_ra", "0"));
  }
  if (has_ipv6_gateway) TRYV(ipv6_sysctl(plan.name, "disable_ipv6", "0"));
  for (const auto& gateway : plan.gateways) TRYV(rtnl.add_address(plan.name, gateway));
  TRYV(rtnl.set_up(plan.name));
  // This lets connections to published ports on 127.0.0.1 be routed to the bridge.
  return sysctl("net/ipv4/conf/" + plan.name + "/route_localnet", "1");
}

Task<Result<>> Bridges::ensure(BridgePlan plan) {
  const bool has_ipv6_gateway = std::ranges::any_of(plan.gateways, is_ipv6_address);
  auto work = [plan, has_ipv6_gateway] { return configure_bridge(plan, has_ipv6_gateway); };
  CO_TRYV(co_await blocking(loop_, work));
  if (!plan.is_external) addresses_.add(plan.name, plan.gateways);
  CO_TRYV(co_await rules_.add_bridge(plan));

  using Ownership = firewall::HostFirewall::Ownership;
  firewall_.add_interface(plan.name, plan.is_external ? Ownership::kShared : Ownership::kOwn);
  if (has_ipv6_gateway) firewall_.require_forwarding(firewall::IpVersion::k6);
  co_return Result<>{};
}

Task<Result<>> Bridges::remove_rules(std::string name) {
  firewall_.remove_interface(name);
  auto removed = co_await rules_.remove_bridge(name);
  co_await firewall_.sync();
  co_return removed;
}

static Task<void> delete_bridge(Loop& loop, std::string name, Result<>& result) {
  auto work = [name] { return delete_interface(/*ns_path=*/"", name); };
  result = co_await blocking(loop, work);
}

// Deletes the bridge and its rules concurrently, because each waits for several RCU grace periods in the
// kernel. No container is attached any more, so their order does not matter.
Task<Result<>> Bridges::remove(std::string name) {
  co_await addresses_.remove(name);
  Result<> bridge_deleted;
  Scope deletion;
  deletion.spawn(delete_bridge(loop_, name, bridge_deleted));
  const auto rules_removed = co_await remove_rules(name);
  co_await deletion.join();
  co_return rules_removed ? bridge_deleted : rules_removed;
}

Task<Result<>> Bridges::release(std::string name) {
  CO_TRYV(co_await remove_rules(name));
  auto work = [name]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    if (rtnl.index(name) == 0) return {};
    TRYV(sysctl("net/ipv4/conf/" + name + "/route_localnet", "0"));
    return rtnl.set_group(name, 0);
  };
  co_return co_await blocking(loop_, work);
}

Result<std::vector<std::string>> read_bridge_addresses(const std::string& name) {
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(name) == 0) return std::vector<std::string>{};
  // An alternative name, such as docker0 on the default bridge, does not count.
  TRY(const auto link, rtnl.find_link(name));
  if (!link || link->name != name || link->kind != "bridge")
    return fail(Code::kInvalid, "existing interface " + name + " is not a bridge");
  return rtnl.addresses(name);
}

}  // namespace panal
