// The container endpoints that list, inspect, update, remove and prune containers or change their state.
#include <algorithm>

#include "api/access/gate.h"
#include "api/api.h"
#include "api/body.h"
#include "api/containers/attached_exits.h"
#include "api/containers/view.h"
#include "base/port_range.h"
#include "base/text.h"
#include "engine/containers/transitions.h"
#include "engine/disk/disk_usage.h"
#include "model/container_json.h"
#include "recovery/backups.h"
#include "recovery/node/suspension.h"

namespace panal {

// The value of a port filter: "80", "80/udp" or "8000-8010/tcp".
struct PortFilter {
  PortRange ports;
  std::string protocol = "tcp";
};
static std::optional<PortFilter> parse_port_filter(const std::string& text) {
  PortFilter out;
  const size_t slash = text.find('/');
  if (slash != std::string::npos) out.protocol = lower(text.substr(slash + 1));
  const auto ports = PortRange::parse(text.substr(0, slash));
  if (!ports || (out.protocol != "tcp" && out.protocol != "udp" && out.protocol != "sctp"))
    return std::nullopt;
  out.ports = *ports;
  return out;
}

static Result<> check_filters(const Filters& filters) {
  const auto invalid = [](const std::string& key, const std::string& value) {
    return fail(Code::kInvalid, "invalid filter '" + key + "=" + value + "'");
  };
  for (const auto& value : filters.get("status"))
    if (Phase phase; !from_name(value, phase)) return invalid("status", value);
  for (const auto& value : filters.get("exited"))
    if (!parse_int(value)) return invalid("exited", value);
  for (const auto& value : filters.get("health"))
    if (value != "none" && value != "starting" && value != "healthy" && value != "unhealthy")
      return invalid("health", value);
  for (const auto& value : filters.get("is-task"))
    if (value != "true" && value != "false" && value != "1" && value != "0") return invalid("is-task", value);
  for (const auto& value : filters.get("panal.writes"))
    if (!value.starts_with('/')) return invalid("panal.writes", value);
  for (const char* key : {"publish", "expose"})
    for (const auto& value : filters.get(key))
      if (!parse_port_filter(value))
        return fail(Code::kInvalid, "invalid port '" + value + "' in filter '" + key + "'");
  return {};
}

// Applies the "publish" and "expose" filters. As in Docker, only running containers have ports, and a match
// of either filter is enough.
static bool matches_port_filters(const Filters& filters, const Container& c) {
  if (!filters.has("publish") && !filters.has("expose")) return true;
  if (!is_up(c.state.phase)) return false;
  const auto matches = [&](const char* key, int port, const std::string& protocol) {
    return filters.has(key) && filters.matches_any(key, [&](const std::string& value) {
      const auto filter = parse_port_filter(value);
      return filter && port >= filter->ports.first && port <= filter->ports.last &&
             protocol == filter->protocol;
    });
  };
  for (const auto& port : c.ports)
    if (matches("publish", port.host_port, port.protocol) || matches("expose", port.port, port.protocol))
      return true;
  return std::ranges::any_of(c.config.exposed_ports, [&](const auto& exposed) {
    const size_t slash = exposed.first.find('/');
    return matches("expose", exposed_port_number(exposed.first),
                   slash == std::string::npos ? "tcp" : exposed.first.substr(slash + 1));
  });
}

// Leaves "is-task", "panal.writes", "before" and "since" to handle_list_containers(). The "isolation" filter
// has no effect.
static bool matches_filters(ApiDeps& deps, const Filters& filters, const Container& c) {
  // Matches the container's image and the images that it was built on. A name that no longer resolves matches
  // the reference with which the container was created.
  const auto ancestor = [&](const std::string& value) {
    const auto image = deps.images.resolve(value);
    if (!image) return c.image_ref == value;
    for (auto it = deps.images.all().find(c.image_id); it != deps.images.all().end();
         it = deps.images.all().find(it->second.parent))
      if (image->multi ? image->multi->has_image(it->first) : it->first == image->id()) return true;
    return image->id() == c.image_id;
  };
  const auto is_on_network = [&](const std::string& value) {
    // A container has no endpoint record on these two networks, so its network mode decides.
    if (value == "none" ? is_on_none_network(c) : value == "host" && c.host.network_mode == value)
      return true;
    return std::ranges::any_of(c.networks, [&](const auto& n) {
      return n.first == value || n.second.network_id.starts_with(value);
    });
  };
  const auto has_mount = [&](const std::string& value) {
    return std::ranges::any_of(c.mounts, [&](const auto& m) {
      return m.name == value || m.destination == value || (m.type == "bind" && shown_source(m) == value);
    });
  };
  const auto joins = [&](const std::string& id) {
    return std::ranges::count(namespace_dependencies(c), id) > 0;
  };
  return filters.matches_regex("id", c.id) && filters.matches_any("panal.joins", joins) &&
         (filters.matches_regex("name", c.name) || filters.matches_regex("name", "/" + c.name)) &&
         filters.matches_exactly("status", std::string(name_of(c.state.phase))) &&
         (!filters.has("exited") || c.state.phase == Phase::kExited) &&
         filters.matches_exactly("exited", std::to_string(c.state.exit_code)) &&
         filters.matches_exactly("health", c.state.health.empty() ? "none" : c.state.health) &&
         filters.matches_any("network", is_on_network) && filters.matches_any("volume", has_mount) &&
         filters.matches_any("ancestor", ancestor) && filters.matches_labels("label", c.config.labels) &&
         matches_port_filters(filters, c);
}

// A list waits for no container. As in Docker, it shows one as running until its ports, addresses and mounts
// are released. `copy` holds the result in that case.
static const Container& listed_record(const LiveContainer& live, std::optional<Container>& copy) {
  if (!live.memory.exiting_run) return live.record;
  Container& running = copy.emplace(live.record);
  running.state = *live.memory.exiting_run;
  return running;
}

static Task<Result<>> handle_list_containers(ApiDeps& deps, Call& call) {
  CO_TRY(const Filters filters,
         Filters::parse(call.request(), {"id", "name", "label", "status", "exited", "health", "network",
                                         "volume", "ancestor", "before", "since", "is-task", "publish",
                                         "expose", "isolation", "panal.joins", "panal.writes"}));
  CO_TRYV(check_filters(filters));
  const int64_t limit = parse_int(call.request().param("limit", "0")).value_or(0);
  // As in Docker, a limit or a status filter also selects stopped containers.
  const bool all = call.request().flag("all") || limit > 0 || filters.has("status");
  const auto is_visible = [&](const Container& c) { return sees_container(rights_of(deps, call.user), c); };
  std::vector<LivePtr> found;
  std::optional<Container> copy;
  for (const auto& [id, live] : deps.containers.all()) {
    const Container& c = listed_record(*live, copy);
    if (c.is_system || (!all && !is_running(c.state.phase))) continue;
    if (filters.has("is-task") &&
        (filters.get("is-task")[0] == "true" || filters.get("is-task")[0] == "1") != c.managed_by_swarm)
      continue;
    if (matches_filters(deps, filters, c) && is_visible(c)) found.push_back(live);
  }
  if (filters.has("panal.writes"))
    for (const LivePtr& live : std::exchange(found, {}))
      if (co_await writes_below(deps.backups->context().engine, live, filters.get("panal.writes")))
        found.push_back(live);
  for (const char* key : {"before", "since"})
    for (const auto& name : filters.get(key)) {
      CO_TRY(const LivePtr boundary, deps.containers.find(name));
      if (!is_visible(boundary->record)) co_return fail(Code::kNotFound, "No such container: " + name);
      std::erase_if(found, [&](const LivePtr& l) {
        return std::string(key) == "before" ? l->record.created >= boundary->record.created
                                            : l->record.created <= boundary->record.created;
      });
    }
  std::ranges::sort(found,
                    [](const LivePtr& a, const LivePtr& b) { return a->record.created > b->record.created; });
  if (limit > 0 && found.size() > static_cast<size_t>(limit)) found.resize(static_cast<size_t>(limit));
  JsonArray out;
  const LinkNames links = deps.containers.links().names();
  for (const auto& live : found) {
    const Container& c = listed_record(*live, copy);
    Json summary = container_summary(deps, c, links);
    adapt_container_summary(c, api_minor_version(call.request()), summary);
    if (call.request().flag("size")) co_await add_sizes(deps, live, summary);
    out.push_back(std::move(summary));
  }
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_inspect_container(std::shared_ptr<AttachedExits> exits, ApiDeps& deps,
                                               Call& call) {
  CO_TRY(const LivePtr live, exits->find(deps.containers, call.arg()));
  co_await wait_for_transition(deps.loop, live);
  Json out = container_inspect(deps, *live);
  adapt_container_inspect(live->record, api_minor_version(call.request()), out);
  if (call.request().flag("size")) co_await add_sizes(deps, live, out);
  co_return co_await call.reply_json(200, out);
}

// Parses ?t=, the seconds to wait before the container is killed. Returns nullopt if it is absent, and -1,
// which means no limit, for any negative value.
static Result<std::optional<int>> parse_stop_timeout(const HttpRequest& request) {
  const std::string text = request.param("t");
  if (text.empty()) return std::nullopt;
  const auto n = parse_int(text);
  if (!n) return fail(Code::kInvalid, "strconv.Atoi: parsing \"" + text + "\": invalid syntax");
  return static_cast<int>(std::clamp<int64_t>(*n, -1, 1'000'000));
}

// Returns ?signal=, which API 1.42 added. An empty string selects the container's stop signal.
static std::string stop_signal_param(const HttpRequest& request) {
  return api_minor_version(request) < 42 ? "" : request.param("signal");
}

static Task<Result<>> handle_start(ApiDeps& deps, Call& call) {
  constexpr int64_t kMaxEmptyBody = 7;  // "{}" or "null", with white space
  if (parse_int(call.request().header("content-length")).value_or(0) > kMaxEmptyBody)
    co_return fail(
        Code::kInvalid,
        "starting container with non-empty request body was deprecated since API v1.22 and removed in v1.24");
  if (!call.request().param("checkpoint").empty())
    co_return fail(Code::kInvalid, "starting a container from a checkpoint is not supported");
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  co_await wait_for_backup_pause(deps.backups->context().engine, live);
  co_return co_await deps.containers.lifecycle().start(live);
}
static Task<Result<>> handle_stop(ApiDeps& deps, Call& call) {
  CO_TRY(const auto timeout, parse_stop_timeout(call.request()));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  CO_TRYV(cancel_restart_after_backup(deps.backups->context().engine, live->record));
  co_return co_await deps.containers.lifecycle().stop(live, timeout, stop_signal_param(call.request()));
}
static Task<Result<>> handle_restart(ApiDeps& deps, Call& call) {
  CO_TRY(const auto timeout, parse_stop_timeout(call.request()));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  co_return co_await deps.containers.lifecycle().restart(live, timeout, stop_signal_param(call.request()));
}
static Task<Result<>> handle_kill(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  co_return co_await deps.containers.lifecycle().kill(live, call.request().param("signal"));
}
static Task<Result<>> handle_pause(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  co_return co_await deps.containers.lifecycle().pause(live);
}
static Task<Result<>> handle_unpause(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  co_return co_await deps.containers.lifecycle().unpause(live);
}
static Task<Result<>> handle_rename(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  co_return co_await deps.containers.updates().rename(live, call.request().param("name"));
}

struct RejoinRequest {
  std::string from, to;
};
template <class A>
void fields(A& a, RejoinRequest& request) {
  a("From", request.from);
  a("To", request.to);
}

static Task<Result<>> handle_rejoin(ApiDeps& deps, Call& call) {
  CO_TRY(const Json body, co_await read_json_body(call));
  CO_TRY(const auto request, from_json<RejoinRequest>(body));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  co_return co_await deps.containers.updates().rejoin(live, request.from, request.to);
}

static constexpr const char* kImmutableFields[] = {
    "CgroupParent",      "Devices",          "DeviceCgroupRules", "DeviceRequests",
    "KernelMemoryTCP",   "MemorySwappiness", "OomKillDisable",    "Init",
    "Ulimits",           "CpuCount",         "CpuPercent",        "IOMaximumIOps",
    "IOMaximumBandwidth"};

template <class A>
void fields(A& a, UpdateRequest& request) {
  HostConfig& h = request.limits;
  a("CpuShares", h.cpu_shares);
  a("Memory", h.memory);
  a("NanoCpus", h.nano_cpus);
  a("CpuPeriod", h.cpu_period);
  a("CpuQuota", h.cpu_quota);
  a("CpusetCpus", h.cpuset_cpus);
  a("CpusetMems", h.cpuset_mems);
  a("MemoryReservation", h.memory_reservation);
  a("MemorySwap", h.memory_swap);
  a("PidsLimit", h.pids_limit);
  a("RestartPolicy", request.restart_policy);
  a("BlkioWeight", h.blkio.weight);
  a("CpuRealtimePeriod", h.cpu_rt_period);
  a("CpuRealtimeRuntime", h.cpu_rt_runtime);
  a("BlkioWeightDevice", request.weights);
  a("BlkioDeviceReadBps", request.read_bps);
  a("BlkioDeviceWriteBps", request.write_bps);
  a("BlkioDeviceReadIOps", request.read_iops);
  a("BlkioDeviceWriteIOps", request.write_iops);
  for (const char* name : kImmutableFields)
    a.reject(name, "it cannot be changed after the container is created");
}

// Removes the immutable fields that have their current value from an update, so that they are not rejected. A
// client that changes one limit may send back everything that inspect returned.
static void drop_unchanged_fields(Json& body, const HostConfig& current) {
  const Json inspected = to_json(current);
  for (const char* name : kImmutableFields) {
    const Json* requested = body.get_object().if_contains(name);
    const Json* existing = inspected.get_object().if_contains(name);
    if (requested && existing && *requested == *existing) body.get_object().erase(name);
  }
}

static Task<Result<>> handle_update_container(ApiDeps& deps, Call& call) {
  CO_TRY(Json body, co_await read_json_body(call));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  drop_unchanged_fields(body, live->record.host);
  if (api_minor_version(call.request()) >= 52)
    body.get_object().erase("KernelMemoryTCP");  // removed in API 1.52
  CO_TRY(auto request, from_json<UpdateRequest>(body));
  if (api_minor_version(call.request()) < 40) request.limits.pids_limit.reset();  // added in API 1.40
  CO_TRY(auto warnings, co_await deps.containers.updates().update(live, std::move(request)));
  co_return co_await call.reply_json(200, JsonObject{{"Warnings", null_if_empty(warnings)}});
}

static Task<Result<>> handle_remove_container(std::shared_ptr<AttachedExits> exits, ApiDeps& deps,
                                              Call& call) {
  exits->forget(call.arg());
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  // With ?link, the name is that of a legacy link such as "web/db", and only the link is removed.
  if (call.request().flag("link")) co_return co_await deps.containers.updates().remove_link(call.arg());
  co_return co_await deps.containers.lifecycle().remove(live, call.request().flag("force"),
                                                        call.request().flag("v"));
}

static Task<Result<>> prune_containers(ApiDeps& deps, Call& call) {
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"label", "label!", "until"}));
  CO_TRY(const auto until, filters.until(deps.loop.wall_now()));
  const std::set<std::string> suspended = list_suspended(deps.backups->context().engine);
  std::vector<LivePtr> candidates;
  for (const auto& [id, live] : deps.containers.all()) {
    const Phase phase = live->record.state.phase;
    if (phase != Phase::kCreated && phase != Phase::kExited && phase != Phase::kDead) continue;
    if (live->record.is_system || !filters.matches_prune_labels(live->record.config.labels)) continue;
    if (suspended.contains(id)) continue;
    if (!until || live->record.created < *until) candidates.push_back(live);
  }
  JsonArray deleted;
  int64_t reclaimed = 0;
  for (const auto& live : candidates) {
    // "diff" is the container's writable layer.
    const int64_t size = co_await deps.layers.disk_usage(deps.containers.rootfs(live->record) + "/diff");
    const int64_t logs = co_await log_bytes(deps.loop, deps.containers, live->record);
    // A container that cannot be removed, for example because it has been started meanwhile, is skipped.
    auto result = co_await deps.containers.lifecycle().remove(live, /*force=*/false, /*volumes=*/false);
    if (!result) continue;
    deleted.push_back(Json(live->record.id));
    reclaimed += size + logs;
  }
  deps.events.publish("container", "prune", "", {{"reclaimed", std::to_string(reclaimed)}});
  co_return co_await call.reply_json(
      200, JsonObject{{"ContainersDeleted", null_if_empty(deleted)}, {"SpaceReclaimed", reclaimed}});
}

static Task<Result<>> handle_resize(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  CO_TRY(const auto size, terminal_size(call.request()));
  co_await wait_for_transition(deps.loop, live);
  CO_TRYV(deps.containers.streams().resize(live, size.rows, size.columns));
  co_return co_await call.reply(200);
}

void add_container_routes(Api& api, const std::shared_ptr<AttachedExits>& exits) {
  // Inspect and remove use "{*}", because the name of a legacy link contains a slash.
  api.route("GET", "/containers/json", Access::kRead, handle_list_containers);
  api.route("POST", "/containers/prune", Access::kAdmin, prune_containers);
  api.route("GET", "/containers/{*}/json", {Access::kRead, Subject::kContainer},
            std::bind_front(handle_inspect_container, exits), RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/start", Access::kAdmin, handle_start, RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/stop", {Access::kControl, Subject::kContainer}, handle_stop,
            RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/restart", {Access::kControl, Subject::kContainer}, handle_restart,
            RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/kill", {Access::kControl, Subject::kContainer}, handle_kill,
            RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/pause", {Access::kControl, Subject::kContainer}, handle_pause,
            RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/unpause", {Access::kControl, Subject::kContainer}, handle_unpause,
            RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/update", Access::kAdmin, handle_update_container,
            RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/rename", Access::kAdmin, handle_rename, RouteScope::kSwarmTasks);
  api.route("POST", "/panal/containers/{}/rejoin", Access::kAdmin, handle_rejoin);
  api.route("POST", "/containers/{}/resize", {Access::kControl, Subject::kContainer}, handle_resize,
            RouteScope::kSwarmTasks);
  api.route("DELETE", "/containers/{*}", Access::kAdmin, std::bind_front(handle_remove_container, exits),
            RouteScope::kSwarmTasks);
}

}  // namespace panal
