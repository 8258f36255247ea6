// Finds what a Traefik has and the ingress does not take over. An option counts as lost unless it is known to
// be carried over or to have no effect on sites. This code does no I/O.
#pragma once
#include <span>

#include "cli/http_ingress/traefik_workloads.h"
#include "model/ingress_report.h"
#include "model/traefik_options.h"

namespace panal::cli {

struct TraefikLoss {
  // What it means for the sites on ports 80 and 443.
  enum class Effect { kNone, kUnknown, kDiffers };
  std::string subject, advice;
  Effect effect = Effect::kNone;
};

// Covers all options except the CA and the challenges of certificate resolvers. It never quotes a value that
// may be a secret. A file's TCP router is lost unless `routes` have it.
std::vector<TraefikLoss> find_lost_options(const TraefikOptions& options,
                                           std::span<const RouteReport> routes = {});

struct TraefikSetup {
  const TraefikOptions& options;
  const TraefikDeployment& traefik;
  std::span<const TraefikWorkload> workloads;
};

// Covers Traefik's names and addresses, and the connections that bypass the preview's `routes`.
std::vector<TraefikLoss> find_lost_connections(const TraefikSetup& setup,
                                               std::span<const RouteReport> routes);

// Adds an entry with an error for each site of Traefik's that `routes` lack, and a warning to each route
// whose servers Traefik reaches in another way, or not at all.
void account_for_upstreams(const TraefikSetup& setup, std::vector<RouteReport>& routes);

}  // namespace panal::cli
