#include "monitor/sampler.h"

#include <algorithm>
#include <ranges>

#include "base/text.h"
#include "engine/disk/disk_space.h"
#include "monitor/stacked_devices.h"

namespace panal {

// Each line of /proc/PID/net/dev has an interface, a colon, eight counters of received data, and those of
// sent data. Both groups begin with the bytes.
static std::map<std::string, IoCounters> parse_traffic(const std::string& text) {
  constexpr int kReceivedColumns = 8;
  std::map<std::string, IoCounters> by_interface;
  for (const std::string& line : split(text, '\n')) {
    const size_t colon = line.find(':');
    if (colon == std::string::npos) continue;
    IoCounters& io = by_interface[std::string(trim(std::string_view(line).substr(0, colon)))];
    char* rest = nullptr;
    io.received_bytes = std::strtoull(line.c_str() + colon + 1, &rest, 10);
    for (int column = 1; column < kReceivedColumns; ++column) (void)std::strtoull(rest, &rest, 10);
    io.sent_bytes = std::strtoull(rest, nullptr, 10);
  }
  return by_interface;
}

static void add_traffic(const IoCounters& interface, IoCounters& sum) {
  sum.received_bytes += interface.received_bytes;
  sum.sent_bytes += interface.sent_bytes;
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
  if (disk)
    usage.host =
        parse_host_sample(read("/proc/stat"), read("/proc/meminfo"), read("/proc/spl/kstat/zfs/arcstats"));
  if (!usage.host) return;
  // As in `df`, the size excludes the free blocks that are reserved for root.
  usage.host->disk_bytes = static_cast<uint64_t>(disk->used_bytes + disk->available_bytes);
  usage.host->used_disk_bytes = static_cast<uint64_t>(disk->used_bytes);

  const auto traffic = parse_traffic(read("/proc/self/net/dev"));
  const auto names = std::views::keys(traffic);
  for (const std::string& name : physical_interfaces(files, {names.begin(), names.end()}))
    add_traffic(traffic.at(name), usage.host_io);
  const std::string vmstat = read("/proc/vmstat");
  usage.host_io.read_bytes = paged_bytes(vmstat, "pgpgin");
  usage.host_io.written_bytes = paged_bytes(vmstat, "pgpgout");
}

static void add_cgroup_usage(const CgroupStats& stats, BlockDevices& devices, ContainerUsage& usage) {
  usage.cpu_time = Duration(static_cast<int64_t>(stats.cpu_total_ns));
  const auto cache = stats.memory.find(stats.v2 ? "inactive_file" : "total_inactive_file");
  usage.memory_bytes =
      stats.memory_bytes - std::min(cache == stats.memory.end() ? 0 : cache->second, stats.memory_bytes);
  usage.io.read_bytes = devices.total(stats.io_bytes, "read");
  usage.io.written_bytes = devices.total(stats.io_bytes, "write");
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

  // Runtime::usage() and these calls of HostFiles only read files, so they are safe on another thread.
  const auto read = [&] {
    NodeUsage usage;
    read_host_usage(containers.host_files(), data_root, usage);
    BlockDevices devices(containers.host_files());
    for (Target& target : targets) {
      const auto stats = containers.runtime().usage(target.cgroup);
      if (!stats) continue;
      add_cgroup_usage(*stats, devices, target.usage);
      const std::string path = "/proc/" + std::to_string(target.usage.pid) + "/net/dev";
      if (target.has_own_network)
        for (const auto& [name, io] : parse_traffic(containers.host_files().read_file(path).value_or("")))
          if (name != "lo") add_traffic(io, target.usage.io);
      usage.containers.push_back(std::move(target.usage));
    }
    return usage;
  };
  co_return co_await blocking(loop, read);
}

}  // namespace panal
