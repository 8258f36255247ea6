// The /networks routes, for the local networks of this node and the networks of its swarm.
#include <algorithm>

#include "access/object_policy.h"
#include "agent/http_ingress/proxy_container.h"
#include "api/access/gate.h"
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/swarm_writer.h"
#include "api/networks/cluster_networks.h"
#include "api/networks/network_inspect.h"
#include "base/text.h"
#include "model/network_json.h"
#include "network/bridge_options.h"
#include "network/pool.h"
#include "node/swarm_node.h"

namespace panal {

// Returns IPAM.Options, or null if the user set none. Otherwise, as in Docker, an overlay network also shows
// the option for sequential allocation, which the swarm uses.
static Json ipam_options_json(const Network& network) {
  if (network.ipam_options.empty()) return nullptr;
  auto options = network.ipam_options;
  if (network.driver == "overlay") options.try_emplace("com.docker.network.ipam.serial", "true");
  return to_json(options);
}

// Returns null unless the container is the ingress proxy, which joins the networks of routed containers.
static LivePtr find_ingress_proxy(ApiDeps& deps, const std::string& container_id) {
  const LivePtr live = deps.containers.records().get(container_id);
  return live && live->record.is_system ? live : nullptr;
}

// Returns a network in the API's format. `detailed` fills in the containers that are connected on this node.
static Json network_json(ApiDeps& deps, const Network& network, bool detailed) {
  JsonArray config;
  for (const auto& pool : network.pools) config.push_back(to_json(pool));
  for (const auto& pool : network.unused_pools) config.push_back(to_json(pool));
  JsonObject out{
      {"Name", network.name},
      {"Id", network.id},
      {"Created", rfc3339(network.created)},
      {"Scope", network.scope},
      {"Driver", network.driver},
      {"EnableIPv4", network.enable_ipv4},
      {"EnableIPv6", network.enable_ipv6},
      {"IPAM",
       JsonObject{{"Driver", "default"}, {"Options", ipam_options_json(network)}, {"Config", config}}},
      {"Internal", network.internal},
      {"Attachable", network.attachable},
      {"Ingress", network.ingress},
      {"ConfigFrom", JsonObject{{"Network", network.config_from}}},
      {"ConfigOnly", network.config_only},
      {"Options", to_json(network.options)},
      {"Labels", to_json(network.labels)}};
  JsonObject containers;
  if (detailed)
    for (const auto& [id, member] : deps.networks.members(network.id))
      // The ingress proxy is hidden, because Compose does not remove a network that lists a container.
      if (!find_ingress_proxy(deps, id))
        containers[id] = JsonObject{{"Name", member.container_name},
                                    {"EndpointID", member.endpoint_id},
                                    {"MacAddress", member.mac},
                                    {"IPv4Address", member.address_cidr},
                                    {"IPv6Address", member.address6_cidr}};
  out["Containers"] = containers;
  return out;
}

static bool is_predefined(const Network& network) {
  return network.name == "bridge" || network.name == "host" || network.name == "none";
}

// Returns true for the ingress network and, in a swarm, for the egress bridge (docker_gwbridge). The swarm
// needs them even while no container is connected. Removing the egress bridge would also lose the subnet that
// the operator chose.
static bool is_needed_by_swarm(ApiDeps& deps, const Network& network) {
  return network.ingress || (network.name == kEgressBridge && deps.swarm.is_member());
}

// Returns the networks that this node lists. A worker knows only the swarm networks that its containers use.
// A manager knows all of them from the store, so it hides its local copies, which may belong to removed
// networks.
static std::vector<Network> visible_networks(ApiDeps& deps) {
  std::vector<Network> out = cluster_networks(deps);
  // cluster_networks() returns nothing on other nodes.
  const bool has_store_networks = !out.empty();
  for (const auto& [id, network] : deps.networks.all())
    // A retired network is the local copy of one that the swarm has removed.
    if (network.scope != "swarm" || (!has_store_networks && !is_retired(network))) out.push_back(network);
  return out;
}

static Task<Result<>> list_networks(ApiDeps& deps, Call& call) {
  CO_TRY(const Filters filters,
         Filters::parse(call.request(), {"dangling", "driver", "id", "label", "name", "scope", "type"}));
  CO_TRY(const auto dangling, filters.get_bool("dangling"));
  track_stack_listing(deps, call, filters);
  for (const auto& type : filters.get("type"))
    if (type != "builtin" && type != "custom")
      co_return fail(Code::kInvalid, "invalid filter: 'type'='" + type + "'");
  const access::Rights rights = rights_of(deps, call.user);
  JsonArray out;
  for (const auto& network : visible_networks(deps)) {
    const bool predefined = is_predefined(network);
    const bool is_unused =
        deps.networks.members(network.id).empty() && !predefined && !is_needed_by_swarm(deps, network);
    const bool matches =
        filters.matches_exactly("driver", network.driver) &&
        filters.matches_exactly("scope", network.scope) && filters.matches_labels("label", network.labels) &&
        filters.matches_regex("name", network.name) && filters.matches_regex("id", network.id) &&
        filters.matches_any("type",
                            [&](const std::string& value) { return (value == "builtin") == predefined; }) &&
        (!dangling || *dangling == is_unused);
    if (!matches || !rights.sees(network)) continue;
    out.push_back(network_json(deps, network, /*detailed=*/false));
    // A list never had entries in this field, and API 1.52 removed it.
    if (api_minor_version(call.request()) >= 52) out.back().get_object().erase("Containers");
  }
  co_return co_await call.reply_json(200, out);
}

// Looks for a full ID, then a name, then a unique ID prefix. An empty `scope` matches all scopes.
static Result<Network> find_network(ApiDeps& deps, const std::string& name, const std::string& scope) {
  auto networks = visible_networks(deps);
  std::erase_if(networks, [&](const Network& network) { return !scope.empty() && network.scope != scope; });
  for (const auto field : {&Network::id, &Network::name})
    if (const auto found = std::ranges::find(networks, name, field); found != networks.end()) return *found;
  std::vector<const Network*> by_prefix;
  for (const auto& network : networks)
    if (network.id.starts_with(name)) by_prefix.push_back(&network);
  if (by_prefix.size() == 1) return *by_prefix[0];
  // Predefined networks such as "host" are local, but services may use them, and the docker CLI looks up each
  // network of a service with the scope "swarm".
  if (scope == "swarm")
    if (auto network = find_predefined_network(deps, name)) return *network;
  if (by_prefix.empty()) return fail(Code::kNotFound, "network " + name + " not found");
  return fail(Code::kInvalid, "network " + name + " is ambiguous (" + std::to_string(by_prefix.size()) +
                                  " matches found on ID prefix)");
}

// Adds "Status", the address usage of each subnet. Only a manager knows all addresses of an overlay network,
// so other nodes report no status for it.
static void add_status(ApiDeps& deps, const Network& network, const Manager* manager, JsonObject& out) {
  if (network.driver == "overlay") {
    if (manager) out["Status"] = network_status(network, allocated_addresses(manager->store(), network));
    return;
  }
  std::vector<std::string> addresses;
  for (const auto& [id, member] : deps.networks.members(network.id))
    addresses.insert(addresses.end(), {member.address_cidr, member.address6_cidr});
  out["Status"] = network_status(network, addresses);
}

static Task<Result<>> inspect_network(ApiDeps& deps, Call& call) {
  CO_TRY(const Network network, find_network(deps, call.arg(), call.request().param("scope")));
  // A network that stacks share would show the containers and services of the others.
  const bool shows_members = rights_of(deps, call.user).sees(network.labels, network.name);
  Json response = network_json(deps, network, /*detailed=*/shows_members);
  const ManagerPtr manager = network.scope == "swarm" ? deps.swarm.manager() : nullptr;
  if (manager && network.driver == "overlay") {
    JsonObject& out = response.get_object();
    if (JsonArray peers = network_peers(manager->store(), network.id); !peers.empty()) out["Peers"] = peers;
    if (shows_members && call.request().flag("verbose"))
      out["Services"] = network_services(manager->store(), network.id);
  }
  // API 1.52 added Status.
  if (api_minor_version(call.request()) >= 52)
    add_status(deps, network, manager.get(), response.get_object());
  co_return co_await call.reply_json(200, response);
}

static Task<Result<>> create_network(ApiDeps& deps, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(NetworkCreateOptions request, parse_network_request(deps, api_minor_version(call.request()), json));
  call.object = request.network.name;
  CO_TRYV(access::check_new_network(rights_of(deps, call.user), request.network));
  std::vector<std::string> warnings = request.warnings;
  std::string id;
  if (is_cluster_network(request)) {
    CO_TRY(id, co_await create_cluster_network(deps, call, std::move(request)));
  } else {
    if (is_cluster_network_name(deps, request.network.name))
      co_return fail(Code::kConflict, "network with name " + request.network.name + " already exists");
    CO_TRY(id, co_await deps.networks.create(std::move(request.network)));
    if (const auto created = deps.networks.find(id))
      for (const IpamPool& pool : (*created)->unused_pools)
        warnings.push_back(
            fmt::format("the subnet {} has no effect, because IPv{} is not enabled for network {}",
                        pool.subnet, is_ipv6(pool) ? 6 : 4, (*created)->name));
  }
  co_return co_await call.reply_json(201, JsonObject{{"Id", id}, {"Warning", join(warnings, "; ")}});
}

static Task<Result<>> remove_network(ApiDeps& deps, Call& call) {
  CO_TRY(const Network network, find_network(deps, call.arg(), /*scope=*/""));
  call.object = network.name;
  deps.deployments->on_other_command(call.user_name(), stack_of(network.labels));
  if (network.scope == "swarm")
    co_return co_await remove_cluster_network(deps, call, network.id, /*timeout=*/2s);
  // If only the ingress proxy is left, it is disconnected here. It would leave by itself, but its last routed
  // container may have stopped just now. If the disconnect fails, the removal reports that.
  // kProxyBridge is excluded, because the proxy publishes its own ports there.
  if (const auto& members = deps.networks.members(network.id);
      members.size() == 1 && network.name != kProxyBridge)
    if (const LivePtr proxy = find_ingress_proxy(deps, members.begin()->first))
      (void)co_await deps.containers.networking().disconnect(proxy, network.name, /*force=*/true);
  co_return co_await deps.networks.remove(network.id);
}

struct NetworkConnectRequest {
  std::string container;
  std::optional<Endpoint> endpoint;
  bool force = false;
};
template <class A>
void fields(A& a, NetworkConnectRequest& body) {
  a("Container", body.container);
  a("EndpointConfig", body.endpoint);
  a("Force", body.force);
}

static Task<Result<>> connect_container(ApiDeps& deps, Call& call) {
  CO_TRY(const auto body, co_await read_body_as<NetworkConnectRequest>(call));
  CO_TRY(const LivePtr container, deps.containers.find(body.container));
  std::string name = call.arg();
  // A manager knows every swarm network, so it can reject an unknown name. A worker learns of a network only
  // when it attaches the first container.
  const auto found = find_network(deps, name, /*scope=*/"");
  if (!found && !cluster_networks(deps).empty()) co_return std::unexpected(found.error());
  if (found && found->scope == "swarm") name = found->name;
  CO_TRYV(co_await deps.containers.networking().connect(container, name, body.endpoint.value_or(Endpoint{})));
  co_return co_await call.reply(200);
}

static Task<Result<>> disconnect_container(ApiDeps& deps, Call& call) {
  CO_TRY(const auto body, co_await read_body_as<NetworkConnectRequest>(call));
  CO_TRY(const LivePtr container, deps.containers.find(body.container));
  CO_TRYV(co_await deps.containers.networking().disconnect(container, call.arg(), body.force));
  co_return co_await call.reply(200);
}

static Task<Result<>> prune_networks(ApiDeps& deps, Call& call) {
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"label", "label!", "until"}));
  CO_TRY(const auto until, filters.until(deps.loop.wall_now()));
  const auto is_referenced = [&deps](const Network& network) {  // A stopped container keeps its network.
    return std::ranges::any_of(deps.containers.all(), [&](const auto& entry) {
      return entry.second->record.networks.contains(network.name);
    });
  };
  std::vector<Network> unused;
  for (const auto& network : visible_networks(deps))
    if (!is_predefined(network) && !is_needed_by_swarm(deps, network) && !network.config_only &&
        !is_referenced(network) && deps.networks.members(network.id).empty() &&
        filters.matches_prune_labels(network.labels) && (!until || network.created < *until))
      unused.push_back(network);
  JsonArray deleted;
  for (const auto& network : unused) {  // The removal fails if a container on another node uses the network.
    const auto removed = network.scope == "swarm"
                             ? co_await remove_cluster_network(deps, call, network.id, /*timeout=*/0s)
                             : co_await deps.networks.remove(network.id);
    if (removed) deleted.push_back(Json(network.name));
  }
  deps.events.publish("network", "prune", "", {{"reclaimed", "0"}});
  co_return co_await call.reply_json(200, JsonObject{{"NetworksDeleted", null_if_empty(deleted)}});
}

void add_network_routes(Api& api) {
  for (const char* path : {"/networks", "/networks/"}) api.route("GET", path, Access::kRead, list_networks);
  api.route("POST", "/networks/create", Access::kDeploy, create_network);
  api.route("POST", "/networks/prune", Access::kAdmin, prune_networks);
  api.route("POST", "/networks/{}/connect", Access::kAdmin, connect_container);
  api.route("POST", "/networks/{}/disconnect", Access::kAdmin, disconnect_container);
  api.route("GET", "/networks/{}", {Access::kRead, Subject::kNetwork}, inspect_network);
  api.route("DELETE", "/networks/{}", {Access::kDeploy, Subject::kNetwork}, remove_network);
}

}  // namespace panal
