// Configures this node's overlay networks and routing mesh from the latest assignments. A network exists here
// only while a local container needs it.
#include <algorithm>

#include "agent/task_executor.h"
#include "base/fd.h"
#include "base/host_port.h"
#include "base/log.h"
#include "model/swarm_ports.h"
#include "network/address.h"
#include "network/overlay_options.h"
#include "network/paired_ipv6.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/allocator/ipv6_pool.h"

namespace panal {

static void log_failure(std::string_view action, const Result<>& result) {
  if (!result) log::warn("msg=\"failed to {}\" error=\"{}\"", action, result.error().message);
}

static OverlayPlan overlay_plan(const std::string& sandbox, const ClusterNetwork& n,
                                const std::string& underlay, uint16_t port) {
  OverlayPlan plan;
  plan.sandbox = sandbox;
  plan.vni = wire_vni(n.vni);
  plan.underlay_address = underlay;
  plan.port = n.encryption.port != 0 ? n.encryption.port : port;
  plan.mtu = parse_overlay_options(n.network.options).value_or(OverlayOptions{}).mtu;
  return plan;
}

// Creates a node-local network with swarm scope. Its settings come from the swarm or from a local config-only
// network.
Task<Result<>> TaskExecutor::ensure_local_network(const ClusterNetwork& n) {
  if (deps_.networks.all().contains(n.meta.id)) co_return Result<>{};
  co_await remove_idle_local_networks(assignments_);  // A removed network may have had the same name.
  Network local = n.network;
  local.id = n.meta.id;
  CO_TRYV(co_await deps_.networks.create(std::move(local)));
  co_return Result<>{};
}

Task<Result<>> TaskExecutor::ensure_overlay(const ClusterNetwork& n) {
  if (n.network.ingress) co_return Result<>{};
  if (!spans_nodes(n)) co_return co_await ensure_local_network(n);
  Network local = n.network;
  local.id = n.meta.id;
  local.vni = wire_vni(n.vni);
  local.pools = all_pools(n);
  CO_TRYV(co_await deps_.networks.adopt_cluster_network(local));
  CO_TRYV(co_await ensure_encryption(n.meta.id));  // Before any packet can be sent.
  if (overlays_.contains(n.meta.id)) co_return Result<>{};
  CO_TRY(const bool preexisted, co_await deps_.networks.kernel().ensure_overlay(overlay_plan(
                                    deps_.networks.sandbox_path(n.meta.id), n, address_, port_)));
  if (preexisted) preexisting_overlays_.insert(n.meta.id);
  overlays_.insert(n.meta.id);
  co_return Result<>{};
}

Task<Result<>> TaskExecutor::ensure_networks(const ClusterTask& task) {
  // The task can arrive here before its tables, secrets and configs are applied.
  const auto has_all = [](const std::vector<NamedReference>& refs, const std::vector<SecretObject>& objects) {
    return std::ranges::all_of(refs, [&](const NamedReference& r) {
      return std::ranges::any_of(objects, [&](const SecretObject& o) { return o.meta.id == r.id; });
    });
  };
  const auto is_known = [&] {
    return has_all(task.spec.container.secrets, assignments_.secrets) &&
           has_all(task.spec.container.configs, assignments_.configs) &&
           std::ranges::all_of(task.networks, [&](const TaskNetwork& n) {
             return std::ranges::any_of(assignments_.networks, [&](const NetworkTable& t) {
               return t.network.meta.id == n.network_id;
             });
           });
  };
  const MonoTime deadline = deps_.loop.now() + 15s;
  while (!is_known() && !interrupted_ && deps_.loop.now() < deadline)
    (void)co_await tables_applied_.wait(deps_.loop, 1s);
  auto lock = co_await mutex_.lock(deps_.loop);
  for (const auto& attachment : task.networks) {
    const NetworkTable* table = find_table(attachment.network_id);
    if (!table)
      co_return fail(Code::kUnavailable,
                     "network " + attachment.network_id + " is not known on this node yet");
    const ClusterNetwork network = table->network;
    if (network.network.ingress) {
      Network local = network.network;
      local.id = network.meta.id;
      CO_TRYV(co_await deps_.networks.adopt_cluster_network(local));
      if (!mesh_ready_) CO_TRYV(co_await apply_mesh(assignments_));
    } else {
      CO_TRYV(co_await ensure_overlay(network));
    }
  }
  co_return Result<>{};
}

Task<Result<>> TaskExecutor::apply_network(NetworkTable table) {
  if (table.network.network.ingress || !spans_nodes(table.network)) co_return Result<>{};
  CO_TRYV(co_await ensure_overlay(table.network));
  if (has_only_saved_tables() && preexisting_overlays_.contains(table.network.meta.id)) co_return Result<>{};
  std::vector<OverlayPeer> peers;
  const std::vector<IpamPool> pools = all_pools(table.network);
  for (const auto& row : table.rows) {
    if (row.local || row.node_address.empty()) continue;
    const std::string mac = mac_for_ip(parse_ip4(row.address).value_or(0));
    peers.push_back({row.address, mac, row.node_address});
    if (const auto ipv6 = paired_ipv6_address(pools, row.address); !ipv6.empty())
      peers.push_back({ipv6, mac, row.node_address});
  }
  co_return co_await deps_.networks.kernel().set_peers(deps_.networks.sandbox_path(table.network.meta.id),
                                                       peers);
}

Task<void> TaskExecutor::remove_mesh() {
  deps_.networks.mesh_ports().reconcile({});
  if (std::exchange(mesh_ready_, false))
    log_failure("remove the routing mesh", co_await deps_.networks.kernel().remove_mesh());
}

// Returns the mesh subnet and this node's address. An address from an earlier ingress network is ignored.
static std::pair<std::string, std::string> mesh_place(const Assignments& a, const std::string& node_id) {
  const auto subnet = parse_cidr(a.mesh_subnet);
  for (const auto& n : a.mesh_nodes)
    if (const auto ip = parse_ip4(n.mesh_address);
        n.meta.id == node_id && ip && subnet && subnet->contains(*ip))
      return {a.mesh_subnet, n.mesh_address};
  return {};
}

// Skips a port that a host process or a container already uses on this node.
void TaskExecutor::add_mesh_ports(const Assignments& a, MeshTable& table) {
  const auto is_published = [](const PortConfig& p) { return p.mode == "ingress" && p.published != 0; };
  const auto key_of = [](const PortConfig& p) { return MeshPorts::Key(p.protocol, p.published); };
  MeshPorts& host = deps_.networks.mesh_ports();
  std::set<MeshPorts::Key> published;
  for (const auto& s : a.mesh_services)
    for (const auto& p : s.ports)
      if (is_published(p)) published.insert(key_of(p));
  host.reconcile(published);

  for (const auto& s : a.mesh_services) {
    for (const auto& vip : s.vips) table.vips.push_back(vip.address.substr(0, vip.address.find('/')));
    const auto rows = reachable_endpoints(
        a.mesh_rows, [&](const MeshRow& r) { return r.serving && r.service_id == s.meta.id; });
    const bool ipv6 = !rows.empty() && std::ranges::all_of(rows, &MeshRow::ipv6);
    for (const auto& p : s.ports) {
      if (!is_published(p)) continue;
      const MeshPorts::Conflict conflict = host.conflict(key_of(p));
      if (conflict == MeshPorts::Conflict::kProcess || conflict == MeshPorts::Conflict::kContainer) continue;
      MeshPort port{static_cast<uint16_t>(p.published), p.protocol, {}};
      for (const MeshRow* row : rows) port.targets.push_back({row->address, static_cast<uint16_t>(p.target)});
      port.ipv6 = ipv6 && !host.has_ipv6_conflict(key_of(p));
      port.skips_loopback = conflict == MeshPorts::Conflict::kLoopbackProcess;
      table.ports.push_back(std::move(port));
    }
  }
}

Task<void> TaskExecutor::retry_mesh_ports() {
  if (!deps_.networks.mesh_ports().retry(deps_.loop.now())) co_return;
  auto lock = co_await mutex_.lock(deps_.loop);
  if (auto done = co_await apply_mesh(assignments_); !done)
    log::warn("msg=\"failed to publish a port that became free\" error=\"{}\"", done.error().message);
}

Task<Result<>> TaskExecutor::apply_mesh(const Assignments& a) {
  const auto place = mesh_place(a, node_id_);
  const bool has_moved = !place.first.empty() && place != mesh_place_;
  if (mesh_ready_ && (a.mesh_subnet.empty() || has_moved)) {  // The ingress network was removed or recreated.
    co_await remove_mesh();
    for (const auto& [id, n] : std::map(deps_.networks.all()))
      if (n.ingress) deps_.networks.retire_cluster_network(id);
  }
  if (place.first.empty()) co_return Result<>{};
  MeshTable table;
  table.subnet = a.mesh_subnet;
  for (const auto& n : a.mesh_nodes) {
    MeshNode node{n.mesh_index, n.mesh_address, data_address(n)};
    if (n.mesh_index == 0 || n.mesh_address.empty()) continue;
    if (n.meta.id == node_id_)
      table.self = node;
    else if (!n.address.empty())
      table.nodes.push_back(node);
  }
  if (table.self.mesh_address.empty()) co_return Result<>{};
  table.self.node_address = address_;
  table.port = port_;
  for (const auto& row : a.mesh_rows)
    table.tasks.push_back({row.address, row.node_index, row.node_id == node_id_});
  for (const auto& t : a.networks)
    if (spans_nodes(t.network) && !t.network.network.ingress)
      for (const auto& pool : t.network.network.pools) table.overlay_subnets.push_back(pool.subnet);
  add_mesh_ports(a, table);
  if (!mesh_ready_) {
    CO_TRY(mesh_preexisted_, co_await deps_.networks.kernel().ensure_mesh(table));
    mesh_ready_ = true;
    mesh_place_ = place;
  }
  if (has_only_saved_tables() && mesh_preexisted_) co_return Result<>{};
  co_return co_await deps_.networks.kernel().set_mesh(table);
}

void TaskExecutor::record_local_endpoints(const NetworkTable& table) {
  auto& tasks = local_endpoints_[table.network.meta.id];
  tasks.clear();
  for (const auto& row : table.rows)
    if (row.local) tasks.insert(row.task_id);
}

// Keeps the last table of a removed network while local containers are still attached to it.
void TaskExecutor::set_assignments(Assignments next) {
  const auto is_assigned = [&](const std::string& id) {
    return std::ranges::any_of(next.networks, [&](const auto& t) { return t.network.meta.id == id; });
  };
  for (auto& table : assignments_.networks) {
    const std::string id = table.network.meta.id;
    if (is_assigned(id) || deps_.networks.members(id).empty()) continue;
    next.networks.push_back(std::move(table));
  }
  assignments_ = std::move(next);
  ++assignments_version_;
}

// Removes the node-local swarm networks that no container uses.
Task<void> TaskExecutor::remove_idle_local_networks(const Assignments& a) {
  std::set<std::string> idle;
  for (const auto& [id, n] : deps_.networks.all())
    if (n.scope == "swarm" && n.driver != "overlay") idle.insert(id);
  for (const auto& t : a.networks) idle.erase(t.network.meta.id);
  for (const auto& id : idle)
    if (deps_.networks.members(id).empty() && !has_attachment_on(id))
      (void)co_await deps_.networks.remove(id);
}

// Removes the networks that no local container uses, including those that an earlier daemon created.
Task<void> TaskExecutor::remove_idle_networks(const Assignments& a) {
  co_await remove_idle_local_networks(a);
  std::set<std::string> idle = overlays_;
  // An ingress network only if it was removed.
  for (const auto& [id, n] : deps_.networks.all())
    if (n.driver == "overlay" && (!n.ingress || n.name == id)) idle.insert(id);
  for (const auto& t : a.networks) idle.erase(t.network.meta.id);
  for (const auto& id : idle) {
    if (!deps_.networks.members(id).empty() || has_attachment_on(id)) continue;
    ClusterNetwork removed;
    removed.meta.id = id;
    log_failure("remove an overlay network", co_await deps_.networks.kernel().remove_overlay(overlay_plan(
                                                 deps_.networks.sandbox_path(id), removed, address_, port_)));
    co_await remove_encryption(id);
    overlays_.erase(id);
    local_endpoints_.erase(id);
    co_await deps_.networks.forget_cluster_network(id);
  }
}

static VxlanPeers vxlan_peers(const Assignments& a, uint16_t port) {
  VxlanPeers out{.port = port, .addresses = {}, .is_current = a.index != 0};
  for (const auto& n : a.mesh_nodes) {
    out.addresses.push_back(n.address);
    if (!n.data_address.empty()) out.addresses.push_back(n.data_address);
  }
  return out;
}

// Saved tables may be older than the kernel's state, and no manager may be available to correct them. They
// are applied only to what the kernel does not have, for example after a reboot.
Task<Result<>> TaskExecutor::apply_tables(const Assignments& a) {
  auto lock = co_await mutex_.lock(deps_.loop);
  set_assignments(a);
  tables_applied_.notify(deps_.loop);
  std::vector<std::string> peers;
  for (const auto& n : a.mesh_nodes)
    if (n.meta.id != node_id_ && !n.address.empty()) peers.push_back(HostPort{n.address, kPeerPort}.text());
  deps_.images.set_peers(std::move(peers));
  CO_TRYV(co_await deps_.networks.kernel().set_vxlan_peers(vxlan_peers(a, port_)));
  // A failure on one network must not keep the others from being updated.
  Result<> outcome;
  const auto record = [&outcome](Result<> step) {
    if (!step && outcome) outcome = std::move(step);
  };
  for (const auto& table : a.networks) {
    auto step = co_await apply_network(table);
    if (step) record_local_endpoints(table);
    record(std::move(step));
  }
  tables_applied_.notify(deps_.loop);
  record(co_await apply_mesh(a));
  // Running containers keep theirs, and starting ones get them on start.
  if (!has_only_saved_tables()) record(co_await apply_vips());
  co_await remove_idle_networks(a);
  co_return outcome;
}

// Standalone containers keep running without their swarm networks, and restart without them.
Task<void> TaskExecutor::disconnect_standalone() {
  std::vector<std::pair<LivePtr, std::string>> attached;
  for (const auto& [id, live] : deps_.containers.all())
    for (const auto& [name, e] : live->record.networks)
      if (!e.attachment.empty()) attached.emplace_back(live, name);
  for (const auto& [live, name] : attached)
    if (auto disconnected = co_await deps_.containers.networking().disconnect(live, name, true);
        !disconnected)
      log::warn(
          "msg=\"failed to disconnect a container from a swarm network\" container={} network={} "
          "error=\"{}\"",
          live->record.id, name, disconnected.error().message);
}

Task<void> TaskExecutor::leave() {
  co_await stops_.join();
  // Before locking: a starting container holds its own lock and waits for this one.
  co_await disconnect_standalone();
  auto lock = co_await mutex_.lock(deps_.loop);
  co_await remove_idle_local_networks({});
  for (const auto& id : std::exchange(overlays_, {})) {
    ClusterNetwork removed;
    removed.meta.id = id;
    log_failure("remove an overlay network", co_await deps_.networks.kernel().remove_overlay(overlay_plan(
                                                 deps_.networks.sandbox_path(id), removed, address_, port_)));
    co_await remove_encryption(id);
    co_await deps_.networks.forget_cluster_network(id);
  }
  co_await remove_mesh();
  log_failure("close the VXLAN port", co_await deps_.networks.kernel().set_vxlan_peers({}));
  co_await deps_.networks.kernel().sync_firewall();
  unreachable_nodes_.clear();
  assignments_ = {};
  ++assignments_version_;
  local_endpoints_.clear();
}

}  // namespace panal
