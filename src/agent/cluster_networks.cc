#include "agent/cluster_networks.h"

#include <algorithm>

#include "agent/task_container.h"
#include "base/log.h"

namespace panal {

static constexpr Duration kTaskDependencyTimeout = 15s;
static constexpr Duration kEndpointTableTimeout = 5s;
static constexpr Duration kFirstTablesTimeout = 30s;

ClusterNetworks::ClusterNetworks(Loop& loop, Containers& containers, Networks& networks,
                                 InterfaceMtus& interfaces, PacketFilters& filters, NodeTables& tables)
    : loop_(loop),
      networks_(networks),
      tables_(tables),
      overlays_(containers, networks, filters, tables),
      mesh_(networks, filters, tables),
      mtus_(loop, networks, interfaces, tables) {}

void ClusterNetworks::set_interrupted(bool interrupted) {
  interrupted_ = interrupted;
  if (interrupted) tables_.changed.notify(loop_);
}

// ---- Applying tables

// Lists the management and data addresses of all nodes.
static VxlanPeers vxlan_peers(const Assignments& assignments, uint16_t port) {
  VxlanPeers peers{.port = port, .addresses = {}, .is_current = assignments.is_from_leader()};
  for (const auto& node : assignments.mesh_nodes) {
    peers.addresses.push_back(node.address);
    if (!node.data_address.empty()) peers.addresses.push_back(node.data_address);
  }
  return peers;
}

static std::set<std::string> local_tasks(const NetworkTable& table) {
  std::set<std::string> tasks;
  for (const EndpointRow& row : table.rows)
    if (row.local) tasks.insert(row.task_id);
  return tasks;
}

Task<Result<>> ClusterNetworks::apply_tables(const Assignments& assignments) {
  const auto lock = co_await mutex_.lock(loop_);
  replace_assignments(assignments);
  tables_.changed.notify(loop_);
  CO_TRYV(co_await networks_.kernel().set_vxlan_peers(vxlan_peers(assignments, tables_.data_port)));
  if (before_routing) co_await before_routing();

  Result<> result;
  const auto keep_first_error = [&result](Result<> step) {
    if (result && !step) result = std::move(step);
  };
  for (const NetworkTable& table : assignments.networks) {
    auto applied = co_await overlays_.apply(table);
    if (applied) local_endpoints_[table.network.meta.id] = local_tasks(table);
    keep_first_error(std::move(applied));
  }
  // This wakes the starting containers, which wait until `local_endpoints_` lists them.
  tables_.changed.notify(loop_);
  on_endpoints_changed();

  keep_first_error(co_await mesh_.apply(assignments));
  // With saved tables, running containers keep their virtual IPs, and starting ones get them on start.
  if (!tables_.keeps_kernel_routes()) keep_first_error(co_await apply_all_vips());
  co_await mtus_.apply_all();
  co_await remove_idle_networks(assignments);
  co_return result;
}

Task<void> ClusterNetworks::wait_for_first_tables() {
  const auto has_tables = [this] { return tables_.version != 0 || interrupted_; };
  (void)co_await tables_.changed.wait_until(loop_, has_tables,
                                            started_at_ + kFirstTablesTimeout - loop_.now());
}

Task<void> ClusterNetworks::remove_idle_networks(const Assignments& assigned) {
  co_await overlays_.remove_idle(assigned);
  std::erase_if(local_endpoints_,
                [this](const auto& entry) { return !overlays_.ids().contains(entry.first); });
}

// Makes `next` the current assignments. A network that `next` lacks keeps its last table, and is marked as
// outdated, while local containers are still attached to it.
void ClusterNetworks::replace_assignments(Assignments next) {
  const auto is_assigned = [&](const std::string& id) {
    return std::ranges::any_of(next.networks, [&](const auto& table) { return table.network.meta.id == id; });
  };
  tables_.outdated_networks.clear();
  for (NetworkTable& table : tables_.assignments.networks) {
    const std::string& id = table.network.meta.id;
    if (is_assigned(id) || networks_.members(id).empty()) continue;
    tables_.outdated_networks.insert(id);
    next.networks.push_back(std::move(table));
  }
  tables_.assignments = std::move(next);
  ++tables_.version;
}

Task<void> ClusterNetworks::reroute() {
  const auto lock = co_await mutex_.lock(loop_);
  if (tables_.keeps_kernel_routes()) co_return;
  on_endpoints_changed();
  const auto mesh = co_await mesh_.apply(tables_.assignments);
  const auto vips = co_await apply_all_vips();
  if (!mesh || !vips)
    log::warn("failed to route connections away from unresponsive nodes",
              {{"error", (mesh ? vips : mesh).error().message}});
}

Task<void> ClusterNetworks::apply_mtus() {
  const auto lock = co_await mutex_.lock(loop_);
  if (const auto applied = co_await mesh_.apply(tables_.assignments); !applied)
    log::warn("failed to set the MTU of the routing mesh", {{"error", applied.error().message}});
  co_await mtus_.apply_all();
}

Task<void> ClusterNetworks::retry_mesh_ports() {
  if (!networks_.mesh_ports().retry(loop_.now())) co_return;
  const auto lock = co_await mutex_.lock(loop_);
  if (const auto applied = co_await mesh_.apply(tables_.assignments); !applied)
    log::warn("failed to publish a port that became free", {{"error", applied.error().message}});
}

bool ClusterNetworks::has_abandoned_networks() const {
  return std::ranges::any_of(tables_.outdated_networks,
                             [this](const std::string& id) { return networks_.members(id).empty(); });
}

Task<void> ClusterNetworks::remove_abandoned_networks() {
  const auto lock = co_await mutex_.lock(loop_);
  if (interrupted_ || !has_abandoned_networks()) co_return;
  Assignments assigned = tables_.assignments;
  std::erase_if(assigned.networks, [this](const NetworkTable& table) {
    return tables_.outdated_networks.contains(table.network.meta.id);
  });
  // `assigned` has no outdated networks, and this adds back those that still have containers.
  replace_assignments(assigned);
  on_endpoints_changed();
  co_await remove_idle_networks(assigned);
}

Task<void> ClusterNetworks::remove_all() {
  const auto lock = co_await mutex_.lock(loop_);
  co_await overlays_.remove_all();
  co_await mesh_.remove();
  if (const auto closed = co_await networks_.kernel().set_vxlan_peers({}); !closed)
    log::warn("failed to close the VXLAN port", {{"error", closed.error().message}});
  co_await networks_.kernel().sync_firewall();

  tables_.unreachable_nodes.clear();
  tables_.outdated_networks.clear();
  tables_.assignments = {};
  ++tables_.version;
  local_endpoints_.clear();
  on_endpoints_changed();
}

// ---- Virtual IPs, in the network namespace of each container on an overlay network

Task<Result<>> ClusterNetworks::apply_all_vips() {
  const auto lock = co_await vips_mutex_.lock(loop_);
  std::map<std::string, VipTable> by_namespace;
  for (const auto& id : overlay_containers()) by_namespace[networks_.namespace_path(id)] = make_vip_table(id);
  co_return co_await networks_.kernel().set_vips(std::move(by_namespace));
}

Task<Result<>> ClusterNetworks::apply_vips(std::string container_id) {
  const auto lock = co_await vips_mutex_.lock(loop_);
  std::map<std::string, VipTable> by_namespace;
  by_namespace[networks_.namespace_path(container_id)] = make_vip_table(container_id);
  co_return co_await networks_.kernel().set_vips(std::move(by_namespace));
}

// Includes starting containers, whose records list their networks only once they run.
std::set<std::string> ClusterNetworks::overlay_containers() const {
  std::set<std::string> containers;
  for (const auto& network_id : overlays_.ids())
    for (const auto& [container_id, member] : networks_.members(network_id)) containers.insert(container_id);
  return containers;
}

// Returns each virtual IP on the container's overlay networks, except the ingress network, with the addresses
// of the tasks that should receive its connections.
VipTable ClusterNetworks::make_vip_table(const std::string& container_id) const {
  VipTable vips;
  for (const NetworkTable& table : tables_.assignments.networks) {
    if (table.network.network.ingress || !networks_.members(table.network.meta.id).contains(container_id))
      continue;
    for (const auto& [service_id, vip] : table.vips) {
      std::vector<std::string> addresses;
      for (const EndpointRow* row : tables_.serving_endpoints(table.rows, service_id))
        addresses.push_back(row->address);
      vips.services.emplace_back(vip, std::move(addresses));
    }
  }
  return vips;
}

// ---- Starting containers

// Returns true if the tables have all secrets, configs and networks that the task uses.
static bool has_dependencies(const NodeTables& tables, const ClusterTask& task) {
  const auto has_all = [](const std::vector<NamedReference>& references,
                          const std::vector<SecretObject>& objects) {
    return std::ranges::all_of(references, [&](const NamedReference& reference) {
      return std::ranges::any_of(objects, [&](const SecretObject& o) { return o.meta.id == reference.id; });
    });
  };
  const auto has_table = [&](const TaskNetwork& network) {
    return tables.find(network.network_id) != nullptr;
  };
  return has_all(task.spec.container.secrets, tables.assignments.secrets) &&
         has_all(task.spec.container.configs, tables.assignments.configs) &&
         std::ranges::all_of(task.networks, has_table);
}

Task<Result<>> ClusterNetworks::prepare_task(const ClusterTask& task) {
  // The worker starts a task at once, but the tables of the same update may still be waiting for earlier ones
  // to be applied. Earlier tables may have its dependencies only for its predecessor, and the next ones drop
  // them.
  const bool needs_tables =
      !task.networks.empty() || !task.spec.container.secrets.empty() || !task.spec.container.configs.empty();
  const auto is_this_task = [&task](const ClusterTask& listed) { return listed.meta.id == task.meta.id; };
  const auto is_listed = [&] {
    return !needs_tables || interrupted_ || std::ranges::any_of(tables_.assignments.tasks, is_this_task);
  };
  (void)co_await tables_.changed.wait_until(loop_, is_listed, kEndpointTableTimeout);
  const auto is_ready = [&] { return has_dependencies(tables_, task) || interrupted_; };
  (void)co_await tables_.changed.wait_until(loop_, is_ready, kTaskDependencyTimeout);

  const auto lock = co_await mutex_.lock(loop_);
  for (const TaskNetwork& attachment : task.networks) {
    const NetworkTable* table = tables_.find(attachment.network_id);
    if (!table)
      co_return fail(Code::kUnavailable,
                     "network " + attachment.network_id + " is not known on this node yet");
    // The ingress network has no overlay of its own; the routing mesh carries its traffic.
    if (!table->network.network.ingress) {
      CO_TRYV(co_await overlays_.ensure(table->network));
      continue;
    }

    Network ingress = table->network.network;
    ingress.id = table->network.meta.id;
    CO_TRYV(co_await networks_.adopt_cluster_network(ingress));
    if (!mesh_.is_ready()) CO_TRYV(co_await mesh_.apply(tables_.assignments));
  }
  co_return Result<>{};
}

Task<Result<>> ClusterNetworks::prepare_attachment(std::string attachment_id, ClusterNetwork network) {
  const auto lock = co_await mutex_.lock(loop_);
  overlays_.pin(attachment_id, network.meta.id);
  co_return co_await overlays_.ensure(std::move(network));
}

// A process may connect to a service as soon as it starts. The leader sends the tables with the assignment,
// so they normally arrive while the container is being created.
Task<Result<>> ClusterNetworks::prepare_connectivity(const Container& container) {
  co_await mtus_.apply(container.id);
  if (!overlay_containers().contains(container.id)) co_return Result<>{};
  const auto is_ready = [&] { return is_in_tables(container) || interrupted_; };
  (void)co_await tables_.changed.wait_until(loop_, is_ready, kEndpointTableTimeout);
  if (!is_in_tables(container))
    log::warn("starting a container before the managers have sent the endpoints of its networks",
              {{"container", container.id}});
  co_return co_await apply_vips(container.id);
}

// Returns true if a starting container need not wait for tables, because the applied table of each of its
// overlay networks lists it. Tables that list the container are at least as new as its address, so they
// contain every endpoint that was serving when it was scheduled.
bool ClusterNetworks::is_in_tables(const Container& container) const {
  const std::string task_id = task_id_of(container);
  const auto is_this_task = [&](const ClusterTask& task) { return task.meta.id == task_id; };
  // A task that is no longer assigned never appears in the tables.
  if (!task_id.empty() && std::ranges::none_of(tables_.assignments.tasks, is_this_task)) return true;

  return std::ranges::all_of(container.networks, [&](const auto& entry) {
    const Endpoint& endpoint = entry.second;
    if (!overlays_.ids().contains(endpoint.network_id)) return true;
    // The tables list a standalone container under the ID of the task that reserves its address.
    const auto tasks = local_endpoints_.find(endpoint.network_id);
    return tasks != local_endpoints_.end() &&
           tasks->second.contains(task_id.empty() ? endpoint.attachment : task_id);
  });
}

bool ClusterNetworks::is_on_overlay(const Container& container) const {
  return std::ranges::any_of(container.networks, [this](const auto& entry) {
    return overlays_.ids().contains(entry.second.network_id);
  });
}

}  // namespace panal
