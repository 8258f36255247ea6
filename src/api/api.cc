#include "api/api.h"

#include <algorithm>

#include "api/cluster/task_proxy.h"
#include "api/ui/node_query.h"
#include "api/ui/routes.h"
#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "node/swarm_node.h"

namespace panal {

std::string error_json(std::string_view message) { return dump(JsonObject{{"message", message}}) + "\n"; }

Api::Api(ApiParts parts) : parts_(std::move(parts)) {
  add_system_routes(*this);
  add_refused_routes(*this);  // before DELETE /containers/{*}, which matches any path
  add_event_routes(*this);
  add_disk_usage_routes(*this);
  add_container_routes(*this);
  add_container_stream_routes(*this);
  add_container_log_routes(*this);
  add_container_stats_routes(*this);
  add_exec_routes(*this);
  add_file_routes(*this);
  add_image_routes(*this);
  add_image_transfer_routes(*this);
  add_search_routes(*this);
  add_network_routes(*this);
  add_volume_routes(*this);
  if (parts_.swarm) {
    add_swarm_routes(*this);
    add_service_routes(*this);
    add_task_request_routes(*this);
    add_change_routes(*this);
    add_figure_routes(*this);
    add_holding_routes(*this);
    serve_looks(parts_);
  }
  add_build_routes(*this);
  add_build_kit_routes(*this);
  add_page_file_routes(*this);
}

void Api::route(std::string method, std::string pattern, Handler handler, Reach reach) {
  routes_.push_back({std::move(method), split(pattern.substr(1), '/'), std::move(handler), reach});
}

const Api::Route* Api::match(const std::string& method, const std::string& path,
                             std::vector<std::string>& args) const {
  const auto words = split(std::string_view(path).substr(1), '/');
  for (const auto& route : routes_) {
    std::vector<std::string> found;
    size_t w = 0;
    bool ok = true;
    for (size_t p = 0; p < route.parts.size() && ok; ++p) {
      if (route.parts[p] == "{*}") {  // takes as many words as leave enough for the rest of the pattern
        const size_t rest = route.parts.size() - p - 1;
        if (words.size() < w + rest + 1) {
          ok = false;
          break;
        }
        const size_t take = words.size() - w - rest;
        std::vector<std::string> taken(words.begin() + static_cast<long>(w),
                                       words.begin() + static_cast<long>(w + take));
        found.push_back(join(taken, "/"));
        w += take;
      } else if (w >= words.size()) {
        ok = false;
      } else if (route.parts[p] == "{}") {
        ok = !words[w].empty();
        found.push_back(words[w++]);
      } else {
        ok = route.parts[p] == words[w++];
      }
    }
    if (!ok || w != words.size()) continue;
    if (route.method != method && !(method == "HEAD" && route.method == "GET")) continue;
    args = std::move(found);
    return &route;
  }
  return nullptr;
}

// "1.43" -> 1043; 0 when it is not a version.
static int version_number(const std::string& text) {
  const auto parts = split(text, '.');
  if (parts.size() != 2) return 0;
  const auto major = parse_int(parts[0]), minor = parse_int(parts[1]);
  return major && minor && *minor < 1000 ? static_cast<int>(*major * 1000 + *minor) : 0;
}

int api_minor(const HttpRequest& request) {
  return version_number(request.api_version.empty() ? kApiVersion : request.api_version) % 1000;
}

Task<Result<>> Api::answer(const Route& route, Call& call, From from) {
  if (from == From::kManager) {
    call.node = parts_.swarm->node_id();
    CO_TRYV(route.reach == Reach::kTasks ? check_of_task(*this, call, route.parts) : not_of_tasks(call));
  } else if (route.reach == Reach::kTasks && parts_.swarm) {
    CO_TRY(const bool answered, co_await pass_to_task(*this, call, route.parts));
    if (answered) co_return Result<>{};
  }
  co_return co_await route.handler(call);
}

Task<void> Api::handle(HttpExchange& http, From from) {
  const HttpRequest& request = http.request();
  log::debug("msg=\"calling\" method={} path=\"{}\" version={} remote={}", request.method, request.path,
             request.api_version, request.remote);
  if (parts_.facts.experimental) http.add_header("Docker-Experimental", "true");
  if (!request.api_version.empty()) {
    const int version = version_number(request.api_version);
    if (version < version_number(kMinApiVersion)) {
      co_await http.reply(400, error_json("client version " + request.api_version +
                                          " is too old. Minimum supported API version is " + kMinApiVersion +
                                          ", please upgrade your client to a newer version"));
      co_return;
    }
    if (version > version_number(kApiVersion)) {
      co_await http.reply(400, error_json("client version " + request.api_version +
                                          " is too new. Maximum supported API version is " + kApiVersion));
      co_return;
    }
  }
  Call call{http, {}};
  const Route* route = match(request.method, request.path, call.args);
  if (!route) {
    if (request.method == "OPTIONS")
      co_await http.reply(200, "");
    else
      co_await http.reply(404, error_json("page not found"));  // Docker's answer to a wrong method, too
    co_return;
  }
  auto done = co_await answer(*route, call, from);
  if (done) {
    if (!http.started()) co_await http.reply(204, "");
    co_return;
  }
  const Error& error = done.error();
  if ((http_status(error.code) >= 500 || http.started()) && error.code != Code::kCancelled && !http.closed())
    log::warn("msg=\"request failed\" method={} path={} error=\"{}\"", request.method, request.path,
              error.message);
  if (http.started()) co_return;
  if (error.code == Code::kNotModified)
    co_await http.reply(304, "");
  else
    co_await http.reply(http_status(error.code), error_json(error.message));
}

}  // namespace panal
