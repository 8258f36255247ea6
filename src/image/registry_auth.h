// Parses registry credentials and challenges, and builds token requests, without I/O. It follows the token
// authentication specification of distribution, and RFC 9110, section 11. RegistryRequest
// (engine/images/registry/request.h) handles the challenges and fetches the tokens.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

struct RegistryAuth {
  std::string username, password, server_address, identity_token, registry_token;
  bool empty() const { return username.empty() && identity_token.empty() && registry_token.empty(); }
};
// Parses X-Registry-Auth, which is base64url-encoded JSON. An empty header means anonymous access.
Result<RegistryAuth> parse_registry_auth(std::string_view header);
// Parses the body of POST /auth.
Result<RegistryAuth> auth_from_json(std::string_view json);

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
  // The caller must send the username and password in a Basic Authorization header.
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

}  // namespace panal
