// Orders the matches with conditions, which no lookup by host and path can decide. The proxy tries them after
// its lookups, and the first one that matches and outranks the route from the maps wins. This code does no
// I/O.
#pragma once
#include <span>

#include "swarm/http_ingress/route.h"

namespace panal {

// HAProxy's patterns have no negative numbers, so all other priorities here are shifted above this one.
constexpr int64_t kUnroutedPriority = 0;

struct RouteRule {
  bool is_https = false;
  RouteMatch match = {};  // with the priority of the rule
  std::string backend = {};
  bool is_protected = false;  // It wins a tie.
  bool beats_labels = false;  // It also wins against a "panal.ingress" label.
  bool rewrites_path = false;
  // A protected route or an excluded path is involved, so all readings of a request's path must agree on
  // whether it matches.
  bool is_strict = false;
};

struct RouteRules {
  std::vector<RouteRule> rules;  // by descending priority
  // By "SCHEME:BACKEND": the priority of a route from the maps. That of a label ends with ":label". It is
  // empty without rules.
  std::map<std::string, std::string> priorities;
  bool has_https_redirect = false;
};

RouteRules build_route_rules(std::span<const HttpRoute> routes);

}  // namespace panal
