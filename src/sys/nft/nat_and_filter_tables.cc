#include "sys/nft/nat_and_filter_tables.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "base/text.h"
#include "model/swarm_ports.h"
#include "network/tunnel_address.h"

namespace panal::nft {

int slots_for(size_t endpoints) {
  if (endpoints <= static_cast<size_t>(kExactChains)) return static_cast<int>(endpoints);
  // Endpoints repeat to fill the slots. With at least four slots for each, their shares are nearly equal.
  for (const int wide : {256, 1024, 4096})
    if (endpoints * 4 <= static_cast<size_t>(wide)) return wide;
  return 4096;
}

void for_each_slot_count(const std::function<void(int slots)>& fn) {
  for (int n = 1; n <= kExactChains; ++n) fn(n);
  for (const int n : {256, 1024, 4096}) fn(n);
}

// A table's comment is a hash of its text, so that the daemon can replace another version's table at startup.
static std::string version_of(const std::string& body) {
  uint64_t hash = 14695981039346656037ull;  // FNV-1a
  for (const char c : body) hash = (hash ^ static_cast<uint8_t>(c)) * 1099511628211ull;
  return fmt::format("{}{:016x}", kCommentPrefix, hash);
}

// Returns nft input that replaces `table` with `body`.
static std::string replacement(std::string_view table, const std::string& version, const std::string& body) {
  // The table is declared before it is deleted, so that the deletion cannot fail if it does not exist.
  return fmt::format("table {0} {{ }}\ndelete table {0}\ntable {0} {{\n  comment \"{1}\"\n{2}}}\n", table,
                     version, body);
}

static std::string versioned(std::string_view table, const std::string& body) {
  return replacement(table, version_of(body), body);
}

std::string version_comment_of(const std::string& text) {
  const size_t at = text.find(kCommentPrefix);
  return text.substr(at, kCommentPrefix.size() + 16);
}

// With br_netfilter, connections within a bridge reach `postrouting` without an input interface ("iif 0").
// Containers could pass as a node, by spoofing its address or through masquerading, so `guard` and `forward`
// drop their VXLAN packets too. Those rules precede the general test of the connection state, so `forward`
// accepts established TCP connections early, which spares most packets all set lookups.
//
// The sets and maps, most of them with one variant for each IP version:
//   hairpin           the pair {bridge, bridge}, which matches traffic that stays on one bridge
//   internal          bridges that may not exchange traffic with other interfaces
//   nonat, snat       bridges that are not masqueraded, or that use a fixed source address
//   unprotected       bridges whose containers other hosts may reach on every port
//   routed            bridges whose containers accept ICMP from anywhere
//   open              container ports that are reachable by routing, without NAT
//   trusted           the pairs {interface, bridge} that may use direct routing
//   trusting          bridges that allow direct routing from every interface
//   direct            container ports that are reachable by direct routing, besides NAT
//   pub_any, pub_ip   ports that are published on all host addresses, or on one
//   vxlan_port, nodes the VXLAN port, and the nodes that may send to it
// `guard` also drops loopback addresses on other interfaces, which route_localnet would let through. Packets
// with a link-local source cannot be forwarded, so `publish` leaves them to the daemon's relay.
std::string engine_table() {
  return versioned("inet engine", fmt::format(R"(  set hairpin  {{ type ifname . ifname; }}
  set internal {{ type ifname; }}
  set nonat4   {{ type ifname; }}
  set nonat6   {{ type ifname; }}
  set unprotected4 {{ type ifname; }}
  set unprotected6 {{ type ifname; }}
  set routed4  {{ type ifname; }}
  set routed6  {{ type ifname; }}
  set trusted  {{ type ifname . ifname; }}
  set trusting {{ type ifname; }}
  set direct4  {{ type ipv4_addr . inet_proto . inet_service; }}
  set direct6  {{ type ipv6_addr . inet_proto . inet_service; }}
  map snat4    {{ type ifname : ipv4_addr; }}
  map snat6    {{ type ifname : ipv6_addr; }}
  set open4    {{ type ipv4_addr . inet_proto . inet_service; }}
  set open6    {{ type ipv6_addr . inet_proto . inet_service; }}
  map pub_any4 {{ type inet_proto . inet_service : ipv4_addr . inet_service; }}
  map pub_ip4  {{ type ipv4_addr . inet_proto . inet_service : ipv4_addr . inet_service; }}
  map pub_any6 {{ type inet_proto . inet_service : ipv6_addr . inet_service; }}
  map pub_ip6  {{ type ipv6_addr . inet_proto . inet_service : ipv6_addr . inet_service; }}
  set vxlan_port {{ type inet_service; }}
  set nodes4   {{ type ipv4_addr; }}
  set nodes6   {{ type ipv6_addr; }}
  chain input {{
    type filter hook input priority -10; policy accept;
    udp dport @vxlan_port ip saddr != @nodes4 iifname != "lo" drop
    udp dport @vxlan_port ip6 saddr != @nodes6 iifname != "lo" drop
  }}
  chain publish {{
    ip6 daddr ::1 return
    ip6 saddr fe80::/10 return
    dnat ip to ip daddr . meta l4proto . th dport map @pub_ip4
    dnat ip to meta l4proto . th dport map @pub_any4
    dnat ip6 to ip6 daddr . meta l4proto . th dport map @pub_ip6
    dnat ip6 to meta l4proto . th dport map @pub_any6
  }}
  chain prerouting {{
    type nat hook prerouting priority -100; policy accept;
    fib daddr type local jump publish
  }}
  chain output {{
    type nat hook output priority -100; policy accept;
    fib daddr type local jump publish
  }}
  chain postrouting {{
    type nat hook postrouting priority 100; policy accept;
    oifgroup {0} ip saddr 127.0.0.0/8 masquerade
    iifname . oifname @hairpin ct status dnat masquerade
    oifgroup {0} meta iif 0 ct status dnat fib saddr type != local masquerade
    iifgroup {0} oifgroup != {0} meta nfproto ipv4 iifname != @nonat4 ct status & dnat == 0 snat ip to iifname map @snat4
    iifgroup {0} oifgroup != {0} meta nfproto ipv6 iifname != @nonat6 ct status & dnat == 0 snat ip6 to iifname map @snat6
    iifgroup {0} iifname . oifname != @hairpin meta nfproto ipv4 iifname != @nonat4 masquerade
    iifgroup {0} iifname . oifname != @hairpin meta nfproto ipv6 iifname != @nonat6 masquerade
  }}
  chain guard {{
    type filter hook prerouting priority -300; policy accept;
    ip daddr 127.0.0.0/8 iifname != "lo" drop
    ip saddr 127.0.0.0/8 iifname != "lo" drop
    iifgroup {0} udp dport @vxlan_port ip saddr @nodes4 fib saddr . iif oif missing drop
    iifgroup {0} udp dport @vxlan_port ip6 saddr @nodes6 fib saddr . iif oif missing drop
  }}
  chain unprotected {{
    meta nfproto ipv4 oifname @unprotected4 accept
    meta nfproto ipv6 oifname @unprotected6 accept
  }}
  chain direct {{
    ip daddr . meta l4proto . th dport @direct4 accept
    ip6 daddr . meta l4proto . th dport @direct6 accept
    jump unprotected
  }}
  chain forward {{
    type filter hook forward priority 0; policy accept;
    iifgroup != {0} oifgroup != {0} return
    meta l4proto tcp ct state established accept
    iifname . oifname @hairpin accept
    iifgroup {0} udp dport @vxlan_port ip daddr @nodes4 ip saddr != @nodes4 drop
    iifgroup {0} udp dport @vxlan_port ip6 daddr @nodes6 ip6 saddr != @nodes6 drop
    ct state established,related accept
    ct state invalid drop
    iifname @internal drop
    oifname @internal drop
    oifgroup {0} ct status dnat accept
    ip daddr . meta l4proto . th dport @open4 accept
    ip6 daddr . meta l4proto . th dport @open6 accept
    meta nfproto ipv4 meta l4proto icmp oifname @routed4 accept
    meta nfproto ipv6 meta l4proto icmpv6 oifname @routed6 accept
    iifgroup != {0} jump unprotected
    iifname . oifname @trusted jump direct
    oifname @trusting jump direct
    oifgroup {0} drop
  }}
)",
                                              kBridgeGroup));
}

std::string isolation_table() {
  return versioned("bridge engine", fmt::format(R"(  chain forward {{
    type filter hook forward priority -200; policy accept;
    iifgroup {0} oifgroup {0} meta pkttype != host drop
  }}
)",
                                                kIsolatedGroup));
}

// A container can forge its addresses, so its own node decides by the bridge port whether it is a proxy. The
// check of frames from vxlan0 is for senders on nodes without this table. vxlan0 itself responds to requests
// for a neighbor's address, and sends none of them on.
std::string proxy_only_table(const OverlayProxies& proxies) {
  std::string rules;
  for (const std::string& prefix : proxies.local_interface_prefixes)
    rules += fmt::format("    iifname \"{0}*\" accept\n    oifname \"{0}*\" accept\n", prefix);
  if (!proxies.remote_macs.empty())
    rules += fmt::format(R"(    iifname "vxlan0" ether saddr {{ {0} }} accept
    oifname "vxlan0" ether daddr {{ {0} }} accept
    oifname "vxlan0" ether type arp accept
    oifname "vxlan0" icmpv6 type nd-neighbor-solicit accept
)",
                         join(std::vector(proxies.remote_macs.begin(), proxies.remote_macs.end()), ", "));
  return versioned(
      fmt::format("bridge {}", kProxyOnlyTable),
      fmt::format("  chain forward {{\n    type filter hook forward priority 0; policy drop;\n{}  }}\n",
                  rules));
}

// The chain precedes NAT, so it covers both the forwarded connections and those that the daemon relays.
std::string local_ports_table(const std::string& name, const HostPortSet& ports) {
  std::vector<std::string> elements;
  for (const auto& [protocol, port] : ports) elements.push_back(fmt::format("{} . {}", protocol, port));
  return versioned("inet " + name,
                   fmt::format(R"(  set ports {{ type inet_proto . inet_service; elements = {{ {} }} }}
  chain refuse {{
    meta l4proto tcp reject with tcp reset
    drop
  }}
  chain prerouting {{
    type filter hook prerouting priority -110; policy accept;
    ct state established,related accept
    iifname != "lo" iifgroup != {} meta l4proto . th dport @ports fib daddr type local goto refuse
  }}
)",
                               join(elements, ", "), kBridgeGroup));
}

// Returns an interface name in a form that is safe in nft input. The kernel allows almost any character in a
// name, so everything from the first unusual one on becomes a wildcard.
static std::string interface_pattern(const std::string& name) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  const auto end = std::ranges::find_if_not(name, is_plain);
  return std::string(name.begin(), end) + (end == name.end() ? "" : "*");
}

// Probes and their responses do not count as traffic. They are ARP frames, and the inner EtherType follows
// 28 bytes of UDP, VXLAN and MAC addresses. In the WireGuard tunnel, RPCs such as image transfers count too,
// so that the two nodes connect directly instead of through a relay. The PSH flag selects segments with data,
// and excludes bare ACKs and TCP keepalives.
//
// A set that rules update has no `size`. The kernel then limits it to 65,535 elements by itself, whereas it
// would allocate a megabyte for that size at once, and scan all of it every second.
std::string peer_traffic_table(uint16_t data_port, const std::string& vpn_device) {
  // Each encrypted network has its own VXLAN port.
  const std::string encrypted_ports =
      fmt::format("{}-{}", kFirstEncryptedPort, kFirstEncryptedPort + kEncryptedPorts - 1);
  std::string body = fmt::format(
      R"(  set sent4 {{ type ipv4_addr; flags dynamic,timeout; timeout 1m; }}
  set sent6 {{ type ipv6_addr; flags dynamic,timeout; timeout 1m; }}
  chain sent {{
    type filter hook output priority 0; policy accept;
    udp dport {vxlan_port} @th,224,16 != 0x806 meta nfproto ipv4 update @sent4 {{ ip daddr }}
    udp dport {vxlan_port} @th,224,16 != 0x806 meta nfproto ipv6 update @sent6 {{ ip6 daddr }}
    udp dport {encrypted_ports} @th,224,16 != 0x806 meta nfproto ipv4 update @sent4 {{ ip daddr }}
    udp dport {encrypted_ports} @th,224,16 != 0x806 meta nfproto ipv6 update @sent6 {{ ip6 daddr }}
    tcp dport {rpc_port} ip daddr {tunnel_subnet} tcp flags & psh != 0 update @sent4 {{ ip daddr }}
  }}
)",
      fmt::arg("vxlan_port", data_port), fmt::arg("encrypted_ports", encrypted_ports),
      fmt::arg("rpc_port", kPeerPort), fmt::arg("tunnel_subnet", kTunnelSubnet));
  if (!vpn_device.empty())
    body += fmt::format(R"(  chain input {{
    type filter hook input priority -10; policy accept;
    udp dport {} iifname != "{}" iifname != "lo" drop
  }}
)",
                        data_port, interface_pattern(vpn_device));
  return versioned("inet paths", body);
}

// The `guard` chain of the engine's table also covers panal-gw, which has route_localnet.
// `pub` and `pub6` hold the published ports. `host_loopback` exempts 127.0.0.0/8 for a port on which a host
// process listens there. The ports in `pub_loopback` are published only on 127.0.0.1.
std::string mesh_node_table(const SandboxAddress& sandbox, const std::string& subnet) {
  return versioned("inet mesh", fmt::format(R"(  set pub {{ type inet_proto . inet_service; }}
  set pub6 {{ type inet_proto . inet_service; }}
  set pub_loopback {{ type inet_proto . inet_service; }}
  set host_loopback {{ type inet_proto . inet_service; }}
  chain prerouting {{
    type nat hook prerouting priority -100; policy accept;
    fib daddr type local meta l4proto . th dport @pub meta nfproto ipv4 dnat ip to {0}
    ip6 daddr != ::1 ip6 saddr != fe80::/10 fib daddr type local meta l4proto . th dport @pub6 dnat ip6 to {1}
  }}
  chain output {{
    type nat hook output priority -100; policy accept;
    ip daddr 127.0.0.0/8 meta l4proto . th dport @host_loopback return
    ip daddr 127.0.0.1 meta l4proto . th dport @pub_loopback dnat ip to {0}
    fib daddr type local meta l4proto . th dport @pub meta nfproto ipv4 dnat ip to {0}
    ip6 daddr != ::1 ip6 saddr != fe80::/10 fib daddr type local meta l4proto . th dport @pub6 dnat ip6 to {1}
  }}
  chain postrouting {{
    type nat hook postrouting priority 100; policy accept;
    oifname "panal-gw" ip saddr 127.0.0.0/8 masquerade
    oifname "panal-gw" ip saddr {2} masquerade
    iifname "panal-gw" oifname "panal-gw" masquerade
    iifname "panal-gw" oifname != "panal-gw" masquerade
  }}
)",
                                            sandbox.ipv4, sandbox.ipv6, subnet));
}

// Returns the rules of the chain "n<slots>", which picks the task for a new connection to a published port.
// The chosen slot is stored in the packet mark and then in the connection mark, which identifies the endpoint
// if it refuses.
static std::string mesh_endpoint_rules(int slots) {
  constexpr int kMaxExhaustiveSlots = 6;
  const std::string random_slot = fmt::format("    meta mark set numgen random mod {}\n", slots);
  std::string unless_refusing;
  for (const char* family : {"4", "6"})
    unless_refusing += fmt::format(
        "    meta nfproto ipv{0} tcp dport . meta mark != @refusing{0} ct mark set meta mark dnat ip{1} to "
        "tcp "
        "dport . meta mark map @ep{0}tcp\n",
        family, *family == '6' ? "6" : "");
  std::string out;
  // One random attempt comes first. With many endpoints a second one follows, and with few each is tried in
  // turn. An attempt is skipped if its endpoint has recently refused a connection.
  if (slots > 1) out += random_slot + unless_refusing;
  if (slots > kMaxExhaustiveSlots) out += random_slot + unless_refusing;
  for (int slot = 0; slots > 1 && slots <= kMaxExhaustiveSlots && slot < slots; ++slot)
    out += fmt::format("    meta mark set {}\n", slot) + unless_refusing;
  // This is the fallback if all endpoints refuse or the protocol is not TCP. A concurrent update may have
  // removed the chosen slot, but slot 0 always exists.
  for (const std::string& last : {random_slot, std::string("    meta mark set 0\n")}) {
    out += last + "    ct mark set meta mark\n";
    for (const char* protocol : {"tcp", "udp", "sctp"}) {
      out += fmt::format("    dnat ip to {0} dport . meta mark map @ep4{0}\n", protocol);
      out += fmt::format("    dnat ip6 to {0} dport . meta mark map @ep6{0}\n", protocol);
    }
  }
  return out;
}

static std::string mesh_endpoint_chain(int slots) {
  return fmt::format("  chain n{} {{\n{}  }}\n", slots, mesh_endpoint_rules(slots));
}

// gw0 leads to the host, mesh0 to the other nodes, and each "t-*" interface to a local task. A connection
// mark from 0x10000 on identifies the ingress node, and a lower one is the slot that this node chose.
//   raw            selects the conntrack zone by the source MAC address
//   refusals       records the slot of a task that answered a SYN with a reset, which has sequence number 0
//   refuse_there   marks the sandbox's own rejections, so that they return through the ingress node
//   prerouting     sends a published port to the chain "n<slots>", which picks a task from the `ep` maps
//   between_tasks  refuses a connection from one task to another, except a ping. The sender's node decides by
//                  the interface, and the receiver's by the address, for senders on nodes without the chain.
//                  It is called from a NAT chain, which sees only the first packet of a connection.
//   dead           rejects packets for mesh addresses that are not in the `live` sets
//   classify       selects the mark by the source MAC address, copies it to replies, and calls `refusals` and
//                  `dead`. They share one hook, because each hook costs CPU time for every packet.
static std::string mesh_sandbox_body(const std::string& subnet, const std::string& node_side,
                                     const std::string& endpoint_chains) {
  std::string out = R"(  map zones { typeof ether saddr : ct zone; }
  map node { type ether_addr : mark; }
  map svc  { type inet_proto . inet_service : verdict; }
  set live4 { type ipv4_addr; }
  set live6 { type ipv6_addr; }
  set vips4 { type ipv4_addr; }
  set overlays4 { type ipv4_addr; flags interval; }
)";
  for (const char* protocol : {"tcp", "udp", "sctp"}) {
    out += fmt::format("  map ep4{0} {{ typeof {0} dport . meta mark : ip daddr . {0} dport; }}\n", protocol);
    out +=
        fmt::format("  map ep6{0} {{ typeof {0} dport . meta mark : ip6 daddr . {0} dport; }}\n", protocol);
  }
  for (const char* family : {"4", "6"})
    out += fmt::format(
        "  set refusing{} {{ typeof tcp dport . meta mark; flags dynamic,timeout; timeout 5s; }}\n", family);
  out += endpoint_chains;
  out += fmt::format(R"(  chain raw {{
    type filter hook prerouting priority -300; policy accept;
    iifname "mesh0" ct original zone set ether saddr map @zones
  }}
  chain refusals {{
    meta l4proto tcp ct direction reply ct mark < 0x10000 meta nfproto ipv4 update @refusing4 {{ ct original proto-dst . ct mark }}
    meta l4proto tcp ct direction reply ct mark < 0x10000 meta nfproto ipv6 update @refusing6 {{ ct original proto-dst . ct mark }}
  }}
  chain refuse_there {{
    type route hook output priority -150; policy accept;
    ct direction reply ct mark & 0x10000 != 0 meta mark set ct mark
  }}
  chain prerouting {{
    type nat hook prerouting priority -100; policy accept;
    iifname "gw0" fib daddr type local meta l4proto . th dport vmap @svc
    iifname "t-*" ip daddr @vips4 dnat ip to {2}
    iifname "t-*" ip daddr {0} goto between_tasks
    iifname "t-*" ip6 daddr {1}/96 goto between_tasks
    iifname "mesh0" ip saddr {0} ip daddr {0} goto between_tasks
    iifname "mesh0" ip6 saddr {1}/96 ip6 daddr {1}/96 goto between_tasks
  }}
  chain between_tasks {{
    meta l4proto != {{ icmp, icmpv6 }} goto dead
  }}
  chain dead {{
    fib daddr type local accept
    meta l4proto tcp reject with tcp reset
    reject with icmpx type port-unreachable
  }}
  chain classify {{
    type filter hook prerouting priority 0; policy accept;
    iifname "mesh0" ct direction original ct mark set ether saddr map @node
    iifname "t-*" ct direction reply meta mark set ct mark
    tcp sequence 0 tcp flags & (syn | ack | rst) == (ack | rst) jump refusals
    ip daddr {0} ip daddr != @live4 goto dead
    ip6 daddr {1}/96 ip6 daddr != @live6 goto dead
  }}
  chain postrouting {{
    type nat hook postrouting priority 100; policy accept;
    iifname "t-*" oifname "gw0" masquerade
    oifname "t-*" meta l4proto udp ip saddr @overlays4 masquerade
  }}
)",
                     subnet, kMeshPrefix, node_side);
  return out;
}

static std::string complete_mesh_sandbox_body(const std::string& subnet, const std::string& node_side) {
  std::string chains;
  for_each_slot_count([&chains](int slots) { chains += mesh_endpoint_chain(slots); });
  return mesh_sandbox_body(subnet, node_side, chains);
}

std::string mesh_sandbox_tables(const std::string& subnet, const std::string& node_side) {
  return versioned("inet mesh", complete_mesh_sandbox_body(subnet, node_side)) + mesh_steering_table();
}

std::vector<std::string> mesh_sandbox_table_parts(const std::string& subnet, const std::string& node_side) {
  constexpr int kChainsPerPart = 12;  // A chain takes about 8 KB of a message.
  const std::string version = version_of(complete_mesh_sandbox_body(subnet, node_side));
  std::vector<std::string> parts = {
      replacement("inet mesh", version, mesh_sandbox_body(subnet, node_side, ""))};
  int count = 0;
  for_each_slot_count([&](int slots) {
    if (count++ % kChainsPerPart == 0) parts.emplace_back();
    parts.back() += "table inet mesh {\n" + mesh_endpoint_chain(slots) + "}\n";
  });
  return parts;
}

// The rule replaces a reply's destination MAC address with that of the ingress node in its mark. It then
// clears the mark, which would otherwise also apply to the outer VXLAN packet.
std::string mesh_steering_table() {
  return R"(table netdev steer { }
delete table netdev steer
table netdev steer {
  map mac { type mark : ether_addr; }
  chain egress {
    type filter hook egress device "mesh0" priority 0; policy accept;
    meta mark != 0 ether daddr set meta mark map @mac meta mark set 0
  }
}
)";
}

// The map is unused, but lets the daemon program and watch the same table in both variants.
std::string mesh_routed_steering_tables() {
  return R"(table netdev steer { }
delete table netdev steer
table netdev steer {
  map mac { type mark : ether_addr; }
}
table inet steer { }
delete table inet steer
table inet steer {
  chain postrouting {
    type filter hook postrouting priority 200; policy accept;
    oifname "mesh0" meta mark set 0
  }
}
)";
}

std::string tunnel_table() {
  return versioned("inet tunnel", fmt::format(R"(  set encrypted {{ type inet_service; }}
  set permitted {{ type inet_service . ipv4_addr; }}
  chain input {{
    type filter hook input priority 0; policy accept;
    udp dport @encrypted udp dport . ip saddr != @permitted drop
  }}
  chain output {{
    type filter hook output priority -10; policy accept;
    udp dport @encrypted udp dport . ip daddr != @permitted drop
  }}
  chain forward {{
    type filter hook forward priority 0; policy drop;
    ip saddr {0} ip daddr {0} accept
  }}
)",
                                              kTunnelSubnet));
}

}  // namespace panal::nft
