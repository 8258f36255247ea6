#include "doctor/host_usage.h"

#include <algorithm>
#include <numeric>

#include "base/text.h"

namespace panal {

// Returns the numbers on the first line that starts with `key`.
static std::vector<uint64_t> numbers_after_key(std::string_view text, std::string_view key) {
  std::vector<uint64_t> numbers;
  for (const std::string& line : split(text, '\n')) {
    if (!line.starts_with(key)) continue;
    for (const std::string& word : split(std::string_view(line).substr(key.size()), ' '))
      if (const auto number = parse_int(word); number && *number >= 0)
        numbers.push_back(static_cast<uint64_t>(*number));
    break;
  }
  return numbers;
}

// MemAvailable omits the cache of ZFS, which shrinks to `c_min` on demand. Each line has a name, a type and a
// value.
static uint64_t reclaimable_zfs_bytes(std::string_view arcstats) {
  const std::vector<uint64_t> size = numbers_after_key(arcstats, "size ");
  const std::vector<uint64_t> minimum = numbers_after_key(arcstats, "c_min ");
  return size.empty() || minimum.empty() ? 0 : size.back() - std::min(size.back(), minimum.back());
}

std::optional<HostSample> parse_host_sample(std::string_view stat, std::string_view meminfo,
                                            std::string_view arcstats) {
  // The columns after these are the times of guests, which the first two already include.
  constexpr size_t kIdleColumn = 3, kIoWaitColumn = 4, kColumns = 8;
  std::vector<uint64_t> ticks = numbers_after_key(stat, "cpu ");
  const std::vector<uint64_t> total_kib = numbers_after_key(meminfo, "MemTotal:");
  const std::vector<uint64_t> available_kib = numbers_after_key(meminfo, "MemAvailable:");
  if (ticks.size() < kColumns || total_kib.empty() || available_kib.empty()) return std::nullopt;

  ticks.resize(kColumns);
  const uint64_t total_ticks = std::accumulate(ticks.begin(), ticks.end(), uint64_t{0});
  const uint64_t total_bytes = total_kib[0] * 1024;
  const uint64_t available_bytes = available_kib[0] * 1024 + reclaimable_zfs_bytes(arcstats);
  return HostSample{.busy_ticks = total_ticks - ticks[kIdleColumn] - ticks[kIoWaitColumn],
                    .total_ticks = total_ticks,
                    .memory_bytes = total_bytes,
                    .used_memory_bytes = total_bytes - std::min(total_bytes, available_bytes)};
}

std::optional<HostUsage> host_usage_between(const HostSample& earlier, const HostSample& later) {
  if (later.total_ticks <= earlier.total_ticks || later.busy_ticks < earlier.busy_ticks) return std::nullopt;
  const double share = static_cast<double>(later.busy_ticks - earlier.busy_ticks) /
                       static_cast<double>(later.total_ticks - earlier.total_ticks);
  // The kernel's count of I/O waits can decrease, which makes the total too small.
  return HostUsage{.cpu_percent = 100 * std::min(share, 1.0),
                   .memory_bytes = later.memory_bytes,
                   .used_memory_bytes = later.used_memory_bytes,
                   .disk_bytes = later.disk_bytes,
                   .used_disk_bytes = later.used_disk_bytes,
                   .cpu_count = later.cpu_count};
}

}  // namespace panal
