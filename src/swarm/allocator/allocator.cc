#include "swarm/allocator/allocator.h"

#include <algorithm>

#include "network/ipv4.h"
#include "network/pool.h"
#include "store/rules.h"
#include "swarm/allocator/encryption_keys.h"

namespace panal {

bool uses_routing_mesh(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.ports,
                             [](const PortConfig& port) { return port.mode == PublishMode::kIngress; });
}

// Returns the ranges that a default subnet should avoid: the nodes' addresses, their routes and
// `local_routes`. Tasks cannot reach hosts whose addresses lie in one of their overlay networks.
static std::vector<Cidr> routed_ranges(const Store& store, const std::vector<std::string>& local_routes) {
  std::set<std::string> texts(local_routes.begin(), local_routes.end());
  for (const auto& [id, node] : store.nodes) {
    texts.insert(node.description.routes.begin(), node.description.routes.end());
    texts.insert({node.address + "/32", data_address(node) + "/32"});
  }
  std::vector<Cidr> out;
  for (const auto& text : texts)
    if (const auto range = parse_cidr(text)) out.push_back(*range);
  return out;
}

// Returns a free subnet of the default pools. It overlaps the nodes' routes only if there is no other.
static std::optional<Cidr> default_subnet(const Store& store, int prefix, const std::vector<Cidr>& taken,
                                          const std::vector<std::string>& local_routes) {
  std::vector<Cidr> default_pools;
  for (const auto& text : store.cluster.default_pool)
    if (auto c = parse_cidr(text)) default_pools.push_back(*c);
  std::vector<Cidr> avoided = taken;
  for (const Cidr& range : routed_ranges(store, local_routes)) {
    // A route that covers a whole pool, such as a VPN's, does not show which part of the pool is in use.
    const auto is_covered = [&](const Cidr& pool) {
      return range.prefix <= pool.prefix && range.overlaps(pool);
    };
    if (std::ranges::none_of(default_pools, is_covered)) avoided.push_back(range);
  }
  const auto found = find_free_subnet(default_pools, prefix, avoided);
  return found ? found : find_free_subnet(default_pools, prefix, taken);
}

// Validates `pool` and fills in its subnet and gateway if they are missing. Returns the subnet.
static Result<Cidr> choose_pool(const Store& store, int prefix, const std::vector<Cidr>& taken,
                                const std::vector<std::string>& local_routes, IpamPool& pool) {
  if (const auto requested = requested_prefix(pool); requested || pool.subnet.empty()) {
    const auto found = default_subnet(store, requested.value_or(prefix), taken, local_routes);
    if (!found) return fail(Code::kInvalid, "no available network address pool");
    pool.subnet = format_cidr(*found);
  }
  const auto subnet = parse_cidr(pool.subnet);
  // A subnet smaller than /30 has no room for host addresses.
  if (!subnet || subnet->prefix > 30) return fail(Code::kInvalid, "invalid CIDR address: " + pool.subnet);
  if (std::ranges::any_of(taken, [&](const Cidr& t) { return t.overlaps(*subnet); }))
    return fail(Code::kForbidden, "invalid pool request: Pool overlaps with other one on this address space");
  pool.subnet = format_ip4(subnet->first()) + "/" + std::to_string(subnet->prefix);
  TRYV(validate_pool(pool));
  if (pool.gateway.empty()) {
    TRY(const IpAddress gateway, default_gateway(pool));
    pool.gateway = format_ip(gateway);
  }
  return *subnet;
}

Result<> choose_overlay_subnet(const Store& store, ClusterNetwork& network,
                               const std::vector<std::string>& local_routes, std::optional<int> prefix) {
  std::vector<Cidr> taken;
  std::set<uint32_t> vnis;
  for (const auto& [id, other] : store.networks) {
    if (!spans_nodes(other)) continue;
    vnis.insert(wire_vni(other.vni));
    for (const auto& pool : other.network.pools)
      if (auto c = parse_cidr(pool.subnet)) taken.push_back(*c);
  }
  // Deriving the VNI from the index avoids that of a network that was just removed, which containers may
  // still be leaving.
  network.vni = kFirstVni + static_cast<uint32_t>(store.index % kVniCount);
  while (vnis.contains(network.vni))
    network.vni = network.vni + 1 < kFirstVni + kVniCount ? network.vni + 1 : kFirstVni;
  if (network.network.pools.empty()) network.network.pools.emplace_back();
  for (auto& pool : network.network.pools) {
    TRY(const Cidr subnet,
        choose_pool(store, prefix.value_or(store.cluster.subnet_size), taken, local_routes, pool));
    taken.push_back(subnet);
  }
  return {};
}

namespace {

constexpr uint32_t kMaxMeshNodes = 65000;

// Leases addresses from the inventory until their new holders are in the draft, which then holds the
// addresses itself.
class AddressLeases {
 public:
  explicit AddressLeases(Draft& draft) : draft_(draft) {}
  ~AddressLeases() {
    for (const auto& [network_id, address] : quarantined_)
      draft_.inventory.release_address(network_id, address);
  }
  AddressLeases(const AddressLeases&) = delete;
  AddressLeases& operator=(const AddressLeases&) = delete;

  // Returns a free address in CIDR notation, or nullopt if the network has none.
  std::optional<std::string> acquire(const std::string& network_id) {
    const NetworkAddresses* space = draft_.inventory.addresses(network_id);
    for (size_t i = 0; space && i < space->pools.size(); ++i) {
      const auto& pool = space->pools[i];
      const auto [cursor, inserted] = cursors_.try_emplace({network_id, i}, 0);
      // Start after the highest address in use, because other nodes may still have an old address cached.
      if (inserted)
        cursor->second = space->held.highest_taken(pool.range.first(), pool.range.last()).value_or(0);
      const auto ip = space->next_free(pool, cursor->second);
      if (!ip) continue;
      leases_.push_back({network_id, *ip, &cursor->second, cursor->second});
      cursor->second = *ip;
      draft_.inventory.acquire_address(network_id, *ip);
      return format_ip4(*ip) + "/" + std::to_string(pool.subnet.prefix);
    }
    return std::nullopt;
  }
  // Leases the address that a user has requested, and returns it in CIDR notation. Returns nullopt if the
  // address is taken, or is not a host address in one of the network's subnets.
  std::optional<std::string> acquire_requested(const std::string& network_id, const std::string& requested) {
    const NetworkAddresses* space = draft_.inventory.addresses(network_id);
    const auto ip = parse_ip4(requested.substr(0, requested.find('/')));
    if (!ip || !space || space->is_taken(*ip)) return std::nullopt;
    for (const auto& [subnet, range] : space->pools) {
      if (!subnet.contains(*ip) || *ip == subnet.first() || *ip == subnet.last()) continue;
      leases_.push_back({network_id, *ip});
      draft_.inventory.acquire_address(network_id, *ip);
      return format_ip4(*ip) + "/" + std::to_string(subnet.prefix);
    }
    return std::nullopt;
  }

  // Keeps a released virtual IP from being reused in this pass.
  void quarantine(const VirtualIp& released) {
    const auto ip = parse_ip4(released.address.substr(0, released.address.find('/')));
    if (!ip) return;
    draft_.inventory.acquire_address(released.network_id, *ip);
    quarantined_.emplace_back(released.network_id, *ip);
  }
  // Ends the leases after their holders were put into the draft. The inventory now counts each address for
  // its holder, so releasing the lease does not free it.
  void commit() {
    for (const auto& lease : leases_) draft_.inventory.release_address(lease.network_id, lease.address);
    leases_.clear();
  }
  // Ends the leases and rewinds the cursors, as if the addresses had never been acquired.
  void roll_back() {
    for (auto lease = leases_.rbegin(); lease != leases_.rend(); ++lease)
      if (lease->cursor) *lease->cursor = lease->previous_cursor;
    commit();
  }

 private:
  struct Lease {
    std::string network_id;
    Ip4 address = 0;
    Ip4* cursor = nullptr;
    Ip4 previous_cursor = 0;
  };
  Draft& draft_;
  std::map<std::pair<std::string, size_t>, Ip4> cursors_;  // the last address leased, by network and pool
  std::vector<Lease> leases_;
  std::vector<std::pair<std::string, Ip4>> quarantined_;
};

// Returns the service's ports with their published numbers. A requested number wins. Otherwise an ingress
// port keeps its previous number, or gets the lowest free one in the dynamic range.
std::vector<PortConfig> assign_ports(Inventory& inventory, const Service& service) {
  std::vector<Inventory::Port> taken;
  const auto acquire = [&](const PortConfig& port) {
    if (!port.published) return;
    taken.push_back({port.protocol, port.published});
    inventory.acquire_port(taken.back());
  };
  // The service's own ports count as free during the search. The inventory is restored at the end.
  const auto held = Inventory::ports_of(service);
  for (const auto& port : held) inventory.release_port(port);
  std::vector<PortConfig> ports = service.spec.ports;
  for (const auto& port : ports) acquire(port);
  // Ingress ports without a requested number first take their previous one, if it is still free.
  std::multimap<std::pair<std::string, uint32_t>, uint32_t> previous;  // protocol, target -> published
  for (const auto& old : service.ports)
    if (old.mode == PublishMode::kIngress && old.published)
      previous.insert({{old.protocol, old.target}, old.published});
  for (auto& port : ports)
    for (auto [old, end] = previous.equal_range({port.protocol, port.target}); old != end && !port.published;
         ++old)
      if (port.mode == PublishMode::kIngress && !inventory.is_port_taken({port.protocol, old->second})) {
        port.published = old->second;
        acquire(port);
      }
  for (auto& port : ports)
    if (!port.published && port.mode == PublishMode::kIngress) {
      port.published = inventory.lowest_free_port(port.protocol, kFirstIngressPort, kLastIngressPort);
      acquire(port);
    }
  for (const auto& port : held) inventory.acquire_port(port);
  for (const auto& port : taken) inventory.release_port(port);
  return ports;
}

// Updates the service's published ports and virtual IPs. If one is unavailable, the service waits for it.
void allocate_service(Draft& draft, AddressLeases& leases, const Service& current,
                      const ClusterNetwork* ingress) {
  Service service = current;
  bool changed = false, is_incomplete = false;
  if (!service.ports.empty() || !service.spec.ports.empty()) {
    if (auto ports = assign_ports(draft.inventory, service); ports != service.ports) {
      service.ports = std::move(ports);
      changed = true;
    }
    is_incomplete = std::ranges::any_of(service.ports, [](const PortConfig& port) {
      return port.mode == PublishMode::kIngress && !port.published;
    });
  }
  // The service needs a virtual IP on each overlay network unless it uses DNS round robin, and one on the
  // ingress network if it publishes through the routing mesh.
  std::set<std::string> desired_networks;
  for (const auto& attachment : service.spec.task.networks)
    if (const auto* network = find_network(draft.base, attachment.target);
        network && spans_nodes(*network) && service.spec.endpoint_mode == EndpointMode::kVip)
      desired_networks.insert(network->meta.id);
  if (ingress && uses_routing_mesh(service.spec)) desired_networks.insert(ingress->meta.id);
  const size_t before = service.vips.size();
  std::erase_if(service.vips, [&](const VirtualIp& vip) {
    if (desired_networks.contains(vip.network_id)) return false;
    leases.quarantine(vip);
    return true;
  });
  changed |= before != service.vips.size();
  for (const auto& id : desired_networks) {
    if (std::ranges::any_of(service.vips, [&](const VirtualIp& vip) { return vip.network_id == id; }))
      continue;
    const auto address = leases.acquire(id);
    is_incomplete |= !address;
    if (!address) continue;
    const bool is_ingress = ingress && id == ingress->meta.id;  // Docker lists this one first
    service.vips.insert(is_ingress ? service.vips.begin() : service.vips.end(), {id, *address});
    changed = true;
  }
  if (is_incomplete) draft.wait_condition(service.meta.id).needs_allocation = true;
  if (changed) draft.put(std::move(service));
  leases.commit();
}

// Gives a new task an address on each network and makes it pending. It gets either all addresses or none.
void allocate_task(Draft& draft, AddressLeases& leases, ClusterTask task, const ClusterNetwork* ingress) {
  const Service* service = draft.service(task.service_id);
  // The service was removed, so remove_orphans() deletes the task.
  if (!service) return;
  std::vector<TaskNetwork> networks;
  const auto attach = [&](const std::string& id, const std::vector<std::string>& aliases) {
    auto address = leases.acquire(id);
    if (!address) return false;
    networks.push_back({id, *address, aliases});
    return true;
  };
  const auto keep_waiting = [&](WaitReason reason, const std::string& message) {
    leases.roll_back();
    draft.wait_condition(task.service_id).needs_allocation = true;
    // Writing the same reason again would trigger another pass, without end.
    if (task.status.error == message) return;
    task.status.error = message;
    task.status.wait_reason = reason;
    task.status.time = draft.now;
    draft.put(task);
  };
  if (ingress &&
      std::ranges::any_of(service->ports,
                          [](const PortConfig& port) { return port.mode == PublishMode::kIngress; }) &&
      !attach(ingress->meta.id, {}))
    return keep_waiting(WaitReason::kAddress, "no free address on the ingress network");
  std::vector<NetworkAttachment> attachments = task.spec.networks;
  if (task.spec.joins_http_network) attachments.push_back({kHttpIngressNetwork, {}});
  for (const auto& attachment : attachments) {
    if (is_predefined_network(attachment.target)) continue;
    const auto* network = find_network(draft.base, attachment.target);
    if (!network) return keep_waiting(WaitReason::kNetwork, "network " + attachment.target + " not found");
    if (!spans_nodes(*network))
      networks.push_back({network->meta.id, "", attachment.aliases});  // the node assigns the address
    else if (!attach(network->meta.id, attachment.aliases))
      return keep_waiting(WaitReason::kAddress, "no free address on network " + network->network.name);
  }
  task.networks = std::move(networks);
  task.ports = service->ports;
  task.status.state = TaskState::kPending;
  task.status.message = "pending task scheduling";
  task.status.error.clear();
  task.status.wait_reason = WaitReason::kNone;
  task.status.time = draft.now;
  draft.put(std::move(task));
  leases.commit();
}

// Allocates the address of an attachment, which is the task that represents a standalone container on a
// network. It already has its node, so it needs no scheduling. If no address is available, it is rejected.
void allocate_attachment(Draft& draft, AddressLeases& leases, ClusterTask task) {
  TaskNetwork& attachment = task.networks.at(0);
  // On a node-local network, such as macvlan, the node assigns the address.
  if (const auto* network = draft.base.network(attachment.network_id); network && !spans_nodes(*network)) {
    task.status.state = TaskState::kAssigned;
    task.status.message = "attached";
    return draft.put(std::move(task));
  }
  const auto address = attachment.address.empty()
                           ? leases.acquire(attachment.network_id)
                           : leases.acquire_requested(attachment.network_id, attachment.address);
  task.status.time = draft.now;
  if (address) {
    attachment.address = *address;
    task.status.state = TaskState::kAssigned;
    task.status.message = "attached";
  } else {
    task.status.state = TaskState::kRejected;
    task.status.error = attachment.address.empty()
                            ? "no available IPv4 addresses on this network's address pools"
                            : "Address already in use";
  }
  draft.put(std::move(task));
  leases.commit();
}

// Every node needs a mesh index, which encrypted networks also use. If there is an ingress network, the node
// also needs an address in that network, rather than in an earlier one.
bool is_node_allocated(const Node& node, const ClusterNetwork* ingress) {
  if (node.mesh_index == 0 || !ingress) return node.mesh_index != 0;
  const auto ip = parse_ip4(node.mesh_address);
  return std::ranges::any_of(ingress->network.pools, [&](const IpamPool& pool) {
    const auto subnet = parse_cidr(pool.subnet);
    return ip && subnet && subnet->contains(*ip);
  });
}

// Gives the node a mesh index and an ingress address. A new node keeps its index even if no address is free.
void allocate_node(Draft& draft, AddressLeases& leases, const ClusterNetwork* ingress, Node node) {
  const bool is_new = node.mesh_index == 0;
  if (is_new)
    node.mesh_index = static_cast<uint32_t>(draft.inventory.mesh_indices().next_free(1, kMaxMeshNodes + 1));
  // All indices are taken, so the node stays unallocated.
  if (node.mesh_index > kMaxMeshNodes) return;
  const auto address = ingress ? leases.acquire(ingress->meta.id) : std::nullopt;
  // A known node without a new address has nothing to store.
  if (!address && !is_new) return;
  if (address) node.mesh_address = address->substr(0, address->find('/'));
  draft.put(std::move(node));
  leases.commit();
}

}  // namespace

// Adds the services that have a port which a subject requests by number to the pass. If that port was
// dynamically allocated to another service, the other service must move to a new port.
static void add_port_conflicts(Draft& draft) {
  std::set<std::string> conflicting;
  for (const auto& id : draft.subjects())
    if (const auto* service = draft.service(id))
      for (const auto& port : service->spec.ports)
        if (port.published)
          conflicting.merge(std::set(draft.base.indexes.services_by_port(Indexes::published_key(port))));
  for (const auto& id : conflicting) draft.add_subject(id);
}

void allocate(Draft& draft, std::set<std::string>& nodes) {
  AddressLeases leases(draft);
  const ClusterNetwork* ingress = find_ingress(draft.base);
  std::erase_if(nodes, [&](const std::string& id) {
    const Node* node = draft.node(id);
    return !node || is_node_allocated(*node, ingress);
  });
  for (const auto& id : nodes)
    if (!draft.is_full()) allocate_node(draft, leases, ingress, *draft.node(id));
  add_port_conflicts(draft);
  // Once an address or a port has become free, the subjects that wait for one join this pass.
  auto add_waiting_once = [&, added_waiting = false]() mutable {
    if (added_waiting || !draft.inventory.has_freed_allocation()) return;
    added_waiting = true;
    draft.add_waiting_subjects(&WaitCondition::needs_allocation);
  };
  add_waiting_once();
  for (const auto& id : draft.subjects()) {
    if (const auto* service = draft.service(id); service && draft.can_change(id))
      allocate_service(draft, leases, *service, ingress);
    add_waiting_once();
  }
  std::vector<std::string> attachments, tasks;
  draft.for_each_task([&](const ClusterTask& task) {
    if (task.status.state == TaskState::kNew && task.desired_state <= TaskState::kRunning &&
        draft.can_change(subject_of(task)))
      (is_attachment(task) ? attachments : tasks).push_back(task.meta.id);
  });
  for (const auto& id : attachments) allocate_attachment(draft, leases, *draft.task(id));
  for (const auto& id : tasks) allocate_task(draft, leases, *draft.task(id), ingress);
}

}  // namespace panal
