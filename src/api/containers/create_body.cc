// Adapts the body of POST /containers/create to the API version of the request.
#include "api/containers/create_body_json.h"

namespace panal {

Result<> migrate_mac_address(const CreateBody& body, int minor, std::map<std::string, Endpoint>& endpoints) {
  const std::string& mode = body.host.network_mode;
  // Before API 1.44, only the container-wide field sets a MAC address, so those of the endpoints are ignored.
  if (body.mac_address.empty()) {
    if (minor < 44)
      for (auto& [name, e] : endpoints) e.mac_address.clear();
    return {};
  }
  if (minor >= 52)
    return fail(Code::kInvalid,
                "API 1.52 removed the container-wide MacAddress field: set the address in EndpointsConfig");
  // These modes have no endpoint for the address. API 1.44 and later ignore it instead of failing.
  if (mode == "host" || mode == "none" || mode.starts_with("container:"))
    return minor < 44 ? fail(Code::kInvalid, "conflicting options: mac-address and the network mode")
                      : Result<>{};
  const std::string primary = mode.empty() ? "default" : mode;
  // An older client can send only one endpoint, which gets the address whatever its name.
  const bool single_endpoint = minor < 44 && endpoints.size() == 1;
  if (!single_endpoint && !endpoints.empty() && !endpoints.contains(primary))
    return fail(Code::kInvalid,
                "unable to migrate container-wide MAC address to a specific network: if a container-wide MAC "
                "address is supplied, HostConfig.NetworkMode must match the identity of a network in "
                "NetworkSettings.Networks");
  Endpoint& e = single_endpoint ? endpoints.begin()->second : endpoints[primary];
  if (minor >= 44 && !e.mac_address.empty() && e.mac_address != body.mac_address)
    return fail(Code::kInvalid,
                "the container-wide MAC address must match the endpoint-specific MAC address for the main "
                "network, or be left empty");
  e.mac_address = body.mac_address;
  return {};
}

std::vector<std::string> discard_unused_limits(Json& body, int minor) {
  std::vector<std::string> warnings;
  auto* host = const_cast<Json*>(find_field(body.get_object(), "HostConfig"));
  if (!host || !host->is_object()) return warnings;
  for (const std::string name : {"CpuCount", "CpuPercent", "KernelMemory", "KernelMemoryTCP", "Cgroup"}) {
    auto* value = const_cast<Json*>(find_field(host->get_object(), name));
    if (!value || is_blank(*value)) continue;
    // API 1.52 no longer has that field.
    if (minor < 52 || name != "KernelMemoryTCP")
      warnings.push_back(name + " is not supported on this platform. The option is discarded.");
    *value = nullptr;
  }
  return warnings;
}

void warn_about_empty_port_bindings(const CreateBody& body, std::vector<std::string>& warnings) {
  std::vector<std::string> ports;
  for (const auto& [port, bindings] : body.host.port_bindings)
    if (!bindings || bindings->empty()) ports.push_back(port);
  if (!ports.empty())
    warnings.push_back("Following container port(s) have an empty list of port-bindings: " +
                       join(ports, ", ") + ". Such bindings will be discarded in a future version.");
}

// Drops or rejects the options of a mount that API version 1.`minor` does not have.
static Result<> apply_api_version(Mount& m, int minor) {
  // Each number is the API version that added the option.
  if (minor < 40) m.non_recursive = false;
  if (minor < 42) m.create_mountpoint = false;
  if (minor < 44 && m.ro_force_recursive)
    return fail(Code::kInvalid, "BindOptions.ReadOnlyForceRecursive needs API v1.44 or newer");
  if (minor < 45 && !m.subpath.empty())
    return fail(Code::kInvalid, "VolumeOptions.Subpath needs API v1.45 or newer");
  if (minor < 48 && m.type == "image")
    return fail(Code::kInvalid, "Mount type \"Image\" needs API v1.48 or newer");
  return {};
}

Result<> apply_api_version(CreateBody& body, int minor, bool cgroup_v2) {
  HostConfig& host = body.host;
  if (minor < 25) host.auto_remove = false;  // older clients remove it themselves
  // API 1.40 and 1.41 made these two namespaces private by default, so older clients get the earlier
  // defaults.
  if (minor < 40 && host.ipc_mode.empty()) host.ipc_mode = "shareable";
  if (minor < 41 && !cgroup_v2 && host.cgroupns_mode.empty()) host.cgroupns_mode = "host";
  // Each remaining number is the API version that added the option.
  if (minor < 42) host.console_size.clear();
  if (minor < 43) host.annotations.clear();
  if (minor < 44 && body.config.healthcheck) body.config.healthcheck->start_interval = 0;
  for (auto& [name, endpoint] : body.networking.endpoints)
    if (minor < 48 && endpoint) endpoint->gateway_priority = 0;
  for (Mount& m : host.mounts) TRYV(apply_api_version(m, minor));
  return {};
}

Result<> check_mount_options(const Json& body, int minor) {
  const Json* host = find_field(body.get_object(), "HostConfig");
  const Json* mounts = host && host->is_object() ? find_field(host->get_object(), "Mounts") : nullptr;
  // As in Docker, the check applies from API 1.42 on.
  if (minor < 42 || !mounts || !mounts->is_array()) return {};
  for (const auto& mount : mounts->get_array()) {
    if (!mount.is_object()) continue;
    const auto& m = mount.get_object();
    const Json* type_field = find_field(m, "Type");
    const std::string type = type_field ? str(*type_field) : "";
    for (const auto& [key, kind] : {std::pair{"VolumeOptions", "volume"},
                                    {"BindOptions", "bind"},
                                    {"TmpfsOptions", "tmpfs"},
                                    {"ImageOptions", "image"}})
      if (const Json* options = find_field(m, key); options && !options->is_null() && type != kind)
        return fail(Code::kInvalid,
                    std::string(key) + " must not be specified on mount type \"" + type + "\"");
  }
  return {};
}

}  // namespace panal
