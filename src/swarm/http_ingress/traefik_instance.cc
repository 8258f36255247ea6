#include "swarm/http_ingress/traefik_instance.h"

#include <fmt/core.h>

#include "base/text.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr std::string_view kFileRouterPrefix = "file-",
                                  kRedirectRouterPrefix = "redirect-entry-point-";

static TraefikEntryPoint::Port entry_port_of(std::string address) {
  if (address.ends_with("/tcp")) address.resize(address.find('/'));
  const size_t colon = address.rfind(':');
  const std::string host = address.substr(0, colon), port = address.substr(colon + 1);
  if (colon == std::string::npos || (!host.empty() && host != "0.0.0.0" && host != "[::]"))
    return TraefikEntryPoint::Port::kOther;
  return port == "80"    ? TraefikEntryPoint::Port::kHttp
         : port == "443" ? TraefikEntryPoint::Port::kHttps
                         : TraefikEntryPoint::Port::kOther;
}

// Returns the definitions from Traefik's files as labels. Unlike in a label, a router's name may have dots.
// They become colons, so that the router keeps its rule.
static TraefikOptions file_definitions_as_labels(const TraefikOptions& options) {
  TraefikOptions definitions = traefik_options_below(options, "http."), labels;
  std::vector<std::string> dotted_names;
  for (const auto& [key, value] : traefik_options_below(definitions, "routers."))
    if (glob_match("*.*.rule", key)) dotted_names.push_back(key.substr(0, key.rfind('.')));
  std::ranges::sort(dotted_names, std::greater());  // "a.b.c" takes its options before "a.b".
  for (const std::string& name : dotted_names)
    for (const auto& [key, value] : take_traefik_options_below(definitions, "routers." + name + "."))
      labels[fmt::format("traefik.http.routers.{}.{}", join(split(name, '.'), ":"), key)] = value;
  for (const auto& [key, value] : definitions) labels["traefik.http." + key] = value;
  return labels;
}

TraefikInstance::TraefikInstance(const TraefikOptions& options)
    : options_(options), own_labels_(group_traefik_labels(options)) {
  std::vector<std::string> all;
  for (const auto& [key, address] : traefik_options_below(options, "entrypoints.")) {
    const std::string name = key.substr(0, key.find('.'));
    if (key != name + ".address") continue;
    const std::string prefix = "entrypoints." + name + ".";
    TraefikEntryPoint& entry = entry_points_[name] = {entry_port_of(address), address,
                                                      traefik_option(options, prefix + "http.middlewares")};
    for (const auto& [rest, value] : traefik_options_below(options, prefix + "http.tls"))
      entry.tls["tls" + rest] = value;
    if (name != "traefik") all.push_back(name);  // That one is for Traefik's dashboard.
    if (parse_bool(traefik_option(options, prefix + "asdefault")).value_or(false))
      default_entry_points_.push_back(name);
  }
  if (default_entry_points_.empty()) default_entry_points_ = std::move(all);
  files_ = group_traefik_labels(file_definitions_as_labels(options));
}

std::string qualify_file_references(const std::string& list) {
  std::vector<std::string> names = split_label_list(list);
  for (std::string& name : names)
    if (!name.empty() && !name.contains('@')) name += "@file";
  return join(names, ",");
}

std::string stored_router_key(const std::string& label) {
  const std::string name = label.substr(label.rfind('.') + 1);
  if (name.starts_with(kFileRouterPrefix)) return "http.routers." + name.substr(kFileRouterPrefix.size());
  if (name.starts_with(kRedirectRouterPrefix))
    return "entrypoints." + name.substr(kRedirectRouterPrefix.size()) + ".http.redirections";
  return label;
}

RouteSource TraefikInstance::own_source() const {
  RouteSource source{.id = kTraefikSource, .name = kTraefikSource, .rank = UINT64_MAX};
  const auto add = [&source](const std::string& name, const TraefikOptions& options) {
    for (const auto& [key, value] : options)
      source.labels[fmt::format("traefik.http.{}.{}", name, key)] = value;
  };
  // Traefik's container is gone, so no router of its own labels has servers.
  for (auto [name, router] : own_labels_.routers) {
    if (!traefik_option(router, "service").contains('@')) router["service"] = "noop@internal";
    add("routers." + name, router);
  }
  for (auto [name, router] : files_.routers) {
    for (const char* key : {"middlewares", "service"}) router[key] = qualify_file_references(router[key]);
    add(fmt::format("routers.{}{}", kFileRouterPrefix, name), router);
  }

  for (const auto& [name, entry] : entry_points_) {
    TraefikOptions redirect =
        traefik_options_below(options_, "entrypoints." + name + ".http.redirections.entrypoint.");
    const std::string target = lower(traefik_option(redirect, "to"));
    const std::string address = entry_points_.contains(target) ? entry_points_.at(target).address : target;
    if (entry.port == TraefikEntryPoint::Port::kOther || !address.contains(':')) continue;
    redirect.insert(
        {{"scheme", "https"}, {"permanent", "true"}, {"priority", std::to_string(INT64_MAX - 1)}});
    const std::string port = address.substr(address.rfind(':') + 1);
    const std::string router = std::string(kRedirectRouterPrefix) + name;
    add("routers." + router, {{"rule", "PathPrefix(`/`)"},
                              {"entrypoints", name},
                              {"priority", redirect["priority"]},
                              {"middlewares", router},
                              {"service", "noop@internal"}});
    add("middlewares." + router + ".redirectscheme", {{"scheme", redirect["scheme"]},
                                                      {"permanent", redirect["permanent"]},
                                                      {"port", port.substr(0, port.find('/'))}});
  }
  return source;
}

}  // namespace panal
