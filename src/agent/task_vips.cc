// Installs the virtual IPs of services in the network namespaces of containers.
#include <algorithm>

#include "agent/task_executor.h"
#include "base/fd.h"
#include "base/log.h"

namespace panal {

static constexpr Duration kEndpointTableTimeout = 5s;

const NetworkTable* TaskExecutor::find_table(const std::string& network_id) const {
  for (const auto& table : assignments_.networks)
    if (table.network.meta.id == network_id) return &table;
  return nullptr;
}

VipTable TaskExecutor::make_vip_table(const std::string& container_id) const {
  VipTable vips;
  for (const auto& table : assignments_.networks) {
    if (table.network.network.ingress) continue;
    if (!deps_.networks.members(table.network.meta.id).contains(container_id)) continue;
    for (const auto& [service, vip] : table.vips) {
      std::vector<std::string> endpoints;
      for (const EndpointRow* row : reachable_endpoints(
               table.rows, [&](const EndpointRow& r) { return r.serving && r.service_id == service; }))
        endpoints.push_back(row->address);
      vips.services.emplace_back(vip, std::move(endpoints));
    }
  }
  return vips;
}

// Includes starting containers, whose records list their networks only once they run.
std::set<std::string> TaskExecutor::overlay_containers() const {
  std::set<std::string> out;
  for (const auto& id : overlays_)
    for (const auto& [container_id, member] : deps_.networks.members(id)) out.insert(container_id);
  return out;
}

// Updates are serialized and each reads the newest tables, so a stale update is never applied last.
Task<Result<>> TaskExecutor::apply_container_vips(std::string container_id) {
  auto lock = co_await vips_mutex_.lock(deps_.loop);
  co_return co_await deps_.networks.kernel().set_vips(
      {{deps_.networks.namespace_path(container_id), make_vip_table(container_id)}});
}

Task<Result<>> TaskExecutor::apply_vips() {
  auto lock = co_await vips_mutex_.lock(deps_.loop);
  std::map<std::string, VipTable> tables;
  for (const auto& id : overlay_containers()) tables[deps_.networks.namespace_path(id)] = make_vip_table(id);
  co_return co_await deps_.networks.kernel().set_vips(std::move(tables));
}

// Tables that list the container are at least as new as its address, so they contain every endpoint that was
// serving when it was scheduled. A task that is no longer assigned never appears in them.
bool TaskExecutor::is_in_tables(const Container& c) const {
  const auto label = c.config.labels.find(kTaskLabel);
  const std::string task = c.managed_by_swarm && label != c.config.labels.end() ? label->second : "";
  if (!task.empty() &&
      std::ranges::none_of(assignments_.tasks, [&](const auto& t) { return t.meta.id == task; }))
    return true;
  return std::ranges::all_of(c.networks, [&](const auto& n) {
    const Endpoint& e = n.second;
    if (!overlays_.contains(e.network_id)) return true;
    const auto endpoints = local_endpoints_.find(e.network_id);
    return endpoints != local_endpoints_.end() &&
           endpoints->second.contains(task.empty() ? e.attachment : task);
  });
}

// A process may connect to a service as soon as it starts. The leader sends the tables with the assignment,
// so they normally arrive while the container is being created.
Task<Result<>> TaskExecutor::prepare_connectivity(const Container& c) {
  if (!overlay_containers().contains(c.id)) co_return Result<>{};
  const MonoTime deadline = deps_.loop.now() + kEndpointTableTimeout;
  while (!is_in_tables(c) && !interrupted_ && deps_.loop.now() < deadline)
    (void)co_await tables_applied_.wait(deps_.loop, deadline - deps_.loop.now());
  if (!is_in_tables(c))
    log::warn(
        "msg=\"starting a container before the managers have sent the endpoints of its networks\" "
        "container={}",
        c.id);
  co_return co_await apply_container_vips(c.id);
}

}  // namespace panal
