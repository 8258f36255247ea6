// The routes of the HTTP ingress, which serves services by host name and path. It is unrelated to the ingress
// network of the routing mesh. Routes are never stored or sent: each node derives them from labels, so an
// option of a newer release makes a route fail instead of being dropped.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace panal {

struct ContainerConfig;

// On a service or a container, this label and "panal.ingress.NAME" define routes. On a node, the value "no"
// turns the proxy off.
constexpr const char* kHttpIngressLabel = "panal.ingress";
constexpr const char* kTraefikEnableLabel = "traefik.enable";

struct RouteNetwork {
  std::string id, name;
  bool operator==(const RouteNetwork&) const = default;
};

// A service or a standalone container with routing labels. The replicas of a Compose service form one source.
struct RouteSource {
  std::string id = {}, name = {};
  // If two sources claim the same host and path, the lower rank wins. It is the Raft index of a service's
  // creation, and a container's creation time in Unix nanoseconds.
  uint64_t rank = 0;
  std::map<std::string, std::string> labels = {};
  std::vector<RouteNetwork> networks = {};          // those that the proxy can join; the default comes first
  std::map<std::string, std::string> secrets = {};  // the contents of the password_secrets(), by name
  bool operator==(const RouteSource&) const = default;
};

enum class PathMatch {
  kSegments,  // "/api" matches "/api" and "/api/users", but not "/apis"
  kPrefix,    // Traefik's PathPrefix: "/api" also matches "/apis"
  kExact,     // Traefik's Path
};

struct RouteMatch {
  std::string host = {};  // lowercase; "*.example.org" stands for one label; empty: any host
  std::string path = "/";
  PathMatch kind = PathMatch::kSegments;
  int64_t priority = 0;   // only among Traefik's rules, where the highest one wins
  bool is_taken = false;  // a source of a lower rank has the same host and path, and receives their requests
  bool operator==(const RouteMatch&) const = default;
};

// The steps that a request passes before it reaches a task.
namespace middleware {

struct AllowList {
  std::vector<std::string> subnets;  // in canonical CIDR notation
  bool operator==(const AllowList&) const = default;
};
struct BasicAuth {
  std::string secret = {};                        // the source of `users`, if they are not in a label
  std::map<std::string, std::string> users = {};  // crypt(3) hashes by user name
  std::string realm = "restricted";
  bool removes_header = false;
  bool operator==(const BasicAuth&) const = default;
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
  bool operator==(const StripPrefix&) const = default;
};
struct AddPrefix {
  std::string prefix;
  bool operator==(const AddPrefix&) const = default;
};
struct Headers {
  std::map<std::string, std::string> request, response;  // an empty value removes the header
  bool operator==(const Headers&) const = default;
};
struct Compress {
  bool operator==(const Compress&) const = default;
};

}  // namespace middleware

using Middleware =
    std::variant<middleware::AllowList, middleware::BasicAuth, middleware::RedirectToHttps,
                 middleware::RedirectToHost, middleware::RedirectRegex, middleware::StripPrefix,
                 middleware::AddPrefix, middleware::Headers, middleware::Compress>;

// The source of a route's certificate.
enum class RouteTls { kOff, kInternal, kAcme, kSecret };
enum class RouteProtocol { kHttp1, kH2c };
// What a route does with a request over plain HTTP.
enum class PlainHttp { kServe, kRedirect };

struct HttpRoute {
  // Unique, stable while the source and the label's key stay the same, and valid as an HAProxy backend name.
  std::string id = {};
  std::string source_id = {}, source_name = {};
  std::string label = {};  // such as "panal.ingress.api" or "traefik.http.routers.api"

  std::vector<RouteMatch> matches = {};
  bool has_explicit_priority = false;  // lets Traefik routers of different priorities share a host and path
  PlainHttp plain_http = PlainHttp::kServe;
  bool serves_https = true;  // with RouteTls::kOff, only if another route provides the host's certificate
  RouteTls tls = RouteTls::kOff;
  bool has_explicit_tls = false;  // a label has chosen `tls`, so it wins over another route's default
  std::string tls_secret = {};
  std::vector<Middleware> middlewares = {};  // in the order in which they run

  bool has_servers = true;  // false if the route only redirects; it then has no network and no port
  std::string network_id = {};
  uint16_t port = 0;  // 0: the only port that each container exposes
  RouteProtocol protocol = RouteProtocol::kHttp1;

  std::string error = {};  // if set, all matching requests receive 503
  bool operator==(const HttpRoute&) const = default;
};

// Returns true if the route rejects some requests or all of them: it has an allowlist, a password or an
// error.
bool is_protected(const HttpRoute& route);

// Returns the route's hosts and paths for messages, such as "example.org/api, www.example.org".
std::string describe_route(const HttpRoute& route);
std::string describe_match(const RouteMatch& match);

// Returns the container's only exposed TCP port, or 0 if it has none or several.
uint16_t only_exposed_port(const ContainerConfig& config);

}  // namespace panal
