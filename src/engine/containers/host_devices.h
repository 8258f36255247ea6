// Looks up the host's device nodes and CDI specs for containers that request devices.
#pragma once
#include <vector>

#include "container/devices/cdi.h"
#include "container/devices/devices.h"
#include "io/shares.h"
#include "model/container.h"

namespace panal {

// Returns the device node at `path`, which may be a symlink, or all nodes below a directory.
Result<std::vector<DeviceNode>> devices_at(HostFiles& files, const std::string& path);
// Returns the nodes that --device and --privileged add to the default ones. A directory stands for all
// devices in it.
Result<std::vector<DeviceNode>> gather_devices(HostFiles& files, const HostConfig& host);
// Completes a node of a CDI spec from the host's node. `uid` and `gid` apply if the spec sets no owner.
Result<DeviceNode> resolve_cdi_node(HostFiles& files, const CdiNode& requested, uint32_t uid, uint32_t gid);
// Reads all CDI specs in `dirs`. They are not cached, because vendors' tools add and remove them at any time.
CdiDevices read_cdi_devices(HostFiles& files, const std::vector<std::string>& dirs);
// Returns the major and minor numbers of the devices in `limits`.
Task<Result<DeviceNumbers>> find_block_devices(Shares& shares, BlkioLimits limits);

}  // namespace panal
