#include "swarm/http_ingress/traefik_services.h"

#include <fmt/core.h>

#include "base/text.h"
#include "model/traefik_templates.h"
#include "swarm/http_ingress/traefik_middlewares.h"
#include "swarm/http_ingress/upstreams.h"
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

// ---- Servers

static Result<RouteProtocol> parse_server_scheme(const std::string& scheme) {
  if (scheme.empty() || scheme == "http") return RouteProtocol::kHttp1;
  if (scheme == "h2c") return RouteProtocol::kH2c;
  if (scheme == "https") return RouteProtocol::kHttps;
  return fail(Code::kInvalid,
              "the scheme " + quote_label_text(scheme) + " is not supported: use http, https or h2c");
}

// Adds the server with this URL to the route, and returns its "HOST[:PORT]". Traefik ignores the path, too.
static Result<std::string> add_server_url(const std::string& url, const TraefikInstance& instance,
                                          HttpRoute& route) {
  const size_t scheme_end = url.find("://");
  // The message omits the URL, which may have a password.
  if (scheme_end == 0 || scheme_end == std::string::npos || url.contains('@'))
    return fail(Code::kInvalid, "a server needs a URL without a user, such as http://192.168.1.5:5000");
  TRY(const RouteProtocol protocol, parse_server_scheme(lower(url.substr(0, scheme_end))));
  const std::string rest = lower(url.substr(scheme_end + 3));
  std::string authority = rest.substr(0, rest.find_first_of("/?#"));
  const std::string name =
      authority.substr(0, authority.starts_with('[') ? authority.size() : authority.find(':'));
  TRY(const std::string host, instance.upstream_host(name));
  const std::string default_port = protocol == RouteProtocol::kHttps ? "443" : "80";
  TRY(const uint16_t port,
      parse_route_port(name == authority ? default_port : authority.substr(name.size() + 1)));

  const std::string server_name = tls_server_name_of(name, protocol);
  if (!route.upstreams.empty() && (protocol != route.protocol || server_name != route.tls_server_name))
    return fail(Code::kInvalid,
                "its servers must have the same scheme, and with https the same name or only addresses");
  if (route.upstreams.size() == kMaxUpstreams)
    return fail(Code::kInvalid, fmt::format("it has more than {} servers", kMaxUpstreams));
  if (is_loopback_host(name))
    route.warnings.push_back("the proxy cannot reach a server that listens only on " + name);
  route.protocol = protocol;
  route.tls_server_name = server_name;
  route.upstreams.push_back({host, port});
  return authority;
}

// A label has the section "server", and a file the list "servers". Returns the "HOST[:PORT]" of each URL.
static Result<std::vector<std::string>> take_servers(TraefikOptions& balancer, bool is_in_file,
                                                     const TraefikInstance& instance, HttpRoute& route) {
  std::vector<std::string> authorities;
  for (size_t i = 0; is_in_file || i == 0; ++i) {
    const std::string section = is_in_file ? fmt::format("servers[{}].", i) : "server.";
    if (!balancer.contains(section + "url")) break;
    const std::string url = take_traefik_option(balancer, section + "url");
    TRY(const bool keeps_path, take_traefik_flag(balancer, section + "preservepath"));
    if (keeps_path)
      return fail(Code::kInvalid, "preservepath is not supported: use the middleware addprefix");
    const std::string weight = take_traefik_option(balancer, section + "weight");
    if (weight == "0") return fail(Code::kInvalid, "the weight 0 is not supported: remove that server");
    if (!weight.empty()) route.warnings.push_back("loadbalancer." + section + "weight is ignored");
    TRY(authorities.emplace_back(), add_server_url(url, instance, route));
  }
  if (!authorities.empty()) return authorities;
  if (is_in_file) return fail(Code::kInvalid, "it has no server with a URL");

  if (const std::string port = take_traefik_option(balancer, "server.port"); !port.empty()) {
    TRY(route.port, parse_route_port(port));
  }
  TRY(route.protocol, parse_server_scheme(take_traefik_option(balancer, "server.scheme")));
  return authorities;
}

// The proxy verifies no certificate of a server. Traefik does, unless its configuration turns that off.
static Result<> apply_transport(const std::string& reference, const TraefikInstance& instance,
                                HttpRoute& route) {
  const std::string section =
      reference.empty() || reference == "default@internal"
          ? "serverstransport"
          : "http.serverstransports." + lower(reference.substr(0, reference.find('@')));
  TraefikOptions transport = traefik_options_below(instance.options(), section + ".");
  if (take_traefik_section(transport, "forwardingtimeouts"))
    route.warnings.emplace_back("the forwardingtimeouts of its transport are ignored");
  if (route.protocol != RouteProtocol::kHttps) return {};

  TRY(const bool skips_verification, take_traefik_flag(transport, "insecureskipverify"));
  if (!skips_verification && (instance.is_known() || !route.upstreams.empty()))
    return fail(
        Code::kInvalid,
        "the proxy does not verify a server's certificate, as Traefik does: to accept that, run `panal "
        "ingress traefik on --set " +
            (is_alphanumeric_or(section, "._-") ? section : "serverstransport") +
            ".insecureskipverify=true`");
  TRY(const bool disables_http2, take_traefik_flag(transport, "disablehttp2"));
  if (disables_http2) route.protocol = RouteProtocol::kHttpsHttp1;
  if (const std::string name = take_traefik_option(transport, "servername"); !name.empty()) {
    TRY(const std::string host, parse_route_host(name));
    route.tls_server_name = tls_server_name_of(host, route.protocol);
  }
  for (const char* hint : {"rootcas", "maxidleconnsperhost"}) transport.erase(hint);
  const auto rest = check_no_traefik_options(transport);
  return rest ? rest : fail(wrap("serverstransport", rest.error()));
}

// ---- Services

static Result<> apply_load_balancer(TraefikOptions service, bool is_in_file, const TraefikInstance& instance,
                                    HttpRoute& route) {
  TraefikOptions balancer = take_traefik_options_below(service, "loadbalancer.");
  TRYV(check_no_traefik_options(service));
  TRY(const auto authorities, take_servers(balancer, is_in_file, instance, route));
  TRYV(apply_transport(take_traefik_option(balancer, "serverstransport"), instance, route));
  if (!parse_bool(take_traefik_option(balancer, "passhostheader")).value_or(true)) {
    if (authorities.size() != 1)
      return fail(Code::kInvalid,
                  "loadbalancer.passhostheader must be true, unless it has one server with a URL");
    route.middlewares.emplace_back(middleware::Headers{.request = {{"host", authorities.front()}}});
  }
  TRYV(take_sticky_cookie(balancer, route));

  take_traefik_section(balancer, "responseforwarding");  // The proxy never holds a response back.
  for (const char* section : {"healthcheck", "passivehealthcheck", "strategy", "server.weight"})
    if (take_traefik_section(balancer, section))
      route.warnings.push_back(fmt::format("loadbalancer.{} is ignored", section));
  return check_no_traefik_options(balancer);
}

static Result<> apply_named_service(const std::string& name, const RouteSource& source,
                                    const TraefikLabels& labels, const TraefikInstance& instance,
                                    HttpRoute& route) {
  if (name.ends_with("@file")) {
    route.traefik_service = name.substr(0, name.rfind('@'));
    TraefikOptions service =
        traefik_options_below(instance.options(), "http.services." + route.traefik_service + ".");
    // These belong to a service whose name continues after a dot.
    std::erase_if(service, [](const auto& option) { return option.first.contains(".loadbalancer."); });
    if (service.empty())
      return fail(Code::kInvalid, "no imported file defines it: run `panal ingress traefik on --file FILE`");
    return apply_load_balancer(std::move(service), /*is_in_file=*/true, instance, route);
  }
  if (source.id == kTraefikSource && !labels.services.contains(name) && !instance.facts().has_version2)
    return fail(Code::kInvalid,
                "a stored router can use a container's service only after `panal ingress traefik on --set "
                "import:version=2`");
  if (source.id == kTraefikSource || labels.services.contains(name)) route.traefik_service = name;
  if (!labels.services.contains(name))
    return fail(Code::kInvalid,
                source.id == kTraefikSource
                    ? "no single standalone container on Traefik's networks defines it: use a service with a "
                      "URL such as http://CONTAINER:PORT"
                    : "no label of " + source.name + " defines it");
  return apply_load_balancer(labels.services.at(name), /*is_in_file=*/false, instance, route);
}

Result<> check_provider(const RouteSource& source, const TraefikInstance& instance) {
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

Result<std::string> traefik_network(const RouteSource& source, const TraefikLabels& labels,
                                    const TraefikInstance& instance) {
  // Like Traefik, this falls back to another network if the source lacks the named one.
  const std::string named =
      labels.network.empty()
          ? traefik_option(instance.options(), provider_section(provider_of(source)) + ".network")
          : labels.network;
  const RouteNetwork* network = named.empty() ? nullptr : find_route_network(source, named);
  return network ? Result<std::string>(network->id) : default_route_network(source);
}

Result<> apply_traefik_service(const std::string& reference, const RouteSource& source,
                               const TraefikLabels& labels, const TraefikInstance& instance,
                               HttpRoute& route) {
  std::string name = referenced_name(reference);
  if (name.empty() && labels.services.size() == 1) name = labels.services.begin()->first;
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
  if (name.empty() && labels.services.size() > 1)
    return fail(Code::kInvalid, "the labels define several services, so it must name one");
  route.port = source.lowest_port;
  if (!name.empty())
    if (const auto applied = apply_named_service(name, source, labels, instance, route); !applied)
      return fail(wrap("service " + quote_label_text(name), applied.error()));
  if (!route.upstreams.empty()) {
    // Traefik drops the routers of a stopped container, but those of its own outlive it.
    const std::string rule = traefik_option(instance.options(), route.label + ".rule");
    const TraefikOptions& router = labels.routers.at(route.label.substr(route.label.rfind('.') + 1));
    route.is_suspended = source.is_stopped && rule != traefik_option(router, "rule");
    return {};
  }
  TRY(route.network_id, traefik_network(source, labels, instance));
  return {};
}

// Returns the services in a container's labels, or else the one that Traefik names after it.
static std::map<std::string, TraefikOptions> own_or_default_services(const RouteSource& source,
                                                                     const TraefikLabels& labels) {
  if (!labels.services.empty() || labels.has_tcp_or_udp) return labels.services;
  std::vector<std::string> parts = split(source.name, '/');
  std::ranges::reverse(parts);
  return {{lower(normalize_traefik_name(join(parts, "-"))), {}}};
}

std::map<std::string, TraefikOptions> container_services(
    const std::map<const RouteSource*, TraefikLabels>& sources, const TraefikInstance& instance) {
  const TraefikOptions& options = instance.options();
  if (!instance.facts().has_version2 ||
      !parse_bool(traefik_option(options, "providers.docker")).value_or(true) ||
      !traefik_constraint(options, TraefikProvider::kDocker))
    return {};
  const std::vector<std::string>& networks = instance.facts().networks;
  const auto is_shared = [&networks](const RouteNetwork& network) {
    return network.name != "bridge" && std::ranges::count(networks, network.name) > 0;
  };
  std::map<std::string, TraefikOptions> services;
  std::set<std::string> ambiguous;
  for (const auto& [source, labels] : sources) {
    if (!source->is_container() || source->aliases.empty() || !labels.error.empty() ||
        std::ranges::none_of(source->networks, is_shared))
      continue;
    for (auto [name, service] : own_or_default_services(*source, labels)) {
      const std::string scheme = take_traefik_option(service, "loadbalancer.server.scheme");
      const std::string port = take_traefik_option(service, "loadbalancer.server.port");
      // The labels may come from the image, which must not choose the URL's host.
      if (service.contains("loadbalancer.server.url") || !parse_server_scheme(scheme) ||
          (!port.empty() && !parse_route_port(port)))
        continue;
      service["loadbalancer.server.url"] =
          fmt::format("{}://{}:{}", scheme.empty() ? "http" : scheme, source->aliases.front(),
                      port.empty() ? std::to_string(source->lowest_port) : port);
      if (!services.emplace(name, std::move(service)).second) ambiguous.insert(name);
    }
  }
  for (const std::string& name : ambiguous) services.erase(name);
  return services;
}

}  // namespace panal
