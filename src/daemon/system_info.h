// Collects the information about the host that GET /info and GET /version report. Most of it is read once at
// startup.
#pragma once
#include "api/api.h"
#include "container/devices/device_requests.h"
#include "daemon/config/options.h"
#include "io/entropy.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// Also generates the engine ID and writes it to the data root, if that has none yet.
SystemInfo collect_system_info(const DaemonOptions& options, Entropy& entropy);
// Returns the type of the file system that holds `path`, as `docker info` names it.
std::string file_system_of(const std::string& path);
// Looks for the GPU vendors' programs in PATH, and records the CDI specification directories.
DeviceDrivers find_device_drivers(const DaemonOptions& options);
// Copies the settings that a configuration reload can change.
void apply_reloadable_info(SystemInfo& info, const DaemonOptions& options);
// Reads the host's resolver configuration, which can change at any time.
HostResolver host_resolver();
// Returns a function that queries the versions of crun, conmon and tini on first use and caches them.
std::function<Task<std::vector<Component>>()> make_component_lookup(AsioLoop& loop);
// Returns the kernel's architecture under Go's name, such as "amd64". Unlike SystemInfo::architecture, it
// ignores PANAL_PLATFORM.
std::string kernel_architecture();
// Returns the best platform variant that the CPU runs, such as "v3" on amd64, for NodeDescription::variant.
// It may be empty.
std::string cpu_variant(const SystemInfo& info);
// Returns true if the host runs on a battery of its own, as a laptop does. The batteries of devices such as a
// wireless mouse do not count, and neither does a UPS.
bool has_battery();

std::string boot_id();

}  // namespace panal
