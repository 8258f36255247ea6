// Collects what the ingress needs from a Traefik that it replaces: its options and its certificates.
#pragma once
#include "cli/http_ingress/traefik_config.h"
#include "cli/http_ingress/traefik_deployment.h"
#include "cli/http_ingress/traefik_losses.h"
#include "model/ingress_settings.h"
#include "model/ingress_settings_update.h"

namespace panal::cli {

struct TraefikImport {
  TraefikOptions options;  // all of them, including those that are not stored
  bool is_stored = false;  // They come from the settings instead of Traefik.
  std::vector<ImportedCertificate> certificates;
  std::string acme_ca_bundle;
  std::vector<std::string> notes;
  std::vector<TraefikLoss> losses;
  // If `options` are the stored ones: those of the Traefik that still serves the sites.
  TraefikOptions running_options, unfiltered_running_options;
  std::string running_error;  // why they could not be read
  bool has_drifted = false;   // They differ from the stored ones.
  bool removes_protection = false;
  bool is_unchecked = false;     // A note says why the sites may not behave as they do today.
  TraefikDeployment deployment;  // of the Traefik that serves the sites, if there is one

  bool is_complete() const { return !read_traefik_facts(options).is_incomplete; }
  // Returns `options`, and the further ones of the running Traefik.
  TraefikOptions all_options() const;
  void set_running_error(std::string message);
};

// Makes the providers in a static configuration and their defaults explicit, under the names of Traefik 3.
// `version` is Traefik's, such as "2.11", or any other text.
void normalize_providers(TraefikOptions& options, std::string version);

// Reads the configuration as Traefik does, and replaces the address of each entry point with the published
// one.
Result<TraefikImport> import_traefik(const TraefikFinder& finder, const TraefikDeployment& traefik);

// Returns the changes of the settings for trusted proxies and the access log that match Traefik's. It
// never replaces a setting of the user. It adds to the import's notes.
IngressSettingsUpdate settings_like_traefik(TraefikImport& imported, const IngressSettings& current);

}  // namespace panal::cli
