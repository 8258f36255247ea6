#include "api/networks/cluster_networks.h"

#include "api/cluster/swarm_writer.h"
#include "node/swarm_node.h"
#include "store/rules.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/allocator/ipv6_pool.h"
#include "swarm/control/networks.h"

namespace panal {

// A request may lose its subnet once to each concurrent request, so it needs more retries than other writes.
static constexpr int kMaxNetworkCreateRetries = 256;

std::vector<Network> cluster_networks(ApiDeps& deps) {
  std::vector<Network> out;
  if (const ManagerPtr manager = deps.swarm.manager())
    for (const auto& [id, network] : manager->store().networks) {
      Network view = network.network;
      view.pools = all_pools(network);
      view.id = id;
      view.scope = "swarm";
      if (spans_nodes(network))
        view.options["com.docker.network.driver.overlay.vxlanid_list"] =
            std::to_string(wire_vni(network.vni));
      out.push_back(std::move(view));
    }
  return out;
}

std::optional<Network> find_predefined_network(const ApiDeps& deps, const std::string& name) {
  if (!deps.swarm.manager()) return std::nullopt;
  const auto local = deps.networks.find(name);
  if (!local || !is_predefined_network((*local)->name)) return std::nullopt;
  Network view = **local;
  view.id = view.name;  // the real ID differs on each node
  view.scope = "swarm";
  view.pools.clear();
  view.options.clear();
  return view;
}

Task<Result<std::string>> create_cluster_network(ApiDeps& deps, Call& call, NetworkCreateOptions options) {
  // A node that is in no swarm gets another status than a worker or a locked manager.
  if (!deps.swarm.is_member())  // Docker responds with 403 on this route
    co_return fail(Code::kForbidden, deps.swarm.not_manager_error().message);
  CO_TRY(const ManagerPtr manager, deps.swarm.require_manager());

  CO_TRY(const ClusterNetwork network,
         control::new_network(control_context(deps, *manager), std::move(options.network)));
  for (int retries = 0;; ++retries) {
    CO_TRY(Command command, control::create_network(control_context(deps, *manager), network));
    CO_TRY(command, SwarmWriter(deps, call, manager).sign(std::move(command)));
    // A command with a base index conflicts with concurrent writes, so it is built again after a conflict.
    const bool is_exclusive = command.base_index.has_value();
    auto result = co_await manager->propose(std::move(command));
    if (result) co_return network.meta.id;
    const bool lost_race =
        result.error().is(kOutOfSequence) || (is_exclusive && result.error().code == Code::kConflict);
    if (!lost_race || retries == kMaxNetworkCreateRetries) co_return std::unexpected(result.error());
    CO_TRYV(co_await manager->catch_up());
  }
}

bool is_cluster_network_name(ApiDeps& deps, const std::string& name) {
  const ManagerPtr manager = deps.swarm.manager();
  return manager && !manager->store().indexes.networks_by_name(name).empty();
}

Task<Result<>> remove_cluster_network(ApiDeps& deps, Call& call, std::string id, Duration timeout) {
  CO_TRY(const ManagerPtr manager, deps.swarm.require_manager());
  // An agent reports the removal of an attached container with a short delay.
  const auto has_no_attachment = [&] {
    const ClusterNetwork* network = manager->store().network(id);
    const ClusterTask* task = network && !find_service_using(manager->store(), *network)
                                  ? find_task_using(manager->store(), *network)
                                  : nullptr;
    return !task || !is_attachment(*task);
  };
  (void)co_await manager->changed().wait_until(deps.loop, has_no_attachment, timeout);
  SwarmWriter writer(deps, call, manager);
  CO_TRYV(co_await writer.propose(control::remove_network, id));
  deps.networks.retire_cluster_network(id);  // frees the name immediately
  co_return Result<>{};
}

}  // namespace panal
