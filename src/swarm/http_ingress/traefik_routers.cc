#include "swarm/http_ingress/traefik_routers.h"

#include <array>

#include "base/text.h"
#include "swarm/http_ingress/traefik_rule.h"
#include "swarm/http_ingress/traefik_schemes.h"
#include "swarm/http_ingress/traefik_services.h"
#include "swarm/http_ingress/values.h"

namespace panal {

namespace {

// A router's route, and how well its labels are understood. The other members matter only after an error.
struct ParsedRouter {
  HttpRoute route;
  RuleGap gap = RuleGap::kNone;
  bool has_known_schemes = true;
  bool may_restrict = false;  // In Traefik, it may reject some of its requests.
};

}  // namespace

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

// Fails if Traefik itself would not read the source's labels.
static Result<> check_provider(const RouteSource& source, const TraefikInstance& instance) {
  if (source.id == kTraefikSource) return {};
  const std::string section = provider_section(provider_of(source));
  if (!parse_bool(traefik_option(instance.options(), section)).value_or(true))
    return fail(Code::kInvalid, std::string("Traefik does not read the labels of ") +
                                    (source.is_container() ? "containers" : "services") +
                                    ": to serve them, run `panal ingress traefik on --set " + section +
                                    "=true`");
  TRYV(traefik_constraint(instance.options(), provider_of(source)));
  return {};
}

static std::vector<ParsedRouter> parse_router(const std::string& name, const RouteSource& source,
                                              const TraefikLabels& labels, const TraefikContext& context) {
  const TraefikInstance& instance = context.instance;
  ParsedRouter common{.route = new_route(source, "traefik.http.routers." + name)};
  common.route.has_guessed_schemes = !instance.is_known();
  common.route.real_ip_is_peer = instance.is_known();
  TraefikOptions router = labels.routers.at(name);
  const bool names_entry_points = !traefik_option(router, "entrypoints").empty();
  take_traefik_section(router, "observability");  // It cannot restrict access.

  // All steps run, because even a failed route needs its matches and its schemes.
  const Result<> rule = take_router_rule(router, instance, common);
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
    if (routers.size() > 1) route.id += "__http";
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

// ---- Failed routers

// Returns true if a match without a host may keep requests from the routers of other sources in Traefik.
static bool may_guard_other_sources(const ParsedRouter& router, const RouteMatch& match) {
  switch (router.gap) {
    case RuleGap::kNone:
      return router.has_known_schemes || router.may_restrict;
    case RuleGap::kHosts:  // A rule for whole hosts would leave nothing to another router of those hosts.
      return router.may_restrict && (match.path != "/" || router.route.has_explicit_priority);
    case RuleGap::kConditions:
      return router.may_restrict;
    case RuleGap::kSyntax:  // Traefik disables such a router, too.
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

std::vector<HttpRoute> parse_traefik_routes(const RouteSource& source, const TraefikLabels& labels,
                                            const TraefikContext& context) {
  std::vector<ParsedRouter> routers;
  for (const auto& [name, options] : labels.routers)
    std::ranges::move(parse_router(name, source, labels, context), std::back_inserter(routers));
  std::map<std::string, RouteMatch> own_hosts;  // by describe_host(); each has only a host or its pattern
  for (const ParsedRouter& router : routers)
    for (const RouteMatch& match : router.route.matches) {
      const std::string name = describe_host(match);
      // A match for all hosts counts only for a router without an error.
      if (name == "*" && !router.route.error.empty()) continue;
      RouteMatch& host = own_hosts[name] = {.host = match.host};
      if (name.starts_with('~')) host.conditions = {{RouteCondition::Kind::kHost, name.substr(1)}};
    }
  std::vector<HttpRoute> routes;
  routes.reserve(routers.size());
  for (ParsedRouter& router : routers) {
    if (!router.route.error.empty()) place_failed_router(own_hosts, router);
    routes.push_back(std::move(router.route));
  }
  return routes;
}

}  // namespace panal
