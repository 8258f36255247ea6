// Handles swarm networks that do not span nodes: the predefined ones, and those that each node creates when
// its first task needs them.
#include "api/cluster/cluster_networks.h"
#include "base/text.h"
#include "network/bridge_options.h"
#include "network/pool.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

std::optional<Network> find_predefined_network(const ApiDeps& deps, const std::string& name) {
  if (!deps.swarm || !deps.swarm->manager()) return std::nullopt;
  const auto local = deps.networks.find(name);
  if (!local || !is_predefined_network((*local)->name)) return std::nullopt;
  Network view = **local;
  view.id = view.name;  // the real ID differs on each node
  view.scope = "swarm";
  view.pools.clear();
  view.options.clear();
  return view;
}

// Checks only what holds for all nodes. A node-specific problem, such as a missing parent interface, shows up
// in that node's tasks.
static Result<> check_settings(const Network& network) {
  if (!network.config_from.empty()) return {};
  TRYV(parse_parent_options(network.driver, network.options));
  for (const auto& pool : network.pools)
    if (!pool.subnet.empty()) TRYV(validate_pool(pool));
  return {};
}

Task<Result<std::string>> create_node_local_network(ApiDeps& deps, ManagerPtr manager,
                                                    NetworkCreateOptions options) {
  ClusterNetwork network;
  network.network = std::move(options.network);
  if (network.network.driver.empty() || network.network.driver == "default")
    network.network.driver = "bridge";
  if (network.network.driver != "bridge" && !uses_parent_interface(network.network.driver))
    co_return fail(Code::kUnsupported,
                   "--config-from for " + network.network.driver + " networks is not supported yet");
  CO_TRYV(check_network_name(deps, network.network.name));
  CO_TRYV(check_settings(network.network));
  CO_TRYV(check_managers_support(manager->store(), "swarm-scoped " + network.network.driver + " networks"));
  network.meta.id = deps.entropy.swarm_id();
  network.network.scope = "swarm";
  network.network.created = deps.loop.wall_now();
  const std::string id = network.meta.id;
  Command command;
  command.time = deps.loop.wall_now();
  command.put(Kind::kNetwork, std::move(network), 0);
  CO_TRYV(co_await manager->propose(std::move(command)));
  co_return id;
}

}  // namespace panal
