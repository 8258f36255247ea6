#include "api/cluster/cluster_networks.h"

#include "api/cluster/common.h"
#include "base/text.h"
#include "network/overlay_options.h"
#include "network/paired_ipv6.h"
#include "node/swarm_node.h"
#include "store/rules.h"
#include "swarm/allocator/allocator.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/allocator/ipv6_pool.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static ManagerPtr manager(ApiParts& p) { return p.swarm ? p.swarm->manager() : nullptr; }

std::vector<Network> cluster_networks(ApiParts& p) {
  std::vector<Network> out;
  if (const ManagerPtr m = manager(p))
    for (const auto& [id, n] : m->store().networks) {
      Network shown = n.network;
      shown.pools = pools_of(n);
      shown.id = id, shown.scope = "swarm";
      if (spans_nodes(n))
        shown.options["com.docker.network.driver.overlay.vxlanid_list"] = std::to_string(wire_vni(n.vni));
      out.push_back(std::move(shown));
    }
  return out;
}

Result<> check_way_in(const Store& store, const ServiceSpec& spec) {
  if (!uses_ingress(spec) || ingress_of(store)) return {};
  return fail(Code::kInvalid,
              "rpc error: code = FailedPrecondition desc = service needs ingress network, but no ingress "
              "network is present");
}

std::vector<std::string> port_warnings(ApiParts& p, const ServiceSpec& spec) {
  std::set<MeshPorts::Key> ports;
  for (const auto& port : spec.ports)
    if (port.mode == "ingress" && port.published != 0) ports.emplace(port.protocol, port.published);
  return p.networks.mesh_ports().warnings_for(ports);
}

static Result<> check_ingress(const Store& store, const Network& n) {
  if (!n.ingress) return {};
  if (const ClusterNetwork* other = ingress_of(store))
    return fail(Code::kConflict, "rpc error: code = AlreadyExists desc = ingress network (" + other->meta.id +
                                     ") is already present");
  if (n.attachable || n.internal)
    return fail(
        Code::kInvalid,
        "an ingress network cannot be attachable or internal: it only carries traffic to published ports");
  if (n.pools.size() > 1)
    return fail(Code::kUnsupported, "an ingress network with more than one subnet is not supported yet");
  if (n.options.contains("com.docker.network.driver.mtu"))
    return fail(Code::kUnsupported,
                "network option com.docker.network.driver.mtu is not supported yet for an ingress network");
  return {};
}

static Result<> encrypt_if_wanted(ApiParts& p, const Store& store, ClusterNetwork& n) {
  TRY(const OverlayOptions options, read_overlay_options(n.network.options));
  if (!options.encrypted) return {};
  if (n.network.ingress) return fail(Code::kUnsupported, "an encrypted ingress network is not supported yet");
  TRYV(check_nodes_know(store, "encrypted networks", kRelease5));
  TRY(n.data_keys, first_data_keys(store, p.swarm->data_port(), p.loop.wall_now(), p.entropy));
  n.vni |= kEncryptedVni;
  return {};
}

// Two managers may be asked for an ingress network at once, and rules do not know that there is one only, nor
// that each encrypted one has a port of its own: the write holds if nothing else was written since the store
// was looked at.
static Task<Result<std::string>> write_network(ApiParts& p, Manager& m, const ClusterNetwork& wish) {
  for (int tries = 0;; ++tries) {
    CO_TRYV(check_ingress(m.store(), wish.network));
    ClusterNetwork n = wish;
    CO_TRYV(choose_ipv6_pool(m.store(), n, p.entropy));
    CO_TRYV(choose_overlay_subnet(m.store(), n, p.networks.external_routes()));
    CO_TRYV(check_paired(pools_of(n)));
    CO_TRYV(encrypt_if_wanted(p, m.store(), n));
    Command command;
    command.time = p.loop.wall_now();
    const bool alone = n.network.ingress || n.data_keys.port != 0;
    if (alone) command.base_index = m.store().index;
    command.put(Kind::kNetwork, std::move(n), 0);
    auto done = co_await m.propose(std::move(command));
    if (done) co_return wish.meta.id;
    if (!alone || done.error().code != Code::kConflict || tries == 20)
      co_return std::unexpected(done.error());
    CO_TRYV(co_await m.catch_up());
  }
}

Result<> check_new_name(ApiParts& p, const std::string& name) {
  if (!valid_dns_component(name))
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = name must be valid as a DNS name component");
  const auto local = p.networks.find(name);
  const bool is_local =
      local && (*local)->scope != "swarm" && (*local)->name == name;  // not one just removed
  if (is_local || names_cluster_network(p, name))
    return fail(Code::kConflict, "network with name " + name + " already exists");
  return {};
}

Task<Result<std::string>> create_cluster_network(ApiParts& p, NetworkWish wish) {
  const ManagerPtr m = manager(p);
  if (!p.swarm->active() && !p.swarm->lock_error())  // Docker responds with 403 on this route
    co_return fail(Code::kForbidden, p.swarm->not_manager().message);
  if (!m) co_return std::unexpected(p.swarm->not_manager());
  if (shares_parent(wish.network.driver) || !wish.network.config_from.empty())
    co_return co_await create_node_network(p, m, std::move(wish));
  CO_TRYV(read_overlay_options(wish.network.options));
  if (!wish.network.enable_ipv4)
    co_return fail(Code::kInvalid, "IPv4 cannot be disabled in a Swarm scoped network");
  if (wish.network.enable_ipv6) CO_TRYV(check_nodes_know(m->store(), "IPv6 in overlay networks", kRelease5));
  if (wish.network.name.empty()) co_return fail(Code::kInvalid, "network name cannot be empty");
  CO_TRYV(check_new_name(p, wish.network.name));
  ClusterNetwork n;
  n.meta.id = p.entropy.swarm_id();
  n.network = std::move(wish.network);
  n.network.driver = "overlay", n.network.scope = "swarm", n.network.created = p.loop.wall_now();
  co_return co_await write_network(p, *m, n);
}

bool names_cluster_network(ApiParts& p, const std::string& name) {
  const ManagerPtr m = manager(p);
  return m && !m->store().by.named_networks(name).empty();
}

static Result<> check_unused(const Store& store, const ClusterNetwork& n) {
  const auto in_use = [&](const std::string& by) {
    return fail(Code::kInvalid,
                "rpc error: code = FailedPrecondition desc = network " + n.meta.id + " is in use by " + by);
  };
  if (const Service* s = service_holding(store, n)) return in_use("service " + s->meta.id);
  if (const ClusterTask* t = task_holding(store, n)) return in_use("task " + t->meta.id);
  return {};
}

static Result<Command> removal_of(const Store& store, const std::string& id, WallTime now) {
  const ClusterNetwork* n = store.network(id);
  if (!n) return fail(Code::kNotFound, "network " + id + " not found");
  if (n->network.ingress)
    for (const auto& [service_id, s] : store.services)
      if (uses_ingress(s.spec))
        return fail(Code::kInvalid,
                    "rpc error: code = FailedPrecondition desc = ingress network cannot be removed because "
                    "service " +
                        service_id + " depends on it");
  TRYV(check_unused(store, *n));
  Command command;
  command.time = now;
  command.remove(Kind::kNetwork, id);
  return command;
}

Task<Result<>> remove_cluster_network(ApiParts& p, std::string id, Duration patience) {
  const ManagerPtr m = manager(p);
  if (!m) co_return std::unexpected(p.swarm->not_manager());
  // A container that has just gone is told of by its node, a moment later.
  const auto leaving = [&] {
    const ClusterNetwork* n = m->store().network(id);
    const ClusterTask* t = n && !service_holding(m->store(), *n) ? task_holding(m->store(), *n) : nullptr;
    return t && is_attachment(*t);
  };
  for (const MonoTime deadline = p.loop.now() + patience; leaving() && p.loop.now() < deadline;)
    (void)co_await m->changed().wait(p.loop, std::min<Duration>(deadline - p.loop.now(), 200ms));
  const auto next = [&] { return removal_of(m->store(), id, p.loop.wall_now()); };
  CO_TRYV(co_await user_command(*m, next));
  p.networks.retire_cluster_network(id);  // its name is free at once
  co_return Result<>{};
}

}  // namespace panal
