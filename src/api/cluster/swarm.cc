// Handles /swarm: creating, joining, leaving, inspecting, updating and unlocking a swarm.
#include <fmt/format.h>

#include "agent/floating_address/address_keeper.h"
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/swarm_spec.h"
#include "base/text.h"
#include "model/cluster_json.h"
#include "model/private_swarm.h"
#include "node/swarm_info.h"
#include "node/swarm_node.h"
#include "node/unlock_key.h"
#include "recovery/backups.h"
#include "recovery/dormant_objects.h"
#include "swarm/control/swarm_settings.h"
#include "swarm/spec/address_candidates.h"
#include "swarm/transport_switch.h"

namespace panal {

// ---- Spec.Transport, which is "plain" or "wireguard". Docker's clients do not know the field, so a request
// without it leaves the transport as it is.

// A switch has up to three phases.
static constexpr int kPhasesPerSwitch = 3;

// Returns nullopt if the spec does not name a transport.
static Result<std::optional<TransportKind>> read_transport(const Json& spec) {
  if (!spec.is_object()) return std::nullopt;
  TRY(const auto name, decode_field<std::string>(spec.get_object(), "Transport"));
  if (name.empty()) return std::nullopt;
  if (TransportKind kind{}; from_name(lower(name), kind)) return kind;
  return fail(Code::kInvalid, "invalid transport \"" + name + "\": it must be plain or wireguard");
}

static bool is_private_swarm(const ApiDeps& deps) {
  return is_private_swarm_address(deps.swarm.membership().address);
}

// WireGuard's socket is open on all of the host's addresses.
static Result<> check_private_transport(std::optional<TransportKind> requested) {
  if (requested != TransportKind::kWireGuard) return {};
  return fail(Code::kInvalid,
              "a private swarm cannot use WireGuard: open it first with panal swarm join-token worker");
}

// Returns the requested transport for a new swarm, or else the daemon's default. A private swarm gets that
// default when it opens.
static Result<TransportKind> initial_transport(const ApiDeps& deps, const Json& spec,
                                               const InitOptions& options) {
  TRY(const auto requested, read_transport(spec));
  if (is_private_swarm_address(options.advertise.substr(0, options.advertise.find(':')))) {
    TRYV(check_private_transport(requested));
    return TransportKind::kPlain;
  }
  if (options.force_new_cluster && requested && *requested != deps.swarm.transport_settings().target())
    return fail(Code::kInvalid,
                "--force-new-cluster keeps the swarm's transport: change it afterwards with panal swarm "
                "update --transport");
  return requested.value_or(deps.swarm.default_transport());
}

// Returns the timeout error, which names a node that has not completed the current phase, if there is one.
static std::unexpected<Error> still_switching(const Store& store) {
  const Node* pending = find_pending_node(store);
  return fail(
      Code::kTimeout,
      fmt::format("the switch of the transport is still waiting for {} and continues in the background: "
                  "repeat this command to wait for it again",
                  pending ? pending->description.hostname : "the leader"));
}

// Waits until the swarm has stopped switching, and fails unless it then has `target`.
static Task<Result<>> wait_for_transport(ApiDeps& deps, ManagerPtr manager, TransportKind target) {
  const Store& store = manager->store();
  const MonoTime deadline = deps.loop.now() + kPhasesPerSwitch * transport_phase_timeout(store);
  while (store.cluster.transport.is_switching()) {
    if (deps.swarm.manager() != manager)
      co_return fail(Code::kUnavailable,
                     "this node has stopped being a manager: repeat this command on another one");
    if (deps.loop.now() >= deadline) co_return still_switching(store);
    (void)co_await manager->changed().wait(deps.loop, 1s);
  }

  const TransportSettings& settings = store.cluster.transport;
  if (settings.target() == target) co_return Result<>{};
  co_return fail(
      Code::kConflict,
      fmt::format("cannot switch to the {} transport: {}", name_of(target),
                  settings.failure.empty() ? "another request has reversed the switch" : settings.failure));
}

// ---- Handlers

struct SwarmInitRequest {
  std::string listen, advertise, data_path;
  uint32_t data_path_port = 0;
  std::vector<std::string> pools;
  int subnet_size = 0;
  bool force = false, autolock = false;
  std::string availability;
  std::string node_id, cluster_id, unlock_key;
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
  a("PanalNodeID", request.node_id);
  a("PanalClusterID", request.cluster_id);
  a("PanalUnlockKey", request.unlock_key);
}

// Applies the values that a swarm from Docker keeps.
static Result<> keep_identity(const SwarmInitRequest& request, InitOptions& options) {
  for (const std::string& id : {request.node_id, request.cluster_id})
    if (!id.empty()) TRYV(check_swarm_id(id));
  options.node_id = request.node_id;
  options.cluster_id = request.cluster_id;
  if (request.unlock_key.empty()) return {};
  TRY(options.spec.unlock_key, parse_unlock_key(request.unlock_key));
  return {};
}

static Result<std::string> require_listen_address(const std::string& input) {
  if (input.empty()) return fail(Code::kInvalid, "invalid ListenAddr \"\": invalid empty address");
  return input;
}

// Clients inspect and update the node right after the response. The swarm exists even if the wait times out.
static Task<void> wait_until_node_is_ready(ApiDeps& deps, std::string id) {
  const auto is_ready = [&] {
    const ManagerPtr manager = deps.swarm.manager();
    const Node* node = manager ? manager->store().node(id) : nullptr;
    return !node || node->state == NodeState::kReady;
  };
  (void)co_await poll_until(deps.loop, /*interval=*/5ms, is_ready, /*timeout=*/5s);
}

static Task<Result<>> handle_init(ApiDeps& deps, Call& call) {
  CO_TRY(const auto body, co_await read_body_as<SwarmInitRequest>(call));
  // 0 selects the default port. The range is that of IANA's registered ports.
  if (body.data_path_port != 0 && (body.data_path_port < 1024 || body.data_path_port > 49151))
    co_return fail(Code::kInvalid, "VXLAN UDP port number is not in valid range (1024-49151): " +
                                       std::to_string(body.data_path_port));
  InitOptions options;
  options.data_path = body.data_path;
  if (body.data_path_port != 0) options.data_port = static_cast<uint16_t>(body.data_path_port);
  CO_TRY(options.listen, require_listen_address(body.listen));
  options.bridges = managed_bridges(deps.networks);
  options.advertise = body.advertise;
  options.default_pool = body.pools;
  options.force_new_cluster = body.force;
  if (body.subnet_size) options.subnet_size = body.subnet_size;
  if (options.subnet_size < 8 || options.subnet_size > 29)
    co_return fail(Code::kInvalid, "subnet size must be between 8 and 29");
  if (!body.availability.empty() && !from_name(lower(body.availability), options.availability))
    co_return fail(Code::kInvalid, "invalid Availability: \"" + body.availability + "\"");
  CO_TRY(options.transport, initial_transport(deps, body.spec, options));
  bool autolock = false;
  CO_TRYV(read_swarm_spec(body.spec, options.spec, options.ca_config, autolock));
  // The API accepts AutoLockManagers both at the top level and in Spec.EncryptionConfig.
  if (autolock || body.autolock) options.spec.unlock_key = make_unlock_key(deps.entropy);
  CO_TRYV(keep_identity(body, options));
  CO_TRY(const std::string id, co_await deps.swarm.driver().init(std::move(options)));
  co_await deps.networks.kernel().sync_firewall();  // other nodes may connect after this response
  co_await wait_until_node_is_ready(deps, id);
  co_return co_await call.reply_json(200, Json(id));
}

struct SwarmJoinRequest {
  std::string listen, advertise, data_path, token, availability, node_id;
  std::vector<std::string> remotes;
};
template <class A>
void fields(A& a, SwarmJoinRequest& request) {
  a("ListenAddr", request.listen);
  a("AdvertiseAddr", request.advertise);
  a("DataPathAddr", request.data_path);
  a("RemoteAddrs", request.remotes);
  a("JoinToken", request.token);
  a("PanalNodeID", request.node_id);
  a("Availability", request.availability);
}

static Task<Result<>> handle_join(ApiDeps& deps, Call& call) {
  CO_TRY(const auto body, co_await read_body_as<SwarmJoinRequest>(call));
  JoinOptions options;
  options.data_path = body.data_path;
  CO_TRY(options.listen, require_listen_address(body.listen));
  options.bridges = managed_bridges(deps.networks);
  options.advertise = body.advertise;
  options.token = body.token;
  options.remotes = body.remotes;
  options.node_id = body.node_id;
  if (!body.availability.empty() && !from_name(lower(body.availability), options.availability))
    co_return fail(Code::kInvalid, "invalid Availability: \"" + body.availability + "\"");
  CO_TRYV(co_await deps.swarm.driver().join(std::move(options)));
  co_await deps.networks.kernel().sync_firewall();  // other nodes may connect after this response
  co_return co_await call.reply(200);
}

static Task<Result<>> handle_leave(ApiDeps& deps, Call& call) {
  const bool force = call.request().flag("force");
  if (force) CO_TRYV(co_await remember_former_swarm(deps.backups->context()));
  CO_TRYV(co_await deps.swarm.driver().leave(force));
  co_return co_await call.reply(200);
}

static Task<Result<>> handle_inspect_swarm(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const CaServer& ca = deps.swarm.ca();
  Json info = swarm_info(deps.swarm);
  Json out = info.get_object()["Cluster"];
  const auto token = [&](NodeRole role) -> std::string {
    // Docker's client would otherwise print a join command that cannot work.
    if (is_private_swarm(deps)) return "PRIVATE-SWARM-RUN-panal-swarm-join-token-TO-OPEN-IT";
    return ca.join_token(manager->store().cluster, role);
  };
  out.get_object()["JoinTokens"] =
      JsonObject{{"Worker", token(NodeRole::kWorker)}, {"Manager", token(NodeRole::kManager)}};
  co_return co_await call.reply_json(200, out);
}

// Merges a request into the stored settings. `ca_config` receives the request's CA configuration.
static Result<control::SwarmUpdate> merge_swarm_spec(const Store& store, const Json& json,
                                                     CaConfig& ca_config) {
  control::SwarmUpdate update = control::unchanged_swarm(store);
  TRYV(read_swarm_spec(json, update.settings, ca_config, update.autolock));
  // A client requests a new root CA by incrementing ForceRotate.
  ca_config.generate_root = update.settings.force_rotate > store.cluster.force_rotate;
  return update;
}

static Task<Result<>> handle_update_swarm(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const uint64_t version, parse_version_param(request, "swarm"));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const auto transport, read_transport(json));
  if (is_private_swarm(deps)) CO_TRYV(check_private_transport(transport));

  // This first merge only extracts the CA configuration. Validating it may contact an external CA, so that
  // happens once, outside `build`, which runs again for each retry.
  CaConfig requested_ca;
  CO_TRYV(merge_swarm_spec(manager->store(), json, requested_ca));
  CO_TRY(CaConfig ca_config,
         co_await deps.swarm.ca().validate_config(requested_ca, manager->store().cluster));

  const auto build = [&](const control::Context& context) -> Result<Command> {
    TRY(control::SwarmUpdate update, merge_swarm_spec(context.store, json, requested_ca));
    update.version = version;
    update.transport = transport;
    // The key is used only if this update enables autolock or rotates the key.
    update.spare_unlock_key = make_unlock_key(context.entropy);
    update.rotate_unlock_key = request.flag("rotateManagerUnlockKey");
    update.rotate_worker_token = request.flag("rotateWorkerToken");
    update.rotate_manager_token = request.flag("rotateManagerToken");
    // The merge above has decided again, from the current store, whether the request asks for a new root.
    ca_config.generate_root = requested_ca.generate_root;
    update.apply_ca_config = [&](ClusterSettings& settings) {
      return deps.swarm.ca().apply_config(context.store, ca_config, settings);
    };
    return control::update_swarm(context, std::move(update));
  };
  CO_TRYV(co_await propose_with_retry(deps, *manager, build));
  if (transport) CO_TRYV(co_await wait_for_transport(deps, manager, *transport));
  co_return co_await call.reply(200);
}

static Task<Result<>> handle_unlock(ApiDeps& deps, Call& call) {
  CO_TRY(const Json body, co_await read_json_body(call));
  CO_TRY(const auto key, decode_field<std::string>(body.get_object(), "UnlockKey"));
  CO_TRYV(co_await deps.swarm.driver().unlock(key));
  co_return co_await call.reply(200);
}

static Task<Result<>> handle_get_unlock_key(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  co_return co_await call.reply_json(200, JsonObject{{"UnlockKey", manager->store().cluster.unlock_key}});
}

struct SwarmAddressesRequest {
  AddressOptions own;
  std::string manager;
};
template <class A>
void fields(A& a, SwarmAddressesRequest& request) {
  a("ListenAddr", request.own.listen);
  a("AdvertiseAddr", request.own.advertise);
  a("DataPathAddr", request.own.data_path);
  a("ManagerAddr", request.manager);
}

// Completes the opening of a private swarm, so that a node can join right after the response.
static Task<Result<>> finish_opening(ApiDeps& deps) {
  CO_TRY(const ManagerPtr manager, deps.swarm.require_manager());
  const auto has_moved = [&] {
    const Node* node = manager->store().node(deps.swarm.node_id());
    return !node || node->manager_address == deps.swarm.membership().manager_address();
  };
  (void)co_await poll_until(deps.loop, /*interval=*/5ms, has_moved, /*timeout=*/5s);  // A join works anyway.

  const TransportKind transport = deps.swarm.default_transport();
  if (transport == TransportKind::kPlain) co_return Result<>{};
  const auto build = [transport](const control::Context& context) -> Result<Command> {
    control::SwarmUpdate update = control::unchanged_swarm(context.store);
    update.transport = transport;
    return control::update_swarm(context, std::move(update));
  };
  CO_TRYV(co_await propose_with_retry(deps, *manager, build));
  co_return co_await wait_for_transport(deps, manager, transport);
}

// Changes the addresses of this node, or gives it a manager's. Docker has no such route.
static Task<Result<>> handle_update_addresses(ApiDeps& deps, Call& call) {
  CO_TRY(auto request, co_await read_body_as<SwarmAddressesRequest>(call));
  request.own.bridges = managed_bridges(deps.networks);
  const AddressOptions& own = request.own;
  const auto floating = deps.swarm.executor().floating_address->assigned();
  for (const std::string& address : {own.listen, own.advertise, own.data_path})
    CO_TRYV(check_is_not_floating(floating, address.substr(0, address.find(':'))));
  if (!own.listen.empty() || !own.advertise.empty() || !own.data_path.empty()) {
    const bool was_private = is_private_swarm(deps);
    CO_TRYV(co_await deps.swarm.driver().update_addresses(own));
    if (was_private && !is_private_swarm(deps)) CO_TRYV(co_await finish_opening(deps));
    co_await deps.networks.kernel().sync_firewall();  // The management port may have changed.
  } else if (request.manager.empty()) {
    co_return fail(Code::kInvalid,
                   "no address to update: set AdvertiseAddr, DataPathAddr or ListenAddr, or ManagerAddr");
  }

  std::string body;
  if (!request.manager.empty()) {
    CO_TRY(const std::string warning, co_await deps.swarm.driver().add_manager_address(request.manager));
    JsonArray warnings;
    if (!warning.empty()) warnings.emplace_back(warning);
    body = dump(JsonObject{{"Warnings", std::move(warnings)}});
  }
  co_return co_await call.reply(200, body);
}

void add_swarm_routes(Api& api) {
  api.route("GET", "/swarm", Access::kShared, handle_inspect_swarm);
  api.route("POST", "/swarm/init", Access::kAdmin, handle_init);
  api.route("POST", "/swarm/join", Access::kAdmin, handle_join);
  api.route("POST", "/swarm/leave", Access::kAdmin, handle_leave);
  api.route("POST", "/swarm/update", Access::kAdmin, handle_update_swarm);
  api.route("GET", "/swarm/unlockkey", Access::kAdmin, handle_get_unlock_key);
  api.route("POST", "/swarm/unlock", Access::kAdmin, handle_unlock);
  api.route("POST", "/swarm/addresses", Access::kAdmin, handle_update_addresses);
}

}  // namespace panal
