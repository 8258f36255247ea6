// Translates a container's limits to the "resources" object of the OCI configuration (runtime-spec
// config-linux.md). Include this header only in .cc files. resources.cc has the implementation.
#pragma once
#include "base/json.h"
#include "container/devices/devices.h"
#include "model/container.h"

namespace panal {

Json resources_json(const HostConfig& host, bool cgroup_v2, const DeviceNumbers& block_devices = {});

}  // namespace panal
