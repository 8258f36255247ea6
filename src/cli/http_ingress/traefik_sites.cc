#include "cli/http_ingress/traefik_sites.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/text.h"
#include "cli/format/list.h"
#include "cli/format/problems.h"
#include "client/ingress.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxTestedZones = 8;

// ---- Certificates

// Returns the hosts that have a certificate from elsewhere than the internal CA, or would after the import.
Result<std::set<std::string>> certified_hosts(const client::Client& client, const TraefikImport& imported) {
  TRY(const auto names, client::IngressSettingsApi(client).import_certificates(imported.certificates,
                                                                               client::ImportMode::kDryRun));
  TRY(const IngressReport current, client::fetch_ingress_report(client));
  std::set<std::string> hosts(names.begin(), names.end());
  for (const RouteReport& route : current.routes)
    if (route.certificate == "acme" || route.certificate == "imported") hosts.insert(route.host);
  return hosts;
}

std::string parent_domain(const std::string& host) { return host.substr(host.find('.') + 1); }

bool is_certified(const RouteReport& route, const std::set<std::string>& certified) {
  return certified.contains(route.host) || certified.contains("*." + parent_domain(route.host));
}

void add_certificate_warning(const std::set<std::string>& certified, RouteReport& route) {
  if (route.certificate == "acme" && !is_certified(route, certified))
    route.warnings.emplace_back(
        "Traefik has no certificate to import, so the internal CA's is served until ACME has issued one");
  if (route.certificate == "internal" && is_certified(route, certified))
    route.warnings.emplace_back("its imported certificate is not renewed, because ACME is off");
}

// A host without a certificate may be in a zone that is not the user's, so it counts only if none has one.
std::vector<std::string> choose_acme_domains(std::span<const RouteReport> routes,
                                             const std::set<std::string>& certified) {
  std::set<std::string> routed, routed_and_certified, zones;
  for (const RouteReport& route : routes) {
    if (route.certificate != "acme" || route.host.starts_with('~') || !route.host.contains('.')) continue;
    routed.insert(route.host);
    if (is_certified(route, certified)) routed_and_certified.insert(route.host);
  }
  if (routed.empty()) routed = certified;
  std::vector<std::string> hosts;
  for (const std::string& host : routed_and_certified.empty() ? routed : routed_and_certified) {
    const std::string parent = parent_domain(host);
    if (hosts.size() < kMaxTestedZones && zones.insert(parent.contains('.') ? parent : host).second)
      hosts.push_back(host);
  }
  return hosts;
}

// ---- Restrictions

using TraefikSite = std::tuple<std::string, std::string, std::string, std::string, uint16_t>;

TraefikSite site_of(const RouteReport& route) {
  return {route.service, route.label, route.host, route.path, route.port};
}

struct SiteProtection {
  uint64_t restrictions = 0;
  std::map<std::string, std::set<std::string>> guards;  // by scheme
  bool has_error = false;
  bool has_guards() const {
    return std::ranges::any_of(guards, [](const auto& scheme) { return !scheme.second.empty(); });
  }
};

std::map<TraefikSite, SiteProtection> protection_by_site(const IngressReport& report) {
  std::map<TraefikSite, SiteProtection> sites;
  for (const RouteReport& route : report.routes) {
    if (route.host.empty()) continue;
    SiteProtection& site = sites[site_of(route)];
    site.restrictions += route.restrictions;
    site.has_error |= !route.error.empty();
    for (const auto& [scheme, guards] : route.guards)
      site.guards[scheme].insert(guards.begin(), guards.end());
  }
  return sites;
}

// Whether `after` lacks one of the guards, or serves a further scheme.
bool may_admit_more(const SiteProtection& before, SiteProtection after) {
  for (const auto& [scheme, guards] : before.guards) {
    if (!std::ranges::includes(after.guards[scheme], guards)) return true;
    after.guards.erase(scheme);
  }
  return !after.guards.empty() && !after.has_error;
}

// Warns of each site that may admit more clients than with other options, and of each blocking router that is
// gone. `is_on` says that the ingress already applies the stored options.
void compare_restrictions(const IngressReport& before, IngressReport& after, bool is_on,
                          TraefikImport& imported) {
  auto earlier = protection_by_site(before), later = protection_by_site(after);
  // Otherwise, the user has asked for the difference.
  const bool is_unintended = imported.has_drifted && !is_on;
  if (is_unintended && !later.empty() &&
      std::ranges::all_of(later, [](const auto& site) { return site.second.guards.empty(); }))
    imported.set_running_error(
        "Traefik's configuration differs from the stored one, and a daemon before 0.12.0 "
        "cannot compare them: import it again with --from");
  for (RouteReport& route : after.routes) {
    const SiteProtection &was = earlier[site_of(route)], &is = later[site_of(route)];
    if (was.restrictions > is.restrictions) {
      route.warnings.emplace_back("this change removes a password, an allowlist or a forward authentication");
      imported.removes_protection = true;
    } else if ((imported.has_drifted || was.restrictions > 0) && may_admit_more(was, is)) {
      route.warnings.emplace_back(
          "this change may admit other clients, because its restrictions or entry points differ");
      imported.removes_protection |= is_unintended;
    }
  }
  for (const auto& [site, was] : earlier) {
    const bool was_protected = was.restrictions > 0 || was.has_error;
    if (later.contains(site) || (!was_protected && !was.has_guards())) continue;
    imported.removes_protection |= was_protected || is_unintended;
    const auto& [service, label, host, path, port] = site;
    for (RouteReport& route : after.routes)
      if (imported.has_drifted && (route.host == host || host.find_first_of("*~") == 0))
        route.warnings.push_back(fmt::format("this change removes the router that guards {}{}", host, path));
    imported.notes.push_back(fmt::format(
        "WARNING: this change removes the router that guards {}{}, so other routers may serve its requests.",
        host, path));
  }
}

// ---- Rows

// What holds for all sites. A row's "Status" concerns only its own router, and its "Result" also the setup.
struct SetupVerdict {
  bool is_known = false;  // The comparison has the configuration that Traefik uses.
  bool differs = false;
  std::vector<std::string> concerns = {};
};

SetupVerdict judge_setup(std::span<const TraefikLoss> losses, std::span<const ChecklistItem> checklist,
                         bool is_known) {
  SetupVerdict setup{.is_known = is_known};
  for (const TraefikLoss& loss : losses) {
    if (loss.effect != TraefikLoss::Effect::kNone) setup.concerns.push_back(loss.subject);
    setup.differs |= loss.effect == TraefikLoss::Effect::kDiffers;
  }
  for (const ChecklistItem& item : checklist) {
    if (!item.loss.empty()) setup.concerns.push_back(item.loss);
    setup.differs |= !item.loss.empty();
  }
  return setup;
}

struct RowVerdict {
  const char* word;
  std::string reason = {};
};

RowVerdict judge_router(const RouteReport& route, const SetupVerdict& setup) {
  if (!route.error.empty()) return {"closed", route.error};
  if (route.is_blocking)
    return {"closed", route.warnings.empty() ? kBlockingRouteMessage : join(route.warnings, "; ")};
  if (!route.warnings.empty()) return {"differs", join(route.warnings, "; ")};
  return {setup.is_known ? "served" : "unchecked"};
}

RowVerdict judge_router_and_setup(const RouteReport& route, const SetupVerdict& setup) {
  if (!route.error.empty()) return {"closed", route.error};
  if (!route.warnings.empty()) return {"differs", join(route.warnings, "; ")};
  if (setup.concerns.empty()) return {setup.is_known ? "same" : "unchecked"};
  return {setup.differs && setup.is_known ? "differs" : "unchecked", "lost: " + join(setup.concerns, "; ")};
}

void add_site(const RouteReport& route, const SetupVerdict& setup, SiteComparison& sites) {
  const std::string site = describe_site(route);
  const RowVerdict own = judge_router(route, setup), overall = judge_router_and_setup(route, setup);
  JsonObject row = {{"Site", problem_line(site)},
                    {"Service", problem_line(route.service)},
                    {"Label", problem_line(route.label)},
                    {"Status", own.word},
                    {"Details", problem_line(own.reason)},
                    {"Result", overall.word},
                    {"Reason", problem_line(overall.reason)}};
  if (!sites.rows.empty() && sites.rows.back() == row) return;
  sites.rows.push_back(std::move(row));
  if (!route.error.empty() || !route.warnings.empty())
    sites.warnings.push_back(problem_line(fmt::format(
        "{} of {} {}: {}", site, route.service, route.error.empty() ? "differs" : "is closed", own.reason)));
}

}  // namespace

Result<SiteComparison> compare_sites(const TraefikFinder& finder, IngressSettings settings,
                                     const TraefikOptions& baseline, TraefikImport& imported) {
  const bool is_on = std::exchange(settings.traefik_labels, true);
  settings.traefik_options = stored_traefik_options(imported.options);
  TRY(IngressReport preview, client::preview_ingress(finder.client(), settings));
  if (IngressSettings before = settings; !baseline.empty() && baseline != settings.traefik_options) {
    before.traefik_options = baseline;
    TRY(const IngressReport earlier, client::preview_ingress(finder.client(), before));
    compare_restrictions(earlier, preview, is_on, imported);
  }
  TRY(const auto certified, certified_hosts(finder.client(), imported));

  const TraefikOptions options = imported.all_options();
  const TraefikSetup setup{options, imported.deployment, finder.workloads()};
  account_for_upstreams(setup, preview.routes);
  std::ranges::move(find_lost_connections(setup, preview.routes), std::back_inserter(imported.losses));
  std::ranges::move(find_lost_options(options, preview.routes), std::back_inserter(imported.losses));

  const bool has_entry_points = !traefik_options_below(settings.traefik_options, "entrypoints.").empty();
  const bool is_known = has_entry_points && imported.is_complete() && imported.running_error.empty() &&
                        !imported.is_unchecked && !imported.has_drifted;
  SiteComparison sites;
  const TraefikDeployment& traefik = imported.deployment;
  // After the switch, a change of the options moves no request to another address.
  if (!is_on || !traefik.name.empty())
    sites.checklist = make_checklist(traefik, settings, preview, finder.read_firewall(traefik));
  const SetupVerdict verdict = judge_setup(imported.losses, sites.checklist, is_known);
  sites.acme_domains = choose_acme_domains(preview.routes, certified);
  for (RouteReport& route : preview.routes) {
    if (!route.label.starts_with("traefik.")) continue;
    add_certificate_warning(certified, route);
    std::ranges::move(compare_local_clients(traefik, preview.proxy_gateways, route.peer_lists),
                      std::back_inserter(route.warnings));
    add_site(route, verdict, sites);
  }
  sort_rows(sites.rows, "Site");
  if (!has_entry_points && !sites.rows.empty())
    imported.notes.emplace_back(
        "Traefik's entry points are unknown, so their redirects and middlewares do not apply. Add --from "
        "SERVICE or --file traefik.yml.");
  return sites;
}

}  // namespace panal::cli
