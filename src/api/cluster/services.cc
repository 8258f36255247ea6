// Handles /services. POST /services/{id}/rebalance and the field RebalanceStatus are Panal extensions.
#include <fmt/format.h>

#include <algorithm>

#include "agent/volumes/operations.h"
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/job_status.h"
#include "api/cluster/service_image.h"
#include "api/cluster/spec_view.h"
#include "base/text.h"
#include "engine/containers/random_name.h"
#include "image/registry_auth.h"
#include "model/cluster_json.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/lookup.h"
#include "swarm/control/service_validation.h"
#include "swarm/control/service_volumes.h"
#include "swarm/control/services.h"
#include "swarm/http_ingress/route.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/scheduler/volume_affinity.h"
#include "swarm/spec/policies.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// ---- Responses

// Returns Endpoint.Spec. Docker leaves it empty until the service needs an address or a port.
static Json endpoint_spec_json(const ServiceSpec& spec) {
  JsonObject out;
  if (!spec.ports.empty() || !spec.task.networks.empty()) out["Mode"] = spec.endpoint_mode.name();
  if (!spec.ports.empty()) out["Ports"] = to_json(spec.ports);
  return out;
}

static Json rebalance_status_json(const RebalanceStatus& status) {
  const bool is_finished = status.completed != WallTime{};
  JsonObject out{{"State", !is_finished             ? "moving"
                           : status.failure.empty() ? "completed"
                                                    : "failed"},
                 {"StartedAt", rfc3339(status.started)},
                 {"Moved", status.moved}};
  if (is_finished) out["CompletedAt"] = rfc3339(status.completed);
  if (!status.failure.empty()) out["Message"] = status.failure;
  return out;
}

static Json service_json(const Manager& manager, const Service& service, bool with_status,
                         Defaults defaults = Defaults::kOmit) {
  Json out = meta_json(service.meta);
  auto& object = out.get_object();
  ServiceSpec spec = control::with_network_ids(manager.store(), service.spec);
  // The autoscaler's count, if it has one, replaces that of the spec.
  spec.replicas = desired_replicas(service);  // clients wait for this many tasks
  object["Spec"] = spec_view(std::move(spec), defaults);
  if (service.previous)
    object["PreviousSpec"] =
        spec_view(control::with_network_ids(manager.store(), *service.previous), Defaults::kOmit);
  JsonObject endpoint;
  endpoint["Spec"] = endpoint_spec_json(service.spec);
  if (!service.ports.empty()) endpoint["Ports"] = to_json(service.ports);
  JsonArray vips;
  for (const auto& v : service.vips)
    vips.push_back(JsonObject{{"NetworkID", v.network_id}, {"Addr", v.address}});
  if (!vips.empty()) endpoint["VirtualIPs"] = vips;
  object["Endpoint"] = endpoint;
  if (service.update) {
    JsonObject update_status{{"State", service.update->state.name()},
                             {"StartedAt", rfc3339(service.update->started)},
                             {"Message", service.update->message}};
    if (service.update->completed != WallTime{})
      update_status["CompletedAt"] = rfc3339(service.update->completed);
    object["UpdateStatus"] = update_status;
  }
  if (service.rebalance) object["RebalanceStatus"] = rebalance_status_json(*service.rebalance);
  if (with_status) {
    const auto [running, desired] = count_replicas(manager.store(), service);
    object["ServiceStatus"] =
        JsonObject{{"RunningTasks", running}, {"DesiredTasks", desired}, {"CompletedTasks", 0}};
  }
  if (is_job(service.spec.mode)) add_job_status(manager.store(), service, object);
  return out;
}

static Task<Result<>> handle_list_services(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(Filters filters, Filters::parse(call.request(), {"id", "label", "mode", "name", "runtime"}));
  CO_TRYV(filters.restrict_to("mode", {"replicated", "global", "replicated-job", "global-job"}));
  JsonArray out;
  for (const auto& [id, service] : manager->store().services) {
    const bool is_match = filters.matches_prefix("id", id) &&
                          filters.matches_prefix("name", service.spec.name) &&
                          filters.matches_exactly("mode", mode_name(service.spec.mode)) &&
                          filters.matches_exactly("runtime", "container") &&
                          filters.matches_labels("label", service.spec.labels);
    if (is_match) out.push_back(service_json(*manager, service, call.request().flag("status")));
  }
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_inspect_service(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const Service* service, control::find_service(manager->store(), call.arg()));
  const Defaults defaults = call.request().flag("insertDefaults") ? Defaults::kInsert : Defaults::kOmit;
  co_return co_await call.reply_json(200, service_json(*manager, *service, /*with_status=*/false, defaults));
}

// ---- Writes

// Validates X-Registry-Auth and returns it still encoded, or "" if it holds no credentials.
static Result<std::string> registry_auth_header(const Call& call) {
  const std::string header = call.request().header("x-registry-auth");
  TRY(const RegistryAuth auth, parse_registry_auth(header));
  return auth.empty() ? std::string() : header;
}

// dockerd resolves the digest only for clients before API 1.30. Newer clients do it themselves.
static bool daemon_resolves_digest(const HttpRequest& request) {
  const auto components = split(request.api_version, '.');
  const auto minor = components.size() == 2 && components[0] == "1" ? parse_int(components[1]) : std::nullopt;
  return minor && *minor < 30;
}

// Warns of the service's ingress ports that a process or a container already uses on this node.
static std::vector<std::string> port_warnings(ApiDeps& deps, const ServiceSpec& spec) {
  std::set<MeshPorts::Key> ports;
  for (const auto& port : spec.ports)
    if (port.mode == PublishMode::kIngress && port.published != 0)
      ports.emplace(port.protocol, port.published);
  return deps.networks.mesh_ports().warnings_for(ports);
}

static std::vector<std::string> spec_warnings(ApiDeps& deps, const Store& store, const ServiceSpec& spec) {
  std::vector<std::string> warnings = control::ignored_options(spec);
  warnings.push_back(control::device_warning(store, spec));
  warnings.push_back(local_volume_warning(store, spec));
  warnings.push_back(control::replica_warning(store, spec));
  for (auto& warning : port_warnings(deps, spec)) warnings.push_back(std::move(warning));
  return warnings;
}

// Validates the labels that define the service's HTTP ingress routes, and appends their warnings. It passes
// the image's only exposed port to the control API, which cannot read images.
static Result<> check_http_routes(ApiDeps& deps, const Store& store, const ServiceSpec& spec,
                                  const Service* current, std::vector<std::string>& warnings) {
  const auto image = deps.images.find_content(spec.task.container.image);
  const auto image_port = image ? std::optional(only_exposed_port((*image)->config)) : std::nullopt;
  TRY(const auto more, control::check_service_routes(store, spec, current, image_port));
  warnings.insert(warnings.end(), more.begin(), more.end());
  return {};
}

// Returns true if this node has a volume of this name that the swarm does not manage. The copy of a removed
// cluster volume, which the engine lists until the agent has deleted it, does not count.
static bool has_own_volume(const ApiDeps& deps, const Store& store, const std::string& name) {
  const auto volume = deps.volumes.find(name);
  if (!volume) return false;
  if ((*volume)->driver != kClusterVolumeDriver) return true;
  const auto copy = deps.volume_operations.local_status(name);
  return copy && !store.volume(copy->volume.meta.id);
}

// Keeps a service from starting on a new, empty cluster volume while this node has data under that name, such
// as from a Compose project that ran before the swarm. The store knows nothing of such volumes.
static Result<> check_volume_namesakes(const ApiDeps& deps, const Store& store, const ServiceSpec& spec) {
  for (const std::string& name : cluster_volume_names(store, spec.task))
    if (!store.volume_by_name(name) && has_own_volume(deps, store, name))
      return fail(Code::kConflict,
                  fmt::format("this node has a volume named {0} that is not a cluster volume: remove it, or "
                              "keep its data with: panal volume adopt {0}",
                              name));
  return {};
}

// Drops empty strings, which stand for "no warning", and returns null if nothing is left.
static Json warnings_json(std::vector<std::string> warnings) {
  std::erase(warnings, "");
  return null_if_empty(warnings);
}

static Task<Result<>> handle_create_service(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(ServiceSpec spec, parse_service_spec(control_context(deps, *manager), json));
  const auto is_taken = [&](const std::string& name) {
    return !manager->store().indexes.services_by_name(name).empty();
  };
  if (spec.name.empty()) spec.name = random_name(deps.entropy, is_taken);
  CO_TRY(Service service, control::new_service(control_context(deps, *manager), std::move(spec)));
  CO_TRY(service.registry_auth, registry_auth_header(call));

  std::vector<std::string> warnings = spec_warnings(deps, manager->store(), service.spec);
  CO_TRYV(check_http_routes(deps, manager->store(), service.spec, /*current=*/nullptr, warnings));
  CO_TRYV(check_volume_namesakes(deps, manager->store(), service.spec));
  if (const auto first_run = next_job_run(service))
    warnings.push_back("the job runs for the first time at " + rfc3339(*first_run));
  std::string& image = service.spec.task.container.image;
  if (daemon_resolves_digest(call.request()))
    warnings.push_back(co_await pin_image(deps, image, service.registry_auth));
  // The client gets a warning if only a worker has the tag, since that worker then controls what runs.
  warnings.push_back(deps.swarm.images().warning_for(image));
  service.spec.task.placement.image_platforms =
      co_await find_image_platforms(deps, image, service.registry_auth);

  CO_TRYV(co_await propose_with_retry(deps, *manager, control::create_service, service));
  co_return co_await call.reply_json(
      201, JsonObject{{"ID", service.meta.id}, {"Warnings", warnings_json(std::move(warnings))}});
}

// Reads the query parameters and headers of an update. Unless it is a rollback, the caller must fill in
// the spec.
static Result<control::ServiceUpdate> parse_update_options(const Call& call) {
  control::ServiceUpdate update;
  TRY(update.version, parse_version_param(call.request(), "service"));
  TRY(const bool is_rollback, parse_rollback_param(call.request()));
  if (!is_rollback) update.spec.emplace();
  TRY(update.registry_auth, registry_auth_header(call));
  const std::string auth_from = call.request().param("registryAuthFrom");
  update.uses_previous_auth = auth_from == "previous-spec";
  if (!auth_from.empty() && auth_from != "spec" && !update.uses_previous_auth)
    return fail(Code::kInvalid, "unsupported registryAuthFrom value");
  return update;
}

// Like parse_service_spec(), but in the notation of the stored spec, so that the two can be compared.
static Result<ServiceSpec> parse_updated_spec(const control::Context& context, const Json& request,
                                              const Service& current) {
  TRY(ServiceSpec spec, parse_service_spec(context, request));
  // Older releases stored the default by name. A different notation must not replace the tasks.
  std::string& isolation = spec.task.container.isolation;
  if (isolation.empty() && current.spec.task.container.isolation == "default") isolation = "default";
  return control::with_network_ids(context.store, std::move(spec));
}

static Task<Result<>> handle_update_service(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(control::ServiceUpdate update, parse_update_options(call));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const Service* found, control::find_service(manager->store(), call.arg()));
  // The service is copied, because the store can change while this handler is suspended.
  const Service before = *found;

  std::vector<std::string> warnings;
  // A rollback has no spec.
  if (update.spec) {
    CO_TRY(update.spec, parse_updated_spec(control_context(deps, *manager), json, before));
    warnings = spec_warnings(deps, manager->store(), *update.spec);
    CO_TRYV(check_http_routes(deps, manager->store(), *update.spec, &before, warnings));
    CO_TRYV(check_volume_namesakes(deps, manager->store(), *update.spec));
    std::string& image = update.spec->task.container.image;
    const std::string& auth = update.registry_auth.empty() ? before.registry_auth : update.registry_auth;
    if (daemon_resolves_digest(call.request()) && image != before.spec.task.container.image)
      warnings.push_back(co_await pin_image(deps, image, auth));
    // This adds the image's platforms. If the update starts new tasks and keeps the image, it also follows a
    // tag that has moved since it was pinned.
    update.spec->task = co_await with_current_image(deps, before, *update.spec, auth);
  } else {
    CO_TRYV(co_await check_rollback_image(deps, manager->store(), before));
  }

  CO_TRY(const Command command,
         co_await propose_with_retry(deps, *manager, control::update_service, before.meta.id, update));
  // After a rollback, only the command shows which image the service runs.
  const Service& written = std::get<Service>(*command.changes.front().object);
  warnings.push_back(deps.swarm.images().warning_for(written.spec.task.container.image));
  co_return co_await call.reply_json(200, JsonObject{{"Warnings", warnings_json(std::move(warnings))}});
}

// Starts a rebalance and responds at once. Clients follow its progress by inspecting the service.
static Task<Result<>> handle_rebalance_service(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const Command command,
         co_await propose_with_retry(deps, *manager, control::rebalance_service, call.arg()));
  co_return co_await call.reply_json(200, JsonObject{{"ID", command.changes.front().id}});
}

static Task<Result<>> handle_remove_service(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(Command command, control::remove_service(control_context(deps, *manager), call.arg()));
  CO_TRYV(co_await manager->propose(std::move(command)));
  co_return co_await call.reply(200);
}

void add_service_routes(Api& api) {
  api.route("GET", "/services", handle_list_services);
  api.route("POST", "/services/create", handle_create_service);
  api.route("GET", "/services/{}", handle_inspect_service);
  api.route("POST", "/services/{}/update", handle_update_service);
  api.route("DELETE", "/services/{}", handle_remove_service);
  api.route("POST", "/services/{}/rebalance", handle_rebalance_service);
}

}  // namespace panal
