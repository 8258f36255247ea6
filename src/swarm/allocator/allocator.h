// Addresses and ports of the cluster: networks' subnets, services' VIPs and published ports, tasks'
// addresses, nodes' places in the mesh. Nothing is given twice while its holder lives; what is free again is
// found by looking, never by counting. Pure.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

constexpr const char* kIngressName = "ingress";
constexpr uint32_t kFirstVni = 4097, kVniCount = 0xfff000 - kFirstVni, kFirstIngressPort = 30000,
                   kLastIngressPort = 32767;

/// Allocates what is missing to what the draft looks at. A task or service that cannot get what it needs
/// keeps waiting and says why. `nodes` may have no place in the mesh yet; those that have one are taken out.
void allocate(Draft& draft, std::set<std::string>& nodes);

/// A subnet for a new overlay network, or the reason against the wished one. A default subnet avoids the
/// nodes' addresses and routes and `local_routes`, as long as the address pool has room elsewhere.
Result<> choose_overlay_subnet(const Store& store, ClusterNetwork& network,
                               const std::vector<std::string>& local_routes = {});
bool uses_ingress(const ServiceSpec& spec);

}  // namespace panal
