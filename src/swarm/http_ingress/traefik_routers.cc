#include "swarm/http_ingress/traefik_routers.h"

#include <fmt/core.h>

#include <array>

#include "base/text.h"
#include "swarm/http_ingress/traefik_rule.h"
#include "swarm/http_ingress/traefik_services.h"
#include "swarm/http_ingress/traefik_tcp.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr size_t kMaxTlsDomains = 100;

namespace {

// One way in which requests reach a router.
struct RouterEntry {
  bool serves_http = false, serves_https = false;
  std::string middlewares = {};  // of its entry points
  TraefikOptions tls = {};       // its own or those of the entry point, with keys that start with "tls"
  bool has_own_tls = false;
  uint16_t port = 0;  // of a further entry point
};

// A router's route, and how well its labels are understood. The other members matter only after an error.
struct ParsedRouter {
  HttpRoute route;
  RuleGap gap = RuleGap::kNone;
  bool has_known_schemes = true;
  bool may_restrict = false;  // In Traefik, it may reject some of its requests.
};

}  // namespace

// ---- Whether a router serves HTTP and HTTPS, and with which certificates

static bool turns_on_tls(TraefikOptions tls) { return take_traefik_section(tls, "tls"); }

// Entry points are defined in Traefik's own configuration. Without it, only their customary names are known,
// and another name may stand for a private port.
static Result<std::vector<RouterEntry>> guess_entries(const std::vector<std::string>& names,
                                                      RouterEntry entry) {
  for (const std::string& name : names) {
    if (name == "web" || name == "http")
      entry.serves_http = true;
    else if (name == "websecure" || name == "web-secure" || name == "https")
      entry.serves_https = true;
    else
      return fail(Code::kInvalid,
                  "the entry point " + quote_label_text(name) + " is unknown: use web or websecure");
  }
  entry.serves_http = !entry.has_own_tls && (entry.serves_http || !entry.serves_https);
  entry.serves_https |= entry.has_own_tls;
  return std::vector{std::move(entry)};
}

// Takes the options "entrypoints" and "tls". Returns two entries if HTTP and HTTPS have different
// middlewares, and one for each further port. Fails if no request reaches the router, or if that is unknown.
static Result<std::vector<RouterEntry>> take_router_entries(TraefikOptions& router,
                                                            const TraefikInstance& instance,
                                                            std::vector<std::string>& warnings) {
  std::vector<std::string> names = split_label_list(lower(take_traefik_option(router, "entrypoints")));
  std::erase(names, "");
  RouterEntry own;
  for (const auto& [rest, value] : take_traefik_options_below(router, "tls")) own.tls["tls" + rest] = value;
  own.has_own_tls = turns_on_tls(own.tls);
  if (!instance.is_known()) return guess_entries(names, std::move(own));

  std::map<uint16_t, RouterEntry> by_port;
  std::string elsewhere;
  for (const std::string& name : names.empty() ? instance.default_entry_points() : names) {
    const auto found = instance.entry_points().find(name);
    if (found == instance.entry_points().end()) continue;  // Traefik skips it, too.
    const TraefikEntryPoint& point = found->second;
    const bool has_tls = own.has_own_tls || turns_on_tls(point.tls);
    if (!point.served)
      elsewhere = fmt::format("the entry point {} is on {}, and {}", quote_label_text(name),
                              quote_label_text(point.address), point.served.error().message);
    else if (const uint16_t port = point.served->port; port != (has_tls ? 80 : 443))
      by_port[port] = {!has_tls,          has_tls,
                       point.middlewares, own.has_own_tls ? own.tls : point.tls,
                       own.has_own_tls,   point.served->is_further() ? port : uint16_t{0}};
  }
  if (by_port.empty())
    return fail(Code::kInvalid, elsewhere.empty()
                                    ? "in Traefik, it serves neither HTTP on port 80 nor HTTPS on port 443"
                                    : elsewhere);
  if (!names.empty() && !elsewhere.empty()) warnings.push_back(elsewhere);
  if (by_port.contains(80) && by_port.contains(443) && by_port[80].middlewares == by_port[443].middlewares) {
    by_port[443].serves_http = true;
    by_port.erase(80);
  }
  std::vector<RouterEntry> entries;
  for (const uint16_t port : std::array<uint16_t, 2>{443, 80})
    if (auto entry = by_port.extract(port)) entries.push_back(std::move(entry.mapped()));
  for (auto& [port, entry] : by_port) entries.push_back(std::move(entry));
  return entries;
}

static std::string tls_options_name(const std::string& reference) {
  return reference.empty() ? "default" : lower(reference.substr(0, reference.find('@')));
}

// Traefik's TLS options may require client certificates, which the proxy cannot.
static Result<> check_tls_options(const std::string& reference, const TraefikInstance& instance,
                                  HttpRoute& route) {
  const std::string name = tls_options_name(reference);
  TraefikOptions options = traefik_options_below(instance.options(), "tls.options." + name + ".");
  if (options.empty() && name != "default" && !instance.options().contains("tls.options." + name))
    return fail(Code::kInvalid, "no imported file defines tls.options " + quote_label_text(reference));
  const std::string type = traefik_option(options, "clientauth.clientauthtype");
  if (take_traefik_section(options, "clientauth") && type != "NoClientCert" && type != "RequestClientCert")
    return fail(Code::kInvalid, "tls.options " + quote_label_text(name) +
                                    " requires client certificates, which are not supported");
  if (traefik_option(options, "minversion") == "VersionTLS13")
    route.warnings.emplace_back("the proxy also accepts TLS 1.2");
  return {};
}

// Chooses the certificates for the names in tls.domains, and for the route's host patterns.
static void choose_certificates(std::vector<std::string> domains, const IngressSettings& settings,
                                HttpRoute& route) {
  const bool can_order_wildcards = route.tls == RouteTls::kAcme && settings.acme.uses_dns();
  // share_wildcards() passes these on to the other routers.
  if (can_order_wildcards && !route.has_guessed_schemes)
    std::ranges::copy_if(domains, std::back_inserter(route.wildcard_certificates),
                         [](const std::string& name) { return name.starts_with('*'); });
  for (const RouteMatch& match : route.matches) {
    if (const std::string wildcard = wildcard_of(match.host);
        route.tls == RouteTls::kAcme && std::ranges::count(domains, wildcard)) {
      // Guessed routers come from earlier releases, whose certificates for single hosts must stay in use.
      if (!can_order_wildcards || route.has_guessed_schemes)
        route.warnings.push_back(
            "each host gets a certificate of its own instead of " + wildcard +
            ", so its name becomes public" +
            (can_order_wildcards ? "" : ": a wildcard needs `panal ingress acme --dns-provider`"));
    }
    if (!match.host.empty()) continue;
    std::vector<std::string> names = domains;
    if (const std::string host = describe_host(match); names.empty() && host.starts_with('~')) {
      names = certificates_for_host_pattern(host.substr(1));
      if (names.empty())
        route.warnings.emplace_back("HTTPS needs the names of a pattern's hosts: list them in tls.domains");
    } else if (names.empty() && !route.has_guessed_schemes) {
      route.warnings.emplace_back(
          "its rule has no host, so HTTPS works only for the hosts of other routers and of tls.domains");
    }
    for (const std::string& name : names)
      route.pattern_certificates[name] =
          name.starts_with('*') && !can_order_wildcards ? RouteTls::kInternal : route.tls;
  }
}

// Sets the route's schemes and certificates, even if it fails. `route.matches` must already be set.
static Result<> apply_router_entry(const RouterEntry& entry, const TraefikInstance& instance,
                                   const IngressSettings& settings, HttpRoute& route) {
  route.serves_https = entry.serves_https;
  route.tls = RouteTls::kOff;
  // Most installations of Traefik redirect all of HTTP, which only their own configuration shows.
  if (!entry.serves_http)
    route.plain_http = instance.is_known() ? PlainHttp::kRedirectIfUnrouted : PlainHttp::kRedirect;
  if (!entry.serves_https) return {};

  TraefikOptions tls = entry.tls;
  const bool has_resolver = !take_traefik_option(tls, "tls.certresolver").empty();
  route.has_explicit_tls = has_resolver && entry.has_own_tls;
  route.tls = has_resolver ? RouteTls::kAcme : default_route_tls(settings);
  std::vector<std::string> domains;
  for (const auto& [key, list] : take_traefik_options_below(tls, "tls.domains["))
    for (const std::string& name : split_label_list(list))
      if (const auto host = parse_route_host(name); host && domains.size() < kMaxTlsDomains)
        domains.push_back(*host);
  choose_certificates(std::move(domains), settings, route);
  TRYV(check_tls_options(take_traefik_option(tls, "tls.options"), instance, route));
  if (!traefik_option(tls, "tls").empty()) TRYV(take_traefik_flag(tls, "tls"));
  tls.erase("tls");
  return check_no_traefik_options(tls);
}

Result<> apply_router_tls(TraefikOptions tls, const TraefikContext& context, HttpRoute& route) {
  return apply_router_entry({.serves_https = true, .tls = std::move(tls), .has_own_tls = true},
                            context.instance, context.settings, route);
}

// ---- Routers

// Sets the route's matches and their priority. The matches are set even after an error.
static Result<> take_router_rule(TraefikOptions& router, const TraefikInstance& instance,
                                 ParsedRouter& parsed) {
  HttpRoute& route = parsed.route;
  const std::string text = take_traefik_option(router, "rule");
  const std::string priority_text = take_traefik_option(router, "priority");
  const auto priority = priority_text.empty() ? 0 : parse_int(priority_text);
  const std::string syntax = take_traefik_option(router, "rulesyntax");
  TraefikRule rule = parse_traefik_rule(text, syntax.empty() ? instance.rule_syntax() : syntax);
  route.matches = std::move(rule.matches);
  parsed.gap = rule.gap;
  if (rule.gap == RuleGap::kInvalidHost && !instance.facts().has_version2) parsed.gap = RuleGap::kHosts;
  // With its configuration known, all routers compete as in Traefik.
  route.has_explicit_priority = priority.value_or(0) != 0 || instance.is_known();
  // If the priority is unknown, the router's 503 must win.
  const int64_t known = priority.value_or(INT64_MAX);
  // Traefik's default priority is the length of the rule.
  for (RouteMatch& match : route.matches) match.priority = known != 0 ? known : std::ssize(text);

  if (text.empty()) return fail(Code::kInvalid, "it has no rule");
  if (!rule.error.empty()) return fail(Code::kInvalid, rule.error);
  if (!priority) return fail(Code::kInvalid, "invalid priority " + quote_label_text(priority_text));
  return {};
}

static std::vector<ParsedRouter> parse_router(const std::string& name, const RouteSource& source,
                                              const TraefikLabels& labels, const TraefikContext& context) {
  const TraefikInstance& instance = context.instance;
  ParsedRouter common{.route = new_route(source, "traefik.http.routers." + name)};
  common.route.has_guessed_schemes = !instance.is_known();
  common.route.real_ip_is_peer = instance.is_known();
  if (!labels.warning.empty()) common.route.warnings.push_back(labels.warning);
  TraefikOptions router = labels.routers.at(name);
  const bool names_entry_points = !traefik_option(router, "entrypoints").empty();
  take_traefik_section(router, "observability");  // It cannot restrict access.

  // All steps run, because even a failed route needs its matches and its schemes.
  const bool has_default_rule =
      !router.contains("rule") &&
      traefik_option(instance.options(), provider_section(provider_of(source)) + ".defaultrule") == "default";
  const Result<> rule = take_router_rule(router, instance, common);
  // Traefik's built-in rule matches only the container's name, so the router guards no site.
  if (has_default_rule) common.route.matches.clear();
  auto entries = take_router_entries(router, instance, common.route.warnings);
  if (const auto provider = check_provider(source, instance); !provider) entries = fail(provider.error());
  const std::string middlewares = take_traefik_option(router, "middlewares");
  const std::string service = take_traefik_option(router, "service");
  const Result<> rest = check_no_traefik_options(router);
  common.has_known_schemes = entries.has_value();
  if (!entries && instance.is_known() && source.id == kTraefikSource) return {};
  if (!entries && instance.is_known())
    common.route.matches.clear();  // It keeps no request from another router.

  std::vector<ParsedRouter> routers;
  // If the schemes are unknown, the 503 applies to both.
  for (const RouterEntry& entry :
       entries.value_or(std::vector{RouterEntry{.serves_http = true, .serves_https = true}})) {
    ParsedRouter& parsed = routers.emplace_back(common);
    HttpRoute& route = parsed.route;
    if (entry.port != 0)
      instance.set_entry_port(route, entry.port);
    else if (routers.size() > 1)
      route.id += "__http";
    const Result<> tls = apply_router_entry(entry, instance, context.settings, route);
    if (!entries) route.tls = RouteTls::kInternal;
    const Result<> steps = context.middlewares.apply(entry.middlewares + "," + middlewares, labels, route);
    const Result<> servers = apply_traefik_service(service, source, labels, instance, route);
    parsed.may_restrict = !steps || !rest || !tls || is_protected(route) || rejects_all(route);

    const std::array results = {rule, entries ? tls : fail(entries.error()), steps, servers, rest};
    const auto failed = std::ranges::find_if(results, [](const Result<>& result) { return !result; });
    const std::string& source_error =
        labels.error.empty() && !instance.is_known() ? labels.foreign_error : labels.error;
    route.error = failed == results.end() ? source_error : "router " + name + ": " + failed->error().message;
    if (entry.serves_https) continue;
    route.has_explicit_tls = names_entry_points || instance.is_known();
    // Otherwise, the router is on all of Traefik's entry points, which may turn on TLS. Over HTTPS, its
    // requests must not fall through to an open router.
    route.serves_https = !route.has_explicit_tls && is_protected(route);
  }
  return routers;
}

void add_tls_options_by_host(const TraefikLabels& labels, const TraefikInstance& instance,
                             std::map<std::string, std::set<std::string>>& by_host) {
  for (auto [name, router] : labels.routers) {
    ParsedRouter parsed;
    (void)take_router_rule(router, instance, parsed);  // It sets the matches even if it fails.
    const auto entries = take_router_entries(router, instance, parsed.route.warnings);
    if (!entries) continue;
    for (const RouterEntry& entry : *entries)
      for (const RouteMatch& match : parsed.route.matches)
        if (entry.serves_https && !match.host.empty())
          by_host[match.host].insert(tls_options_name(traefik_option(entry.tls, "tls.options")));
  }
}

// ---- Failed routers

// Returns true if a match without a host may keep requests from the routers of other sources in Traefik.
static bool may_guard_other_sources(const ParsedRouter& router, const RouteMatch& match) {
  switch (router.gap) {
    case RuleGap::kNone:
      return router.has_known_schemes || router.may_restrict;
    case RuleGap::kHosts:  // A rule for whole hosts would leave nothing to another router of those hosts.
      return router.may_restrict && (match.path != "/" || match.kind == PathMatch::kExact ||
                                     !match.conditions.empty() || router.route.has_explicit_priority);
    case RuleGap::kConditions:
      return router.may_restrict;
    case RuleGap::kInvalidHost:  // No site has that host.
    case RuleGap::kSyntax:       // Traefik disables such a router, too.
      break;
  }
  return false;
}

// Decides which requests get the 503 of a router with an error, whose matches may only be an estimate. A
// match without a host covers `own_hosts`, on which the source's routers expose its tasks. It covers every
// host only if it may guard other sources, because its 503 would otherwise block unrelated sites.
static void place_failed_router(const std::map<std::string, RouteMatch>& own_hosts, ParsedRouter& router) {
  HttpRoute& route = router.route;
  const bool has_estimated_matches =
      router.gap != RuleGap::kNone || std::ranges::count(route.matches, "", &RouteMatch::host) > 0;
  for (RouteMatch& match : std::exchange(route.matches, {})) {
    if (!match.host.empty()) {
      route.matches.push_back(std::move(match));
      continue;
    }
    if (router.gap == RuleGap::kNone && describe_host(match) != "*") {  // Its pattern is exact.
      route.matches.push_back(std::move(match));
      continue;
    }
    for (const auto& [name, host] : own_hosts) {
      RouteMatch& covered = route.matches.emplace_back(match);
      covered.host = host.host;
      covered.conditions.insert(covered.conditions.end(), host.conditions.begin(), host.conditions.end());
    }
    if (!own_hosts.contains("*") && may_guard_other_sources(router, match)) route.matches.push_back(match);
  }

  // An estimate causes no conflict. It competes by priority if it may restrict access, and otherwise yields
  // to any other source that has its host and path.
  if (has_estimated_matches && router.may_restrict)
    route.has_explicit_priority = true;
  else if (has_estimated_matches || !router.has_known_schemes)
    for (RouteMatch& match : route.matches) match.is_taken = true;
}

// Returns the hosts of the routers that lead to `service`, or of all without one.
static std::map<std::string, RouteMatch> hosts_of(const std::vector<ParsedRouter>& routers,
                                                  const std::optional<std::string>& service) {
  std::map<std::string, RouteMatch> own_hosts;  // by describe_host(); each has only a host or its pattern
  for (const ParsedRouter& router : routers)
    for (const RouteMatch& match : router.route.matches) {
      if (service && (service->empty() || router.route.traefik_service != service)) continue;
      const std::string name = describe_host(match);
      // A match for all hosts counts only for a router without an error.
      if (name == "*" && !router.route.error.empty()) continue;
      RouteMatch& host = own_hosts[name] = {.host = match.host};
      if (name.starts_with('~')) host.conditions = {{RouteCondition::Kind::kHost, name.substr(1)}};
    }
  return own_hosts;
}

std::vector<HttpRoute> parse_traefik_routes(const RouteSource& source, const TraefikLabels& labels,
                                            const TraefikContext& context) {
  std::vector<ParsedRouter> routers;
  for (const auto& [name, options] : labels.routers)
    std::ranges::move(parse_router(name, source, labels, context), std::back_inserter(routers));
  const std::map<std::string, RouteMatch> own_hosts = hosts_of(routers, std::nullopt);
  std::vector<HttpRoute> routes;
  routes.reserve(routers.size());
  for (ParsedRouter& router : routers) {
    // The files hold unrelated sites, so a router that Traefik does not serve closes only those of its
    // service.
    const bool spares_other_sites =
        !router.route.traefik_service.empty() || context.instance.facts().has_version2;
    if (source.id == kTraefikSource && spares_other_sites &&
        (router.gap == RuleGap::kSyntax || router.gap == RuleGap::kInvalidHost))
      place_failed_router(hosts_of(routers, router.route.traefik_service), router);
    else if (!router.route.error.empty())
      place_failed_router(own_hosts, router);
  }
  for (ParsedRouter& router : routers) routes.push_back(std::move(router.route));
  std::ranges::move(parse_tcp_routes(source, labels, context), std::back_inserter(routes));
  return routes;
}

}  // namespace panal
