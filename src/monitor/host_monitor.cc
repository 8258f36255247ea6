#include "monitor/host_monitor.h"

#include <algorithm>

namespace panal {

static constexpr Duration kHostUsageCacheTime = 1s;
// The average since an older sample would hide the current load.
static constexpr Duration kMaxHostSampleAge = 15s;
static constexpr Duration kHostSampleInterval = 300ms;

Task<std::vector<std::string>> HostMonitor::take_samples(std::vector<std::string> node_ids) {
  const Samples responses = co_await request_samples_(node_ids);

  std::vector<std::string> incomplete;
  for (const std::string& id : node_ids) {
    Reading& reading = readings_[id];
    const std::optional<HostSample> earlier = reading.sample;
    const auto response = responses.find(id);
    reading = {.has_responded = response != responses.end()};
    if (reading.has_responded) reading.sample = response->second;
    if (earlier && reading.sample) reading.usage = host_usage_between(*earlier, *reading.sample);
    if (reading.sample && !reading.usage) incomplete.push_back(id);
  }
  co_return incomplete;
}

Task<void> HostMonitor::refresh(std::vector<std::string> node_ids) {
  const bool is_outdated = loop_.now() - refreshed_at_ > kMaxHostSampleAge;
  std::erase_if(readings_, [&](const auto& entry) {
    return is_outdated || std::ranges::count(node_ids, entry.first) == 0;
  });
  std::vector<std::string> incomplete = co_await take_samples(std::move(node_ids));
  if (!incomplete.empty()) {
    co_await loop_.sleep(kHostSampleInterval);
    (void)co_await take_samples(std::move(incomplete));  // The rest have no usage this time.
  }
  refreshed_at_ = loop_.now();
}

Task<std::set<std::string>> HostMonitor::add_usage(std::vector<NodeStatus>& nodes) {
  std::vector<std::string> ids;
  for (const NodeStatus& node : nodes)
    if (node.state != "down") ids.push_back(node.id);
  const auto lock = co_await mutex_.lock(loop_);
  const bool has_all =
      std::ranges::all_of(ids, [this](const std::string& id) { return readings_.contains(id); });
  if (!has_all || loop_.now() - refreshed_at_ >= kHostUsageCacheTime) co_await refresh(std::move(ids));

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
