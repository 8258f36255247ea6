// Compares the sites of a Traefik with the routes that the ingress would have.
#pragma once
#include "cli/http_ingress/traefik_checklist.h"
#include "cli/http_ingress/traefik_import.h"

namespace panal::cli {

struct SiteComparison {
  std::vector<JsonObject> rows;           // one for each host and path of Traefik's routers
  std::vector<std::string> warnings;      // one for each row with a cause of its own
  std::vector<std::string> acme_domains;  // a few hosts that stand for the zones of all ACME certificates
  std::vector<ChecklistItem> checklist;   // It does not repeat the import's losses.
};

// `settings` are the current ones with the ACME settings and trusted ranges of the switch, and `baseline` are
// the options that apply today. It adds to the import's notes and losses.
Result<SiteComparison> compare_sites(const TraefikFinder& finder, IngressSettings settings,
                                     const TraefikOptions& baseline, TraefikImport& imported);

}  // namespace panal::cli
