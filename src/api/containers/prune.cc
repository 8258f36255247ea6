#include "api/containers/prune.h"

#include "api/body.h"
#include "engine/disk/disk_usage.h"

namespace panal {

Task<Result<>> prune_containers(Api& api, Call& call) {
  ApiDeps& deps = api.deps();
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"label", "label!", "until"}));
  CO_TRY(const auto until, filters.until(deps.loop.wall_now()));
  std::vector<LivePtr> candidates;
  for (const auto& [id, live] : deps.containers.all()) {
    const Phase phase = live->record.state.phase;
    if (phase != Phase::kCreated && phase != Phase::kExited && phase != Phase::kDead) continue;
    // The daemon manages the container of the HTTP ingress proxy, so a prune leaves it alone.
    if (live->record.is_ingress_proxy || !filters.matches_prune_labels(live->record.config.labels)) continue;
    if (!until || live->record.created < *until) candidates.push_back(live);
  }
  JsonArray deleted;
  int64_t reclaimed = 0;
  for (const auto& live : candidates) {
    // "diff" is the container's writable layer.
    const int64_t size = co_await deps.layers.disk_usage(deps.containers.rootfs(live->record) + "/diff");
    const int64_t logs = co_await log_bytes(deps.loop, deps.containers, live->record);
    // A container that cannot be removed, for example because it has been started meanwhile, is skipped.
    auto result = co_await deps.containers.lifecycle().remove(live, /*force=*/false, /*volumes=*/false);
    if (!result) continue;
    deleted.push_back(Json(live->record.id));
    reclaimed += size + logs;
  }
  deps.events.publish("container", "prune", "", {{"reclaimed", std::to_string(reclaimed)}});
  co_await call.http.reply(
      200, dump(JsonObject{{"ContainersDeleted", deleted.empty() ? Json(nullptr) : Json(deleted)},
                           {"SpaceReclaimed", reclaimed}}));
  co_return Result<>{};
}

}  // namespace panal
