// The rules for a browser's requests that the daemon and `panal ui` share. All functions are pure.
#pragma once
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "io/stream.h"

namespace panal::web {

// Every response has these headers. The web UI can only load from and connect to its own server, and other
// origins cannot embed or read it.
inline constexpr std::array<std::pair<const char*, const char*>, 5> kSecurityHeaders = {{
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
     "font-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'"},
    {"X-Content-Type-Options", "nosniff"},
    {"Referrer-Policy", "no-referrer"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"Cache-Control", "no-cache"},
}};

// The web UI finds the daemon's API below this path.
inline constexpr std::string_view kEnginePrefix = "/engine";

bool is_under_path(const std::string& path, std::string_view prefix);
bool is_websocket(const HttpRequest& request);
// Returns the session token or viewer key of a request.
std::string session_token(const HttpRequest& request);
// Whether a header is only for the web UI's server, which must not pass it on.
bool is_private_header(std::string_view name);
// Whether a header belongs to the handshake of a WebSocket, or of another protocol.
bool is_upgrade_header(std::string_view name);
// Returns an error unless `Origin` is absent or names this server. `scheme` is "http" or "https".
std::optional<Error> check_origin(const HttpRequest& request, std::string_view scheme);
// Compares in constant time. An empty secret never matches.
bool secrets_match(std::string_view secret, std::string_view given);

}  // namespace panal::web
