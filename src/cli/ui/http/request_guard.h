// Decides which requests the UI server accepts. The checks keep other websites and other local users away
// from the daemon; docs/web-ui.md describes the threat model. All functions are pure.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "cli/ui/http/authenticator.h"
#include "web/request_guard.h"

namespace panal::cli {

// Whether the path is under /engine, /lab or /stacks.
bool needs_token(const HttpRequest& request);
// Whether the body is an HTML form. The launcher posts its login key as a form, whereas the access code
// arrives as JSON.
bool is_form(const HttpRequest& request);
// Returns the `Host` header values that browsers send for this address and port.
std::vector<std::string> host_header_values(const std::string& address, uint16_t port);
// Returns an error unless `Host` is one of `hosts` and `Origin` is absent or names this server. The message
// suggests the first of `hosts`.
std::optional<Error> check_host_and_origin(const HttpRequest& request, const std::vector<std::string>& hosts);
// Returns the reason to reject a request, or nullopt if it is allowed.
std::optional<Error> check_request(const HttpRequest& request, uint16_t port,
                                   const Authenticator& authenticator);

}  // namespace panal::cli
