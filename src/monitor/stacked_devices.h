// The kernel counts the same bytes at each layer of a stack of devices, such as LVM on RAID, or a VLAN on a
// network card. These functions use /sys to count them once.
#pragma once
#include <map>
#include <set>
#include <span>

#include "io/host_files.h"
#include "io/runtime.h"

namespace panal {

// Returns those of the host's interfaces that have hardware. If none has, as in a container, it returns the
// Ethernet interfaces that are no VLANs, judged by their names.
std::set<std::string> physical_interfaces(HostFiles& files, const std::set<std::string>& names);

class BlockDevices {
 public:
  explicit BlockDevices(HostFiles& files) : files_(files) {}

  // Returns the sum of a cgroup's counters for an operation, which is lowercase. A disk counts only with the
  // part that has not come through a device on top of it.
  uint64_t total(std::span<const BlkioCounter> counters, std::string_view operation);

 private:
  const std::set<std::string>& disks_below(const std::string& device);

  HostFiles& files_;
  std::map<std::string, std::set<std::string>> disks_below_;  // Each device is "MAJOR:MINOR".
};

}  // namespace panal
