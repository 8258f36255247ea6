#include "cli/service/spec_devices.h"

#include <algorithm>

#include "cli/service/spec_from_flags.h"
#include "client/service_devices.h"
#include "model/device_labels.h"

namespace panal::cli {

namespace {

constexpr const char* kDeviceFlags[] = {"device",
                                        "device-add",
                                        "device-rm",
                                        "device-cgroup-rule",
                                        "device-cgroup-rule-add",
                                        "device-cgroup-rule-rm",
                                        "gpus",
                                        "privileged"};

// Removes a device by its CDI name, or by its path on the host or in the container.
Result<> remove_device(TaskDevices& devices, const std::string& text) {
  // add_device() serves as the parser here: it splits "HOST_PATH[:CONTAINER_PATH][:PERMISSIONS]".
  TaskDevices named;
  TRYV(add_device(named, text));
  std::erase(devices.cdi_names, text);
  for (const Device& removed : named.paths)
    std::erase_if(devices.paths, [&](const Device& device) {
      return device.path_on_host == removed.path_on_host || device.path_in_container == removed.path_on_host;
    });
  return {};
}

// Applies the device flags. Removals apply before additions, and --gpus replaces all earlier GPUs.
Result<> edit_devices(const Args& args, TaskDevices& devices) {
  const auto for_each_value = [&](const std::string& flag, const auto& edit) -> Result<> {
    for (const std::string& text : args.get_list(flag))
      if (const Result<> edited = edit(devices, text); !edited)
        return fail(wrap("--" + flag, edited.error()));
    return {};
  };
  TRYV(for_each_value("device-rm", remove_device));
  // `service create` has the plain flags, and `service update` has those that end in -add and -rm.
  for (const char* flag : {"device", "device-add"}) TRYV(for_each_value(flag, add_device));
  if (args.has("gpus")) devices.gpus.clear();
  TRYV(for_each_value("gpus", add_gpus));

  for (const std::string& rule : args.get_list("device-cgroup-rule-rm"))
    std::erase(devices.cgroup_rules, rule);
  for (const char* flag : {"device-cgroup-rule", "device-cgroup-rule-add"})
    std::ranges::copy(args.get_list(flag), std::back_inserter(devices.cgroup_rules));
  if (args.has("privileged")) devices.privileged = args.get_bool("privileged");
  return {};
}

}  // namespace

Result<> apply_device_flags(const Session& session, JsonObject& spec) {
  if (std::ranges::none_of(kDeviceFlags, [&](const char* flag) { return session.args.has(flag); })) return {};
  // Docker's service spec has no fields for devices, so Panal stores them in labels.
  JsonObject& labels = ensure_object(spec, "Labels");
  TRY(TaskDevices devices, parse_device_labels(string_map_at(labels, {})));
  TRYV(edit_devices(session.args, devices));
  if (!devices.empty()) TRYV(client::check_service_devices_supported(session.client));

  for (const char* label : kDeviceLabels) labels.erase(label);
  for (const auto& [label, value] : format_device_labels(std::move(devices))) labels[label] = value;
  return {};
}

}  // namespace panal::cli
