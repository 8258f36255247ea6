// Decides which of a node's devices a task gets. An exclusive device goes to one task at a time, under
// whichever name it is requested. The agent repeats the decision against its own offer before it starts a
// container. These functions do no I/O.
#pragma once
#include <expected>
#include <set>

#include "model/task_devices.h"

namespace panal {

// The devices of the tasks on one node.
// Conflicts are decided by a device's `units`, such as the device number "c 188:0", because several names may
// lead to the same hardware. A shared device has no units.
using HeldDevices = std::multiset<NamedDevice>;

// The first part of a request that a node cannot satisfy.
struct DeviceShortage {
  enum class Cause { kDeviceNotAllowed, kRuleNotAllowed, kPrivilegedNotAllowed, kMissing, kInUse };
  Cause cause = Cause::kMissing;
  std::string what;  // such as "/dev/ttyUSB0" or "2 GPUs"
};

using DeviceClaim = std::expected<std::vector<NamedDevice>, DeviceShortage>;

// Returns the devices that a task with this request would get next to the tasks that have `held`, or what the
// node lacks. It reserves nothing.
DeviceClaim select_devices(const DeviceOffer& offer, const TaskDevices& request, const HeldDevices& held);
// Whether the node could satisfy the request if no other task ran there.
bool offers_devices(const DeviceOffer& offer, const TaskDevices& request);
bool has_exclusive_device(const std::vector<NamedDevice>& devices);

// Returns the end of a sentence that starts with "2 nodes", including the remedy, such as "lack /dev/ttyUSB0
// (connect the hardware)".
std::string explain_shortage(const DeviceShortage& shortage);

// Removes one use of each device from `held`, as if their task had stopped.
void release_devices(const std::vector<NamedDevice>& devices, HeldDevices& held);

}  // namespace panal
