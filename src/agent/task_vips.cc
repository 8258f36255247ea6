// What a container finds on the cluster's networks: the services' virtual IPs in its namespace.
#include <algorithm>

#include "agent/task_executor.h"
#include "base/fd.h"
#include "base/log.h"

namespace panal {

static constexpr Duration kTablesPatience = 5s;

const NetworkTable* TaskExecutor::table_of(const std::string& network_id) const {
  for (const auto& table : now_.networks)
    if (table.network.meta.id == network_id) return &table;
  return nullptr;
}

VipTable TaskExecutor::vips_of(const std::string& container_id) const {
  VipTable vips;
  for (const auto& table : now_.networks) {
    if (table.network.network.ingress) continue;
    if (!parts_.networks.members(table.network.meta.id).contains(container_id)) continue;
    for (const auto& [service, vip] : table.vips) {
      std::vector<std::string> endpoints;
      for (const EndpointRow* row : within_reach(
               table.rows, [&](const EndpointRow& r) { return r.serving && r.service_id == service; }))
        endpoints.push_back(row->address);
      vips.services.emplace_back(vip, std::move(endpoints));
    }
  }
  return vips;
}

// Started or about to be: a container's record tells of its networks when it runs.
std::set<std::string> TaskExecutor::on_overlays() const {
  std::set<std::string> out;
  for (const auto& id : overlays_)
    for (const auto& [container_id, member] : parts_.networks.members(id)) out.insert(container_id);
  return out;
}

// One after the other, each from the newest tables, so that an older one never comes last.
Task<Result<>> TaskExecutor::program_vips_of(std::string container_id) {
  auto held = co_await vips_.lock(parts_.loop);
  co_return co_await parts_.networks.kernel().set_vips(
      {{parts_.networks.namespace_path(container_id), vips_of(container_id)}});
}

Task<Result<>> TaskExecutor::program_vips() {
  auto held = co_await vips_.lock(parts_.loop);
  std::map<std::string, VipTable> tables;
  for (const auto& id : on_overlays()) tables[parts_.networks.namespace_path(id)] = vips_of(id);
  co_return co_await parts_.networks.kernel().set_vips(std::move(tables));
}

// Tables that name the container are as new as its place there: whatever served when it was asked for is in
// them. A task that is not assigned any more will never be named.
bool TaskExecutor::tables_name(const Container& c) const {
  const auto label = c.config.labels.find(kTaskLabel);
  const std::string task = c.managed_by_swarm && label != c.config.labels.end() ? label->second : "";
  if (!task.empty() && std::ranges::none_of(now_.tasks, [&](const auto& t) { return t.meta.id == task; }))
    return true;
  return std::ranges::all_of(c.networks, [&](const auto& n) {
    const Endpoint& e = n.second;
    if (!overlays_.contains(e.network_id)) return true;
    const auto named = named_.find(e.network_id);
    return named != named_.end() && named->second.contains(task.empty() ? e.attachment : task);
  });
}

// A program may look for a service with its first step. The managers send the tables when they give the
// place; they come while the container is made.
Task<Result<>> TaskExecutor::reach(const Container& c) {
  if (!on_overlays().contains(c.id)) co_return Result<>{};
  const MonoTime deadline = parts_.loop.now() + kTablesPatience;
  while (!tables_name(c) && !interrupted_ && parts_.loop.now() < deadline)
    (void)co_await programmed_.wait(parts_.loop, deadline - parts_.loop.now());
  if (!tables_name(c))
    log::warn(
        "msg=\"starting a container before the managers have sent the endpoints of its networks\" "
        "container={}",
        c.id);
  co_return co_await program_vips_of(c.id);
}

}  // namespace panal
