// The cluster's networks on this node: overlays and the mesh as the last assignments have them, as long as
// somebody here is on them.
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
  plan.port = n.data_keys.port != 0 ? n.data_keys.port : port;
  plan.mtu = read_overlay_options(n.network.options).value_or(OverlayOptions{}).mtu;
  return plan;
}

// Its settings are the cluster's, or those of a configuration network that the node has by that name.
Task<Result<>> TaskExecutor::ensure_own(const ClusterNetwork& n) {
  if (parts_.networks.all().contains(n.meta.id)) co_return Result<>{};
  co_await remove_idle_own(now_);  // one that is gone may have had the name
  Network own = n.network;
  own.id = n.meta.id;
  CO_TRYV(co_await parts_.networks.create(std::move(own)));
  co_return Result<>{};
}

Task<Result<>> TaskExecutor::ensure_overlay(const ClusterNetwork& n) {
  if (n.network.ingress) co_return Result<>{};
  if (!spans_nodes(n)) co_return co_await ensure_own(n);
  Network local = n.network;
  local.id = n.meta.id;
  local.vni = wire_vni(n.vni);
  local.pools = pools_of(n);
  CO_TRYV(co_await parts_.networks.adopt_cluster_network(local));
  CO_TRYV(co_await secure(n.meta.id));  // before anything can be sent
  if (overlays_.contains(n.meta.id)) co_return Result<>{};
  CO_TRY(const bool found, co_await parts_.networks.kernel().ensure_overlay(
                               overlay_plan(parts_.networks.sandbox_path(n.meta.id), n, address_, port_)));
  if (found) found_.insert(n.meta.id);
  overlays_.insert(n.meta.id);
  co_return Result<>{};
}

Task<Result<>> TaskExecutor::ensure_networks(const ClusterTask& task) {
  // The task may be here before the tables, secrets and configs that came with it.
  const auto have = [](const std::vector<NamedReference>& refs, const std::vector<SecretObject>& objects) {
    return std::ranges::all_of(refs, [&](const NamedReference& r) {
      return std::ranges::any_of(objects, [&](const SecretObject& o) { return o.meta.id == r.id; });
    });
  };
  const auto known = [&] {
    return have(task.spec.container.secrets, now_.secrets) &&
           have(task.spec.container.configs, now_.configs) &&
           std::ranges::all_of(task.networks, [&](const TaskNetwork& n) {
             return std::ranges::any_of(
                 now_.networks, [&](const NetworkTable& t) { return t.network.meta.id == n.network_id; });
           });
  };
  const MonoTime deadline = parts_.loop.now() + 15s;
  while (!known() && !interrupted_ && parts_.loop.now() < deadline)
    (void)co_await programmed_.wait(parts_.loop, 1s);
  auto held = co_await mutex_.lock(parts_.loop);
  for (const auto& wanted : task.networks) {
    const NetworkTable* table = table_of(wanted.network_id);
    if (!table)
      co_return fail(Code::kUnavailable, "network " + wanted.network_id + " is not known on this node yet");
    const ClusterNetwork network = table->network;
    if (network.network.ingress) {
      Network local = network.network;
      local.id = network.meta.id;
      CO_TRYV(co_await parts_.networks.adopt_cluster_network(local));
      if (!mesh_ready_) CO_TRYV(co_await program_mesh(now_));
    } else {
      CO_TRYV(co_await ensure_overlay(network));
    }
  }
  co_return Result<>{};
}

Task<Result<>> TaskExecutor::program_network(NetworkTable table) {
  if (table.network.network.ingress || !spans_nodes(table.network)) co_return Result<>{};
  CO_TRYV(co_await ensure_overlay(table.network));
  if (remembers_only() && found_.contains(table.network.meta.id)) co_return Result<>{};
  std::vector<OverlayPeer> peers;
  const std::vector<IpamPool> pools = pools_of(table.network);
  for (const auto& row : table.rows) {
    if (row.local || row.node_address.empty()) continue;
    const std::string mac = mac_of(parse_ip4(row.address).value_or(0));
    peers.push_back({row.address, mac, row.node_address});
    if (const auto six = paired_address(pools, row.address); !six.empty())
      peers.push_back({six, mac, row.node_address});
  }
  co_return co_await parts_.networks.kernel().set_peers(parts_.networks.sandbox_path(table.network.meta.id),
                                                        peers);
}

Task<void> TaskExecutor::leave_mesh() {
  parts_.networks.mesh_ports().hold({});
  if (std::exchange(mesh_ready_, false))
    log_failure("remove the routing mesh", co_await parts_.networks.kernel().remove_mesh());
}

// Its subnet, and this node's address there. An address of an earlier ingress network is none.
static std::pair<std::string, std::string> mesh_place(const Assignments& a, const std::string& node_id) {
  const auto subnet = parse_cidr(a.mesh_subnet);
  for (const auto& n : a.mesh_nodes)
    if (const auto ip = parse_ip4(n.mesh_address);
        n.meta.id == node_id && ip && subnet && subnet->contains(*ip))
      return {a.mesh_subnet, n.mesh_address};
  return {};
}

// A port that a host process or a container already uses on this node is left out.
void TaskExecutor::add_mesh_ports(const Assignments& a, MeshTable& table) {
  const auto is_published = [](const PortConfig& p) { return p.mode == "ingress" && p.published != 0; };
  const auto key_of = [](const PortConfig& p) { return MeshPorts::Key(p.protocol, p.published); };
  MeshPorts& host = parts_.networks.mesh_ports();
  std::set<MeshPorts::Key> wanted;
  for (const auto& s : a.mesh_services)
    for (const auto& p : s.ports)
      if (is_published(p)) wanted.insert(key_of(p));
  host.hold(wanted);

  for (const auto& s : a.mesh_services) {
    for (const auto& vip : s.vips) table.vips.push_back(vip.address.substr(0, vip.address.find('/')));
    const auto rows =
        within_reach(a.mesh_rows, [&](const MeshRow& r) { return r.serving && r.service_id == s.meta.id; });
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
  if (!parts_.networks.mesh_ports().retry(parts_.loop.now())) co_return;
  auto held = co_await mutex_.lock(parts_.loop);
  if (auto done = co_await program_mesh(now_); !done)
    log::warn("msg=\"failed to publish a port that became free\" error=\"{}\"", done.error().message);
}

Task<Result<>> TaskExecutor::program_mesh(const Assignments& a) {
  const auto place = mesh_place(a, node_id_);
  const bool anew = !place.first.empty() && place != mesh_place_;
  if (mesh_ready_ && (a.mesh_subnet.empty() || anew)) {  // the ingress network has been removed, or made anew
    co_await leave_mesh();
    for (const auto& [id, n] : std::map(parts_.networks.all()))
      if (n.ingress) parts_.networks.retire_cluster_network(id);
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
    CO_TRY(mesh_found_, co_await parts_.networks.kernel().ensure_mesh(table));
    mesh_ready_ = true;
    mesh_place_ = place;
  }
  if (remembers_only() && mesh_found_) co_return Result<>{};
  co_return co_await parts_.networks.kernel().set_mesh(table);
}

void TaskExecutor::note_named(const NetworkTable& table) {
  auto& named = named_[table.network.meta.id];
  named.clear();
  for (const auto& row : table.rows)
    if (row.local) named.insert(row.task_id);
}

// Whoever is still on a network that the cluster has removed goes on with the last that was told of it.
void TaskExecutor::take(Assignments next) {
  const auto told = [&](const std::string& id) {
    return std::ranges::any_of(next.networks, [&](const auto& t) { return t.network.meta.id == id; });
  };
  for (auto& table : now_.networks) {
    const std::string id = table.network.meta.id;
    if (told(id) || parts_.networks.members(id).empty()) continue;
    next.networks.push_back(std::move(table));
  }
  now_ = std::move(next);
  ++taken_;
}

// Those that this node made for the cluster and nobody here is on.
Task<void> TaskExecutor::remove_idle_own(const Assignments& a) {
  std::set<std::string> idle;
  for (const auto& [id, n] : parts_.networks.all())
    if (n.scope == "swarm" && n.driver != "overlay") idle.insert(id);
  for (const auto& t : a.networks) idle.erase(t.network.meta.id);
  for (const auto& id : idle)
    if (parts_.networks.members(id).empty() && !holds_network(id)) (void)co_await parts_.networks.remove(id);
}

// Networks that nobody here is on, also those of an earlier life of the daemon.
Task<void> TaskExecutor::remove_idle_networks(const Assignments& a) {
  co_await remove_idle_own(a);
  std::set<std::string> idle = overlays_;
  for (const auto& [id, n] : parts_.networks.all())
    if (n.driver == "overlay" && (!n.ingress || n.name == id)) idle.insert(id);  // or has been removed
  for (const auto& t : a.networks) idle.erase(t.network.meta.id);
  for (const auto& id : idle) {
    if (!parts_.networks.members(id).empty() || holds_network(id)) continue;
    ClusterNetwork gone;
    gone.meta.id = id;
    log_failure("remove an overlay network", co_await parts_.networks.kernel().remove_overlay(overlay_plan(
                                                 parts_.networks.sandbox_path(id), gone, address_, port_)));
    co_await forget_security(id);
    overlays_.erase(id);
    named_.erase(id);
    co_await parts_.networks.forget_cluster_network(id);
  }
}

static VxlanPeers vxlan_peers(const Assignments& a, uint16_t port) {
  VxlanPeers out{.port = port, .addresses = {}, .current = a.index != 0};
  for (const auto& n : a.mesh_nodes) {
    out.addresses.push_back(n.address);
    if (!n.data_address.empty()) out.addresses.push_back(n.data_address);
  }
  return out;
}

// Tables remembered from an earlier life of the daemon may be older than what the kernel has, and no manager
// may be there to say so: they are for a machine that was restarted, and for what is lost.
Task<Result<>> TaskExecutor::program(const Assignments& a) {
  auto held = co_await mutex_.lock(parts_.loop);
  take(a);
  programmed_.notify(parts_.loop);
  std::vector<std::string> peers;
  for (const auto& n : a.mesh_nodes)
    if (n.meta.id != node_id_ && !n.address.empty()) peers.push_back(HostPort{n.address, kPeerPort}.text());
  parts_.images.set_peers(std::move(peers));
  CO_TRYV(co_await parts_.networks.kernel().set_vxlan_peers(vxlan_peers(a, port_)));
  // One network that the kernel refuses does not keep the others from being right.
  Result<> outcome;
  const auto note = [&outcome](Result<> step) {
    if (!step && outcome) outcome = std::move(step);
  };
  for (const auto& table : a.networks) {
    auto step = co_await program_network(table);
    if (step) note_named(table);
    note(std::move(step));
  }
  programmed_.notify(parts_.loop);
  note(co_await program_mesh(a));
  if (!remembers_only()) note(co_await program_vips());  // who runs has them, who starts gets them
  co_await remove_idle_networks(a);
  co_return outcome;
}

// Plain containers that run on the cluster's networks go on without them, and start again without them.
Task<void> TaskExecutor::disconnect_plain() {
  std::vector<std::pair<LivePtr, std::string>> attached;
  for (const auto& [id, live] : parts_.containers.all())
    for (const auto& [name, e] : live->c.networks)
      if (!e.attachment.empty()) attached.emplace_back(live, name);
  for (const auto& [live, name] : attached)
    if (auto gone = co_await parts_.containers.disconnect(live, name, true); !gone)
      log::warn(
          "msg=\"failed to disconnect a container from a swarm network\" container={} network={} "
          "error=\"{}\"",
          live->c.id, name, gone.error().message);
}

Task<void> TaskExecutor::leave() {
  co_await stops_.join();
  co_await disconnect_plain();  // before the mutex: a container that starts holds its own and waits for ours
  auto held = co_await mutex_.lock(parts_.loop);
  co_await remove_idle_own({});
  for (const auto& id : std::exchange(overlays_, {})) {
    ClusterNetwork gone;
    gone.meta.id = id;
    log_failure("remove an overlay network", co_await parts_.networks.kernel().remove_overlay(overlay_plan(
                                                 parts_.networks.sandbox_path(id), gone, address_, port_)));
    co_await forget_security(id);
    co_await parts_.networks.forget_cluster_network(id);
  }
  co_await leave_mesh();
  log_failure("close the VXLAN port", co_await parts_.networks.kernel().set_vxlan_peers({}));
  co_await parts_.networks.kernel().sync_firewall();
  silent_.clear();
  now_ = {};
  ++taken_;
  named_.clear();
}

}  // namespace panal
