// Converts the middlewares of Traefik's labels and files to the steps of a route. An option that Panal does
// not implement is an error if it might restrict access, and otherwise a warning. This code does no I/O.
#pragma once
#include "swarm/http_ingress/traefik_instance.h"

namespace panal {

// The middlewares of all sources. As in Traefik, a router may use one that another source defines.
class TraefikMiddlewares {
 public:
  explicit TraefikMiddlewares(const TraefikInstance& instance) : instance_(instance) {}

  void add(const TraefikLabels& labels);
  // Appends the steps and the warnings of a comma-separated list of references, such as "auth@file", to the
  // route. A definition in `own`, which are the labels of the route's source, comes first.
  Result<> apply(const std::string& references, const TraefikLabels& own, HttpRoute& route) const;

 private:
  Result<TraefikOptions> find(const std::string& reference, const TraefikLabels& own) const;
  // `budget` counts down with each middleware, so that chains can neither loop nor multiply.
  Result<> apply_list(const std::string& references, const TraefikLabels& own, int& budget,
                      HttpRoute& route) const;

  const TraefikInstance& instance_;
  std::map<std::string, std::optional<TraefikOptions>> definitions_;  // nullopt: they disagree
};

// Returns the name in a reference such as "auth@docker". That of another provider keeps its suffix.
std::string referenced_name(const std::string& reference);

}  // namespace panal
