// The /volumes routes.
#include "access/object_policy.h"
#include "agent/volumes/operations.h"
#include "api/access/gate.h"
#include "api/api.h"
#include "api/body.h"
#include "api/volumes/cluster_volumes.h"
#include "api/volumes/removal.h"
#include "api/volumes/view.h"
#include "base/text.h"
#include "engine/volumes/plugins.h"
#include "io/shares.h"
#include "node/swarm_node.h"

namespace panal {

// A failover or a restore has moved that data aside, and only a person may delete it.
static bool has_displaced_data(const Volume& volume) {
  return volume.labels.contains(kDivergedFromLabel) || volume.labels.contains(kReplacedDataLabel);
}

// Returns the engine's record if a request for `name` refers to it and not to a cluster volume, and null
// otherwise. As in Docker, a local volume hides a cluster volume of the same name. A record with the driver
// "panal" does not hide it, because that is this node's copy of the cluster volume.
static const Volume* find_engine_volume(const ApiDeps& deps, const std::string& name) {
  const Volume* volume = deps.volumes.find(name).value_or(nullptr);
  return volume && volume->driver == kClusterVolumeDriver && find_cluster_volume(deps, name) ? nullptr
                                                                                             : volume;
}

// Returns false if a local volume of the same name hides the cluster volume.
static bool refers_to_cluster_volume(const ApiDeps& deps, const std::string& name) {
  return find_cluster_volume(deps, name) && !find_engine_volume(deps, name);
}

// Returns true if no container on this node uses the volume. A cluster volume is never dangling, because
// cleanup scripts remove such volumes, and it has the data of a stack that may be deployed again. Neither
// is diverged data, which exists nowhere else.
static bool is_dangling(ApiDeps& deps, const Volume& volume) {
  if (volume.driver == kClusterVolumeDriver && deps.swarm.is_member()) return false;
  return !has_displaced_data(volume) &&
         deps.containers.records().containers_using_volume(volume.name).empty();
}

// Lists the volumes of the engine, the swarm and the plugins. A manager reads the cluster volumes from its
// own store, so the list does not depend on a quorum.
static Task<Result<>> list_volumes(ApiDeps& deps, Call& call) {
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"dangling", "driver", "label", "name"}));
  CO_TRY(const auto dangling, filters.get_bool("dangling"));
  const VolumePlugins::Listing of_plugins = co_await deps.volumes.plugins->list_volumes();
  const access::Rights rights = rights_of(deps, call.user);
  JsonArray out;
  const auto add_if_matching = [&](const Volume& volume) {
    if (!rights.sees(volume.labels, volume.name)) return;
    if (filters.matches_exactly("driver", volume.driver) && filters.matches_labels("label", volume.labels) &&
        filters.matches_regex("name", volume.name) && (!dangling || *dangling == is_dangling(deps, volume)))
      out.push_back(volume_json(deps, volume));
  };
  for (const auto& [name, volume] : deps.volumes.all())
    // This skips the engine's copies of cluster volumes, which the next loop lists from the store.
    if (find_engine_volume(deps, name)) add_if_matching(volume);
  if (deps.swarm.manager())
    for (const auto& [id, volume] : deps.swarm.manager()->store().volumes)
      if (!volume.is_removed && !volume.removal) add_if_matching(as_engine_volume(deps, volume));
  for (const Volume& volume : of_plugins.volumes)
    if (!deps.volumes.all().contains(volume.name)) add_if_matching(volume);
  co_return co_await call.reply_json(
      200, JsonObject{{"Volumes", out}, {"Warnings", null_if_empty(of_plugins.warnings)}});
}

// The request also succeeds for a volume that exists, and responds with it.
static Result<> check_may_create_volume(ApiDeps& deps, const Call& call, const VolumeCreateRequest& request) {
  const access::Rights rights = rights_of(deps, call.user);
  if (!rights.is_limited()) return {};
  TRYV(access::check_new_volume(rights, request));
  const Volume* local = deps.volumes.find(request.name).value_or(nullptr);
  const ClusterVolume* cluster = find_cluster_volume(deps, request.name);
  if ((local && !rights.sees(local->labels, local->name)) ||
      (cluster && !rights.sees(cluster->labels, cluster->name)))
    return rights.deny_without_admin("the volume " + request.name + " belongs to another stack");
  return {};
}

static Task<Result<>> create_volume(ApiDeps& deps, Call& call) {
  CO_TRY(auto request, co_await read_body_as<VolumeCreateRequest>(call));
  call.object = request.name;
  CO_TRYV(check_may_create_volume(deps, call, request));
  const bool exists_in_swarm = refers_to_cluster_volume(deps, request.name);
  if (exists_in_swarm && !request.driver.empty() && request.driver != kClusterVolumeDriver)
    co_return fail(Code::kConflict, "volume " + request.name + " already exists with the driver panal");
  // Outside a swarm, the engine creates a volume with the driver "panal" like any other volume.
  if (exists_in_swarm || (request.driver == kClusterVolumeDriver && deps.swarm.is_member())) {
    const control::VolumeRequest cluster_request{request.name, request.labels, request.options};
    CO_TRY(const Volume volume, co_await create_cluster_volume(deps, call, cluster_request));
    co_return co_await call.reply_json(201, volume_json(deps, volume));
  }

  bool created = false;
  CO_TRY(const Volume* volume, co_await deps.volumes.ensure(request.name, request.driver, request.labels,
                                                            request.options, created));
  const Json response = volume_json(deps, *volume);
  // The volume must survive a power loss once the client has the response. The response is built first,
  // because the volume may be removed during this wait.
  CO_TRYV(co_await deps.volumes.sync());
  co_return co_await call.reply_json(201, response);
}

// Updates the inspect response `out` with what the plugin reports. If the request fails, `out` is unchanged.
static Task<void> add_plugin_status(std::shared_ptr<PluginDriver> plugin, std::string name, JsonObject& out) {
  const auto found = co_await plugin->client().get(name);
  if (!found) co_return;
  out["Scope"] = plugin->client().scope();
  out["Mountpoint"] = found->mountpoint;
  if (found->created != WallTime{}) out["CreatedAt"] = rfc3339(found->created);
  if (!found->status.empty()) out["Status"] = found->status;
}

static Task<Result<>> inspect_volume(ApiDeps& deps, Call& call) {
  if (refers_to_cluster_volume(deps, call.arg())) co_return co_await reply_with_cluster_volume(deps, call);
  CO_TRYV(co_await deps.volumes.discover(call.arg()));
  CO_TRY(const Volume* volume, deps.volumes.find(call.arg()));
  JsonObject out = volume_json(deps, *volume);
  if (volume->driver == kClusterVolumeDriver)
    if (auto status = local_status_json(deps, volume->name)) out["Status"] = std::move(*status);
  if (deps.volumes.is_plugin(volume->driver))
    co_await add_plugin_status(deps.volumes.plugins->driver(volume->driver), volume->name, out);
  co_return co_await call.reply_json(200, out);
}

// Only CSI volumes can be updated, and Panal has none. The errors are Docker's.
static Task<Result<>> update_volume(ApiDeps& deps, Call& call) {
  if (!deps.swarm.manager())
    co_return fail(Code::kUnavailable,
                   "volume update only valid for cluster volumes, but swarm is unavailable");
  const std::string version = call.request().param("version");
  if (const auto number = parse_int(version); !number || *number < 0)
    co_return fail(Code::kInvalid, "invalid swarm object version '" + version + "'");
  co_return fail(Code::kNotFound, "volume " + call.arg() + " not found");
}

static Task<Result<>> remove_volume(ApiDeps& deps, Call& call) {
  const auto unreachable =
      call.request().flag("force") ? UnreachablePrimary::kIgnore : UnreachablePrimary::kRefuse;
  const auto deletion =
      call.request().flag("purge") ? control::Deletion::kImmediate : control::Deletion::kDelayed;
  if (deletion == control::Deletion::kImmediate && names_removed_volume(deps, call.arg()))
    co_return co_await purge_removed_volume(deps, call.arg());
  // This parameter reaches a cluster volume that a local volume hides.
  if (call.request().param("scope") == "global" && !refers_to_cluster_volume(deps, call.arg()))
    co_return co_await remove_cluster_volume(deps, call, call.arg(), unreachable, deletion);
  if (!refers_to_cluster_volume(deps, call.arg())) CO_TRYV(co_await deps.volumes.discover(call.arg()));
  const auto users = deps.containers.records().containers_using_volume(call.arg());
  if (!users.empty())
    co_return fail(Code::kConflict,
                   "remove " + call.arg() + ": volume is in use - [" + join(users, ", ") + "]");
  if (refers_to_cluster_volume(deps, call.arg()))
    co_return co_await remove_cluster_volume(deps, call, call.arg(), unreachable, deletion);
  const auto volume = deps.volumes.find(call.arg());
  const std::optional<Volume> removed = volume ? std::optional(**volume) : std::nullopt;
  CO_TRYV(co_await deps.volumes.remove(call.arg(), call.request().flag("force")));
  if (removed) deps.volumes.discarded.emit(*removed);
  co_return Result<>{};
}

// Removes the unused local volumes that match the filters, and skips those that it cannot remove.
static Task<Result<>> prune_volumes(ApiDeps& deps, Call& call) {
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"all", "label", "label!"}));
  CO_TRY(const auto all_filter, filters.get_bool("all"));
  // Before API 1.42, there was no "all" filter and a prune also removed named volumes.
  const bool all = all_filter.value_or(api_minor_version(call.request()) < 42);
  // Like Docker, skip volumes with another driver or with driver options. Their data is usually stored
  // elsewhere.
  std::vector<Volume> candidates;
  for (const auto& [name, volume] : deps.volumes.all())
    if ((all || volume.anonymous) && volume.driver == "local" && volume.options.empty() &&
        !has_displaced_data(volume) && deps.containers.records().containers_using_volume(name).empty() &&
        filters.matches_prune_labels(volume.labels))
      candidates.push_back(volume);
  JsonArray deleted;
  int64_t reclaimed = 0;
  for (const auto& volume : candidates) {
    if (!co_await deps.volumes.shares().reach({UserPath::tree(volume.mountpoint)})) continue;
    const int64_t size = co_await deps.layers.disk_usage(volume.mountpoint);
    if (!deps.containers.records().containers_using_volume(volume.name).empty())
      continue;  // A container has started to use it.
    auto removed = co_await deps.volumes.remove(volume.name, /*force=*/true);
    if (removed) {
      deleted.push_back(Json(volume.name));
      reclaimed += size;
    }
  }
  deps.events.publish("volume", "prune", "", {{"reclaimed", std::to_string(reclaimed)}});
  co_return co_await call.reply_json(200,
                                     JsonObject{{"VolumesDeleted", deleted}, {"SpaceReclaimed", reclaimed}});
}

void add_volume_routes(Api& api) {
  api.route("GET", "/volumes", Access::kRead, list_volumes);
  api.route("POST", "/volumes/create", Access::kDeploy, create_volume);
  api.route("POST", "/volumes/prune", Access::kAdmin, prune_volumes);
  api.route("GET", "/volumes/{}", {Access::kRead, Subject::kVolume}, inspect_volume);
  api.route("PUT", "/volumes/{}", Access::kAdmin, update_volume);
  api.route("DELETE", "/volumes/{}", {Access::kControl, Subject::kVolume}, remove_volume);
}

}  // namespace panal
