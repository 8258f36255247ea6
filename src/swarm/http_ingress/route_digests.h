// Identifies the version of a route, so that a manager can check which proxies have applied it. Nodes of
// different releases compare the digests, so they depend only on the text of the labels and of Traefik's
// options, and their computation must not change. This code does no I/O.
#pragma once
#include <span>

#include "model/ingress_settings.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// Returns one digest for each of `routes`, which are those of `sources`.
std::vector<uint32_t> route_digests(std::span<const RouteSource> sources, std::span<const HttpRoute> routes,
                                    const IngressSettings& settings);

}  // namespace panal
