#include "swarm/http_ingress/traefik_labels.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/text.h"
#include "swarm/http_ingress/traefik_rule.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr std::string_view kTraefikPrefix = "traefik.";
static constexpr size_t kMaxTraefikNameBytes = 128;
static constexpr size_t kMaxRouterMiddlewares = 16;

bool is_traefik_label(std::string_view key) {
  return lower(key.substr(0, kTraefikPrefix.size())) == kTraefikPrefix;
}

bool is_traefik_enabled(const std::map<std::string, std::string>& labels) {
  const auto label = labels.find(kTraefikEnableLabel);
  return label != labels.end() && parse_bool(trim(label->second)).value_or(false);
}

// ---- Grouping labels

// Adds a label whose key is `prefix`, a name, a dot and an option. Returns false for any other key, and for
// an option that another spelling has already set.
static bool add_to_group(const std::string& key, const std::string& value, std::string_view prefix,
                         std::map<std::string, TraefikOptions>& group) {
  const size_t dot = key.find('.', prefix.size());
  if (!key.starts_with(prefix) || dot == std::string::npos) return false;
  const std::string name = key.substr(prefix.size(), dot - prefix.size());
  if (name.empty() || name.size() > kMaxTraefikNameBytes || !is_alphanumeric_or(name, "-_")) return false;
  return group[name].emplace(key.substr(dot + 1), value).second;
}

// Returns true if the value of a constraint label or a tag, which selects one of several Traefik instances,
// names a public one. Only the customary names are known, and any other may stand for an instance that
// listens on a private address.
static bool selects_public_instance(const std::string& names) {
  return std::ranges::any_of(split_label_list(lower(names)), [](const std::string& name) {
    return name == "public" || name == "traefik-public" || name == "traefik_public";
  });
}

TraefikLabels group_traefik_labels(const std::map<std::string, std::string>& labels) {
  // These have no effect on who can reach the tasks.
  constexpr std::array kHints = {"enable", "docker.lbswarm", "swarm.lbswarm"};
  TraefikLabels out;
  for (const auto& [label, untrimmed] : labels) {
    if (!is_traefik_label(label)) continue;
    const std::string key = lower(label.substr(kTraefikPrefix.size()));
    const std::string value(trim(untrimmed));
    // Traefik's Docker provider and its Swarm provider each have a label for this setting.
    if (key == "docker.network" || key == "swarm.network") {
      out.network = value;
    } else if (key.starts_with("tcp.") || key.starts_with("udp.")) {
      out.has_tcp_or_udp = true;
    } else if (key == "constraint-label" || key == "tags") {
      if (!selects_public_instance(value))
        out.error = "the label " + quote_label_text(label + "=" + value) +
                    " may select a private Traefik instance: remove it, and add an ipallowlist to keep the "
                    "site private";
    } else if (!std::ranges::count(kHints, key) && !add_to_group(key, value, "http.routers.", out.routers) &&
               !add_to_group(key, value, "http.services.", out.services) &&
               !add_to_group(key, value, "http.middlewares.", out.middlewares)) {
      out.error = "the label " + quote_label_text(label) + " is not supported";
    }
  }
  return out;
}

// Returns the name in a reference such as "auth@docker". That of another provider keeps its suffix.
static std::string referenced_name(const std::string& reference) {
  std::string name = lower(reference);
  if (name.ends_with("@docker") || name.ends_with("@swarm")) name.erase(name.rfind('@'));
  return name;
}

void TraefikMiddlewares::add(const TraefikLabels& labels) {
  for (const auto& [name, options] : labels.middlewares)
    if (const auto [known, is_new] = definitions_.emplace(name, options); !is_new && known->second != options)
      known->second.reset();
}

Result<Middleware> TraefikMiddlewares::find(const std::string& name, const TraefikLabels& own) const {
  if (own.middlewares.contains(name)) return parse_traefik_middleware(own.middlewares.at(name));
  const auto definition = definitions_.find(name);
  if (definition == definitions_.end()) return fail(Code::kInvalid, "no label defines it");
  const std::optional<TraefikOptions>& options = definition->second;
  if (!options) return fail(Code::kInvalid, "it has several definitions that differ");
  return parse_traefik_middleware(*options);
}

// ---- Routers

namespace {

// A router's route, and how well its labels are understood. The other members matter only after an error.
struct ParsedRouter {
  HttpRoute route;
  RuleGap gap = RuleGap::kNone;
  bool has_known_schemes = true;
  bool may_restrict = false;  // In Traefik, it may reject some of its requests.
};

}  // namespace

static void erase_options(TraefikOptions& options, std::string_view prefix) {
  std::erase_if(options, [prefix](const auto& option) { return option.first.starts_with(prefix); });
}

// Sets the route's matches and their priority. Each take_router_ function removes the options that it reads
// from `router`, so that parse_router() can reject the rest. The matches are set even after an error.
static Result<> take_router_rule(TraefikOptions& router, ParsedRouter& parsed) {
  HttpRoute& route = parsed.route;
  const std::string text = take_traefik_option(router, "rule");
  const std::string priority_text = take_traefik_option(router, "priority");
  const auto priority = priority_text.empty() ? 0 : parse_int(priority_text);
  TraefikRule rule = parse_traefik_rule(text);
  route.matches = std::move(rule.matches);
  parsed.gap = rule.gap;
  route.has_explicit_priority = priority.value_or(0) != 0;
  // If the priority is unknown, the router's 503 must win.
  const int64_t known = priority.value_or(INT64_MAX);
  // Traefik's default priority is the length of the rule.
  for (RouteMatch& match : route.matches) match.priority = known != 0 ? known : std::ssize(text);

  if (text.empty()) return fail(Code::kInvalid, "it has no rule");
  if (!rule.error.empty()) return fail(Code::kInvalid, rule.error);
  if (!priority) return fail(Code::kInvalid, "invalid priority " + quote_label_text(priority_text));
  return {};
}

// Derives from the entry points and the TLS options whether the route serves HTTP and HTTPS, and with which
// certificate. Entry points are defined in Traefik's own configuration, so only their customary names are
// known. Another name may stand for a private port. After an error, the route applies to both HTTP and HTTPS.
static Result<> take_router_schemes(TraefikOptions& router, const IngressSettings& settings,
                                    HttpRoute& route) {
  route.tls = RouteTls::kInternal;
  bool has_http = false, has_https = false;
  for (const std::string& name : split_label_list(lower(take_traefik_option(router, "entrypoints")))) {
    if (name == "web" || name == "http")
      has_http = true;
    else if (name == "websecure" || name == "web-secure" || name == "https")
      has_https = true;
    else if (!name.empty())
      return fail(Code::kInvalid,
                  "the entry point " + quote_label_text(name) + " is unknown: use web or websecure");
  }
  // Traefik reads a label "tls" without a value as true.
  if (const auto tls = router.find("tls"); tls != router.end() && tls->second.empty()) tls->second = "true";
  TRY(bool has_tls, take_traefik_flag(router, "tls"));
  const auto is_tls_option = [](const auto& option) { return option.first.starts_with("tls."); };
  has_tls |= std::ranges::any_of(router, is_tls_option);
  erase_options(router, "tls.domains[");  // Each host gets a certificate of its own instead.

  route.has_explicit_tls = !take_traefik_option(router, "tls.certresolver").empty();
  route.serves_https = has_tls || has_https;
  route.tls = !route.serves_https      ? RouteTls::kOff
              : route.has_explicit_tls ? RouteTls::kAcme
                                       : default_route_tls(settings);
  route.has_explicit_tls |= has_http && !route.serves_https;  // The entry points turn TLS off.
  // Most installations of Traefik redirect all of HTTP in a file that Panal cannot see.
  if (has_tls || (has_https && !has_http)) route.plain_http = PlainHttp::kRedirect;
  return {};
}

static Result<> apply_traefik_service(TraefikOptions service, HttpRoute& route) {
  if (const std::string port = take_traefik_option(service, "loadbalancer.server.port"); !port.empty()) {
    TRY(route.port, parse_route_port(port));
  }
  const std::string scheme = take_traefik_option(service, "loadbalancer.server.scheme");
  if (!scheme.empty() && scheme != "http" && scheme != "h2c")
    return fail(Code::kInvalid,
                "the scheme " + quote_label_text(scheme) + " is not supported: use http or h2c");
  if (scheme == "h2c") route.protocol = RouteProtocol::kH2c;
  if (!parse_bool(take_traefik_option(service, "loadbalancer.passhostheader")).value_or(true))
    return fail(Code::kInvalid, "loadbalancer.passhostheader must be true");
  return check_no_traefik_options(service);
}

// Sets the route's port, protocol and network. A service here is a Traefik service, which the labels
// traefik.http.services.NAME.* define.
static Result<> take_router_service(TraefikOptions& router, const RouteSource& source,
                                    const TraefikLabels& labels, HttpRoute& route) {
  std::string name = referenced_name(take_traefik_option(router, "service"));
  // "noop@internal" is Traefik's service without servers, for routers that only redirect.
  route.has_servers = name != "noop@internal";
  if (!route.has_servers) return {};
  if (name.empty() && labels.services.size() > 1)
    return fail(Code::kInvalid, "the labels define several services, so it must name one");
  if (name.empty() && labels.services.size() == 1) name = labels.services.begin()->first;
  if (!name.empty()) {
    const std::string context = "service " + quote_label_text(name);
    if (!labels.services.contains(name))
      return fail(Code::kInvalid, context + ": no label of " + source.name + " defines it");
    if (const auto applied = apply_traefik_service(labels.services.at(name), route); !applied)
      return fail(wrap(context, applied.error()));
  }
  // Like Traefik, this falls back to another network if the source lacks the one in its label.
  const RouteNetwork* network = labels.network.empty() ? nullptr : find_route_network(source, labels.network);
  TRY(route.network_id, network ? Result<std::string>(network->id) : default_route_network(source));
  return {};
}

static Result<> take_router_middlewares(TraefikOptions& router, const TraefikLabels& labels,
                                        const TraefikMiddlewares& middlewares, HttpRoute& route) {
  const auto references = split_label_list(take_traefik_option(router, "middlewares"));
  if (references.size() > kMaxRouterMiddlewares) return fail(Code::kInvalid, "it has too many middlewares");
  for (const std::string& reference : references) {
    if (reference.empty()) continue;
    auto step = middlewares.find(referenced_name(reference), labels);
    if (!step) return fail(wrap("middleware " + quote_label_text(reference), step.error()));
    route.middlewares.push_back(std::move(*step));
  }
  return {};
}

static ParsedRouter parse_router(const std::string& name, const RouteSource& source,
                                 const TraefikLabels& labels, const TraefikMiddlewares& middlewares,
                                 const IngressSettings& settings) {
  ParsedRouter parsed{.route = new_route(source, "traefik.http.routers." + name)};
  HttpRoute& route = parsed.route;
  TraefikOptions router = labels.routers.at(name);
  const bool names_entry_points = router.contains("entrypoints") && !router.at("entrypoints").empty();
  // These options cannot restrict access, so they are ignored instead of failing the router.
  erase_options(router, "observability.");
  router.erase("rulesyntax");

  // All steps run, because even a failed route needs its matches and its schemes.
  const Result<> rule = take_router_rule(router, parsed);
  const Result<> schemes = take_router_schemes(router, settings, route);
  const Result<> steps = take_router_middlewares(router, labels, middlewares, route);
  const Result<> service = take_router_service(router, source, labels, route);
  const Result<> rest = check_no_traefik_options(router);
  const bool discards_requests = !route.has_servers && route.middlewares.empty();
  parsed.may_restrict = !steps || !rest || is_protected(route) || discards_requests;
  parsed.has_known_schemes = schemes.has_value();

  const std::array results = {rule, schemes, steps, service, rest};
  const auto failed = std::ranges::find_if(results, [](const Result<>& result) { return !result; });
  route.error = failed == results.end() ? labels.error : "router " + name + ": " + failed->error().message;
  // Such a router is on all of Traefik's entry points, whose own configuration may turn on TLS. Over HTTPS,
  // its requests must therefore not fall through to an open router.
  if (!names_entry_points && is_protected(route)) route.serves_https = true;
  return parsed;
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
static void place_failed_router(const std::set<std::string>& own_hosts, ParsedRouter& router) {
  HttpRoute& route = router.route;
  const bool has_estimated_matches =
      router.gap != RuleGap::kNone || std::ranges::count(route.matches, "", &RouteMatch::host) > 0;
  for (RouteMatch& match : std::exchange(route.matches, {})) {
    if (!match.host.empty()) {
      route.matches.push_back(std::move(match));
      continue;
    }
    for (const std::string& host : own_hosts)
      route.matches.push_back({host, match.path, match.kind, match.priority});
    if (!own_hosts.contains("") && may_guard_other_sources(router, match)) route.matches.push_back(match);
  }

  // An estimate causes no conflict. It competes by priority if it may restrict access, and otherwise yields
  // to any other source that has its host and path.
  if (has_estimated_matches && router.may_restrict)
    route.has_explicit_priority = true;
  else if (has_estimated_matches || !router.has_known_schemes)
    for (RouteMatch& match : route.matches) match.is_taken = true;
}

std::vector<HttpRoute> parse_traefik_routes(const RouteSource& source, const TraefikLabels& labels,
                                            const TraefikMiddlewares& middlewares,
                                            const IngressSettings& settings) {
  std::vector<ParsedRouter> routers;
  std::set<std::string> own_hosts;
  for (const auto& [name, options] : labels.routers) {
    const HttpRoute& route =
        routers.emplace_back(parse_router(name, source, labels, middlewares, settings)).route;
    for (const RouteMatch& match : route.matches)
      // The empty host stands for all hosts. It counts only for a router without an error.
      if (route.error.empty() || !match.host.empty()) own_hosts.insert(match.host);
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
