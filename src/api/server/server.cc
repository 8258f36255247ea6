// Implements Api: it registers the routes of all resources, and takes each request to its handler.
#include <algorithm>

#include "api/access/caller.h"
#include "api/access/gate.h"
#include "api/access/read_proxy.h"
#include "api/containers/attached_exits.h"
#include "api/server/engine_routes.h"
#include "api/task_proxy.h"
#include "base/log.h"
#include "base/text.h"
#include "node/swarm_node.h"

namespace panal {

Api::Api(ApiDeps deps) : deps_(std::move(deps)) {
  add_system_routes(*this);
  add_unsupported_routes(*this);  // Must precede DELETE /containers/{*}, which matches any path.
  add_event_routes(*this);
  add_disk_usage_routes(*this);
  add_container_create_route(*this);
  const auto exits = std::make_shared<AttachedExits>();
  add_container_routes(*this, exits);
  add_container_stream_routes(*this, exits);
  add_container_log_routes(*this);
  add_container_stats_routes(*this);
  add_exec_routes(*this);
  add_file_routes(*this);
  add_image_routes(*this);
  add_image_prune_routes(*this);
  add_image_transfer_routes(*this);
  add_search_routes(*this);
  add_network_routes(*this);
  add_volume_routes(*this);
  add_cluster_volume_routes(*this);
  add_removed_volume_routes(*this);
  add_local_copy_routes(*this);
  add_volume_data_routes(*this);
  add_volume_content_routes(*this);
  add_swarm_routes(*this);
  add_backup_routes(*this);
  add_node_routes(*this);
  add_path_routes(*this);
  add_floating_address_routes(*this);
  add_ingress_report_routes(*this);
  add_service_routes(*this);
  add_service_log_routes(*this);
  add_stack_routes(*this);
  add_task_routes(*this);
  add_secret_routes(*this);
  add_change_routes(*this);
  add_task_stats_routes(*this);
  add_node_resource_routes(*this);
  add_build_routes(*this);
  add_doctor_routes(*this);
  add_status_routes(*this);
  add_import_routes(*this);
  add_offsite_backup_routes(*this);
  add_alert_routes(*this);
  add_git_routes(*this);
  add_user_routes(*this);
  add_audit_routes(*this);
  route("GET", "/panal/routes", Access::kAdmin,
        [this](ApiDeps&, Call& call) { return call.reply_json(200, describe_routes()); });
  serve_forwarded_task_requests(*this);
  serve_forwarded_reads(*this);
}

void Api::route(std::string method, std::string pattern, Permission permission, Handler handler,
                RouteScope scope) {
  routes_.push_back(
      {std::move(method), split(pattern.substr(1), '/'), permission, std::move(handler), scope});
}

Json Api::describe_routes() const {
  JsonArray out;
  const auto add = [&out](const Route& route, const std::string& prefix, Access access) {
    out.push_back(JsonObject{{"Method", route.method},
                             {"Path", prefix + "/" + join(route.segments, "/")},
                             {"Access", kAccessNames[static_cast<size_t>(access)]}});
  };
  for (const Route& route : routes_) {
    add(route, "", route.permission.access);
    if (const auto access = engine_route_access(route.method, route.segments, route.permission))
      add(route, kEnginePrefix, *access);
  }
  return out;
}

// Returns the values of the pattern's placeholders, or nullopt if the path does not match.
static std::optional<std::vector<std::string>> match_path(const std::vector<std::string>& pattern,
                                                          const std::vector<std::string>& path) {
  std::vector<std::string> captures;
  auto next = path.begin();
  for (auto segment = pattern.begin(); segment != pattern.end(); ++segment) {
    if (next == path.end()) return std::nullopt;
    if (*segment == "{*}") {
      // Capture all segments except those that the rest of the pattern needs.
      const auto count = (path.end() - next) - (pattern.end() - segment - 1);
      if (count < 1) return std::nullopt;
      captures.push_back(join(std::vector<std::string>(next, next + count), "/"));
      next += count;
    } else if (*segment == "{}" && !next->empty()) {
      captures.push_back(*next++);
    } else if (*segment != *next++) {
      return std::nullopt;
    }
  }
  if (next != path.end()) return std::nullopt;
  return captures;
}

// Runs the route's handler. A request about another node or a task on it is forwarded to that node instead. A
// request that a manager forwarded may only address this node or its task containers.
Task<Result<>> Api::dispatch(const Route& route, Call& call, Origin origin) {
  call.redacts = must_redact(call.user, route.permission);
  // A manager has admitted the request that it forwards.
  if (call.user && origin != Origin::kManager) CO_TRYV(admit_request(deps_, call, route.permission));
  if (route.scope == RouteScope::kSwarmNodes) {
    CO_TRY(const bool was_forwarded, co_await forward_to_node(deps_, call, route.segments, origin));
    if (was_forwarded) co_return Result<>{};
  } else if (origin == Origin::kManager) {
    // A handler prefixes the IDs of new execs with this node's ID, so that managers can route later requests.
    call.node_id = deps_.swarm.node_id();
    CO_TRYV(route.scope == RouteScope::kSwarmTasks ? check_forwarded_request(deps_, call, route.segments)
                                                   : reject_forwarded_request(call));
  } else if (route.scope == RouteScope::kSwarmTasks) {
    CO_TRY(const bool was_forwarded, co_await forward_to_task(deps_, call, route.segments));
    if (was_forwarded) co_return Result<>{};
  }
  if (call.user) CO_TRYV(admit_on_node(deps_, call, route.permission));
  co_return co_await route.handler(deps_, call);
}

// Runs the matching route. An OPTIONS request without a route gets an empty response with status 200.
Task<Result<>> Api::route_request(Call& call, Origin origin) {
  const HttpRequest& request = call.request();
  CO_TRYV(check_api_version(request.api_version));
  if (origin == Origin::kContainer) {
    CO_TRY(const bool was_forwarded, co_await forward_read_to_manager(deps_, call));
    if (was_forwarded) co_return Result<>{};
  }
  auto path = split(std::string_view(request.path).substr(1), '/');
  const std::optional<std::string> node = take_engine_prefix(path);
  for (const Route& route : routes_) {
    if (route.method != request.method && !(request.method == "HEAD" && route.method == "GET")) continue;
    auto args = match_path(route.segments, path);
    if (!args) continue;
    const auto access =
        node ? engine_route_access(route.method, route.segments, route.permission) : std::nullopt;
    if (node && !access) break;
    call.args = std::move(*args);
    if (!call.args.empty()) call.object = call.arg();
    auto served = node && access ? serve_engine_route(deps_, call, route.handler, *node, *access, origin)
                                 : dispatch(route, call, origin);
    Result<> result = co_await std::move(served);
    if (origin != Origin::kManager) audit_request(deps_, call, route.segments, route.permission, result);
    co_return result;
  }

  if (node)
    co_return fail(Code::kNotFound, request.method + " /" + join(path, "/") +
                                        " is not available through /panal/nodes/NODE/engine");
  // Docker also responds with 404 if only the method is wrong.
  if (request.method != "OPTIONS") co_return fail(Code::kNotFound, "page not found");
  co_return co_await call.reply(200);
}

// Sends the error response, unless the handler has already started another one.
static Task<void> send_error(HttpExchange& http, const Error& error) {
  const int status = http_status(error.code);
  // No error can be sent once the response has started, so the log is its only record.
  const bool is_unexpected = status >= 500 || http.has_started();
  if (is_unexpected && error.code != Code::kCancelled && !http.is_closed()) {
    const HttpRequest& request = http.request();
    log::warn("request failed",
              {{"method", request.method}, {"path", request.path}, {"error", error.message}});
  }
  if (http.has_started()) co_return;
  // HTTP allows no body in a 304 response.
  std::string body = error.code == Code::kNotModified ? "" : error_json(error.message);
  co_await http.reply(status, std::move(body));
}

Task<void> Api::serve(HttpExchange& http, Origin origin, std::optional<Credential> credential) {
  const HttpRequest& request = http.request();
  const uint64_t id = ++request_count_;
  const MonoTime start = deps_.loop.now();
  // The query string and the body are never logged, because they can contain secrets such as build arguments.
  log::debug("request received", {{"request", id},
                                  {"method", request.method},
                                  {"path", request.path},
                                  {"version", request.api_version},
                                  {"remote", request.remote}});
  if (deps_.system_info.experimental) http.add_header("Docker-Experimental", "true");

  std::optional<ApiUser> user;
  Call call{http};
  Result<> result;
  if (credential || origin != Origin::kClient)
    result = co_await identify_caller(deps_, call, origin, std::move(credential), user);
  if (result) result = co_await route_request(call, origin);
  if (!result) {
    co_await send_error(http, result.error());
  } else if (!http.has_started()) {
    // A handler that succeeds without sending a response gets "204 No Content".
    co_await http.reply(204, "");
  }

  if (!log::enabled(log::Level::kDebug)) co_return;
  const std::string duration = format_go_duration(deps_.loop.now() - start);
  if (result) {
    log::debug("request completed", {{"request", id}, {"duration", duration}});
  } else {
    log::debug("request ended with an error", {{"request", id},
                                               {"duration", duration},
                                               {"status", http_status(result.error().code)},
                                               {"error", result.error().message}});
  }
}

}  // namespace panal
