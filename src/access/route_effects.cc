#include "access/route_effects.h"

#include <algorithm>

#include "access/denials.h"
#include "access/foreign_routes.h"
#include "base/text.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/traefik_middlewares.h"
#include "swarm/http_ingress/values.h"

namespace panal::access {

// ---- Requests

static Result<> check_shared_host(const Rights& rights, const ForeignRoutes& others, const std::string& label,
                                  const std::string& host) {
  const auto has_host = [&host](const RouteClaim& other) { return other.match.host == host; };
  if (rights.grants().hosts.contains(host) || std::ranges::none_of(others.claims, has_host)) return {};
  return rights.deny("another stack serves the host " + host + " in the label " + label, "host", host);
}

static Result<> check_claim(const Rights& rights, const ForeignRoutes& others, const RouteClaim& claim,
                            std::span<const RouteClaim> held) {
  const std::string& host = claim.match.host;
  // The missing grant is reported instead, so that the user cannot probe for the routes of others.
  if (!rights.has_host(host)) return {};
  const auto loses = [&](const RouteClaim& other) { return takes_requests(claim, other, held); };
  const std::string what = "the route " + describe_match(claim.match) + " in the label " + claim.label +
                           " would take requests from another stack";
  if (std::ranges::any_of(others.claims, loses))
    return rights.deny_without_admin(what + " or a standalone container");
  // With a grant of the exact name, an admin hands over a host that its owner has left.
  if (!rights.grants().hosts.contains(host) && std::ranges::any_of(others.earlier_claims, loses))
    return rights.deny(what + " after its rollback", "host", host);
  return std::ranges::count(held, claim) > 0 ? Result<>{}
                                             : check_shared_host(rights, others, claim.label, host);
}

// ---- Traefik's names, which all services share

// `options` may be labels or Traefik's own configuration.
static std::set<std::string> used_middlewares(const Labels& options) {
  std::set<std::string> names;
  for (const auto& [key, list] : options)
    if (lower(key.substr(key.rfind('.') + 1)).starts_with("middlewares"))
      for (const std::string& reference : split_label_list(list)) names.insert(referenced_name(reference));
  return names;
}

// Returns keys such as "traefik.http.routers.web".
static std::set<std::string> defined_names(const Labels& labels) {
  std::set<std::string> names;
  for (const auto& [key, value] : labels)
    if (const std::vector<std::string> parts = split(lower(key), '.');
        parts.size() > 4 && parts[0] == "traefik" && parts[1] == "http")
      names.insert(join(std::span(parts).first(4), "."));
  return names;
}

static std::string middleware_key(const std::string& name) { return "traefik.http.middlewares." + name; }

// A second definition breaks or joins the first, and a middleware controls the routers that use it.
static Result<> check_definitions(const Rights& rights, const ForeignRoutes& others, const Labels& before,
                                  const Labels& after) {
  std::set<std::string> taken, used = used_middlewares(rights.store().cluster.ingress.traefik_options);
  for (const Labels& labels : others.labels) {
    taken.merge(defined_names(labels));
    used.merge(used_middlewares(labels));
  }
  const std::set<std::string> own = defined_names(before);
  for (const std::string& name : used)
    if (!own.contains(middleware_key(name))) taken.insert(middleware_key(name));
  Denials denials;
  for (const std::string& key : defined_names(after))
    if (taken.contains(key)) denials.add(rights.deny_without_admin("another stack uses the name " + key));
  return denials.result();
}

// Whether the option passes no credentials to the tasks or the clients of a router.
static bool is_shareable_option(const std::string& option) {
  static constexpr std::string_view kTypes[] = {
      "addprefix",   "buffering", "circuitbreaker", "compress",       "headers", "inflightreq", "ipallowlist",
      "ipwhitelist", "ratelimit", "redirectregex",  "redirectscheme", "retry",   "stripprefix"};
  return std::ranges::count(kTypes, option.substr(0, option.find('.'))) > 0 &&
         !option.starts_with("headers.customrequestheaders") &&
         !option.starts_with("headers.customresponseheaders");
}

static Result<> check_middleware_use(const Rights& rights, const ForeignRoutes& others,
                                     const std::string& name) {
  const std::string prefix = middleware_key(name) + ".";
  for (const std::set<Labels>* sources : {&others.labels, &others.earlier_labels})
    for (const Labels& labels : *sources)
      for (const auto& [key, value] : labels)
        if (lower(key).starts_with(prefix) && !is_shareable_option(lower(key).substr(prefix.size())))
          return rights.deny_without_admin("the middleware " + name +
                                           " belongs to another stack and may handle its credentials");
  return {};
}

// Returns the middlewares that the labels use without defining them.
static std::set<std::string> borrowed_middlewares(const Labels& labels) {
  std::set<std::string> names = used_middlewares(labels);
  const std::set<std::string> defined = defined_names(labels);
  std::erase_if(names,
                [&defined](const std::string& name) { return defined.contains(middleware_key(name)); });
  return names;
}

Result<> check_route_effects(const Rights& rights, const Labels& before, const Labels& after) {
  const Labels labels = select_route_labels(after);
  if (labels.empty()) return {};
  IngressSettings settings = rights.store().cluster.ingress;
  settings.traefik_labels = true;
  // A router that is turned off holds nothing.
  const Labels active = routing_labels(before, settings);
  if (labels == select_route_labels(before) && routing_labels(after, settings) == active) return {};

  const ForeignRoutes others(rights);
  const std::vector<RouteClaim> held = claims_of(active, settings);
  Denials denials;
  for (const RouteClaim& claim : claims_of(labels, settings))
    denials.add(check_claim(rights, others, claim, held));
  for (const auto& [key, list] : labels)
    for (const std::string& host : split_label_list(lower(list)))
      if (lower(key).contains(".tls.domains") && rights.has_host(host))
        denials.add(check_shared_host(rights, others, key, host));
  denials.add(check_definitions(rights, others, active, labels));
  const std::set<std::string> kept = borrowed_middlewares(active);
  for (const std::string& name : borrowed_middlewares(labels))
    if (!kept.contains(name)) denials.add(check_middleware_use(rights, others, name));
  return denials.result();
}

}  // namespace panal::access
