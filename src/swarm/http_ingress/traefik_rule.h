// Parses the rule of a Traefik router, such as "Host(`example.org`) && PathPrefix(`/api`)", in the syntax of
// Traefik 2 and 3. This code does no I/O.
#pragma once
#include <string_view>

#include "swarm/http_ingress/route.h"

namespace panal {

// The part of a rule that is not understood: a literal host that is no DNS name, another host matcher, any
// other condition, or the whole rule because of its syntax. A later value leaves more unknown.
enum class RuleGap { kNone, kInvalidHost, kHosts, kConditions, kSyntax };

struct TraefikRule {
  // With an error, these match at least the requests that the rule matches: a condition that is not
  // understood counts as true.
  std::vector<RouteMatch> matches;
  std::string error;
  RuleGap gap = RuleGap::kNone;
};
// `syntax` is "v2" or "v3". With any other value, each matcher's own form decides.
TraefikRule parse_traefik_rule(std::string_view text, std::string_view syntax = {});

// Returns the names of the certificates that cover the usual hosts of a pattern, such as "*.example.org".
std::vector<std::string> certificates_for_host_pattern(std::string_view regex);

}  // namespace panal
