// /swarm and /nodes.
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

Task<Result<ManagerPtr>> manager_of(Api& api) {
  SwarmNode* node = api.parts().swarm;
  const ManagerPtr manager = node->manager();
  if (!manager) co_return std::unexpected(node->not_manager());
  CO_TRYV(co_await manager->catch_up());
  if (node->manager() != manager) co_return std::unexpected(node->not_manager());  // no more
  co_return manager;
}

Task<Result<>> user_write(Api& api, Manager& m, Kind kind, uint64_t version,
                          std::function<Result<Object>()> next) {
  const auto write = [&]() -> Result<Command> {
    TRY(Object object, next());
    const Meta now = std::visit([](const auto& o) { return o.meta; }, object);
    if (version < now.asked || version > now.version) return out_of_sequence();
    Command command;
    command.time = api.parts().loop.wall_now();
    command.put(kind, std::move(object), now.version);
    return command;
  };
  co_return co_await user_command(m, write);
}

Task<Result<>> user_command(Manager& m, std::function<Result<Command>()> next) {
  for (int tries = 0;; ++tries) {
    CO_TRY(Command command, next());
    auto done = co_await m.propose(std::move(command));
    if (done || done.error().message != out_of_sequence().error().message || tries == 20) co_return done;
    CO_TRYV(co_await m.catch_up());
  }
}

Result<uint64_t> version_of(const HttpRequest& request, std::string_view kind) {
  const std::string text = request.param("version");
  const auto n = parse_int(text);
  if (!n || *n < 0)
    return fail(Code::kInvalid, "invalid " + std::string(kind) + " version '" + text +
                                    "': strconv.ParseUint: parsing \"" + text + "\": invalid syntax");
  return static_cast<uint64_t>(*n);
}

Result<bool> wants_rollback(const HttpRequest& request) {
  const std::string value = request.param("rollback");
  if (!value.empty() && value != "none" && value != "previous")
    return fail(Code::kInvalid, "unrecognized rollback option " + value);
  return value == "previous";
}

Json meta_json(const Meta& m) {
  return JsonObject{{"ID", m.id},
                    {"Version", JsonObject{{"Index", m.version}}},
                    {"CreatedAt", rfc3339(m.created)},
                    {"UpdatedAt", rfc3339(m.updated)}};
}

// ---- /swarm

struct InitBody {
  std::string listen, advertise, data_path;
  uint32_t data_path_port = 0;
  std::vector<std::string> pools;
  int subnet_size = 0;
  bool force = false, autolock = false;
  std::string availability;
  Json spec;
};
template <class A>
void fields(A& a, InitBody& b) {
  a("ListenAddr", b.listen), a("AdvertiseAddr", b.advertise), a("DataPathAddr", b.data_path),
      a("DataPathPort", b.data_path_port), a("DefaultAddrPool", b.pools);
  a("SubnetSize", b.subnet_size), a("ForceNewCluster", b.force), a("Availability", b.availability),
      a("Spec", b.spec);
  a("AutoLockManagers", b.autolock);
}

static Result<std::string> checked_listen(const std::string& given) {
  if (given.empty()) return fail(Code::kInvalid, "invalid ListenAddr \"\": invalid empty address");
  return given;
}

std::set<std::string> own_bridges(const Networks& networks) {
  std::set<std::string> out;
  for (const auto& [id, n] : networks.all())
    if (n.driver == "bridge" && !n.borrowed) out.insert(n.bridge);
  return out;
}

static Task<Result<>> init(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const auto body, from_json<InitBody>(json));
  if (body.data_path_port != 0 && (body.data_path_port < 1024 || body.data_path_port > 49151))
    co_return fail(Code::kInvalid, "VXLAN UDP port number is not in valid range (1024-49151): " +
                                       std::to_string(body.data_path_port));
  SwarmInit wish;
  wish.data_path = body.data_path;
  if (body.data_path_port != 0) wish.data_port = static_cast<uint16_t>(body.data_path_port);
  CO_TRY(wish.listen, checked_listen(body.listen));
  wish.bridges = own_bridges(api.parts().networks);
  wish.advertise = body.advertise, wish.default_pool = body.pools, wish.force_new_cluster = body.force;
  if (body.subnet_size) wish.subnet_size = body.subnet_size;
  if (wish.subnet_size < 8 || wish.subnet_size > 29)
    co_return fail(Code::kInvalid, "subnet size must be between 8 and 29");
  if (!body.availability.empty() && !from_name(lower(body.availability), wish.availability))
    co_return fail(Code::kInvalid, "invalid Availability: \"" + body.availability + "\"");
  bool autolock = false;
  CO_TRYV(read_swarm_spec(body.spec, wish.spec, wish.authority, autolock));
  if (autolock || body.autolock) wish.spec.unlock_key = make_unlock_key(api.parts().entropy);
  CO_TRY(const std::string id, co_await api.parts().swarm->init(std::move(wish)));
  co_await api.parts().networks.kernel().sync_firewall();  // other nodes may connect after this response
  co_await call.http.reply(200, dump(Json(id)));
  co_return Result<>{};
}

struct JoinBody {
  std::string listen, advertise, data_path, token, availability;
  std::vector<std::string> remotes;
};
template <class A>
void fields(A& a, JoinBody& b) {
  a("ListenAddr", b.listen), a("AdvertiseAddr", b.advertise), a("DataPathAddr", b.data_path),
      a("RemoteAddrs", b.remotes), a("JoinToken", b.token), a("Availability", b.availability);
}

static Task<Result<>> join(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const auto body, from_json<JoinBody>(json));
  SwarmJoin wish;
  wish.data_path = body.data_path;
  CO_TRY(wish.listen, checked_listen(body.listen));
  wish.bridges = own_bridges(api.parts().networks);
  wish.advertise = body.advertise, wish.token = body.token, wish.remotes = body.remotes;
  if (!body.availability.empty() && !from_name(lower(body.availability), wish.availability))
    co_return fail(Code::kInvalid, "invalid Availability: \"" + body.availability + "\"");
  CO_TRYV(co_await api.parts().swarm->join(std::move(wish)));
  co_await api.parts().networks.kernel().sync_firewall();  // other nodes may connect after this response
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> leave(Api& api, Call& call) {
  CO_TRYV(co_await api.parts().swarm->leave(call.request().flag("force")));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> inspect_swarm(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  (void)m;
  Json info = swarm_info(api.parts().swarm);
  Json out = info.get_object()["Cluster"];
  out.get_object()["JoinTokens"] = JsonObject{{"Worker", api.parts().swarm->join_token(NodeRole::kWorker)},
                                              {"Manager", api.parts().swarm->join_token(NodeRole::kManager)}};
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> update_swarm(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const uint64_t version, version_of(call.request(), "swarm"));
  CO_TRY(const Json json, co_await read_json(call));
  const bool worker = call.request().flag("rotateWorkerToken"),
             manager = call.request().flag("rotateManagerToken"),
             unlock_key = call.request().flag("rotateManagerUnlockKey");
  AuthorityWish given;
  ClusterSettings wanted = m->store().cluster;
  bool autolock = !wanted.unlock_key.empty();
  CO_TRYV(read_swarm_spec(json, wanted, given, autolock));
  given.fresh = wanted.force_rotate > m->store().cluster.force_rotate;
  CO_TRY(AuthorityWish authority, co_await api.parts().swarm->check_authority(given, m->store().cluster));
  const auto next = [&]() -> Result<Object> {
    ClusterSettings settings = m->store().cluster;
    const uint64_t changes = settings.force_rotate;
    autolock = !settings.unlock_key.empty();
    TRYV(read_swarm_spec(json, settings, given, autolock));
    if (settings.log_driver)
      TRYV(check_managers_know(m->store(), "a default log driver for tasks", kRelease5));
    if (settings.snapshot_every || settings.trailing)
      TRYV(check_managers_know(m->store(), "Raft log settings", kRelease5));
    if (settings.labels.contains(kManagersLabel))
      TRYV(check_managers_know(m->store(), "label panal.managers", kRelease5));
    TRYV(set_autolock(api, m->store(), settings, autolock, unlock_key));
    authority.fresh = settings.force_rotate > changes;
    TRYV(api.parts().swarm->change_authority(settings, authority));
    settings.force_rotate = std::max(settings.force_rotate, changes);
    if (worker) settings.worker_secret = api.parts().entropy.swarm_id();
    if (manager) settings.manager_secret = api.parts().entropy.swarm_id();
    return settings;
  };
  CO_TRYV(co_await user_write(api, *m, Kind::kCluster, version, next));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

// ---- /nodes

/// What every node's page says of the swarm's certificates.
static Json tls_of(const SwarmNode& swarm) { return swarm.manager() ? tls_info(swarm) : Json(JsonObject{}); }

static JsonArray sorted_plugins() {
  JsonArray plugins = node_plugins();
  std::ranges::stable_sort(plugins, {}, [](const Json& plugin) { return str(plugin.at("Type")); });
  return plugins;
}

static Json node_json(const Json& tls, const Manager& m, const Node& n) {
  Json out = meta_json(n.meta);
  auto& o = out.get_object();
  o["Spec"] = to_json(n.spec);
  const auto& d = n.description;
  const std::string architecture = d.architecture == "amd64"   ? "x86_64"
                                   : d.architecture == "arm64" ? "aarch64"
                                                               : d.architecture;
  o["Description"] =
      JsonObject{{"Hostname", d.hostname},
                 {"Platform", JsonObject{{"Architecture", architecture}, {"OS", d.os}}},
                 {"Resources", JsonObject{{"NanoCPUs", d.nano_cpus}, {"MemoryBytes", d.memory_bytes}}},
                 {"Engine", JsonObject{{"EngineVersion", d.engine_version},
                                       {"Labels", to_json(d.engine_labels)},
                                       {"Plugins", sorted_plugins()}}},
                 {"TLSInfo", tls}};
  if (!d.generic_resources.empty())
    o["Description"].get_object()["Resources"].get_object()["GenericResources"] =
        to_json(d.generic_resources);
  o["Status"] = JsonObject{{"State", name_of(n.state)}, {"Addr", n.address}};
  if (!n.message.empty()) o["Status"].get_object()["Message"] = n.message;
  if (n.raft_id != 0) {
    const bool leader = const_cast<Manager&>(m).replica().leader_id() == n.raft_id;
    // The stored flag cannot be updated once full disks have cost the quorum.
    const std::string log_error = m.log_error(n.raft_id);
    const bool reachable = leader || (n.reachable && log_error.empty());
    if (!log_error.empty()) o["Status"].get_object()["Message"] = "cannot write its Raft log: " + log_error;
    o["ManagerStatus"] =
        JsonObject{{"Reachability", reachable ? "reachable" : "unreachable"}, {"Addr", n.manager_address}};
    if (leader) o["ManagerStatus"].get_object()["Leader"] = true;
  }
  return out;
}

Result<const Node*> find_node(Api& api, const Manager& m, const std::string& given) {
  const std::string name = given == "self" ? api.parts().swarm->node_id() : given;
  const Node* found = nullptr;
  int by_name = 0, by_prefix = 0;
  const Node* prefix = nullptr;
  for (const auto& [id, n] : m.store().nodes) {
    if (id == name) return &n;
    if (n.description.hostname == name || n.spec.name == name) found = &n, ++by_name;
    if (!name.empty() && id.starts_with(name)) prefix = &n, ++by_prefix;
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
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(Filters f,
         Filters::parse(call.request(), {"id", "label", "node.label", "membership", "name", "role"}));
  CO_TRYV(f.only("role", {"worker", "manager"}));
  CO_TRYV(f.only("membership", {"accepted", "pending"}));
  const Json tls = tls_of(*api.parts().swarm);
  JsonArray out;
  for (const auto& [id, n] : m->store().nodes) {
    const bool fits =
        f.any("id", [&, &key = id](const std::string& v) { return key.starts_with(v); }) &&
        f.any("name", [&](const std::string& v) { return n.description.hostname.starts_with(v); }) &&
        f.exact("role", std::string(name_of(n.spec.role))) && f.exact("membership", "accepted") &&
        f.labels("label", n.description.engine_labels) && f.labels("node.label", n.spec.labels);
    if (fits) out.push_back(node_json(tls, *m, n));
  }
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> inspect_node(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Node* n, find_node(api, *m, call.arg()));
  co_await call.http.reply(200, dump(node_json(tls_of(*api.parts().swarm), *m, *n)));
  co_return Result<>{};
}

// A node's spec replaces the old one as a whole: what is left out is no wish to keep it.
static Result<NodeSpec> whole_node_spec(Json json) {
  for (const char* name : {"Role", "Availability"}) {
    const Json* given = json.is_object() ? field_of(json.get_object(), name) : nullptr;
    if (!given || given->is_null() || (given->is_string() && given->get_string().empty()))
      return fail(Code::kInvalid, std::string("invalid ") + name + ": \"\"");
    if (!given->is_string()) continue;
    const std::string value = lower(str(*given));
    json.get_object()[name] = value;
  }
  return from_json<NodeSpec>(json);
}

static Task<Result<>> update_node(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const uint64_t version, version_of(call.request(), "node"));
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const NodeSpec spec, whole_node_spec(json));
  const auto next = [&]() -> Result<Object> {
    TRY(const Node* found, find_node(api, *m, call.arg()));
    Node n = *found;
    if (n.spec.role == NodeRole::kManager && spec.role == NodeRole::kWorker) TRYV(m->may_demote(n));
    if (n.spec.role == NodeRole::kWorker && spec.role == NodeRole::kManager)
      TRYV(check_may_manage(m->store(), n.description.hostname, n.description.engine_version));
    TRYV(check_places(spec.labels, n.spec.labels, LabelOf::kNode));
    if (spec.labels != n.spec.labels) TRYV(allows_promotion(spec.labels));
    n.spec = spec;
    return n;
  };
  CO_TRYV(co_await user_write(api, *m, Kind::kNode, version, next));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> remove_node(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Node* found, find_node(api, *m, call.arg()));
  const Node n = *found;
  const bool force = call.request().flag("force");
  if (n.raft_id != 0 && n.spec.role == NodeRole::kManager)
    co_return fail(Code::kInvalid, "rpc error: code = FailedPrecondition desc = node " + n.meta.id +
                                       " is a cluster manager and is a member of the raft cluster. It must "
                                       "be demoted to worker before removal");
  if (n.state == NodeState::kReady && !force)
    co_return fail(Code::kInvalid, "rpc error: code = FailedPrecondition desc = node " + n.meta.id +
                                       " is not down and can't be removed");
  Command command;
  command.time = api.parts().loop.wall_now();
  command.remove(Kind::kNode, n.meta.id);
  CO_TRYV(co_await m->propose(std::move(command)));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

void add_swarm_routes(Api& api) {
  api.route("GET", "/swarm", [&api](Call& c) { return inspect_swarm(api, c); });
  api.route("POST", "/swarm/init", [&api](Call& c) { return init(api, c); });
  api.route("POST", "/swarm/join", [&api](Call& c) { return join(api, c); });
  api.route("POST", "/swarm/leave", [&api](Call& c) { return leave(api, c); });
  api.route("POST", "/swarm/update", [&api](Call& c) { return update_swarm(api, c); });
  add_autolock_routes(api);
  add_backup_routes(api);
  api.route("GET", "/nodes", [&api](Call& c) { return list_nodes(api, c); });
  api.route("GET", "/nodes/{}", [&api](Call& c) { return inspect_node(api, c); });
  api.route("POST", "/nodes/{}/update", [&api](Call& c) { return update_node(api, c); });
  api.route("DELETE", "/nodes/{}", [&api](Call& c) { return remove_node(api, c); });
}

}  // namespace panal
