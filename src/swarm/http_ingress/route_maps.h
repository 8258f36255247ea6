// Decides ahead of time which route serves each host and path, so that the proxy needs one lookup by host
// and, only if the host's routes differ by path, a second one by the longest prefix. This code does no I/O.
//
// A protected route rejects some or all requests: it restricts access or has an error. Matches with
// conditions are left to route_rules.h.
#pragma once
#include <span>

#include "swarm/http_ingress/route.h"

namespace panal {

// The backend of the requests that have no route.
constexpr const char* kUnroutedBackend = "unrouted";

// Stands in the place of a route's ID where a Traefik router for HTTP would bypass the protection of a route
// for HTTPS. No route has this ID, because it lacks a double underscore.
constexpr const char* kHttpsRedirectBackend = "to-https";

// A site is "SCHEME:HOST". Its host may be a wildcard, or "*" for the rules that name no host. A path key is
// a site followed by a prefix of "PATH?", so a key that ends with the question mark matches one path exactly.
struct RouteMaps {
  // By site: the ID of the route for all paths, or else "@" followed by the site.
  std::map<std::string, std::string> sites;
  // By path key: the ID of the route. If the site has a protected route, a colon and the key's zone follow.
  std::map<std::string, std::string> paths;
  // By lowercase path key, for the sites with a protected route: a number that is 0 outside the protected
  // paths, and different for each key inside. An application may read a path differently than the proxy, for
  // example by ignoring its case. A request is safe if even its most lenient reading is in the same zone.
  std::map<std::string, std::string> zones;

  bool has_wildcard_hosts = false, has_any_host = false, has_https_redirect = false;
};

RouteMaps build_route_maps(std::span<const HttpRoute> routes);

}  // namespace panal
