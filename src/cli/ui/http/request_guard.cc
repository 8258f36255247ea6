#include "cli/ui/http/request_guard.h"

#include <algorithm>
#include <vector>

#include "base/host_port.h"
#include "base/text.h"

namespace panal::cli {

bool needs_token(const HttpRequest& request) {
  return web::is_under_path(request.path, web::kEnginePrefix) || web::is_under_path(request.path, "/lab") ||
         web::is_under_path(request.path, "/stacks");
}

bool is_form(const HttpRequest& request) {
  return lower(request.header("content-type")).starts_with("application/x-www-form-urlencoded");
}

std::vector<std::string> host_header_values(const std::string& address, uint16_t port) {
  std::vector<std::string> out = {address + ":" + std::to_string(port)};
  // Browsers omit the default port.
  if (port == 80) out.push_back(address);
  return out;
}

// Rejects a Host header that is not in `hosts`. This prevents DNS rebinding, in which another website's name
// resolves to this machine.
static std::optional<Error> check_host(const HttpRequest& request, const std::vector<std::string>& hosts) {
  if (std::ranges::find(hosts, lower(request.header("host"))) != hosts.end()) return std::nullopt;
  return Error{Code::kForbidden, "invalid Host header: open the web UI at http://" + hosts.front()};
}

std::optional<Error> check_host_and_origin(const HttpRequest& request,
                                           const std::vector<std::string>& hosts) {
  auto error = check_host(request, hosts);
  return error ? error : web::check_origin(request, "http");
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
  if (needs_token(request) && !authenticator.is_valid_token(web::session_token(request)))
    return Error{Code::kUnauthorized, "not logged in: enter the access code that panal ui printed"};
  return std::nullopt;
}

}  // namespace panal::cli
