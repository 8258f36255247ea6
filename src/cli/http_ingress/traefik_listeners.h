// Chooses the options "listen:NAME", with which the ingress takes over Traefik's further ports and single
// addresses.
#pragma once
#include "cli/http_ingress/traefik_import.h"

namespace panal::cli {

// Adds the option if Traefik has the entry point at the address in `options`. `inner_address` is that
// in Traefik's container.
void add_listen_option(const TraefikDeployment& traefik, const std::string& name,
                       const std::string& inner_address, TraefikOptions& options);

// Removes the option of each unpublished entry point that no router names, such as one for metrics.
void drop_unnamed_listeners(std::span<const TraefikWorkload> workloads, TraefikOptions& options);

// Removes the new options that this daemon or swarm cannot apply, and adds a note for each. Fails for one of
// the `requested` keys.
Result<> drop_unusable_options(const TraefikFinder& finder, const TraefikOptions& stored,
                               const std::set<std::string>& requested, TraefikImport& imported);

}  // namespace panal::cli
