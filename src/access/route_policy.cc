#include "access/route_policy.h"

#include <algorithm>

#include "access/denials.h"
#include "base/text.h"
#include "swarm/control/lookup.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/http_ingress/traefik_labels.h"
#include "swarm/http_ingress/traefik_rule.h"

namespace panal::access {

namespace {

// The keys that a user may set below "traefik.", in lowercase. "*" stands for any text.
constexpr std::string_view kTraefikKeys[] = {"enable",         "docker.network", "swarm.network",
                                             "docker.lbswarm", "swarm.lbswarm",  "constraint-label"};
constexpr std::string_view kRouterKeys[] = {
    "rule", "entrypoints", "middlewares",      "service",           "priority",
    "tls",  "tls.options", "tls.certresolver", "tls.domains*.main", "tls.domains*.sans"};
constexpr std::string_view kServiceKeys[] = {"loadbalancer.server.port",
                                             "loadbalancer.server.scheme",
                                             "loadbalancer.sticky*",
                                             "loadbalancer.passhostheader",
                                             "loadbalancer.healthcheck.path",
                                             "loadbalancer.healthcheck.interval",
                                             "loadbalancer.healthcheck.timeout",
                                             "loadbalancer.responseforwarding.*"};
constexpr std::string_view kMiddlewareKeys[] = {"addprefix.*",
                                                "basicauth.users",
                                                "basicauth.realm",
                                                "basicauth.removeheader",
                                                "basicauth.headerfield",
                                                "buffering.*",
                                                "chain.*",
                                                "circuitbreaker.*",
                                                "compress",
                                                "compress.*",
                                                "headers.*",
                                                "inflightreq.*",
                                                "ipallowlist.*",
                                                "ipwhitelist.*",
                                                "ratelimit.average",
                                                "ratelimit.burst",
                                                "ratelimit.period",
                                                "redirectregex.*",
                                                "redirectscheme.*",
                                                "replacepath*",
                                                "retry.*",
                                                "stripprefix*",
                                                "forwardauth.address",
                                                "forwardauth.auth*",
                                                "forwardauth.trustforwardheader"};

bool matches_any(std::span<const std::string_view> patterns, const std::string& key) {
  return std::ranges::any_of(patterns, [&key](std::string_view pattern) { return glob_match(pattern, key); });
}

// One of Traefik's labels, such as traefik.http.routers.web.tls.options.
struct TraefikKey {
  std::string section, name, option;  // "routers", "web" and "tls.options"; no section for another label
};

TraefikKey split_traefik_key(const std::string& key) {
  const std::vector<std::string> parts = split(lower(key), '.');
  if (parts.size() < 5 || parts[1] != "http") return {"", "", join(std::span(parts).subspan(1), ".")};
  return {parts[2], parts[3], join(std::span(parts).subspan(4), ".")};
}

bool is_traefik_key(const std::string& key) { return lower(key).starts_with("traefik."); }

std::string host_of_url(const std::string& url) {
  const size_t begin = url.contains("://") ? url.find("://") + 3 : 0;
  const std::string authority = lower(url.substr(begin, url.find_first_of("/?", begin) - begin));
  const std::string host = authority.substr(0, authority.rfind(':'));
  return host.starts_with("tasks.") ? host.substr(host.find('.') + 1) : host;
}

std::vector<const Service*> routed_services_of_others(const Rights& rights) {
  std::set<std::string> ids = routed_services(rights.store());
  ids.merge(services_with_traefik_labels(rights.store()));
  std::vector<const Service*> services;
  for (const std::string& id : ids)
    if (const Service* service = rights.store().service(id); !rights.sees(*service))
      services.push_back(service);
  return services;
}

class RoutePolicy {
 public:
  RoutePolicy(const Rights& rights, const ServiceSpec& spec, const Labels& labels)
      : rights_(rights), spec_(spec), labels_(labels) {}

  Result<> check() const {
    Denials denials;
    denials.add(check_panal_routes());
    for (const auto& [key, value] : labels_)
      if (is_traefik_key(key)) denials.add(check_traefik_label(key, value));
    return denials.result();
  }

 private:
  Result<> check_host(const std::string& label, const std::string& host) const {
    if (host.empty()) return rights_.deny_without_admin("the label " + label + " does not name its hosts");
    if (rights_.has_host(host)) return {};
    return rights_.deny("the host " + host + " in the label " + label, "host", host);
  }

  // The proxy returns the response of that service to the client, so it must be the user's own.
  Result<> check_auth_service(const std::string& label, const std::string& url) const {
    const std::string name = host_of_url(url);
    if (is_valid_dns_component(name) && !url.contains('@') && rights_.owns(rights_.stack_of_name(name)))
      return {};
    return rights_.deny_without_admin("the label " + label + " sends requests to " + name +
                                      ", which is not the full name of a service of the stack");
  }

  Result<> check_secret_name(const std::string& name) const {
    const Store& store = rights_.store();
    const std::string scoped = stack_of(spec_.labels) + "_" + name;
    const std::string& used = store.indexes.secrets_by_name(scoped).empty() ? name : scoped;
    const auto secret = control::find_secret(store, Kind::kSecret, used);
    // A missing secret needs a name of the stack, because the route would use any that is created later.
    if (secret && (*secret)->name == used ? rights_.sees(Kind::kSecret, **secret)
                                          : rights_.sees(Labels{}, used))
      return {};
    return rights_.deny_without_admin("a route uses the secret " + name + ", which the stack does not have");
  }

  Result<> check_panal_routes() const {
    Denials denials;
    for (const HttpRoute& route : parse_panal_routes({.labels = labels_}, rights_.store().cluster.ingress)) {
      for (const RouteMatch& match : route.matches) denials.add(check_host(route.label, match.host));
      // These are read from the text, because a route keeps no field that follows an error.
      const Labels label = {{route.label, labels_.at(route.label)}};
      for (const std::string& url : route_field_values(label, "forward-auth="))
        denials.add(check_auth_service(route.label, url));
      if (!route_field_values(label, "server=").empty())
        denials.add(rights_.deny_without_admin("server= in the label " + route.label));
    }
    for (const auto& names : {password_secrets(labels_), certificate_secrets(labels_)})
      for (const std::string& name : names) denials.add(check_secret_name(name));
    return denials.result();
  }

  bool has_label(const std::string& section, const std::string& name, const std::string& option) const {
    return std::ranges::any_of(labels_, [&](const auto& entry) {
      if (!is_traefik_key(entry.first)) return false;
      const TraefikKey key = split_traefik_key(entry.first);
      return key.section == section && key.name == name && (option.empty() || key.option == option);
    });
  }

  Result<> check_router_option(const std::string& label, const TraefikKey& key,
                               const std::string& value) const {
    if (!has_label("routers", key.name, "rule"))
      return rights_.deny_without_admin("the router " + key.name + " has no rule that names its hosts");
    if (key.option == "service" && (value.contains('@') || !has_label("services", lower(value), "")))
      return rights_.deny_without_admin("the label " + label +
                                        " names a service that these labels do not define");
    Denials denials;
    if (key.option.starts_with("tls.domains"))
      for (const std::string& host : split(value, ',')) denials.add(check_host(label, lower(trim(host))));
    if (key.option != "rule") return denials.result();

    const TraefikRule rule = parse_traefik_rule(value);
    if (!rule.error.empty()) return rights_.deny_without_admin("the label " + label + ": " + rule.error);
    for (const RouteMatch& match : rule.matches) denials.add(check_host(label, match.host));
    return denials.result();
  }

  Result<> check_traefik_label(const std::string& label, const std::string& value) const {
    const TraefikKey key = split_traefik_key(label);
    const bool is_allowed = key.section == "routers"    ? matches_any(kRouterKeys, key.option)
                            : key.section == "services" ? matches_any(kServiceKeys, key.option)
                            : key.section == "middlewares"
                                ? matches_any(kMiddlewareKeys, key.option)
                                : key.section.empty() && matches_any(kTraefikKeys, key.option);
    if (!is_allowed) return rights_.deny_without_admin("the label " + label);
    if (key.section.empty()) return {};
    if (key.option == "forwardauth.address") return check_auth_service(label, value);
    return key.section == "routers" ? check_router_option(label, key, value) : Result<>{};
  }

  const Rights& rights_;
  const ServiceSpec& spec_;
  const Labels& labels_;
};

}  // namespace

Result<> check_routes(const Rights& rights, const ServiceSpec& spec, const Labels& labels) {
  return RoutePolicy(rights, spec, labels).check();
}

Result<> check_alias(const Rights& rights, const std::string& alias) {
  const std::string name = lower(alias);
  const std::string owner = rights.stack_of_name(name.starts_with("tasks.") ? name.substr(6) : name);
  bool is_foreign = !owner.empty() && !rights.owns(owner);
  for (const Service* other : routed_services_of_others(rights))
    for (const auto& [key, value] : other->spec.labels)
      is_foreign |= lower(key).ends_with(".forwardauth.address")
                        ? host_of_url(value) == name
                        : is_http_route_label(key) && lower(value).contains("//" + name + ":");
  for (const auto& [key, value] : rights.store().cluster.ingress.traefik_options)
    is_foreign |= owner.empty() && key.ends_with(".forwardauth.address") && host_of_url(value) == name;
  return is_foreign ? rights.deny_without_admin("the alias " + alias + " names a service of another stack")
                    : Result<>{};
}

}  // namespace panal::access
