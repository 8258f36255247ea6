#include "cli/http_ingress/traefik_losses.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "cli/http_ingress/traefik_config.h"
#include "model/ingress_status.h"
#include "model/traefik_entry_points.h"
#include "model/traefik_templates.h"

namespace panal::cli {

namespace {

using LossEffect = TraefikLoss::Effect;

// ---- Options

// These become settings or certificates, or only say where Traefik finds its configuration.
constexpr std::string_view kConsumedOptions =
    "configfile tcp.services.* x-* .* accesslog providers.file providers.file.* "
    "providers.providersthrottleduration "
    "providers.*.endpoint providers.*.watch providers.*refreshseconds providers.*.httpclienttimeout "
    "providers.*.tls.* providers.*.username providers.*.password "
    "entrypoints.*.proxyprotocol.trustedips *.acme.caserver *.acme.cacertificates *.acme.email "
    "*.acme.storage "
    "*.acme.eab.* *.acme.*challenge *.acme.httpchallenge.entrypoint *.acme.dnschallenge.provider "
    "tls.stores.default.defaultgeneratedcert.*";
// These have no effect if they are false.
constexpr std::string_view kOptInOptions =
    "*.insecure *http3 *.usebindportip *.allowemptyservices *.allowacmebypass *.encodequerysemicolons "
    "*.notappendxforwardedfor *.disablesessiontickets api api.* ping global.* tracing metrics.*";

struct LostOptionKind {
  std::string_view patterns;
  size_t subject_parts;  // The report shortens a key to this many parts.
  const char* advice;
  LossEffect effect = LossEffect::kNone;
};

constexpr size_t kWholeKey = SIZE_MAX;
constexpr const char* kTraefikOnly = "this concerns only Traefik's own operation";
constexpr const char* kPublishPorts =
    "the ingress serves only TCP routers on a further port, so publish the server's port directly";

constexpr LostOptionKind kLostOptionKinds[] = {
    {"api api.* ping ping.* log log.* metrics metrics.* tracing tracing.* global.* pilot.* experimental.*", 1,
     kTraefikOnly},
    {"entrypoints.*.observability.* entrypoints.*.reuseport", 3, kTraefikOnly},
    {"entrypoints.*.transport.lifecycle.*", 4, kTraefikOnly},
    {"accesslog.*", 2, "the proxy logs to its output in its own format, so adapt programs that read the log"},
    {"tcp.*.* udp.*.* tcpserverstransport.*", 3, kPublishPorts},
    {"certificatesresolvers.*.acme.*", 5, "the ingress orders certificates with its own settings"},
    {"tls.stores.*", 4, "a host without a certificate of its own or an imported one gets a new one"},
    {"entrypoints.*.insecure", kWholeKey, "name your proxies with `panal ingress trust`",
     LossEffect::kDiffers},
    {"entrypoints.*http3 entrypoints.*.http3.*", 3, "clients use HTTP/2 instead", LossEffect::kDiffers},
    {"tls.options.*.ciphersuites tls.options.*.curvepreferences tls.options.*.maxversion "
     "tls.options.*.alpnprotocols tls.options.*.disablesessiontickets",
     kWholeKey, "the proxy uses its own TLS settings", LossEffect::kDiffers},
};
constexpr LostOptionKind kOtherProvider = {
    "", 2, "its routers and middlewares are not imported, so move them to labels or a file",
    LossEffect::kUnknown};
constexpr LostOptionKind kOtherOption = {"", kWholeKey, "the proxy has no such option", LossEffect::kDiffers};

bool matches_option(std::string_view patterns, const std::string& key) {
  return std::ranges::any_of(split(patterns, ' '),
                             [&key](const std::string& pattern) { return glob_match(pattern, key); });
}

bool is_web_entry_point(const TraefikOptions& options, const std::string& name) {
  const auto address = entry_point_address(options, name);
  return address && !address->is_further();
}

TraefikLoss lost_entry_point(const TraefikOptions& options, const std::string& name, std::string advice) {
  const std::string key = "entrypoints." + name + ".address", address = traefik_option(options, key);
  if (matches_option("*:80 *:443", address))
    advice += fmt::format("; to open its sites on all addresses, add `--set {}={}`", key,
                          address.substr(address.rfind(':')));
  return {fmt::format("the entry point {} on {}", name, address), std::move(advice)};
}

// Returns null if nothing is lost, or if the option is lost with its entry point.
const LostOptionKind* classify_option(const TraefikOptions& options, const std::string& key) {
  const std::vector<std::string> parts = split(key, '.');
  const std::string& value = options.at(key);
  const bool is_off = !parse_bool(value).value_or(true);
  if (parts.size() > 1 && parts[0] == "providers" &&
      !matches_option("docker swarm file providersthrottleduration", parts[1]))
    return is_off && parts.size() == 2 ? nullptr : &kOtherProvider;
  if (parts.size() > 1 && parts[0] == "entrypoints" && !entry_point_address(options, parts[1]))
    return nullptr;
  if (matches_option(kConsumedOptions, key) || (is_off && matches_option(kOptInOptions, key))) return nullptr;
  // The proxy passes encoded characters on.
  if (key.contains(".encodedcharacters.allow") && !is_off) return nullptr;
  for (const LostOptionKind& kind : kLostOptionKinds)
    if (matches_option(kind.patterns, key)) return &kind;
  const bool is_empty_section = value.empty() || parts.size() == 1 ||
                                (parts.size() == 2 && matches_option("http tcp udp tls", parts[0]));
  return is_empty_section || is_stored_traefik_option(key) || key.starts_with("tls.certificates")
             ? nullptr
             : &kOtherOption;
}

std::string list_subjects(const std::set<std::string>& names) {
  return join(std::vector(names.begin(), names.end()), ", ");
}

// ---- Workloads

bool has_traefik_label(const TraefikOptions& labels, std::string_view pattern) {
  return std::ranges::any_of(
      labels, [pattern](const auto& label) { return glob_match(pattern, lower(label.first)); });
}

std::string label_provider(const TraefikWorkload& workload) {
  return workload.is_service ? "providers.swarm" : "providers.docker";
}

// This disregards the provider's constraints.
bool is_exposed_by(const TraefikOptions& options, const std::string& provider, const TraefikOptions& labels) {
  if (!parse_bool(traefik_option(options, provider)).value_or(false)) return false;
  for (const auto& [label, value] : labels)
    if (lower(label) == "traefik.enable") return parse_bool(trim(value)).value_or(false);
  return parse_bool(traefik_option(options, provider + ".exposedbydefault")).value_or(false);
}

bool is_on_network(const TraefikWorkload& workload, const TraefikEndpoint& endpoint) {
  return workload.networks.contains(endpoint.network) || workload.networks.contains(endpoint.network_id);
}

bool has_route(const TraefikWorkload& workload, std::span<const RouteReport> routes) {
  return std::ranges::count(routes, workload.source, &RouteReport::service) > 0;
}

bool has_tcp_route(const std::string& source, const std::string& router,
                   std::span<const RouteReport> routes) {
  return std::ranges::any_of(routes, [&](const RouteReport& route) {
    return route.is_tcp && route.service == source && route.label == "traefik.tcp.routers." + router;
  });
}

bool loses_tcp_or_udp_router(const TraefikWorkload& workload, std::span<const RouteReport> routes) {
  return std::ranges::any_of(workload.labels, [&](const auto& label) {
    const std::string key = lower(label.first);
    return key.starts_with("traefik.udp.routers.") ||
           (key.starts_with("traefik.tcp.routers.") &&
            !has_tcp_route(workload.source, split(key, '.')[3], routes));
  });
}

bool mentions_host(const TraefikWorkload& workload, const std::set<std::string>& names) {
  std::string text = lower(workload.command + " " + join(workload.environment, " "));
  std::ranges::replace_if(text, [](char c) { return std::string_view("/:=@,;\"'").contains(c); }, ' ');
  return std::ranges::any_of(split(text, ' '), [&](const std::string& word) { return names.contains(word); });
}

// Returns an empty string for a socket.
std::string upstream_host(const std::string& url) {
  const std::vector<std::string> parts = split(url, '/');
  if (parts.size() < 3 || parts[0] == "unix:") return "";
  std::string host = lower(parts[2].substr(parts[2].rfind('@') + 1));
  if (host.starts_with("tasks.")) host.erase(0, host.find('.') + 1);
  return host.substr(0, host.rfind(':'));
}

constexpr std::string_view kServerUrls = "*http.services.*.url *.forwardauth.address";

std::set<std::string> upstream_hosts(const TraefikOptions& options, std::string_view patterns) {
  std::set<std::string> hosts;
  for (const auto& [key, value] : options)
    if (matches_option(patterns, key)) hosts.insert(upstream_host(value));
  return hosts;
}

bool has_any_alias(const TraefikWorkload& workload, const std::set<std::string>& names) {
  return std::ranges::any_of(workload.aliases,
                             [&names](const std::string& name) { return names.contains(name); });
}

bool is_workload_name(const TraefikSetup& setup, const std::string& name) {
  return std::ranges::any_of(setup.workloads,
                             [&name](const TraefikWorkload& w) { return w.aliases.contains(name); });
}

// ---- Names and addresses

// A tunnel's configuration may be in a file or at its provider, so any neighbor that is no site may use them.
TraefikLoss lost_names(const TraefikSetup& setup, const TraefikEndpoint& endpoint,
                       std::span<const RouteReport> routes) {
  const std::set<std::string> servers = upstream_hosts(setup.options, kServerUrls);
  const std::set<std::string> socket_proxies = upstream_hosts(setup.options, "providers.*.endpoint");
  bool has_proxy = std::ranges::any_of(routes, [&endpoint](const RouteReport& route) {
    return route.error.empty() && route.network_id == endpoint.network_id;
  });
  std::set<std::string> clients;
  for (const TraefikWorkload& workload : setup.workloads) {
    if (workload.name == setup.traefik.name || !is_on_network(workload, endpoint) ||
        has_any_alias(workload, socket_proxies))
      continue;
    const bool is_server = has_any_alias(workload, servers);
    has_proxy |= is_server && workload.networks.size() == 1;
    if ((!is_server && !has_route(workload, routes)) || mentions_host(workload, endpoint.names))
      clients.insert(workload.name);
  }
  const bool names_site = std::ranges::any_of(
      routes, [&endpoint](const RouteReport& route) { return endpoint.names.contains(route.host); });
  std::string advice =
      fmt::format("a client such as a tunnel must {}use the name {}",
                  has_proxy ? "" : "share a network with the proxy, and ", kIngressProxyName);
  if (names_site) advice += ", and DNS must resolve the sites' names to a node";
  if (!clients.empty()) advice += "; check " + list_subjects(clients);
  return {fmt::format("the name{} {} on the network {}", endpoint.names.size() == 1 ? "" : "s",
                      list_subjects(endpoint.names), endpoint.network),
          std::move(advice), clients.empty() && !names_site ? LossEffect::kNone : LossEffect::kUnknown};
}

void add_lost_endpoints(const TraefikSetup& setup, std::span<const RouteReport> routes,
                        std::vector<TraefikLoss>& losses) {
  for (const TraefikEndpoint& endpoint : setup.traefik.endpoints) {
    if (!endpoint.names.empty()) losses.push_back(lost_names(setup, endpoint, routes));
    const std::string address =
        fmt::format("the address {}{}on the network {}", join(endpoint.fixed_addresses, " and "),
                    endpoint.fixed_addresses.empty() ? "" : " ", endpoint.network);
    if (endpoint.is_on_lan)
      losses.push_back({address, "point DNS records and port forwards to a node", LossEffect::kDiffers});
    else if (!endpoint.fixed_addresses.empty())
      losses.push_back({address,
                        "the proxy's address varies, so an application that trusts this one must trust " +
                            join(endpoint.subnets, " and "),
                        LossEffect::kDiffers});
  }
  if (setup.traefik.is_on_host_network)
    losses.push_back({"the host's address as the source of requests",
                      "an application that trusts it must trust the subnet that it shares with the proxy",
                      LossEffect::kDiffers});

  std::set<std::string> sharers;
  if (!setup.traefik.network_owner.empty()) sharers.insert(setup.traefik.network_owner);
  for (const TraefikWorkload& workload : setup.workloads)
    if (!workload.network_owner.empty() && workload.network_owner == setup.traefik.name)
      sharers.insert(workload.name);
  if (!sharers.empty())
    losses.push_back(
        {"the network stack that Traefik shares with " + list_subjects(sharers),
         fmt::format("a tunnel or VPN must join the network of a site, and forward to {}", kIngressProxyName),
         LossEffect::kUnknown});
}

// The ingress takes over one port of the host for each entry point, but not other ports that lead to it.
void add_lost_ports(const TraefikSetup& setup, std::vector<TraefikLoss>& losses) {
  std::set<std::string> kept;
  for (const auto& [key, value] : setup.options)
    if (matches_option("entrypoints.*.address", key)) kept.insert(value);
  for (const auto& [name, addresses] : read_traefik_facts(setup.options).listeners)
    kept.insert(addresses.begin(), addresses.end());
  for (const auto& [port, address] : setup.traefik.published) {
    if (kept.contains(address) || matches_option("*:80 *:443", address)) continue;
    std::string instead = port == "80" || port == "443" ? port : "";
    for (auto [it, end] = setup.traefik.published.equal_range(port); it != end; ++it)
      if (kept.contains(it->second)) instead = it->second.substr(it->second.rfind(':') + 1);
    if (!instead.empty())
      losses.push_back({"the published address " + address,
                        "clients and port forwards must use port " + instead, LossEffect::kDiffers});
  }
}

TraefikLoss lost_dns_settings(const TraefikSetup& setup) {
  std::set<std::string> names = upstream_hosts(setup.options, kServerUrls);
  const TraefikFacts facts = read_traefik_facts(setup.options);
  std::erase_if(names, [&](const std::string& name) {
    return name.find_first_not_of("0123456789.") == std::string::npos || facts.hosts.contains(name) ||
           is_workload_name(setup, name);
  });
  TraefikLoss loss{"the DNS settings " + join(setup.traefik.dns_settings, ", "),
                   "the ingress uses the host's"};
  if (names.empty()) return loss;
  loss.advice += "; check the addresses of " + list_subjects(names) + ", or add `--set host:NAME=ADDRESS`";
  loss.effect = LossEffect::kUnknown;
  return loss;
}

// ---- Routes that may fail in Traefik

bool uses_foreign_network(const TraefikDeployment& traefik, const RouteReport& route) {
  return !route.network_id.empty() && route.network_id != "host" && !traefik.endpoints.empty() &&
         std::ranges::count(traefik.endpoints, route.network_id, &TraefikEndpoint::network_id) == 0;
}

bool has_uppercase_entry_point(const TraefikSetup& setup, const RouteReport& route) {
  const auto workload = std::ranges::find(setup.workloads, route.service, &TraefikWorkload::source);
  return workload != setup.workloads.end() &&
         std::ranges::any_of(workload->labels, [&route](const auto& label) {
           return lower(label.first) == route.label + ".entrypoints" && lower(label.second) != label.second;
         });
}

// ---- Sites without a route

// Adds the hosts of the TCP routers on ports 80 and 443, which their containers cannot publish instead.
// `routers` have keys such as "NAME.rule".
void add_tcp_sites(const TraefikOptions& options, const TraefikOptions& routers, const std::string& source,
                   std::vector<RouteReport>& routes) {
  const auto is_web = [&options](const std::string& name) {
    return name.empty() || is_web_entry_point(options, lower(trim(name)));
  };
  for (const std::string& name : traefik_section_names(routers, "")) {
    if (std::ranges::none_of(split(traefik_option(routers, name + ".entrypoints"), ','), is_web)) continue;
    std::string rule = traefik_option(routers, name + ".rule");
    std::ranges::replace(rule, '"', '`');
    const std::vector<std::string> parts = split(rule, '`');
    for (size_t i = 1; i < parts.size(); i += 2)
      if (!parts[i - 1].contains('(') || lower(parts[i - 1]).contains("hostsni"))
        routes.push_back({.host = lower(parts[i]),
                          .label = "traefik.tcp.routers." + name,
                          .service = source,
                          .error = "TCP routers on ports 80 and 443 are not supported: for a website, use an "
                                   "HTTP router with an https server"});
  }
}

// Returns why Traefik has a site for a workload that the ingress lacks, or an empty string.
std::string find_missing_site(const TraefikOptions& options, const TraefikWorkload& workload) {
  if (is_exposed_by(options, "providers.docker", workload.task_labels) &&
      has_traefik_label(workload.task_labels, "traefik.http.routers.*"))
    return "the ingress does not read the labels of a service's containers: move them to deploy.labels";
  const std::string provider = label_provider(workload);
  const std::string rule = traefik_option(options, provider + ".defaultrule");
  if (rule.empty() || rule == kBuiltInDefaultRule || !is_exposed_by(options, provider, workload.labels))
    return "";
  if (workload.is_service)
    return has_traefik_label(workload.labels, "traefik.*.routers.*")
               ? ""
               : "Traefik's defaultRule does not apply to services: add a router with a rule";
  const auto labels = apply_default_rule(
      options, {workload.name, workload.labels, workload.networks, workload.exposes_port, workload.engine});
  return labels ? ""
                : "add a router with a rule, because Traefik's defaultRule fails: " + labels.error().message;
}

}  // namespace

std::vector<TraefikLoss> find_lost_options(const TraefikOptions& options,
                                           std::span<const RouteReport> routes) {
  std::vector<TraefikLoss> losses;
  for (const std::string& name : traefik_section_names(options, "entrypoints."))
    if (const auto address = entry_point_address(options, name); !address)
      losses.push_back(lost_entry_point(options, name, address.error().message));
  std::map<std::pair<LossEffect, std::string>, std::set<std::string>> subjects;
  for (const auto& [key, value] : options)
    if (const LostOptionKind* kind = classify_option(options, key)) {
      std::vector<std::string> parts = split(key, '.');
      if (key.starts_with("tcp.routers.") && has_tcp_route("traefik", "file-" + parts[2], routes)) continue;
      parts.resize(std::min(parts.size(), kind->subject_parts));
      subjects[{kind->effect, kind->advice}].insert(join(parts, "."));
    }
  for (const auto& [kind, keys] : subjects) losses.push_back({list_subjects(keys), kind.second, kind.first});
  return losses;
}

std::vector<TraefikLoss> find_lost_connections(const TraefikSetup& setup,
                                               std::span<const RouteReport> routes) {
  std::vector<TraefikLoss> losses;
  add_lost_endpoints(setup, routes, losses);
  add_lost_ports(setup, losses);
  if (!setup.traefik.dns_settings.empty()) losses.push_back(lost_dns_settings(setup));
  for (const std::string provider : {"providers.docker", "providers.swarm"}) {
    const std::string host = upstream_host(traefik_option(setup.options, provider + ".endpoint"));
    if (!host.empty() && !matches_option("localhost 127.0.0.1 host.docker.internal", host) &&
        !is_workload_name(setup, host))
      losses.push_back({fmt::format("{}.endpoint", provider),
                        "if " + host + " is another engine, its sites need routers in a file",
                        LossEffect::kUnknown});
  }

  std::set<std::string> with_tcp_or_udp, with_default_host;
  for (const TraefikWorkload& workload : setup.workloads) {
    if (loses_tcp_or_udp_router(workload, routes) &&
        parse_bool(traefik_option(workload.labels, "traefik.enable")).value_or(true))
      with_tcp_or_udp.insert(workload.name);
    if (!workload.is_traefik && !has_route(workload, routes) &&
        !has_traefik_label(workload.labels, "traefik.*.routers.*") &&
        is_exposed_by(setup.options, label_provider(workload), workload.labels))
      with_default_host.insert(workload.name);
  }
  if (!with_tcp_or_udp.empty())
    losses.push_back({"the TCP and UDP routers of " + list_subjects(with_tcp_or_udp), kPublishPorts});
  if (!with_default_host.empty())
    losses.push_back({"the default routers of " + list_subjects(with_default_host),
                      "if clients use such a name as a site's host, add a router with a rule"});
  return losses;
}

void account_for_upstreams(const TraefikSetup& setup, std::vector<RouteReport>& routes) {
  add_tcp_sites(setup.options, traefik_options_below(setup.options, "tcp.routers."), "traefik", routes);
  std::set<std::string> unreachable, on_one_node;
  for (const TraefikWorkload& workload : setup.workloads) {
    TraefikOptions labels;
    for (const auto& [label, value] : workload.labels) labels.emplace(lower(label), value);
    if (is_exposed_by(setup.options, label_provider(workload), labels))
      add_tcp_sites(setup.options, traefik_options_below(labels, "traefik.tcp.routers."), workload.source,
                    routes);
    if (workload.is_traefik) continue;
    if (setup.traefik.spans_nodes && !workload.is_service) on_one_node.insert(workload.source);
    if (const std::string error = find_missing_site(setup.options, workload);
        !error.empty() && (!workload.is_service || !has_route(workload, routes)))
      routes.push_back({.label = "traefik.http.routers", .service = workload.source, .error = error});
    const auto is_shared = [&workload](const TraefikEndpoint& e) { return is_on_network(workload, e); };
    if (!setup.traefik.endpoints.empty() && !workload.networks.empty() &&
        !workload.networks.contains("host") && std::ranges::none_of(setup.traefik.endpoints, is_shared))
      unreachable.insert(workload.source);
  }
  for (RouteReport& route : routes) {
    if (!route.network_id.empty() && unreachable.contains(route.service))
      route.warnings.emplace_back("it shares no network with Traefik, but the ingress will serve it");
    else if (uses_foreign_network(setup.traefik, route))
      route.warnings.emplace_back("the ingress will reach it on a network that Traefik is not on");
    if (has_uppercase_entry_point(setup, route))
      route.warnings.emplace_back("unlike Traefik, the ingress ignores the case of its entry point's name");
    if (route.network_id == "host" && !setup.traefik.name.empty())
      route.warnings.emplace_back(
          "its requests will come from the network panal_ingress, so the application and the host's firewall "
          "must trust that subnet");
    if (on_one_node.contains(route.service))
      route.warnings.emplace_back("only its own node serves a standalone container: make it a service");
  }

  // The preview omits a file's router that is on no entry point of the ingress.
  for (const std::string& name : traefik_section_names(setup.options, "http.routers."))
    if (const std::string label = "traefik.http.routers.file-" + name;
        setup.options.contains("http.routers." + name + ".rule") &&
        std::ranges::count(routes, label, &RouteReport::label) == 0)
      routes.push_back({.label = label,
                        .service = "traefik",
                        .error = "the ingress has no route for http.routers." + name +
                                 ": it must be stored, and have an entry point that the ingress serves"});
}

}  // namespace panal::cli
