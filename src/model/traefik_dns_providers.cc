#include "model/traefik_dns_providers.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"

namespace panal {
namespace {

struct TraefikDnsProvider {
  std::string_view name, acme_sh_name;
  // Each word is TRAEFIK=ACME_SH, or one name that both use or that adapt_dns_variables() takes. If several
  // lead to the same name, the first one that is set counts.
  std::string_view variables;
  // Variables that acme.sh has no use for, because it finds the zone by itself.
  std::string_view ignored = {};
};

constexpr std::string_view kRfc2136Variables =
    "DNSUPDATE_NAMESERVER=RFC2136_NAMESERVER DNSUPDATE_TSIG_KEY=RFC2136_TSIG_KEY "
    "DNSUPDATE_TSIG_SECRET=RFC2136_TSIG_SECRET DNSUPDATE_TSIG_ALGORITHM=RFC2136_TSIG_ALGORITHM "
    "RFC2136_NAMESERVER RFC2136_TSIG_KEY RFC2136_TSIG_SECRET RFC2136_TSIG_ALGORITHM";

constexpr TraefikDnsProvider kTraefikDnsProviders[] = {
    {"bunny", "bunny", "BUNNY_API_KEY"},
    {"cloudflare", "cf",
     "CLOUDFLARE_DNS_API_TOKEN=CF_Token CF_DNS_API_TOKEN=CF_Token CLOUDFLARE_EMAIL=CF_Email "
     "CF_API_EMAIL=CF_Email CLOUDFLARE_API_KEY=CF_Key CF_API_KEY=CF_Key",
     "CLOUDFLARE_ZONE_API_TOKEN CF_ZONE_API_TOKEN"},
    {"cloudns", "cloudns", "CLOUDNS_AUTH_ID CLOUDNS_SUB_AUTH_ID CLOUDNS_AUTH_PASSWORD"},
    {"desec", "desec", "DESEC_TOKEN=DEDYN_TOKEN"},
    {"digitalocean", "dgon", "DO_AUTH_TOKEN=DO_API_KEY"},
    {"dnsupdate", "nsupdate", kRfc2136Variables},
    {"duckdns", "duckdns", "DUCKDNS_TOKEN=DuckDNS_Token"},
    {"gandiv5", "gandi_livedns",
     "GANDIV5_PERSONAL_ACCESS_TOKEN=GANDI_LIVEDNS_TOKEN GANDIV5_API_KEY=GANDI_LIVEDNS_KEY"},
    {"godaddy", "gd", "GODADDY_API_KEY=GD_Key GODADDY_API_SECRET=GD_Secret"},
    {"infomaniak", "infomaniak", "INFOMANIAK_ACCESS_TOKEN=INFOMANIAK_API_TOKEN"},
    {"inwx", "inwx",
     "INWX_USERNAME=INWX_User INWX_PASSWORD=INWX_Password INWX_SHARED_SECRET=INWX_Shared_Secret"},
    {"ionos", "ionos", "IONOS_API_KEY"},
    {"linode", "linode_v4", "LINODE_TOKEN=LINODE_V4_API_KEY"},
    {"namecheap", "namecheap", "NAMECHEAP_API_USER=NAMECHEAP_USERNAME NAMECHEAP_API_KEY"},
    {"namedotcom", "namecom", "NAMECOM_USERNAME=Namecom_Username NAMECOM_API_TOKEN=Namecom_Token"},
    {"namesilo", "namesilo", "NAMESILO_API_KEY=Namesilo_Key"},
    {"netcup", "netcup",
     "NETCUP_CUSTOMER_NUMBER=NC_CID NETCUP_API_KEY=NC_Apikey NETCUP_API_PASSWORD=NC_Apipw"},
    {"njalla", "njalla", "NJALLA_TOKEN=NJALLA_Token"},
    {"ovh", "ovh",
     "OVH_ENDPOINT=OVH_END_POINT OVH_APPLICATION_KEY=OVH_AK OVH_APPLICATION_SECRET=OVH_AS "
     "OVH_CONSUMER_KEY=OVH_CK"},
    {"pdns", "pdns", "PDNS_API_URL=PDNS_Url PDNS_API_KEY=PDNS_Token PDNS_SERVER_NAME=PDNS_ServerId"},
    {"porkbun", "porkbun", "PORKBUN_API_KEY PORKBUN_SECRET_API_KEY"},
    {"rfc2136", "nsupdate", kRfc2136Variables},
    {"route53", "aws", "AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY", "AWS_REGION AWS_HOSTED_ZONE_ID"},
    {"vultr", "vultr", "VULTR_API_KEY"},
};

// Panal has its own times for these.
constexpr std::string_view kTraefikTimingSuffixes[] = {"_TTL", "_TIMEOUT", "_INTERVAL"};
constexpr const char* kTsigKeyPath = "/etc/tsig.key";

// Accepts either program's name.
const TraefikDnsProvider* find_traefik_dns_provider(std::string_view name) {
  for (const TraefikDnsProvider& provider : kTraefikDnsProviders)
    if (provider.name == name || provider.acme_sh_name == name) return &provider;
  return nullptr;
}

std::string take_dns_variable(AcmeShInput& input, const std::string& name) {
  const auto node = input.variables.extract(name);
  return node ? node.mapped() : "";
}

void adapt_rfc2136_variables(AcmeShInput& input) {
  std::string server = take_dns_variable(input, "RFC2136_NAMESERVER");
  if (server.contains("]:") || std::ranges::count(server, ':') == 1) {
    input.variables["NSUPDATE_SERVER_PORT"] = server.substr(server.rfind(':') + 1);
    server.resize(server.rfind(':'));
  }
  std::erase_if(server, [](char c) { return c == '[' || c == ']'; });
  if (!server.empty()) input.variables["NSUPDATE_SERVER"] = server;

  std::string algorithm = take_dns_variable(input, "RFC2136_TSIG_ALGORITHM");
  if (algorithm.ends_with('.')) algorithm.pop_back();
  const std::string key = take_dns_variable(input, "RFC2136_TSIG_KEY");
  const std::string secret = take_dns_variable(input, "RFC2136_TSIG_SECRET");
  if (key.empty() || secret.empty()) return;
  input.variables["NSUPDATE_KEY"] = kTsigKeyPath;
  input.files[kTsigKeyPath] = fmt::format("key \"{}\" {{ algorithm \"{}\"; secret \"{}\"; }};\n", key,
                                          algorithm.empty() ? "hmac-sha1" : algorithm, secret);
}

// Converts the values whose form differs, and applies Traefik's defaults and precedence.
void adapt_dns_variables(AcmeShInput& input) {
  auto& variables = input.variables;
  if (input.provider == "nsupdate") adapt_rfc2136_variables(input);
  if (variables.contains("CF_Key") && variables.contains("CF_Email")) variables.erase("CF_Token");
  if (input.provider == "namecheap")
    variables.emplace("NAMECHEAP_SOURCEIP", "https://dynamicdns.park-your-domain.com/getip");
  if (input.provider == "pdns") {
    variables.emplace("PDNS_ServerId", "localhost");
    if (std::string& url = variables["PDNS_Url"]; url.ends_with('/')) url.pop_back();
  }
  if (const std::string key = take_dns_variable(input, "IONOS_API_KEY"); !key.empty()) {
    variables["IONOS_PREFIX"] = key.substr(0, key.find('.'));
    variables["IONOS_SECRET"] = key.substr(key.find('.') + 1);
  }
}

}  // namespace

std::vector<std::string> traefik_dns_variables(std::string_view provider) {
  const TraefikDnsProvider* found = find_traefik_dns_provider(provider);
  if (!found) return {};
  std::vector<std::string> names = split(found->variables, ' ');
  for (std::string& name : names) name = split(name, '=').front();
  return names;
}

AcmeShInput translate_for_acme_sh(const DnsCredentials& credentials) {
  AcmeShInput input{.provider = credentials.provider, .variables = credentials.variables};
  input.variables.erase(kIgnoreAliasesVariable);
  if (input.provider.starts_with("dns_")) input.provider.erase(0, 4);
  const TraefikDnsProvider* provider = find_traefik_dns_provider(input.provider);
  if (!provider) return input;

  input.provider = provider->acme_sh_name;
  for (const std::string& word : split(provider->variables, ' ')) {
    const std::vector<std::string> names = split(word, '=');
    if (const std::string value = take_dns_variable(input, names.front()); !value.empty())
      input.variables.emplace(names.back(), value);
  }
  for (const std::string& name : split(provider->ignored, ' ')) input.variables.erase(name);
  for (const std::string_view suffix : kTraefikTimingSuffixes)
    std::erase_if(input.variables, [suffix](const auto& entry) { return entry.first.ends_with(suffix); });
  adapt_dns_variables(input);
  return input;
}

}  // namespace panal
