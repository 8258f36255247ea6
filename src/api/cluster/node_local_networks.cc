// Networks of the cluster that end at each node: predefined ones, and those that a node makes for itself when
// its first task needs them.
#include "api/cluster/cluster_networks.h"
#include "base/text.h"
#include "network/bridge_options.h"
#include "network/pool.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

std::optional<Network> predefined_for_services(const ApiParts& p, const std::string& name) {
  if (!p.swarm || !p.swarm->manager()) return std::nullopt;
  const auto local = p.networks.find(name);
  if (!local || !is_predefined_network((*local)->name)) return std::nullopt;
  Network shown = **local;
  shown.id = shown.name;  // that of a node says nothing to the others
  shown.scope = "swarm";
  shown.pools.clear();
  shown.options.clear();
  return shown;
}

// What only a node can tell, as whether it has the parent interface, its tasks say.
static Result<> check_settings(const Network& n) {
  if (!n.config_from.empty()) return {};
  TRYV(read_parent_options(n.driver, n.options));
  for (const auto& pool : n.pools)
    if (!pool.subnet.empty()) TRYV(check_pool(pool));
  return {};
}

Task<Result<std::string>> create_node_network(ApiParts& p, ManagerPtr m, NetworkWish wish) {
  ClusterNetwork n;
  n.network = std::move(wish.network);
  if (n.network.driver.empty() || n.network.driver == "default") n.network.driver = "bridge";
  if (n.network.driver != "bridge" && !shares_parent(n.network.driver))
    co_return fail(Code::kUnsupported,
                   "--config-from for " + n.network.driver + " networks is not supported yet");
  CO_TRYV(check_new_name(p, n.network.name));
  CO_TRYV(check_settings(n.network));
  CO_TRYV(check_managers_know(m->store(), "swarm-scoped " + n.network.driver + " networks"));
  n.meta.id = p.entropy.swarm_id();
  n.network.scope = "swarm";
  n.network.created = p.loop.wall_now();
  const std::string id = n.meta.id;
  Command command;
  command.time = p.loop.wall_now();
  command.put(Kind::kNetwork, std::move(n), 0);
  CO_TRYV(co_await m->propose(std::move(command)));
  co_return id;
}

}  // namespace panal
