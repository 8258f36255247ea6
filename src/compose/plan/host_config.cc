#include "compose/plan/host_config.h"

#include <cmath>
#include <limits>

#include "base/go_number.h"
#include "compose/plan/convert.h"
#include "compose/spec/security_option.h"

namespace panal::compose {
namespace {

enum class ValueType { kString, kInteger, kBool, kStringList, kStringMap };
struct HostConfigField {
  std::string_view field;
  std::string_view name;  // the key in HostConfig
  ValueType type = ValueType::kString;
};
constexpr HostConfigField kHostConfigFields[] = {
    {"annotations", "Annotations", ValueType::kStringMap},
    {"cap_add", "CapAdd", ValueType::kStringList},
    {"cap_drop", "CapDrop", ValueType::kStringList},
    {"cgroup_parent", "CgroupParent"},
    {"cgroup", "CgroupnsMode"},
    {"cpu_count", "CpuCount", ValueType::kInteger},
    {"cpu_period", "CpuPeriod", ValueType::kInteger},
    {"cpu_quota", "CpuQuota", ValueType::kInteger},
    {"cpu_rt_period", "CpuRealtimePeriod", ValueType::kInteger},
    {"cpu_rt_runtime", "CpuRealtimeRuntime", ValueType::kInteger},
    {"cpu_shares", "CpuShares", ValueType::kInteger},
    {"cpuset", "CpusetCpus"},
    {"device_cgroup_rules", "DeviceCgroupRules", ValueType::kStringList},
    {"dns", "Dns", ValueType::kStringList},
    {"dns_opt", "DnsOptions", ValueType::kStringList},
    {"dns_search", "DnsSearch", ValueType::kStringList},
    {"group_add", "GroupAdd", ValueType::kStringList},
    {"init", "Init", ValueType::kBool},
    {"ipc", "IpcMode"},
    {"isolation", "Isolation"},
    {"mem_limit", "Memory", ValueType::kInteger},
    {"mem_reservation", "MemoryReservation", ValueType::kInteger},
    {"mem_swappiness", "MemorySwappiness", ValueType::kInteger},
    {"memswap_limit", "MemorySwap", ValueType::kInteger},
    {"oom_kill_disable", "OomKillDisable", ValueType::kBool},
    {"oom_score_adj", "OomScoreAdj", ValueType::kInteger},
    {"pid", "PidMode"},
    {"pids_limit", "PidsLimit", ValueType::kInteger},
    {"privileged", "Privileged", ValueType::kBool},
    {"read_only", "ReadonlyRootfs", ValueType::kBool},
    {"runtime", "Runtime"},
    {"shm_size", "ShmSize", ValueType::kInteger},
    {"storage_opt", "StorageOpt", ValueType::kStringMap},
    {"sysctls", "Sysctls", ValueType::kStringMap},
    {"userns_mode", "UsernsMode"},
    {"uts", "UTSMode"},
    {"volumes_from", "VolumesFrom", ValueType::kStringList},
};

Json convert_value(const YamlNode& node, ValueType type) {
  switch (type) {
    case ValueType::kString:
      return Json(node.text);
    case ValueType::kInteger:
      return to_integer(node);
    case ValueType::kBool:
      return node.text == "true";
    case ValueType::kStringList:
      return to_string_array(&node);
    case ValueType::kStringMap:
      return to_string_map(&node);
  }
  return nullptr;
}

// Returns `number` times `factor` as an integer. Docker Compose multiplies in single precision, so 2.1 CPUs
// are 2099999872 nanoseconds per second.
int64_t scale_as_float(const YamlNode& number, float factor) {
  const float product = std::strtof(number.text.c_str(), nullptr) * factor;
  // The bound keeps the conversion within int64_t.
  return std::abs(product) < 9e18f ? static_cast<int64_t>(product) : std::numeric_limits<int64_t>::max();
}

// The limits and reservations in `deploy.resources` also apply on a single host, and override the legacy
// fields.
void add_resource_limits(JsonObject& host, const YamlNode& service) {
  if (const YamlNode* cpus = service.find("cpus")) host["NanoCpus"] = scale_as_float(*cpus, 1e9f);
  if (const YamlNode* percent = service.find("cpu_percent"))
    host["CpuPercent"] = scale_as_float(*percent, 100);
  if (const YamlNode* limits = find_path(service, {"deploy", "resources", "limits"})) {
    if (const YamlNode* cpus = limits->find("cpus")) host["NanoCpus"] = scale_as_float(*cpus, 1e9f);
    if (limits->find("memory")) host["Memory"] = integer_field(*limits, "memory");
    if (integer_field(*limits, "pids") > 0) host["PidsLimit"] = integer_field(*limits, "pids");
  }
  if (const YamlNode* memory = find_path(service, {"deploy", "resources", "reservations", "memory"}))
    host["MemoryReservation"] = to_integer(*memory);
}

// Appends a DeviceRequest for each item of `devices`, which may be null. `are_gpus` adds the "gpu"
// capability.
void add_device_requests(JsonArray& requests, const YamlNode* devices, bool are_gpus) {
  if (!devices) return;
  for (const YamlNode& device : devices->items) {
    JsonArray capabilities = to_string_array(device.find("capabilities"));
    if (are_gpus) capabilities.emplace_back("gpu");
    JsonArray alternatives;  // The daemon needs a driver that has all capabilities of any one inner list.
    alternatives.emplace_back(std::move(capabilities));
    requests.push_back(JsonObject{{"Driver", device.text_of("driver")},
                                  {"Count", integer_field(device, "count")},
                                  {"DeviceIDs", to_string_array(device.find("device_ids"))},
                                  {"Capabilities", std::move(alternatives)},
                                  {"Options", to_string_map(device.find("options"))}});
  }
}

// A device name of the Container Device Interface has the form "vendor.com/class=name".
bool is_cdi_name(std::string_view text) {
  const size_t slash = text.find('/');
  return slash != 0 && slash != std::string_view::npos && text.find('=', slash) != std::string_view::npos;
}

void add_devices(JsonObject& host, const YamlNode& service) {
  JsonArray mappings;
  JsonArray cdi_names;
  for (const YamlNode& device : field_or_empty(service, "devices").items) {
    const std::string source = device.text_of("source");
    const std::string target = device.find("target") ? device.text_of("target") : source;
    const std::string permissions = device.find("permissions") ? device.text_of("permissions") : "rwm";
    // A CDI name is not a path, so it becomes a device request for the "cdi" driver instead of a mapping.
    if (source == target && is_cdi_name(source))
      cdi_names.emplace_back(source);
    else
      mappings.push_back(JsonObject{
          {"PathOnHost", source}, {"PathInContainer", target}, {"CgroupPermissions", permissions}});
  }
  JsonArray requests;
  add_device_requests(requests, find_path(service, {"deploy", "resources", "reservations", "devices"}),
                      /*are_gpus=*/false);
  if (!cdi_names.empty())
    requests.push_back(JsonObject{{"Driver", "cdi"}, {"DeviceIDs", std::move(cdi_names)}});
  add_device_requests(requests, service.find("gpus"), /*are_gpus=*/true);
  if (!mappings.empty()) host["Devices"] = std::move(mappings);
  if (!requests.empty()) host["DeviceRequests"] = std::move(requests);
}

void add_blkio(JsonObject& host, const YamlNode& service) {
  const YamlNode& blkio = field_or_empty(service, "blkio_config");
  if (blkio.find("weight")) host["BlkioWeight"] = integer_field(blkio, "weight");
  constexpr std::pair<std::string_view, std::string_view> kLimits[] = {
      {"device_read_bps", "BlkioDeviceReadBps"},
      {"device_write_bps", "BlkioDeviceWriteBps"},
      {"device_read_iops", "BlkioDeviceReadIOps"},
      {"device_write_iops", "BlkioDeviceWriteIOps"},
      {"weight_device", "BlkioWeightDevice"}};
  for (const auto& [field, name] : kLimits) {
    const YamlNode* limits = blkio.find(field);
    if (!limits) continue;
    const bool is_weight = field == "weight_device";
    JsonArray entries;
    for (const YamlNode& limit : limits->items)
      entries.push_back(
          JsonObject{{"Path", limit.text_of("path")},
                     {is_weight ? "Weight" : "Rate", integer_field(limit, is_weight ? "weight" : "rate")}});
    host[name] = std::move(entries);
  }
}

void add_ulimits_and_hosts(JsonObject& host, const YamlNode& service) {
  if (const YamlNode* limits = service.find("ulimits")) host["Ulimits"] = to_ulimits(*limits);
  if (const YamlNode* hosts = service.find("extra_hosts")) {
    JsonArray entries;
    for (const YamlNode& entry : hosts->items) {
      std::string text = entry.text;
      // The model has "NAME=ADDRESS", and the API expects "NAME:ADDRESS".
      if (const size_t equals = text.find('='); equals != std::string::npos) text[equals] = ':';
      entries.emplace_back(text);
    }
    host["ExtraHosts"] = std::move(entries);
  }
}

Result<> add_restart_policy(JsonObject& host, const YamlNode& service) {
  std::string name = service.text_of("restart");
  int64_t attempts = 0;
  // `deploy.restart_policy` overrides `restart`, and uses the swarm's names for the conditions.
  if (const YamlNode* policy = find_path(service, {"deploy", "restart_policy"})) {
    const std::string condition = policy->text_of("condition");
    name = condition == "any" ? "always" : condition == "none" ? "no" : condition;
    if (name == "on-failure") attempts = integer_field(*policy, "max_attempts");
  }
  // `restart` may include the maximum number of attempts, as in "on-failure:3".
  if (const size_t colon = name.find(':'); colon != std::string::npos) {
    const auto number = parse_go_decimal(name.substr(colon + 1));
    if (!number) return fail(Code::kInvalid, "invalid restart policy: " + name);
    attempts = *number;
    name.resize(colon);
  }
  host["RestartPolicy"] = JsonObject{{"Name", name.empty() ? "no" : name}, {"MaximumRetryCount", attempts}};
  return {};
}

}  // namespace

Result<> add_host_fields(JsonObject& host, const YamlNode& service) {
  for (const HostConfigField& mapping : kHostConfigFields) {
    if (const YamlNode* found = service.find(mapping.field))
      host[mapping.name] = convert_value(*found, mapping.type);
  }
  add_resource_limits(host, service);
  add_devices(host, service);
  add_blkio(host, service);
  add_ulimits_and_hosts(host, service);
  if (const YamlNode* logging = service.find("logging"))
    host["LogConfig"] =
        JsonObject{{"Type", logging->text_of("driver")}, {"Config", to_string_map(logging->find("options"))}};
  return add_restart_policy(host, service);
}

// The file at `path` must have been read when the project was loaded.
Result<std::string> seccomp_profile(const Project& project, const std::string& path) {
  const auto found = project.seccomp_profiles.find(path);
  if (found == project.seccomp_profiles.end())
    return fail(Code::kNotFound, "seccomp profile " + path + " was not loaded");
  const Result<std::string>& text = found->second;
  if (!text) return fail(wrap("failed to read seccomp profile " + path, text.error()));
  const auto profile = parse_json(*text);
  if (!profile) return fail(wrap("failed to parse seccomp profile " + path, profile.error()));
  return dump(*profile);
}

Result<> add_security_options(JsonObject& host, const Project& project, const YamlNode& service) {
  const YamlNode* declared = service.find("security_opt");
  if (!declared) return {};
  JsonArray options;
  for (const YamlNode& item : declared->items) {
    const SecurityOption option(item.text);
    // The client implements this option: empty lists replace the daemon's default masked and read-only paths.
    if (option.name == "systempaths" && option.value == "unconfined") {
      host["MaskedPaths"] = JsonArray();
      host["ReadonlyPaths"] = JsonArray();
    } else if (option.names_seccomp_file()) {
      TRY(const std::string profile, seccomp_profile(project, option.value));
      options.emplace_back("seccomp=" + profile);
    } else {
      options.emplace_back(item.text);
    }
  }
  host["SecurityOpt"] = std::move(options);
  return {};
}

void add_ports(JsonObject& config, JsonObject& host, const YamlNode& service) {
  JsonObject exposed;
  JsonObject bindings;
  for (const YamlNode& port : field_or_empty(service, "expose").items)
    exposed[port.text.contains('/') ? port.text : port.text + "/tcp"] = JsonObject();
  for (const YamlNode& port : field_or_empty(service, "ports").items) {
    const std::string key = port.text_of("target") + "/" + port.text_of("protocol");
    exposed[key] = JsonObject();
    if (!bindings.contains(key)) bindings[key] = JsonArray();
    bindings[key].as_array().push_back(
        JsonObject{{"HostIp", port.text_of("host_ip")}, {"HostPort", port.text_of("published")}});
  }
  config["ExposedPorts"] = std::move(exposed);
  host["PortBindings"] = std::move(bindings);
}

}  // namespace panal::compose
