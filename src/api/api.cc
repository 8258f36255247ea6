#include "api/api.h"

#include <algorithm>

#include "api/task_proxy.h"
#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "node/swarm_node.h"

namespace panal {

std::string error_json(std::string_view message) { return dump(JsonObject{{"message", message}}) + "\n"; }

Api::Api(ApiDeps deps) : deps_(std::move(deps)) {}

void Api::route(std::string method, std::string pattern, Handler handler, RouteScope scope) {
  routes_.push_back({std::move(method), split(pattern.substr(1), '/'), std::move(handler), scope});
}

const Api::Route* Api::match_route(const std::string& method, const std::string& path,
                                   std::vector<std::string>& args) const {
  const auto segments = split(std::string_view(path).substr(1), '/');
  for (const auto& route : routes_) {
    std::vector<std::string> captures;
    size_t position = 0;
    bool is_match = true;
    for (size_t index = 0; index < route.segments.size() && is_match; ++index) {
      // Capture all segments except those that the rest of the pattern needs.
      if (route.segments[index] == "{*}") {
        const size_t rest = route.segments.size() - index - 1;
        if (segments.size() < position + rest + 1) {
          is_match = false;
          break;
        }
        const size_t count = segments.size() - position - rest;
        std::vector<std::string> captured(segments.begin() + static_cast<long>(position),
                                          segments.begin() + static_cast<long>(position + count));
        captures.push_back(join(captured, "/"));
        position += count;
      } else if (position >= segments.size()) {
        is_match = false;
      } else if (route.segments[index] == "{}") {
        is_match = !segments[position].empty();
        captures.push_back(segments[position++]);
      } else {
        is_match = route.segments[index] == segments[position++];
      }
    }
    if (!is_match || position != segments.size()) continue;
    if (route.method != method && !(method == "HEAD" && route.method == "GET")) continue;
    args = std::move(captures);
    return &route;
  }
  return nullptr;
}

// Converts "1.43" to 1043. Returns 0 if the text is not a version.
static int parse_api_version(const std::string& text) {
  const auto parts = split(text, '.');
  if (parts.size() != 2) return 0;
  const auto major = parse_int(parts[0]), minor = parse_int(parts[1]);
  return major && minor && *minor < 1000 ? static_cast<int>(*major * 1000 + *minor) : 0;
}

int api_minor_version(const HttpRequest& request) {
  return parse_api_version(request.api_version.empty() ? kApiVersion : request.api_version) % 1000;
}

// Runs the route's handler. A request about a task on another node is forwarded to that node instead. A
// request that a manager forwarded may only address task containers.
Task<Result<>> Api::dispatch(const Route& route, Call& call, Origin origin) {
  if (origin == Origin::kManager) {
    call.node_id = deps_.swarm->node_id();
    CO_TRYV(route.scope == RouteScope::kSwarmTasks ? check_forwarded_request(*this, call, route.segments)
                                                   : reject_forwarded_request(call));
  } else if (route.scope == RouteScope::kSwarmTasks && deps_.swarm) {
    CO_TRY(const bool was_forwarded, co_await forward_to_task(*this, call, route.segments));
    if (was_forwarded) co_return Result<>{};
  }
  co_return co_await route.handler(call);
}

Task<void> Api::handle(HttpExchange& http, Origin origin) {
  const HttpRequest& request = http.request();
  log::debug("msg=\"calling\" method={} path=\"{}\" version={} remote={}", request.method, request.path,
             request.api_version, request.remote);
  if (deps_.system_info.experimental) http.add_header("Docker-Experimental", "true");
  if (!request.api_version.empty()) {
    const int version = parse_api_version(request.api_version);
    if (version < parse_api_version(kMinApiVersion)) {
      co_await http.reply(400, error_json("client version " + request.api_version +
                                          " is too old. Minimum supported API version is " + kMinApiVersion +
                                          ", please upgrade your client to a newer version"));
      co_return;
    }
    if (version > parse_api_version(kApiVersion)) {
      co_await http.reply(400, error_json("client version " + request.api_version +
                                          " is too new. Maximum supported API version is " + kApiVersion));
      co_return;
    }
  }
  Call call{http, {}};
  const Route* route = match_route(request.method, request.path, call.args);
  if (!route) {
    if (request.method == "OPTIONS") co_await http.reply(200, "");
    // Docker also sends this for a wrong method.
    else
      co_await http.reply(404, error_json("page not found"));
    co_return;
  }
  auto result = co_await dispatch(*route, call, origin);
  if (result) {
    if (!http.has_started()) co_await http.reply(204, "");
    co_return;
  }
  const Error& error = result.error();
  if ((http_status(error.code) >= 500 || http.has_started()) && error.code != Code::kCancelled &&
      !http.is_closed())
    log::warn("msg=\"request failed\" method={} path={} error=\"{}\"", request.method, request.path,
              error.message);
  if (http.has_started()) co_return;
  if (error.code == Code::kNotModified)
    co_await http.reply(304, "");
  else
    co_await http.reply(http_status(error.code), error_json(error.message));
}

}  // namespace panal
