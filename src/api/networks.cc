// Networks of this node, and of the cluster where there is one.
#include <algorithm>

#include "api/api.h"
#include "api/body.h"
#include "api/cluster/cluster_networks.h"
#include "api/cluster/network_inspect.h"
#include "model/image_json.h"
#include "network/bridge_options.h"
#include "node/swarm_node.h"

namespace panal {

struct IpamConfig {
  std::string driver;
  std::map<std::string, std::string> options;
  std::vector<Json> config;
};
template <class A>
void fields(A& a, IpamConfig& i) {
  a("Driver", i.driver), a("Options", i.options), a("Config", i.config);
}
struct ConfigSource {
  std::string network;
};
template <class A>
void fields(A& a, ConfigSource& s) {
  a("Network", s.network);
}
template <class A>
void fields(A& a, NetworkWish& w) {
  ConfigSource source{w.network.config_from};
  a("Name", w.network.name), a("Driver", w.network.driver), a("Scope", w.scope),
      a("Internal", w.network.internal), a("Attachable", w.network.attachable);
  a("Ingress", w.network.ingress), a("EnableIPv4", w.enable_ipv4), a("EnableIPv6", w.enable_ipv6),
      a("Options", w.network.options), a("Labels", w.network.labels);
  a("ConfigFrom", source);
  a("ConfigOnly", w.network.config_only);
  w.network.config_from = source.network;
}

// The swarm assigns addresses in sequence. Docker shows that only beside options that the user gave.
static Json ipam_options_json(const Network& n) {
  if (n.ipam_options.empty()) return nullptr;
  auto options = n.ipam_options;
  if (n.driver == "overlay") options.try_emplace("com.docker.network.ipam.serial", "true");
  return to_json(options);
}

static Json network_json(ApiParts& p, const Network& n, bool detailed) {
  JsonArray config;
  for (const auto& pool : n.pools) config.push_back(to_json(pool));
  JsonObject out{
      {"Name", n.name},
      {"Id", n.id},
      {"Created", rfc3339(n.created)},
      {"Scope", n.scope},
      {"Driver", n.driver},
      {"EnableIPv4", n.enable_ipv4},
      {"EnableIPv6", n.enable_ipv6},
      {"IPAM", JsonObject{{"Driver", "default"}, {"Options", ipam_options_json(n)}, {"Config", config}}},
      {"Internal", n.internal},
      {"Attachable", n.attachable},
      {"Ingress", n.ingress},
      {"ConfigFrom", JsonObject{{"Network", n.config_from}}},
      {"ConfigOnly", n.config_only},
      {"Options", to_json(n.options)},
      {"Labels", to_json(n.labels)}};
  JsonObject containers;
  if (detailed)
    for (const auto& [id, m] : p.networks.members(n.id))
      containers[id] = JsonObject{{"Name", m.container_name},
                                  {"EndpointID", m.endpoint_id},
                                  {"MacAddress", m.mac},
                                  {"IPv4Address", m.address_cidr},
                                  {"IPv6Address", m.address6_cidr}};
  out["Containers"] = containers;
  return out;
}

static bool is_predefined(const Network& n) {
  return n.name == "bridge" || n.name == "host" || n.name == "none";
}

// The swarm needs these even while no container is connected. The egress bridge keeps the operator's subnet.
static bool is_needed_by_swarm(ApiParts& p, const Network& n) {
  return n.ingress || (n.name == kEgressBridge && p.swarm && (p.swarm->active() || p.swarm->lock_error()));
}

// What a worker knows of the cluster's networks are those of its containers. A manager knows them all, and
// what else stands here has been removed.
static std::vector<Network> everything(ApiParts& p) {
  std::vector<Network> out = cluster_networks(p);
  const bool all_known = !out.empty();
  for (const auto& [id, n] : p.networks.all())
    if (n.scope != "swarm" || (!all_known && !is_retired(n))) out.push_back(n);
  return out;
}

static Task<Result<>> list(Api& api, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(const Filters f,
         Filters::parse(call.request(), {"dangling", "driver", "id", "label", "name", "scope", "type"}));
  CO_TRY(const auto dangling, f.boolean("dangling"));
  for (const auto& type : f.get("type"))
    if (type != "builtin" && type != "custom")
      co_return fail(Code::kInvalid, "invalid filter: 'type'='" + type + "'");
  JsonArray out;
  for (const auto& n : everything(p)) {
    const bool predefined = is_predefined(n);
    const bool is_unused = p.networks.members(n.id).empty() && !predefined && !is_needed_by_swarm(p, n);
    const bool fits = f.exact("driver", n.driver) && f.exact("scope", n.scope) &&
                      f.labels("label", n.labels) && f.matches("name", n.name) && f.matches("id", n.id) &&
                      f.any("type", [&](const std::string& v) { return (v == "builtin") == predefined; }) &&
                      (!dangling || *dangling == is_unused);
    if (fits) out.push_back(network_json(p, n, false));
  }
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Result<Network> find(ApiParts& p, const std::string& name, const std::string& scope) {
  const auto all = everything(p);
  for (const auto& n : all)
    if (n.id == name && (scope.empty() || n.scope == scope)) return n;
  for (const auto& n : all)
    if (n.name == name && (scope.empty() || n.scope == scope)) return n;
  std::vector<const Network*> by_prefix;
  for (const auto& n : all)
    if (n.id.starts_with(name) && (scope.empty() || n.scope == scope)) by_prefix.push_back(&n);
  if (by_prefix.size() == 1) return *by_prefix[0];
  if (scope == "swarm")  // the stock client asks so for each network of a service
    if (auto network = predefined_for_services(p, name)) return *network;
  if (by_prefix.empty()) return fail(Code::kNotFound, "network " + name + " not found");
  return fail(Code::kInvalid, "network " + name + " is ambiguous (" + std::to_string(by_prefix.size()) +
                                  " matches found on ID prefix)");
}

static Task<Result<>> inspect(Api& api, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(const Network n, find(p, call.arg(), call.request().param("scope")));
  Json shown = network_json(p, n, true);
  const ManagerPtr m = p.swarm && n.scope == "swarm" ? p.swarm->manager() : nullptr;
  if (m && n.driver == "overlay") {
    JsonObject& out = shown.get_object();
    if (JsonArray peers = peers_on(m->store(), n.id); !peers.empty()) out["Peers"] = peers;
    if (call.request().flag("verbose")) out["Services"] = services_on(m->store(), n.id);
  }
  co_await call.http.reply(200, dump(shown));
  co_return Result<>{};
}

// A driver option says the same where the field is not there, and goes where it is.
static Result<bool> read_family(NetworkWish& wish, const char* option, std::optional<bool> field,
                                bool otherwise) {
  if (field) return wish.network.options.erase(option), *field;
  TRY(const auto given, family_option(wish.network.options, option));
  return given.value_or(otherwise);
}

// Settings are either those of a configuration network or the request's own; who may use a network is not
// among them.
static Result<> check_configuration(const NetworkWish& wish) {
  const Network& n = wish.network;
  if (n.config_only && (n.ingress || n.internal || n.attachable || !wish.scope.empty()))
    return fail(
        Code::kForbidden,
        "configuration network can only contain network specific fields. Network operator fields like "
        "[ ingress | internal | attachable | scope ] are not supported.");
  if (n.config_from.empty()) return {};
  if (n.config_only)
    return fail(Code::kForbidden, "a configuration network cannot depend on another configuration network");
  if (!wish.enable_ipv4.value_or(true) || wish.enable_ipv6.value_or(false) || !n.labels.empty() ||
      !n.ipam_options.empty() || !n.pools.empty())
    return fail(Code::kForbidden,
                "user specified configurations are not supported if the network depends on a configuration "
                "network");
  if (!n.options.empty())
    return fail(Code::kForbidden,
                "network driver options are not supported if the network depends on a configuration network");
  return {};
}

static Task<Result<>> create(Api& api, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(auto wish, from_json<NetworkWish>(json));
  if (api_minor(call.request()) < 48) wish.enable_ipv4.reset();  // the field is new in API 1.48
  if (const Json* ipam = field_of(json.get_object(), "IPAM"); ipam && ipam->is_object()) {
    CO_TRY(const auto config, from_json<IpamConfig>(*ipam));
    if (!config.driver.empty() && config.driver != "default")
      co_return fail(Code::kUnsupported, "IPAM driver " + config.driver + " is not supported yet");
    wish.network.ipam_options = config.options;
    for (const auto& one : config.config) {
      CO_TRY(const auto pool, from_json<IpamPool>(one));
      wish.network.pools.push_back(pool);
    }
  }
  CO_TRYV(check_configuration(wish));
  if (!wish.network.config_only && wish.network.config_from.empty())
    p.networks.add_default_options(wish.network.driver, wish.network.options);
  CO_TRY(wish.network.enable_ipv4,
         read_family(wish, "com.docker.network.enable_ipv4", wish.enable_ipv4, true));
  CO_TRY(wish.network.enable_ipv6,
         read_family(wish, "com.docker.network.enable_ipv6", wish.enable_ipv6, false));
  if (wish.network.ingress && wish.network.driver != "overlay")
    co_return fail(Code::kInvalid, "an ingress network must use the overlay driver");
  std::string id;
  if (!wish.network.config_only && (wish.network.driver == "overlay" || wish.scope == "swarm")) {
    CO_TRY(id, co_await create_cluster_network(p, std::move(wish)));
  } else {
    if (names_cluster_network(p, wish.network.name))
      co_return fail(Code::kConflict, "network with name " + wish.network.name + " already exists");
    CO_TRY(id, co_await p.networks.create(std::move(wish.network)));
  }
  co_await call.http.reply(201, dump(JsonObject{{"Id", id}, {"Warning", ""}}));
  co_return Result<>{};
}

static Task<Result<>> remove(Api& api, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(const Network n, find(p, call.arg(), ""));
  if (n.scope == "swarm") co_return co_await remove_cluster_network(p, n.id, 2s);
  co_return co_await p.networks.remove(n.id);
}

struct ConnectBody {
  std::string container;
  std::optional<Endpoint> endpoint;
  bool force = false;
};
template <class A>
void fields(A& a, ConnectBody& b) {
  a("Container", b.container), a("EndpointConfig", b.endpoint), a("Force", b.force);
}

static Task<Result<>> connect(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const auto body, from_json<ConnectBody>(json));
  ApiParts& p = api.parts();
  CO_TRY(const LivePtr live, p.containers.find(body.container));
  std::string name = call.arg();
  // A manager knows the cluster's networks before their first container is here, a worker does not.
  const auto known = find(p, name, "");
  if (!known && !cluster_networks(p).empty()) co_return std::unexpected(known.error());
  if (known && known->scope == "swarm") name = known->name;
  CO_TRYV(co_await p.containers.connect(live, name, body.endpoint.value_or(Endpoint{})));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> disconnect(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const auto body, from_json<ConnectBody>(json));
  CO_TRY(const LivePtr live, api.parts().containers.find(body.container));
  CO_TRYV(co_await api.parts().containers.disconnect(live, call.arg(), body.force));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> prune(Api& api, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(const Filters f, Filters::parse(call.request(), {"label", "label!", "until"}));
  CO_TRY(const auto until, f.until(p.loop.wall_now()));
  const auto is_named = [&p](const Network& n) {  // a stopped container keeps its network
    return std::ranges::any_of(p.containers.all(),
                               [&](const auto& c) { return c.second->c.networks.contains(n.name); });
  };
  std::vector<Network> idle;
  for (const auto& n : everything(p))
    if (!is_predefined(n) && !is_needed_by_swarm(p, n) && !n.config_only && !is_named(n) &&
        p.networks.members(n.id).empty() && f.prunes(n.labels) && (!until || n.created < *until))
      idle.push_back(n);
  JsonArray deleted;
  for (const auto& n : idle) {  // whether somebody on another node uses one, its removal tells
    const auto done =
        n.scope == "swarm" ? co_await remove_cluster_network(p, n.id, 0s) : co_await p.networks.remove(n.id);
    if (done) deleted.push_back(Json(n.name));
  }
  p.events.publish("network", "prune", "", {{"reclaimed", "0"}});
  co_await call.http.reply(
      200, dump(JsonObject{{"NetworksDeleted", deleted.empty() ? Json(nullptr) : Json(deleted)}}));
  co_return Result<>{};
}

void add_network_routes(Api& api) {
  for (const char* path : {"/networks", "/networks/"})
    api.route("GET", path, [&api](Call& c) { return list(api, c); });
  api.route("POST", "/networks/create", [&api](Call& c) { return create(api, c); });
  api.route("POST", "/networks/prune", [&api](Call& c) { return prune(api, c); });
  api.route("POST", "/networks/{}/connect", [&api](Call& c) { return connect(api, c); });
  api.route("POST", "/networks/{}/disconnect", [&api](Call& c) { return disconnect(api, c); });
  api.route("GET", "/networks/{}", [&api](Call& c) { return inspect(api, c); });
  api.route("DELETE", "/networks/{}", [&api](Call& c) { return remove(api, c); });
}

}  // namespace panal
