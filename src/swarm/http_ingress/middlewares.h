// The steps that a request passes before it reaches a task. A route has them in the order in which they run.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

namespace panal {

// kHttps negotiates HTTP/2, and kHttpsHttp1 does not. Neither verifies the server's certificate.
// kVerifiedHttps is kHttps with a certificate for the server's name from a CA that the node trusts.
enum class RouteProtocol { kHttp1, kH2c, kHttps, kHttpsHttp1, kVerifiedHttps };

namespace middleware {

struct AllowList {
  std::vector<std::string> subnets;  // in canonical CIDR notation
  bool checks_peer = false;          // It ignores the client that a trusted proxy names.
  int depth = 0;  // If positive, it checks this entry of the received X-Forwarded-For, counted from the end.
  bool operator==(const AllowList&) const = default;
};
struct BasicAuth {
  std::string secret = {};                        // the source of `users`, if they are not in a label
  std::map<std::string, std::string> users = {};  // password hashes by user name
  std::string realm = "restricted";
  bool removes_header = false;
  std::string user_header = {};  // receives the user's name
  bool operator==(const BasicAuth&) const = default;
};
// Asks another service about each request. Unless it responds with a 2xx status, the client gets its
// response.
struct ForwardAuth {
  std::string authority = {}, target = {};  // "HOST[:PORT]" and "/PATH[?QUERY]" of its URL
  uint16_t port = 0;
  RouteProtocol protocol = RouteProtocol::kHttp1;
  std::vector<std::string> request_headers = {};  // lowercase; empty: the service receives all
  // Lowercase. They replace the client's. A final "*" stands for the rest of a name.
  std::vector<std::string> response_headers = {};
  bool keeps_method = false;
  std::string sign_in_url = {};                 // A 401 becomes a redirect to it.
  std::string source_id = {}, network_id = {};  // of the service, once link_auth_service() has found it
  // The host to ask if no source has the name. Only Traefik's stored configuration sets it.
  std::string upstream_host = {};
  bool names_site = false;  // The URL is that of a route, whose servers are asked directly.
  bool operator==(const ForwardAuth&) const = default;
};
struct RateLimit {
  int64_t requests = 0, window_ms = 0;  // for each client address, on each node
  bool operator==(const RateLimit&) const = default;
};
struct BodyLimit {
  int64_t size_bytes = 0;
  bool operator==(const BodyLimit&) const = default;
};
struct RedirectToHttps {
  uint16_t port = 443;
  bool is_permanent = false;
  bool operator==(const RedirectToHttps&) const = default;
};
struct RedirectToHost {
  std::string host;
  bool operator==(const RedirectToHost&) const = default;
};
struct RedirectRegex {
  std::string regex = {}, replacement = {};  // in Go's syntax
  bool is_permanent = false;
  bool operator==(const RedirectRegex&) const = default;
};
struct StripPrefix {
  std::vector<std::string> prefixes;  // only the first one that matches is removed
  std::string regex = {};             // matches the prefix if there are no `prefixes`
  bool operator==(const StripPrefix&) const = default;
};
struct AddPrefix {
  std::string prefix;
  bool operator==(const AddPrefix&) const = default;
};
struct ReplacePath {
  std::string regex = {}, replacement = {};  // in Go's syntax
  bool operator==(const ReplacePath&) const = default;
};
struct Cors {
  std::vector<std::string> origins = {}, origin_regexes = {};        // "*" is any origin
  std::map<std::string, std::string> preflight = {}, response = {};  // the other headers
  bool adds_vary = false;
  bool allows_any_request = false;  // A preflight response repeats the requested method and headers.
  bool operator==(const Cors&) const = default;
};
struct StickyCookie {
  std::string name = {}, attributes = {};  // such as "; Path=/; HttpOnly"
  bool operator==(const StickyCookie&) const = default;
};
struct Headers {
  std::map<std::string, std::string> request = {}, response = {};  // an empty value removes the header
  std::map<std::string, std::string> https_response = {};
  bool appends_peer = false;  // to a custom X-Forwarded-For, as Traefik does
  bool operator==(const Headers&) const = default;
};
struct Compress {
  std::vector<std::string> content_types = {};
  bool operator==(const Compress&) const = default;
};

}  // namespace middleware

using Middleware =
    std::variant<middleware::AllowList, middleware::BasicAuth, middleware::RedirectToHttps,
                 middleware::RedirectToHost, middleware::RedirectRegex, middleware::StripPrefix,
                 middleware::AddPrefix, middleware::Headers, middleware::Compress, middleware::ForwardAuth,
                 middleware::RateLimit, middleware::BodyLimit, middleware::ReplacePath, middleware::Cors,
                 middleware::StickyCookie>;

}  // namespace panal
