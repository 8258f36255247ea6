// Turns Traefik's certificate resolvers into the ACME settings of the ingress, which has one CA and one
// challenge for all hosts.
#pragma once
#include "cli/http_ingress/traefik_import.h"

namespace panal::cli {

// Never replaces the user's CA, DNS provider or DNS job. It adds to the import's notes and losses.
std::optional<AcmeSettingsUpdate> acme_like_traefik(const TraefikFinder& finder, const AcmeSettings& current,
                                                    TraefikImport& imported);
// The daemon stores no untested credentials, so without a domain the provider becomes a loss.
void plan_dns_test(std::vector<std::string> domains, AcmeSettingsUpdate& update, TraefikImport& imported);
// Applies the members of `update` that routes depend on.
AcmeSettings acme_after_switch(AcmeSettings current, const AcmeSettingsUpdate& update);

}  // namespace panal::cli
