#include "swarm/plan/inventory.h"

#include <algorithm>

#include "swarm/scheduler/scheduler.h"

namespace panal {

// ---- addresses

uint64_t Addresses::next_free(uint64_t from, uint64_t end) const {
  while (from < end) {
    const uint64_t next = reserved.next_free(held.next_free(from, end), end);
    const bool sees_node = mesh && (next & 0xff) == 1;
    if (next == from && !sees_node) break;
    from = next + (next < end && sees_node);
  }
  return std::min(from, end);
}

std::optional<Ip4> Addresses::next_free(const Room& room, Ip4 after) const {
  const uint64_t low = std::max(uint64_t{room.subnet.first()} + 1, uint64_t{room.range.first()});
  const uint64_t high = std::min(uint64_t{room.subnet.last()}, uint64_t{room.range.last()} + 1);
  if (low >= high) return std::nullopt;
  const uint64_t start = after >= low && after < high - 1 ? after + 1ull : low;
  if (const uint64_t found = next_free(start, high); found < high) return static_cast<Ip4>(found);
  if (const uint64_t found = next_free(low, start); found < start) return static_cast<Ip4>(found);
  return std::nullopt;
}

const Addresses* Inventory::addresses(const std::string& network_id) const {
  const auto it = addresses_.find(network_id);
  return it == addresses_.end() ? nullptr : &it->second;
}
void Inventory::take_address(const std::string& network_id, Ip4 address) {
  addresses_[network_id].held.take(address);
}
void Inventory::give_back_address(const std::string& network_id, Ip4 address) {
  Addresses& a = addresses_[network_id];
  a.held.give_back(address);
  if (a.rooms.empty() && a.held.empty()) addresses_.erase(network_id);
  left_addresses_.emplace_back(network_id, address);
}

void Inventory::note_address(const std::string& network_id, const std::string& text, Way way) {
  const auto address = parse_ip4(text.substr(0, text.find('/')));
  if (!address) return;
  if (way == Way::kHold)
    take_address(network_id, *address);
  else
    give_back_address(network_id, *address);
}

void Inventory::note(const ClusterNetwork& n, Way way) {
  if (!spans_nodes(n)) return;
  Addresses& a = addresses_[n.meta.id];
  a.rooms.clear();
  a.reserved = {};
  a.mesh = n.network.ingress;
  if (way == Way::kRelease && a.held.empty()) addresses_.erase(n.meta.id);
  if (way == Way::kRelease) return;
  for (const auto& pool : n.network.pools) {
    const auto subnet = parse_cidr(pool.subnet);
    if (!subnet) continue;
    a.rooms.push_back({*subnet, parse_cidr(pool.ip_range).value_or(*subnet)});
    if (const auto gateway = parse_ip4(pool.gateway)) a.reserved.take(*gateway);
    for (const auto& [name, address] : pool.auxiliary)
      if (const auto ip = parse_ip4(address)) a.reserved.take(*ip);
    if (!n.network.ingress) continue;
    a.reserved.take(subnet->last() - 1);  // the mesh's dummy hop
    a.reserved.take(subnet->first() | 254);
  }
}

// ---- ports

std::set<Inventory::Port> Inventory::ports_of(const Service& s) {
  std::set<Port> out;
  for (const auto* ports : {&s.ports, &s.spec.ports})
    for (const auto& p : *ports)
      if (p.published) out.insert({p.protocol, p.published});
  return out;
}

bool Inventory::port_taken(const Port& port) const {
  const auto it = ports_.find(port.first);
  return it != ports_.end() && it->second.taken(port.second);
}
void Inventory::give_back_port(const Port& port) {
  ports_[port.first].give_back(port.second);
  left_ports_.push_back(port);
}
uint32_t Inventory::lowest_port(const std::string& protocol, uint32_t first, uint32_t last) const {
  const auto it = ports_.find(protocol);
  if (it == ports_.end()) return first;
  const uint64_t found = it->second.next_free(first, last + 1ull);
  return found <= last ? static_cast<uint32_t>(found) : 0;
}

void Inventory::note(const Service& s, Way way) {
  for (const auto& v : s.vips) note_address(v.network_id, v.address, way);
  for (const auto& port : ports_of(s))
    if (way == Way::kHold)
      take_port(port);
    else
      give_back_port(port);
}

// ---- nodes

bool takes_resources(const ClusterTask& t) {
  const auto of_the_node = [](const PortConfig& p) { return p.mode == "host" && p.published; };
  const ResourceLimits& r = t.spec.reservations;
  return r.nano_cpus != 0 || r.memory_bytes != 0 || !r.generic.empty() || !t.generic_resources.empty() ||
         std::ranges::any_of(t.ports, of_the_node);
}

const Needs& Inventory::needs_on(const std::string& node_id) const {
  static const Needs kNone;
  const auto it = loads_.find(node_id);
  return it == loads_.end() ? kNone : it->second.needs;
}
size_t Inventory::tasks_on(const std::string& node_id) const {
  const auto it = loads_.find(node_id);
  return it == loads_.end() ? 0 : it->second.tasks;
}
size_t Inventory::lasting_on(const std::string& node_id) const {
  const auto it = loads_.find(node_id);
  return it == loads_.end() ? 0 : it->second.tasks - it->second.of_jobs;
}

void Inventory::note(const Node& n, Way way) {
  const bool hold = way == Way::kHold;
  Load& load = loads_[n.meta.id];
  if (load.open) by_load_.erase({load.tasks, n.meta.id});
  load.open = hold && node_takes_tasks(n);
  if (load.open) by_load_.insert({load.tasks, n.meta.id});
  forget_empty(n.meta.id);
  if (!n.mesh_address.empty())
    for (const auto& network_id : ingress_) note_address(network_id, n.mesh_address, way);
  if (n.mesh_index == 0) return;
  if (hold)
    mesh_indices_.take(n.mesh_index);
  else
    mesh_indices_.give_back(n.mesh_index);
}

void Inventory::note_needs(const ClusterTask& t, Way way) {
  Needs& needs = loads_[t.node_id].needs;
  needs_before_.try_emplace(t.node_id, needs);
  const int64_t sign = way == Way::kHold ? 1 : -1;
  needs.nano_cpus += sign * t.spec.reservations.nano_cpus;
  needs.memory_bytes += sign * t.spec.reservations.memory_bytes;
  for (const auto& p : t.ports) {
    if (p.mode != "host" || !p.published) continue;
    const std::pair port(p.protocol, p.published);
    if (way == Way::kHold)
      needs.host_ports.insert(port);
    else if (const auto it = needs.host_ports.find(port); it != needs.host_ports.end())
      needs.host_ports.erase(it);
  }
  const auto key = [](const GenericResource& r) { return std::tie(r.kind, r.name, r.count); };
  for (const auto& r : t.generic_resources) {
    const auto at = std::ranges::lower_bound(needs.generic, key(r), {}, key);
    if (way == Way::kHold)
      needs.generic.insert(at, r);
    else if (at != needs.generic.end() && *at == r)
      needs.generic.erase(at);
  }
}

void Inventory::note(const ClusterTask& t, Way way) {
  // What has ended, or only wishes, holds nothing.
  if (!terminal(t.status.state) && t.status.state != TaskState::kNew)
    for (const auto& n : t.networks) note_address(n.network_id, n.address, way);
  if (!is_placed(t) || t.node_id.empty()) return;
  if (takes_resources(t)) note_needs(t, way);
  if (t.desired <= TaskState::kRunning) {  // on its way out its place does not count, only what it holds
    Load& load = loads_[t.node_id];
    const size_t tasks = way == Way::kHold ? load.tasks + 1 : load.tasks - 1;
    if (load.open) {
      by_load_.erase({load.tasks, t.node_id});
      by_load_.insert({tasks, t.node_id});
    }
    load.tasks = tasks;
    if (t.job) load.of_jobs += way == Way::kHold ? 1 : -1;
  }
  forget_empty(t.node_id);
}

void Inventory::forget_empty(const std::string& node_id) {
  const auto it = loads_.find(node_id);
  if (it != loads_.end() && !it->second.open && it->second.tasks == 0 && it->second.needs == Needs{})
    loads_.erase(it);
}

// ---- all of it

Inventory::Inventory(const Store& store) {
  for (const auto& id : store.by.ingress("")) ingress_.push_back(id);
  for (const auto& [id, n] : store.networks) hold(n);
  for (const auto& [id, n] : store.nodes) hold(n);
  for (const auto& [id, s] : store.services) hold(s);
  for (const auto& [id, t] : store.tasks) hold(t);
  rest();
}

bool Inventory::has_room_again() {
  for (; !left_addresses_.empty(); left_addresses_.pop_back()) {
    const Addresses* a = addresses(left_addresses_.back().first);
    if (a && !a->taken(left_addresses_.back().second)) return true;
  }
  for (; !left_ports_.empty(); left_ports_.pop_back())
    if (!port_taken(left_ports_.back())) return true;
  return false;
}

bool Inventory::needs_changed() const {
  return std::ranges::any_of(needs_before_,
                             [this](const auto& entry) { return !(needs_on(entry.first) == entry.second); });
}

void Inventory::rest() {
  left_addresses_.clear();
  left_ports_.clear();
  needs_before_.clear();
}

}  // namespace panal
