// Collects the settings that offer the node's devices to services.
#pragma once
#include "agent/devices/daemon_settings.h"
#include "daemon/config/options.h"

namespace panal {

inline DevicePolicy device_policy(const DaemonOptions& options) {
  return {.exclusive = options.service_devices,
          .shared = options.service_shared_devices,
          .cgroup_rules = options.service_device_cgroup_rules,
          .privileged = options.service_privileged};
}

}  // namespace panal
