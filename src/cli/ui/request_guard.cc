#include "cli/ui/request_guard.h"

#include <algorithm>
#include <vector>

#include "base/text.h"

namespace panal::cli {

static bool is_below(const std::string& path, std::string_view folder) {
  return path == folder || (path.starts_with(folder) && path[folder.size()] == '/');
}

bool needs_token(const HttpRequest& r) {
  return is_below(r.path, "/engine") || is_below(r.path, "/lab") || is_below(r.path, "/stacks");
}

bool is_websocket(const HttpRequest& r) { return lower(r.header("upgrade")) == "websocket"; }

bool is_form(const HttpRequest& r) {
  return lower(r.header("content-type")).starts_with("application/x-www-form-urlencoded");
}

std::vector<std::string> hosts_of(const std::string& address, uint16_t port) {
  std::vector<std::string> out = {address + ":" + std::to_string(port)};
  if (port == 80) out.push_back(address);
  return out;
}

// Browsers let a page choose the protocols of a WebSocket, but none of its headers.
std::string token_of(const HttpRequest& r) {
  if (!is_websocket(r)) return r.header("x-panal-session");
  const auto protocols = split(r.header("sec-websocket-protocol"), ',');
  const bool is_ours = protocols.size() == 2 && trim(protocols[0]) == "panal";
  return is_ours ? std::string(trim(protocols[1])) : "";
}

// A name that somebody else has pointed at this machine is none of the hosts.
static std::optional<Error> refusal_of_name(const HttpRequest& r, const std::vector<std::string>& hosts) {
  if (std::ranges::find(hosts, lower(r.header("host"))) != hosts.end()) return std::nullopt;
  return Error{Code::kForbidden, "invalid Host header: open the web UI at http://" + hosts.front()};
}

static std::optional<Error> refusal_of_origin(const HttpRequest& r) {
  const std::string origin = r.header("origin");
  if (origin.empty() || origin == "http://" + lower(r.header("host"))) return std::nullopt;
  return Error{Code::kForbidden, "requests from other websites are not allowed"};
}

std::optional<Error> refusal_of_others(const HttpRequest& r, const std::vector<std::string>& hosts) {
  auto why = refusal_of_name(r, hosts);
  return why ? why : refusal_of_origin(r);
}

std::optional<Error> refusal(const HttpRequest& r, uint16_t port, const Entrance& entrance) {
  auto hosts = hosts_of("127.0.0.1", port);
  for (const auto& host : hosts_of("localhost", port)) hosts.push_back(host);
  // The private file that opens the browser has no origin. Nor have forms that others may make: they know no
  // key.
  const bool is_opening =
      r.header("origin") == "null" && r.path == "/session" && r.method == "POST" && is_form(r);
  if (auto why = is_opening ? refusal_of_name(r, hosts) : refusal_of_others(r, hosts)) return why;
  if (needs_token(r) && !entrance.knows(token_of(r)))
    return Error{Code::kUnauthorized, "not logged in: enter the access code that panal ui printed"};
  return std::nullopt;
}

}  // namespace panal::cli
