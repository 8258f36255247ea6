// Selects the driver for each device request (--gpus, --device vendor.com/class=name) and returns its
// additions to the OCI configuration. These functions do no I/O.
#pragma once
#include "container/devices/cdi.h"
#include "model/container.h"

namespace panal {

// The device drivers that are installed on the host.
struct DeviceDrivers {
  std::vector<std::string> cdi_dirs;     // empty if CDI is disabled
  std::string nvidia_hook;               // the path of nvidia-container-runtime-hook, if any
  bool nvidia_cdi = false, amd = false;  // nvidia-cdi-hook, amd-container-runtime
  std::vector<std::string> environment;  // the daemon's, passed to the hook
};

// `cdi` holds the specs in `drivers.cdi_dirs`. The error messages are Docker's.
Result<OciEdits> resolve_device_requests(const std::vector<DeviceRequest>& requests,
                                         const DeviceDrivers& drivers, const CdiDevices& cdi);

}  // namespace panal
