// The routes and the Traefik names of everything that is not the user's: other stacks, services in no stack,
// this node's standalone containers, and Traefik's imported configuration.
#pragma once
#include "access/rights.h"
#include "access/route_claims.h"

namespace panal::access {

// Returns the labels of Panal's ingress and of Traefik, whether or not they are turned on.
Labels select_route_labels(Labels labels);

struct ForeignRoutes {
  explicit ForeignRoutes(const Rights& rights);

  std::set<Labels> labels;
  std::vector<RouteClaim> claims;
  // Those that a rollback can restore.
  std::set<Labels> earlier_labels;
  std::vector<RouteClaim> earlier_claims;
};

}  // namespace panal::access
