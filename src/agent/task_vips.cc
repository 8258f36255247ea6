// What a container finds on the cluster's networks: the services' virtual IPs in its namespace.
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

// Started or about to be: a container's record tells of its networks when it runs.
std::set<std::string> TaskExecutor::overlay_containers() const {
  std::set<std::string> out;
  for (const auto& id : overlays_)
    for (const auto& [container_id, member] : deps_.networks.members(id)) out.insert(container_id);
  return out;
}

// One after the other, each from the newest tables, so that an older one never comes last.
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

// Tables that name the container are as new as its place there: whatever served when it was asked for is in
// them. A task that is not assigned any more will never be named.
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

// A program may look for a service with its first step. The managers send the tables when they give the
// place; they come while the container is made.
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
