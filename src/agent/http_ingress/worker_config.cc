#include "agent/http_ingress/worker_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/json.h"
#include "swarm/http_ingress/haproxy_backends.h"
#include "swarm/http_ingress/values.h"

namespace panal {

// A backend takes about 20 kB. The more routes there are, the longer the reload that a spare avoids.
static constexpr size_t kMinSparesPerKind = 8;
static constexpr size_t kRoutesPerSpare = 8;
static constexpr size_t kMaxMiddlewareKinds = 16;
static constexpr std::string_view kBackendHeader = "backend ";
// The maps that can change without a reload. An entry refers only to the maps before its own.
static constexpr std::array kChangeableMaps = {kPrioritiesMap, kPathsMap, kThumbprintsMap, kSitesMap};

// Returns a route that has only the rules of `route`.
static HttpRoute rules_of(const HttpRoute& route) {
  return {.plain_http = route.plain_http, .middlewares = route.middlewares};
}

// Returns a name for the route's rules. Routes with the same rules are of one kind, and can take the same
// spares. If two kinds had the same hash, plan_changes() would notice the different rules and ask for a
// reload.
static std::string spare_kind(const HttpRoute& route) {
  if (route.middlewares.empty()) return route.plain_http != PlainHttp::kServe ? "redirect" : "serve";
  const std::array rules = {rules_of(route)};
  return fmt::format("{:016x}", std::hash<std::string>()(render_haproxy_backends(rules, {}, {})));
}

// No route has such an ID, because it lacks a double underscore.
static std::string spare_name(const std::string& kind, size_t number) {
  return fmt::format("spare-{}-{}", kind, number);
}

namespace {

struct SpareKind {
  HttpRoute rules;
  size_t route_count = 0;
};

}  // namespace

// Returns the most common combinations of middlewares. Each gets spare backends, which a new route with the
// same rules can take without a reload.
static std::vector<SpareKind> common_middleware_kinds(std::span<const HttpRoute> routes) {
  std::map<std::string, SpareKind> by_name;
  for (const HttpRoute& route : routes) {
    if (route.middlewares.empty() || !route.error.empty()) continue;
    SpareKind& kind = by_name[spare_kind(route)];
    if (++kind.route_count == 1) kind.rules = rules_of(route);
  }
  std::vector<SpareKind> kinds;
  std::ranges::move(std::views::values(by_name), std::back_inserter(kinds));
  std::ranges::stable_sort(kinds, std::greater(), &SpareKind::route_count);
  if (kinds.size() > kMaxMiddlewareKinds) kinds.resize(kMaxMiddlewareKinds);
  return kinds;
}

std::vector<HttpRoute> spare_routes(std::span<const HttpRoute> routes) {
  std::vector<SpareKind> kinds = common_middleware_kinds(routes);
  // Routes without middlewares are of two kinds. The number of their spares grows with the number of all
  // routes.
  for (const PlainHttp plain_http : {PlainHttp::kServe, PlainHttp::kRedirect})
    kinds.push_back({{.plain_http = plain_http}, routes.size()});

  std::vector<HttpRoute> spares;
  for (const SpareKind& kind : kinds) {
    const std::string name = spare_kind(kind.rules);
    for (size_t number = 0; number < kMinSparesPerKind + kind.route_count / kRoutesPerSpare; ++number)
      spares.emplace_back(kind.rules).id = spare_name(name, number);
  }
  return spares;
}

// ---- Reading and saving

// A section starts with an unindented line, which is its key, and consists of the indented lines after it.
static std::map<std::string, std::string> parse_config_sections(const std::string& text) {
  std::map<std::string, std::string> sections;
  std::string header;
  for (std::string& line : split(text, '\n')) {
    if (line.empty()) continue;
    if (!line.starts_with(' ')) header = line;
    std::string& body = sections[header];
    if (line.starts_with(' ')) body.append(line).append("\n");
  }
  return sections;
}

static std::map<std::string, std::string> parse_map_entries(const std::string& text) {
  std::map<std::string, std::string> entries;
  for (const std::string& line : split(text, '\n'))
    if (const size_t space = line.find(' '); !line.empty())
      entries[line.substr(0, space)] = space == std::string::npos ? "" : line.substr(space + 1);
  return entries;
}

WorkerConfig::WorkerConfig(const std::map<std::string, std::string>& files) {
  // The certificate list is left out, because certificates change through the socket.
  for (const auto& [name, text] : files) {
    if (name == kHaproxyConfigFile)
      sections_ = parse_config_sections(text);
    else if ((name == kHaproxyLuaFile || name == kHaproxyCaFile) && !text.empty())
      sections_[name] = text;
    else if (name.ends_with(".map"))
      maps_[name] = parse_map_entries(text);
  }
}

template <class A>
void fields(A& a, WorkerConfig& config) {
  a("Sections", config.sections_);
  a("Maps", config.maps_);
  a("Spares", config.spares_);
}

std::string WorkerConfig::encode() const { return encode_json(*this); }

Result<WorkerConfig> WorkerConfig::decode(std::string_view text) { return decode_json<WorkerConfig>(text); }

// ---- Backends

void WorkerConfig::assign_spares(std::span<const HttpRoute> routes) {
  const auto has_backend = [this](const std::string& name) {
    return sections_.contains(std::string(kBackendHeader) + name);
  };
  std::set<std::string> taken;
  for (const auto& [route_id, backend] : spares_) taken.insert(backend);

  std::map<std::string, size_t> next_number;  // By kind.
  for (const HttpRoute& route : routes) {
    // The rules of other routes name the backend of an authentication service, which has no matches.
    if (!route.error.empty() || route.matches.empty() || route.is_tcp || has_backend(backend_of(route.id)))
      continue;
    const std::string kind = spare_kind(route);
    size_t& number = next_number[kind];
    while (taken.contains(spare_name(kind, number))) ++number;
    if (std::string spare = spare_name(kind, number++); has_backend(spare))
      spares_[route.id] = std::move(spare);
  }
}

std::string WorkerConfig::backend_of(const std::string& route_id) const {
  const auto spare = spares_.find(route_id);
  return spare == spares_.end() ? route_id : spare->second;
}

std::vector<std::string> WorkerConfig::backends() const {
  std::vector<std::string> names;
  for (const auto& [header, body] : sections_)
    if (header.starts_with(kBackendHeader)) names.push_back(header.substr(kBackendHeader.size()));
  return names;
}

// ---- Maps

// Returns whether the change can be sent through the socket. HAProxy's control protocol has no quoting.
static bool fits_in_command(const MapChange& change) {
  return is_alphanumeric_or(change.key + change.value, "/-._~@:+=!$&*?");
}

// A key sorts after the wildcards and the prefixes that would receive its requests if it were missing. New
// entries are therefore written in reverse order, and old ones are deleted afterwards in forward order.
std::optional<std::vector<MapChange>> WorkerConfig::plan_changes(const WorkerConfig& desired) const {
  // A section that is no longer needed does no harm, because no map leads to it, unless it has a port.
  for (const auto& [header, body] : sections_)
    if (header.contains(std::string(" ") + kFurtherPortPrefix) && !desired.sections_.contains(header))
      return std::nullopt;
  if (!std::ranges::includes(sections_, desired.sections_)) return std::nullopt;
  for (const auto& [name, entries] : desired.maps_) {
    const auto loaded = maps_.find(name);
    if (loaded == maps_.end()) return std::nullopt;
    if (std::ranges::count(kChangeableMaps, name) == 0 && loaded->second != entries) return std::nullopt;
  }

  std::vector<MapChange> changes;
  for (const char* name : kChangeableMaps) {
    const Entries& loaded = maps_.at(name);
    for (const auto& [key, value] : std::views::reverse(desired.maps_.at(name))) {
      const auto entry = loaded.find(key);
      if (entry == loaded.end())
        changes.push_back({MapChange::Kind::kAdd, name, key, value});
      else if (entry->second != value)
        changes.push_back({MapChange::Kind::kSet, name, key, value});
    }
  }
  for (const char* name : std::views::reverse(kChangeableMaps)) {
    const Entries& wanted = desired.maps_.at(name);
    for (const auto& [key, value] : maps_.at(name))
      if (!wanted.contains(key)) changes.push_back({MapChange::Kind::kDelete, name, key, ""});
  }
  if (!std::ranges::all_of(changes, fits_in_command)) return std::nullopt;
  return changes;
}

void WorkerConfig::record(const MapChange& change) {
  if (change.kind == MapChange::Kind::kDelete)
    maps_[change.map].erase(change.key);
  else
    maps_[change.map][change.key] = change.value;
}

}  // namespace panal
