// Handles /services.
#include <algorithm>

#include "api/api.h"
#include "api/body.h"
#include "api/cluster/cluster_networks.h"
#include "api/cluster/common.h"
#include "api/cluster/job_status.h"
#include "api/cluster/local_image.h"
#include "api/cluster/rebalance.h"
#include "api/cluster/service_checks.h"
#include "api/cluster/spec_view.h"
#include "base/text.h"
#include "engine/containers/random_name.h"
#include "engine/volumes/volumes.h"
#include "image/reference.h"
#include "image/registry.h"
#include "model/cluster_json.h"
#include "swarm/allocator/allocator.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/scheduler/constraint.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/spec/policies.h"

namespace panal {

Result<const Service*> find_service(const Manager& manager, const std::string& name) {
  if (const Service* service = manager.store().service(name))
    return service;  // an ID takes precedence over a name
  if (const auto& named = manager.store().indexes.services_by_name(name); !named.empty())
    return manager.store().service(*named.begin());
  const Service* prefix = nullptr;
  int matches = 0;
  for (const auto& [id, service] : manager.store().services) {
    if (!name.empty() && id.starts_with(name)) {
      prefix = &service;
      ++matches;
    }
  }
  if (matches == 1) return prefix;
  if (matches > 1)
    return fail(Code::kInvalid, "rpc error: code = Unknown desc = service " + name + " is ambiguous (" +
                                    std::to_string(matches) + " matches found)");
  return fail(Code::kNotFound, "service " + name + " not found");
}

static std::unexpected<Error> invalid(const std::string& reason) {
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + reason);
}

static Result<> check_spec(ApiDeps& deps, const Manager& manager, const ServiceSpec& spec,
                           const std::string& service_id) {
  if (spec.name.empty()) return invalid("meta: name must be provided");
  if (!is_valid_dns_component(spec.name)) return invalid("name must be valid as a DNS name component");
  const ContainerSpec& container = spec.task.container;
  if (container.image.empty()) return invalid("ContainerSpec: image reference must be provided");
  if (auto ref = parse_tagged_reference(container.image); !ref)
    return invalid("ContainerSpec: \"" + container.image + "\" is not a valid repository/tag");
  TRYV(parse_constraints(spec.task.placement.constraints));
  if (!spec.task.runtime.empty() && spec.task.runtime != "container")
    return fail(Code::kUnsupported, "TaskTemplate.Runtime " + spec.task.runtime + " is not supported yet");
  TRYV(check_task_options(spec.task));
  for (const auto* limits : {&spec.task.limits, &spec.task.reservations}) {
    if (limits->nano_cpus < 0 || (limits->nano_cpus > 0 && limits->nano_cpus < 1'000'000))
      return invalid("invalid cpu value " + std::to_string(static_cast<double>(limits->nano_cpus) / 1e9) +
                     ": Must be at least 0.001");
    if (limits->memory_bytes < 0 || (limits->memory_bytes > 0 && limits->memory_bytes < 4 << 20))
      return invalid("invalid memory value " + std::to_string(limits->memory_bytes) +
                     ": Must be at least 4MiB");
  }
  if (spec.task.restart.condition.is_unknown())
    return invalid("invalid restart condition " + spec.task.restart.condition.name());
  for (const auto& config : {spec.update, spec.rollback}) {
    if (!config) continue;
    if (config->order.is_unknown()) return invalid("invalid update order: \"" + config->order.name() + "\"");
    if (config->failure_action.is_unknown())
      return invalid("unrecognized update failure action " + config->failure_action.name());
    if (config->max_failure_ratio < 0 || config->max_failure_ratio > 1)
      return invalid("TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1");
    if (config->delay < 0 || config->monitor < 0) return invalid("TaskSpec: update-delay cannot be negative");
  }
  if (spec.endpoint_mode != "vip" && spec.endpoint_mode != "dnsrr")
    return invalid("invalid endpoint mode " + spec.endpoint_mode);
  std::set<std::pair<std::string, uint32_t>> seen;
  for (const auto& port : spec.ports) {
    if (port.target == 0 || port.target > 65535 || port.published > 65535)
      return invalid("invalid port number");
    if (port.protocol != "tcp" && port.protocol != "udp" && port.protocol != "sctp")
      return fail(Code::kUnsupported, "publishing " + port.protocol + " ports is not supported yet");
    if (port.mode != "ingress" && port.mode != "host") return invalid("invalid publish mode " + port.mode);
    if (port.mode == "ingress" && spec.endpoint_mode == "dnsrr")
      return invalid("EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
    if (port.published && !seen.insert({port.protocol, port.published}).second)
      return invalid("EndpointSpec: duplicate published ports provided");
  }
  TRYV(check_ports(manager.store(), service_id, spec.ports));
  for (const auto& platform : spec.task.placement.platforms)
    if (platform.architecture.size() > 64 || platform.os.size() > 64) return invalid("invalid platform");
  TRYV(check_networks(deps, manager, spec));
  TRYV(check_managers_support(manager.store(), spec));
  for (const auto& reference : container.secrets)
    if (!manager.store().secrets.contains(reference.id))
      return invalid("secret " + reference.name + " not found");
  for (const auto& reference : container.configs)
    if (!manager.store().configs.contains(reference.id))
      return invalid("config " + reference.name + " not found");
  TRYV(check_templated_files(manager.store(), spec));
  for (const auto& mount : container.mounts) {
    if (mount.target.empty())
      return invalid("invalid mount target, must be an absolute path: " + mount.target);
    if (mount.type == "bind" && (mount.source.empty() || mount.source[0] != '/'))
      return invalid("invalid bind mount source, must be an absolute path: " + mount.source);
  }
  return {};
}

static void fill_defaults(ServiceSpec& spec) {
  if (!spec.task.restart.condition.is_set()) spec.task.restart.condition = RestartCondition::kAny;
  if (spec.task.runtime.empty()) spec.task.runtime = "container";
  for (auto* config : {&spec.update, &spec.rollback}) {
    if (!*config) continue;
    if (!(*config)->order.is_set()) (*config)->order = UpdateOrder::kStopFirst;
    if (!(*config)->failure_action.is_set()) (*config)->failure_action = FailureAction::kPause;
  }
  for (auto& port : spec.ports) {
    port.protocol = port.protocol.empty() ? "tcp" : lower(port.protocol);
    port.mode = port.mode.empty() ? "ingress" : lower(port.mode);
  }
  for (auto& mount : spec.task.container.mounts) mount.type = mount.type.empty() ? "bind" : lower(mount.type);
  if (lower(spec.task.container.isolation) == "default") spec.task.container.isolation.clear();
  std::erase(spec.task.placement.spread, "");  // a preference without a Spread
  if (spec.endpoint_mode.empty()) spec.endpoint_mode = "vip";
}

static bool has_field(const Json& object, std::string_view name) {
  const Json* value = find_field(object.get_object(), name);
  return value && !value->is_null();
}

static Result<ServiceSpec> read_spec(const ApiDeps& deps, const Json& request) {
  TRY(auto spec, from_json<ServiceSpec>(request));
  if (const Json* mode = request.is_object() ? find_field(request.get_object(), "Mode") : nullptr)
    if (mode->is_object() && has_field(*mode, "Replicated") && has_field(*mode, "Global"))
      return fail(Code::kInvalid, "must specify only one service mode");
  fill_defaults(spec);
  spec.sent_sections = sections_in(request, spec);
  normalize_predefined_networks(deps, spec);
  return spec;
}

// Docker leaves it empty until the service needs an address or a port.
static Json endpoint_spec_json(const ServiceSpec& spec) {
  JsonObject out;
  if (!spec.ports.empty() || !spec.task.networks.empty()) out["Mode"] = spec.endpoint_mode;
  if (!spec.ports.empty()) out["Ports"] = to_json(spec.ports);
  return out;
}

static Json service_json(const Manager& manager, const Service& service, bool with_status,
                         Defaults defaults = Defaults::kOmit) {
  Json out = meta_json(service.meta);
  auto& object = out.get_object();
  ServiceSpec spec = with_network_ids(manager.store(), service.spec);
  spec.replicas = desired_replicas(service);  // clients wait for this many tasks
  object["Spec"] = spec_view(std::move(spec), defaults);
  if (service.previous)
    object["PreviousSpec"] = spec_view(with_network_ids(manager.store(), *service.previous), Defaults::kOmit);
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

static Task<Result<>> handle_list_services(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(Filters filters, Filters::parse(call.request(), {"id", "label", "mode", "name", "runtime"}));
  CO_TRYV(filters.restrict_to("mode", {"replicated", "global", "replicated-job", "global-job"}));
  JsonArray out;
  for (const auto& [id, service] : manager->store().services) {
    const bool is_match =
        filters.matches_any("id", [&, &key = id](const std::string& v) { return key.starts_with(v); }) &&
        filters.matches_any("name", [&](const std::string& v) { return service.spec.name.starts_with(v); }) &&
        filters.matches_exactly("mode", mode_name(service.spec.mode)) &&
        filters.matches_exactly("runtime", "container") &&
        filters.matches_labels("label", service.spec.labels);
    if (is_match) out.push_back(service_json(*manager, service, call.request().flag("status")));
  }
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> handle_inspect_service(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const Service* service, find_service(*manager, call.arg()));
  const Defaults defaults = call.request().flag("insertDefaults") ? Defaults::kInsert : Defaults::kOmit;
  co_await call.http.reply(200, dump(service_json(*manager, *service, false, defaults)));
  co_return Result<>{};
}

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

static Result<> check_policy_labels(const Store& store, const ServiceSpec& spec, const ServiceSpec* before) {
  const auto checked = check_policies(store, spec, before);
  return checked || checked.error().code != Code::kInvalid ? checked : invalid(checked.error().message);
}

static std::vector<std::string> spec_warnings(ApiDeps& deps, const ServiceSpec& spec) {
  std::vector<std::string> warnings = ignored_options(spec);
  for (auto& warning : port_warnings(deps, spec)) warnings.push_back(std::move(warning));
  return warnings;
}

static Json warnings_json(std::vector<std::string> warnings) {
  std::erase(warnings, "");
  return warnings.empty() ? Json(nullptr) : to_json(warnings);
}

static Task<Result<>> handle_create_service(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(auto spec, read_spec(api.deps(), json));
  if (spec.name.empty())
    spec.name = random_name(api.deps().entropy, [&manager](const std::string& n) {
      return !manager->store().indexes.services_by_name(n).empty();
    });
  CO_TRYV(check_spec(api.deps(), *manager, spec, ""));
  CO_TRYV(check_tasks_can_start(spec));
  CO_TRYV(check_job(manager->store(), spec));
  CO_TRYV(check_policy_labels(manager->store(), spec, nullptr));
  CO_TRYV(check_ingress_available(manager->store(), spec));
  spec = with_network_ids(manager->store(), std::move(spec));
  Service service;
  service.meta.id = api.deps().entropy.swarm_id();
  set_initial_spec(service, std::move(spec), api.deps().loop.wall_now());
  CO_TRY(service.registry_auth, registry_auth_header(call));
  const std::string id = service.meta.id;
  std::vector<std::string> warnings = spec_warnings(api.deps(), service.spec);
  if (const auto first = next_job_run(service))
    warnings.push_back("the job runs for the first time at " + rfc3339(*first));
  if (daemon_resolves_digest(call.request()))
    warnings.push_back(
        co_await pin_image(api.deps(), service.spec.task.container.image, service.registry_auth));
  warnings.push_back(api.deps().swarm->images().warning_for(service.spec.task.container.image));
  const auto write = [&]() -> Result<Command> {
    TRYV(check_spec(api.deps(), *manager, service.spec,
                    ""));  // a referenced object may have been removed since
    Command command;
    command.time = api.deps().loop.wall_now();
    command.put(Kind::kService, service, 0);
    return command;
  };
  CO_TRYV(co_await propose_with_retry(*manager, write));
  co_await call.http.reply(201,
                           dump(JsonObject{{"ID", id}, {"Warnings", warnings_json(std::move(warnings))}}));
  co_return Result<>{};
}

// An older release may have accepted a spec that is now invalid. Such a service can still be updated in other
// ways.
static Result<> check_change(const ServiceSpec& before, const ServiceSpec& next) {
  if (next.name != before.name)
    return fail(Code::kUnsupported,
                "rpc error: code = Unimplemented desc = renaming services is not supported");
  if (next.mode != before.mode)
    return fail(Code::kUnsupported,
                "rpc error: code = Unimplemented desc = service mode change is not allowed");
  const auto runnable = check_tasks_can_start(next);
  if (runnable) return {};
  const auto previous_result = check_tasks_can_start(before);
  return !previous_result && previous_result.error().message == runnable.error().message ? Result<>{}
                                                                                         : runnable;
}

struct UpdateOptions {
  uint64_t version = 0;
  bool rollback = false;
  std::string auth;  // empty: the service keeps the credentials of its current or previous spec
  bool previous_auth = false;
};

static Result<UpdateOptions> update_options(const Call& call) {
  UpdateOptions options;
  TRY(options.version, parse_version_param(call.request(), "service"));
  TRY(options.rollback, parse_rollback_param(call.request()));
  TRY(options.auth, registry_auth_header(call));
  const std::string auth_from = call.request().param("registryAuthFrom");
  options.previous_auth = auth_from == "previous-spec";
  if (!auth_from.empty() && auth_from != "spec" && !options.previous_auth)
    return fail(Code::kInvalid, "unsupported registryAuthFrom value");
  return options;
}

// `requested` is ignored in a rollback.
static Result<Service> updated_service(ApiDeps& deps, const Manager& manager, Service service,
                                       const ServiceSpec& requested, const UpdateOptions& options) {
  if (options.rollback && !service.previous)
    return fail(Code::kInvalid, "rpc error: code = FailedPrecondition desc = service " + service.spec.name +
                                    " does not have a previous spec");
  ServiceSpec spec = options.rollback ? *service.previous : requested;
  TRYV(check_spec(deps, manager, spec, service.meta.id));
  TRYV(check_change(service.spec, spec));
  TRYV(check_job(manager.store(), spec));
  TRYV(check_policy_labels(manager.store(), spec, &service.spec));
  TRYV(check_ingress_available(manager.store(), spec));

  spec = with_network_ids(manager.store(), std::move(spec));
  service.spec = with_network_ids(manager.store(),
                                  std::move(service.spec));  // a network's name and ID are the same value
  const std::string previous_auth = service.previous_auth;
  change_spec(service, std::move(spec), options.rollback ? SpecChange::kRollback : SpecChange::kUpdate,
              deps.loop.wall_now());
  if (!options.auth.empty())
    service.registry_auth = options.auth;
  else if (options.previous_auth)
    service.registry_auth = previous_auth;
  return service;
}

static Task<Result<>> handle_update_service(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const UpdateOptions options, update_options(call));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const Service* found, find_service(*manager, call.arg()));
  const Service before = *found;
  ServiceSpec requested;
  std::vector<std::string> warnings;
  if (!options.rollback) {
    CO_TRY(requested, read_spec(api.deps(), json));
    requested = with_network_ids(manager->store(), std::move(requested));
    ContainerSpec& container = requested.task.container;
    // Older releases stored the default by name. A different notation must not replace the tasks.
    if (container.isolation.empty() && before.spec.task.container.isolation == "default")
      container.isolation = "default";
    warnings = spec_warnings(api.deps(), requested);
    container.image = co_await current_local_image(api.deps(), before, requested);
    if (daemon_resolves_digest(call.request()) && container.image != before.spec.task.container.image)
      warnings.push_back(co_await pin_image(api.deps(), container.image,
                                            options.auth.empty() ? before.registry_auth : options.auth));
  }
  std::string image;
  const auto next = [&]() -> Result<Object> {
    TRY(const Service* current, find_service(*manager, before.meta.id));
    TRY(Service service, updated_service(api.deps(), *manager, *current, requested, options));
    image = service.spec.task.container.image;
    return service;
  };
  CO_TRYV(co_await update_object(api, *manager, Kind::kService, options.version, next));
  warnings.push_back(api.deps().swarm->images().warning_for(image));
  co_await call.http.reply(200, dump(JsonObject{{"Warnings", warnings_json(std::move(warnings))}}));
  co_return Result<>{};
}

static Task<Result<>> handle_remove_service(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const Service* service, find_service(*manager, call.arg()));
  const std::string id = service->meta.id;
  Command command;
  command.time = api.deps().loop.wall_now();
  command.remove(Kind::kService, id);
  CO_TRYV(co_await manager->propose(std::move(command)));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

void add_service_routes(Api& api) {
  api.route("GET", "/services", [&api](Call& c) { return handle_list_services(api, c); });
  api.route("POST", "/services/create", [&api](Call& c) { return handle_create_service(api, c); });
  api.route("GET", "/services/{}", [&api](Call& c) { return handle_inspect_service(api, c); });
  api.route("POST", "/services/{}/update", [&api](Call& c) { return handle_update_service(api, c); });
  api.route("DELETE", "/services/{}", [&api](Call& c) { return handle_remove_service(api, c); });
  add_rebalance_route(api);
  add_task_routes(api);
  add_secret_routes(api);
  add_service_log_routes(api);
}

}  // namespace panal
