#include "cli/container/device_options.h"

#include <algorithm>

#include "base/go_number.h"
#include "cli/options/key_values.h"

namespace panal::cli {

namespace {

bool is_device_mode(const std::string& text) {
  return !text.empty() && text.find_first_not_of("rwm") == text.npos;
}

// "vendor.com/class=name" names a device of the Container Device Interface.
bool is_cdi_name(const std::string& text) {
  return !text.starts_with('/') && text.contains('/') && text.contains('=');
}

// Parses "HOST_PATH[:CONTAINER_PATH][:MODE]". The mode combines r (read), w (write) and m (mknod).
Result<Json> parse_device(const std::string& text) {
  const auto parts = split(text, ':');
  if (parts.empty() || parts[0].empty() || parts.size() > 3)
    return fail(Code::kInvalid, "bad format for path: " + text);
  if (parts.size() == 3 && !is_device_mode(parts[2]))
    return fail(Code::kInvalid, "bad mode specified: " + parts[2]);
  std::string container_path = parts[0], mode = "rwm";
  if (parts.size() > 1 && is_device_mode(parts[1]))
    mode = parts[1];
  else if (parts.size() > 1 && !parts[1].empty())
    container_path = parts[1];
  if (parts.size() > 2) mode = parts[2];
  if (!container_path.starts_with('/'))
    return fail(Code::kInvalid, container_path + " is not an absolute path");
  return Json(
      JsonObject{{"PathOnHost", parts[0]}, {"PathInContainer", container_path}, {"CgroupPermissions", mode}});
}

// Parses "DEVICE:NUMBER".
// `key` is the JSON key of the number. With `in_bytes`, the number may have a unit, as in "10m".
Result<Json> parse_device_rate(const std::string& text, const char* key, bool in_bytes) {
  const size_t colon = text.rfind(':');
  if (colon == text.npos) return fail(Code::kInvalid, "bad format: " + text);
  const std::string path = text.substr(0, colon), number = text.substr(colon + 1);
  if (!path.starts_with("/dev/")) return fail(Code::kInvalid, "bad format for device path: " + text);
  const auto value = in_bytes ? parse_bytes(number) : parse_go_decimal(number);
  if (!value || *value < 0)
    return fail(Code::kInvalid, "invalid rate for device: " + text +
                                    ". The correct format is <device-path>:<number>" +
                                    (in_bytes ? "[<unit>]" : "") + ". Number must be a positive integer");
  return Json(JsonObject{{"Path", path}, {key, *value}});
}

// Converts a --gpus value to a DeviceRequest. A field without a key is the count, and the API uses -1 for all
// GPUs.
Result<Json> parse_gpu_request(const std::string& text) {
  JsonArray capabilities = {"gpu"};
  JsonObject out;
  TRY(const auto fields, split_csv_fields(text));
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    const std::string key = equals == field.npos ? "count" : field.substr(0, equals);
    const std::string value = equals == field.npos ? field : field.substr(equals + 1);
    if (key == "count") {
      const auto count = value == "all" ? std::optional<int64_t>(-1) : parse_go_decimal(value);
      if (!count)
        return fail(Code::kInvalid,
                    "invalid count (" + value + "): value must be either \"all\" or an integer");
      out["Count"] = *count;
    } else if (key == "device" || key == "capabilities") {
      JsonArray values;
      for (const auto& part : split(value, ',')) values.push_back(Json(part));
      if (key == "device")
        out["DeviceIDs"] = values;
      else
        // The capability "gpu" stays last in the list.
        capabilities.insert(capabilities.end() - 1, values.begin(), values.end());
    } else if (key == "driver") {
      out["Driver"] = value;
    } else if (key == "options") {
      JsonObject options;
      for (const auto& part : split(value, ','))
        options[part.substr(0, part.find('='))] = part.contains('=') ? part.substr(part.find('=') + 1) : "";
      out["Options"] = options;
    } else {
      return fail(Code::kInvalid, "unexpected key '" + key + "' in '" + field + "'");
    }
  }
  if (!out.contains("Count") && !out.contains("DeviceIDs")) out["Count"] = 1;
  JsonArray alternatives;  // The API takes a list of alternative capability sets.
  alternatives.push_back(std::move(capabilities));
  out["Capabilities"] = alternatives;
  return Json(out);
}

}  // namespace

Result<> add_devices(const Args& args, JsonObject& host) {
  JsonArray devices, requests, cdi;
  for (const auto& text : args.get_list("device")) {
    if (is_cdi_name(text)) {
      cdi.push_back(Json(text));
      continue;
    }
    TRY(Json mapping, parse_device(text));
    devices.push_back(std::move(mapping));
  }
  for (const auto& text : args.get_list("gpus")) {
    TRY(Json request, parse_gpu_request(text));
    requests.push_back(std::move(request));
  }
  if (!cdi.empty()) requests.push_back(JsonObject{{"Driver", "cdi"}, {"DeviceIDs", cdi}});
  if (!devices.empty()) host["Devices"] = devices;
  if (!requests.empty()) host["DeviceRequests"] = requests;
  for (const auto& [flag, key, in_bytes] : {std::tuple{"device-read-bps", "BlkioDeviceReadBps", true},
                                            {"device-write-bps", "BlkioDeviceWriteBps", true},
                                            {"device-read-iops", "BlkioDeviceReadIOps", false},
                                            {"device-write-iops", "BlkioDeviceWriteIOps", false},
                                            {"blkio-weight-device", "BlkioWeightDevice", false}}) {
    JsonArray rates;
    for (const auto& text : args.get_list(flag)) {
      TRY(Json device_rate,
          parse_device_rate(text, std::string_view(flag) == "blkio-weight-device" ? "Weight" : "Rate",
                            in_bytes));
      rates.push_back(std::move(device_rate));
    }
    if (!rates.empty()) host[key] = rates;
  }
  return {};
}

}  // namespace panal::cli
