#include "sys/network/mesh_ipv6.h"

#include "base/fd.h"
#include "base/text.h"
#include "sys/netlink/message.h"
#include "sys/nft/tables.h"

namespace panal::mesh6 {

static constexpr uint32_t kSteered = 0x10000, kSteeredTable = 100, kAnswerTable = 100;

std::string six_of(const std::string& four) {
  const auto address = netlink::parse_address(four);
  auto out = netlink::parse_address(std::string(nft::kMeshPrefix));
  if (!address || !out) return {};
  std::copy_n(address->bytes.begin(), 4, out->bytes.begin() + 12);
  std::array<char, INET6_ADDRSTRLEN> text;
  return ::inet_ntop(AF_INET6, out->bytes.data(), text.data(), text.size()) ? text.data() : "";
}

bool is_here() {
  const auto addresses = read_file("/proc/thread-self/net/if_inet6");
  return addresses && !addresses->empty();
}

bool is_reached() {
  const std::string addresses = read_file("/proc/thread-self/net/if_inet6").value_or("");
  for (const auto& line : split(addresses, '\n')) {
    const auto words = split(line, ' ');  // address, interface, prefix, scope, flags, name
    const bool global = line.find(" 00 ") != std::string::npos && !line.starts_with("0000000000000000");
    if (words.size() >= 6 && global && !line.ends_with(" panal-gw")) return true;
  }
  return false;
}

Result<> address_node(Rtnl& rtnl) {
  if (!is_here()) return {};
  TRYV(ipv6_sysctl("panal-gw", "accept_ra", "0"));
  return rtnl.add_address("panal-gw", std::string(kNodeSide) + "/126");
}

Result<> address_sandbox(Rtnl& rtnl, const MeshTable& table, const std::string& hop, const std::string& mac) {
  if (!is_here()) return {};
  TRYV(sysctl("net/ipv6/conf/all/forwarding", "1"));
  TRYV(rtnl.add_address("gw0", std::string(kSandboxSide) + "/126"));
  TRYV(rtnl.add_route({.via = kNodeSide, .device = "gw0"}));
  TRYV(rtnl.add_address("mesh0", six_of(table.self.mesh_address) + "/128"));
  TRYV(rtnl.set_neighbour("mesh0", six_of(hop), mac));
  TRYV(rtnl.add_rule({.source = "::/0", .mark = kSteered, .table = kSteeredTable}));
  TRYV(rtnl.add_route({.via = six_of(hop), .device = "mesh0", .table = kSteeredTable, .onlink = true}));
  return rtnl.add_route(
      {.destination = std::string(nft::kMeshPrefix) + "/96", .metric = 4000, .unreachable = true});
}

bool is_known(const Known& known, const std::string& address, const std::string& mac) {
  const auto at = known.find(address);
  return at != known.end() && at->second == mac;
}

Result<> put_links(Rtnl& rtnl, const MeshTable& table, const Known& known) {
  if (!is_here()) return {};
  std::map<uint32_t, std::string> nodes;
  for (const auto& node : table.nodes) {
    const std::string mac = netlink::mesh_mac(node.mesh_address), address = six_of(node.mesh_address);
    nodes[node.index] = address;
    if (!is_known(known, address, mac)) TRYV(rtnl.set_neighbour("mesh0", address, mac));
  }
  TRY(const auto old, rtnl.routes_via("mesh0", AF_INET6));
  std::set<std::string> stale;
  for (const auto& destination : old)
    if (destination.starts_with(nft::kMeshPrefix) && destination.ends_with("/128")) stale.insert(destination);
  stale.erase(six_of(table.self.mesh_address) + "/128");
  for (const auto& task : table.tasks) {
    const auto via = nodes.find(task.node_index);
    if (task.local || via == nodes.end()) continue;
    const std::string destination = six_of(task.address) + "/128";
    stale.erase(destination);
    TRYV(rtnl.add_route({.destination = destination, .via = via->second, .device = "mesh0", .onlink = true}));
  }
  for (const auto& destination : stale)
    TRYV(rtnl.remove_route({.destination = destination, .device = "mesh0"}));
  return {};
}

Result<> add_sandbox_end(Rtnl& rtnl, const std::string& device, const std::string& task) {
  if (!is_here()) return {};
  const std::string gateway = task.substr(0, task.rfind('.')) + ".1";
  TRYV(rtnl.add_address(device, six_of(gateway) + "/128"));
  TRYV(rtnl.add_route({.destination = six_of(task) + "/128", .device = device}));
  return rtnl.set_neighbour(device, six_of(task), netlink::mesh_mac(task));
}

Result<> add_task_end(Rtnl& rtnl, const std::string& device, const std::string& task,
                      const std::string& gateway) {
  if (!is_here()) return {};
  const std::string own = six_of(task) + "/128";
  if (!rtnl.add_address(device, own)) return {};  // the user wants no IPv6 in there
  TRYV(rtnl.set_neighbour(device, six_of(gateway), netlink::mesh_mac(gateway)));
  TRYV(rtnl.add_route({.via = six_of(gateway), .device = device, .table = kAnswerTable, .onlink = true}));
  return rtnl.add_rule({.source = own, .table = kAnswerTable});
}

}  // namespace panal::mesh6
