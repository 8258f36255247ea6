#include "manager/proxy_attachments.h"

#include <fmt/format.h>

#include <algorithm>

#include "model/ingress_attachment.h"
#include "network/subnet.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"

namespace panal {

static constexpr int64_t kMaxProxiesPerNetwork = 256;
static constexpr int64_t kAddressesPerProxy = 2;  // Proxies get at most half of a network's addresses.

bool is_routed_network(const Store& store, const std::string& network_id) {
  return std::ranges::any_of(routed_services(store), [&](const std::string& service_id) {
    const auto source = route_source(store, *store.service(service_id));
    if (!source || std::ranges::count(source->networks, network_id, &RouteNetwork::id) == 0) return false;
    // The service is attached to the network, but its routes may all use another one of its networks.
    const auto routes = resolve_routes(std::span(&*source, 1), store.cluster.ingress);
    return std::ranges::count(routes, network_id, &HttpRoute::network_id) > 0;
  });
}

Result<> check_room_for_proxy(const Store& store, const ClusterNetwork& network) {
  int64_t addresses = 0;
  for (const IpamPool& pool : network.network.pools)
    if (const auto subnet = parse_subnet(pool.subnet); subnet && !subnet->base.ipv6)
      addresses += int64_t{1} << (subnet->bits() - subnet->prefix);
  const int64_t limit = std::min(kMaxProxiesPerNetwork, addresses / kAddressesPerProxy);

  // A proxy joins a network through an attachment, which is stored as a task without a service.
  const auto proxies = std::ranges::count_if(store.indexes.tasks_by_service(""), [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return is_proxy_attachment(task) && task.networks.at(0).network_id == network.meta.id;
  });
  if (proxies < limit) return {};
  return fail(Code::kForbidden,
              fmt::format("the network has room for the proxies of {} nodes: label the nodes that receive no "
                          "HTTP traffic panal.ingress=no",
                          limit));
}

}  // namespace panal
