#include "agent/usage_meter.h"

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

std::optional<TaskUsage> UsageMeter::usage(const std::string& container_id) {
  const auto live = containers_.find(container_id);
  if (!live) return std::nullopt;
  const Container& container = (*live)->record;
  const auto stats = containers_.runtime().usage(cgroup_of(container));
  if (!stats) return std::nullopt;
  return TaskUsage{stats->cpu_total_ns, stats->memory_bytes, accepted_connections(container.state.pid)};
}

std::optional<uint64_t> UsageMeter::request_count(const std::string& container_id) {
  if (!containers_.find(container_id)) return std::nullopt;
  RequestCounter& counter = counters_[container_id];
  if (!std::exchange(counter.is_refreshing, true)) scope_.spawn(refresh(container_id));
  return counter.count;
}

Task<void> UsageMeter::refresh(std::string container_id) {
  const auto count = co_await networks_.kernel().count_requests(networks_.namespace_path(container_id));
  std::erase_if(counters_, [this](const auto& entry) { return !containers_.find(entry.first); });
  const auto counter = counters_.find(container_id);
  if (counter == counters_.end()) co_return;

  counter->second.is_refreshing = false;
  if (count)
    counter->second.count = *count;
  else
    log::warn("failed to count the container's requests",
              {{"container", container_id}, {"error", count.error().message}});
}

}  // namespace panal
