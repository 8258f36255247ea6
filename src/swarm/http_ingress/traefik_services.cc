#include "swarm/http_ingress/traefik_services.h"

#include <fmt/core.h>

#include "base/text.h"
#include "swarm/http_ingress/traefik_middlewares.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static Result<> take_sticky_cookie(TraefikOptions& balancer, HttpRoute& route) {
  TraefikOptions cookie = take_traefik_options_below(balancer, "sticky.cookie.");
  if (!take_traefik_section(balancer, "sticky") && cookie.empty()) return {};
  cookie.insert({{"name", "_" + route.traefik_service}, {"path", "/"}});
  middleware::StickyCookie sticky{take_traefik_option(cookie, "name"),
                                  "; Path=" + take_traefik_option(cookie, "path")};
  if (const std::string domain = take_traefik_option(cookie, "domain"); !domain.empty())
    sticky.attributes += "; Domain=" + domain;
  TRY(const int64_t max_age, take_traefik_number(cookie, "maxage"));
  if (max_age != 0) sticky.attributes += fmt::format("; Max-Age={}", std::max<int64_t>(max_age, 0));
  for (const char* flag : {"HttpOnly", "Secure"}) {
    TRY(const bool is_set, take_traefik_flag(cookie, lower(flag)));
    if (is_set) sticky.attributes += fmt::format("; {}", flag);
  }
  if (const std::string mode = take_traefik_option(cookie, "samesite"); !mode.empty())
    sticky.attributes += "; SameSite=" + upper(mode.substr(0, 1)) + lower(mode.substr(1));
  if (sticky.name.empty() || !is_alphanumeric_or(sticky.name, "._-"))
    return fail(Code::kInvalid,
                "the name of a sticky cookie may have letters, digits, dots, dashes and underscores");
  TRYV(check_custom_headers({{"set-cookie", sticky.name + sticky.attributes}}));
  route.middlewares.emplace_back(std::move(sticky));
  return check_no_traefik_options(cookie);
}

// The proxy verifies no certificate of a task. Traefik does, unless its configuration turns that off.
static Result<> check_skips_verification(const std::string& transport, const TraefikInstance& instance) {
  const std::string section =
      transport.empty() ? "serverstransport"
                        : "http.serverstransports." + lower(transport.substr(0, transport.find('@')));
  if (!instance.is_known() ||
      parse_bool(traefik_option(instance.options(), section + ".insecureskipverify")).value_or(false))
    return {};
  return fail(Code::kInvalid,
              "the proxy does not verify a task's certificate, as Traefik does: to accept that, run `panal "
              "ingress traefik on --set " +
                  (is_alphanumeric_or(section, "._-") ? section : "serverstransport") +
                  ".insecureskipverify=true`");
}

static Result<> apply_load_balancer(TraefikOptions service, const TraefikInstance& instance,
                                    HttpRoute& route) {
  TraefikOptions balancer = take_traefik_options_below(service, "loadbalancer.");
  if (const std::string port = take_traefik_option(balancer, "server.port"); !port.empty()) {
    TRY(route.port, parse_route_port(port));
  }
  const std::string scheme = take_traefik_option(balancer, "server.scheme");
  if (!scheme.empty() && scheme != "http" && scheme != "h2c" && scheme != "https")
    return fail(Code::kInvalid,
                "the scheme " + quote_label_text(scheme) + " is not supported: use http, https or h2c");
  route.protocol = scheme == "h2c"     ? RouteProtocol::kH2c
                   : scheme == "https" ? RouteProtocol::kHttps
                                       : RouteProtocol::kHttp1;
  const std::string transport = take_traefik_option(balancer, "serverstransport");
  if (scheme == "https") TRYV(check_skips_verification(transport, instance));
  if (!parse_bool(take_traefik_option(balancer, "passhostheader")).value_or(true))
    return fail(Code::kInvalid, "loadbalancer.passhostheader must be true");
  TRYV(take_sticky_cookie(balancer, route));

  take_traefik_section(balancer, "responseforwarding");  // The proxy never holds a response back.
  for (const char* section : {"healthcheck", "passivehealthcheck", "strategy", "server.weight"})
    if (take_traefik_section(balancer, section))
      route.warnings.push_back(fmt::format("loadbalancer.{} is ignored", section));
  TRYV(check_no_traefik_options(balancer));
  return check_no_traefik_options(service);
}

Result<> apply_traefik_service(const std::string& reference, const RouteSource& source,
                               const TraefikLabels& labels, const TraefikInstance& instance,
                               HttpRoute& route) {
  std::string name = referenced_name(reference);
  // "noop@internal" is Traefik's service without servers, for routers that only redirect.
  route.has_servers = name != "noop@internal";
  if (!route.has_servers) return {};
  if (name.ends_with("@internal")) {
    const std::string problem =
        "the service " + quote_label_text(name) + " is a part of Traefik itself, such as its dashboard";
    if (source.id != kTraefikSource) return fail(Code::kInvalid, problem);
    // The stored copy of such a router keeps its requests from other routes, and is no fault.
    route.has_servers = false;
    route.warnings.push_back(problem);
    return {};
  }
  if (name.ends_with("@file"))
    return fail(Code::kInvalid, "the service " + quote_label_text(name) +
                                    " is defined in a file, and the proxy reaches only containers");
  if (name.empty() && labels.services.size() > 1)
    return fail(Code::kInvalid, "the labels define several services, so it must name one");
  if (name.empty() && labels.services.size() == 1) name = labels.services.begin()->first;
  route.port = source.lowest_port;
  if (!name.empty()) {
    const std::string context = "service " + quote_label_text(name);
    if (!labels.services.contains(name))
      return fail(Code::kInvalid, context + ": no label of " + source.name + " defines it");
    route.traefik_service = name;
    if (const auto applied = apply_load_balancer(labels.services.at(name), instance, route); !applied)
      return fail(wrap(context, applied.error()));
  }
  // Like Traefik, this falls back to another network if the source lacks the named one.
  const std::string named =
      labels.network.empty()
          ? traefik_option(instance.options(), provider_section(provider_of(source)) + ".network")
          : labels.network;
  const RouteNetwork* network = named.empty() ? nullptr : find_route_network(source, named);
  TRY(route.network_id, network ? Result<std::string>(network->id) : default_route_network(source));
  return {};
}

}  // namespace panal
