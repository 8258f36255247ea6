// /services.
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
#include "swarm/policy/job_schedule.h"
#include "swarm/scheduler/constraint.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/spec/policies.h"

namespace panal {

Result<const Service*> find_service(const Manager& m, const std::string& name) {
  if (const Service* s = m.store().service(name)) return s;  // before another that is called so
  if (const auto& named = m.store().by.named_services(name); !named.empty())
    return m.store().service(*named.begin());
  const Service* prefix = nullptr;
  int matches = 0;
  for (const auto& [id, s] : m.store().services) {
    if (!name.empty() && id.starts_with(name)) prefix = &s, ++matches;
  }
  if (matches == 1) return prefix;
  if (matches > 1)
    return fail(Code::kInvalid, "rpc error: code = Unknown desc = service " + name + " is ambiguous (" +
                                    std::to_string(matches) + " matches found)");
  return fail(Code::kNotFound, "service " + name + " not found");
}

static std::unexpected<Error> invalid(const std::string& why) {
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + why);
}

static Result<> check_spec(ApiParts& parts, const Manager& m, const ServiceSpec& s,
                           const std::string& own_id) {
  if (s.name.empty()) return invalid("meta: name must be provided");
  if (!valid_dns_component(s.name)) return invalid("name must be valid as a DNS name component");
  const ContainerSpec& c = s.task.container;
  if (c.image.empty()) return invalid("ContainerSpec: image reference must be provided");
  if (auto ref = parse_tagged(c.image); !ref)
    return invalid("ContainerSpec: \"" + c.image + "\" is not a valid repository/tag");
  TRYV(parse_constraints(s.task.placement.constraints));
  if (!s.task.runtime.empty() && s.task.runtime != "container")
    return fail(Code::kUnsupported, "TaskTemplate.Runtime " + s.task.runtime + " is not supported yet");
  TRYV(check_task_options(s.task));
  for (const auto* l : {&s.task.limits, &s.task.reservations}) {
    if (l->nano_cpus < 0 || (l->nano_cpus > 0 && l->nano_cpus < 1'000'000))
      return invalid("invalid cpu value " + std::to_string(static_cast<double>(l->nano_cpus) / 1e9) +
                     ": Must be at least 0.001");
    if (l->memory_bytes < 0 || (l->memory_bytes > 0 && l->memory_bytes < 4 << 20))
      return invalid("invalid memory value " + std::to_string(l->memory_bytes) + ": Must be at least 4MiB");
  }
  const auto& condition = s.task.restart.condition;
  if (condition != "any" && condition != "none" && condition != "on-failure" && !condition.empty())
    return invalid("invalid restart condition " + condition);
  for (const auto& u : {s.update, s.rollback}) {
    if (!u) continue;
    if (u->order != "stop-first" && u->order != "start-first" && !u->order.empty())
      return invalid("invalid update order: \"" + u->order + "\"");
    const auto& f = u->failure_action;
    if (f != "pause" && f != "continue" && f != "rollback" && !f.empty())
      return invalid("unrecognized update failure action " + f);
    if (u->max_failure_ratio < 0 || u->max_failure_ratio > 1)
      return invalid("TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1");
    if (u->delay < 0 || u->monitor < 0) return invalid("TaskSpec: update-delay cannot be negative");
  }
  if (s.endpoint_mode != "vip" && s.endpoint_mode != "dnsrr")
    return invalid("invalid endpoint mode " + s.endpoint_mode);
  std::set<std::pair<std::string, uint32_t>> seen;
  for (const auto& p : s.ports) {
    if (p.target == 0 || p.target > 65535 || p.published > 65535) return invalid("invalid port number");
    if (p.protocol != "tcp" && p.protocol != "udp" && p.protocol != "sctp")
      return fail(Code::kUnsupported, "publishing " + p.protocol + " ports is not supported yet");
    if (p.mode != "ingress" && p.mode != "host") return invalid("invalid publish mode " + p.mode);
    if (p.mode == "ingress" && s.endpoint_mode == "dnsrr")
      return invalid("EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
    if (p.published && !seen.insert({p.protocol, p.published}).second)
      return invalid("EndpointSpec: duplicate published ports provided");
  }
  TRYV(check_ports(m.store(), own_id, s.ports));
  for (const auto& platform : s.task.placement.platforms)
    if (platform.architecture.size() > 64 || platform.os.size() > 64) return invalid("invalid platform");
  TRYV(check_networks(parts, m, s));
  TRYV(check_managers_know(m.store(), s));
  for (const auto& r : c.secrets)
    if (!m.store().secrets.contains(r.id)) return invalid("secret " + r.name + " not found");
  for (const auto& r : c.configs)
    if (!m.store().configs.contains(r.id)) return invalid("config " + r.name + " not found");
  TRYV(check_files(m.store(), s));
  for (const auto& mount : c.mounts) {
    if (mount.target.empty())
      return invalid("invalid mount target, must be an absolute path: " + mount.target);
    if (mount.type == "bind" && (mount.source.empty() || mount.source[0] != '/'))
      return invalid("invalid bind mount source, must be an absolute path: " + mount.source);
  }
  return {};
}

static void fill_defaults(ServiceSpec& s) {
  if (s.task.restart.condition.empty()) s.task.restart.condition = "any";
  if (s.task.runtime.empty()) s.task.runtime = "container";
  for (auto* u : {&s.update, &s.rollback}) {
    if (!*u) continue;
    if ((*u)->order.empty()) (*u)->order = "stop-first";
    if ((*u)->failure_action.empty()) (*u)->failure_action = "pause";
  }
  for (auto& p : s.ports) {
    p.protocol = p.protocol.empty() ? "tcp" : lower(p.protocol);
    p.mode = p.mode.empty() ? "ingress" : lower(p.mode);
  }
  for (auto& mount : s.task.container.mounts) mount.type = mount.type.empty() ? "bind" : lower(mount.type);
  if (lower(s.task.container.isolation) == "default") s.task.container.isolation.clear();
  std::erase(s.task.placement.spread, "");  // a preference without a Spread
  if (s.endpoint_mode.empty()) s.endpoint_mode = "vip";
}

static bool has_field(const Json& object, std::string_view name) {
  const Json* value = field_of(object.get_object(), name);
  return value && !value->is_null();
}

static Result<ServiceSpec> read_spec(const ApiParts& parts, const Json& request) {
  TRY(auto spec, from_json<ServiceSpec>(request));
  if (const Json* mode = request.is_object() ? field_of(request.get_object(), "Mode") : nullptr)
    if (mode->is_object() && has_field(*mode, "Replicated") && has_field(*mode, "Global"))
      return fail(Code::kInvalid, "must specify only one service mode");
  fill_defaults(spec);
  spec.sent_sections = sections_in(request, spec);
  name_predefined_networks(parts, spec);
  return spec;
}

// Docker leaves it empty until the service needs an address or a port.
static Json endpoint_spec_json(const ServiceSpec& spec) {
  JsonObject out;
  if (!spec.ports.empty() || !spec.task.networks.empty()) out["Mode"] = spec.endpoint_mode;
  if (!spec.ports.empty()) out["Ports"] = to_json(spec.ports);
  return out;
}

static Json service_json(const Manager& m, const Service& s, bool status,
                         Defaults defaults = Defaults::kOmit) {
  Json out = meta_json(s.meta);
  auto& o = out.get_object();
  ServiceSpec spec = with_network_ids(m.store(), s.spec);
  spec.replicas = replicas_of(s);  // clients wait for as many
  o["Spec"] = spec_view(std::move(spec), defaults);
  if (s.previous) o["PreviousSpec"] = spec_view(with_network_ids(m.store(), *s.previous), Defaults::kOmit);
  JsonObject endpoint;
  endpoint["Spec"] = endpoint_spec_json(s.spec);
  if (!s.ports.empty()) endpoint["Ports"] = to_json(s.ports);
  JsonArray vips;
  for (const auto& v : s.vips) vips.push_back(JsonObject{{"NetworkID", v.network_id}, {"Addr", v.address}});
  if (!vips.empty()) endpoint["VirtualIPs"] = vips;
  o["Endpoint"] = endpoint;
  if (s.update) {
    JsonObject u{{"State", s.update->state},
                 {"StartedAt", rfc3339(s.update->started)},
                 {"Message", s.update->message}};
    if (s.update->completed != WallTime{}) u["CompletedAt"] = rfc3339(s.update->completed);
    o["UpdateStatus"] = u;
  }
  if (s.spreading) o["RebalanceStatus"] = spreading_json(*s.spreading);
  if (status) {
    const auto [running, desired] = count_replicas(m.store(), s);
    o["ServiceStatus"] =
        JsonObject{{"RunningTasks", running}, {"DesiredTasks", desired}, {"CompletedTasks", 0}};
  }
  if (is_job(s.spec.mode)) show_job(m.store(), s, o);
  return out;
}

static Task<Result<>> list(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(Filters f, Filters::parse(call.request(), {"id", "label", "mode", "name", "runtime"}));
  CO_TRYV(f.only("mode", {"replicated", "global", "replicated-job", "global-job"}));
  JsonArray out;
  for (const auto& [id, s] : m->store().services) {
    const bool fits = f.any("id", [&, &key = id](const std::string& v) { return key.starts_with(v); }) &&
                      f.any("name", [&](const std::string& v) { return s.spec.name.starts_with(v); }) &&
                      f.exact("mode", mode_name(s.spec.mode)) && f.exact("runtime", "container") &&
                      f.labels("label", s.spec.labels);
    if (fits) out.push_back(service_json(*m, s, call.request().flag("status")));
  }
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> inspect(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Service* s, find_service(*m, call.arg()));
  const Defaults defaults = call.request().flag("insertDefaults") ? Defaults::kInsert : Defaults::kOmit;
  co_await call.http.reply(200, dump(service_json(*m, *s, false, defaults)));
  co_return Result<>{};
}

static Result<std::string> checked_auth(const Call& call) {
  const std::string header = call.request().header("x-registry-auth");
  TRY(const RegistryAuth auth, parse_registry_auth(header));
  return auth.empty() ? std::string() : header;
}

// dockerd looks for the digest only where the client is too old to do so.
static bool pins_itself(const HttpRequest& request) {
  const auto parts = split(request.api_version, '.');
  const auto minor = parts.size() == 2 && parts[0] == "1" ? parse_int(parts[1]) : std::nullopt;
  return minor && *minor < 30;
}

// What its labels ask of the swarm.
static Result<> check_asked(const Store& store, const ServiceSpec& spec, const ServiceSpec* before) {
  const auto checked = check_policies(store, spec, before);
  return checked || checked.error().code != Code::kInvalid ? checked : invalid(checked.error().message);
}

static std::vector<std::string> spec_warnings(ApiParts& parts, const ServiceSpec& spec) {
  std::vector<std::string> warnings = ignored_options(spec);
  for (auto& warning : port_warnings(parts, spec)) warnings.push_back(std::move(warning));
  return warnings;
}

static Json warnings_json(std::vector<std::string> warnings) {
  std::erase(warnings, "");
  return warnings.empty() ? Json(nullptr) : to_json(warnings);
}

static Task<Result<>> create(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(auto spec, read_spec(api.parts(), json));
  if (spec.name.empty())
    spec.name = random_name(api.parts().entropy,
                            [&m](const std::string& n) { return !m->store().by.named_services(n).empty(); });
  CO_TRYV(check_spec(api.parts(), *m, spec, ""));
  CO_TRYV(check_tasks_start(spec));
  CO_TRYV(check_job(m->store(), spec));
  CO_TRYV(check_asked(m->store(), spec, nullptr));
  CO_TRYV(check_way_in(m->store(), spec));
  spec = with_network_ids(m->store(), std::move(spec));
  Service s;
  s.meta.id = api.parts().entropy.swarm_id();
  take_first_spec(s, std::move(spec), api.parts().loop.wall_now());
  CO_TRY(s.registry_auth, checked_auth(call));
  const std::string id = s.meta.id;
  std::vector<std::string> warnings = spec_warnings(api.parts(), s.spec);
  if (const auto first = next_run(s))
    warnings.push_back("the job runs for the first time at " + rfc3339(*first));
  if (pins_itself(call.request()))
    warnings.push_back(co_await pin_image(api.parts(), s.spec.task.container.image, s.registry_auth));
  warnings.push_back(api.parts().swarm->images().warning_about(s.spec.task.container.image));
  const auto write = [&]() -> Result<Command> {
    TRYV(check_spec(api.parts(), *m, s.spec, ""));  // what it names may have gone meanwhile
    Command command;
    command.time = api.parts().loop.wall_now();
    command.put(Kind::kService, s, 0);
    return command;
  };
  CO_TRYV(co_await user_command(*m, write));
  co_await call.http.reply(201,
                           dump(JsonObject{{"ID", id}, {"Warnings", warnings_json(std::move(warnings))}}));
  co_return Result<>{};
}

// A service of an earlier release may have what is refused now: it can be changed otherwise.
static Result<> check_change(const ServiceSpec& before, const ServiceSpec& next) {
  if (next.name != before.name)
    return fail(Code::kUnsupported,
                "rpc error: code = Unimplemented desc = renaming services is not supported");
  if (next.mode != before.mode)
    return fail(Code::kUnsupported,
                "rpc error: code = Unimplemented desc = service mode change is not allowed");
  const auto runnable = check_tasks_start(next);
  if (runnable) return {};
  const auto as_before = check_tasks_start(before);
  return !as_before && as_before.error().message == runnable.error().message ? Result<>{} : runnable;
}

struct UpdateOptions {
  uint64_t version = 0;
  bool rollback = false;
  std::string auth;  // empty: the service keeps the credentials of its current or previous spec
  bool previous_auth = false;
};

static Result<UpdateOptions> update_options(const Call& call) {
  UpdateOptions options;
  TRY(options.version, version_of(call.request(), "service"));
  TRY(options.rollback, wants_rollback(call.request()));
  TRY(options.auth, checked_auth(call));
  const std::string auth_from = call.request().param("registryAuthFrom");
  options.previous_auth = auth_from == "previous-spec";
  if (!auth_from.empty() && auth_from != "spec" && !options.previous_auth)
    return fail(Code::kInvalid, "unsupported registryAuthFrom value");
  return options;
}

// `requested` is ignored in a rollback.
static Result<Service> updated(ApiParts& parts, const Manager& m, Service s, const ServiceSpec& requested,
                               const UpdateOptions& options) {
  if (options.rollback && !s.previous)
    return fail(Code::kInvalid, "rpc error: code = FailedPrecondition desc = service " + s.spec.name +
                                    " does not have a previous spec");
  ServiceSpec spec = options.rollback ? *s.previous : requested;
  TRYV(check_spec(parts, m, spec, s.meta.id));
  TRYV(check_change(s.spec, spec));
  TRYV(check_job(m.store(), spec));
  TRYV(check_asked(m.store(), spec, &s.spec));
  TRYV(check_way_in(m.store(), spec));

  spec = with_network_ids(m.store(), std::move(spec));
  s.spec = with_network_ids(m.store(), std::move(s.spec));  // a network's name and ID are the same value
  const std::string older = s.previous_auth;
  change_spec(s, std::move(spec), options.rollback, parts.loop.wall_now());
  if (!options.auth.empty())
    s.registry_auth = options.auth;
  else if (options.previous_auth)
    s.registry_auth = older;
  return s;
}

static Task<Result<>> update(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const UpdateOptions options, update_options(call));
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const Service* found, find_service(*m, call.arg()));
  const Service before = *found;
  ServiceSpec requested;
  std::vector<std::string> warnings;
  if (!options.rollback) {
    CO_TRY(requested, read_spec(api.parts(), json));
    requested = with_network_ids(m->store(), std::move(requested));
    ContainerSpec& container = requested.task.container;
    // Earlier releases stored the default by name. Another notation must not replace the tasks.
    if (container.isolation.empty() && before.spec.task.container.isolation == "default")
      container.isolation = "default";
    warnings = spec_warnings(api.parts(), requested);
    container.image = co_await current_local_image(api.parts(), before, requested);
    if (pins_itself(call.request()) && container.image != before.spec.task.container.image)
      warnings.push_back(co_await pin_image(api.parts(), container.image,
                                            options.auth.empty() ? before.registry_auth : options.auth));
  }
  std::string image;
  const auto next = [&]() -> Result<Object> {
    TRY(const Service* current, find_service(*m, before.meta.id));
    TRY(Service s, updated(api.parts(), *m, *current, requested, options));
    image = s.spec.task.container.image;
    return s;
  };
  CO_TRYV(co_await user_write(api, *m, Kind::kService, options.version, next));
  warnings.push_back(api.parts().swarm->images().warning_about(image));
  co_await call.http.reply(200, dump(JsonObject{{"Warnings", warnings_json(std::move(warnings))}}));
  co_return Result<>{};
}

static Task<Result<>> remove(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Service* s, find_service(*m, call.arg()));
  const std::string id = s->meta.id;
  Command command;
  command.time = api.parts().loop.wall_now();
  command.remove(Kind::kService, id);
  CO_TRYV(co_await m->propose(std::move(command)));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

void add_service_routes(Api& api) {
  api.route("GET", "/services", [&api](Call& c) { return list(api, c); });
  api.route("POST", "/services/create", [&api](Call& c) { return create(api, c); });
  api.route("GET", "/services/{}", [&api](Call& c) { return inspect(api, c); });
  api.route("POST", "/services/{}/update", [&api](Call& c) { return update(api, c); });
  api.route("DELETE", "/services/{}", [&api](Call& c) { return remove(api, c); });
  add_spread_route(api);
  add_task_routes(api);
  add_secret_routes(api);
  add_service_log_routes(api);
}

}  // namespace panal
