#include "api/status/host_monitor.h"

#include <algorithm>

#include "api/ui/node_query.h"

namespace panal {

static constexpr Duration kHostUsageCacheTime = 1s;
// The average since an older sample would hide the current load.
static constexpr Duration kMaxHostSampleAge = 15s;
static constexpr Duration kHostSampleInterval = 300ms;
// All nodes are asked at once, so that those that do not respond cost only one timeout.
static constexpr NodeQueryLimits kHostQueryLimits{.concurrency = kMaxStatusNodes, .timeout = 2s};

Task<std::vector<std::string>> HostMonitor::take_samples(ApiDeps& deps, std::vector<std::string> node_ids) {
  std::map<std::string, NodeQuery> queries;
  for (const std::string& id : node_ids) queries[id].host = true;
  const auto responses = co_await query_nodes(deps, std::move(queries), kHostQueryLimits);

  std::vector<std::string> incomplete;
  for (const std::string& id : node_ids) {
    Reading& reading = readings_[id];
    const std::optional<HostSample> earlier = reading.sample;
    const auto response = responses.find(id);
    reading = {.has_responded = response != responses.end()};
    if (reading.has_responded) reading.sample = response->second.host;
    if (earlier && reading.sample) reading.usage = host_usage_between(*earlier, *reading.sample);
    if (reading.sample && !reading.usage) incomplete.push_back(id);
  }
  co_return incomplete;
}

Task<void> HostMonitor::refresh(ApiDeps& deps, std::vector<std::string> node_ids) {
  const bool is_outdated = deps.loop.now() - refreshed_at_ > kMaxHostSampleAge;
  std::erase_if(readings_, [&](const auto& entry) {
    return is_outdated || std::ranges::count(node_ids, entry.first) == 0;
  });
  std::vector<std::string> incomplete = co_await take_samples(deps, std::move(node_ids));
  if (!incomplete.empty()) {
    co_await deps.loop.sleep(kHostSampleInterval);
    (void)co_await take_samples(deps, std::move(incomplete));  // The rest have no usage this time.
  }
  refreshed_at_ = deps.loop.now();
}

Task<std::set<std::string>> HostMonitor::add_usage(ApiDeps& deps, std::vector<NodeStatus>& nodes) {
  std::vector<std::string> ids;
  for (const NodeStatus& node : nodes)
    if (node.state != "down") ids.push_back(node.id);
  const auto lock = co_await mutex_.lock(deps.loop);
  const bool has_all =
      std::ranges::all_of(ids, [this](const std::string& id) { return readings_.contains(id); });
  if (!has_all || deps.loop.now() - refreshed_at_ >= kHostUsageCacheTime)
    co_await refresh(deps, std::move(ids));

  std::set<std::string> responding;
  for (NodeStatus& node : nodes) {
    const auto reading = readings_.find(node.id);
    if (node.state == "down" || reading == readings_.end() || !reading->second.has_responded) continue;
    node.usage = reading->second.usage;
    responding.insert(node.id);
  }
  co_return responding;
}

}  // namespace panal
