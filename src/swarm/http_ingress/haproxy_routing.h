// Renders the part of the frontend that sets txn.host and txn.route, which is the name of the request's
// backend. The paths of the maps start with `map_prefix`, which is already escaped. This code does no I/O.
#pragma once
#include "swarm/http_ingress/route_maps.h"
#include "swarm/http_ingress/route_rules.h"

namespace panal {

std::string render_site_lookup(const RouteMaps& maps, const RouteRules& rules, const std::string& map_prefix);
// Renders the lookup by path and the rules with conditions, as far as the routes need them.
std::string render_path_routing(const RouteMaps& maps, const RouteRules& rules,
                                const std::string& map_prefix);

}  // namespace panal
