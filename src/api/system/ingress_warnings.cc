#include "api/system/ingress_warnings.h"

#include "agent/http_ingress/node_ingress.h"
#include "node/swarm_node.h"
#include "swarm/http_ingress/sources.h"

namespace panal {

static constexpr size_t kMaxIngressWarnings = 10;

static void add_ingress_warnings(const std::string& node, const IngressStatus& status,
                                 std::vector<std::string>& warnings) {
  const std::string prefix = "WARNING: HTTP ingress on node " + node + ": ";
  if (!status.error.empty()) warnings.push_back(prefix + status.error);
  for (const RouteProblem& problem : status.problems)
    warnings.push_back(fmt::format("{}route {}: {}", prefix, problem.route, problem.error));
}

Task<std::vector<std::string>> ingress_warnings(ApiDeps& deps) {
  std::vector<std::string> warnings;
  if (!deps.swarm || !deps.swarm->executor().ingress) co_return warnings;
  add_ingress_warnings(deps.system_info.node_name, deps.swarm->executor().ingress->status(), warnings);

  if (const ManagerPtr manager = deps.swarm->manager();
      manager && !routed_services(manager->store()).empty()) {
    const auto statuses = co_await manager->ingress_statuses().list(IngressStatuses::Select::kWithProblems);
    for (const auto& [id, status] : statuses.value_or(IngressStatusMap{}))
      if (const Node* node = manager->store().node(id); node && id != deps.swarm->node_id())
        add_ingress_warnings(node->description.hostname, status, warnings);
  }
  if (warnings.size() > kMaxIngressWarnings) {
    warnings.resize(kMaxIngressWarnings);
    warnings.emplace_back("WARNING: HTTP ingress has more problems: see \"panal ingress ls\"");
  }
  co_return warnings;
}

}  // namespace panal
