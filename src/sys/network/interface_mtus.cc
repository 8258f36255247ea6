#include "sys/network/interface_mtus.h"

#include <linux/rtnetlink.h>

#include <algorithm>

#include "network/overlay_mtu.h"
#include "sys/netlink/attributes.h"
#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/host_addresses.h"

namespace panal {
namespace {

// A route as the kernel has listed it, in a form that replaces it.
struct ListedRoute {
  rtmsg header{};
  std::vector<std::pair<uint16_t, std::string>> attributes, metrics;  // By type. The MTU is in neither.
  uint32_t device = 0, mtu = 0;
};

std::pair<uint16_t, std::string> copy_attribute(const nlattr* attribute) {
  return {mnl_attr_get_type(attribute),
          {static_cast<const char*>(mnl_attr_get_payload(attribute)), mnl_attr_get_payload_len(attribute)}};
}

ListedRoute parse_route(const nlmsghdr* message) {
  ListedRoute route{.header = *static_cast<const rtmsg*>(mnl_nlmsg_get_payload(message))};
  each_attribute(message, sizeof(rtmsg), [&](const nlattr* attribute) {
    const int type = mnl_attr_get_type(attribute);
    if (type == RTA_OIF) route.device = mnl_attr_get_u32(attribute);
    // replace_route() sends these attributes back, so that the route changes only in its MTU.
    if (type == RTA_DST || type == RTA_GATEWAY || type == RTA_OIF || type == RTA_PREFSRC ||
        type == RTA_PRIORITY || type == RTA_TABLE)
      route.attributes.push_back(copy_attribute(attribute));
    if (type != RTA_METRICS) return;
    each_nested(attribute, [&](const nlattr* metric) {
      if (mnl_attr_get_type(metric) == RTAX_MTU)
        route.mtu = mnl_attr_get_u32(metric);
      else
        route.metrics.push_back(copy_attribute(metric));
    });
  });
  return route;
}

// Returns whether limit_routes() may set the route's MTU, which it does for configured unicast IP routes.
// Link-local routes are left out, because each interface has one for the same destination, and a replacement
// could hit another interface's.
bool is_limitable(const ListedRoute& route) {
  const bool is_link_local = std::ranges::any_of(route.attributes, [&](const auto& attribute) {
    return route.header.rtm_family == AF_INET6 && attribute.first == RTA_DST &&
           attribute.second.starts_with("\xfe\x80");
  });
  const bool is_ip = route.header.rtm_family == AF_INET || route.header.rtm_family == AF_INET6;
  const bool is_cached = (route.header.rtm_flags & RTM_F_CLONED) != 0;
  return is_ip && route.header.rtm_type == RTN_UNICAST && !is_cached && !is_link_local;
}

// Writes the route again with this MTU, or without one if it is 0. `device` is the interface's name for error
// messages. A route or interface that has disappeared is no error.
Result<> replace_route(Rtnl& rtnl, const ListedRoute& route, uint32_t mtu, const std::string& device) {
  netlink::Message message(RTM_NEWROUTE, NLM_F_REPLACE);
  rtmsg* header = message.body<rtmsg>();
  *header = route.header;
  header->rtm_flags &= RTNH_F_ONLINK;  // The other flags describe the route's state.
  for (const auto& [type, data] : route.attributes)
    mnl_attr_put(message.header, type, data.size(), data.data());
  nlattr* metrics = mnl_attr_nest_start(message.header, RTA_METRICS);
  for (const auto& [type, data] : route.metrics) mnl_attr_put(message.header, type, data.size(), data.data());
  if (mtu != 0) mnl_attr_put_u32(message.header, RTAX_MTU, mtu);
  mnl_attr_nest_end(message.header, metrics);
  return rtnl.request(message.header, "set the MTU of a route through", device, {ENOENT, ENODEV});
}

// Sets `mtu` on the routes through `link`, or removes their limit if the link's own MTU is no larger. TCP
// connections that are already open adopt the new MTU with their next packet.
Result<> limit_routes(Rtnl& rtnl, const LinkInfo& link, int mtu) {
  std::vector<ListedRoute> routes;
  netlink::Message request(RTM_GETROUTE);
  request.body<rtmsg>();
  TRYV(rtnl.dump(request.header, [&](const nlmsghdr* message) { routes.push_back(parse_route(message)); }));

  for (const ListedRoute& route : routes) {
    if (route.device != link.index || !is_limitable(route)) continue;
    // IPv6 routes get at least 1280 bytes. An MTU of 0 removes the limit, which leaves the link's MTU.
    const int limit = route.header.rtm_family == AF_INET6 ? ipv6_route_mtu(mtu) : mtu;
    const uint32_t wanted = limit < link.mtu ? static_cast<uint32_t>(limit) : 0;
    if (route.mtu != wanted) TRYV(replace_route(rtnl, route, wanted, link.name));
  }
  return {};
}

Result<> set_interface_mtu(const InterfaceMtu& interface) {
  // The container may have stopped or left the network meanwhile, so a missing namespace or link is no error.
  if (!is_namespace(interface.ns_path)) return {};
  TRY(auto ns, NamespaceGuard::enter(interface.ns_path));
  TRY(const std::string name, find_interface(interface.address));
  TRY(auto rtnl, Rtnl::open());
  TRY(auto links, rtnl.list_links());
  const auto link = std::ranges::find(links, name, &LinkInfo::name);
  if (link == links.end()) return {};

  // A `link_mtu` of 0 leaves the interface unchanged. A narrow path limits only the routes, because the
  // interface would also drop the larger packets that arrive over wider paths.
  if (interface.link_mtu != 0 && interface.link_mtu != link->mtu) {
    TRYV(rtnl.set_mtu(name, interface.link_mtu));
    link->mtu = interface.link_mtu;
  }
  return limit_routes(rtnl, *link, interface.route_mtu);
}

}  // namespace

Task<Result<>> LinuxInterfaceMtus::set(std::vector<InterfaceMtu> interfaces) {
  return blocking(loop_, [interfaces = std::move(interfaces)] {
    Result<> first_error;
    for (const InterfaceMtu& interface : interfaces)
      if (auto set = set_interface_mtu(interface); first_error && !set) first_error = std::move(set);
    return first_error;
  });
}

}  // namespace panal
