#include "monitor/stacked_devices.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

std::set<std::string> physical_interfaces(HostFiles& files, const std::set<std::string>& names) {
  std::set<std::string> with_hardware, by_name;
  for (const std::string& name : names) {
    if (files.exists("/sys/class/net/" + name + "/device")) with_hardware.insert(name);
    if ((name.starts_with("eth") || name.starts_with("en")) && !name.contains('.')) by_name.insert(name);
  }
  return with_hardware.empty() ? by_name : with_hardware;
}

// A cgroup counts the I/O of a partition for its whole disk.
const std::set<std::string>& BlockDevices::disks_below(const std::string& device) {
  const auto [known, is_new] = disks_below_.try_emplace(device);
  if (!is_new) return known->second;
  const std::string slaves = "/sys/dev/block/" + device + "/slaves";
  for (const std::string& name : files_.list_dir_or_empty(slaves)) {
    const std::string link = fmt::format("{}/{}", slaves, name);
    const char* file = files_.exists(link + "/partition") ? "/../dev" : "/dev";
    if (const auto number = files_.read_file(link + file)) known->second.emplace(trim(*number));
  }
  return known->second;
}

uint64_t BlockDevices::total(std::span<const BlkioCounter> counters, std::string_view operation) {
  std::map<std::string, uint64_t> counted, from_above;
  for (const BlkioCounter& counter : counters) {
    if (lower(counter.op) != operation) continue;
    const std::string device = fmt::format("{}:{}", counter.major, counter.minor);
    counted[device] = counter.value;
    for (const std::string& disk : disks_below(device)) from_above[disk] += counter.value;
  }
  uint64_t sum = 0;
  for (const auto& [device, value] : counted) sum += value - std::min(value, from_above[device]);
  return sum;
}

}  // namespace panal
