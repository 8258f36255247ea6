#include "compose/stack/devices.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "compose/plan/convert.h"
#include "model/device_labels.h"
#include "model/device_offer.h"

namespace panal::compose {
namespace {

// Writes each device in the syntax of the devices label, SOURCE[:TARGET][:PERMISSIONS], and parses that. A
// CDI name has no permissions.
Result<> read_devices(const YamlNode& list, TaskDevices& out) {
  for (const YamlNode& device : list.items) {
    const std::string source = device.text_of("source"), target = device.text_of("target");
    std::string text = source;
    if (!target.empty() && target != source) text += ":" + target;
    if (device.find("permissions") && !is_cdi_name(source)) text += ":" + device.text_of("permissions");
    TRYV(add_device(out, text));
  }
  return {};
}

// Writes each request in the syntax of the GPUs label, such as "count=1 driver=nvidia", and parses that.
Result<> read_gpus(const YamlNode& list, TaskDevices& out) {
  for (const YamlNode& request : list.items) {
    if (!to_string_map(request.find("options")).empty())
      return fail(Code::kUnsupported, "services do not support driver options");
    const std::vector<std::string> ids = texts_of(request.find("device_ids"));
    const std::vector<std::string> capabilities = texts_of(request.find("capabilities"));
    std::string text = ids.empty() ? "count=" + request.text_of("count") : "device=" + join(ids, ",");
    if (const std::string driver = request.text_of("driver"); !driver.empty()) text += " driver=" + driver;
    if (!capabilities.empty()) text += " capabilities=" + join(capabilities, ",");
    TRYV(add_gpus(out, text));
  }
  return {};
}

Result<> read_cgroup_rules(const YamlNode& list, TaskDevices& out) {
  out.cgroup_rules = texts_of(&list);
  return {};
}

Result<> read_privileged(const YamlNode& value, TaskDevices& out) {
  out.privileged = value.text == "true";
  return {};
}

// Where earlier Panal releases ignored a field; see devices.h.
enum class IgnoredEarlier { kNever, kInStackFiles, kAlways };

struct DeviceField {
  std::string_view path;
  Result<> (*read)(const YamlNode&, TaskDevices&);
  IgnoredEarlier ignored_earlier;
  std::string_view setting;  // the daemon setting that allows it
};

constexpr DeviceField kDeviceFields[] = {
    {"devices", read_devices, IgnoredEarlier::kInStackFiles, "service-devices"},
    {"deploy.resources.reservations.devices", read_gpus, IgnoredEarlier::kAlways, "service-devices"},
    {"gpus", read_gpus, IgnoredEarlier::kNever, "service-devices"},
    {"device_cgroup_rules", read_cgroup_rules, IgnoredEarlier::kNever, "service-device-cgroup-rules"},
    {"privileged", read_privileged, IgnoredEarlier::kInStackFiles, "service-privileged"},
};

const YamlNode* find_value(const YamlNode& service, const DeviceField& field) {
  const YamlNode* value = &service;
  for (const std::string& key : split(field.path, '.'))
    if (value) value = value->find(key);
  return value;
}

// Whether the node's settings allow the request, even if the devices are not present. Cgroup rules are not
// checked.
bool allows(const DeviceOffer& node, const TaskDevices& request) {
  return (node.privileged || !request.privileged) &&
         std::ranges::all_of(request.paths,
                             [&](const Device& d) { return allows_device(node, d.path_on_host); }) &&
         std::ranges::all_of(request.cdi_names,
                             [&](const std::string& name) { return allows_device(node, name); }) &&
         std::ranges::all_of(request.gpus, [&](const GpuRequest& g) { return allows_gpus(node, g.driver); });
}

// Whether `labels` has every label that the request maps to, with any value.
bool has_labels_of(const TaskDevices& request, const auto& labels) {
  return std::ranges::all_of(format_device_labels(request),
                             [&](const auto& label) { return labels.contains(label.first); });
}

class DevicePlanner {
 public:
  DevicePlanner(const Project& project, const std::string& service, const std::vector<DeviceOffer>& nodes,
                const ServiceLabels* current)
      : project_(project),
        name_(service),
        service_(*project.find_service(service)),
        declared_labels_(to_string_map(find_path(service_, {"deploy", "labels"}))),
        nodes_(nodes),
        current_(current) {}

  Result<DevicePlan> plan() {
    TaskDevices devices;
    for (const DeviceField& field : kDeviceFields) {
      const YamlNode* value = find_value(service_, field);
      if (!value || (was_ignored(field) && !takes_effect(field, *value))) continue;
      if (const auto added = field.read(*value, devices); !added)
        return fail(wrap(path_of(field), added.error()));
    }
    plan_.labels = format_device_labels(std::move(devices));
    std::erase_if(plan_.labels, [this](const auto& label) { return declared_labels_.contains(label.first); });
    return std::move(plan_);
  }

 private:
  std::string path_of(const DeviceField& field) const {
    return fmt::format("services.{}.{}", name_, field.path);
  }

  // Returns whether earlier releases ignored the field in the project's dialect; see devices.h.
  bool was_ignored(const DeviceField& field) const {
    return field.ignored_earlier == IgnoredEarlier::kAlways ||
           (field.ignored_earlier == IgnoredEarlier::kInStackFiles && project_.dialect == Dialect::kStack);
  }

  // Returns whether to apply a field that earlier releases ignored, and adds a warning if it stays ignored or
  // newly takes effect. A service that already uses the field never loses it.
  bool takes_effect(const DeviceField& field, const YamlNode& value) {
    TaskDevices request;
    if (const auto parsed = field.read(value, request); !parsed) {
      // The deployed service has devices, so the caller must report the error instead of dropping them.
      if (current_ && (current_->contains(kDevicesLabel) || current_->contains(kGpusLabel))) return true;
      plan_.warnings.push_back(
          fmt::format("Ignoring unsupported option {}: {}", path_of(field), parsed.error().message));
      return false;
    }
    // The service already uses the field if the file declares its labels or the deployed service has them.
    if (has_labels_of(request, declared_labels_) || (current_ && has_labels_of(request, *current_)))
      return true;

    const auto allowing =
        std::ranges::count_if(nodes_, [&](const DeviceOffer& node) { return allows(node, request); });
    if (allowing == 0)
      plan_.warnings.push_back(fmt::format(
          "Ignoring option {}: no node allows it. To apply it, configure {} in a node's daemon.json, "
          "reload the daemon and deploy again",
          path_of(field), field.setting));
    else if (current_)
      plan_.warnings.push_back(fmt::format(
          "Option {} now takes effect: the service can run only on the nodes that allow it ({} of {})",
          path_of(field), allowing, nodes_.size()));
    return allowing > 0;
  }

  const Project& project_;
  const std::string& name_;
  const YamlNode& service_;
  const JsonObject declared_labels_;
  const std::vector<DeviceOffer>& nodes_;
  const ServiceLabels* current_;
  DevicePlan plan_;
};

}  // namespace

bool has_device_fields(const YamlNode& service) {
  return std::ranges::any_of(kDeviceFields,
                             [&](const DeviceField& field) { return find_value(service, field) != nullptr; });
}

Result<DevicePlan> plan_devices(const Project& project, const std::string& service,
                                const std::vector<DeviceOffer>& nodes, const ServiceLabels* current) {
  return DevicePlanner(project, service, nodes, current).plan();
}

}  // namespace panal::compose
