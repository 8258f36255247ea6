// Queries on the devices that a node offers. The scheduler, the agent and the stack client share them, so
// that they agree on what a node's settings allow.
#pragma once
#include <string_view>

#include "model/task_devices.h"

namespace panal {

// Whether the text has the form "vendor.com/class=name".
bool is_cdi_name(std::string_view text);
// Returns "0" for "nvidia.com/gpu=0", and an empty string for a name that is not a GPU of `driver`. An empty
// `driver` accepts every vendor.
std::string_view gpu_id(std::string_view name, std::string_view driver);
// Whether an entry of the daemon's device settings covers the name. The wildcards * and ? do not match a
// slash, and a directory covers everything below it.
bool matches_device_pattern(std::string_view pattern, std::string_view name);

// Returns null unless the device is allowed and present.
const NamedDevice* find_device(const DeviceOffer& offer, std::string_view name);
// These report whether the node's settings allow the device, even if it is not present.
bool allows_device(const DeviceOffer& offer, std::string_view name);
bool allows_gpus(const DeviceOffer& offer, std::string_view driver);

}  // namespace panal
