// Decides which requests the UI server accepts. The checks keep other websites and other local users away
// from the daemon; docs/web-ui.md describes the threat model. All functions are pure.
#pragma once
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/ui/http/authenticator.h"
#include "io/stream.h"

namespace panal::cli {

// Every response has these headers. The web UI can only load from and connect to this server, and other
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

// Whether the path is under /engine, /lab or /stacks.
bool needs_token(const HttpRequest& request);
bool is_websocket(const HttpRequest& request);
// Whether the body is an HTML form. The launcher posts its login key as a form, whereas the access code
// arrives as JSON.
bool is_form(const HttpRequest& request);
// Returns the session token or viewer key of a request.
std::string session_token(const HttpRequest& request);
// Returns the `Host` header values that browsers send for this address and port.
std::vector<std::string> host_header_values(const std::string& address, uint16_t port);
// Returns an error unless `Host` is one of `hosts` and `Origin` is absent or names this server. The message
// suggests the first of `hosts`.
std::optional<Error> check_host_and_origin(const HttpRequest& request, const std::vector<std::string>& hosts);
// Returns the reason to reject a request, or nullopt if it is allowed.
std::optional<Error> check_request(const HttpRequest& request, uint16_t port,
                                   const Authenticator& authenticator);

}  // namespace panal::cli
