#include "web/request_guard.h"

#include <algorithm>

#include "base/text.h"

namespace panal::web {

bool is_under_path(const std::string& path, std::string_view prefix) {
  return path == prefix || (path.starts_with(prefix) && path[prefix.size()] == '/');
}

bool is_websocket(const HttpRequest& request) { return lower(request.header("upgrade")) == "websocket"; }

// A script cannot set the headers of a WebSocket handshake, so the token is sent as a subprotocol.
std::string session_token(const HttpRequest& request) {
  if (!is_websocket(request)) return request.header("x-panal-session");
  const auto protocols = split(request.header("sec-websocket-protocol"), ',');
  const bool has_token = protocols.size() == 2 && trim(protocols[0]) == "panal";
  return has_token ? std::string(trim(protocols[1])) : "";
}

bool is_private_header(std::string_view name) {
  constexpr auto kPrivate =
      std::to_array<std::string_view>({"cookie", "expect", "origin", "referer", "sec-websocket-protocol",
                                       "x-panal-login", "x-panal-session"});
  return std::ranges::find(kPrivate, name) != kPrivate.end();
}

bool is_upgrade_header(std::string_view name) {
  return name == "upgrade" || name.starts_with("sec-websocket-");
}

std::optional<Error> check_origin(const HttpRequest& request, std::string_view scheme) {
  const std::string origin = request.header("origin");
  if (origin.empty() || origin == std::string(scheme) + "://" + lower(request.header("host")))
    return std::nullopt;
  return Error{Code::kForbidden, "requests from other websites are not allowed"};
}

bool secrets_match(std::string_view secret, std::string_view given) {
  if (secret.empty() || secret.size() != given.size()) return false;
  unsigned char difference = 0;
  for (size_t i = 0; i < secret.size(); ++i)
    difference = static_cast<unsigned char>(difference | (secret[i] ^ given[i]));
  return difference == 0;
}

}  // namespace panal::web
