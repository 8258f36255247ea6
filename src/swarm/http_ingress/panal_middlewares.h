// Converts the fields of a "panal.ingress" label that act on requests to the steps of its route. This code
// does no I/O.
#pragma once
#include "base/result.h"
#include "swarm/http_ingress/route.h"

namespace panal {

using RouteFields = std::map<std::string, std::string>;

// Returns an empty string if the field is absent.
std::string route_field(const RouteFields& fields, const std::string& name);

// Appends the middlewares in the order in which they run. `route.matches` must already be set.
Result<> apply_middleware_fields(const RouteFields& fields, const RouteSource& source, HttpRoute& route);

}  // namespace panal
