// Device nodes and device cgroup rules (--device, --device-cgroup-rule). Only the parsing is here;
// engine/containers/host_devices reads /dev.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/result.h"

namespace panal {

// A device node inside a container.
struct DeviceNode {
  std::string path;
  char type = 'c';  // c or b; CDI also has u and p
  int64_t major = 0, minor = 0;
  uint32_t mode = 0, uid = 0, gid = 0;
  std::string access = "rwm";
};
using DeviceNumbers = std::map<std::string, std::pair<int64_t, int64_t>>;  // major and minor by path

struct DeviceRule {
  char type = 'a';                      // a, b, c
  std::optional<int64_t> major, minor;  // unset matches all
  std::string access;
};
// Parses a rule such as "c 1:3 mr" or "a *:* rwm".
Result<DeviceRule> parse_device_rule(const std::string& text);
// Returns whether `text` consists of r, w and m, each at most once.
bool is_valid_device_access(const std::string& text);

}  // namespace panal
