#include "model/device_labels.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "model/device_offer.h"

namespace panal {

namespace {

constexpr size_t kMaxLabelBytes = 16 << 10;
constexpr size_t kMaxEntries = 64;  // in each list of a service
constexpr size_t kMaxEntryBytes = 512;
constexpr int kMaxGpuCount = 1024;
constexpr const char* kAllPermissions = "rwm";
// A CDI spec provides everything that a GPU's driver has, so these select nothing.
constexpr std::string_view kGpuCapabilityHints[] = {"gpu",     "compute", "compat32", "graphics",
                                                    "utility", "video",   "display"};

std::unexpected<Error> invalid_entry(const std::string& text, const std::string& reason) {
  return fail(Code::kInvalid, "invalid value \"" + text.substr(0, kMaxEntryBytes) + "\": " + reason);
}

// Returns the trimmed parts of `text` that are not empty.
std::vector<std::string> split_at_any(std::string_view text, std::string_view separators) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of(separators), text.size());
    if (const auto part = trim(text.substr(0, end)); !part.empty()) parts.emplace_back(part);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

std::vector<std::string> split_entries(std::string_view text) { return split_at_any(text, " ,\t\r\n"); }

// Whether the text is printable ASCII without the separators of the labels.
bool is_single_entry(std::string_view text) {
  return !text.empty() && text.size() <= kMaxEntryBytes &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~' && c != ',' && c != ';'; });
}

bool is_permissions(std::string_view text) {
  return !text.empty() && text.find_first_not_of(kAllPermissions) == std::string_view::npos;
}

// Parses "HOST_PATH[:CONTAINER_PATH][:PERMISSIONS]". The permissions are normalized to the order "rwm".
Result<Device> parse_mapping(const std::string& text) {
  std::string_view paths = text;
  std::string permissions = kAllPermissions;
  if (const size_t colon = paths.rfind(':'); colon != paths.npos && is_permissions(paths.substr(colon + 1))) {
    std::erase_if(permissions, [&](char c) { return !paths.substr(colon + 1).contains(c); });
    paths = paths.substr(0, colon);
  }
  const size_t separator = paths.find(":/");
  const std::string source = "/" + clean_path(paths.substr(0, separator));
  const std::string target = separator == paths.npos ? source : "/" + clean_path(paths.substr(separator + 1));

  // Only the names that udev creates, as in /dev/serial/by-path, contain colons.
  const bool has_stray_colon =
      (source.contains(':') && !source.contains("/by-")) || (target.contains(':') && target != source);
  if (has_stray_colon || source == "/" || target == "/" || source.ends_with(':'))
    return invalid_entry(text,
                         "expected HOST_PATH[:CONTAINER_PATH][:PERMISSIONS], with absolute paths and any of "
                         "the permissions r, w and m");
  return Device{source, target, permissions};
}

// The options of one request for GPUs, each with its list of values.
using GpuOptions = std::map<std::string, std::vector<std::string>>;

// Splits a request such as "device=0,1 driver=nvidia" into its options. A value without a key continues the
// list of devices or capabilities before it, and is otherwise the count.
Result<GpuOptions> parse_gpu_options(std::string text) {
  std::erase(text, '"');
  const std::vector<std::string> tokens = split_entries(text);
  if (tokens.size() > kMaxEntries) return invalid_entry(text, "it has too many options");
  GpuOptions options;
  std::string key;
  for (const std::string& token : tokens) {
    const size_t equals = token.find('=');
    // A CDI name such as "vendor.com/gpu=0" also contains "=", but is a value.
    const bool has_key = equals != std::string::npos && !is_cdi_name(token);
    if (has_key)
      key = token.substr(0, equals);
    else if (key != "device" && key != "capabilities")
      key = "count";
    if (key != "count" && key != "device" && key != "driver" && key != "capabilities")
      return invalid_entry(text, "services support only the options count, device, driver and capabilities");

    const std::string value = has_key ? token.substr(equals + 1) : token;
    if (!is_single_entry(value)) return invalid_entry(text, "option " + key + " has an invalid value");
    if ((has_key || key == "count") && options.contains(key))
      return invalid_entry(text, "option " + key + " is given twice");
    options[key].push_back(value);
  }
  return options;
}

Result<int> parse_gpu_count(const std::string& text) {
  if (text == "all" || text == "-1") return GpuRequest::kAll;
  const auto count = parse_int(text);
  if (!count || *count < 0 || *count > kMaxGpuCount)
    return invalid_entry(text,
                         "the number of GPUs must be \"all\" or from 0 to " + std::to_string(kMaxGpuCount));
  return static_cast<int>(*count);
}

// Returns the driver that a request selects, or "" for any. The capabilities "nvidia" and "amd" select one
// too, as they do for containers. Fails for a capability that GPUs do not have.
Result<std::string> gpu_driver(GpuOptions& options) {
  std::string driver = options.contains("driver") ? options["driver"].front() : "";
  for (const std::string& capability : options["capabilities"]) {
    if (capability == "nvidia" || capability == "amd")
      driver = capability;
    else if (std::ranges::find(kGpuCapabilityHints, capability) == std::end(kGpuCapabilityHints))
      return invalid_entry(capability, "it is not a capability of GPUs; request other devices by CDI name");
  }
  return driver;
}

// `label` is one of kDeviceLabels, so the last branch handles the label for privileged mode.
Result<> parse_label(const std::string& label, const std::string& value, TaskDevices& devices) {
  if (value.size() > kMaxLabelBytes) return fail(Code::kInvalid, "the value is too long");
  if (label == kDevicesLabel) {
    for (const std::string& entry : split_entries(value)) TRYV(add_device(devices, entry));
  } else if (label == kGpusLabel) {
    for (const std::string& request : split_at_any(value, ";")) TRYV(add_gpus(devices, request));
  } else if (label == kCgroupRulesLabel) {
    devices.cgroup_rules = split_at_any(value, ",\n");
    if (devices.cgroup_rules.size() > kMaxEntries) return fail(Code::kInvalid, "it has too many rules");
  } else {
    const auto is_enabled = parse_yes_no(trim(value));
    if (!is_enabled) return fail(Code::kInvalid, "the value must be yes or no");
    devices.privileged = *is_enabled;
  }
  return {};
}

void sort_unique(std::vector<std::string>& list) {
  std::ranges::sort(list);
  list.erase(std::unique(list.begin(), list.end()), list.end());
}

void sort_lists(TaskDevices& devices) {
  std::ranges::sort(devices.paths, {}, &Device::path_in_container);
  sort_unique(devices.cdi_names);
  sort_unique(devices.cgroup_rules);
}

std::string format_mapping(const Device& device) {
  std::string text = device.path_on_host;
  if (device.path_in_container != device.path_on_host) text += ":" + device.path_in_container;
  return device.cgroup_permissions == kAllPermissions ? text : text + ":" + device.cgroup_permissions;
}

std::string format_gpus(const GpuRequest& request) {
  const std::string selection = !request.ids.empty()                ? "device=" + join(request.ids, ",")
                                : request.count == GpuRequest::kAll ? "all"
                                                                    : std::to_string(request.count);
  return request.driver.empty() ? selection : selection + " driver=" + request.driver;
}

}  // namespace

std::optional<bool> parse_yes_no(std::string_view text) {
  const std::string word = lower(text);
  if (word == "yes" || word == "on") return true;
  if (word == "no" || word == "off") return false;
  return parse_bool(word);
}

Result<> add_device(TaskDevices& devices, const std::string& text) {
  if (!is_single_entry(text))
    return invalid_entry(text, "a device name must be printable ASCII without spaces, commas or semicolons");
  if (text.contains('*') || text.contains('?'))
    return invalid_entry(text, "a service must name its devices without wildcards");
  if (devices.paths.size() + devices.cdi_names.size() >= kMaxEntries)
    return fail(Code::kInvalid, "a service can have at most " + std::to_string(kMaxEntries) + " devices");
  if (is_cdi_name(text)) {
    devices.cdi_names.push_back(text);
    return {};
  }
  if (!text.starts_with('/'))
    return invalid_entry(text, "expected an absolute path or a CDI name such as vendor.com/class=name");

  TRY(Device device, parse_mapping(text));
  std::erase_if(devices.paths,
                [&](const Device& other) { return other.path_in_container == device.path_in_container; });
  devices.paths.push_back(std::move(device));
  return {};
}

Result<> add_gpus(TaskDevices& devices, const std::string& text) {
  TRY(GpuOptions options, parse_gpu_options(text));
  if (options.contains("count") && options.contains("device"))
    return invalid_entry(text, "set either a count or a list of devices");
  if (devices.gpus.size() >= kMaxEntries) return invalid_entry(text, "there are too many requests for GPUs");

  GpuRequest request;
  // CDI names need no driver and no capabilities.
  for (const std::string& id : options["device"]) {
    if (is_cdi_name(id)) {
      TRYV(add_device(devices, id));
    } else {
      request.ids.push_back(id);
    }
  }
  if (options["device"].empty()) {
    // A request with neither devices nor a count is for one GPU.
    TRY(request.count, parse_gpu_count(options.contains("count") ? options["count"].front() : "1"));
  }
  // The request was for no GPUs, or had only CDI names, which were added above.
  if (request.count == 0 && request.ids.empty()) return {};

  TRY(request.driver, gpu_driver(options));
  // Only a count or plain IDs are left here, which this driver cannot resolve.
  if (request.driver == "cdi") return invalid_entry(text, "the driver cdi needs qualified device names");
  sort_unique(request.ids);
  devices.gpus.push_back(std::move(request));
  return {};
}

Result<TaskDevices> parse_device_labels(const std::map<std::string, std::string>& labels) {
  TaskDevices devices;
  for (const std::string label : kDeviceLabels) {
    const auto value = labels.find(label);
    if (value == labels.end()) continue;
    if (const auto parsed = parse_label(label, value->second, devices); !parsed)
      return fail(wrap("label " + label, parsed.error()));
  }
  sort_lists(devices);
  return devices;
}

std::map<std::string, std::string> format_device_labels(TaskDevices devices) {
  sort_lists(devices);
  std::vector<std::string> names, gpus;
  std::ranges::transform(devices.paths, std::back_inserter(names), format_mapping);
  std::ranges::copy(devices.cdi_names, std::back_inserter(names));
  std::ranges::transform(devices.gpus, std::back_inserter(gpus), format_gpus);

  std::map<std::string, std::string> labels = {{kDevicesLabel, join(names, " ")},
                                               {kGpusLabel, join(gpus, "; ")},
                                               {kCgroupRulesLabel, join(devices.cgroup_rules, ", ")},
                                               {kPrivilegedLabel, devices.privileged ? "yes" : ""}};
  std::erase_if(labels, [](const auto& label) { return label.second.empty(); });
  return labels;
}

}  // namespace panal
