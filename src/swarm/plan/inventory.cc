#include "swarm/plan/inventory.h"

#include <algorithm>

namespace panal {

// ---- Addresses

// Returns the first address in [from, end) that may be allocated, or `end` if there is none.
uint64_t NetworkAddresses::next_free(uint64_t from, uint64_t end) const {
  while (from < end) {
    const uint64_t next = reserved.next_free(held.next_free(from, end), end);
    // On the ingress network, each task reaches its node at x.y.z.1 of its own address.
    const bool is_node_address = is_ingress && (next & 0xff) == 1;
    // Skipping reserved addresses can land on a held one, so the search repeats until it no longer advances.
    if (next == from && !is_node_address) break;
    from = next + (next < end && is_node_address);
  }
  return std::min(from, end);
}

std::optional<Ip4> NetworkAddresses::next_free(const Pool& pool, Ip4 after) const {
  // The range [low, high) excludes the subnet's network and broadcast addresses.
  const uint64_t low = std::max(uint64_t{pool.subnet.first()} + 1, uint64_t{pool.range.first()});
  const uint64_t high = std::min(uint64_t{pool.subnet.last()}, uint64_t{pool.range.last()} + 1);
  if (low >= high) return std::nullopt;
  const uint64_t start = after >= low && after < high - 1 ? after + 1ull : low;
  if (const uint64_t found = next_free(start, high); found < high) return static_cast<Ip4>(found);
  if (const uint64_t found = next_free(low, start); found < start) return static_cast<Ip4>(found);
  return std::nullopt;
}

const NetworkAddresses* Inventory::addresses(const std::string& network_id) const {
  const auto it = addresses_.find(network_id);
  return it == addresses_.end() ? nullptr : &it->second;
}
void Inventory::acquire_address(const std::string& network_id, Ip4 address) {
  addresses_[network_id].held.acquire(address);
}
void Inventory::release_address(const std::string& network_id, Ip4 address) {
  NetworkAddresses& space = addresses_[network_id];
  space.held.release(address);
  // A network without pools no longer exists, and its entry was kept only for the addresses still held.
  if (space.pools.empty() && space.held.empty()) addresses_.erase(network_id);
  released_addresses_.emplace_back(network_id, address);
}

void Inventory::track_address(const std::string& network_id, const std::string& text, Direction direction) {
  const auto address = parse_ip4(text.substr(0, text.find('/')));
  if (!address) return;
  if (direction == Direction::kHold)
    acquire_address(network_id, *address);
  else
    release_address(network_id, *address);
}

void Inventory::track(const ClusterNetwork& n, Direction direction) {
  // The swarm allocates addresses only on overlay networks. On the others, each node assigns them.
  if (!spans_nodes(n)) return;
  NetworkAddresses& space = addresses_[n.meta.id];
  space.pools.clear();
  space.reserved = {};
  space.is_ingress = n.network.ingress;
  // Releasing a network clears its pools, but keeps the addresses that tasks and services still hold.
  if (direction == Direction::kRelease && space.held.empty()) addresses_.erase(n.meta.id);
  if (direction == Direction::kRelease) return;
  for (const auto& pool : n.network.pools) {
    const auto subnet = parse_cidr(pool.subnet);
    if (!subnet) continue;
    space.pools.push_back({*subnet, parse_cidr(pool.ip_range).value_or(*subnet)});
    if (const auto gateway = parse_ip4(pool.gateway)) space.reserved.acquire(*gateway);
    for (const auto& [name, address] : pool.auxiliary)
      if (const auto ip = parse_ip4(address)) space.reserved.acquire(*ip);
    if (!n.network.ingress) continue;
    // The routing mesh uses x.y.z.254 as a placeholder next hop. In a /24 subnet, both lines reserve it.
    space.reserved.acquire(subnet->last() - 1);
    space.reserved.acquire(subnet->first() | 254);
  }
}

// ---- Ports

std::set<Inventory::Port> Inventory::ports_of(const Service& service) {
  std::set<Port> out;
  for (const auto* ports : {&service.ports, &service.spec.ports})
    for (const auto& port : *ports)
      if (port.published) out.insert({port.protocol, port.published});
  return out;
}

bool Inventory::is_port_taken(const Port& port) const {
  const auto it = ports_.find(port.first);
  return it != ports_.end() && it->second.is_taken(port.second);
}
void Inventory::release_port(const Port& port) {
  ports_[port.first].release(port.second);
  released_ports_.push_back(port);
}
uint32_t Inventory::lowest_free_port(const std::string& protocol, uint32_t first, uint32_t last) const {
  const auto it = ports_.find(protocol);
  if (it == ports_.end()) return first;
  const uint64_t found = it->second.next_free(first, last + 1ull);
  return found <= last ? static_cast<uint32_t>(found) : 0;
}

void Inventory::track(const Service& service, Direction direction) {
  for (const auto& vip : service.vips) track_address(vip.network_id, vip.address, direction);
  for (const auto& port : ports_of(service))
    if (direction == Direction::kHold)
      acquire_port(port);
    else
      release_port(port);
}

// ---- Nodes and tasks

bool reserves_resources(const ClusterTask& task) {
  const auto is_host_port = [](const PortConfig& port) {
    return port.mode == PublishMode::kHost && port.published;
  };
  const ResourceLimits& reservations = task.spec.reservations;
  return reservations.nano_cpus != 0 || reservations.memory_bytes != 0 || !reservations.generic.empty() ||
         !task.generic_resources.empty() || !task.spec.devices.empty() ||
         std::ranges::any_of(task.ports, is_host_port);
}

const Reservations& Inventory::reservations_on(const std::string& node_id) const {
  static const Reservations kNone;
  const auto it = loads_.find(node_id);
  return it == loads_.end() ? kNone : it->second.reservations;
}
size_t Inventory::task_count_on(const std::string& node_id) const {
  const auto it = loads_.find(node_id);
  return it == loads_.end() ? 0 : it->second.tasks;
}
size_t Inventory::service_task_count_on(const std::string& node_id) const {
  const auto it = loads_.find(node_id);
  return it == loads_.end() ? 0 : it->second.tasks - it->second.job_tasks;
}

void Inventory::track(const Node& n, Direction direction) {
  const bool is_hold = direction == Direction::kHold;
  Load& load = loads_[n.meta.id];
  // `nodes_by_load_` lists only schedulable nodes, and a released node counts as unschedulable.
  if (load.is_schedulable) nodes_by_load_.erase({load.tasks, n.meta.id});
  load.is_schedulable = is_hold && is_schedulable(n);
  if (load.is_schedulable) nodes_by_load_.insert({load.tasks, n.meta.id});
  erase_if_unused(n.meta.id);
  if (!n.mesh_address.empty())
    for (const auto& network_id : ingress_network_ids_) track_address(network_id, n.mesh_address, direction);
  // The mesh index starts at 1, so 0 means that none is assigned.
  if (n.mesh_index == 0) return;
  if (is_hold)
    mesh_indices_.acquire(n.mesh_index);
  else
    mesh_indices_.release(n.mesh_index);
}

// Adds the task's CPU, memory, host ports, generic resources and devices to the reservations of its node, or
// subtracts them. A release removes only one of several equal entries, because the others belong to other
// tasks.
void Inventory::track_reservations(const ClusterTask& task, Direction direction) {
  Reservations& reservations = loads_[task.node_id].reservations;
  // The first change since the checkpoint saves the old value for have_reservations_changed().
  reservations_at_checkpoint_.try_emplace(task.node_id, reservations);
  const int64_t sign = direction == Direction::kHold ? 1 : -1;
  reservations.nano_cpus += sign * task.spec.reservations.nano_cpus;
  reservations.memory_bytes += sign * task.spec.reservations.memory_bytes;
  for (const auto& p : task.ports) {
    if (p.mode != PublishMode::kHost || !p.published) continue;
    const std::pair port(p.protocol, p.published);
    if (direction == Direction::kHold)
      reservations.host_ports.insert(port);
    else if (const auto it = reservations.host_ports.find(port); it != reservations.host_ports.end())
      reservations.host_ports.erase(it);
  }
  const auto key = [](const GenericResource& resource) {
    return std::tie(resource.kind, resource.name, resource.count);
  };
  for (const auto& resource : task.generic_resources) {
    const auto position = std::ranges::lower_bound(reservations.generic, key(resource), {}, key);
    if (direction == Direction::kHold)
      reservations.generic.insert(position, resource);
    else if (position != reservations.generic.end() && *position == resource)
      reservations.generic.erase(position);
  }
  for (const NamedDevice& device : task.devices) {
    if (direction == Direction::kHold)
      reservations.devices.insert(device);
    else if (const auto it = reservations.devices.find(device); it != reservations.devices.end())
      reservations.devices.erase(it);
  }
}

void Inventory::track(const ClusterTask& task, Direction direction) {
  // A terminal task has released its addresses, and a new one has at most requested them.
  if (!is_terminal(task.status.state) && task.status.state != TaskState::kNew)
    for (const auto& n : task.networks) track_address(n.network_id, n.address, direction);
  // A task counts against a node only from its assignment until it has ended.
  if (!is_placed(task) || task.node_id.empty()) return;
  if (reserves_resources(task)) track_reservations(task, direction);
  if (task.desired_state <= TaskState::kRunning) {  // a stopping task holds resources, but adds no load
    Load& load = loads_[task.node_id];
    const size_t tasks = direction == Direction::kHold ? load.tasks + 1 : load.tasks - 1;
    if (load.is_schedulable) {
      nodes_by_load_.erase({load.tasks, task.node_id});
      nodes_by_load_.insert({tasks, task.node_id});
    }
    load.tasks = tasks;
    if (task.belongs_to_job) load.job_tasks += direction == Direction::kHold ? 1 : -1;
  }
  erase_if_unused(task.node_id);
}

void Inventory::erase_if_unused(const std::string& node_id) {
  const auto it = loads_.find(node_id);
  if (it != loads_.end() && !it->second.is_schedulable && it->second.tasks == 0 &&
      it->second.reservations == Reservations{})
    loads_.erase(it);
}

// ---- Rebuilds and checkpoints

Inventory::Inventory(const Store& store) {
  for (const auto& id : store.indexes.ingress_networks.members()) ingress_network_ids_.push_back(id);
  for (const auto& [id, object] : store.networks) hold(object);
  for (const auto& [id, object] : store.nodes) hold(object);
  for (const auto& [id, service] : store.services) hold(service);
  for (const auto& [id, task] : store.tasks) hold(task);
  checkpoint();
}

// A write releases an object and holds it again, so most released values are taken again. Those are dropped
// from the lists, so that the next call does not check them.
bool Inventory::has_freed_allocation() {
  for (; !released_addresses_.empty(); released_addresses_.pop_back()) {
    const NetworkAddresses* space = addresses(released_addresses_.back().first);
    if (space && !space->is_taken(released_addresses_.back().second)) return true;
  }
  for (; !released_ports_.empty(); released_ports_.pop_back())
    if (!is_port_taken(released_ports_.back())) return true;
  return false;
}

bool Inventory::have_reservations_changed() const {
  return std::ranges::any_of(reservations_at_checkpoint_, [this](const auto& entry) {
    return !(reservations_on(entry.first) == entry.second);
  });
}

void Inventory::checkpoint() {
  released_addresses_.clear();
  released_ports_.clear();
  reservations_at_checkpoint_.clear();
}

}  // namespace panal
