#include "swarm/http_ingress/sources.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "store/rules.h"
#include "swarm/http_ingress/reserved_host.h"
#include "swarm/http_ingress/route_limits.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/traefik_instance.h"
#include "swarm/spec/closed_ports.h"

namespace panal {

std::set<std::string> services_with_traefik_labels(const Store& store) {
  constexpr const char* kPrefix = "traefik.";
  std::set<std::string> ids;
  const auto& by_label = store.indexes.services_by_label.all();
  for (auto entry = by_label.lower_bound(kPrefix);
       entry != by_label.end() && entry->first.starts_with(kPrefix); ++entry)
    ids.insert(entry->second.begin(), entry->second.end());
  return ids;
}

static std::set<std::string> routed_services(const Store& store, const IngressSettings& settings) {
  std::set<std::string> ids;
  const auto& by_label = store.indexes.services_by_label.all();
  // The index is sorted by label name, so the labels with the ingress prefix are adjacent.
  for (auto entry = by_label.lower_bound(kHttpIngressLabel);
       entry != by_label.end() && entry->first.starts_with(kHttpIngressLabel); ++entry)
    if (is_http_route_label(entry->first)) ids.insert(entry->second.begin(), entry->second.end());
  if (settings.traefik_labels)
    for (const std::string& id : services_with_traefik_labels(store))
      if (is_traefik_enabled(store.service(id)->spec.labels, settings, TraefikProvider::kSwarm))
        ids.insert(id);
  return ids;
}

std::set<std::string> routed_services(const Store& store) {
  return routed_services(store, store.cluster.ingress);
}

bool has_swarm_routes(const Store& store) {
  const auto reserved = reserved_host_source(store.object_table());
  return has_stored_sites(store.cluster.ingress) || !routed_services(store).empty() ||
         (reserved && !reserved_host_routes(*reserved, store.cluster.ingress).empty());
}

bool is_on_host_network(const TaskSpec& task) {
  return std::ranges::count(task.networks, "host", &NetworkAttachment::target) > 0;
}

bool is_routed_host_task(const Store& store, const ClusterTask& task) {
  const Service* service = is_on_host_network(task.spec) ? store.service(task.service_id) : nullptr;
  return service && is_on_host_network(service->spec.task) &&
         !routing_labels(service->spec.labels, store.cluster.ingress).empty();
}

static std::vector<RouteNetwork> overlay_networks_of(const Store& store, const TaskSpec& task) {
  std::vector<RouteNetwork> networks;
  const auto add = [&](const std::string& target) {
    if (const ClusterNetwork* network = find_network(store, target); network && spans_nodes(*network))
      networks.push_back({network->meta.id, network->network.name});
  };
  for (const NetworkAttachment& attachment : task.networks) add(attachment.target);
  if (task.joins_http_network) add(kHttpIngressNetwork);
  return networks;
}

// Returns the routing labels with the names of secrets resolved. A stack's own secret, which has the stack's
// name as a prefix, comes before one with the exact name.
static Labels labels_with_full_secret_names(const Store& store, const ServiceSpec& spec,
                                            const IngressSettings& settings) {
  Labels labels = routing_labels(spec.labels, settings);
  if (const auto stack = spec.labels.find(kStackLabel); stack != spec.labels.end())
    rename_route_secrets(labels, [&](const std::string& name) {
      const std::string scoped = stack->second + "_" + name;
      return store.indexes.secrets_by_name(scoped).empty() ? name : scoped;
    });
  return labels;
}

static std::optional<RouteSource> route_source(const Store& store, const Service& service,
                                               const IngressSettings& settings) {
  RouteSource source{.labels = labels_with_full_secret_names(store, service.spec, settings)};
  if (source.labels.empty()) return std::nullopt;
  source.id = service.meta.id;
  source.name = service.spec.name;
  // If two services claim the same route, the lower rank wins, which is the older service.
  source.rank = service.meta.create_index;
  source.networks = overlay_networks_of(store, service.spec.task);
  source.uses_host_network = is_on_host_network(service.spec.task);
  source.is_stopped = service.spec.mode == ServiceMode::kReplicated && desired_replicas(service) == 0;
  for (const NetworkAttachment& attachment : service.spec.task.networks)
    source.aliases.insert(source.aliases.end(), attachment.aliases.begin(), attachment.aliases.end());
  for (const std::string& name : password_secrets(source.labels))
    for (const std::string& id : store.indexes.secrets_by_name(name))
      source.secrets[name] = store.secrets.at(id).data;
  return source;
}

std::optional<RouteSource> route_source(const Store& store, const Service& service) {
  return route_source(store, service, store.cluster.ingress);
}

std::vector<RouteSource> route_sources(const Store& store, const IngressSettings& settings) {
  std::vector<RouteSource> sources;
  for (const std::string& id : routed_services(store, settings))
    if (auto source = route_source(store, *store.service(id), settings))
      sources.push_back(std::move(*source));
  if (auto reserved = reserved_host_source(store.object_table())) sources.push_back(std::move(*reserved));
  return sources;
}

std::vector<RouteSource> route_sources(const Store& store) {
  return route_sources(store, store.cluster.ingress);
}

bool needs_http_network(const Store& store, const ServiceSpec& spec) {
  if (routing_labels(spec.labels, store.cluster.ingress).empty()) return false;
  // A task on the "host" or the "none" network cannot join another one.
  return std::ranges::none_of(spec.task.networks, [&store](const NetworkAttachment& attachment) {
    const ClusterNetwork* network = find_network(store, attachment.target);
    return attachment.target == "host" || attachment.target == "none" || (network && spans_nodes(*network));
  });
}

std::vector<std::string> services_routing_with_secret(const Store& store, const std::string& secret_name) {
  std::vector<std::string> names;
  for (const std::string& id : routed_services(store)) {
    const ServiceSpec& spec = store.service(id)->spec;
    const Labels labels = labels_with_full_secret_names(store, spec, store.cluster.ingress);
    if (std::ranges::count(password_secrets(labels), secret_name) ||
        std::ranges::count(certificate_secrets(labels), secret_name))
      names.push_back(spec.name);
  }
  return names;
}

Result<> check_traefik_routes_fit(const Store& store, const IngressSettings& settings) {
  if (!settings.traefik_labels) return {};
  size_t total = 0;
  bool adds_routes = false;
  for (const auto& [id, service] : store.services) {
    const size_t count = count_routes(service.spec.labels, settings);
    total += count;
    if (count <= count_routes(service.spec.labels, store.cluster.ingress)) continue;
    adds_routes = true;
    if (const auto checked = check_route_limit(count); !checked)
      return fail(wrap("service " + service.spec.name, checked.error()));
  }
  return adds_routes ? check_swarm_route_limit(total) : Result<>{};
}

bool runs_http_ingress(const Node& node) {
  if (wants_closed_ports(node)) return false;
  const auto label = node.spec.labels.find(kHttpIngressLabel);
  return label == node.spec.labels.end() || label->second == "yes";
}

Result<> check_http_ingress_node_label(const Labels& labels) {
  const auto label = labels.find(kHttpIngressLabel);
  if (label == labels.end() || label->second == "yes" || label->second == "no") return {};
  return fail(Code::kInvalid, "the node label " + label->first + " must be yes or no");
}

}  // namespace panal
