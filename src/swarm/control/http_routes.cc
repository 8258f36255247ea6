#include "swarm/control/http_routes.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "store/rules.h"
#include "swarm/allocator/allocator.h"
#include "swarm/control/networks.h"
#include "swarm/http_ingress/route_limits.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/http_ingress/traefik_labels.h"
#include "swarm/spec/feature_gates.h"

namespace panal::control {

// The network holds the tasks of many services and the proxy of every node.
static constexpr int kHttpNetworkPrefix = 20;

static bool has_label(const Labels& labels, const std::string& key, const std::string& value) {
  const auto label = labels.find(key);
  return label != labels.end() && label->second == value;
}

static void reject_label(RouteReview& review, const std::string& label, std::string message) {
  review.rejections.push_back({label, {Code::kInvalid, std::move(message)}});
}

// Rejects the service and container labels whose keys are misspellings of a route label.
static void review_label_keys(const ServiceSpec& spec, RouteReview& review) {
  for (const Labels* labels : {&spec.labels, &spec.task.container.labels})
    for (const auto& [key, value] : *labels)
      if (const auto checked = check_route_label_spelling(key, *labels); !checked)
        review.rejections.push_back({key, checked.error()});
}

// Rejects the routes that depend on something outside their label which is missing: the secret with their
// certificate, or a single exposed port of the image.
static void review_route_defaults(const Store& store, const RouteSource& source, const ServiceSpec& spec,
                                  std::optional<uint16_t> image_port, RouteReview& review) {
  for (const HttpRoute& route : parse_panal_routes(source, store.cluster.ingress)) {
    if (!route.error.empty()) continue;
    if (route.tls == RouteTls::kSecret && store.indexes.secrets_by_name(route.tls_secret).empty())
      reject_label(review, route.label, "secret " + route.tls_secret + " not found");
    // A route without a port uses the image's only exposed port. `image_port` is 0 if the image has none or
    // several, and nullopt if the image is unknown, which passes.
    if (route.has_servers && route.port == 0 && image_port == 0)
      reject_label(review, route.label,
                   "label " + route.label + " needs port=PORT, because the image " +
                       spec.task.container.image + " does not expose exactly one TCP port");
  }
}

// Returns the rejections and warnings for the spec's routes, including conflicts with those of other
// services. `id` is empty for a new service.
static RouteReview review_spec_routes(const Store& store, const ServiceSpec& spec, const std::string& id,
                                      std::optional<uint16_t> image_port) {
  RouteReview review;
  const Labels labels = routing_labels(spec.labels, store.cluster.ingress);
  if (labels.empty()) return review;
  if (is_job(spec.mode)) {
    for (const auto& [key, value] : labels)
      review.rejections.push_back({key, {Code::kInvalid, "a job cannot have HTTP routes"}});
    return review;
  }

  Service service;
  service.meta.id = id;
  service.spec = spec;
  RouteSource source = route_source(store, service).value_or(RouteSource{});
  if (spec.task.joins_http_network && !find_network(store, kHttpIngressNetwork))
    source.networks.push_back({kHttpIngressNetwork, kHttpIngressNetwork});  // The same command creates it.
  review = review_routes(source, route_sources(store), store.cluster.ingress);
  review_route_defaults(store, source, spec, image_port, review);
  return review;
}

// Rejects a route label that is only on the containers, where it has no effect. It may be in both places, as
// in a Compose file that is also used without a swarm. A container label that the service already has may
// stay, so that `--label-rm` removes a route without replacing the tasks.
static void review_container_labels(const ServiceSpec& spec, const Service* current, RouteReview& review) {
  for (const auto& [key, value] : spec.task.container.labels) {
    if (!is_http_route_label(key) || spec.labels.contains(key)) continue;
    if (!current || !has_label(current->spec.task.container.labels, key, value))
      reject_label(review, key,
                   "label " + key +
                       " must be a service label, not a container label: use --label, or "
                       "deploy.labels in a stack file");
    else
      review.warnings.push_back("the container label " + key + " has no effect without the service label");
  }
}

// Returns the label key and the message of each routing error that `current` already has, and that therefore
// does not block its update to `spec`. An invalid label is not tolerated if its value changes.
static std::set<std::pair<std::string, std::string>> tolerated_rejections(
    const Store& store, const ServiceSpec& spec, const Service& current, std::optional<uint16_t> image_port) {
  RouteReview before = review_spec_routes(store, current.spec, current.meta.id, image_port);
  review_label_keys(current.spec, before);
  std::set<std::pair<std::string, std::string>> tolerated;
  for (const auto& [key, error] : before.rejections) {
    const auto label = spec.labels.find(key);
    if (error.code != Code::kInvalid || label == spec.labels.end() ||
        has_label(current.spec.labels, key, label->second))
      tolerated.emplace(key, error.message);
  }
  return tolerated;
}

// Returns a warning if Traefik's routers in the spec are ignored although the swarm reads such labels.
static std::string ignored_routers_warning(const Store& store, const ServiceSpec& spec) {
  const IngressSettings& settings = store.cluster.ingress;
  if (!settings.traefik_labels || spec.labels.contains(kTraefikEnableLabel) ||
      is_traefik_enabled(spec.labels, settings, TraefikProvider::kSwarm))
    return {};
  if (!group_traefik_labels(spec.labels).routers.empty())
    return "Traefik's routers have no effect without the label traefik.enable=true";
  if (!group_traefik_labels(spec.task.container.labels).routers.empty())
    return "Traefik's routers have no effect as container labels: use --label, or deploy.labels in a stack "
           "file";
  return {};
}

// A service that has no more routes than before passes, because an earlier release may have stored it.
static Result<> check_route_limits(const Store& store, const ServiceSpec& spec, const Service* current) {
  const IngressSettings& settings = store.cluster.ingress;
  const size_t count = count_routes(spec.labels, settings);
  const size_t before = current ? count_routes(current->spec.labels, settings) : 0;
  if (count <= before) return {};
  const bool is_rollback = current && current->previous && current->previous->labels == spec.labels;
  if (!is_rollback) TRYV(check_route_limit(count));
  size_t total = count;
  for (const std::string& id : routed_services(store))
    if (!current || id != current->meta.id) total += count_routes(store.service(id)->spec.labels, settings);
  return check_swarm_route_limit(total);
}

Result<std::vector<std::string>> check_service_routes(const Store& store, const ServiceSpec& spec,
                                                      const Service* current,
                                                      std::optional<uint16_t> image_port) {
  if (const auto checked = check_route_limits(store, spec, current); !checked)
    return invalid_argument(checked.error().message);
  for (const auto& [key, value] : routing_labels(spec.labels, store.cluster.ingress))
    if (value.contains("https+insecure://")) TRYV(check_nodes_are_current(store, "https+insecure://"));
  RouteReview review = review_spec_routes(store, spec, current ? current->meta.id : "", image_port);
  review_label_keys(spec, review);
  review_container_labels(spec, current, review);

  std::set<std::pair<std::string, std::string>> tolerated;
  if (current && !review.rejections.empty())
    tolerated = tolerated_rejections(store, spec, *current, image_port);
  for (const auto& [key, error] : review.rejections) {
    // A new problem fails the request. One that the service already had becomes a warning.
    if (!tolerated.contains({key, error.message})) {
      if (error.code == Code::kInvalid) return invalid_argument(error.message);
      return fail(error);
    }
    if (std::ranges::count(review.warnings, error.message) == 0) review.warnings.push_back(error.message);
  }
  if (std::string warning = ignored_routers_warning(store, spec); !warning.empty())
    review.warnings.push_back(std::move(warning));
  return std::move(review.warnings);
}

Result<Command> with_http_network(const Context& context, Command command) {
  const Service& service = std::get<Service>(*command.changes.front().object);
  if (!service.spec.task.joins_http_network || find_network(context.store, kHttpIngressNetwork))
    return command;

  Network requested;
  requested.name = kHttpIngressNetwork;
  TRY(ClusterNetwork network, new_network(context, std::move(requested)));
  const auto local_routes = context.local_routes ? context.local_routes() : std::vector<std::string>{};
  const int prefix = std::min(kHttpNetworkPrefix, context.store.cluster.subnet_size);
  // A small address pool may have room only for a subnet of the default size.
  if (!choose_overlay_subnet(context.store, network, local_routes, prefix))
    TRYV(choose_overlay_subnet(context.store, network, local_routes));
  // The base version 0 requires that the network does not exist yet.
  command.put(Kind::kNetwork, std::move(network), 0);
  return command;
}

// Returns the service that a user's change writes with new routing labels, or null.
static const Service* service_with_new_routes(const Store& store, const Change& change) {
  // Only a user's change has a base version.
  if (change.kind != Kind::kService || !change.object || !change.base_version) return nullptr;
  const Service& service = std::get<Service>(*change.object);
  const auto labels = routing_labels(service.spec.labels, store.cluster.ingress);
  const Service* current = store.service(change.id);
  const bool is_unchanged = current && labels == routing_labels(current->spec.labels, store.cluster.ingress);
  return labels.empty() || is_unchanged ? nullptr : &service;
}

static bool creates_http_network(const Command& command) {
  // A user who creates a network of this name sends a command with only that change.
  return command.changes.size() > 1 && std::ranges::any_of(command.changes, [](const Change& change) {
           return change.kind == Kind::kNetwork && change.object && change.base_version == 0 &&
                  std::get<ClusterNetwork>(*change.object).network.name == kHttpIngressNetwork;
         });
}

bool changes_routes(const Store& store, const Command& command) {
  const auto has_new_routes = [&store](const Change& change) {
    return service_with_new_routes(store, change) != nullptr;
  };
  return creates_http_network(command) || std::ranges::any_of(command.changes, has_new_routes);
}

Result<> recheck_routes(const Store& store, const Command& command) {
  // A concurrent request may have created or removed the network, which a retry takes into account.
  const bool has_network = find_network(store, kHttpIngressNetwork) != nullptr;
  const bool creates_network = creates_http_network(command);
  if (has_network && creates_network) return out_of_sequence();
  for (const Change& change : command.changes) {
    const Service* service = service_with_new_routes(store, change);
    if (!service) continue;
    if (service->spec.task.joins_http_network && !has_network && !creates_network) return out_of_sequence();
    TRYV(check_service_routes(store, service->spec, store.service(change.id)));
  }
  return {};
}

}  // namespace panal::control
