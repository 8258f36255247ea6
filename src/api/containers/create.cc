// Handles POST /containers/create, whose body depends on the client's API version.
#include <algorithm>

#include "agent/http_ingress/node_ingress.h"
#include "api/api.h"
#include "api/body.h"
#include "base/text.h"
#include "image/index.h"
#include "model/container_json.h"
#include "network/ignored_options.h"
#include "node/swarm_node.h"
#include "swarm/http_ingress/panal_labels.h"

namespace panal {

struct CreateBody {
  ContainerConfig config;
  HostConfig host;
  std::map<std::string, std::optional<Endpoint>> endpoints;
  std::string mac_address;
  std::string image_id;  // A deployment keeps an image whose tag has moved.
};
template <class A>
void fields(A& a, CreateBody& b) {
  OneFieldSection networking{"EndpointsConfig", b.endpoints};
  fields(a, b.config);
  a("HostConfig", b.host);
  a("NetworkingConfig", networking);
  a("MacAddress", b.mac_address);
  a("PanalImageID", b.image_id);
}

// Moves the container-wide MAC address, which clients before API 1.44 send, to the endpoint of the primary
// network.
static Result<> migrate_mac_address(const CreateBody& body, int minor,
                                    std::map<std::string, Endpoint>& endpoints) {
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

// Removes limits that Docker accepts on Linux without applying them. Returns a warning for each.
static std::vector<std::string> discard_unused_limits(Json& body, int minor) {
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

static void warn_about_network_settings(const HostConfig& host,
                                        const std::map<std::string, Endpoint>& endpoints,
                                        std::vector<std::string>& warnings) {
  if (host.network_mode == "host" && !host.port_bindings.empty())
    warnings.emplace_back("Published ports are discarded when using host network mode");
  for (const auto& [name, endpoint] : endpoints)
    std::ranges::move(
        ignored_option_warnings(endpoint.driver_opts, effective_endpoint_options(endpoint.driver_opts),
                                "an endpoint"),
        std::back_inserter(warnings));
}

static void warn_about_empty_port_bindings(const CreateBody& body, std::vector<std::string>& warnings) {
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

// Applies the defaults of API version 1.`minor`, and drops or rejects the options that it does not have.
static Result<> apply_api_version(CreateBody& body, int minor, bool cgroup_v2) {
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
  for (auto& [name, endpoint] : body.endpoints)
    if (minor < 48 && endpoint) endpoint->gateway_priority = 0;
  for (Mount& m : host.mounts) TRYV(apply_api_version(m, minor));
  return {};
}

// Rejects a mount that has the options of another mount type.
static Result<> check_mount_options(const Json& body, int minor) {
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

// Docker accepts a single string for some lists, as in {"Cmd": "ls"}.
static void accept_strings_as_lists(Json& object, std::initializer_list<const char*> keys) {
  if (!object.is_object()) return;
  for (const char* key : keys)
    if (auto* value = const_cast<Json*>(find_field(object.get_object(), key)); value && value->is_string()) {
      Json single = *value;
      *value = JsonArray{single};
    }
}

static Task<Result<>> handle_create_container(ApiDeps& deps, Call& call) {
  const int minor = api_minor_version(call.request());
  // API 1.41 added the parameter.
  const std::string platform = minor < 41 ? "" : call.request().param("platform");
  CO_TRY(Json body, co_await read_json_body(call));
  accept_strings_as_lists(body, {"Cmd", "Entrypoint", "Shell"});
  if (Json* host = body.get_object().if_contains("HostConfig"))
    accept_strings_as_lists(*host, {"CapAdd", "CapDrop"});
  CO_TRYV(check_mount_options(body, minor));
  std::vector<std::string> warnings = discard_unused_limits(body, minor);
  CO_TRY(auto request, from_json<CreateBody>(body));
  CO_TRYV(apply_api_version(request, minor, deps.system_info.cgroup_v2));
  // API 1.52 deprecated empty lists of port bindings.
  if (minor >= 52) warn_about_empty_port_bindings(request, warnings);
  // The fields of the container's config are at the top level of the body, next to these two sections.
  if (std::ranges::all_of(body.get_object(), [](const auto& field) {
        return field.key() == "HostConfig" || field.key() == "NetworkingConfig";
      }))
    co_return fail(Code::kInvalid, "config cannot be empty in order to create a container");
  std::optional<ImagePlatform> requested;
  if (!platform.empty()) {
    CO_TRY(requested, parse_platform(platform));
    if (const auto image =
            deps.images.resolve(request.image_id.empty() ? request.config.image : request.image_id);
        image && !deps.images.catalog().select_platform(*image, *requested))
      co_return fail(Code::kNotFound, "image with reference " + request.config.image +
                                          " was found but does not provide the specified platform (" +
                                          platform + ")");
  }
  std::map<std::string, Endpoint> endpoints;
  for (auto& [name, e] : request.endpoints) endpoints[name] = e.value_or(Endpoint{});
  // The endpoint settings under "default" belong to the network that NetworkMode names.
  if (endpoints.contains("default") && request.host.network_mode != "default" &&
      request.host.network_mode != "") {
    endpoints[request.host.network_mode] = endpoints["default"];
    endpoints.erase("default");
  }
  // API 1.44 added support for several networks at creation.
  if (minor < 44 && endpoints.size() > 1) {
    std::string names;
    for (const auto& [name, e] : endpoints) names += (names.empty() ? "" : ", ") + name;
    co_return fail(Code::kInvalid, "Container cannot be created with multiple network endpoints: " + names);
  }
  CO_TRYV(migrate_mac_address(request, minor, endpoints));
  warn_about_network_settings(request.host, endpoints, warnings);
  // A container's labels can define routes of the HTTP ingress, which are validated before it is created.
  CO_TRY(const auto route_warnings,
         deps.swarm.executor().ingress->routes().check(call.request().param("name"), request.config,
                                                       request.host, endpoints));
  warnings.insert(warnings.end(), route_warnings.begin(), route_warnings.end());
  // A start usually follows, so the runtime begins its slow kernel operations now.
  deps.containers.runtime().prepare_for_start();
  CO_TRY(const auto created,
         co_await deps.containers.create(call.request().param("name"), std::move(request.config),
                                         std::move(request.host), std::move(endpoints),
                                         ContainerOrigin::kUser, requested, request.image_id));
  // A route to another server does not wait for the container's start.
  if (const auto live = deps.containers.find(created.id);
      live && !route_field_values((*live)->record.config.labels, "server=").empty())
    deps.swarm.executor().ingress->on_container_changed((*live)->record);
  warnings.insert(warnings.begin(), created.warnings.begin(), created.warnings.end());
  if (!request.mac_address.empty() && minor >= 44)
    warnings.push_back(
        "The container-wide MacAddress field is now deprecated. It should be specified in EndpointsConfig "
        "instead.");
  co_return co_await call.reply_json(201, JsonObject{{"Id", created.id}, {"Warnings", to_json(warnings)}});
}

void add_container_create_route(Api& api) {
  api.route("POST", "/containers/create", Access::kAdmin, handle_create_container);
}

}  // namespace panal
