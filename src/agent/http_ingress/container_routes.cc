#include "agent/http_ingress/container_routes.h"

#include <fmt/core.h>

#include "base/text.h"
#include "model/traefik_templates.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr size_t kMaxContainerSecretBytes = 500 << 10;  // As for the secrets of a swarm.
// Added to the rank of a source without a running container. It exceeds every creation time.
static constexpr uint64_t kStoppedRank = 1ULL << 63;

static std::string compose_label(const Container& container, const std::string& name) {
  const auto label = container.config.labels.find("com.docker.compose." + name);
  return label == container.config.labels.end() ? "" : label->second;
}

std::string source_name_of(const Container& container) {
  const std::string project = compose_label(container, "project");
  const std::string service = compose_label(container, "service");
  // Any container can inherit those two from an image that Compose has built, but not "oneoff".
  const bool is_from_compose = !compose_label(container, "oneoff").empty();
  return is_from_compose && !project.empty() && !service.empty() ? project + "/" + service : container.name;
}

static std::string source_id_of(const Container& container) {
  return kContainerSourcePrefix + source_name_of(container);
}

// Returns true for a user's standalone container that is not being removed. The container of `compose run` is
// excluded, because it has the labels of its service but is no replica.
static bool can_have_routes(const Container& container) {
  return !container.managed_by_swarm && !container.is_build_step && !container.is_system &&
         compose_label(container, "oneoff") != "True" && container.state.phase != Phase::kRemoving &&
         container.state.phase != Phase::kDead;
}

// Traefik takes the lowest port of any protocol.
static bool has_default_traefik_port(const ContainerConfig& config) {
  const uint16_t lowest = lowest_exposed_port(config);
  return lowest != 0 && std::ranges::none_of(config.exposed_ports, [lowest](const auto& port) {
           return parse_int(split(port.first, '/').front()).value_or(lowest) < lowest;
         });
}

std::map<std::string, std::string> labels_with_default_rule(const Networks& networks,
                                                            const Container& container,
                                                            const IngressSettings& settings) {
  const Network* none = networks.find("none").value_or(nullptr);
  if (!none || !has_custom_default_rule(settings.traefik_options)) return container.config.labels;
  DefaultRuleContainer subject{.name = container.name,
                               .labels = container.config.labels,
                               .exposes_port = has_default_traefik_port(container.config),
                               .engine = none->id};
  for (const auto& [name, endpoint] : container.networks) subject.networks.insert(name);
  // After an error, the routers have no rule, and so stay closed.
  return apply_default_rule(settings.traefik_options, subject).value_or(container.config.labels);
}

bool has_container_routes(const Networks& networks, const Container& container,
                          const IngressSettings& settings) {
  return can_have_routes(container) &&
         !routing_labels(labels_with_default_rule(networks, container, settings), settings,
                         TraefikProvider::kDocker)
              .empty();
}

static bool accepts_requests(const Container& container) {
  const bool is_healthy = container.state.health.empty() || container.state.health == "healthy";
  // Requests wait for the end of a commit or a backup.
  const bool resumes_soon = container.state.phase == Phase::kPaused && container.paused_for_commit;
  return (container.state.phase == Phase::kRunning || resumes_soon) && is_healthy;
}

// Returns the container's networks that the proxy can join in order to reach it. A swarm network exists on a
// worker only while one of its containers runs. Until then, its name stands in for its ID.
static std::vector<RouteNetwork> joinable_networks(const Container& container, const Networks& networks) {
  std::vector<RouteNetwork> joinable;
  for (const std::string& name : networks.registry().gateway_order(container)) {
    const Network* network = networks.find(name).value_or(nullptr);
    if (!network)
      joinable.push_back({name, name});
    else if ((network->driver == "bridge" || network->driver == "overlay") && network->enable_ipv4 &&
             !is_egress_endpoint(container, name))
      joinable.push_back({network->id, network->name});
  }
  return joinable;
}

static std::vector<std::string> aliases_of(const Container& container) {
  std::vector<std::string> aliases = {container.name, container.config.hostname};
  for (const auto& [name, endpoint] : container.networks)
    aliases.insert(aliases.end(), endpoint.aliases.begin(), endpoint.aliases.end());
  return aliases;
}

static std::optional<std::string> read_mounted_secret(HostFiles& files, const Container& container,
                                                      const std::string& name) {
  for (const MountPoint& mount : container.mounts) {
    if (mount.type != "bind" || mount.destination != "/run/secrets/" + name) continue;
    // Reading a FIFO or a device could block the daemon.
    if (!files.stat(mount.source).value_or(FileInfo{}).is_regular()) continue;
    if (auto content = files.read_file(mount.source, kMaxContainerSecretBytes)) return std::move(*content);
  }
  return std::nullopt;
}

static bool shares_host_network(const Containers& containers, const Container& container) {
  return network_mode(containers.records().network_owner(container)) == "host";
}

// Returns a routing label that the container may have inherited, preferably one of Panal's.
static std::string find_image_label(const Images& images, const Container& container,
                                    const RouteSource& source) {
  const Image* image = images.find_content(container.image_id).value_or(nullptr);
  std::string found;
  for (const auto& [key, value] : source.labels) {
    if (image && (!image->config.labels.contains(key) || image->config.labels.at(key) != value)) continue;
    if (image && is_http_route_label(key)) return key;
    if (is_traefik_label(key)) found = key;
  }
  return found;
}

RouteSource container_route_source(Containers& containers, const Networks& networks,
                                   const Container& container, const IngressSettings& settings) {
  RouteSource source{.id = source_id_of(container),
                     .name = source_name_of(container),
                     .rank = static_cast<uint64_t>(container.created.time_since_epoch() / 1ns),
                     .labels = routing_labels(labels_with_default_rule(networks, container, settings),
                                              settings, TraefikProvider::kDocker),
                     .networks = joinable_networks(containers.records().network_owner(container), networks),
                     .aliases = aliases_of(container),
                     .lowest_port = lowest_exposed_port(container.config),
                     .uses_host_network = shares_host_network(containers, container)};
  for (const std::string& name : password_secrets(source.labels))
    if (auto secret = read_mounted_secret(containers.host_files(), container, name))
      source.secrets[name] = std::move(*secret);
  return source;
}

Container preview_container(const std::string& name, const ContainerConfig& config, const HostConfig& host,
                            const std::map<std::string, Endpoint>& endpoints) {
  Container container;
  container.name = name.starts_with('/') ? name.substr(1) : name;
  container.config = config;
  container.host = host;
  const auto resolve = [](const std::string& network) {
    return network.empty() || network == "default" ? "bridge" : network;
  };
  for (const auto& [network, endpoint] : endpoints) container.networks[resolve(network)] = endpoint;
  if (endpoints.empty() && !joins_network(container)) container.networks[resolve(host.network_mode)] = {};
  // The creation itself rejects invalid mounts.
  for (const MountRequest& request : mount_requests(container).value_or(std::vector<MountRequest>{}))
    container.mounts.push_back(
        {.type = request.mount.type, .source = request.mount.source, .destination = request.mount.target});
  return container;
}

ContainerRoutes collect_container_routes(Containers& containers, const Images& images,
                                         const Networks& networks, const IngressSettings& settings) {
  ContainerRoutes routes;
  std::map<std::string, const Container*> newest;  // By source.
  for (const auto& [id, live] : containers.all()) {
    const Container& container = live->record;
    if (!has_container_routes(networks, container, settings)) continue;
    const std::string source_id = source_id_of(container);
    routes.container_sources[id] = source_id;
    // The newest container of a source provides its labels, and every ready one becomes an endpoint.
    if (const Container*& other = newest[source_id]; !other || other->created < container.created)
      other = &container;
    if (is_running(container.state.phase)) routes.running_sources.insert(source_id);
    if (container.desired_state != DesiredState::kStopped && container.state.phase != Phase::kPaused)
      routes.wanted_sources.insert(source_id);
    if (!accepts_requests(container)) continue;
    if (shares_host_network(containers, container))
      routes.endpoints.by_source[source_id][kHostRouteNetwork].push_back(
          {id.substr(0, 12), kHostGatewayName, only_exposed_port(container.config)});
    // With the network mode "container:NAME", the addresses belong to that other container.
    for (const auto& [name, endpoint] : containers.records().network_owner(container).networks)
      if (!endpoint.ip_address.empty()) {
        routes.endpoints.by_source[source_id][endpoint.network_id].push_back(
            {id.substr(0, 12), endpoint.ip_address, only_exposed_port(container.config)});
        routes.endpoints.up_to_date_networks.push_back(endpoint.network_id);
      }
  }

  for (const auto& [source_id, container] : newest) {
    RouteSource& source =
        routes.sources.emplace_back(container_route_source(containers, networks, *container, settings));
    source.image_label = find_image_label(images, *container, source);
    source.is_stopped = !routes.running_sources.contains(source_id);
    // The lower rank wins a conflict, so a stopped source yields to every running one.
    if (source.is_stopped) source.rank += kStoppedRank;
  }
  return routes;
}

// ---- Containers as upstreams

namespace {

struct UpstreamContainer {
  const Container* container;
  std::string network;
};

}  // namespace

// Returns true if Docker's DNS resolves the name to the container on that network.
static bool has_dns_name(const Container& container, const std::string& network, const std::string& name) {
  std::vector<std::string> names = container.networks.at(network).aliases;
  names.insert(names.end(), {container.name, container.config.hostname});
  return network != "bridge" && std::ranges::any_of(names, [&](const std::string& own) {
           return lower(own) == name || lower(own + "." + network) == name;
         });
}

// `scope` has Traefik's networks. Without them, only a container's unique name counts, because any project
// may have an alias. Tasks never count, because a user who is no admin can choose their names.
static std::vector<UpstreamContainer> find_upstream_containers(const Containers& containers,
                                                               const Networks& networks,
                                                               const std::string& host,
                                                               const std::vector<std::string>& scope) {
  const bool is_address = is_address_host(host);
  const bool is_unscoped = scope.empty() || (is_address && scope.front() == "host");
  std::vector<UpstreamContainer> found;
  for (const auto& [id, live] : containers.all()) {
    const Container& container = live->record;
    if (!can_have_routes(container)) continue;
    if (is_unscoped && lower(container.name) == host && shares_host_network(containers, container))
      return {{&container, "host"}};
    const auto matches = [&](const std::string& network) {
      if (!container.networks.contains(network)) return false;
      if (is_address)
        return is_running(container.state.phase) && container.networks.at(network).ip_address == host;
      return is_unscoped ? lower(container.name) == host
                         : network != "host" && has_dns_name(container, network, host);
    };
    if (std::ranges::none_of(container.networks,
                             [&matches](const auto& entry) { return matches(entry.first); }))
      continue;
    std::vector<std::string> order = is_unscoped ? networks.registry().gateway_order(container) : scope;
    const std::vector<RouteNetwork> joinable = joinable_networks(container, networks);
    std::ranges::stable_partition(order, [&joinable](const std::string& name) {
      return std::ranges::count(joinable, name, &RouteNetwork::name) > 0;
    });
    if (const auto network = std::ranges::find_if(order, matches); network != order.end())
      found.push_back({&container, *network});
  }
  return found;
}

// Adds the networks of the addresses to `names`.
static Result<std::vector<std::string>> container_addresses(const std::string& host,
                                                            std::span<const UpstreamContainer> found,
                                                            const Networks& networks, UpstreamNames& names) {
  std::vector<std::string> addresses;
  std::set<std::string> source_ids;
  for (const auto& [container, network] : found) {
    if (!is_running(container->state.phase)) continue;
    if (network == "host") return std::vector<std::string>{kHostGatewayName};
    if (std::ranges::count(joinable_networks(*container, networks), network, &RouteNetwork::name) == 0)
      return fail(is_address_host(host) ? Code::kUnsupported : Code::kInvalid,
                  fmt::format("the proxy cannot join the network {} of {}: use a bridge network, or an "
                              "address to which the host has a route",
                              network, container->name));
    const Endpoint& endpoint = container->networks.at(network);
    if (endpoint.ip_address.empty()) continue;
    source_ids.insert(source_id_of(*container));
    addresses.push_back(endpoint.ip_address);
    names.networks[endpoint.network_id] = network;
  }
  if (source_ids.size() > 1)
    return fail(Code::kConflict, "several containers have the alias " + host + ": use the name of one");
  if (addresses.empty()) return fail(Code::kUnavailable, "the container " + host + " is not running");
  return addresses;
}

UpstreamNames find_upstream_names(const Containers& containers, const Networks& networks,
                                  std::span<const HttpRoute> routes, const IngressSettings& settings) {
  const std::vector<std::string> traefik_networks = read_traefik_facts(settings.traefik_options).networks;
  UpstreamNames names;
  std::set<std::string> seen;
  for (const HttpRoute& route : routes)
    for (const auto& [host, port] : route.upstreams) {
      const std::string key = upstream_container_key(route, host);
      if (!route.error.empty() || route.is_suspended || host == kHostGatewayName || !seen.insert(key).second)
        continue;
      const auto found = find_upstream_containers(
          containers, networks, host,
          is_http_route_label(route.label) ? std::vector<std::string>{} : traefik_networks);
      if (!found.empty())
        names.containers.emplace(key, container_addresses(host, found, networks, names));
      else if (!is_address_host(host))
        names.others.insert(host);
    }
  return names;
}

// ---- Secrets

std::optional<std::string> read_container_secret(Containers& containers, const std::string& source_id,
                                                 const std::string& name) {
  for (const auto& [id, live] : containers.all())
    if (can_have_routes(live->record) && source_id_of(live->record) == source_id)
      if (auto content = read_mounted_secret(containers.host_files(), live->record, name)) return content;
  return std::nullopt;
}

}  // namespace panal
