#include "swarm/scheduler/devices.h"

#include <algorithm>
#include <utility>

#include "container/devices/devices.h"
#include "model/device_offer.h"

namespace panal {

namespace {

using Cause = DeviceShortage::Cause;
using Outcome = std::expected<void, DeviceShortage>;

Outcome shortage_of(Cause cause, std::string what) {
  return std::unexpected(DeviceShortage{cause, std::move(what)});
}

// Whether the rule `allowed` grants everything that `requested` does.
bool covers_rule(const std::string& allowed, const std::string& requested) {
  const auto outer = parse_device_rule(allowed), inner = parse_device_rule(requested);
  if (!outer || !inner) return false;
  // The kernel ignores the numbers and the access of a rule of type "a", which grants everything.
  if (inner->type == 'a')
    return outer->type == 'a' && !outer->major && !outer->minor && outer->access.size() == 3;
  return (outer->type == 'a' || outer->type == inner->type) &&
         (!outer->major || outer->major == inner->major) && (!outer->minor || outer->minor == inner->minor) &&
         inner->access.find_first_not_of(outer->access) == std::string::npos;
}

Outcome check_privileges(const DeviceOffer& offer, const TaskDevices& request) {
  if (request.privileged && !offer.privileged)
    return shortage_of(Cause::kPrivilegedNotAllowed, "privileged tasks");
  for (const std::string& rule : request.cgroup_rules) {
    const auto covers = [&](const std::string& allowed) { return covers_rule(allowed, rule); };
    if (std::ranges::none_of(offer.cgroup_rules, covers))
      return shortage_of(Cause::kRuleNotAllowed, "the device cgroup rule \"" + rule + "\"");
  }
  return {};
}

std::string describe_gpus(const GpuRequest& request) {
  const std::string noun = request.driver.empty() ? "GPU" : request.driver + " GPU";
  if (request.count == GpuRequest::kAll || !request.ids.empty()) return noun + "s";
  return std::to_string(request.count) + " " + noun + (request.count == 1 ? "" : "s");
}

// Collects the devices of one task.
class Claim {
 public:
  // Marks the units of the held devices as busy. A name may lead to other units now than when it was
  // assigned, because the device was reconnected or is no longer shared. Its holder keeps both.
  Claim(const DeviceOffer& offer, const HeldDevices& held) : offer_(offer), held_(held) {
    for (const NamedDevice& device : held) {
      busy_units_.insert(device.units.begin(), device.units.end());
      if (const NamedDevice* current = find_device(offer, device.name))
        busy_units_.insert(current->units.begin(), current->units.end());
    }
  }

  Outcome add_all(const TaskDevices& request) {
    for (const Device& path : request.paths)
      if (auto added = add_named(path.path_on_host); !added) return added;
    for (const std::string& name : request.cdi_names)
      if (auto added = add_named(name); !added) return added;

    // Specific requests come first, so that a count does not take the GPU that one of them needs.
    std::vector<GpuRequest> gpus = request.gpus;
    std::ranges::stable_sort(gpus, {},
                             [](const GpuRequest& g) { return std::pair(g.ids.empty(), g.driver.empty()); });
    for (const GpuRequest& gpu : gpus) {
      if (!allows_gpus(offer_, gpu.driver))
        return shortage_of(Cause::kDeviceNotAllowed, gpu.driver.empty() ? "GPUs" : gpu.driver + " GPUs");
      if (auto added = gpu.ids.empty() ? add_gpus_by_count(gpu) : add_gpus_by_id(gpu); !added) return added;
    }
    return {};
  }

  std::vector<NamedDevice> devices() const { return {claimed_.begin(), claimed_.end()}; }

 private:
  Outcome add_named(const std::string& name) {
    const NamedDevice* device = find_device(offer_, name);
    if (!device)
      return shortage_of(allows_device(offer_, name) ? Cause::kMissing : Cause::kDeviceNotAllowed, name);
    if (is_busy(*device)) return shortage_of(Cause::kInUse, name);
    claimed_.insert(*device);
    return {};
  }

  Outcome add_gpus_by_id(const GpuRequest& request) {
    for (const std::string& id : request.ids) {
      const auto has_id = [&](const NamedDevice& device) {
        return gpu_id(device.name, request.driver) == id;
      };
      const auto device = std::ranges::find_if(offer_.devices, has_id);
      if (device == offer_.devices.end()) return shortage_of(Cause::kMissing, "GPU " + id);
      if (auto added = add_named(device->name); !added) return added;
    }
    return {};
  }

  Outcome add_gpus_by_count(const GpuRequest& request) {
    const bool needs_all = request.count == GpuRequest::kAll;
    // `is_gpu` is set on only one name of each GPU, and gpu_id() is empty for the GPU of another vendor.
    std::vector<const NamedDevice*> candidates;
    for (const NamedDevice& device : offer_.devices)
      if (device.is_gpu && !gpu_id(device.name, request.driver).empty() && (needs_all || !is_claimed(device)))
        candidates.push_back(&device);
    // A request for all GPUs needs at least one.
    const size_t count =
        needs_all ? std::max<size_t>(candidates.size(), 1) : static_cast<size_t>(request.count);
    if (candidates.size() < count) return shortage_of(Cause::kMissing, describe_gpus(request));

    std::erase_if(candidates, [this](const NamedDevice* device) { return is_busy(*device); });
    if (candidates.size() < count) return shortage_of(Cause::kInUse, "the GPUs that this task needs");
    // This spreads the tasks over shared GPUs.
    std::ranges::stable_sort(candidates, {},
                             [this](const NamedDevice* device) { return held_.count(*device); });
    for (size_t i = 0; i < count; ++i) claimed_.insert(*candidates[i]);
    return {};
  }

  bool is_busy(const NamedDevice& device) const {
    return std::ranges::any_of(device.units,
                               [this](const std::string& unit) { return busy_units_.contains(unit); });
  }

  // Whether this task already has the device, possibly under another name.
  bool is_claimed(const NamedDevice& device) const {
    return std::ranges::any_of(claimed_, [&](const NamedDevice& other) {
      return other.name == device.name ||
             std::ranges::find_first_of(other.units, device.units) != other.units.end();
    });
  }

  const DeviceOffer& offer_;
  const HeldDevices& held_;
  std::set<std::string> busy_units_;
  std::set<NamedDevice> claimed_;
};

}  // namespace

DeviceClaim select_devices(const DeviceOffer& offer, const TaskDevices& request, const HeldDevices& held) {
  if (request.empty()) return {};
  if (auto allowed = check_privileges(offer, request); !allowed) return std::unexpected(allowed.error());
  Claim claim(offer, held);
  if (auto added = claim.add_all(request); !added) return std::unexpected(added.error());
  return claim.devices();
}

bool offers_devices(const DeviceOffer& offer, const TaskDevices& request) {
  return request.empty() || select_devices(offer, request, {}).has_value();
}

bool has_exclusive_device(const std::vector<NamedDevice>& devices) {
  return std::ranges::any_of(devices, [](const NamedDevice& device) { return !device.units.empty(); });
}

std::string explain_shortage(const DeviceShortage& shortage) {
  const auto not_allowed = [&](const std::string& change) {
    return "do not allow " + shortage.what + " (" + change + " in daemon.json and reload the daemon)";
  };
  switch (shortage.cause) {
    case Cause::kDeviceNotAllowed:
      return not_allowed("extend service-devices");
    case Cause::kRuleNotAllowed:
      return not_allowed("extend service-device-cgroup-rules");
    case Cause::kPrivilegedNotAllowed:
      return not_allowed("set service-privileged");
    case Cause::kMissing:
      return "lack " + shortage.what + " (connect the hardware or install its driver)";
    case Cause::kInUse:
      return "have " + shortage.what +
             " in use (stop the other task, or use service-shared-devices in daemon.json)";
  }
  std::unreachable();
}

void release_devices(const std::vector<NamedDevice>& devices, HeldDevices& held) {
  for (const NamedDevice& device : devices)
    if (const auto it = held.find(device); it != held.end()) held.erase(it);
}

}  // namespace panal
