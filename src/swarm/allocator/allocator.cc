#include "swarm/allocator/allocator.h"

#include <algorithm>

#include "network/address.h"
#include "network/pool.h"
#include "store/rules.h"

namespace panal {

bool uses_ingress(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.ports, [](const PortConfig& p) { return p.mode == "ingress"; });
}

// Tasks cannot reach hosts whose addresses lie in one of their overlay networks.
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

static std::optional<Cidr> default_subnet(const Store& store, const std::vector<Cidr>& taken,
                                          const std::vector<std::string>& local_routes) {
  std::vector<Cidr> supply;
  for (const auto& text : store.cluster.default_pool)
    if (auto c = parse_cidr(text)) supply.push_back(*c);
  std::vector<Cidr> avoided = taken;
  for (const Cidr& range : routed_ranges(store, local_routes)) {
    // A route that covers a whole pool, such as a VPN's, says nothing about which part of it is in use.
    const auto is_covered = [&](const Cidr& pool) {
      return range.prefix <= pool.prefix && range.overlaps(pool);
    };
    if (std::ranges::none_of(supply, is_covered)) avoided.push_back(range);
  }
  const auto found = free_subnet(supply, store.cluster.subnet_size, avoided);
  return found ? found : free_subnet(supply, store.cluster.subnet_size, taken);
}

static Result<Cidr> choose_pool(const Store& store, const std::vector<Cidr>& taken,
                                const std::vector<std::string>& local_routes, IpamPool& pool) {
  if (pool.subnet.empty()) {
    const auto found = default_subnet(store, taken, local_routes);
    if (!found) return fail(Code::kInvalid, "no available network address pool");
    pool.subnet = cidr_text(*found);
  }
  const auto subnet = parse_cidr(pool.subnet);
  if (!subnet || subnet->prefix > 30) return fail(Code::kInvalid, "invalid CIDR address: " + pool.subnet);
  if (std::ranges::any_of(taken, [&](const Cidr& t) { return t.overlaps(*subnet); }))
    return fail(Code::kForbidden, "invalid pool request: Pool overlaps with other one on this address space");
  pool.subnet = ip4_text(subnet->first()) + "/" + std::to_string(subnet->prefix);
  TRYV(check_pool(pool));
  if (pool.gateway.empty()) {
    TRY(const IpAddress gateway, free_gateway(pool));
    pool.gateway = ip_text(gateway);
  }
  return *subnet;
}

Result<> choose_overlay_subnet(const Store& store, ClusterNetwork& n,
                               const std::vector<std::string>& local_routes) {
  std::vector<Cidr> taken;
  std::set<uint32_t> vnis;
  for (const auto& [id, other] : store.networks) {
    if (!spans_nodes(other)) continue;
    vnis.insert(other.vni);
    for (const auto& pool : other.network.pools)
      if (auto c = parse_cidr(pool.subnet)) taken.push_back(*c);
  }
  // Not that of a network just removed: containers may still be on their way out of it.
  n.vni = kFirstVni + static_cast<uint32_t>(store.index % kVnis);
  while (vnis.contains(n.vni)) n.vni = n.vni + 1 < kFirstVni + kVnis ? n.vni + 1 : kFirstVni;
  if (n.network.pools.empty()) n.network.pools.emplace_back();
  for (auto& pool : n.network.pools) {
    TRY(const Cidr subnet, choose_pool(store, taken, local_routes, pool));
    taken.push_back(subnet);
  }
  return {};
}

namespace {

constexpr uint32_t kMostMeshNodes = 65000;

/// Takes addresses until their new holders stand in the draft, which then holds them itself.
class AddressBook {
 public:
  explicit AddressBook(Draft& draft) : draft_(draft) {}
  ~AddressBook() {
    for (const auto& [network_id, address] : kept_) draft_.inventory.give_back_address(network_id, address);
  }
  AddressBook(const AddressBook&) = delete;
  AddressBook& operator=(const AddressBook&) = delete;

  std::optional<std::string> take(const std::string& network_id) {
    const Addresses* a = draft_.inventory.addresses(network_id);
    for (size_t i = 0; a && i < a->rooms.size(); ++i) {
      const auto& room = a->rooms[i];
      const auto [last, fresh] = last_.try_emplace({network_id, i}, 0);
      // Reuse late: caches elsewhere may still hold an old address.
      if (fresh) last->second = a->held.highest(room.range.first(), room.range.last()).value_or(0);
      const auto ip = a->next_free(room, last->second);
      if (!ip) continue;
      taken_.push_back({network_id, *ip, &last->second, last->second});
      last->second = *ip;
      draft_.inventory.take_address(network_id, *ip);
      return ip4_text(*ip) + "/" + std::to_string(room.subnet.prefix);
    }
    return std::nullopt;
  }
  std::optional<std::string> take_wished(const std::string& network_id, const std::string& wish) {
    const Addresses* a = draft_.inventory.addresses(network_id);
    const auto ip = parse_ip4(wish.substr(0, wish.find('/')));
    if (!ip || !a || a->taken(*ip)) return std::nullopt;
    for (const auto& [subnet, range] : a->rooms) {
      if (!subnet.contains(*ip) || *ip == subnet.first() || *ip == subnet.last()) continue;
      taken_.push_back({network_id, *ip});
      draft_.inventory.take_address(network_id, *ip);
      return ip4_text(*ip) + "/" + std::to_string(subnet.prefix);
    }
    return std::nullopt;
  }

  /// Its holder gives it up. Nobody gets it in this pass.
  void keep(const VirtualIp& given_up) {
    const auto ip = parse_ip4(given_up.address.substr(0, given_up.address.find('/')));
    if (!ip) return;
    draft_.inventory.take_address(given_up.network_id, *ip);
    kept_.emplace_back(given_up.network_id, *ip);
  }
  /// They have their holders.
  void settle() {
    for (const auto& t : taken_) draft_.inventory.give_back_address(t.network_id, t.address);
    taken_.clear();
  }
  /// Nobody needs them after all: as if they had not been taken.
  void give_back() {
    for (auto t = taken_.rbegin(); t != taken_.rend(); ++t)
      if (t->last) *t->last = t->last_before;
    settle();
  }

 private:
  struct Taken {
    std::string network_id;
    Ip4 address = 0;
    Ip4* last = nullptr;
    Ip4 last_before = 0;
  };
  Draft& draft_;
  std::map<std::pair<std::string, size_t>, Ip4> last_;  // given in this room of the network
  std::vector<Taken> taken_;
  std::vector<std::pair<std::string, Ip4>> kept_;
};

// The user's numbers, or those of the range that stay with the service.
std::vector<PortConfig> publish(Inventory& inventory, const Service& s) {
  std::vector<Inventory::Port> taken;
  const auto take = [&](const PortConfig& p) {
    if (!p.published) return;
    taken.push_back({p.protocol, p.published});
    inventory.take_port(taken.back());
  };
  const auto own = Inventory::ports_of(s);
  for (const auto& port : own) inventory.give_back_port(port);
  std::vector<PortConfig> ports = s.spec.ports;
  for (const auto& p : ports) take(p);
  std::multimap<std::pair<std::string, uint32_t>, uint32_t> previous;  // protocol, target -> published
  for (const auto& old : s.ports)
    if (old.mode == "ingress" && old.published) previous.insert({{old.protocol, old.target}, old.published});
  for (auto& p : ports)
    for (auto [old, end] = previous.equal_range({p.protocol, p.target}); old != end && !p.published; ++old)
      if (p.mode == "ingress" && !inventory.port_taken({p.protocol, old->second})) {
        p.published = old->second;
        take(p);
      }
  for (auto& p : ports)
    if (!p.published && p.mode == "ingress") {
      p.published = inventory.lowest_port(p.protocol, kFirstIngressPort, kLastIngressPort);
      take(p);
    }
  for (const auto& port : own) inventory.take_port(port);
  for (const auto& port : taken) inventory.give_back_port(port);
  return ports;
}

void allocate_service(Draft& draft, AddressBook& book, const Service& given, const ClusterNetwork* ingress) {
  Service s = given;
  bool changed = false, lacks = false;
  if (!s.ports.empty() || !s.spec.ports.empty()) {
    if (auto ports = publish(draft.inventory, s); ports != s.ports) {
      s.ports = std::move(ports);
      changed = true;
    }
    lacks =
        std::ranges::any_of(s.ports, [](const PortConfig& p) { return p.mode == "ingress" && !p.published; });
  }
  std::set<std::string> wanted;
  for (const auto& attachment : s.spec.task.networks)
    if (const auto* n = find_network(draft.base, attachment.target);
        n && spans_nodes(*n) && s.spec.endpoint_mode == "vip")
      wanted.insert(n->meta.id);
  if (ingress && uses_ingress(s.spec)) wanted.insert(ingress->meta.id);
  const size_t before = s.vips.size();
  std::erase_if(s.vips, [&](const VirtualIp& v) {
    if (wanted.contains(v.network_id)) return false;
    book.keep(v);
    return true;
  });
  changed |= before != s.vips.size();
  for (const auto& id : wanted) {
    if (std::ranges::any_of(s.vips, [&](const VirtualIp& v) { return v.network_id == id; })) continue;
    const auto address = book.take(id);
    lacks |= !address;
    if (!address) continue;
    const bool is_ingress = ingress && id == ingress->meta.id;  // Docker lists this one first
    s.vips.insert(is_ingress ? s.vips.begin() : s.vips.end(), {id, *address});
    changed = true;
  }
  if (lacks) draft.outlook(s.meta.id).lacks_room = true;
  if (changed) draft.put(std::move(s));
  book.settle();
}

void allocate_task(Draft& draft, AddressBook& book, ClusterTask t, const ClusterNetwork* ingress) {
  const Service* s = draft.service(t.service_id);
  if (!s) return;
  std::vector<TaskNetwork> networks;
  const auto give = [&](const std::string& id, const std::vector<std::string>& aliases) {
    auto address = book.take(id);
    if (!address) return false;
    networks.push_back({id, *address, aliases});
    return true;
  };
  const auto refuse = [&](const std::string& why) {
    book.give_back();
    draft.outlook(t.service_id).lacks_room = true;
    if (t.status.error == why) return;
    t.status.error = why;
    t.status.time = draft.now;
    draft.put(t);
  };
  if (ingress && std::ranges::any_of(s->ports, [](const PortConfig& p) { return p.mode == "ingress"; }) &&
      !give(ingress->meta.id, {}))
    return refuse("no free address on the ingress network");
  for (const auto& attachment : t.spec.networks) {
    if (is_predefined_network(attachment.target)) continue;
    const auto* n = find_network(draft.base, attachment.target);
    if (!n) return refuse("network " + attachment.target + " not found");
    if (!spans_nodes(*n))
      networks.push_back({n->meta.id, "", attachment.aliases});  // the node gives the address
    else if (!give(n->meta.id, attachment.aliases))
      return refuse("no free address on network " + n->network.name);
  }
  t.networks = std::move(networks);
  t.ports = s->ports;
  t.status.state = TaskState::kPending;
  t.status.message = "pending task scheduling";
  t.status.error.clear();
  t.status.time = draft.now;
  draft.put(std::move(t));
  book.settle();
}

// Its node asks and its container is there: no scheduling, only an address.
void allocate_attachment(Draft& draft, AddressBook& book, ClusterTask t) {
  TaskNetwork& place = t.networks.at(0);
  if (const auto* n = draft.base.network(place.network_id); n && !spans_nodes(*n)) {
    t.status.state = TaskState::kAssigned;
    t.status.message = "attached";
    return draft.put(std::move(t));
  }
  const auto address =
      place.address.empty() ? book.take(place.network_id) : book.take_wished(place.network_id, place.address);
  t.status.time = draft.now;
  if (address)
    place.address = *address, t.status.state = TaskState::kAssigned, t.status.message = "attached";
  else
    t.status.state = TaskState::kRejected,
    t.status.error = place.address.empty() ? "no available IPv4 addresses on this network's address pools"
                                           : "Address already in use";
  draft.put(std::move(t));
  book.settle();
}

// Each node has a number, which encrypted networks need, too, and an address in the mesh where there is one;
// not one of an earlier ingress network.
bool has_place(const Node& n, const ClusterNetwork* ingress) {
  if (n.mesh_index == 0 || !ingress) return n.mesh_index != 0;
  const auto ip = parse_ip4(n.mesh_address);
  return std::ranges::any_of(ingress->network.pools, [&](const IpamPool& pool) {
    const auto subnet = parse_cidr(pool.subnet);
    return ip && subnet && subnet->contains(*ip);
  });
}

void allocate_node(Draft& draft, AddressBook& book, const ClusterNetwork* ingress, Node n) {
  const bool is_new = n.mesh_index == 0;
  if (is_new)
    n.mesh_index = static_cast<uint32_t>(draft.inventory.mesh_indices().next_free(1, kMostMeshNodes + 1));
  if (n.mesh_index > kMostMeshNodes) return;
  const auto address = ingress ? book.take(ingress->meta.id) : std::nullopt;
  if (!address && !is_new) return;
  if (address) n.mesh_address = address->substr(0, address->find('/'));
  draft.put(std::move(n));
  book.settle();
}

}  // namespace

// Who has been given a port that another service asks for by number gets another one.
static void look_at_rivals(Draft& draft) {
  std::set<std::string> rivals;
  for (const auto& id : draft.looked_at())
    if (const auto* s = draft.service(id))
      for (const auto& p : s->spec.ports)
        if (p.published) rivals.merge(std::set(draft.base.by.publishing(Indexes::published_key(p))));
  for (const auto& id : rivals) draft.look_at(id);
}

void allocate(Draft& draft, std::set<std::string>& nodes) {
  AddressBook book(draft);
  const ClusterNetwork* ingress = ingress_of(draft.base);
  std::erase_if(nodes, [&](const std::string& id) {
    const Node* n = draft.node(id);
    return !n || has_place(*n, ingress);
  });
  for (const auto& id : nodes)
    if (!draft.is_full()) allocate_node(draft, book, ingress, *draft.node(id));
  look_at_rivals(draft);
  auto look_further = [&, further = false]() mutable {
    if (further || !draft.inventory.has_room_again()) return;
    further = true;
    draft.look_at_waiting(&Outlook::lacks_room);
  };
  look_further();
  for (const auto& id : draft.looked_at()) {
    if (const auto* s = draft.service(id); s && draft.may_change(id))
      allocate_service(draft, book, *s, ingress);
    look_further();
  }
  std::vector<std::string> attachments, tasks;
  draft.each_task([&](const ClusterTask& t) {
    if (t.status.state == TaskState::kNew && t.desired <= TaskState::kRunning &&
        draft.may_change(subject_of(t)))
      (is_attachment(t) ? attachments : tasks).push_back(t.meta.id);
  });
  for (const auto& id : attachments) allocate_attachment(draft, book, *draft.task(id));
  for (const auto& id : tasks) allocate_task(draft, book, *draft.task(id), ingress);
}

}  // namespace panal
