#include "sys/network/mesh_task_link.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>

#include "base/fd.h"
#include "base/text.h"
#include "io/mesh_protocols.h"
#include "sys/netlink/link_kinds.h"
#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/neighbors.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/mesh_ipv6.h"

namespace panal {

static constexpr uint32_t kResponseTable = 999;  // A routing table in a task's namespace.
// Packet marks in a task's namespace. The first selects the route that a response from a mesh port takes. The
// second bypasses the mesh, and is also a bit of the connection's mark.
static constexpr uint32_t kResponseLookupMark = 0x01000000, kHostPortMark = 0x02000000;

static std::string list_shared_ports(const MeshAttachPlan& plan) {
  std::vector<std::string> numbers;
  for (const auto& ports : plan.datagram_ports)
    if (ports.protocol == kUdpSharedWithHost) numbers.push_back(std::to_string(ports.first));
  return join(numbers, ", ");
}

// A response gets the mesh address as its source even if the request came through the host's port. Such a
// request is therefore translated to that address, so that conntrack recognizes and corrects the response.
static constexpr const char* kSharedPortRuleset = R"(table inet shared_ports {{
  chain requests {{
    type nat hook prerouting priority -100;
    iifname != "{0}" udp dport {{ {1} }} fib daddr type local meta mark set {2} fib saddr . mark oifname "{0}" goto translate
  }}
  chain translate {{
    ct mark set ct mark | {3}
    meta nfproto ipv4 dnat ip to {4}
    meta nfproto ipv6 dnat ip6 to {5}
  }}
  chain responses {{
    type route hook output priority -150;
    ct mark & {3} != 0 meta mark set {3}
  }}
}}
)";

std::string shared_port_ruleset(const MeshAttachPlan& plan) {
  const std::string ports = list_shared_ports(plan);
  if (ports.empty()) return "";
  return fmt::format(kSharedPortRuleset, plan.task_interface, ports, kResponseLookupMark, kHostPortMark,
                     plan.task_ip, mesh6::ipv6_of(plan.task_ip));
}

// A server that listens on all addresses sends a datagram without a source address, and the kernel takes one
// from the route. Such responses are therefore recognized by their source port. Other routes than the default
// one keep precedence, because clients on the task's other networks use the same port. `any_source` selects
// the IP version.
static Result<> route_datagram_responses(Rtnl& rtnl, const MeshAttachPlan& plan,
                                         const std::string& any_source, uint32_t table) {
  if (plan.datagram_ports.empty()) return {};
  // These rules follow those that match a source address.
  constexpr uint32_t kPriority = kDefaultRulePriority + 1;
  TRYV(rtnl.add_rule(
      {.source = any_source, .table = RT_TABLE_MAIN, .priority = kPriority, .skips_default_route = true}));
  for (const auto& ports : plan.datagram_ports)
    TRYV(rtnl.add_rule(
        {.source = any_source,
         .table = table,
         .priority = kPriority + 1,
         .protocol = static_cast<uint8_t>(ports.protocol == "sctp" ? IPPROTO_SCTP : IPPROTO_UDP),
         .first_source_port = ports.first,
         .last_source_port = ports.last}));
  if (list_shared_ports(plan).empty()) return {};

  // These rules precede those that match a source address, which each of the task's interfaces has.
  constexpr uint32_t kMarkPriority = kDefaultRulePriority - 1;
  TRYV(rtnl.add_rule({.source = any_source,
                      .mark = kResponseLookupMark,
                      .table = RT_TABLE_MAIN,
                      .priority = kMarkPriority - 1,
                      .skips_default_route = true}));
  TRYV(rtnl.add_rule(
      {.source = any_source, .mark = kResponseLookupMark, .table = table, .priority = kMarkPriority}));
  return rtnl.add_rule(
      {.source = any_source, .mark = kHostPortMark, .table = RT_TABLE_MAIN, .priority = kMarkPriority});
}

static Result<> configure_task_end(const MeshAttachPlan& plan, const std::string& subnet,
                                   const std::string& gateway) {
  const std::string& device = plan.task_interface;
  TRY(auto rtnl, Rtnl::enter(plan.ns_path));
  TRYV(rtnl.add_address(device, plan.task_ip + "/32"));
  TRYV(rtnl.set_up(device));
  TRYV(netlink::set_neighbor(rtnl, device, gateway, netlink::mesh_mac(gateway)));
  TRYV(rtnl.add_route({.via = gateway, .device = device, .onlink = true}));
  TRYV(rtnl.add_route({.destination = subnet, .via = gateway, .device = device, .onlink = true}));

  // Packets from the task's mesh address use the mesh, even if the client is in another network of the task.
  TRYV(rtnl.add_route({.via = gateway, .device = device, .table = kResponseTable, .onlink = true}));
  TRYV(rtnl.add_rule({.source = plan.task_ip + "/32", .table = kResponseTable}));
  TRYV(route_datagram_responses(rtnl, plan, "0.0.0.0/0", kResponseTable));
  // Strict reverse path filtering would drop the requests that kSharedPortRuleset translates.
  if (!list_shared_ports(plan).empty()) TRYV(sysctl("net/ipv4/conf/all/rp_filter", "2"));
  if (!mesh6::is_available()) return {};
  TRYV(mesh6::add_task_end(rtnl, device, plan.task_ip, gateway));
  return route_datagram_responses(rtnl, plan, "::/0", mesh6::kReplyTable);
}

Result<> connect_task_to_mesh(const std::string& sandbox, const MeshAttachPlan& plan,
                              const std::string& subnet, int mtu) {
  Fd container(::open(plan.ns_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!container) return fail(sys_error(errno, "open", plan.ns_path));
  const std::string& device = plan.sandbox_interface;
  const std::string task_mac = netlink::mesh_mac(plan.task_ip);
  // A task's gateway is the address .1 of its /24.
  const std::string gateway = plan.task_ip.substr(0, plan.task_ip.rfind('.')) + ".1";
  {
    TRY(auto rtnl, Rtnl::enter(sandbox));
    TRYV(rtnl.remove(device));
    TRYV(netlink::add_veth(rtnl, device, plan.task_interface, container.get(), task_mac, mtu, /*master=*/""));
    TRYV(sysctl("net/ipv4/conf/" + device + "/rp_filter", "0"));
    TRYV(rtnl.set_mac(device, netlink::mesh_mac(gateway)));
    TRYV(rtnl.add_address(device, gateway + "/32"));
    TRYV(rtnl.set_up(device));
    TRYV(rtnl.add_route({.destination = plan.task_ip + "/32", .device = device, .link_scope = true}));
    TRYV(netlink::set_neighbor(rtnl, device, plan.task_ip, task_mac));
    TRYV(mesh6::add_sandbox_end(rtnl, device, plan.task_ip));
  }
  return configure_task_end(plan, subnet, gateway);
}

}  // namespace panal
