// Exclusive devices in the simulator: what the machines offer, what services request, and the invariants. The
// checks compare device numbers themselves, and do not use the scheduler's code for that.
#pragma once
#include "sim/random.h"
#include "store/store.h"

namespace panal::sim {

// Every machine has two GPUs. The USB stick, which has two names, is connected to only some of them.
enum class UsbStick { kAbsent, kConnected };
DeviceOffer machine_devices(UsbStick stick);
void add_random_devices(ServiceSpec& spec, Random& random);

bool have_common_unit(const std::vector<NamedDevice>& a, const std::vector<NamedDevice>& b);
// Describes how an assigned task lacks its devices or shares one with another. Returns an empty string if the
// task is correct.
std::string find_device_violation(const Store& store, const ClusterTask& task);
// Whether a task of the service is pending only because no node has its devices free. A task that waits for
// the devices of its own predecessor is deadlocked instead.
bool is_starved_of_devices(const Store& store, const Service& service);

}  // namespace panal::sim
