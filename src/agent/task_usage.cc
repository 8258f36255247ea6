// What autoscaling goes by, from the kernel's own counters.
#include "agent/task_executor.h"
#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

// Connections that were opened from elsewhere, in the container's network namespace: "Tcp:", once with names
// and once with numbers.
static uint64_t accepted_connections(int pid) {
  const auto counters = read_file("/proc/" + std::to_string(pid) + "/net/snmp");
  if (pid <= 0 || !counters) return 0;
  std::vector<std::string> names;
  for (const auto& line : split(*counters, '\n')) {
    if (!line.starts_with("Tcp:")) continue;
    const auto words = split(line, ' ');
    if (names.empty()) {
      names = words;
      continue;
    }
    for (size_t i = 0; i < std::min(names.size(), words.size()); ++i)
      if (names[i] == "PassiveOpens") return static_cast<uint64_t>(parse_int(words[i]).value_or(0));
  }
  return 0;
}

std::optional<TaskUsage> TaskExecutor::usage(const std::string& container_id) {
  const auto live = parts_.containers.find(container_id);
  if (!live) return std::nullopt;
  const Container& c = (*live)->c;
  const auto used = parts_.containers.runtime().usage(parts_.containers.cgroup(c));
  if (!used) return std::nullopt;
  return TaskUsage{used->cpu_total_ns, used->memory_bytes, accepted_connections(c.state.pid)};
}

std::optional<uint64_t> TaskExecutor::requests(const std::string& container_id) {
  const auto live = parts_.containers.find(container_id);
  if (!live) return std::nullopt;
  Requests& known = requests_[container_id];
  if (!std::exchange(known.asked, true)) scope_.spawn(count_requests(container_id));
  return known.answered;
}

// The kernel is asked aside, for the next time.
Task<void> TaskExecutor::count_requests(std::string container_id) {
  const auto count =
      co_await parts_.networks.kernel().count_requests(parts_.networks.namespace_path(container_id));
  std::erase_if(requests_, [this](const auto& item) { return !parts_.containers.find(item.first); });
  const auto known = requests_.find(container_id);
  if (known == requests_.end()) co_return;
  known->second.asked = false;
  if (count)
    known->second.answered = *count;
  else
    log::warn("msg=\"failed to count the container's requests\" container={} error=\"{}\"", container_id,
              count.error().message);
}

}  // namespace panal
