// The checks of `panal doctor` that concern the HTTP ingress: proxies that do not run, routes that fail and
// certificates that cannot be issued. This code does no I/O.
#pragma once
#include "model/doctor_report.h"
#include "model/ingress_report.h"

namespace panal {

// Returns true if visitors accept the route's certificate, even if its renewal fails.
bool has_valid_certificate(const RouteReport& route, WallTime now);

// `report` must already have the problems of services, which can explain those of their routes.
// Also adds a note for each route that works, or a single note if there are more than ten routes.
void check_http_ingress(const IngressReport& ingress, WallTime now, DoctorReport& report);

}  // namespace panal
