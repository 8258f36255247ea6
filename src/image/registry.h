// The parts of the Registry API v2 that need no I/O: endpoint selection, authentication and error parsing. It
// follows the OCI distribution specification, the token authentication specification of distribution, and RFC
// 9110, section 11.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "model/image.h"

namespace panal {

// The dockerd settings of the same names.
struct RegistryOptions {
  std::vector<std::string> registry_mirrors, insecure_registries;  // URLs, and HOST[:PORT] or CIDR
  int max_concurrent_downloads = 3, max_concurrent_uploads = 5, max_download_attempts = 5;
  std::string certs_dir = "/etc/docker/certs.d";
};
// Rejects invalid mirrors and insecure registries with dockerd's messages.
Result<> check_registry_options(const RegistryOptions& options);

struct RegistryAuth {
  std::string username, password, server_address, identity_token, registry_token;
  bool empty() const { return username.empty() && identity_token.empty() && registry_token.empty(); }
};
// Parses X-Registry-Auth, which is base64url-encoded JSON. An empty header means anonymous access.
Result<RegistryAuth> parse_registry_auth(std::string_view header);
// Parses the body of POST /auth.
Result<RegistryAuth> auth_from_json(std::string_view json);

struct RegistryEndpoint {
  std::string url;  // "https://host:port", without a trailing slash
  bool mirror = false, skip_verify = false;
  std::string certs_dir;
};
// Returns the endpoints to try for `domain`, in order. `addresses` are the IP addresses of its host, which
// are matched against insecure CIDRs, and may be empty.
std::vector<RegistryEndpoint> registry_endpoints(const RegistryOptions& options, const std::string& domain,
                                                 const std::vector<std::string>& addresses,
                                                 bool with_mirrors);
// Returns the host of "host:port", without the brackets of an IPv6 address.
std::string host_part(std::string_view domain);

struct Challenge {
  std::string scheme;  // lowercase
  std::map<std::string, std::string> parameters;
};
// Parses WWW-Authenticate. Several headers must be joined by commas.
std::vector<Challenge> parse_challenges(std::string_view header);
// Returns a token scope such as "repository:library/alpine:pull,push".
std::string repository_scope(const std::string& path, bool push);

struct TokenRequest {
  std::string url, form;  // `form` is the body of a POST; empty for GET
  bool with_basic = false;
};
// An identity token is exchanged with an OAuth2 POST, and other credentials use GET. `offline` also requests
// a refresh token.
Result<TokenRequest> make_token_request(const Challenge& bearer, const std::vector<std::string>& scopes,
                                        const RegistryAuth& auth, bool offline);
struct RegistryToken {
  std::string access, refresh;
};
Result<RegistryToken> parse_token(std::string_view json);

// Formats an {"errors": [...]} body as "code: message" lines. Returns "" for a body in another format.
std::string registry_error_text(std::string_view body);

// The reasons for the registry error codes that callers distinguish.
inline constexpr ErrorReason kManifestUnknown{"manifest unknown"};
inline constexpr ErrorReason kRepositoryUnknown{"name unknown"};
inline constexpr ErrorReason kRegistryDenied{"denied"};
inline constexpr ErrorReason kRegistryUnauthorized{"unauthorized"};

// Returns Docker's error for a failed response. `request_text` names the request, such as `Get
// "https://..."`.
Error registry_error(int status, std::string_view body, const std::string& request_text);

// Parses Retry-After (RFC 9110, section 10.2.3), which is a number of seconds or a date.
std::optional<std::chrono::seconds> parse_retry_after(std::string_view text, WallTime now);

// Parses the response of GET /v2/NAME/tags/list.
Result<std::vector<std::string>> parse_tags(std::string_view json);

// Returns the scheme://host:port of a URL.
std::string origin_of(std::string_view url);
// Resolves `location` against `url` (RFC 3986).
std::string resolve_location(const std::string& url, const std::string& location);
std::string add_query(std::string url, const std::string& name, const std::string& value);

}  // namespace panal
