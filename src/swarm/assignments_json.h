// The JSON encoding of swarm/assignments.h. Include this header only in .cc files.
#pragma once
#include "model/cluster_json.h"
#include "model/cluster_volume_json.h"
#include "swarm/assignments.h"
#include "swarm/local_ports.h"
#include "swarm/spec/closed_ports.h"

namespace panal {

// An entry of the swarm's node list: what other nodes need for overlay networks, the routing mesh, tunnels
// and path probes. Every node receives one for each other node, so it is kept small. Older releases decode it
// as a Node, so a key must not have another meaning there.
struct MeshNodeInfo {
  // Only the nodes up to this index have a hostname, a release and a state. They improve the reports of
  // failed paths, but would make the node list of a large swarm a third larger.
  static constexpr uint32_t kMaxDescribedIndex = 256;

  struct Identity {
    std::string id;
  };
  Identity meta;
  std::string address, mesh_address, data_address;
  uint32_t mesh_index = 0;
  NodeTransport transport;  // only the keys
  uint64_t raft_id = 0;     // only with a key; it leads a restarted manager to the others' tunnel addresses
  std::vector<std::string> public_addresses;  // only for a manager
  std::string hostname, release;
  bool is_down = false;
  bool has_closed_ports = false;
  // has_local_ports() for each transport, so that a switch changes no entry.
  bool has_local_ports_if_plain = false, has_local_ports_if_tunnel = false;

  MeshNodeInfo() = default;
  explicit MeshNodeInfo(const Node& n)
      : meta{n.meta.id},
        address(n.address),
        mesh_address(n.mesh_address),
        data_address(n.data_address),
        mesh_index(n.mesh_index),
        transport{.public_key = n.transport.public_key, .next_public_key = n.transport.next_public_key},
        raft_id(n.transport.public_key.empty() ? 0 : n.raft_id),
        has_closed_ports(wants_closed_ports(n)),
        has_local_ports_if_plain(has_local_ports(n, /*uses_tunnel=*/false)),
        has_local_ports_if_tunnel(has_local_ports(n, /*uses_tunnel=*/true)) {
    if (raft_id != 0) public_addresses = n.public_addresses;
    if (n.mesh_index > kMaxDescribedIndex) return;
    hostname = n.description.hostname;
    release = n.description.engine_version;
    is_down = n.state == NodeState::kDown;
  }
  Node as_node() && {
    Node n;
    n.meta.id = std::move(meta.id);
    n.address = std::move(address);
    n.mesh_address = std::move(mesh_address);
    n.data_address = std::move(data_address);
    n.mesh_index = mesh_index;
    n.transport = std::move(transport);
    n.raft_id = raft_id;
    n.public_addresses = std::move(public_addresses);
    n.description.hostname = std::move(hostname);
    n.description.engine_version = std::move(release);
    if (is_down) n.state = NodeState::kDown;
    if (has_closed_ports) n.spec.labels[kPublishLabel] = "no";
    if (has_local_ports_if_plain) n.spec.labels[kRoamingLabel] = "yes";
    n.description.has_battery = has_local_ports_if_tunnel;
    return n;
  }
};
template <class A>
void fields(A& a, MeshNodeInfo::Identity& i) {
  a("ID", i.id);
}
template <class A>
void fields(A& a, MeshNodeInfo& n) {
  a("Meta", n.meta);
  a.opt("Address", n.address);
  a.opt("MeshIndex", n.mesh_index);
  a.opt("MeshAddress", n.mesh_address);
  a.opt("DataAddress", n.data_address);
  a.opt("Transport", n.transport);
  a.opt("RaftID", n.raft_id);
  a.opt("PublicAddresses", n.public_addresses);
  a.opt("Hostname", n.hostname);
  a.opt("Release", n.release);
  a.opt("Down", n.is_down);
  a.opt("ClosedPorts", n.has_closed_ports);
  a.opt("LocalPorts", n.has_local_ports_if_plain);
  a.opt("LocalPortsInTunnel", n.has_local_ports_if_tunnel);
}
// Encodes or decodes a list of nodes with only the fields of MeshNodeInfo.
template <class A>
void mesh_nodes_field(A& a, std::string_view key, std::vector<Node>& nodes) {
  std::vector<MeshNodeInfo> rows(nodes.begin(), nodes.end());
  a(key, rows);
  if constexpr (A::kReading) {
    nodes.clear();
    for (auto& row : rows) nodes.push_back(std::move(row).as_node());
  }
}

template <class A>
void fields(A& a, EndpointRow& r) {
  a("Task", r.task_id);
  a("Service", r.service_id);
  a("ServiceName", r.service_name);
  a("Address", r.address);
  a("Node", r.node_id);
  a("NodeAddress", r.node_address);
  a("Names", r.names);
  a("TaskName", r.task_name);
  a.opt("Local", r.local);
  a("Serving", r.serving);
  a.opt("Hostnames", r.hostnames);
  a.opt("Stack", r.stack);
  a.opt("Starting", r.starting);
  a.opt("IPv6Disabled", r.ipv6_disabled);
  a.opt("ExposedPort", r.exposed_port);
}
template <class A>
void fields(A& a, StackServiceRow& r) {
  a("Service", r.service_id);
  a("Stack", r.stack);
  a("Names", r.names);
}
struct VipRow {
  std::string service, address;
};
template <class A>
void fields(A& a, VipRow& r) {
  a("Service", r.service);
  a("Address", r.address);
}
// Encodes or decodes a list of pairs as objects of type R, which has the members `service` and `address`.
template <class R, class A>
void pairs_field(A& a, std::string_view key, std::vector<std::pair<std::string, std::string>>& list) {
  std::vector<R> rows;
  rows.reserve(list.size());
  for (auto& [x, y] : list) rows.push_back({x, y});
  a(key, rows);
  if (!A::kReading) return;
  list.clear();
  for (auto& r : rows) list.emplace_back(r.service, r.address);
}
template <class A>
void fields(A& a, NetworkTable& t) {
  a("Network", t.network);
  a("Rows", t.rows);
  pairs_field<VipRow>(a, "Vips", t.vips);
  a.opt("StackServices", t.stack_services);
}
template <class A>
void fields(A& a, MeshRow& r) {
  a("Task", r.task_id);
  a("Service", r.service_id);
  a("Address", r.address);
  a("Node", r.node_id);
  a("Index", r.node_index);
  a("Serving", r.serving);
  a.opt("IPv6", r.ipv6);
}
template <class A>
void fields(A& a, Assignments& s) {
  a("Index", s.index);
  a("Tasks", s.tasks);
  a("Secrets", s.secrets);
  a("Configs", s.configs);
  a("Networks", s.networks);
  a.opt("Volumes", s.volumes);
  std::map<std::string, std::string> volume_names(s.volume_names.begin(), s.volume_names.end());
  a.opt("VolumeNames", volume_names);
  if constexpr (A::kReading) s.volume_names.assign(volume_names.begin(), volume_names.end());
  a("MeshSubnet", s.mesh_subnet);
  a.opt("MeshMTU", s.mesh_mtu);
  mesh_nodes_field(a, "MeshNodes", s.mesh_nodes);
  a("MeshRows", s.mesh_rows);
  a("MeshServices", s.mesh_services);
  // Managers reuse VipRow, so their node IDs are under the key "Service".
  pairs_field<VipRow>(a, "Managers", s.managers);
  a("Role", s.role);
  a.opt("Authorities", s.ca_bundle);
  transport_field(a, s.transport);
  a.opt("FloatingAddress", s.floating_address);
}

}  // namespace panal
