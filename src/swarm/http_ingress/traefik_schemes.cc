#include "swarm/http_ingress/traefik_schemes.h"

#include <fmt/core.h>

#include "base/text.h"
#include "swarm/http_ingress/traefik_rule.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr size_t kMaxTlsDomains = 100;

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

Result<std::vector<RouterEntry>> take_router_entries(TraefikOptions& router, const TraefikInstance& instance,
                                                     std::vector<std::string>& warnings) {
  std::vector<std::string> names = split_label_list(lower(take_traefik_option(router, "entrypoints")));
  std::erase(names, "");
  RouterEntry own;
  for (const auto& [rest, value] : take_traefik_options_below(router, "tls")) own.tls["tls" + rest] = value;
  own.has_own_tls = turns_on_tls(own.tls);
  if (!instance.is_known()) return guess_entries(names, std::move(own));

  std::optional<RouterEntry> http, https;
  std::string elsewhere;
  for (const std::string& name : names.empty() ? instance.default_entry_points() : names) {
    const auto found = instance.entry_points().find(name);
    if (found == instance.entry_points().end()) continue;  // Traefik skips it, too.
    const TraefikEntryPoint& point = found->second;
    const bool has_tls = own.has_own_tls || turns_on_tls(point.tls);
    if (point.port == TraefikEntryPoint::Port::kHttp && !has_tls)
      http = {.serves_http = true, .middlewares = point.middlewares};
    else if (point.port == TraefikEntryPoint::Port::kHttps && has_tls)
      https = {false, true, point.middlewares, own.has_own_tls ? own.tls : point.tls, own.has_own_tls};
    else if (point.port == TraefikEntryPoint::Port::kOther)
      elsewhere = fmt::format(
          "the entry point {} is on {}, and the ingress listens only on ports 80 and 443 of all addresses",
          quote_label_text(name), quote_label_text(point.address));
  }
  if (!http && !https)
    return fail(Code::kInvalid, elsewhere.empty()
                                    ? "in Traefik, it serves neither HTTP on port 80 nor HTTPS on port 443"
                                    : elsewhere);
  if (!names.empty() && !elsewhere.empty()) warnings.push_back(elsewhere);
  if (!http || !https) return std::vector{http ? *http : *https};
  if (http->middlewares != https->middlewares) return std::vector{*https, *http};
  https->serves_http = true;
  return std::vector{*https};
}

// Traefik's TLS options may require client certificates, which the proxy cannot.
static Result<> check_tls_options(const std::string& reference, const TraefikInstance& instance,
                                  HttpRoute& route) {
  const std::string name = reference.empty() ? "default" : lower(reference.substr(0, reference.find('@')));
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
  const bool can_order_wildcards = route.tls == RouteTls::kAcme && !settings.acme.dns_job.empty();
  for (const RouteMatch& match : route.matches) {
    if (const std::string wildcard = wildcard_of(match.host);
        route.tls == RouteTls::kAcme && std::ranges::count(domains, wildcard)) {
      // Guessed routers come from earlier releases, whose certificates for single hosts must stay in use.
      if (can_order_wildcards && !route.has_guessed_schemes)
        route.wildcard_certificates.push_back(wildcard);
      else
        route.warnings.push_back(
            "each host gets a certificate of its own instead of " + wildcard +
            ", so its name becomes public" +
            (can_order_wildcards ? "" : ": a wildcard needs `panal ingress acme --dns-job`"));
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

Result<> apply_router_entry(const RouterEntry& entry, const TraefikInstance& instance,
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

}  // namespace panal
