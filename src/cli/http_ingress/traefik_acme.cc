#include "cli/http_ingress/traefik_acme.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "model/traefik_dns_providers.h"

namespace panal::cli {

namespace {

constexpr const char* kTraefikDefaultCa = "https://acme-v02.api.letsencrypt.org/directory";
constexpr const char* kSetDnsProvider =
    "import it with --from NAME or "
    "run `panal ingress acme --dns-provider NAME --dns-credentials FILE`, or else renewals need port 80 and "
    "wildcards are not renewed";

struct TraefikResolver {
  std::string name;
  TraefikOptions acme;
  std::string ca() const { return acme.at("caserver"); }
  std::string dns_provider() const { return traefik_option(acme, "dnschallenge.provider"); }
};

// Returns the resolvers that a router, an entry point or a store names, or else all. Those with a CA for
// tests come last.
std::vector<TraefikResolver> used_resolvers(const TraefikOptions& options,
                                            std::span<const TraefikWorkload> workloads) {
  std::set<std::string> named;
  const auto add_names = [&named](const TraefikOptions& labels) {
    for (const auto& [key, value] : labels)
      if (lower(key).ends_with("resolver")) named.insert(lower(trim(value)));
  };
  add_names(options);
  for (const TraefikWorkload& workload : workloads) add_names(workload.labels);

  std::vector<TraefikResolver> all, used;
  for (const std::string& name : traefik_section_names(options, "certificatesresolvers.")) {
    TraefikOptions acme = traefik_options_below(options, "certificatesresolvers." + name + ".acme.");
    if (acme.empty()) continue;
    if (acme["caserver"].empty()) acme["caserver"] = kTraefikDefaultCa;
    all.push_back({name, std::move(acme)});
    if (named.contains(name)) used.push_back(all.back());
  }
  if (used.empty()) used = std::move(all);
  std::ranges::stable_partition(used, [](const TraefikResolver& r) { return !r.ca().contains("staging"); });
  return used;
}

// As in Traefik, a variable that is not empty takes precedence over the file in NAME_FILE.
Result<TraefikOptions> read_dns_credentials(const TraefikFinder& finder, const TraefikDeployment& traefik,
                                            const std::string& provider) {
  const std::vector<std::string> names = traefik_dns_variables(provider);
  if (names.empty()) return fail(Code::kUnsupported, "Panal does not know its variables");
  TraefikOptions credentials;
  for (const std::string& name : names) {
    std::string value = environment_value(traefik.environment, name);
    if (const std::string path = environment_value(traefik.environment, name + "_FILE");
        value.empty() && !path.empty()) {
      TRY(const auto content, finder.read_file(traefik, path));
      value = trim(content.value_or(""));
      if (value.empty())
        return fail(Code::kNotFound, fmt::format("the file {} of {}_FILE is missing or empty", path, name));
    }
    if (!value.empty()) credentials[name] = to_utf8(value);
  }
  if (credentials.empty())
    return fail(Code::kNotFound, "Traefik has none of the variables " + join(names, ", "));
  if (const std::string value = environment_value(traefik.environment, kIgnoreAliasesVariable);
      !value.empty())
    credentials[kIgnoreAliasesVariable] = to_utf8(value);
  return credentials;
}

// Takes over the first provider whose credentials can be read.
void take_dns_provider(const TraefikFinder& finder, std::span<const TraefikResolver> resolvers,
                       TraefikImport& imported, AcmeSettingsUpdate& update) {
  for (const TraefikResolver& resolver : resolvers) {
    const std::string provider = resolver.dns_provider();
    if (provider.empty() || update.dns_provider) continue;
    auto credentials = read_dns_credentials(finder, imported.deployment, provider);
    if (!credentials) {
      imported.notes.push_back(fmt::format("WARNING: failed to import the DNS provider {}: {}.", provider,
                                           credentials.error().message));
      continue;
    }
    update.dns_provider = provider;
    update.dns_credentials = std::move(*credentials);
  }
}

void add_resolver_losses(const TraefikResolver& resolver, const AcmeSettings& after,
                         TraefikImport& imported) {
  const auto add = [&](const std::string& what, std::string advice) {
    imported.losses.push_back(
        {what + " of the resolver " + resolver.name, std::move(advice), TraefikLoss::Effect::kDiffers});
  };
  if (resolver.ca() != after.directory)
    add("the CA", after.is_enabled() ? "all certificates come from " + after.directory : "ACME is off");
  const std::string provider = resolver.dns_provider();
  if (provider.empty() && after.uses_dns())
    add("the challenge",
        "all hosts use DNS-01, so the DNS provider must have their zones, or the target of a CNAME record at "
        "_acme-challenge.HOST");
  else if (provider.empty() && traefik_options_below(resolver.acme, "httpchallenge").empty())
    add("the TLS challenge", "renewals use HTTP-01, so the CA must reach port 80");
  else if (!provider.empty() && after.dns_job.empty() && provider != after.dns_provider)
    add("the DNS provider " + provider,
        after.uses_dns() ? "all hosts use the provider " + after.dns_provider : kSetDnsProvider);
}

}  // namespace

std::optional<AcmeSettingsUpdate> acme_like_traefik(const TraefikFinder& finder, const AcmeSettings& current,
                                                    TraefikImport& imported) {
  const std::vector<TraefikResolver> resolvers = used_resolvers(imported.options, finder.workloads());
  AcmeSettingsUpdate update;
  if (!resolvers.empty() && !current.is_enabled()) {
    const TraefikOptions& acme = resolvers.front().acme;
    // Traefik has accepted the CA's terms on the user's behalf.
    update = {.directory = resolvers.front().ca(),
              .email = traefik_option(acme, "email"),
              .ca_bundle = to_utf8(imported.acme_ca_bundle),
              .accepts_terms = true};
    if (acme.contains("eab.kid")) {
      update.eab_key_id = acme.at("eab.kid");
      update.eab_hmac_key = traefik_option(acme, "eab.hmacencoded");
    }
    imported.notes.push_back("The switch turns on ACME with Traefik's CA, " + resolvers.front().ca() + ".");
  }
  if (!current.uses_dns()) take_dns_provider(finder, resolvers, imported, update);

  const AcmeSettings after = acme_after_switch(current, update);
  for (const TraefikResolver& resolver : used_resolvers(imported.all_options(), finder.workloads()))
    add_resolver_losses(resolver, after, imported);
  return update.directory || update.dns_provider ? std::optional(std::move(update)) : std::nullopt;
}

void plan_dns_test(std::vector<std::string> domains, AcmeSettingsUpdate& update, TraefikImport& imported) {
  if (!update.dns_provider || !update.dns_credentials) return;
  if (domains.empty()) {
    imported.losses.push_back({"the DNS provider " + *update.dns_provider,
                               "no site or certificate has a domain to test it with, so start a site and run "
                               "this again with --from"});
    update.dns_provider.reset();
    update.dns_credentials.reset();
    return;
  }
  std::vector<std::string> names;
  for (const auto& [name, value] : *update.dns_credentials) names.push_back(name);
  imported.notes.push_back(
      fmt::format("The switch takes over the DNS provider {} with {}, and first tests it with acme.sh.",
                  *update.dns_provider, join(names, ", ")));
  update.dns_test_domains = std::move(domains);
}

AcmeSettings acme_after_switch(AcmeSettings current, const AcmeSettingsUpdate& update) {
  current.directory = update.directory.value_or(current.directory);
  current.dns_provider = update.dns_provider.value_or(current.dns_provider);
  return current;
}

}  // namespace panal::cli
