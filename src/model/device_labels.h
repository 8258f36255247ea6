// Converts between a service's device labels and TaskDevices. Stock clients drop unknown fields when they
// update a service but keep its labels, so the labels are the only way to request devices, and `panal` turns
// its flags and Compose fields into them.
//
//   panal.devices=/dev/ttyUSB0:/dev/zigbee:rw /dev/net/tun vendor.com/class=name
//   panal.gpus=count=2 driver=nvidia
//   panal.device-cgroup-rules=c 188:* rwm, c 166:* rwm
//   panal.privileged=yes
#pragma once
#include <map>
#include <optional>

#include "base/result.h"
#include "model/task_devices.h"

namespace panal {

inline constexpr const char* kDevicesLabel = "panal.devices";
inline constexpr const char* kGpusLabel = "panal.gpus";
inline constexpr const char* kCgroupRulesLabel = "panal.device-cgroup-rules";
inline constexpr const char* kPrivilegedLabel = "panal.privileged";
inline constexpr const char* kDeviceLabels[] = {kDevicesLabel, kGpusLabel, kCgroupRulesLabel,
                                                kPrivilegedLabel};

// Devices and cgroup rules are sorted, so that reordering them does not replace the tasks. GPU requests keep
// their order. The syntax of cgroup rules is not checked.
Result<TaskDevices> parse_device_labels(const std::map<std::string, std::string>& labels);
// Returns only the labels that have a value.
std::map<std::string, std::string> format_device_labels(TaskDevices devices);

// Adds "HOST_PATH[:CONTAINER_PATH][:PERMISSIONS]" or a CDI name. A path replaces an earlier one with the same
// path in the container.
Result<> add_device(TaskDevices& devices, const std::string& text);
// Adds one request in the syntax of `docker run --gpus`, such as "all", "2" or "device=0,1". Spaces may
// separate the options, and quotes are optional.
Result<> add_gpus(TaskDevices& devices, const std::string& text);

// Parses the value of any "panal.*" label that is a switch: "yes", "no", "on", "off", "true" and so on.
std::optional<bool> parse_yes_no(std::string_view text);

}  // namespace panal
