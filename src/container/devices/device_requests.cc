#include "container/devices/device_requests.h"

#include <algorithm>

#include "base/text.h"

namespace panal {
namespace {

using Strings = std::vector<std::string>;
constexpr int kMaxDeviceCount = 1024;
constexpr const char* kNvidiaDriverCapabilities[] = {"compute", "compat32", "graphics",
                                                     "utility", "video",    "display"};

bool is_nvidia_driver_capability(const std::string& capability) {
  return std::ranges::find(kNvidiaDriverCapabilities, capability) != std::end(kNvidiaDriverCapabilities);
}
bool nvidia_supports(const std::string& capability) {
  return capability == "gpu" || capability == "nvidia" || is_nvidia_driver_capability(capability);
}
bool amd_supports(const std::string& capability) { return capability == "gpu" || capability == "amd"; }

// Returns the first capability list that the driver supports completely, or null.
const Strings* first_supported(const std::vector<Strings>& any_of, bool (*supports)(const std::string&)) {
  const auto it =
      std::ranges::find_if(any_of, [&](const Strings& all) { return std::ranges::all_of(all, supports); });
  return it == any_of.end() ? nullptr : &*it;
}

// Returns the values for NVIDIA_VISIBLE_DEVICES or AMD_VISIBLE_DEVICES. A negative count (--gpus all) selects
// every device, and "void" selects none.
Result<Strings> requested_ids(const DeviceRequest& request) {
  if (request.count != 0 && !request.device_ids.empty())
    return fail(Code::kInvalid, "cannot set both Count and DeviceIDs on device request");
  if (request.count > kMaxDeviceCount)
    return fail(Code::kInvalid, "device request count " + std::to_string(request.count) +
                                    " exceeds the limit of " + std::to_string(kMaxDeviceCount));
  if (!request.device_ids.empty()) return request.device_ids;
  if (request.count < 0) return Strings{"all"};
  if (request.count == 0) return Strings{"void"};
  Strings out;
  for (int i = 0; i < request.count; ++i) out.push_back(std::to_string(i));
  return out;
}

// Prefers NVIDIA's CDI specs, and falls back to the prestart hook, which reads the variables that are set
// here. `matched` is the request's first list of capabilities that the driver supports completely.
Result<OciEdits> nvidia_edits(const DeviceRequest& request, const Strings& matched,
                              const DeviceDrivers& drivers, const CdiDevices& cdi) {
  TRY(const Strings ids, requested_ids(request));
  if (drivers.nvidia_cdi && ids != Strings{"void"}) {
    Strings names;
    for (const auto& id : ids)
      names.push_back(id.starts_with("nvidia.com/gpu=") ? id : "nvidia.com/gpu=" + id);
    auto edits = cdi.edits(names);
    if (edits || drivers.nvidia_hook.empty()) return edits;
  }
  OciEdits out;
  out.env.push_back("NVIDIA_VISIBLE_DEVICES=" + join(ids, ","));
  Strings driver_capabilities;
  std::ranges::copy_if(matched, std::back_inserter(driver_capabilities), is_nvidia_driver_capability);
  if (!driver_capabilities.empty())
    out.env.push_back("NVIDIA_DRIVER_CAPABILITIES=" + join(driver_capabilities, ","));
  if (!drivers.nvidia_hook.empty())
    out.hooks.push_back({"prestart",
                         drivers.nvidia_hook,
                         {"nvidia-container-runtime-hook", "prestart"},
                         drivers.environment,
                         {}});
  return out;
}

std::string format_capabilities(const std::vector<Strings>& capabilities) {
  Strings lists;
  for (const auto& matched : capabilities) lists.push_back("[" + join(matched, " ") + "]");
  return "[" + join(lists, " ") + "]";
}

}  // namespace

Result<OciEdits> resolve_device_requests(const std::vector<DeviceRequest>& requests,
                                         const DeviceDrivers& drivers, const CdiDevices& cdi) {
  // A host with both vendors' tools uses only NVIDIA's.
  const bool nvidia = !drivers.nvidia_hook.empty() || drivers.nvidia_cdi, amd = drivers.amd && !nvidia;
  OciEdits out;
  // The CDI devices of all requests are resolved together, so that each spec's common edits apply once.
  Strings names;
  for (const auto& request : requests) {
    const auto allows_driver = [&](const char* driver) {
      return request.driver.empty() || request.driver == driver;
    };
    if (request.driver == "cdi" && !drivers.cdi_dirs.empty()) {
      if (request.count != 0) return fail(Code::kInvalid, "unexpected count in CDI device request");
      if (!request.options.empty()) return fail(Code::kInvalid, "unexpected options in CDI device request");
      names.insert(names.end(), request.device_ids.begin(), request.device_ids.end());
    } else if (const Strings* matched = nvidia && allows_driver("nvidia")
                                            ? first_supported(request.capabilities, nvidia_supports)
                                            : nullptr) {
      TRY(const OciEdits edits, nvidia_edits(request, *matched, drivers, cdi));
      out.append(edits);
    } else if (amd && allows_driver("amd") && first_supported(request.capabilities, amd_supports)) {
      TRY(const Strings ids, requested_ids(request));
      out.env.push_back("AMD_VISIBLE_DEVICES=" + join(ids, ","));
    } else {
      return fail(Code::kInvalid,
                  "could not select device driver \"" + request.driver.substr(0, 256) +
                      "\" with capabilities: " + format_capabilities(request.capabilities).substr(0, 1024));
    }
  }
  if (names.empty()) return out;
  TRY(const OciEdits edits, cdi.edits(names));
  out.append(edits);
  return out;
}

}  // namespace panal
