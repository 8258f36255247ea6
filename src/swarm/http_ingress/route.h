// The routes of the HTTP ingress, which serves services by host name and path. It is unrelated to the ingress
// network of the routing mesh. Routes are never stored or sent: each node derives them from labels, so an
// option of a newer release makes a route fail instead of being dropped.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "swarm/http_ingress/middlewares.h"

namespace panal {

struct ContainerConfig;

// On a service or a container, this label and "panal.ingress.NAME" define routes. On a node, the value "no"
// turns the proxy off.
constexpr const char* kHttpIngressLabel = "panal.ingress";
constexpr const char* kTraefikEnableLabel = "traefik.enable";
// The ID of a standalone container's source starts with this.
constexpr const char* kContainerSourcePrefix = "container/";
// The ID and the name of the source that stands for the routers in Traefik's own configuration.
constexpr const char* kTraefikSource = "traefik";
// The network ID of a route to containers on the host's network, which the proxy reaches without joining it.
constexpr const char* kHostRouteNetwork = "host";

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
  std::vector<std::string> aliases = {};            // its other names on its networks
  uint16_t lowest_port = 0;                         // that a standalone container exposes
  bool uses_host_network = false;
  bool is_stopped = false;       // No container runs, or the service is scaled to 0.
  std::string image_label = {};  // the key of one of `labels` that a container has from its image
  bool is_container() const { return id.starts_with(kContainerSourcePrefix); }
  bool operator==(const RouteSource&) const = default;
};

enum class PathMatch {
  kSegments,  // "/api" matches "/api" and "/api/users", but not "/apis"
  kPrefix,    // Traefik's PathPrefix: "/api" also matches "/apis"
  kExact,     // Traefik's Path
};

// A part of a Traefik rule that is neither a literal host nor a literal path.
struct RouteCondition {
  enum class Kind { kHost, kPath, kHeader, kMethod, kPeer, kQuery };
  Kind kind = Kind::kHost;
  std::string value = {};  // a subnet for kPeer, and otherwise a regular expression
  std::string header = {};
  bool is_negated = false;
  bool operator==(const RouteCondition&) const = default;
};

struct RouteMatch {
  std::string host = {};  // lowercase; "*.example.org" stands for one label; empty: any host
  std::string path = "/";
  PathMatch kind = PathMatch::kSegments;
  int64_t priority = 0;   // only among Traefik's rules, where the highest one wins
  bool is_taken = false;  // a source of a lower rank has the same host and path, and receives their requests
  std::vector<RouteCondition> conditions = {};  // all of them must hold, too
  std::string closed_by =
      {};  // names a failed router that outranks it, and so responds to its requests with 503
  bool operator==(const RouteMatch&) const = default;
};

// The source of a route's certificate.
enum class RouteTls { kOff, kInternal, kAcme, kSecret };
// What a route does with a request over plain HTTP.
enum class PlainHttp {
  kServe,
  kRedirect,
  kRedirectIfUnrouted,  // Any other route for the request comes first.
};

// A server that a route names by its address, such as a NAS.
struct RouteUpstream {
  std::string host;  // an IPv4 address, or a name that each node resolves
  uint16_t port = 0;
  bool operator==(const RouteUpstream&) const = default;
};

struct HttpRoute {
  // Unique, stable while the source and the label's key stay the same, and valid as an HAProxy backend name.
  std::string id = {};
  std::string source_id = {}, source_name = {};
  std::string label = {};  // such as "panal.ingress.api" or "traefik.http.routers.api"

  // The port of a further entry point of Traefik, or 0 for ports 80 and 443. Only the routes of one port
  // compete for a request.
  uint16_t entry_port = 0;
  bool is_tcp = false;  // It forwards all connections to `entry_port`, and has one match for any host.
  std::vector<RouteMatch> matches = {};
  bool has_explicit_priority = false;  // lets Traefik routers of different priorities share a host and path
  PlainHttp plain_http = PlainHttp::kServe;
  bool serves_https = true;  // with RouteTls::kOff, only if another route provides the host's certificate
  RouteTls tls = RouteTls::kOff;
  bool has_explicit_tls = false;  // a label has chosen `tls`, so it wins over another route's default
  std::string tls_secret = {};
  std::vector<std::string> wildcard_certificates = {};        // Each serves the hosts that it covers.
  std::map<std::string, RouteTls> pattern_certificates = {};  // for the hosts that no match names, by name
  // A Traefik router whose entry points are known only by their names. Traefik may have redirected them.
  bool has_guessed_schemes = false;
  // As in Traefik, X-Real-IP names a trusted proxy that has not sent this header, instead of its client.
  bool real_ip_is_peer = false;
  std::vector<Middleware> middlewares = {};  // in the order in which they run

  bool has_servers = true;  // false if the route only redirects; it then has no network and no port
  std::string network_id = {};
  uint16_t port = 0;  // 0: the only port that each container exposes
  RouteProtocol protocol = RouteProtocol::kHttp1;
  std::string tls_server_name = {};           // sent to an HTTPS server in the handshake
  std::vector<RouteUpstream> upstreams = {};  // They replace the source's tasks, its network and `port`.
  bool is_suspended = false;                  // The upstreams get no requests, because the source is stopped.
  std::string traefik_service = {};           // its name, if the labels define one
  std::string balanced_by =
      {};  // the ID of an identical route of another source, which also uses these servers

  std::vector<std::string> warnings =
      {};                  // about options that have no effect, or another one than in Traefik
  std::string error = {};  // if set, all matching requests receive 503
  bool operator==(const HttpRoute&) const = default;
};

template <class Step>
bool has_step(const HttpRoute& route) {
  return std::ranges::any_of(route.middlewares,
                             [](const Middleware& step) { return std::holds_alternative<Step>(step); });
}
// Returns true for an allowlist, a password and forward authentication.
bool restricts_access(const Middleware& step);
// Returns true if the route rejects some requests or all of them: it restricts access or has an error.
bool is_protected(const HttpRoute& route);
// Returns true if the route passes no request on and sends none elsewhere. A router for Traefik's
// "noop@internal" without middlewares exists only to block its requests.
bool rejects_all(const HttpRoute& route);
// Returns true if `plain` forwards a request over HTTP that `secure` would reject.
bool bypasses(const HttpRoute& plain, const HttpRoute& secure);
// Returns true if the route builds the path for its tasks from the request's, so a dot segment could escape.
bool rewrites_path(const HttpRoute& route);

// Returns "*.example.org" for "www.example.org", and an empty string for a name without a dot.
std::string wildcard_of(const std::string& host);
// Returns nullopt if no request can match both. The result has the conditions of both.
std::optional<RouteMatch> intersect_matches(const RouteMatch& a, const RouteMatch& b);
// Returns the name of the certificate that serves one of the route's hosts.
std::string certificate_name(const HttpRoute& route, const std::string& host);

// Returns "*" for any host, and "~" followed by the expression for a pattern.
std::string describe_host(const RouteMatch& match);
// Returns the route's hosts and paths for messages, such as "example.org/api, www.example.org".
std::string describe_route(const HttpRoute& route);
std::string describe_match(const RouteMatch& match);

// Returns the container's only exposed TCP port, or 0 if it has none or several.
uint16_t only_exposed_port(const ContainerConfig& config);
// Returns 0 if it exposes no TCP port.
uint16_t lowest_exposed_port(const ContainerConfig& config);

}  // namespace panal
