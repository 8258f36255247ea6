// Builds the body of POST /containers/create for a service. host_config.cc and mounts.cc add most of
// HostConfig.
#include <algorithm>

#include "base/text.h"
#include "compose/plan/convert.h"
#include "compose/plan/host_config.h"
#include "compose/plan/labels.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

// Panal rejects these fields, because ignoring them would silently change how the service runs.
constexpr std::pair<std::string_view, std::string_view> kUnsupportedServiceFields[] = {
    {"provider", "provider services are not supported"},
    {"models", "AI models are not supported"},
    {"pre_start",
     "this hook is not supported; use a service that this one awaits with service_completed_successfully"},
    {"use_api_socket", "this option is not supported; mount the API socket as a volume instead"}};

// Returns "SERVICE:CONDITION:RESTART" for each dependency, separated by commas.
std::string depends_on_label(const YamlNode& service) {
  std::vector<std::string> out;
  for (const YamlEntry& entry : field_or_empty(service, "depends_on").entries)
    out.push_back(entry.key + ":" + entry.value.text_of("condition") + ":" +
                  (is_enabled(entry.value, "restart") ? "true" : "false"));
  return join(out, ",");
}

JsonObject container_labels(const Project& project, const YamlNode& service, const ContainerParams& params) {
  JsonObject out = to_string_map(service.find("labels"));
  out[label::kProject] = project.name;
  out[label::kService] = params.service;
  out[label::kVersion] = label::kContainerLabelVersion;
  out[label::kConfigHash] = params.hash;
  // Only a one-off container, which `compose run` creates, has a slug. It has no replica number.
  out[label::kOneOff] = params.slug.empty() ? "False" : "True";
  out[label::kImage] = params.manifest_digest.empty() ? params.image_id : params.manifest_digest;
  if (!params.mounted_images.empty()) out[label::kMountedImages] = params.mounted_images;
  out[label::kDependsOn] = depends_on_label(service);
  out[label::kWorkingDir] = project.dir;
  out[label::kConfigFiles] = join(project.files, ",");
  if (!project.env_files.empty()) out[label::kEnvFiles] = join(project.env_files, ",");
  if (!params.replaces.empty()) out[label::kReplaces] = params.replaces;
  if (params.slug.empty())
    out[label::kContainerNumber] = std::to_string(params.number);
  else
    out[label::kSlug] = params.slug;
  return out;
}

// Returns the service's `environment`, followed by the project's default variables that it does not set.
JsonArray container_env(const Project& project, const YamlNode& service) {
  const YamlNode* declared = service.find("environment");
  JsonArray out = to_env_list(declared);
  for (const auto& [name, value] : project.default_environment) {
    if (!declared || !declared->find(name)) out.emplace_back(name + "=" + value);
  }
  return out;
}

JsonObject container_config(const Project& project, const YamlNode& service, const ContainerParams& params) {
  JsonObject out{{"Image", service_image(project, params.service)},
                 {"Hostname", service.text_of("hostname")},
                 {"Domainname", service.text_of("domainname")},
                 {"User", service.text_of("user")},
                 {"WorkingDir", service.text_of("working_dir")},
                 {"StopSignal", service.text_of("stop_signal")},
                 {"Tty", is_enabled(service, "tty")},
                 {"OpenStdin", is_enabled(service, "stdin_open")},
                 {"AttachStdout", true},
                 {"AttachStderr", true},
                 {"Env", container_env(project, service)},
                 {"Labels", container_labels(project, service, params)}};
  for (const auto& [field, name] : {std::pair("command", "Cmd"), std::pair("entrypoint", "Entrypoint")}) {
    if (const YamlNode* value = service.find(field); value && value->is_list())
      out[name] = to_string_array(value);
  }
  if (const YamlNode* check = service.find("healthcheck")) out["Healthcheck"] = to_healthcheck(*check);
  if (service.find("stop_grace_period"))
    out["StopTimeout"] = nanoseconds_field(service, "stop_grace_period") / 1'000'000'000;
  return out;
}

// Sorts the service's networks by descending priority, then by name. The first one becomes the container's
// NetworkMode.
std::vector<std::string> networks_by_priority(const YamlNode& service) {
  std::vector<std::string> out;
  const YamlNode& networks = field_or_empty(service, "networks");
  const auto priority = [&](const std::string& key) {
    return integer_field(*networks.find(key), "priority");
  };
  out.reserve(networks.entries.size());
  for (const YamlEntry& entry : networks.entries) out.push_back(entry.key);
  std::ranges::stable_sort(
      out, [&](const std::string& a, const std::string& b) { return priority(a) > priority(b); });
  return out;
}

// Returns "CONTAINER:ALIAS" for each link. Compose adds two numbered aliases, such as db-1 and shop-db-1.
JsonArray container_links(const Project& project, const YamlNode& service, const ContainerParams& params,
                          const ContainerRefsByService& running) {
  JsonArray out;
  for (const std::string& link : texts_of(service.find("links"))) {
    // A link is "SERVICE" or "SERVICE:ALIAS", so without an alias the last part is the name of the service.
    const std::vector<std::string> parts = split(link, ':');
    const auto linked = running.find(parts.front());
    if (linked == running.end()) continue;
    const std::string numbered = parts.front() + "-" + std::to_string(params.number);
    for (const ContainerRef& container : linked->second) {
      for (const std::string& alias : {parts.back(), numbered, project.name + "-" + numbered})
        out.emplace_back(container.name + ":" + alias);
    }
  }
  for (const std::string& link : texts_of(service.find("external_links"))) {
    const std::vector<std::string> parts = split(link, ':');
    out.emplace_back(parts.front() + ":" + parts.back());
  }
  return out;
}

// Returns the EndpointSettings for one of the service's networks. `attachment` may be a null node.
JsonObject endpoint_request(const YamlNode& attachment, const ContainerParams& params) {
  JsonArray aliases{Json(params.name)};
  // Only a one-off container of `compose run` has a slug, which is its random ID. It gets the service's
  // aliases only with --use-aliases.
  if (params.slug.empty() || params.use_aliases) {
    aliases.emplace_back(params.service);
    for (const Json& alias : to_string_array(attachment.find("aliases"))) aliases.push_back(alias);
  }
  JsonObject out{{"Aliases", std::move(aliases)}};
  JsonObject addresses;
  if (attachment.find("ipv4_address")) addresses["IPv4Address"] = attachment.text_of("ipv4_address");
  if (attachment.find("ipv6_address")) addresses["IPv6Address"] = attachment.text_of("ipv6_address");
  if (attachment.find("link_local_ips"))
    addresses["LinkLocalIPs"] = to_string_array(attachment.find("link_local_ips"));
  if (!addresses.empty()) out["IPAMConfig"] = std::move(addresses);
  JsonObject options = to_string_map(attachment.find("driver_opts"));
  if (attachment.find("interface_name"))
    options["com.docker.network.endpoint.ifname"] = attachment.text_of("interface_name");
  if (!options.empty()) out["DriverOpts"] = std::move(options);
  if (attachment.find("gw_priority")) out["GwPriority"] = integer_field(attachment, "gw_priority");
  if (attachment.find("mac_address")) out["MacAddress"] = attachment.text_of("mac_address");
  return out;
}

// Sets NetworkMode and Links in `host`, and returns the endpoints. A service with neither `network_mode` nor
// a network gets the mode "none".
JsonObject add_networks(JsonObject& host, const Project& project, const YamlNode& service,
                        const ContainerParams& params, const ContainerRefsByService& running) {
  const JsonArray links = container_links(project, service, params, running);
  std::string mode = service.text_of("network_mode");
  std::vector<std::string> keys = networks_by_priority(service);
  // With `network_mode: ""`, the service joins the default network only if the project has one.
  if (mode.empty() && keys.empty() && project.section("networks").find("default")) keys = {"default"};
  JsonObject endpoints;
  for (const std::string& key : keys) {
    const YamlNode* network = find_sorted(project.section("networks"), key);
    const YamlNode* attachment = find_path(service, {"networks", key});
    const std::string name = network ? network->text_of("name") : key;
    JsonObject endpoint = endpoint_request(attachment ? *attachment : YamlNode(), params);
    if (!links.empty()) endpoint["Links"] = links;
    // The service's `mac_address` applies to its primary network, unless that attachment has its own.
    if (key == keys.front() && service.find("mac_address"))
      endpoint.emplace("MacAddress", service.text_of("mac_address"));
    if (mode.empty()) mode = name;
    endpoints[name] = std::move(endpoint);
  }
  host["NetworkMode"] = mode.empty() ? "none" : mode;
  // The daemon rejects links for a container that has no network namespace of its own.
  if (!links.empty() && mode != "host" && !mode.starts_with("container:")) host["Links"] = links;
  return endpoints;
}

}  // namespace

std::string service_image(const Project& project, const std::string& service) {
  const YamlNode* found = project.find_service(service);
  const std::string image = found ? found->text_of("image") : "";
  return image.empty() ? project.name + "-" + service : image;
}

std::string service_container_name(const Project& project, const std::string& service, int number) {
  const YamlNode* found = project.find_service(service);
  const std::string explicit_name = found ? found->text_of("container_name") : "";
  const auto compatibility = project.variables.find("COMPOSE_COMPATIBILITY");
  const std::string separator = compatibility != project.variables.end() &&
                                        (compatibility->second == "1" || compatibility->second == "true")
                                    ? "_"
                                    : "-";
  return explicit_name.empty() ? project.name + separator + service + separator + std::to_string(number)
                               : explicit_name;
}

YamlNode resolve_container_references(const YamlNode& service, const ContainerRefsByService& running) {
  YamlNode out = service;
  const auto id_of = [&](const std::string& name) {
    const auto found = running.find(name);
    return found == running.end() || found->second.empty() ? "" : found->second[0].id;
  };
  for (const std::string_view field : {"network_mode", "ipc", "pid"}) {
    YamlNode* mode = out.find(field);
    // A service's namespace is that of its first container.
    if (mode && mode->text.starts_with("service:")) mode->text = "container:" + id_of(mode->text.substr(8));
  }
  YamlNode* sources = out.find("volumes_from");
  if (!sources) return out;
  for (YamlNode& source : sources->items) {
    const bool is_container = source.text.starts_with("container:");
    const std::string rest = is_container ? source.text.substr(10) : source.text;
    const size_t colon = rest.find(':');
    const std::string name = rest.substr(0, colon);
    // Docker Compose drops the mode. Panal keeps "ro", even though the config hash then differs.
    const std::string mode = colon == std::string::npos ? "" : rest.substr(colon);
    source.text = (is_container ? name : id_of(name)) + (mode == ":rw" ? "" : mode);
  }
  return out;
}

Result<> check_container_references(const YamlNode& service, const std::string& name,
                                    const ContainerRefsByService& running) {
  std::vector<std::string> owners = namespace_owners(service);
  for (const std::string& source : texts_of(service.find("volumes_from")))
    if (!source.starts_with("container:")) owners.push_back(source.substr(0, source.find(':')));
  for (const std::string& owner : owners) {
    const auto found = running.find(owner);
    if (found == running.end() || found->second.empty())
      return fail(Code::kNotFound, "service " + name + " cannot share a namespace or volumes with service " +
                                       owner + ": container missing");
  }
  return {};
}

Result<> check_supported_fields(const YamlNode& service, const std::string& name) {
  for (const auto& [field, reason] : kUnsupportedServiceFields) {
    if (service.find(field))
      return fail(Code::kUnsupported,
                  "services." + name + "." + std::string(field) + ": " + std::string(reason));
  }
  return {};
}

Result<JsonObject> make_container_request(const Project& project, const YamlNode& service,
                                          const ContainerParams& params,
                                          const ContainerRefsByService& running) {
  TRYV(check_supported_fields(service, params.service));
  JsonObject out = container_config(project, service, params);
  JsonObject host;
  TRYV(add_host_fields(host, service));
  TRYV(add_security_options(host, project, service));
  TRYV(add_mounts(host, project, service, params));
  add_ports(out, host, service);
  // A one-off container is never restarted.
  if (!params.slug.empty()) host["RestartPolicy"] = JsonObject{{"Name", "no"}};
  if (params.auto_remove) host["AutoRemove"] = true;
  JsonObject endpoints = add_networks(host, project, service, params, running);
  out["HostConfig"] = std::move(host);
  out["NetworkingConfig"] = JsonObject{{"EndpointsConfig", std::move(endpoints)}};
  return out;
}

}  // namespace panal::compose
