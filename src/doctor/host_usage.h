// Computes how much of a host is in use, from the kernel's counters. It does no I/O.
#pragma once
#include <optional>
#include <string_view>

#include "model/status_report.h"

namespace panal {

// Nodes send this to managers, so its JSON keys are frozen.
struct HostSample {
  uint64_t busy_ticks = 0, total_ticks = 0;  // of all CPUs, since the boot
  uint64_t memory_bytes = 0, used_memory_bytes = 0, disk_bytes = 0, used_disk_bytes = 0;
  int64_t cpu_count = 0;
};

template <class A>
void fields(A& a, HostSample& sample) {
  a("busy", sample.busy_ticks);
  a("total", sample.total_ticks);
  a("cpus", sample.cpu_count);
  a("memory", sample.memory_bytes);
  a("usedMemory", sample.used_memory_bytes);
  a("disk", sample.disk_bytes);
  a("usedDisk", sample.used_disk_bytes);
}

// Takes the contents of /proc/stat, /proc/meminfo and, with ZFS, /proc/spl/kstat/zfs/arcstats. It leaves the
// disk and the CPU count to the caller.
std::optional<HostSample> parse_host_sample(std::string_view stat, std::string_view meminfo,
                                            std::string_view arcstats = {});
// Returns nullopt unless the counters have advanced, which they have not after a reboot.
std::optional<HostUsage> host_usage_between(const HostSample& earlier, const HostSample& later);

}  // namespace panal
