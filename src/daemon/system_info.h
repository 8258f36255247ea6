// What the daemon knows of its machine and says in /info and /version: read once at start.
#pragma once
#include "api/api.h"
#include "container/devices/device_requests.h"
#include "daemon/config/options.h"
#include "io/entropy.h"
#include "sys/loop/asio_loop.h"

namespace panal {

SystemInfo collect_system_info(const DaemonOptions& options, Entropy& entropy);
/// The name of the file system that holds `path`, as `docker info` prints it.
std::string file_system_of(const std::string& path);
/// Programs of vendors on the PATH, and where CDI specifications are.
DeviceDrivers find_device_drivers(const DaemonOptions& options);
/// The part of the facts that a reload may change.
void apply_reloadable_info(SystemInfo& info, const DaemonOptions& options);
/// Read again for each use: it changes with the host's networks. Where systemd-resolved is all there is, its
/// upstream servers count.
ResolvConf host_resolver();
/// Asks the programs beside the daemon what they are, once, when somebody wants to know.
std::function<Task<std::vector<Component>>()> make_component_lookup(AsioLoop& loop);

}  // namespace panal
