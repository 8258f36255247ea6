// Reads the metrics for autoscaling from the kernel's counters.
#include "agent/task_executor.h"
#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

// Returns the number of incoming TCP connections in the process's network namespace. The file has two "Tcp:"
// lines, one with names and one with values.
static uint64_t accepted_connections(int pid) {
  const auto counters = read_file("/proc/" + std::to_string(pid) + "/net/snmp");
  if (pid <= 0 || !counters) return 0;
  std::vector<std::string> names;
  for (const auto& line : split(*counters, '\n')) {
    if (!line.starts_with("Tcp:")) continue;
    const auto columns = split(line, ' ');
    if (names.empty()) {
      names = columns;
      continue;
    }
    for (size_t i = 0; i < std::min(names.size(), columns.size()); ++i)
      if (names[i] == "PassiveOpens") return static_cast<uint64_t>(parse_int(columns[i]).value_or(0));
  }
  return 0;
}

std::optional<TaskUsage> TaskExecutor::usage(const std::string& container_id) {
  const auto live = deps_.containers.find(container_id);
  if (!live) return std::nullopt;
  const Container& c = (*live)->record;
  const auto stats = deps_.containers.runtime().usage(cgroup_of(c));
  if (!stats) return std::nullopt;
  return TaskUsage{stats->cpu_total_ns, stats->memory_bytes, accepted_connections(c.state.pid)};
}

std::optional<uint64_t> TaskExecutor::request_count(const std::string& container_id) {
  const auto live = deps_.containers.find(container_id);
  if (!live) return std::nullopt;
  RequestCounter& counter = request_counters_[container_id];
  if (!std::exchange(counter.is_refreshing, true)) scope_.spawn(count_requests(container_id));
  return counter.count;
}

// Refreshes the count in the background for the next report.
Task<void> TaskExecutor::count_requests(std::string container_id) {
  const auto count =
      co_await deps_.networks.kernel().count_requests(deps_.networks.namespace_path(container_id));
  std::erase_if(request_counters_, [this](const auto& item) { return !deps_.containers.find(item.first); });
  const auto counter = request_counters_.find(container_id);
  if (counter == request_counters_.end()) co_return;
  counter->second.is_refreshing = false;
  if (count)
    counter->second.count = *count;
  else
    log::warn("msg=\"failed to count the container's requests\" container={} error=\"{}\"", container_id,
              count.error().message);
}

}  // namespace panal
