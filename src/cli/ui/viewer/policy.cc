#include "cli/ui/viewer/policy.h"

#include <algorithm>

#include "base/text.h"
#include "cli/ui/http/request_guard.h"

namespace panal::cli {

// Returns the daemon's target for a request for task stats, or an empty string if the request is not allowed.
// It must select exactly one service or node, and have no other parameters.
static std::string stats_target(const HttpRequest& request) {
  const bool has_one_selector =
      request.query.size() == 1 && (request.query.contains("service") || request.query.contains("node"));
  if (!has_one_selector) return "";
  const auto& [selector, id] = *request.query.begin();
  return "/panal/figures?" + selector + "=" + url_encode(id);
}

// Returns an empty ViewerRequest if viewers may not use the route.
static ViewerRequest match_viewer_route(const HttpRequest& request) {
  if (request.path == "/") return {.file = "index.html"};
  const std::string name = request.path.substr(std::min<size_t>(1, request.path.size()));
  if (std::ranges::find(kViewerFiles, name) != kViewerFiles.end()) return {.file = name};
  // The query is dropped, so that viewers cannot make all nodes probe each other.
  if (request.path == "/engine/panal/status") return {.target = "/panal/status", .needs_filter = true};
  if (!web::is_websocket(request)) return {};
  // /panal/changes streams the cluster state, which contains private text such as labels. /panal/figures
  // streams the resource usage of tasks.
  if (request.path == "/engine/panal/changes") return {.target = "/panal/changes", .needs_filter = true};
  if (request.path == "/engine/panal/figures") return {.target = stats_target(request)};
  return {};
}

Result<ViewerRequest> authorize_viewer(const HttpRequest& request, const ViewerAccess& access) {
  if (auto error = check_host_and_origin(request, access.hosts)) return fail(std::move(*error));
  ViewerRequest allowed =
      request.method == "GET" && !request.has_body ? match_viewer_route(request) : ViewerRequest{};
  if (allowed.file.empty() && allowed.target.empty()) return fail(Code::kForbidden, "this view is read-only");
  // Static files need no key: it is in the URL's fragment, which only the loaded script can send.
  if (allowed.file.empty() && !web::secrets_match(access.key, web::session_token(request)))
    return fail(Code::kUnauthorized,
                "the key is missing or wrong: open the complete URL that panal ui --show printed");
  return allowed;
}

}  // namespace panal::cli
