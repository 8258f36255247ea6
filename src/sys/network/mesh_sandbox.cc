#include "sys/network/mesh_sandbox.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "network/ipv4.h"
#include "network/probe_packet.h"
#include "network/tunnel_address.h"
#include "sys/netlink/link_kinds.h"
#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/neighbors.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/mesh_ipv6.h"
#include "sys/nft/conntrack.h"
#include "sys/nft/elements.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal {

using netlink::mesh_mac;
using nft::Bytes;
using nft::Family;
using nft::Transaction;

// The addresses of the veth pair between the host and the sandbox.
static constexpr const char* kGateway = "172.31.255.253";
static constexpr const char* kSandboxSide = "172.31.255.254";
// Replies are routed to this placeholder, and an egress rule replaces it with the ingress node's address.
static constexpr const char* kDummyHopMac = "02:42:00:00:00:01";
static constexpr uint32_t kMarkBase = 0x10000;  // A reply's mark is this plus the index of its ingress node.

static std::string mesh_host_table(const MeshTable& table) {
  return nft::mesh_node_table({kSandboxSide, mesh6::kSandboxSide}, table.subnet);
}

// The protocol becomes part of nft's input, so only known names may pass.
static bool has_known_protocol(const MeshPort& port) {
  return port.protocol == "tcp" || port.protocol == "udp" || port.protocol == "sctp";
}

// Returns the sets of nft::mesh_node_table() that hold the port.
static std::vector<const char*> host_sets_of(const MeshPort& port) {
  if (port.is_loopback) return {"pub_loopback"};
  std::vector<const char*> sets{"pub"};
  if (port.ipv6) sets.push_back("pub6");
  if (port.skips_loopback) sets.push_back("host_loopback");
  return sets;
}

std::string mesh_host_ruleset(const MeshTable& table) {
  std::string out = mesh_host_table(table);
  for (const MeshPort& port : table.ports) {
    if (!has_known_protocol(port)) continue;
    for (const char* set : host_sets_of(port))
      out += fmt::format("add element inet mesh {} {{ {} . {} }}\n", set, port.protocol, port.published);
  }
  return out;
}

using ElementLists = std::map<std::string, std::string>;  // A comma-separated list for each set or map.

static std::string element_additions(const ElementLists& elements) {
  std::string out;
  for (const auto& [set, list] : elements) out += fmt::format("add element {} {{ {} }}\n", set, list);
  return out;
}

static std::string connection_elements(const MeshTable& table) {
  ElementLists elements;
  for (const MeshNode& node : table.nodes) {
    const std::string mac = mesh_mac(node.mesh_address);
    elements["inet mesh zones"] += fmt::format("{} : {},", mac, node.index);
    elements["inet mesh node"] += fmt::format("{} : {},", mac, kMarkBase + node.index);
  }
  for (const MeshTask& task : table.tasks) {
    // The address becomes part of nft's input, so only a valid one may pass.
    const auto address = parse_ip4(task.address);
    if (!address) continue;
    const std::string ipv4 = format_ip4(*address);
    elements["inet mesh live4"] += ipv4 + ",";
    elements["inet mesh live6"] += mesh6::ipv6_of(ipv4) + ",";
  }
  return element_additions(elements);
}

// Returns the elements that lead a new connection to a task, as replace_mesh_elements() programs them.
static std::string endpoint_elements(const MeshTable& table) {
  ElementLists elements;
  for (const std::string& vip : table.vips)
    if (const auto address = parse_ip4(vip)) elements["inet mesh vips4"] += format_ip4(*address) + ",";
  for (const MeshPort& port : table.ports) {
    if (port.targets.empty() || !has_known_protocol(port)) continue;
    const int slots = nft::slots_for(port.targets.size());
    elements["inet mesh svc"] += fmt::format("{} . {} : goto n{},", port.protocol, port.published, slots);
    for (int slot = 0; slot < slots; ++slot) {
      const auto& target = port.targets[static_cast<size_t>(slot) % port.targets.size()];
      const auto address = parse_ip4(target.address);
      if (!address) continue;
      const auto element = [&](const std::string& ip) {
        return fmt::format("{} . {} : {} . {},", port.published, slot, ip, target.port);
      };
      elements["inet mesh ep4" + port.protocol] += element(format_ip4(*address));
      if (port.ipv6)
        elements["inet mesh ep6" + port.protocol] += element(mesh6::ipv6_of(format_ip4(*address)));
    }
  }
  return element_additions(elements);
}

std::string mesh_sandbox_ruleset(const MeshTable& table) {
  std::string out = nft::mesh_sandbox_tables(table.subnet, kGateway) + connection_elements(table) +
                    endpoint_elements(table);
  std::string macs;
  for (const MeshNode& node : table.nodes)
    macs += fmt::format("{} : {},", kMarkBase + node.index, mesh_mac(node.mesh_address));
  if (!macs.empty()) out += "add element netdev steer mac { " + macs + " }\n";
  return out;
}

std::vector<std::string> mesh_sandbox_ruleset_parts(const MeshTable& table) {
  std::vector<std::string> parts = nft::mesh_sandbox_table_parts(table.subnet, kGateway);
  parts.front() += connection_elements(table) + kDeleteSteeringTable;
  return parts;
}

// ---- The sandbox

VxlanDevice mesh_device(const std::string& sandbox, const MeshTable& table) {
  return {.sandbox = sandbox,
          .name = "mesh0",
          .vni = kMeshVni,
          .port = table.port,
          .local_address = table.self.node_address,
          .mac = mesh_mac(table.self.mesh_address)};
}

// In the WireGuard tunnel, a VXLAN packet must also fit the tunnel's MTU.
static int mesh_device_mtu(const MeshTable& table) {
  return is_tunnel_address(table.self.node_address) ? std::min(table.mtu, kTunnelOverlayMtu) : table.mtu;
}

// Configures the sandbox's two interfaces and their routes. Call it in the sandbox.
static Result<> configure_sandbox(const MeshTable& table) {
  TRY(auto rtnl, Rtnl::open());
  // Packets keep the client's source address, so those from other nodes would fail the reverse path check.
  for (const char* name : {"gw0", "mesh0"})
    TRYV(sysctl(std::string("net/ipv4/conf/") + name + "/rp_filter", "0"));
  TRYV(rtnl.add_address("gw0", std::string(kSandboxSide) + "/30"));
  TRYV(rtnl.set_up("gw0"));
  TRYV(rtnl.add_route({.via = kGateway, .device = "gw0"}));
  TRYV(rtnl.set_mtu("mesh0", mesh_device_mtu(table)));
  TRYV(rtnl.add_address("mesh0", table.self.mesh_address + "/32"));
  TRYV(rtnl.set_up("mesh0"));

  // Marked replies use routing table 100, whose next hop is the placeholder for their ingress node.
  const std::string hop = table.subnet.substr(0, table.subnet.rfind('.')) + ".254";
  TRYV(netlink::set_neighbor(rtnl, "mesh0", hop, kDummyHopMac));
  TRYV(rtnl.add_rule({.mark = kMarkBase, .table = 100}));
  TRYV(rtnl.add_route({.via = hop, .device = "mesh0", .table = 100, .onlink = true}));
  // While the device is being replaced, replies must not follow the default route to the host.
  TRYV(rtnl.add_route({.table = 100, .metric = 4000, .blackhole = true}));
  // Addresses in the subnet without a route of their own must not follow the default route to the host. The
  // packets are dropped silently, so that a new connection waits for the device instead of failing. Those
  // for a task that no longer exists are rejected before they are routed.
  TRYV(rtnl.add_route({.destination = table.subnet, .metric = 4000, .blackhole = true}));
  return mesh6::configure_sandbox(rtnl, table, hop, kDummyHopMac);
}

// Another program, such as NetworkManager, may have removed the address from an existing interface.
static Result<> ensure_gateway_address(Rtnl& host) {
  const std::string address = std::string(kGateway) + "/30";
  TRY(const auto present, host.addresses(kMeshGatewayInterface));
  if (std::ranges::find(present, address) != present.end()) return {};
  TRYV(host.set_up(kMeshGatewayInterface));
  return host.add_address(kMeshGatewayInterface, address);
}

Result<MeshStatus> ensure_mesh_sandbox(const std::string& sandbox, const MeshTable& table) {
  if (!is_namespace(sandbox)) TRYV(create_net_namespace(sandbox));
  Fd sandbox_fd(::open(sandbox.c_str(), O_RDONLY | O_CLOEXEC));
  if (!sandbox_fd) return fail(sys_error(errno, "open", sandbox));
  // In the sandbox, gw0 is the veth end that leads to the host, and mesh0 is the VXLAN device.
  bool has_gateway = false;
  {
    TRY(auto rtnl, Rtnl::enter(sandbox));
    has_gateway = rtnl.index("gw0") != 0;
    TRYV(rtnl.set_up("lo"));
    TRYV(sysctl("net/ipv4/ip_forward", "1"));
    for (const char* name : {"all", "default"})
      TRYV(sysctl(std::string("net/ipv4/conf/") + name + "/rp_filter", "0"));
  }

  TRY(auto host, Rtnl::open());
  // Create the veth pair, after removing a leftover end on the host.
  if (!has_gateway) {
    TRYV(host.remove(kMeshGatewayInterface));
    TRYV(netlink::add_veth(host, kMeshGatewayInterface, "gw0", sandbox_fd.get(), /*peer_mac=*/"",
                           /*mtu=*/1500, /*master=*/""));
    TRYV(host.set_group(kMeshGatewayInterface, nft::kBridgeGroup));
    // This lets connections to published ports on 127.0.0.1 be routed into the sandbox.
    TRYV(sysctl("net/ipv4/conf/panal-gw/route_localnet", "1"));
  }
  TRYV(ensure_gateway_address(host));
  TRYV(mesh6::configure_node(host));
  TRY(const bool has_mesh, ensure_vxlan(mesh_device(sandbox, table)));

  // A table's comment is a hash of its rules, so a table of another version counts as missing.
  const bool node_rules = nft::table_comment(kMeshTable) == nft::version_comment_of(mesh_host_table(table));
  TRY(auto ns, NamespaceGuard::enter(sandbox));
  TRYV(configure_sandbox(table));
  const bool sandbox_rules = nft::table_exists(kMeshSteeringTable) &&
                             nft::table_comment(kMeshTable) ==
                                 nft::version_comment_of(nft::mesh_sandbox_tables(table.subnet, kGateway));
  return MeshStatus{
      .rules = node_rules && sandbox_rules, .links = has_gateway && has_mesh, .sandbox_rules = sandbox_rules};
}

Result<> delete_mesh_sandbox(const std::string& sandbox) {
  TRY(auto rtnl, Rtnl::open());
  TRYV(rtnl.remove(kMeshGatewayInterface));
  // This frees the VXLAN port at once. Otherwise the device disappears with the namespace.
  if (auto sandbox_rtnl = Rtnl::enter(sandbox)) (void)sandbox_rtnl->remove("mesh0");
  return unpin_namespace(sandbox);
}

// ---- Routes and elements

// Adds the IPv4 subnets to the set `overlays4`, merged into disjoint ranges. The kernel rejects overlapping
// ranges, and a removed network can briefly overlap its successor.
static void add_overlay_subnets(Transaction& transaction, const std::vector<std::string>& subnets) {
  std::map<uint32_t, uint64_t> ranges;  // From the first address to the end.
  for (const auto& text : subnets) {
    const auto subnet = netlink::parse_address(text);
    if (!subnet || subnet->family != AF_INET) continue;
    uint32_t first = 0;
    std::memcpy(&first, subnet->bytes.data(), sizeof first);
    first = ntohl(first);
    ranges[first] = std::max(ranges[first], first + (uint64_t{1} << (32 - subnet->prefix)));
  }
  const auto key = [](uint64_t address) {
    // The end is exclusive, so it can be 2^32, which does not fit in a key.
    return Bytes().u32(htonl(static_cast<uint32_t>(std::min<uint64_t>(address, UINT32_MAX)))).data();
  };
  for (auto it = ranges.begin(); it != ranges.end();) {
    auto [first, end] = *it;
    for (++it; it != ranges.end() && it->first <= end; ++it) end = std::max(end, it->second);
    transaction.add_range(Family::kInet, "mesh", "overlays4", key(first), key(end));
  }
}

// Replaces the elements of the sandbox's sets and maps, which nft::mesh_sandbox_tables() defines.
static Result<> replace_mesh_elements(const MeshTable& table) {
  Transaction transaction;
  for (const char* set : {"zones", "node", "svc", "ep4tcp", "ep4udp", "ep4sctp", "live4", "refusing4",
                          "ep6tcp", "ep6udp", "ep6sctp", "live6", "refusing6", "vips4", "overlays4"})
    transaction.flush(Family::kInet, "mesh", set);
  transaction.flush(Family::kNetdev, "steer", "mac");
  // The source MAC address identifies a connection's ingress node. It selects a conntrack zone and a mark,
  // and the steering table maps the mark of a reply back to that address.
  for (const auto& node : table.nodes) {
    const std::string mac = Bytes().mac(mesh_mac(node.mesh_address)).data();
    transaction.add(Family::kInet, "mesh", "zones", mac,
                    Bytes().u16(static_cast<uint16_t>(node.index)).data());
    transaction.add(Family::kInet, "mesh", "node", mac, Bytes().u32(kMarkBase + node.index).data());
    transaction.add(Family::kNetdev, "steer", "mac", Bytes().u32(kMarkBase + node.index).data(), mac);
  }
  // Packets for a mesh address that is not in these sets are rejected.
  for (const auto& task : table.tasks) {
    transaction.add(Family::kInet, "mesh", "live4", Bytes().ip4(task.address).data());
    transaction.add(Family::kInet, "mesh", "live6", Bytes().ip(mesh6::ipv6_of(task.address)).data());
  }
  for (const auto& vip : table.vips) transaction.add(Family::kInet, "mesh", "vips4", Bytes().ip4(vip).data());
  add_overlay_subnets(transaction, table.overlay_subnets);
  for (const auto& port : table.ports) {
    if (port.targets.empty()) continue;
    // The chain "n<slots>" picks a slot at random, and the targets repeat to fill all slots.
    const int slots = nft::slots_for(port.targets.size());
    // The endpoint maps translate a published port and a slot to a task's address and port.
    for (int slot = 0; slot < slots; ++slot) {
      const auto& target = port.targets[static_cast<size_t>(slot) % port.targets.size()];
      const std::string key = Bytes().port(port.published).pad().u32(static_cast<uint32_t>(slot)).data();
      transaction.add(Family::kInet, "mesh", "ep4" + port.protocol, key,
                      Bytes().ip4(target.address).port(target.port).pad().data());
      if (port.ipv6)
        transaction.add(Family::kInet, "mesh", "ep6" + port.protocol, key,
                        Bytes().ip(mesh6::ipv6_of(target.address)).port(target.port).pad().data());
    }
    // The map "svc" sends the packets for this protocol and port to that chain.
    transaction.add_goto(Family::kInet, "mesh", "svc",
                         Bytes().protocol(port.protocol).pad().port(port.published).pad().data(),
                         "n" + std::to_string(slots));
  }
  return transaction.commit();
}

// With nft::mesh_routed_steering_tables(), each ingress node has a routing table, whose number is its mark.
// Every packet is compared with a rule for each node, so this variant is only a fallback. The rule of a node
// that has left is harmless, because no packet gets its mark. Call it in the sandbox.
static Result<> program_reply_routes(Rtnl& rtnl, const MeshTable& table) {
  if (!nft::table_exists({Family::kInet, "steer"})) return {};
  const auto add = [&rtnl](uint32_t mark, const std::string& all_sources,
                           const std::string& via) -> Result<> {
    TRYV(rtnl.add_route({.via = via, .device = "mesh0", .table = mark, .onlink = true}));
    return rtnl.add_rule({.source = all_sources,
                          .mark = mark,
                          .table = mark,
                          .is_exact_mark = true,
                          .priority = kDefaultRulePriority - 1});
  };
  const bool has_ipv6 = mesh6::is_available();
  for (const auto& node : table.nodes) {
    TRYV(add(kMarkBase + node.index, "0.0.0.0/0", node.mesh_address));
    if (has_ipv6) TRYV(add(kMarkBase + node.index, "::/0", mesh6::ipv6_of(node.mesh_address)));
  }
  return {};
}

// Programs the FDB and neighbor entries of the other nodes and the routes to their tasks, and removes stale
// FDB entries and routes. Call it in the sandbox. There may be thousands of nodes, so only missing FDB and
// neighbor entries are added.
static Result<> program_mesh_routes(Rtnl& rtnl, const MeshTable& table) {
  TRY(auto fdb, netlink::list_fdb(rtnl, "mesh0"));
  TRY(const mesh6::NeighborTable known, netlink::list_neighbors(rtnl, "mesh0"));
  // Each wanted entry is erased from `fdb`, and each wanted route from `stale`, so only stale ones remain.
  std::map<uint32_t, const MeshNode*> nodes;
  for (const auto& node : table.nodes) {
    nodes[node.index] = &node;
    const netlink::FdbEntry entry{mesh_mac(node.mesh_address), node.node_address};
    if (!fdb.erase(entry)) TRYV(netlink::set_fdb(rtnl, "mesh0", entry.mac, entry.destination));
    if (!mesh6::has_neighbor(known, node.mesh_address, entry.mac))
      TRYV(netlink::set_neighbor(rtnl, "mesh0", node.mesh_address, entry.mac));
  }
  for (const auto& entry : fdb) TRYV(netlink::remove_fdb(rtnl, "mesh0", entry.mac, entry.destination));
  TRY(auto old, rtnl.routes_through("mesh0"));
  std::set<std::string> stale(old.begin(), old.end());
  for (const auto& task : table.tasks) {
    if (task.local) continue;
    const auto via = nodes.find(task.node_index);
    if (via == nodes.end()) continue;
    stale.erase(task.address + "/32");
    TRYV(rtnl.add_route({.destination = task.address + "/32",
                         .via = via->second->mesh_address,
                         .device = "mesh0",
                         .onlink = true,
                         .mtu = static_cast<uint32_t>(via->second->mtu)}));
  }
  for (const auto& destination : stale)
    TRYV(rtnl.remove_route({.destination = destination, .device = "mesh0"}));
  TRYV(program_reply_routes(rtnl, table));
  return mesh6::program_routes(rtnl, table, known);
}

// Returns whether the FDB entries, IPv4 neighbors and IPv4 routes that program_mesh_routes() adds are
// present.
static Result<bool> are_mesh_routes_current(Rtnl& rtnl, const MeshTable& table) {
  TRY(const auto fdb, netlink::list_fdb(rtnl, "mesh0"));
  TRY(const auto neighbors, netlink::list_neighbors(rtnl, "mesh0"));
  TRY(const auto routes, rtnl.routes_through("mesh0"));
  for (const auto& node : table.nodes) {
    const std::string mac = mesh_mac(node.mesh_address);
    if (!fdb.contains({mac, node.node_address}) || !mesh6::has_neighbor(neighbors, node.mesh_address, mac))
      return false;
  }
  const std::set<std::string> routed(routes.begin(), routes.end());
  // A local task, and a task on a node that the table lacks, gets no route through the VXLAN device.
  return std::ranges::all_of(table.tasks, [&](const MeshTask& task) {
    return task.local || routed.contains(task.address + "/32") ||
           std::ranges::none_of(table.nodes, [&](const MeshNode& n) { return n.index == task.node_index; });
  });
}

// Replaces the published ports in the host's mesh table.
static Result<> program_node_ports(const MeshTable& table) {
  Transaction transaction;
  for (const char* set : {"pub", "pub6", "pub_loopback", "host_loopback"})
    transaction.flush(Family::kInet, "mesh", set);
  for (const auto& port : table.ports) {
    const std::string key = Bytes().protocol(port.protocol).pad().port(port.published).pad().data();
    for (const char* set : host_sets_of(port)) transaction.add(Family::kInet, "mesh", set, key);
  }
  return transaction.commit();
}

// Returns the published UDP ports that have at least one task, each with whether it is a loopback port.
static std::set<std::pair<uint16_t, bool>> udp_ports(const MeshTable& table) {
  std::set<std::pair<uint16_t, bool>> out;
  for (const auto& port : table.ports)
    if (port.protocol == "udp" && !port.targets.empty()) out.emplace(port.published, port.is_loopback);
  return out;
}

StaleMeshFlows stale_mesh_flows(const MeshTable& before, const MeshTable& after) {
  std::set<std::string> removed;
  for (const auto& port : before.ports)
    for (const auto& target : port.targets) removed.insert(target.address);
  for (const auto& port : after.ports)
    for (const auto& target : port.targets) removed.erase(target.address);

  StaleMeshFlows out{removed, {}};
  for (const auto& address : removed) out.removed_targets.insert(mesh6::ipv6_of(address));
  // A port that moves to loopback counts as new, which ends the flows of other hosts.
  const auto known = udp_ports(before);
  for (const auto& port : udp_ports(after))
    if (!known.contains(port)) out.new_udp_ports.insert(port.first);
  return out;
}

// A failed purge is harmless, because conntrack entries also expire.
Result<> program_mesh(const std::string& sandbox, const MeshTable& table, const StaleMeshFlows& stale) {
  // The host and the sandbox each have their own conntrack table, so both are purged.
  TRYV(program_node_ports(table));
  (void)nft::purge_udp_ports(stale.new_udp_ports);

  TRY(auto rtnl, Rtnl::enter(sandbox));
  TRYV(rtnl.set_mtu("mesh0", mesh_device_mtu(table)));
  TRYV(program_mesh_routes(rtnl, table));
  TRYV(replace_mesh_elements(table));
  (void)nft::purge_udp_ports(stale.new_udp_ports);
  (void)nft::purge_conntrack(stale.removed_targets);
  return {};
}

Result<> program_mesh_elements(const std::string& sandbox, const MeshTable& table) {
  TRYV(program_node_ports(table));
  TRY(auto rtnl, Rtnl::enter(sandbox));
  TRYV(program_reply_routes(rtnl, table));
  return replace_mesh_elements(table);
}

Result<MeshStatus> restore_mesh_links(const std::string& sandbox, const MeshTable& table) {
  TRY(MeshStatus status, ensure_mesh_sandbox(sandbox, table));
  status.rules &= status.links;  // The kernel deletes some rules together with their interface.
  TRY(auto rtnl, Rtnl::enter(sandbox));
  TRY(const bool is_current, are_mesh_routes_current(rtnl, table));
  status.links &= is_current;
  if (!status.links) TRYV(program_mesh_routes(rtnl, table));
  return status;
}

}  // namespace panal
