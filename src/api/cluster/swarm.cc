// Handles /swarm and /nodes.
#include <algorithm>

#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/plugins.h"
#include "base/text.h"
#include "model/cluster_json.h"
#include "node/swarm_info.h"
#include "node/unlock_key.h"
#include "swarm/policy/manager_count.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/spec/label_scope.h"

namespace panal {

Task<Result<ManagerPtr>> synced_manager(Api& api) {
  SwarmNode* node = api.deps().swarm;
  const ManagerPtr manager = node->manager();
  if (!manager) co_return std::unexpected(node->not_manager_error());
  CO_TRYV(co_await manager->catch_up());
  // demoted while it waited
  if (node->manager() != manager) co_return std::unexpected(node->not_manager_error());
  co_return manager;
}

Task<Result<>> update_object(Api& api, Manager& manager, Kind kind, uint64_t version,
                             std::function<Result<Object>()> next) {
  const auto write = [&]() -> Result<Command> {
    TRY(Object object, next());
    const Meta current = std::visit([](const auto& object) { return object.meta; }, object);
    if (version < current.user_version || version > current.version) return out_of_sequence();
    Command command;
    command.time = api.deps().loop.wall_now();
    command.put(kind, std::move(object), current.version);
    return command;
  };
  co_return co_await propose_with_retry(manager, write);
}

Task<Result<>> propose_with_retry(Manager& manager, std::function<Result<Command>()> next) {
  for (int attempts = 0;; ++attempts) {
    CO_TRY(Command command, next());
    auto result = co_await manager.propose(std::move(command));
    if (result || result.error().message != out_of_sequence().error().message || attempts == 20)
      co_return result;
    CO_TRYV(co_await manager.catch_up());
  }
}

Result<uint64_t> parse_version_param(const HttpRequest& request, std::string_view kind) {
  const std::string text = request.param("version");
  const auto version = parse_int(text);
  if (!version || *version < 0)
    return fail(Code::kInvalid, "invalid " + std::string(kind) + " version '" + text +
                                    "': strconv.ParseUint: parsing \"" + text + "\": invalid syntax");
  return static_cast<uint64_t>(*version);
}

Result<bool> parse_rollback_param(const HttpRequest& request) {
  const std::string value = request.param("rollback");
  if (!value.empty() && value != "none" && value != "previous")
    return fail(Code::kInvalid, "unrecognized rollback option " + value);
  return value == "previous";
}

Json meta_json(const Meta& meta) {
  return JsonObject{{"ID", meta.id},
                    {"Version", JsonObject{{"Index", meta.version}}},
                    {"CreatedAt", rfc3339(meta.created)},
                    {"UpdatedAt", rfc3339(meta.updated)}};
}

// ---- /swarm

struct SwarmInitRequest {
  std::string listen, advertise, data_path;
  uint32_t data_path_port = 0;
  std::vector<std::string> pools;
  int subnet_size = 0;
  bool force = false, autolock = false;
  std::string availability;
  Json spec;
};
template <class A>
void fields(A& a, SwarmInitRequest& request) {
  a("ListenAddr", request.listen);
  a("AdvertiseAddr", request.advertise);
  a("DataPathAddr", request.data_path);
  a("DataPathPort", request.data_path_port);
  a("DefaultAddrPool", request.pools);
  a("SubnetSize", request.subnet_size);
  a("ForceNewCluster", request.force);
  a("Availability", request.availability);
  a("Spec", request.spec);
  a("AutoLockManagers", request.autolock);
}

static Result<std::string> check_listen_address(const std::string& input) {
  if (input.empty()) return fail(Code::kInvalid, "invalid ListenAddr \"\": invalid empty address");
  return input;
}

std::set<std::string> managed_bridges(const Networks& networks) {
  std::set<std::string> out;
  for (const auto& [id, network] : networks.all())
    if (network.driver == "bridge" && !network.interface_preexists) out.insert(network.bridge);
  return out;
}

static Task<Result<>> handle_init(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const auto body, from_json<SwarmInitRequest>(json));
  if (body.data_path_port != 0 && (body.data_path_port < 1024 || body.data_path_port > 49151))
    co_return fail(Code::kInvalid, "VXLAN UDP port number is not in valid range (1024-49151): " +
                                       std::to_string(body.data_path_port));
  InitOptions options;
  options.data_path = body.data_path;
  if (body.data_path_port != 0) options.data_port = static_cast<uint16_t>(body.data_path_port);
  CO_TRY(options.listen, check_listen_address(body.listen));
  options.bridges = managed_bridges(api.deps().networks);
  options.advertise = body.advertise;
  options.default_pool = body.pools;
  options.force_new_cluster = body.force;
  if (body.subnet_size) options.subnet_size = body.subnet_size;
  if (options.subnet_size < 8 || options.subnet_size > 29)
    co_return fail(Code::kInvalid, "subnet size must be between 8 and 29");
  if (!body.availability.empty() && !from_name(lower(body.availability), options.availability))
    co_return fail(Code::kInvalid, "invalid Availability: \"" + body.availability + "\"");
  bool autolock = false;
  CO_TRYV(read_swarm_spec(body.spec, options.spec, options.ca_config, autolock));
  if (autolock || body.autolock) options.spec.unlock_key = make_unlock_key(api.deps().entropy);
  CO_TRY(const std::string id, co_await api.deps().swarm->init(std::move(options)));
  co_await api.deps().networks.kernel().sync_firewall();  // other nodes may connect after this response
  co_await call.http.reply(200, dump(Json(id)));
  co_return Result<>{};
}

struct SwarmJoinRequest {
  std::string listen, advertise, data_path, token, availability;
  std::vector<std::string> remotes;
};
template <class A>
void fields(A& a, SwarmJoinRequest& request) {
  a("ListenAddr", request.listen);
  a("AdvertiseAddr", request.advertise);
  a("DataPathAddr", request.data_path);
  a("RemoteAddrs", request.remotes);
  a("JoinToken", request.token);
  a("Availability", request.availability);
}

static Task<Result<>> handle_join(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const auto body, from_json<SwarmJoinRequest>(json));
  JoinOptions options;
  options.data_path = body.data_path;
  CO_TRY(options.listen, check_listen_address(body.listen));
  options.bridges = managed_bridges(api.deps().networks);
  options.advertise = body.advertise;
  options.token = body.token;
  options.remotes = body.remotes;
  if (!body.availability.empty() && !from_name(lower(body.availability), options.availability))
    co_return fail(Code::kInvalid, "invalid Availability: \"" + body.availability + "\"");
  CO_TRYV(co_await api.deps().swarm->join(std::move(options)));
  co_await api.deps().networks.kernel().sync_firewall();  // other nodes may connect after this response
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> handle_leave(Api& api, Call& call) {
  CO_TRYV(co_await api.deps().swarm->leave(call.request().flag("force")));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> handle_inspect_swarm(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  (void)manager;
  Json info = swarm_info(api.deps().swarm);
  Json out = info.get_object()["Cluster"];
  out.get_object()["JoinTokens"] = JsonObject{{"Worker", api.deps().swarm->join_token(NodeRole::kWorker)},
                                              {"Manager", api.deps().swarm->join_token(NodeRole::kManager)}};
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> handle_update_swarm(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const uint64_t version, parse_version_param(call.request(), "swarm"));
  CO_TRY(const Json json, co_await read_json_body(call));
  const bool rotate_worker_token = call.request().flag("rotateWorkerToken"),
             rotate_manager_token = call.request().flag("rotateManagerToken"),
             rotate_unlock_key = call.request().flag("rotateManagerUnlockKey");
  CaConfig requested_ca;
  ClusterSettings requested_settings = manager->store().cluster;
  bool autolock = !requested_settings.unlock_key.empty();
  CO_TRYV(read_swarm_spec(json, requested_settings, requested_ca, autolock));
  requested_ca.generate_root = requested_settings.force_rotate > manager->store().cluster.force_rotate;
  CO_TRY(CaConfig ca_options,
         co_await api.deps().swarm->validate_ca_config(requested_ca, manager->store().cluster));
  const auto next = [&]() -> Result<Object> {
    ClusterSettings settings = manager->store().cluster;
    const uint64_t rotations = settings.force_rotate;
    autolock = !settings.unlock_key.empty();
    TRYV(read_swarm_spec(json, settings, requested_ca, autolock));
    if (settings.log_driver)
      TRYV(check_managers_support(manager->store(), "a default log driver for tasks", kRelease5));
    if (settings.snapshot_interval || settings.trailing_entries)
      TRYV(check_managers_support(manager->store(), "Raft log settings", kRelease5));
    if (settings.labels.contains(kManagersLabel))
      TRYV(check_managers_support(manager->store(), "label panal.managers", kRelease5));
    TRYV(set_autolock(api, manager->store(), settings, autolock, rotate_unlock_key));
    ca_options.generate_root = settings.force_rotate > rotations;
    TRYV(api.deps().swarm->apply_ca_config(settings, ca_options));
    settings.force_rotate = std::max(settings.force_rotate, rotations);
    if (rotate_worker_token) settings.worker_secret = api.deps().entropy.swarm_id();
    if (rotate_manager_token) settings.manager_secret = api.deps().entropy.swarm_id();
    return settings;
  };
  CO_TRYV(co_await update_object(api, *manager, Kind::kCluster, version, next));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

// ---- /nodes

// Every node reports the swarm's root CA as its TLSInfo.
static Json swarm_tls_info(const SwarmNode& swarm) {
  return swarm.manager() ? tls_info(swarm) : Json(JsonObject{});
}

static JsonArray sorted_plugins() {
  JsonArray plugins = node_plugins();
  std::ranges::stable_sort(plugins, {}, [](const Json& plugin) { return str(plugin.at("Type")); });
  return plugins;
}

static Json node_json(const Json& tls, const Manager& manager, const Node& node) {
  Json out = meta_json(node.meta);
  auto& object = out.get_object();
  object["Spec"] = to_json(node.spec);
  const auto& description = node.description;
  const std::string architecture = description.architecture == "amd64"   ? "x86_64"
                                   : description.architecture == "arm64" ? "aarch64"
                                                                         : description.architecture;
  object["Description"] =
      JsonObject{{"Hostname", description.hostname},
                 {"Platform", JsonObject{{"Architecture", architecture}, {"OS", description.os}}},
                 {"Resources",
                  JsonObject{{"NanoCPUs", description.nano_cpus}, {"MemoryBytes", description.memory_bytes}}},
                 {"Engine", JsonObject{{"EngineVersion", description.engine_version},
                                       {"Labels", to_json(description.engine_labels)},
                                       {"Plugins", sorted_plugins()}}},
                 {"TLSInfo", tls}};
  if (!description.generic_resources.empty())
    object["Description"].get_object()["Resources"].get_object()["GenericResources"] =
        to_json(description.generic_resources);
  object["Status"] = JsonObject{{"State", name_of(node.state)}, {"Addr", node.address}};
  if (!node.message.empty()) object["Status"].get_object()["Message"] = node.message;
  if (node.raft_id != 0) {
    const bool leader = const_cast<Manager&>(manager).replica().leader_id() == node.raft_id;
    // The stored flag cannot be updated once full disks have cost the quorum.
    const std::string log_error = manager.log_error(node.raft_id);
    const bool reachable = leader || (node.reachable && log_error.empty());
    if (!log_error.empty())
      object["Status"].get_object()["Message"] = "cannot write its Raft log: " + log_error;
    object["ManagerStatus"] =
        JsonObject{{"Reachability", reachable ? "reachable" : "unreachable"}, {"Addr", node.manager_address}};
    if (leader) object["ManagerStatus"].get_object()["Leader"] = true;
  }
  return out;
}

Result<const Node*> find_node(Api& api, const Manager& manager, const std::string& input) {
  const std::string name = input == "self" ? api.deps().swarm->node_id() : input;
  const Node* found = nullptr;
  int by_name = 0, by_prefix = 0;
  const Node* prefix = nullptr;
  for (const auto& [id, node] : manager.store().nodes) {
    if (id == name) return &node;
    if (node.description.hostname == name || node.spec.name == name) {
      found = &node;
      ++by_name;
    }
    if (!name.empty() && id.starts_with(name)) {
      prefix = &node;
      ++by_prefix;
    }
  }
  if (by_name == 1) return found;
  if (by_name > 1)
    return fail(Code::kInvalid, "rpc error: code = Unknown desc = node " + name + " is ambiguous (" +
                                    std::to_string(by_name) + " matches found)");
  if (by_prefix == 1) return prefix;
  if (by_prefix > 1)
    return fail(Code::kInvalid, "rpc error: code = Unknown desc = node " + name + " is ambiguous (" +
                                    std::to_string(by_prefix) + " matches found)");
  return fail(Code::kNotFound, "node " + name + " not found");
}

static Task<Result<>> list_nodes(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(Filters filters,
         Filters::parse(call.request(), {"id", "label", "node.label", "membership", "name", "role"}));
  CO_TRYV(filters.restrict_to("role", {"worker", "manager"}));
  CO_TRYV(filters.restrict_to("membership", {"accepted", "pending"}));
  const Json tls = swarm_tls_info(*api.deps().swarm);
  JsonArray out;
  for (const auto& [id, node] : manager->store().nodes) {
    const bool is_match =
        filters.matches_any("id", [&, &key = id](const std::string& v) { return key.starts_with(v); }) &&
        filters.matches_any("name",
                            [&](const std::string& v) { return node.description.hostname.starts_with(v); }) &&
        filters.matches_exactly("role", std::string(name_of(node.spec.role))) &&
        filters.matches_exactly("membership", "accepted") &&
        filters.matches_labels("label", node.description.engine_labels) &&
        filters.matches_labels("node.label", node.spec.labels);
    if (is_match) out.push_back(node_json(tls, *manager, node));
  }
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> inspect_node(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const Node* node, find_node(api, *manager, call.arg()));
  co_await call.http.reply(200, dump(node_json(swarm_tls_info(*api.deps().swarm), *manager, *node)));
  co_return Result<>{};
}

// An update replaces the whole node spec, so the role and the availability are required.
static Result<NodeSpec> parse_node_spec(Json json) {
  for (const char* name : {"Role", "Availability"}) {
    const Json* input = json.is_object() ? find_field(json.get_object(), name) : nullptr;
    if (!input || input->is_null() || (input->is_string() && input->get_string().empty()))
      return fail(Code::kInvalid, std::string("invalid ") + name + ": \"\"");
    if (!input->is_string()) continue;
    const std::string value = lower(str(*input));
    json.get_object()[name] = value;
  }
  return from_json<NodeSpec>(json);
}

static Task<Result<>> update_node(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const uint64_t version, parse_version_param(call.request(), "node"));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const NodeSpec spec, parse_node_spec(json));
  const auto next = [&]() -> Result<Object> {
    TRY(const Node* found, find_node(api, *manager, call.arg()));
    Node node = *found;
    if (node.spec.role == NodeRole::kManager && spec.role == NodeRole::kWorker)
      TRYV(manager->check_can_demote(node));
    if (node.spec.role == NodeRole::kWorker && spec.role == NodeRole::kManager)
      TRYV(check_manager_release(manager->store(), node.description.hostname,
                                 node.description.engine_version));
    TRYV(check_label_scope(spec.labels, node.spec.labels, LabelScope::kNode));
    if (spec.labels != node.spec.labels) TRYV(is_manager_candidate(spec.labels));
    node.spec = spec;
    return node;
  };
  CO_TRYV(co_await update_object(api, *manager, Kind::kNode, version, next));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> remove_node(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const Node* found, find_node(api, *manager, call.arg()));
  const Node node = *found;
  const bool force = call.request().flag("force");
  if (node.raft_id != 0 && node.spec.role == NodeRole::kManager)
    co_return fail(Code::kInvalid, "rpc error: code = FailedPrecondition desc = node " + node.meta.id +
                                       " is a cluster manager and is a member of the raft cluster. It must "
                                       "be demoted to worker before removal");
  if (node.state == NodeState::kReady && !force)
    co_return fail(Code::kInvalid, "rpc error: code = FailedPrecondition desc = node " + node.meta.id +
                                       " is not down and can't be removed");
  Command command;
  command.time = api.deps().loop.wall_now();
  command.remove(Kind::kNode, node.meta.id);
  CO_TRYV(co_await manager->propose(std::move(command)));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

void add_swarm_routes(Api& api) {
  api.route("GET", "/swarm", [&api](Call& c) { return handle_inspect_swarm(api, c); });
  api.route("POST", "/swarm/init", [&api](Call& c) { return handle_init(api, c); });
  api.route("POST", "/swarm/join", [&api](Call& c) { return handle_join(api, c); });
  api.route("POST", "/swarm/leave", [&api](Call& c) { return handle_leave(api, c); });
  api.route("POST", "/swarm/update", [&api](Call& c) { return handle_update_swarm(api, c); });
  add_autolock_routes(api);
  add_backup_routes(api);
  api.route("GET", "/nodes", [&api](Call& c) { return list_nodes(api, c); });
  api.route("GET", "/nodes/{}", [&api](Call& c) { return inspect_node(api, c); });
  api.route("POST", "/nodes/{}/update", [&api](Call& c) { return update_node(api, c); });
  api.route("DELETE", "/nodes/{}", [&api](Call& c) { return remove_node(api, c); });
}

}  // namespace panal
