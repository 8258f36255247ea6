// Parts of HTTP URLs, and the targets of redirects (RFC 3986, and RFC 9110, section 15.4).
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/host_port.h"
#include "base/result.h"

namespace panal {

// HOST[:PORT] as the URL spells it, without credentials.
std::string authority_of(std::string_view url);
// USER[:PASSWORD] as the URL spells it, or an empty string.
std::string userinfo_of(std::string_view url);
// The lowercase host and the port, which defaults to that of the scheme.
std::optional<HostPort> endpoint_of(std::string_view url);
// The URL without credentials and query, for messages. The query of a signed URL grants access.
std::string redacted_url(std::string_view url);
// Returns the scheme://host:port of a URL.
std::string origin_of(std::string_view url);
// Makes an absolute URL of `location`, which may be relative to `url`. Unlike redirect_target(), it neither
// escapes nor validates the result.
std::string resolve_location(const std::string& url, const std::string& location);
std::string add_query(std::string url, const std::string& name, const std::string& value);

// The URL that a Location header names. Fails unless it is an HTTP or HTTPS URL.
Result<std::string> redirect_target(const std::string& url, std::string_view location);
// Whether credentials for `from` may be sent to `to`: the same origin, or the same host after an upgrade
// from HTTP to HTTPS.
bool may_share_credentials(std::string_view from, std::string_view to);

// The repository in a URL of the registry API: "a/b" for /v2/a/b/manifests/1, and "" for /v2/ itself.
// Returns nullopt for any other URL.
std::optional<std::string> repository_of(std::string_view url);

}  // namespace panal
