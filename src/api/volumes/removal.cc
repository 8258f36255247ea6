#include "api/volumes/removal.h"

#include <algorithm>

#include "api/cluster/common.h"
#include "api/volumes/cluster_volumes.h"
#include "api/volumes/view.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/transitions.h"

namespace panal {

bool names_removed_volume(const ApiDeps& deps, const std::string& name) {
  const ManagerPtr manager = deps.swarm.manager();
  return manager && !control::find_removed_volumes(manager->store(), name).empty();
}

// Whether this node has a volume of that name with another driver, which would hide a cluster volume.
static bool has_other_drivers_volume(const ApiDeps& deps, const std::string& name) {
  const auto volume = deps.volumes.find(name);
  return volume && (*volume)->driver != kClusterVolumeDriver;
}

Task<Result<>> purge_removed_volume(ApiDeps& deps, std::string name) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const auto build = [&](const control::Context& context) -> Result<Command> {
    if (control::find_volume(context.store, name) || has_other_drivers_volume(deps, name))
      return fail(Code::kConflict,
                  "both an existing and a removed volume are named " + name +
                      ": remove the former first, or use the name that \"panal volume removed\" shows");
    return control::purge_volume(context, name);
  };
  CO_TRYV(co_await propose_with_retry(deps, *manager, build));
  co_return Result<>{};
}

static JsonObject removed_volume_json(const Store& store, const VolumeStatus& status) {
  const ClusterVolume& volume = status.volume;
  std::vector<std::string> nodes;
  for (const std::string& id : member_nodes(volume))
    if (store.node(id) && role_of(volume, id) != VolumeRole::kRetired) nodes.push_back(node_name(store, id));
  uint64_t size_bytes = 0;
  for (const auto& [id, report] : status.reports)
    size_bytes = std::max(size_bytes, report.size_bytes + report.snapshot_bytes);
  return {{"Name", volume.name},
          {"FormerName", volume.removal->name},
          {"RemovedAt", rfc3339(volume.removal->time)},
          {"ExpiresAt", rfc3339(volume.removal->time + kRemovalDelay)},
          {"Nodes", to_json(nodes)},
          {"SizeBytes", size_bytes}};
}

static Task<Result<>> handle_list_removed(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, deps.swarm.require_manager());
  const std::vector<VolumeStatus> statuses = co_await manager->volumes().statuses("");
  JsonArray out;
  for (const VolumeStatus& status : statuses)
    if (status.volume.removal) out.push_back(removed_volume_json(manager->store(), status));
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_undelete(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  ClusterVolume volume;
  const auto build = [&](const control::Context& context) -> Result<Command> {
    TRY(Command command, control::undelete_volume(context, call.arg(), call.request().param("name")));
    volume = std::get<ClusterVolume>(*command.changes.front().object);
    if (has_other_drivers_volume(deps, volume.name))
      return fail(Code::kConflict,
                  "this node has another volume named " + volume.name + ": give the removed one a new name");
    return command;
  };
  CO_TRYV(co_await propose_with_retry(deps, *manager, build));
  co_await wait_until_mountable(deps, volume.name);
  co_return co_await call.reply_json(200, volume_json(deps, as_engine_volume(deps, volume)));
}

void add_removed_volume_routes(Api& api) {
  api.route("GET", "/panal/removed-volumes", Access::kOverview, handle_list_removed);
  api.route("POST", "/volumes/{}/undelete", Access::kAdmin, handle_undelete);
}

}  // namespace panal
