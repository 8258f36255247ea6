// The daemon settings that allow services to use a node's devices. By default, they allow nothing.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

struct DevicePolicy {
  // Paths and CDI names, which may have wildcards. A device that both lists cover is shared.
  std::vector<std::string> exclusive, shared;
  std::vector<std::string> cgroup_rules;
  bool privileged = false;
};

// The error names the setting.
Result<> check_device_policy(const DevicePolicy& policy);

}  // namespace panal
