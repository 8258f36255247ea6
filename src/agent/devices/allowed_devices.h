// Finds the devices that a node's settings allow and that are present. A device is offered under every name
// that leads only to allowed device nodes: its path, the symlinks that udev creates for it, and a directory
// in which all devices are allowed.
#pragma once
#include "agent/devices/daemon_settings.h"
#include "io/directory_watch.h"
#include "io/host_files.h"
#include "model/task_devices.h"

namespace panal {

// Adds the directories that the result depends on to `watch`. An empty policy touches no file. The list of
// devices is cut off at about 64 KiB, in the order of their names.
DeviceOffer scan_devices(const DevicePolicy& policy, const std::vector<std::string>& cdi_dirs,
                         HostFiles& files, DirectoryWatch& watch);

}  // namespace panal
