#include "api/volumes/cluster_volumes.h"

#include "agent/volumes/operations.h"
#include "api/access/gate.h"
#include "api/body.h"
#include "api/cluster/swarm_writer.h"
#include "api/ui/node_query.h"
#include "api/volumes/local_copies.h"
#include "api/volumes/view.h"
#include "base/json_path.h"
#include "base/text.h"
#include "doctor/volume_checks.h"
#include "model/doctor_report.h"
#include "swarm/control/lookup.h"
#include "swarm/control/service_volumes.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// A request that waits for the leader checks this often whether its client is still there.
static constexpr Duration kPollInterval = 1s;
static constexpr Duration kAgentTimeout = 10s, kAgentPollInterval = 20ms;
static constexpr Duration kCreationTimeout = 1min;

// Gives this node's agent time to act on a change of the store. A timeout is no error, because the change has
// been committed.
static Task<void> wait_for_agent(Loop& loop, std::function<bool()> is_done) {
  (void)co_await poll_until(loop, kAgentPollInterval, std::move(is_done), kAgentTimeout);
}

// Asks a node about its volume of this name. Returns nullopt if it has none.
static Task<Result<std::optional<NodeVolume>>> describe_volume_on(ApiDeps& deps, const Store& store,
                                                                  std::string node_id, std::string name) {
  const std::string hostname = node_name(store, node_id);
  const Node* node = store.node(node_id);
  if (!node || node->state != NodeState::kReady)
    co_return fail(Code::kConflict, "node " + hostname + " is down");
  std::map<std::string, NodeQuery> queries;
  queries[node_id].volume = std::move(name);
  auto responses = co_await query_nodes(deps, std::move(queries));
  if (responses.empty()) co_return fail(Code::kUnavailable, "node " + hostname + " does not respond");
  std::vector<NodeVolume>& volumes = responses.begin()->second.volumes;
  co_return volumes.empty() ? std::nullopt : std::optional(std::move(volumes.front()));
}

// Returns whether the primary has yet to list the volume in its engine. One that is down does not count.
static Task<bool> is_primary_preparing(ApiDeps& deps, std::string name) {
  const ManagerPtr manager = deps.swarm.manager();
  const ClusterVolume* volume = manager ? manager->store().volume_by_name(name) : nullptr;
  if (!volume) co_return false;
  if (volume->primary != deps.swarm.node_id()) {
    if (!volume->has_data) co_return false;
    const auto listed = co_await describe_volume_on(deps, manager->store(), volume->primary, name);
    co_return listed && (!*listed || (*listed)->driver != kClusterVolumeDriver);
  }
  // The agent must have the data for the current epoch, which increases with each new primary.
  const auto status = deps.volume_operations.local_status(name);
  const auto record = deps.volumes.find(name);
  co_return !status || !status->volume.has_data || status->volume.epoch < volume->epoch || !record ||
      (*record)->driver != kClusterVolumeDriver;
}

Task<void> wait_until_mountable(ApiDeps& deps, std::string name) {
  const MonoTime deadline = deps.loop.now() + kAgentTimeout;
  while (deps.loop.now() < deadline && co_await is_primary_preparing(deps, name))
    co_await deps.loop.sleep(kAgentPollInterval);
}

// ---- Creating and removing

static Task<Result<>> wait_for_creation(ApiDeps& deps, Manager& manager, std::string name,
                                        uint64_t operation_id) {
  CO_TRY(const ClusterVolume* volume, control::find_volume(manager.store(), name));
  // If the volume already has data, the request has only changed its options. The operation is then another
  // request's, such as a move, and is not waited for.
  if (volume->has_data && volume->operation) co_return Result<>{};
  CO_TRYV(co_await manager.volumes().wait_for_operation(volume->meta.id, operation_id, kCreationTimeout));
  co_await wait_until_mountable(deps, name);
  co_return Result<>{};
}

Task<Result<Volume>> create_cluster_volume(ApiDeps& deps, Call& call, control::VolumeRequest request) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const auto local = deps.volumes.find(request.name);
  if (local && (*local)->driver != kClusterVolumeDriver && !manager->store().volume_by_name(request.name))
    co_return fail(Code::kConflict, "volume " + request.name + " already exists with the driver " +
                                        (*local)->driver + ": `panal volume adopt` converts a local volume");
  if (request.name.empty()) request.name = deps.entropy.hex_id();
  request.preferred_node_id = deps.swarm.node_id();
  SwarmWriter writer(deps, call, manager);
  CO_TRY(const Command command, co_await writer.propose(control::create_volume, request));
  const uint64_t operation_id = control::started_operation(command, request.name);
  if (operation_id != 0) CO_TRYV(co_await wait_for_creation(deps, *manager, request.name, operation_id));
  CO_TRY(const ClusterVolume* volume, control::find_volume(manager->store(), request.name));
  co_return as_engine_volume(deps, *volume);
}

// The store knows only of tasks, so the primary must report whether any other container uses the volume.
static Task<Result<>> check_no_standalone_container(ApiDeps& deps, const Store& store, std::string name,
                                                    UnreachablePrimary unreachable) {
  CO_TRY(const ClusterVolume* volume, control::find_volume(store, name));
  // There is no node to ask if the volume has no data yet, or if its primary has left the swarm.
  if (!volume->has_data || !store.node(volume->primary)) co_return Result<>{};
  const std::string primary = node_name(store, volume->primary);
  const auto found = co_await describe_volume_on(deps, store, volume->primary, name);
  if (!found && unreachable == UnreachablePrimary::kRefuse)
    co_return fail(Code::kConflict, "remove " + name +
                                        ": cannot check whether a container uses it, because " +
                                        found.error().message + ": use --force to remove it anyway");
  if (found && *found && (*found)->driver == kClusterVolumeDriver && (*found)->has_standalone_container)
    co_return fail(Code::kConflict,
                   "remove " + name + ": volume is in use - [a container on " + primary + "]");
  co_return Result<>{};
}

Task<Result<>> remove_cluster_volume(ApiDeps& deps, Call& call, std::string name,
                                     UnreachablePrimary unreachable, control::Deletion deletion) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  if (control::check_is_not_removed(manager->store(), name)) {
    CO_TRYV(control::check_volume_is_unused(manager->store(), name, deps.loop.wall_now()));
    CO_TRYV(co_await check_no_standalone_container(deps, manager->store(), name, unreachable));
  }
  SwarmWriter writer(deps, call, manager);
  CO_TRYV(co_await writer.propose(control::remove_volume, name, deletion));

  // This node lists the volume until its agent has renamed or deleted its copy.
  const auto is_gone = [&] {
    const auto local = deps.volumes.find(name);
    return !local || (*local)->driver != kClusterVolumeDriver;
  };
  co_await wait_for_agent(deps.loop, is_gone);
  co_return Result<>{};
}

// ---- Operations

Task<Result<>> reply_with_cluster_volume(ApiDeps& deps, Call& call) {
  const auto summaries = co_await summarize_volumes(deps, call.arg());
  if (summaries.empty()) co_return fail(Code::kNotFound, "volume " + call.arg() + " was removed");
  co_return co_await call.reply_json(200, volume_json(deps, summaries.front()));
}

// Proposes an operation, waits until it has ended unless the request sets `detach`, and responds with the
// volume. The operation continues if the client disconnects.
static Task<Result<>> run_operation(ApiDeps& deps, Call& call, ManagerPtr manager, CommandBuilder start) {
  CO_TRY(const Command command, co_await propose_with_retry(deps, *manager, std::move(start)));
  // A failed adoption frees the name, so only the ID leads to its error.
  const std::string& volume_id = command.changes.front().id;
  const uint64_t operation_id = control::started_operation(command, call.arg());
  if (operation_id == 0 || call.request().flag("detach"))
    co_return co_await reply_with_cluster_volume(deps, call);

  call.http.on_close([] {});  // This makes the server watch the connection for is_closed().
  while (!call.http.is_closed() && deps.swarm.manager() == manager) {
    const auto result =
        co_await manager->volumes().wait_for_operation(volume_id, operation_id, kPollInterval);
    if (!result && result.error().code == Code::kTimeout) continue;
    CO_TRYV(result);
    co_await wait_until_mountable(deps, call.arg());
    co_return co_await reply_with_cluster_volume(deps, call);
  }
  co_return fail(Code::kCancelled, "stopped waiting for volume " + call.arg() + "; the operation continues");
}

static Task<Result<>> handle_move(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const std::string node = resolve_self(deps, call.request().param("node"));
  // A move to the primary has nothing to do, so that a script can repeat it.
  const ClusterVolume* volume = manager->store().volume_by_name(call.arg());
  if (volume && !volume->operation && !node.empty())
    if (const auto target = control::find_node(manager->store(), node);
        target && (*target)->meta.id == volume->primary)
      co_return co_await reply_with_cluster_volume(deps, call);
  const auto start = [&](const control::Context& context) {
    return control::move_volume(context, call.arg(), node);
  };
  co_return co_await run_operation(deps, call, manager, start);
}

// Describes what handle_failover() would do to each volume of the group, or fails as it would.
static Task<Result<>> handle_failover_preview(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const std::vector<VolumeStatus> statuses = co_await manager->volumes().statuses("");
  const std::string node = resolve_self(deps, call.request().param("node"));
  CO_TRY(const Command command,
         control::fail_over_volume(control_context(deps, *manager), call.arg(), node, statuses));
  JsonArray out;
  for (const Change& change : command.changes) {
    const std::string& target = std::get<ClusterVolume>(*change.object).failover_target;
    for (const VolumeStatus& status : statuses)
      if (status.volume.meta.id == change.id)
        out.push_back(failover_json(manager->store(), status.volume.name, target,
                                    failover_loses_since(status, target)));
  }
  co_return co_await call.reply_json(200, out);
}

// Fails if the new primary reports that it no longer has the promoted data. A timeout is no error, because
// the failover has been committed.
static Task<Result<>> confirm_promotions(Loop& loop, ManagerPtr manager, std::vector<std::string> names) {
  const MonoTime deadline = loop.now() + kAgentTimeout;
  while (!names.empty() && loop.now() < deadline) {
    const std::vector<VolumeStatus> statuses = co_await manager->volumes().statuses(names.back());
    const Promotion promotion = statuses.empty() ? Promotion::kConfirmed : judge_promotion(statuses.front());
    if (promotion == Promotion::kLost)
      co_return fail(Code::kConflict, "volume " + names.back() + " is on " +
                                          node_name(manager->store(), statuses.front().volume.primary) +
                                          ", which has lost its copy during the failover; for the next "
                                          "step, run: panal doctor");
    if (promotion == Promotion::kConfirmed)
      names.pop_back();
    else
      co_await loop.sleep(kAgentPollInterval);
  }
  co_return Result<>{};
}

// Requests the promotion of a replica, and waits until the leader has carried it out or given up.
static Task<Result<>> handle_failover(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const std::string node = resolve_self(deps, call.request().param("node"));
  // The volumes that share a service with this one fail over with it, so all statuses are needed.
  const std::vector<VolumeStatus> statuses = co_await manager->volumes().statuses("");
  uint64_t old_epoch = 0;
  std::vector<std::string> names;
  const auto build = [&](const control::Context& context) -> Result<Command> {
    TRY(const ClusterVolume* volume, control::find_volume(context.store, call.arg()));
    old_epoch = volume->epoch;
    TRY(Command command, control::fail_over_volume(context, call.arg(), node, statuses));
    names.clear();
    for (const Change& change : command.changes)
      names.push_back(std::get<ClusterVolume>(*change.object).name);
    return command;
  };
  CO_TRYV(co_await propose_with_retry(deps, *manager, build));

  call.http.on_close([] {});  // This makes the server watch the connection for is_closed().
  while (!call.http.is_closed() && deps.swarm.manager() == manager) {
    CO_TRY(const ClusterVolume* volume, control::find_volume(manager->store(), call.arg()));
    // The epoch increases with each new primary. Until then, `failover_target` holds the pending request.
    if (volume->epoch > old_epoch) {
      CO_TRYV(co_await confirm_promotions(deps.loop, manager, names));
      co_return co_await reply_with_cluster_volume(deps, call);
    }
    if (volume->failover_target.empty())
      co_return fail(Code::kConflict, "the failover of volume " + call.arg() +
                                          " was canceled: the replica is down or not complete");
    (void)co_await manager->changed().wait(deps.loop, kPollInterval);  // The loop checks again either way.
  }
  co_return fail(Code::kCancelled, "stopped waiting for volume " + call.arg() + "; the failover continues");
}

// Returns the labels that a local volume keeps when it is converted to the `panal` driver. Compose's config
// hash is dropped, because it would make Compose offer to recreate the volume, without its data, once the
// Compose file names the new driver.
static Labels labels_to_adopt(Labels labels) {
  labels.erase("com.docker.compose.config-hash");
  return labels;
}

// Converts a local volume, with its data, to a volume of the `panal` driver.
static Task<Result<>> handle_adopt(ApiDeps& deps, Call& call) {
  CO_TRY(const Json body, co_await read_json_body(call));
  control::VolumeRequest request{.name = call.arg(), .options = string_map_at(body, {"DriverOpts"})};
  std::string node = call.request().param("node");
  // Outside a swarm, there is no store, so this node converts the volume by itself.
  if (!deps.swarm.is_member() && node.empty()) {
    CO_TRY(const Volume* source, deps.volumes.find(request.name));
    CO_TRYV(co_await deps.volume_operations.adopt(request.name, labels_to_adopt(source->labels),
                                                  request.options));
    CO_TRY(const Volume* volume, deps.volumes.find(request.name));
    co_return co_await call.reply_json(200, volume_json(deps, *volume));
  }

  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const Store& store = manager->store();
  const bool is_node_named = !node.empty();
  // Without ?node=, the source is the node on which a service last used the volume, or else this node.
  if (const Node* used = node.empty() ? control::find_adoption_node(store, request.name) : nullptr)
    node = used->meta.id;
  CO_TRY(const Node* source_node,
         control::find_node(store, node.empty() ? deps.swarm.node_id() : resolve_self(deps, node)));
  node = source_node->meta.id;
  // These checks come first, because an adoption stops the volume's tasks.
  CO_TRYV(control::check_can_adopt(store, request.name, node));
  if (!is_node_named) CO_TRYV(co_await check_is_only_copy(deps, manager, request.name, node));
  CO_TRY(const auto source, co_await describe_volume_on(deps, store, node, request.name));
  if (!source)
    co_return fail(Code::kNotFound,
                   "node " + node_name(store, node) + " has no volume named " + request.name);
  request.labels = labels_to_adopt(source->labels);
  const auto start = [&](const control::Context& context) {
    return control::adopt_volume(context, request, node);
  };
  co_return co_await run_operation(deps, call, manager, start);
}

// Lists the cluster volumes with their status. It reads this manager's store, so it also works without a
// quorum. Outside a swarm, it lists this node's volumes of the driver.
static Task<Result<>> handle_list(ApiDeps& deps, Call& call) {
  if (!deps.swarm.manager() && deps.swarm.is_member()) co_return fail(deps.swarm.not_manager_error());
  const auto summaries = co_await summarize_volumes(deps);
  JsonArray out;
  const access::Rights rights = rights_of(deps, call.user);
  for (const VolumeSummary& summary : summaries)
    if (const Json volume = volume_json(deps, summary);
        rights.sees(string_map_at(volume, {"Labels"}), string_at(volume, {"Name"})))
      out.push_back(volume);
  co_return co_await call.reply_json(200, out);
}

// Responds with the part of the doctor's report that is about volumes.
static Task<Result<>> handle_list_problems(ApiDeps& deps, Call& call) {
  const ManagerPtr manager = deps.swarm.manager();
  if (!manager && deps.swarm.is_member()) co_return fail(deps.swarm.not_manager_error());
  const auto summaries = co_await summarize_volumes(deps);
  DoctorReport report;
  const Store no_swarm;
  check_volumes(manager ? manager->store() : no_swarm, summaries, report);
  const access::Rights rights = rights_of(deps, call.user);
  const auto is_hidden = [&rights](const Problem& problem) {
    const std::vector<std::string> parts = split(problem.object, '/');
    const ClusterVolume* volume =
        parts.size() > 1 && parts[0] == "volume" ? rights.store().volume_by_name(parts[1]) : nullptr;
    return !rights.sees_all_stacks() && !(volume && rights.sees(volume->labels, volume->name));
  };
  std::erase_if(report.problems, is_hidden);
  std::erase_if(report.hints, is_hidden);
  co_return co_await call.reply(200, encode_json(report));
}

void add_cluster_volume_routes(Api& api) {
  api.route("GET", "/panal/volume-problems", Access::kRead, handle_list_problems);
  api.route("GET", "/volumes/{}/failover", Access::kAdmin, handle_failover_preview);
  api.route("GET", "/panal/cluster-volumes", Access::kRead, handle_list);
  api.route("POST", "/volumes/{}/move", Access::kAdmin, handle_move);
  api.route("POST", "/volumes/{}/failover", Access::kAdmin, handle_failover);
  api.route("POST", "/volumes/{}/adopt", Access::kAdmin, handle_adopt);
}

}  // namespace panal
