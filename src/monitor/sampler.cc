#include "monitor/sampler.h"

#include <algorithm>

#include "base/text.h"
#include "engine/disk/disk_space.h"

namespace panal {

// Each line of /proc/PID/net/dev has an interface, a colon, eight counters of received data, and those of
// sent data. Both groups begin with the bytes.
static void add_traffic(const std::string& text, bool (*is_counted)(std::string_view), IoCounters& io) {
  constexpr int kReceivedColumns = 8;
  for (const std::string& line : split(text, '\n')) {
    const size_t colon = line.find(':');
    if (colon == std::string::npos || !is_counted(trim(std::string_view(line).substr(0, colon)))) continue;
    char* rest = nullptr;
    io.received_bytes += std::strtoull(line.c_str() + colon + 1, &rest, 10);
    for (int column = 1; column < kReceivedColumns; ++column) std::strtoull(rest, &rest, 10);
    io.sent_bytes += std::strtoull(rest, nullptr, 10);
  }
}

// Bridges, tunnels and veth pairs would count the same packets again.
static bool is_physical_interface(std::string_view name) {
  return name.starts_with("en") || name.starts_with("eth") || name.starts_with("wl") ||
         name.starts_with("ww");
}

static uint64_t paged_bytes(const std::string& vmstat, const std::string& key) {
  const size_t found = vmstat.find("\n" + key + " ");
  return found == std::string::npos
             ? 0
             : 1024 * std::strtoull(vmstat.c_str() + found + key.size() + 2, nullptr, 10);
}

// It reads /proc rather than a cgroup, because a daemon in a container or a lab competes with everything else
// on its host, and reports that host's CPUs and memory to the scheduler.
static void read_host_usage(HostFiles& files, const std::string& data_root, NodeUsage& usage) {
  const auto read = [&files](const char* path) { return files.read_file(path).value_or(""); };
  const auto disk = disk_space(data_root);
  if (disk) usage.host = parse_host_sample(read("/proc/stat"), read("/proc/meminfo"));
  if (!usage.host) return;
  // As in `df`, the size excludes the free blocks that are reserved for root.
  usage.host->disk_bytes = static_cast<uint64_t>(disk->used_bytes + disk->available_bytes);
  usage.host->used_disk_bytes = static_cast<uint64_t>(disk->used_bytes);

  add_traffic(read("/proc/self/net/dev"), is_physical_interface, usage.host_io);
  const std::string vmstat = read("/proc/vmstat");
  usage.host_io.read_bytes = paged_bytes(vmstat, "pgpgin");
  usage.host_io.written_bytes = paged_bytes(vmstat, "pgpgout");
}

static void add_cgroup_usage(const CgroupStats& stats, ContainerUsage& usage) {
  usage.cpu_time = Duration(static_cast<int64_t>(stats.cpu_total_ns));
  const auto cache = stats.memory.find(stats.v2 ? "inactive_file" : "total_inactive_file");
  usage.memory_bytes =
      stats.memory_bytes - std::min(cache == stats.memory.end() ? 0 : cache->second, stats.memory_bytes);
  for (const BlkioCounter& counter : stats.io_bytes) {
    const std::string operation = lower(counter.op);
    if (operation == "read") usage.io.read_bytes += counter.value;
    if (operation == "write") usage.io.written_bytes += counter.value;
  }
}

Task<NodeUsage> sample_node(Loop& loop, Containers& containers, std::string data_root,
                            std::function<bool(const Container&)> is_wanted) {
  struct Target {
    ContainerUsage usage;
    std::string cgroup;
    bool has_own_network = false;
  };
  std::vector<Target> targets;
  for (const auto& [id, live] : containers.all())
    if (const Container& c = live->record; is_wanted && c.state.pid > 0 && is_wanted(c))
      targets.push_back({{live, c.state.pid}, cgroup_of(c), network_mode(c) != "host" && !joins_network(c)});

  // Runtime::usage() and HostFiles::read_file() only read files, so they are safe on another thread.
  const auto read = [&] {
    NodeUsage usage;
    read_host_usage(containers.host_files(), data_root, usage);
    for (Target& target : targets) {
      const auto stats = containers.runtime().usage(target.cgroup);
      if (!stats) continue;
      add_cgroup_usage(*stats, target.usage);
      const std::string path = "/proc/" + std::to_string(target.usage.pid) + "/net/dev";
      const auto is_external = [](std::string_view name) { return name != "lo"; };
      if (target.has_own_network)
        add_traffic(containers.host_files().read_file(path).value_or(""), is_external, target.usage.io);
      usage.containers.push_back(std::move(target.usage));
    }
    return usage;
  };
  co_return co_await blocking(loop, read);
}

}  // namespace panal
