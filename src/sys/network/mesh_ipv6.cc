#include "sys/network/mesh_ipv6.h"

#include "base/fd.h"
#include "base/text.h"
#include "network/overlay_mtu.h"
#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/neighbors.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal::mesh6 {

// In the sandbox, replies to other nodes have this mark and use kSteeringTable.
static constexpr uint32_t kSteeringMark = 0x10000;
static constexpr uint32_t kSteeringTable = 100;

std::string ipv6_of(const std::string& ipv4) {
  const auto address = netlink::parse_address(ipv4);
  auto out = netlink::parse_address(std::string(nft::kMeshPrefix));
  if (!address || !out) return {};
  std::copy_n(address->bytes.begin(), 4, out->bytes.begin() + 12);
  std::array<char, INET6_ADDRSTRLEN> text;
  return ::inet_ntop(AF_INET6, out->bytes.data(), text.data(), text.size()) ? text.data() : "";
}

bool is_available() {
  const auto addresses = read_file("/proc/thread-self/net/if_inet6");
  return addresses && !addresses->empty();
}

bool has_global_address() {
  const std::string addresses = read_file("/proc/thread-self/net/if_inet6").value_or("");
  for (const auto& line : split(addresses, '\n')) {
    const auto columns = split(line, ' ');  // Address, interface, prefix, scope, flags, name.
    // Scope 00 is global.
    const bool global = line.find(" 00 ") != std::string::npos && !line.starts_with("0000000000000000");
    if (columns.size() >= 6 && global && !line.ends_with(" panal-gw")) return true;
  }
  return false;
}

Result<> configure_node(Rtnl& rtnl) {
  if (!is_available()) return {};
  TRYV(ipv6_sysctl("panal-gw", "accept_ra", "0"));
  return rtnl.add_address("panal-gw", std::string(kNodeSide) + "/126");
}

Result<> configure_sandbox(Rtnl& rtnl, const MeshTable& table, const std::string& hop,
                           const std::string& mac) {
  if (!is_available()) return {};
  TRYV(sysctl("net/ipv6/conf/all/forwarding", "1"));
  TRYV(rtnl.add_address("gw0", std::string(kSandboxSide) + "/126"));
  TRYV(rtnl.add_route({.via = kNodeSide, .device = "gw0"}));
  TRYV(rtnl.add_address("mesh0", ipv6_of(table.self.mesh_address) + "/128"));
  TRYV(netlink::set_neighbor(rtnl, "mesh0", ipv6_of(hop), mac));
  TRYV(rtnl.add_rule({.source = "::/0", .mark = kSteeringMark, .table = kSteeringTable}));
  TRYV(rtnl.add_route({.via = ipv6_of(hop), .device = "mesh0", .table = kSteeringTable, .onlink = true}));
  // These fallbacks keep marked replies and unrouted mesh addresses off the default route to the host.
  TRYV(rtnl.add_route({.destination = "::/0", .table = kSteeringTable, .metric = 4000, .blackhole = true}));
  return rtnl.add_route(
      {.destination = std::string(nft::kMeshPrefix) + "/96", .metric = 4000, .blackhole = true});
}

bool has_neighbor(const NeighborTable& neighbors, const std::string& address, const std::string& mac) {
  const auto entry = neighbors.find(address);
  return entry != neighbors.end() && entry->second == mac;
}

Result<> program_routes(Rtnl& rtnl, const MeshTable& table, const NeighborTable& neighbors) {
  if (!is_available()) return {};
  std::map<uint32_t, Route> routes;  // To each node, without a destination.
  for (const auto& node : table.nodes) {
    const std::string mac = netlink::mesh_mac(node.mesh_address);
    const std::string address = ipv6_of(node.mesh_address);
    routes[node.index] = {.via = address,
                          .device = "mesh0",
                          .onlink = true,
                          .mtu = static_cast<uint32_t>(ipv6_route_mtu(node.mtu))};
    if (!has_neighbor(neighbors, address, mac)) TRYV(netlink::set_neighbor(rtnl, "mesh0", address, mac));
  }
  TRY(const auto old, rtnl.routes_through("mesh0", AF_INET6));
  std::set<std::string> stale;
  for (const auto& destination : old)
    if (destination.starts_with(nft::kMeshPrefix) && destination.ends_with("/128")) stale.insert(destination);
  // The kernel adds a route for the sandbox's own address, which must stay.
  stale.erase(ipv6_of(table.self.mesh_address) + "/128");
  for (const auto& task : table.tasks) {
    const auto to_node = routes.find(task.node_index);
    if (task.local || to_node == routes.end()) continue;
    Route route = to_node->second;
    route.destination = ipv6_of(task.address) + "/128";
    stale.erase(route.destination);
    TRYV(rtnl.add_route(route));
  }
  for (const auto& destination : stale)
    TRYV(rtnl.remove_route({.destination = destination, .device = "mesh0"}));
  return {};
}

Result<> add_sandbox_end(Rtnl& rtnl, const std::string& device, const std::string& task) {
  if (!is_available()) return {};
  // A task's gateway is the address .1 of its /24.
  const std::string gateway = task.substr(0, task.rfind('.')) + ".1";
  TRYV(rtnl.add_address(device, ipv6_of(gateway) + "/128"));
  TRYV(rtnl.add_route({.destination = ipv6_of(task) + "/128", .device = device}));
  return netlink::set_neighbor(rtnl, device, ipv6_of(task), netlink::mesh_mac(task));
}

Result<> add_task_end(Rtnl& rtnl, const std::string& device, const std::string& task,
                      const std::string& gateway) {
  if (!is_available()) return {};
  const std::string own = ipv6_of(task) + "/128";
  if (!rtnl.add_address(device, own)) return {};  // The user disabled IPv6 in the container.
  TRYV(netlink::set_neighbor(rtnl, device, ipv6_of(gateway), netlink::mesh_mac(gateway)));
  TRYV(rtnl.add_route({.via = ipv6_of(gateway), .device = device, .table = kReplyTable, .onlink = true}));
  return rtnl.add_rule({.source = own, .table = kReplyTable});
}

}  // namespace panal::mesh6
