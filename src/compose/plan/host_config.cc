#include "compose/plan/host_config.h"

#include <cmath>
#include <limits>

#include "base/text.h"
#include "compose/plan/convert.h"
#include "compose/spec/security_option.h"

namespace panal::compose {
namespace {

enum class As { kText, kNumber, kTruth, kTexts, kPairs };
struct Mapping {
  std::string_view field;
  std::string_view name;  // in HostConfig
  As as = As::kText;
};
constexpr Mapping kMappings[] = {
    {"annotations", "Annotations", As::kPairs},
    {"cap_add", "CapAdd", As::kTexts},
    {"cap_drop", "CapDrop", As::kTexts},
    {"cgroup_parent", "CgroupParent"},
    {"cgroup", "CgroupnsMode"},
    {"cpu_count", "CpuCount", As::kNumber},
    {"cpu_period", "CpuPeriod", As::kNumber},
    {"cpu_quota", "CpuQuota", As::kNumber},
    {"cpu_rt_period", "CpuRealtimePeriod", As::kNumber},
    {"cpu_rt_runtime", "CpuRealtimeRuntime", As::kNumber},
    {"cpu_shares", "CpuShares", As::kNumber},
    {"cpuset", "CpusetCpus"},
    {"device_cgroup_rules", "DeviceCgroupRules", As::kTexts},
    {"dns", "Dns", As::kTexts},
    {"dns_opt", "DnsOptions", As::kTexts},
    {"dns_search", "DnsSearch", As::kTexts},
    {"group_add", "GroupAdd", As::kTexts},
    {"init", "Init", As::kTruth},
    {"ipc", "IpcMode"},
    {"isolation", "Isolation"},
    {"mem_limit", "Memory", As::kNumber},
    {"mem_reservation", "MemoryReservation", As::kNumber},
    {"mem_swappiness", "MemorySwappiness", As::kNumber},
    {"memswap_limit", "MemorySwap", As::kNumber},
    {"oom_kill_disable", "OomKillDisable", As::kTruth},
    {"oom_score_adj", "OomScoreAdj", As::kNumber},
    {"pid", "PidMode"},
    {"pids_limit", "PidsLimit", As::kNumber},
    {"privileged", "Privileged", As::kTruth},
    {"read_only", "ReadonlyRootfs", As::kTruth},
    {"runtime", "Runtime"},
    {"shm_size", "ShmSize", As::kNumber},
    {"storage_opt", "StorageOpt", As::kPairs},
    {"sysctls", "Sysctls", As::kPairs},
    {"userns_mode", "UsernsMode"},
    {"uts", "UTSMode"},
    {"volumes_from", "VolumesFrom", As::kTexts},
};

Json converted(const YamlNode& node, As as) {
  switch (as) {
    case As::kText:
      return Json(node.text);
    case As::kNumber:
      return number_of(node);
    case As::kTruth:
      return node.text == "true";
    case As::kTexts:
      return texts_of(&node);
    case As::kPairs:
      return pairs_of(&node);
  }
  return nullptr;
}

// Docker Compose multiplies in single precision, so 2.1 CPUs are 2099999872 nanoseconds per second.
int64_t scaled(const YamlNode& number, float factor) {
  const float product = std::strtof(number.text.c_str(), nullptr) * factor;
  return std::abs(product) < 9e18f ? static_cast<int64_t>(product) : std::numeric_limits<int64_t>::max();
}

// What `deploy` says of one machine counts, too.
void add_deploy(JsonObject& host, const YamlNode& service) {
  if (const YamlNode* cpus = service.find("cpus")) host["NanoCpus"] = scaled(*cpus, 1e9f);
  if (const YamlNode* percent = service.find("cpu_percent")) host["CpuPercent"] = scaled(*percent, 100);
  if (const YamlNode* limits = below(service, {"deploy", "resources", "limits"})) {
    if (const YamlNode* cpus = limits->find("cpus")) host["NanoCpus"] = scaled(*cpus, 1e9f);
    if (limits->find("memory")) host["Memory"] = number_at(*limits, "memory");
    if (number_at(*limits, "pids") > 0) host["PidsLimit"] = number_at(*limits, "pids");
  }
  if (const YamlNode* memory = below(service, {"deploy", "resources", "reservations", "memory"}))
    host["MemoryReservation"] = number_of(*memory);
}

void add_device_requests(JsonArray& all, const YamlNode* devices, bool are_gpus) {
  if (!devices) return;
  for (const YamlNode& device : devices->items) {
    JsonArray capabilities = texts_of(device.find("capabilities"));
    if (are_gpus) capabilities.emplace_back("gpu");
    JsonArray alternatives;  // the engine needs a driver that has all capabilities of any one inner list
    alternatives.emplace_back(std::move(capabilities));
    all.push_back(JsonObject{{"Driver", device.text_of("driver")},
                             {"Count", number_at(device, "count")},
                             {"DeviceIDs", texts_of(device.find("device_ids"))},
                             {"Capabilities", std::move(alternatives)},
                             {"Options", pairs_of(device.find("options"))}});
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
  const YamlNode* devices = service.find("devices");
  for (const YamlNode& device : devices ? devices->items : std::vector<YamlNode>()) {
    const std::string source = device.text_of("source");
    const std::string target = device.find("target") ? device.text_of("target") : source;
    const std::string permissions = device.find("permissions") ? device.text_of("permissions") : "rwm";
    if (source == target && is_cdi_name(source))
      cdi_names.emplace_back(source);
    else
      mappings.push_back(JsonObject{
          {"PathOnHost", source}, {"PathInContainer", target}, {"CgroupPermissions", permissions}});
  }
  JsonArray requests;
  add_device_requests(requests, below(service, {"deploy", "resources", "reservations", "devices"}), false);
  if (!cdi_names.empty())
    requests.push_back(JsonObject{{"Driver", "cdi"}, {"DeviceIDs", std::move(cdi_names)}});
  add_device_requests(requests, service.find("gpus"), true);
  if (!mappings.empty()) host["Devices"] = std::move(mappings);
  if (!requests.empty()) host["DeviceRequests"] = std::move(requests);
}

void add_blkio(JsonObject& host, const YamlNode& service) {
  const YamlNode* blkio = service.find("blkio_config");
  if (!blkio) return;
  if (blkio->find("weight")) host["BlkioWeight"] = number_at(*blkio, "weight");
  constexpr std::pair<std::string_view, std::string_view> kLimits[] = {
      {"device_read_bps", "BlkioDeviceReadBps"},
      {"device_write_bps", "BlkioDeviceWriteBps"},
      {"device_read_iops", "BlkioDeviceReadIOps"},
      {"device_write_iops", "BlkioDeviceWriteIOps"},
      {"weight_device", "BlkioWeightDevice"}};
  for (const auto& [field, name] : kLimits) {
    const YamlNode* limits = blkio->find(field);
    if (!limits) continue;
    const bool is_weight = field == "weight_device";
    JsonArray all;
    for (const YamlNode& limit : limits->items)
      all.push_back(
          JsonObject{{"Path", limit.text_of("path")},
                     {is_weight ? "Weight" : "Rate", number_at(limit, is_weight ? "weight" : "rate")}});
    host[name] = std::move(all);
  }
}

void add_lists(JsonObject& host, const YamlNode& service) {
  if (const YamlNode* limits = service.find("ulimits")) host["Ulimits"] = ulimits(*limits);
  if (const YamlNode* hosts = service.find("extra_hosts")) {
    JsonArray all;
    for (const YamlNode& entry : hosts->items) {
      std::string text = entry.text;
      if (const size_t equals = text.find('='); equals != std::string::npos) text[equals] = ':';
      all.emplace_back(text);
    }
    host["ExtraHosts"] = std::move(all);
  }
}

Result<> add_restart(JsonObject& host, const YamlNode& service) {
  std::string name = service.text_of("restart");
  int64_t attempts = 0;
  if (const YamlNode* policy = below(service, {"deploy", "restart_policy"})) {
    const std::string condition = policy->text_of("condition");
    name = condition == "any" ? "always" : condition == "none" ? "no" : condition;
    if (name == "on-failure") attempts = number_at(*policy, "max_attempts");
  }
  if (const size_t colon = name.find(':'); colon != std::string::npos) {
    const auto number = parse_int(name.substr(colon + 1));
    if (!number) return fail(Code::kInvalid, "invalid restart policy: " + name);
    attempts = *number;
    name.resize(colon);
  }
  host["RestartPolicy"] = JsonObject{{"Name", name.empty() ? "no" : name}, {"MaximumRetryCount", attempts}};
  return {};
}

}  // namespace

Result<> add_host_fields(JsonObject& host, const YamlNode& service) {
  for (const Mapping& mapping : kMappings) {
    if (const YamlNode* there = service.find(mapping.field))
      host[mapping.name] = converted(*there, mapping.as);
  }
  add_deploy(host, service);
  add_devices(host, service);
  add_blkio(host, service);
  add_lists(host, service);
  if (const YamlNode* logging = service.find("logging"))
    host["LogConfig"] =
        JsonObject{{"Type", logging->text_of("driver")}, {"Config", pairs_of(logging->find("options"))}};
  return add_restart(host, service);
}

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
  const YamlNode* all = service.find("security_opt");
  if (!all) return {};
  JsonArray options;
  for (const YamlNode& item : all->items) {
    const SecurityOption option(item.text);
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
  if (const YamlNode* all = service.find("expose")) {
    for (const YamlNode& port : all->items)
      exposed[port.text.contains('/') ? port.text : port.text + "/tcp"] = JsonObject();
  }
  if (const YamlNode* ports = service.find("ports"); ports) {
    for (const YamlNode& port : ports->items) {
      const std::string key = port.text_of("target") + "/" + port.text_of("protocol");
      exposed[key] = JsonObject();
      if (!bindings.contains(key)) bindings[key] = JsonArray();
      bindings[key].as_array().push_back(
          JsonObject{{"HostIp", port.text_of("host_ip")}, {"HostPort", port.text_of("published")}});
    }
  }
  config["ExposedPorts"] = std::move(exposed);
  host["PortBindings"] = std::move(bindings);
}

}  // namespace panal::compose
