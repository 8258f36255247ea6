#include "agent/devices/node_devices.h"

#include "base/log.h"
#include "model/task_devices_json.h"
#include "swarm/scheduler/devices.h"
#include "swarm/scheduler/pending_message.h"

namespace panal {

// Holds the container's NamedDevices as JSON, so that they are known after a daemon restart.
static constexpr const char* kHeldDevicesLabel = "panal.task-devices";
// udev needs a moment to create a device's symlinks, and each change of the offer is a Raft write.
static constexpr Duration kScanDelay = 500ms;

static TaskDevices requested_devices(const HostConfig& host) {
  TaskDevices request{
      .paths = host.devices, .cgroup_rules = host.device_cgroup_rules, .privileged = host.privileged};
  for (const DeviceRequest& entry : host.device_requests)
    request.cdi_names.insert(request.cdi_names.end(), entry.device_ids.begin(), entry.device_ids.end());
  return request;
}

static std::vector<NamedDevice> held_devices(const Container& container) {
  // Without devices, a container can have the label only from its image, such as one committed from a task.
  if (container.host.devices.empty() && container.host.device_requests.empty()) return {};
  const auto label = container.config.labels.find(kHeldDevicesLabel);
  if (!container.managed_by_swarm || label == container.config.labels.end()) return {};
  return decode_json<std::vector<NamedDevice>>(label->second).value_or(std::vector<NamedDevice>{});
}

NodeDevices::NodeDevices(Deps deps, DevicePolicy policy) : deps_(std::move(deps)) {
  deps_.watch.on_change = [this] { schedule_scan(); };
  set_policy(std::move(policy));
}

void NodeDevices::set_policy(DevicePolicy policy) {
  policy_ = std::move(policy);
  scan();
}

void NodeDevices::schedule_scan() {
  if (std::exchange(is_scan_scheduled_, true)) return;
  deps_.loop.call_after(kScanDelay, [this] {
    is_scan_scheduled_ = false;
    scan();
  });
}

void NodeDevices::scan() {
  DeviceOffer offer = scan_devices(policy_, deps_.cdi_dirs, deps_.files, deps_.watch);
  if (offer == offer_) return;
  offer_ = std::move(offer);
  log::info("the devices that services may use have changed", {{"devices", offer_.devices.size()}});
  offer_changed.emit();
}

// Returns the offered devices that the container would hold, whether or not another one holds them now. It
// scans first, because the offer follows changes only after kScanDelay.
Result<std::vector<NamedDevice>> NodeDevices::authorize(const HostConfig& host) {
  const TaskDevices request = requested_devices(host);
  if (request.empty()) return {};
  scan();
  auto devices = select_devices(offer_, request, /*held=*/{});
  if (!devices) return fail(Code::kForbidden, "the node " + singular(explain_shortage(devices.error())));
  return std::move(*devices);
}

Result<> NodeDevices::admit(const HostConfig& host, ContainerConfig& config) {
  TRY(std::vector<NamedDevice> devices, authorize(host));
  if (devices.empty())
    config.labels.erase(kHeldDevicesLabel);  // A service must not set it.
  else
    config.labels[kHeldDevicesLabel] = encode_json(devices);
  return {};
}

bool NodeDevices::is_waiting(const Container& container) const {
  const TaskDevices request = requested_devices(container.host);
  if (request.empty()) return false;
  HeldDevices held;
  for (const auto& [id, live] : deps_.containers.all()) {
    if (id == container.id || (!is_up(live->record.state.phase) && !starting_.contains(id))) continue;
    for (NamedDevice& device : held_devices(live->record)) held.insert(std::move(device));
  }
  const auto devices = select_devices(offer_, request, held);
  return !devices && devices.error().cause == DeviceShortage::Cause::kInUse;
}

Task<Result<>> NodeDevices::start(LivePtr live) {
  CO_TRYV(authorize(live->record.host));
  // is_waiting() must count the devices as held before the container is up.
  const auto entry = starting_.insert(live->record.id);
  auto started = co_await deps_.containers.lifecycle().start(live);
  starting_.erase(entry);
  co_return started;
}

}  // namespace panal
