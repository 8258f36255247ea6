// The resource limits and devices of a container. Field names follow Resources in the Docker Engine API
// v1.51.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace panal {

struct Ulimit {
  std::string name;
  int64_t soft = 0, hard = 0;
  bool operator==(const Ulimit&) const = default;
};

struct Device {
  std::string path_on_host, path_in_container, cgroup_permissions;
  bool operator==(const Device&) const = default;
};

// A request for devices from a driver, as made by --gpus or with a CDI name.
struct DeviceRequest {
  std::string driver;
  int count = 0;  // -1: all
  std::vector<std::string> device_ids;
  // A driver matches if it has all capabilities of any one list.
  std::vector<std::vector<std::string>> capabilities;
  std::map<std::string, std::string> options;
};

struct WeightDevice {
  std::string path;
  int weight = 0;
  bool operator==(const WeightDevice&) const = default;
};
struct ThrottleDevice {
  std::string path;
  uint64_t rate = 0;  // bytes or operations per second
  bool operator==(const ThrottleDevice&) const = default;
};
struct BlkioLimits {
  int weight = 0;
  std::vector<WeightDevice> weights;
  std::vector<ThrottleDevice> read_bps, write_bps, read_iops, write_iops;
  bool operator==(const BlkioLimits&) const = default;
};

// Identifies one kind of I/O limit on one device.
struct DeviceLimit {
  enum class Kind { kWeight, kReadBps, kWriteBps, kReadIops, kWriteIops } kind;
  int64_t major = 0, minor = 0;
  bool operator==(const DeviceLimit&) const = default;
};

}  // namespace panal
