// Describes routes for users, with their tasks, serving nodes, certificates and problems. This code does no
// I/O.
#pragma once
#include <span>

#include "model/certificates.h"
#include "model/ingress_report.h"
#include "model/ingress_status.h"
#include "store/store.h"
#include "swarm/http_ingress/route.h"

namespace panal {

constexpr const char* kAuthServiceNotReady = "its service for forward authentication is not ready";

// Adds one entry for each host and path of the route. `common` has its service ID, its counts, and an error
// that the route itself does not know.
void add_route_reports(const HttpRoute& route, RouteReport common,
                       const std::map<std::string, HostCertificate>& certificates, WallTime now,
                       IngressReport& report);

// Reports routes that no proxy serves yet. An entry has no counts, and its certificate is the requested
// source.
IngressReport preview_routes(std::span<const HttpRoute> routes);

// Returns the entries that the managers must know, from those of a node's standalone containers.
std::vector<FailingRoute> select_failing_routes(std::span<const RouteReport> routes);

// Reports the routes of all services. `statuses` is what the nodes have told the leader.
IngressReport report_service_routes(const Store& store, const IngressStatusMap& statuses, WallTime now);

}  // namespace panal
