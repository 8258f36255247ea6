#include "cli/ui/http/request_guard.h"

#include <algorithm>
#include <vector>

#include "base/host_port.h"
#include "base/text.h"

namespace panal::cli {

static bool is_under_path(const std::string& path, std::string_view prefix) {
  return path == prefix || (path.starts_with(prefix) && path[prefix.size()] == '/');
}

bool needs_token(const HttpRequest& request) {
  return is_under_path(request.path, "/engine") || is_under_path(request.path, "/lab") ||
         is_under_path(request.path, "/stacks");
}

bool is_websocket(const HttpRequest& request) { return lower(request.header("upgrade")) == "websocket"; }

bool is_form(const HttpRequest& request) {
  return lower(request.header("content-type")).starts_with("application/x-www-form-urlencoded");
}

std::vector<std::string> host_header_values(const std::string& address, uint16_t port) {
  std::vector<std::string> out = {address + ":" + std::to_string(port)};
  // Browsers omit the default port.
  if (port == 80) out.push_back(address);
  return out;
}

// A script cannot set the headers of a WebSocket handshake, so the token is sent as a subprotocol.
std::string session_token(const HttpRequest& request) {
  if (!is_websocket(request)) return request.header("x-panal-session");
  const auto protocols = split(request.header("sec-websocket-protocol"), ',');
  const bool has_token = protocols.size() == 2 && trim(protocols[0]) == "panal";
  return has_token ? std::string(trim(protocols[1])) : "";
}

// Rejects a Host header that is not in `hosts`. This prevents DNS rebinding, in which another website's name
// resolves to this machine.
static std::optional<Error> check_host(const HttpRequest& request, const std::vector<std::string>& hosts) {
  if (std::ranges::find(hosts, lower(request.header("host"))) != hosts.end()) return std::nullopt;
  return Error{Code::kForbidden, "invalid Host header: open the web UI at http://" + hosts.front()};
}

static std::optional<Error> check_origin(const HttpRequest& request) {
  const std::string origin = request.header("origin");
  if (origin.empty() || origin == "http://" + lower(request.header("host"))) return std::nullopt;
  return Error{Code::kForbidden, "requests from other websites are not allowed"};
}

std::optional<Error> check_host_and_origin(const HttpRequest& request,
                                           const std::vector<std::string>& hosts) {
  auto error = check_host(request, hosts);
  return error ? error : check_origin(request);
}

std::optional<Error> check_request(const HttpRequest& request, uint16_t port,
                                   const Authenticator& authenticator) {
  auto hosts = host_header_values("127.0.0.1", port);
  for (const auto& host : host_header_values("localhost", port)) hosts.push_back(host);
  // Through `ssh -L`, the browser connects to another port.
  if (const auto requested = parse_host_port(request.header("host"), port))
    for (const char* name : {"127.0.0.1", "localhost", "::1"})
      hosts.push_back(HostPort{name, requested->port}.text());
  // The launcher's local file has the origin "null". Other sites can send that origin too, but they do not
  // know the key.
  const bool is_launcher_form = request.header("origin") == "null" && request.path == "/session" &&
                                request.method == "POST" && is_form(request);
  if (auto error = is_launcher_form ? check_host(request, hosts) : check_host_and_origin(request, hosts))
    return error;
  if (needs_token(request) && !authenticator.is_valid_token(session_token(request)))
    return Error{Code::kUnauthorized, "not logged in: enter the access code that panal ui printed"};
  return std::nullopt;
}

}  // namespace panal::cli
