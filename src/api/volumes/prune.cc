#include "api/volumes/prune.h"

#include "agent/volumes/operations.h"
#include "api/body.h"

namespace panal {

Task<Result<>> prune_volumes(Api& api, Call& call) {
  ApiDeps& deps = api.deps();
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"all", "label", "label!"}));
  CO_TRY(const auto all_filter, filters.get_bool("all"));
  // Before API 1.42, there was no "all" filter and a prune also removed named volumes.
  const bool all = all_filter.value_or(api_minor_version(call.request()) < 42);
  // Like Docker, skip volumes with another driver or with driver options. Their data is usually stored
  // elsewhere.
  // A volume with kDivergedFromLabel is also kept, because it holds writes that a failover left behind.
  std::vector<Volume> candidates;
  for (const auto& [name, volume] : deps.volumes.all())
    if ((all || volume.anonymous) && volume.driver == "local" && volume.options.empty() &&
        !volume.labels.contains(kDivergedFromLabel) &&
        deps.containers.records().containers_using_volume(name).empty() &&
        filters.matches_prune_labels(volume.labels))
      candidates.push_back(volume);
  JsonArray deleted;
  int64_t reclaimed = 0;
  for (const auto& volume : candidates) {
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
  co_await call.http.reply(200, dump(JsonObject{{"VolumesDeleted", deleted}, {"SpaceReclaimed", reclaimed}}));
  co_return Result<>{};
}

}  // namespace panal
