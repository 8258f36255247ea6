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

TraefikLabels group_traefik_labels(const std::map<std::string, std::string>& labels) {
  // These select a Traefik instance, or its way of reaching tasks.
  constexpr std::array kHints = {"enable", "constraint-label", "tags", "docker.lbswarm", "swarm.lbswarm"};
  TraefikLabels out;
  for (const auto& [label, untrimmed] : labels) {
    if (!is_traefik_label(label)) continue;
    const std::string key = lower(label.substr(kTraefikPrefix.size()));
    const std::string value(trim(untrimmed));
    if (key == "docker.network" || key == "swarm.network")
      out.network = value;
    else if (key.starts_with("tcp.") || key.starts_with("udp."))
      out.has_tcp_or_udp = true;
    else if (!std::ranges::count(kHints, key) && !add_to_group(key, value, "http.routers.", out.routers) &&
             !add_to_group(key, value, "http.services.", out.services) &&
             !add_to_group(key, value, "http.middlewares.", out.middlewares))
      out.error = "the label " + quote_label_text(label) + " is not supported";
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

static void erase_options(TraefikOptions& options, std::string_view prefix) {
  std::erase_if(options, [prefix](const auto& option) { return option.first.starts_with(prefix); });
}

static Result<> take_router_rule(TraefikOptions& router, HttpRoute& route) {
  const std::string text = take_traefik_option(router, "rule");
  const std::string priority_text = take_traefik_option(router, "priority");
  const auto priority = priority_text.empty() ? 0 : parse_int(priority_text);
  TraefikRule rule = parse_traefik_rule(text);
  route.matches = std::move(rule.matches);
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

// Entry points are defined in Traefik's own configuration, so only their customary names are known. Another
// name may stand for a private port. After an error, the route applies to both HTTP and HTTPS.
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

static Result<> take_router_service(TraefikOptions& router, const RouteSource& source,
                                    const TraefikLabels& labels, HttpRoute& route) {
  std::string name = referenced_name(take_traefik_option(router, "service"));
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

// A failed router whose hosts are unknown would block every site. It can protect only the tasks of its own
// source, so it is narrowed to the hosts on which the source's routers expose them.
static void narrow_to_hosts(const std::set<std::string>& hosts, HttpRoute& route) {
  for (RouteMatch& match : std::exchange(route.matches, {})) {
    if (!match.host.empty()) {
      route.matches.push_back(std::move(match));
      continue;
    }
    for (const std::string& host : hosts)
      route.matches.push_back({host, match.path, match.kind, match.priority});
  }
}

std::vector<HttpRoute> parse_traefik_routes(const RouteSource& source, const TraefikLabels& labels,
                                            const TraefikMiddlewares& middlewares,
                                            const IngressSettings& settings) {
  std::vector<HttpRoute> routes;
  std::set<std::string> exposed_hosts;
  for (const auto& [name, options] : labels.routers) {
    HttpRoute& route = routes.emplace_back(new_route(source, "traefik.http.routers." + name));
    TraefikOptions router = options;
    const bool names_entry_points = options.contains("entrypoints") && !options.at("entrypoints").empty();
    erase_options(router, "observability.");
    router.erase("rulesyntax");
    // All steps run, because even a failed route needs its matches and its schemes.
    const std::array results = {take_router_rule(router, route), take_router_schemes(router, settings, route),
                                take_router_middlewares(router, labels, middlewares, route),
                                take_router_service(router, source, labels, route),
                                check_no_traefik_options(router)};
    const auto failed = std::ranges::find_if(results, [](const Result<>& result) { return !result; });
    route.error = failed == results.end() ? labels.error : "router " + name + ": " + failed->error().message;
    // Such a router is on all of Traefik's entry points, whose own configuration may turn on TLS. Over HTTPS,
    // its requests must therefore not fall through to an open router.
    if (!names_entry_points && is_protected(route)) route.serves_https = true;
    for (const RouteMatch& match : route.matches)
      if (route.error.empty() || !match.host.empty()) exposed_hosts.insert(match.host);
  }
  for (HttpRoute& route : routes)
    if (!route.error.empty()) narrow_to_hosts(exposed_hosts, route);
  return routes;
}

}  // namespace panal
