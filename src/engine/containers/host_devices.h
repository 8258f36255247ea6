// Looks up the host's device nodes and CDI specs for containers that request devices.
#pragma once
#include <vector>

#include "container/devices/cdi.h"
#include "container/devices/devices.h"
#include "model/container.h"

namespace panal {

// Returns the nodes that --device and --privileged add to the default ones. A directory stands for all
// devices in it.
Result<std::vector<DeviceNode>> gather_devices(const HostConfig& host);
// Completes a node of a CDI spec from the host's node. `uid` and `gid` apply if the spec sets no owner.
Result<DeviceNode> resolve_cdi_node(const CdiNode& requested, uint32_t uid, uint32_t gid);
// Reads all CDI specs in `dirs`. This function blocks.
CdiDevices read_cdi_devices(const std::vector<std::string>& dirs);
// Returns the major and minor numbers of the devices in `limits`.
Result<DeviceNumbers> block_device_numbers(const BlkioLimits& limits);

}  // namespace panal
