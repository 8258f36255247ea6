#include "cli/http_ingress/traefik_deployment.h"

#include <net/if.h>
#include <unistd.h>

#include "base/json_path.h"
#include "base/path.h"
#include "base/text.h"
#include "cli/files/tar.h"
#include "client/containers.h"
#include "client/networks.h"
#include "client/process.h"
#include "client/swarm.h"
#include "model/ingress_status.h"
#include "model/loopback_ports.h"
#include "model/traefik_options.h"

namespace panal::cli {

static constexpr size_t kMaxTraefikDownloadBytes = 32 << 20;

static bool is_web_port(int64_t port) { return port == 80 || port == 443; }

static bool is_traefik_image(std::string image) {
  image = image.substr(0, image.find('@'));
  image = image.substr(image.rfind('/') + 1);
  return image.substr(0, image.find(':')) == "traefik";
}

std::optional<std::string> TraefikDeployment::private_address(const std::string& port) const {
  const auto [first, end] = published.equal_range(port);
  if (first == end ||
      std::any_of(first, end, [](const auto& entry) { return entry.second.starts_with(':'); }))
    return std::nullopt;
  return first->second;
}

static TraefikWorkload service_workload(const client::ServiceInfo& service) {
  const ContainerSpec& container = service.typed_spec.task.container;
  TraefikWorkload workload{
      .name = service.name,
      .image = service.image(),
      .labels = service.labels,
      .is_service = true,
      .has_web_port = std::ranges::any_of(service.ports, is_web_port, &client::PublishedPort::published),
      .command = join(container.command, " ") + " " + join(container.args, " "),
      .source = service.name,
      .task_labels = container.labels,
      .environment = container.env,
      .aliases = {lower(service.name)}};
  for (const NetworkAttachment& attachment : service.typed_spec.task.networks) {
    workload.networks.insert(attachment.target);
    for (const std::string& alias : attachment.aliases) workload.aliases.insert(lower(alias));
  }
  return workload;
}

static std::string inspected_name(const Json& container) {
  const std::string name = string_at(container, {"Name"});
  return name.substr(name.rfind('/') + 1);
}

// Returns a container's DNS names on one network, except its ID.
static std::set<std::string> endpoint_names(const Json& container, const Json& endpoint) {
  std::vector<std::string> all = strings_at(endpoint, {"Aliases"});
  all.insert(all.end(), {inspected_name(container), string_at(container, {"Config", "Hostname"})});
  std::set<std::string> names;
  for (const std::string& name : all)
    if (!name.empty() && name != string_at(container, {"Id"}).substr(0, 12)) names.insert(lower(name));
  return names;
}

// Returns null unless the container shares the network stack of one that exists.
static Result<Json> inspect_network_owner(const client::Client& client, const Json& container) {
  constexpr std::string_view kSharedNetwork = "container:";
  const std::string mode = string_at(container, {"HostConfig", "NetworkMode"});
  if (!mode.starts_with(kSharedNetwork)) return Json();
  auto owner = client.containers().inspect_raw(mode.substr(kSharedNetwork.size()));
  if (!owner && owner.error().code == Code::kNotFound) return Json();
  return owner;
}

Result<> TraefikFinder::add_container(const client::ContainerSummary& summary) {
  const auto container = client_.containers().inspect_raw(summary.id);
  if (!container) return container.error().code == Code::kNotFound ? Result<>{} : fail(container.error());
  TRY(const Json owner, inspect_network_owner(client_, *container));
  const TraefikOptions compose = traefik_options_below(summary.labels, "com.docker.compose.");
  const bool is_from_compose =
      compose.contains("oneoff") && compose.contains("project") && compose.contains("service");
  TraefikWorkload workload{
      .name = inspected_name(*container),
      .image = summary.image,
      .labels = summary.labels,
      .has_web_port = std::ranges::any_of(summary.ports, is_web_port, &client::ContainerPort::host_port),
      .command = summary.command,
      .source =
          is_from_compose ? compose.at("project") + "/" + compose.at("service") : inspected_name(*container),
      .environment = strings_at(*container, {"Config", "Env"}),
      .network_owner = inspected_name(owner),
      .exposes_port = !object_at(*container, {"Config", "ExposedPorts"}).empty(),
      .engine = engine_};
  for (const auto& network :
       object_at(owner.is_null() ? *container : owner, {"NetworkSettings", "Networks"})) {
    workload.networks.emplace(network.key());
    workload.aliases.merge(endpoint_names(*container, network.value()));
  }
  workloads_.push_back(std::move(workload));
  return {};
}

Result<> TraefikFinder::load() {
  TRY(const Json none, client_.networks().inspect_raw("none"));
  engine_ = string_at(none, {"Id"});
  TRY(const client::LocalNodeInfo node, client_.swarm().local_node());
  if (node.is_manager) {
    TRY(const auto services, client_.services().list());
    std::ranges::transform(services, std::back_inserter(workloads_), service_workload);
    TRY(const auto nodes, client_.nodes().list());
    has_other_nodes_ = nodes.size() > 1;
  }
  TRY(const auto containers, client_.containers().list({.all = true}));
  for (const client::ContainerSummary& container : containers) {
    if (container.names.empty() || container.names.front() == kIngressProxyName) continue;
    if (!container.labels.contains("com.docker.swarm.task.id")) {
      TRYV(add_container(container));
      continue;
    }
    // Only a task shows the command of a service's image.
    const std::string name = traefik_option(container.labels, "com.docker.swarm.service.name");
    if (const auto service = std::ranges::find(workloads_, name, &TraefikWorkload::name);
        service != workloads_.end())
      service->command += " " + container.command;
  }
  // A container's image shows as an ID once its tag has moved on.
  for (TraefikWorkload& workload : workloads_)
    workload.is_traefik = is_traefik_image(workload.image) ||
                          traefik_option(workload.labels, "org.opencontainers.image.title") == "Traefik";
  return {};
}

void TraefikFinder::identify_custom_images(const std::function<bool(const std::string& name)>& runs_traefik) {
  for (TraefikWorkload& workload : workloads_) {
    const std::string command = lower(workload.command);
    const bool has_hint = command.contains("traefik") || command.contains("--providers.");
    if (!workload.is_traefik && (has_hint || workload.has_web_port))
      workload.is_traefik = runs_traefik(workload.name);
  }
}

std::vector<std::string> TraefikFinder::candidates() const {
  std::vector<std::string> all, on_web_ports;
  for (const TraefikWorkload& workload : workloads_) {
    if (!workload.is_traefik) continue;
    all.push_back(workload.name);
    if (workload.has_web_port) on_web_ports.push_back(workload.name);
  }
  return on_web_ports.empty() ? all : on_web_ports;
}

std::vector<std::string> TraefikFinder::other_web_servers() const {
  std::vector<std::string> names;
  for (const TraefikWorkload& workload : workloads_)
    if (workload.has_web_port && !workload.is_traefik) names.push_back(workload.name);
  return names;
}

Result<TraefikDeployment> TraefikFinder::describe(const std::string& name) const {
  const auto workload = std::ranges::find(workloads_, name, &TraefikWorkload::name);
  if (workload == workloads_.end())
    return fail(Code::kNotFound, "no service or container has the name " + name);
  TraefikDeployment traefik{.name = name,
                            .image = workload->image,
                            .container_id = workload->is_service ? "" : name,
                            .labels = workload->labels,
                            .engine = workload->is_service && has_other_nodes_ ? "" : engine_,
                            .has_other_nodes = has_other_nodes_};
  if (workload->is_service) TRYV(describe_service(traefik));
  if (!traefik.container_id.empty()) TRYV(describe_container(traefik));
  // A container that has only overlay networks reaches the host through this bridge.
  if (traefik.bridges.empty() && !traefik.is_on_host_network)
    TRYV(add_bridge("docker_gwbridge", {}, traefik));
  return traefik;
}

Result<> TraefikFinder::add_endpoint(TraefikEndpoint endpoint, TraefikDeployment& traefik) const {
  const auto network = client_.networks().inspect_raw(endpoint.network);
  // The network of a stopped container may have been removed.
  if (!network) return network.error().code == Code::kNotFound ? Result<>{} : fail(network.error());
  const std::string driver = string_at(*network, {"Driver"});
  endpoint.network = string_at(*network, {"Name"});
  if (driver == "host" || driver == "null") return {};
  endpoint.network_id = string_at(*network, {"Id"});
  endpoint.is_on_lan = driver == "macvlan" || driver == "ipvlan";
  for (const Json& range : array_at(*network, {"IPAM", "Config"}))
    endpoint.subnets.push_back(string_at(range, {"Subnet"}));
  if (endpoint.network == "bridge") endpoint.names.clear();  // The default network has no DNS.
  traefik.endpoints.push_back(std::move(endpoint));
  return {};
}

Result<> TraefikFinder::add_bridge(const std::string& network, std::vector<std::string> addresses,
                                   TraefikDeployment& traefik) const {
  const auto inspected = client_.networks().inspect_raw(network);
  if (!inspected) return inspected.error().code == Code::kNotFound ? Result<>{} : fail(inspected.error());
  if (string_at(*inspected, {"Driver"}) != "bridge" || bool_at(*inspected, {"Internal"})) return {};
  TraefikBridge bridge{.interface = string_at(*inspected, {"Options", "com.docker.network.bridge.name"})};
  if (bridge.interface.empty()) bridge.interface = "br-" + string_at(*inspected, {"Id"}).substr(0, 12);
  for (const Json& range : array_at(*inspected, {"IPAM", "Config"})) {
    bridge.gateways.push_back(string_at(range, {"Gateway"}));
    bridge.addresses.push_back(string_at(range, {"Subnet"}));
  }
  std::erase(bridge.gateways, "");
  std::erase(addresses, "");
  if (!addresses.empty()) bridge.addresses = std::move(addresses);
  traefik.bridges.push_back(std::move(bridge));
  return {};
}

Result<> TraefikFinder::describe_service(TraefikDeployment& traefik) const {
  TRY(const client::ServiceInfo service, client_.services().inspect(traefik.name));
  const ContainerSpec& container = service.typed_spec.task.container;
  traefik.command = container.command;
  std::ranges::copy(container.args, std::back_inserter(traefik.command));
  traefik.environment = container.env;
  for (const PortConfig& port : service.typed_spec.ports)
    if (port.protocol != "udp")
      for (const std::string& address : host_ip_prefixes(port.name, ":"))
        traefik.published.emplace(std::to_string(port.target),
                                  port.published ? address + std::to_string(port.published) : address);
  for (const NetworkAttachment& attachment : service.typed_spec.task.networks) {
    TraefikEndpoint endpoint{.network = attachment.target, .names = {lower(traefik.name)}};
    for (const std::string& alias : attachment.aliases) endpoint.names.insert(lower(alias));
    TRYV(add_endpoint(std::move(endpoint), traefik));
  }
  traefik.spans_nodes = has_other_nodes_;
  for (const PortConfig& port : service.typed_spec.ports)
    if (port.protocol != "udp" && port.mode == PublishMode::kIngress)
      traefik.mesh_ports.insert(std::to_string(port.published));
  TRY(const auto tasks, client_.tasks().list({{"service", {service.id}}}));
  for (const client::TaskInfo& task : tasks)
    if (task.state == client::TaskInfo::State::kRunning && task.desired_state == task.state)
      traefik.container_id = task.container_id;
  return {};
}

// Returns how an entry point's address names the IP versions of a binding on all addresses. It is empty for
// both.
static std::string wildcard_entry_host(const Json& binding, const Json& bindings) {
  const std::string port = string_at(binding, {"HostPort"});
  std::set<std::string> written;
  for (const Json& other : array_at(bindings, {}))
    if (string_at(other, {"HostPort"}) == port) written.insert(string_at(other, {"HostIp"}));
  const bool has_ipv4 = written.contains("0.0.0.0");
  if (has_ipv4 == written.contains("::")) return "";
  if (is_web_port(parse_int(port).value_or(0))) return has_ipv4 ? "ipv4" : "ipv6";
  return has_ipv4 ? "0.0.0.0" : "::";
}

static void add_published_ports(const Json& container, TraefikDeployment& traefik) {
  for (const auto& port : object_at(container, {"HostConfig", "PortBindings"}))
    for (const Json& binding : array_at(port.value(), {})) {
      const std::string key(port.key());
      if (key.ends_with("/udp")) continue;
      std::string address = string_at(binding, {"HostIp"});
      // The network or the daemon may have a default address.
      for (const Json& bound : array_at(container, {"NetworkSettings", "Ports", key}))
        if (address.empty() && string_at(bound, {"HostPort"}) == string_at(binding, {"HostPort"}))
          address = string_at(bound, {"HostIp"});
      if (address == "0.0.0.0" || address == "::") address = wildcard_entry_host(binding, port.value());
      traefik.published.emplace(
          key.substr(0, key.find('/')),
          (address.contains(':') ? "[" + address + "]" : address) + ":" + string_at(binding, {"HostPort"}));
    }
}

// `container` is Traefik's, or the one whose network stack it shares.
Result<> TraefikFinder::describe_networks(const Json& container, TraefikDeployment& traefik) const {
  add_published_ports(container, traefik);
  for (const std::string& entry : strings_at(container, {"HostConfig", "ExtraHosts"})) {
    const size_t end = entry.find_first_of(":=");
    traefik.extra_hosts.emplace(lower(entry.substr(0, end)), entry.substr(end + 1));
  }
  for (const char* key : {"Dns", "DnsSearch"})
    std::ranges::move(strings_at(container, {"HostConfig", key}), std::back_inserter(traefik.dns_settings));
  // A task's names and addresses change with each update, and describe_service() has added the others.
  if (find_at(container, {"Config", "Labels", "com.docker.swarm.task.id"})) return {};
  for (const auto& network : object_at(container, {"NetworkSettings", "Networks"})) {
    TraefikEndpoint endpoint{.network = std::string(network.key()),
                             .names = endpoint_names(container, network.value())};
    for (const char* family : {"IPv4Address", "IPv6Address"})
      if (std::string address = string_at(network.value(), {"IPAMConfig", family}); !address.empty())
        endpoint.fixed_addresses.push_back(std::move(address));
    std::vector<std::string> addresses = endpoint.fixed_addresses;
    for (const char* key : {"IPAddress", "GlobalIPv6Address"})
      addresses.push_back(string_at(network.value(), {key}));
    TRYV(add_bridge(endpoint.network, std::move(addresses), traefik));
    TRYV(add_endpoint(std::move(endpoint), traefik));
  }
  return {};
}

Result<> TraefikFinder::describe_container(TraefikDeployment& traefik) const {
  TRY(const Json container, client_.containers().inspect_raw(traefik.container_id));
  traefik.command = strings_at(container, {"Args"});
  traefik.command.insert(traefik.command.begin(), string_at(container, {"Path"}));
  traefik.environment = strings_at(container, {"Config", "Env"});
  traefik.working_dir = string_at(container, {"Config", "WorkingDir"});
  traefik.is_on_host_network = string_at(container, {"HostConfig", "NetworkMode"}) == "host";
  traefik.labels.merge(std::map<std::string, std::string>{
      {"org.opencontainers.image.version",
       string_at(container, {"Config", "Labels", "org.opencontainers.image.version"})}});
  TRY(const Json owner, inspect_network_owner(client_, container));
  traefik.network_owner = inspected_name(owner);
  return describe_networks(owner.is_null() ? container : owner, traefik);
}

Result<std::map<std::string, std::string>> TraefikFinder::download(const TraefikDeployment& traefik,
                                                                   std::string& path) const {
  path = "/" + clean_path(path.starts_with('/') ? path : traefik.working_dir + "/" + path);
  TRY(const client::PathStat stat, client_.containers().stat_path(traefik.container_id, path));
  if (stat.is_symlink)
    path = "/" + clean_path(stat.link_target.starts_with('/') ? stat.link_target
                                                              : path + "/../" + stat.link_target);
  std::string archive;
  const auto downloaded = client_.containers().get_archive(
      traefik.container_id, path,
      [&archive](std::string_view data) { return archive.append(data).size() <= kMaxTraefikDownloadBytes; });
  if (archive.size() > kMaxTraefikDownloadBytes) return fail(Code::kInvalid, "it is larger than 32 MiB");
  if (!downloaded) return fail(downloaded.error());
  return read_tar_files(archive);
}

Result<std::optional<std::string>> TraefikFinder::read_file(const TraefikDeployment& traefik,
                                                            const std::string& path) const {
  if (traefik.container_id.empty()) return std::nullopt;
  std::string target = path;
  auto files = download(traefik, target);
  if (!files && files.error().code == Code::kNotFound) return std::nullopt;
  if (!files) return fail(wrap("failed to read " + path + " from " + traefik.name, files.error()));
  const auto file = files->find(target.substr(target.rfind('/') + 1));
  if (file == files->end())
    return std::nullopt;  // It is a directory, as a bind mount of a missing file creates.
  return std::move(file->second);
}

Result<std::vector<std::string>> TraefikFinder::list_files(const TraefikDeployment& traefik,
                                                           const std::string& directory) const {
  std::vector<std::string> paths;
  if (traefik.container_id.empty()) return paths;
  std::string target = directory;
  const auto files = download(traefik, target);
  if (!files && files.error().code == Code::kNotFound) return paths;
  if (!files) return fail(wrap("failed to read " + directory + " from " + traefik.name, files.error()));
  for (const auto& [name, content] : *files) paths.push_back(target.substr(0, target.rfind('/') + 1) + name);
  return paths;
}

static Result<std::string> list_firewall_rules(std::vector<std::string> argv) {
  const std::string program = argv.front();
  TRY(client::ProcessOutput listed,
      client::capture_output({.argv = std::move(argv), .stderr_fd = client::kNullStream}));
  if (listed.exit.code != 0) return fail(Code::kForbidden, program + " has failed");
  return std::move(listed.output);
}

Result<FirewallListing> TraefikFinder::read_firewall(const TraefikDeployment& traefik) const {
  if (traefik.bridges.empty()) return fail(Code::kNotFound, "no bridge of Traefik's is known");
  if (!client_.address().host.starts_with("unix://") ||
      ::if_nametoindex(traefik.bridges.front().interface.c_str()) == 0)
    return fail(Code::kUnsupported, "this command does not run on Traefik's host");
  if (::geteuid() != 0) return fail(Code::kForbidden, "that needs root");
  FirewallListing listing;
  TRY(listing.nftables, list_firewall_rules({"nft", "--stateless", "list", "ruleset"}));
  for (const char* program : {"iptables-save", "ip6tables-save"}) {
    const auto rules = list_firewall_rules({program});
    if (!rules && rules.error().code != Code::kNotFound) return fail(rules.error());
    listing.iptables += rules.value_or("");
  }
  return listing;
}

}  // namespace panal::cli
