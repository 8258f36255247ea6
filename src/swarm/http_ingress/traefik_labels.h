// Decides which services and containers Traefik's Docker and Swarm providers would read, and groups their
// labels by what they configure. This code does no I/O.
#pragma once
#include "model/ingress_settings.h"
#include "model/traefik_options.h"

namespace panal {

// Reads the labels of services, and of standalone containers.
enum class TraefikProvider { kSwarm, kDocker };
// Returns the provider's section in Traefik's configuration, such as "providers.swarm".
std::string provider_section(TraefikProvider provider);

bool is_traefik_label(std::string_view key);
// Returns true if the settings turn Traefik's labels on, and the provider would read these.
bool is_traefik_enabled(const std::map<std::string, std::string>& labels, const IngressSettings& settings,
                        TraefikProvider provider);

// Fails if a parser has left an option over.
Result<> check_no_traefik_options(const TraefikOptions& options);

// The only supported form of a provider's constraints: Label(`KEY`, `VALUE`). The key is empty without any.
struct TraefikConstraint {
  std::string key, value;
};
Result<TraefikConstraint> traefik_constraint(const TraefikOptions& options, TraefikProvider provider);

// Traefik ignores the case of keys, so all names are lowercase.
struct TraefikLabels {
  std::map<std::string, TraefikOptions> routers, services, middlewares;
  std::string network;
  std::string error;    // about a label that belongs to no router, and so affects all of them
  std::string warning;  // for each router
  // About a label that Traefik 2 and 3 ignore, unless their own configuration gives it a meaning.
  std::string foreign_error;
  bool has_tcp_or_udp = false;  // such routers are ignored, and the user gets a warning
};
TraefikLabels group_traefik_labels(const std::map<std::string, std::string>& labels);

}  // namespace panal
