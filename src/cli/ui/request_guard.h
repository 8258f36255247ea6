// What keeps other sites' pages, and other programs of this machine, away from the engine behind the page
// (docs/web-ui.md). Pure.
#pragma once
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/ui/authenticator.h"
#include "io/stream.h"

namespace panal::cli {

/// Of every answer: the page may load and ask nothing but this server, and nobody may embed or read it.
inline constexpr std::array<std::pair<const char*, const char*>, 5> kSecurityHeaders = {{
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
     "font-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'"},
    {"X-Content-Type-Options", "nosniff"},
    {"Referrer-Policy", "no-referrer"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"Cache-Control", "no-cache"},
}};

/// Below /engine, /lab and /stacks: what takes a token.
bool needs_token(const HttpRequest& request);
bool is_websocket(const HttpRequest& request);
/// A key comes as a form, a code as JSON.
bool is_form(const HttpRequest& request);
/// The token, or the key, that a request carries.
std::string session_token(const HttpRequest& request);
/// As browsers write a server in `Host`.
std::vector<std::string> host_header_values(const std::string& address, uint16_t port);
/// Whether a request names this server, the first of `hosts`, and comes from its own page, if from any.
std::optional<Error> check_host_and_origin(const HttpRequest& request, const std::vector<std::string>& hosts);
/// Why a request is refused; none: it may pass.
std::optional<Error> check_request(const HttpRequest& request, uint16_t port,
                                   const Authenticator& authenticator);

}  // namespace panal::cli
