#include <algorithm>

#include "base/text.h"
#include "compose/plan/convert.h"
#include "compose/plan/host_config.h"
#include "compose/plan/labels.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

// What Panal cannot do on one machine; ignored it would be a surprise.
constexpr std::pair<std::string_view, std::string_view> kUnsupported[] = {
    {"provider", "provider services are not supported"},
    {"models", "AI models are not supported"},
    {"use_api_socket", "this option is not supported; mount the API socket as a volume instead"}};

std::string dependencies(const YamlNode& service) {
  const YamlNode* all = service.find("depends_on");
  if (!all) return "";
  std::vector<std::string> out;
  for (const YamlEntry& entry : all->entries)
    out.push_back(entry.key + ":" + entry.value.text_of("condition") + ":" +
                  (is_on(entry.value, "restart") ? "true" : "false"));
  return join(out, ",");
}

JsonObject labels(const Project& project, const YamlNode& service, const ContainerWish& wish) {
  JsonObject out = pairs_of(service.find("labels"));
  out[label::kProject] = project.name;
  out[label::kService] = wish.service;
  out[label::kVersion] = label::kHashedAs;
  out[label::kHash] = wish.hash;
  out[label::kOneOff] = wish.slug.empty() ? "False" : "True";
  out[label::kImage] = wish.image_id;
  out[label::kDependsOn] = dependencies(service);
  out[label::kFolder] = project.folder;
  out[label::kFiles] = join(project.files, ",");
  if (!project.env_files.empty()) out[label::kEnvFiles] = join(project.env_files, ",");
  if (!wish.replaces.empty()) out[label::kReplaces] = wish.replaces;
  if (wish.slug.empty())
    out[label::kNumber] = std::to_string(wish.number);
  else
    out[label::kSlug] = wish.slug;
  return out;
}

JsonArray environment(const Project& project, const YamlNode& service) {
  const YamlNode* own = service.find("environment");
  JsonArray out = variables_of(own);
  for (const auto& [name, value] : project.default_environment) {
    if (!own || !own->find(name)) out.emplace_back(name + "=" + value);
  }
  return out;
}

JsonObject config(const Project& project, const YamlNode& service, const ContainerWish& wish) {
  JsonObject out{{"Image", image_of(project, wish.service)},
                 {"Hostname", service.text_of("hostname")},
                 {"Domainname", service.text_of("domainname")},
                 {"User", service.text_of("user")},
                 {"WorkingDir", service.text_of("working_dir")},
                 {"StopSignal", service.text_of("stop_signal")},
                 {"Tty", is_on(service, "tty")},
                 {"OpenStdin", is_on(service, "stdin_open")},
                 {"AttachStdout", true},
                 {"AttachStderr", true},
                 {"Env", environment(project, service)},
                 {"Labels", labels(project, service, wish)}};
  for (const auto& [field, name] : {std::pair("command", "Cmd"), std::pair("entrypoint", "Entrypoint")}) {
    if (const YamlNode* there = service.find(field); there && there->is_list()) out[name] = texts_of(there);
  }
  if (const YamlNode* check = service.find("healthcheck")) out["Healthcheck"] = healthcheck(*check);
  if (service.find("stop_grace_period"))
    out["StopTimeout"] = nanoseconds_at(service, "stop_grace_period") / 1'000'000'000;
  return out;
}

// Networks by priority, then by name: the first is the container's own.
std::vector<std::string> networks_of(const YamlNode& service) {
  std::vector<std::string> out;
  const YamlNode* all = service.find("networks");
  if (!all) return out;
  const auto priority = [&](const std::string& key) { return number_at(*all->find(key), "priority"); };
  for (const YamlEntry& entry : all->entries) out.push_back(entry.key);
  std::ranges::stable_sort(
      out, [&](const std::string& a, const std::string& b) { return priority(a) > priority(b); });
  return out;
}

// "CONTAINER:ALIAS" for each link. Compose adds two numbered aliases, such as db-1 and shop-db-1.
JsonArray links_of(const Project& project, const YamlNode& service, const ContainerWish& wish,
                   const RunningServices& running) {
  JsonArray out;
  for (const Json& link : texts_of(service.find("links"))) {
    const std::vector<std::string> parts = split(str(link), ':');
    const auto linked = running.find(parts.front());
    if (linked == running.end()) continue;
    const std::string numbered = parts.front() + "-" + std::to_string(wish.number);
    for (const Running& container : linked->second) {
      for (const std::string& alias : {parts.back(), numbered, project.name + "-" + numbered})
        out.emplace_back(container.name + ":" + alias);
    }
  }
  for (const Json& link : texts_of(service.find("external_links"))) {
    const std::vector<std::string> parts = split(str(link), ':');
    out.emplace_back(parts.front() + ":" + parts.back());
  }
  return out;
}

// The EndpointSettings for one of the service's networks; `wanted` may be null.
JsonObject endpoint_request(const YamlNode& wanted, const ContainerWish& wish) {
  JsonArray aliases{Json(wish.name)};
  if (wish.slug.empty() || wish.has_aliases) {
    aliases.emplace_back(wish.service);
    for (const Json& alias : texts_of(wanted.find("aliases"))) aliases.push_back(alias);
  }
  JsonObject out{{"Aliases", std::move(aliases)}};
  JsonObject addresses;
  if (wanted.find("ipv4_address")) addresses["IPv4Address"] = wanted.text_of("ipv4_address");
  if (wanted.find("ipv6_address")) addresses["IPv6Address"] = wanted.text_of("ipv6_address");
  if (wanted.find("link_local_ips")) addresses["LinkLocalIPs"] = texts_of(wanted.find("link_local_ips"));
  if (!addresses.empty()) out["IPAMConfig"] = std::move(addresses);
  JsonObject options = pairs_of(wanted.find("driver_opts"));
  if (wanted.find("interface_name"))
    options["com.docker.network.endpoint.ifname"] = wanted.text_of("interface_name");
  if (!options.empty()) out["DriverOpts"] = std::move(options);
  if (wanted.find("gw_priority")) out["GwPriority"] = number_at(wanted, "gw_priority");
  if (wanted.find("mac_address")) out["MacAddress"] = wanted.text_of("mac_address");
  return out;
}

// Sets NetworkMode and Links in `host`, and returns the endpoints.
JsonObject add_networks(JsonObject& host, const Project& project, const YamlNode& service,
                        const ContainerWish& wish, const RunningServices& running) {
  const JsonArray links = links_of(project, service, wish, running);
  std::string mode = service.text_of("network_mode");
  std::vector<std::string> keys = networks_of(service);
  // With `network_mode: ""`, the service joins the default network only if the project has one.
  if (mode.empty() && keys.empty() && project.section("networks").find("default")) keys = {"default"};
  JsonObject endpoints;
  for (const std::string& key : keys) {
    const YamlNode* network = find_sorted(project.section("networks"), key);
    const YamlNode* wanted = below(service, {"networks", key});
    const std::string name = network ? network->text_of("name") : key;
    JsonObject endpoint = endpoint_request(wanted ? *wanted : YamlNode(), wish);
    if (!links.empty()) endpoint["Links"] = links;
    if (key == keys.front() && service.find("mac_address"))
      endpoint.emplace("MacAddress", service.text_of("mac_address"));
    if (mode.empty()) mode = name;
    endpoints[name] = std::move(endpoint);
  }
  host["NetworkMode"] = mode.empty() ? "none" : mode;
  // The engine rejects links for a container that has no network namespace of its own.
  if (!links.empty() && mode != "host" && !mode.starts_with("container:")) host["Links"] = links;
  return endpoints;
}

}  // namespace

std::string image_of(const Project& project, const std::string& service) {
  const YamlNode* there = find_sorted(project.section("services"), service);
  const std::string image = there ? there->text_of("image") : "";
  return image.empty() ? project.name + "-" + service : image;
}

std::string container_name(const Project& project, const std::string& service, int number) {
  const YamlNode* there = find_sorted(project.section("services"), service);
  const std::string own = there ? there->text_of("container_name") : "";
  const auto old = project.variables.find("COMPOSE_COMPATIBILITY");
  const std::string sign =
      old != project.variables.end() && (old->second == "1" || old->second == "true") ? "_" : "-";
  return own.empty() ? project.name + sign + service + sign + std::to_string(number) : own;
}

YamlNode with_containers(const YamlNode& service, const RunningServices& running) {
  YamlNode out = service;
  const auto id_of = [&](const std::string& name) {
    const auto there = running.find(name);
    return there == running.end() || there->second.empty() ? "" : there->second[0].id;
  };
  for (const std::string_view field : {"network_mode", "ipc", "pid"}) {
    YamlNode* mode = out.find(field);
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

Result<JsonObject> container_request(const Project& project, const YamlNode& service,
                                     const ContainerWish& wish, const RunningServices& running) {
  for (const auto& [field, what] : kUnsupported) {
    if (service.find(field))
      return fail(Code::kUnsupported,
                  "services." + wish.service + "." + std::string(field) + ": " + std::string(what));
  }
  JsonObject out = config(project, service, wish);
  JsonObject host;
  TRYV(add_host_fields(host, service));
  TRYV(add_security_options(host, project, service));
  TRYV(add_mounts(host, project, service, wish));
  add_ports(out, host, service);
  if (!wish.slug.empty()) host["RestartPolicy"] = JsonObject{{"Name", "no"}};
  if (wish.removes_itself) host["AutoRemove"] = true;
  JsonObject endpoints = add_networks(host, project, service, wish, running);
  out["HostConfig"] = std::move(host);
  out["NetworkingConfig"] = JsonObject{{"EndpointsConfig", std::move(endpoints)}};
  return out;
}

}  // namespace panal::compose
