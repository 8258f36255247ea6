// The /volumes routes.
#include "api/api.h"
#include "api/body.h"
#include "base/text.h"
#include "node/swarm_node.h"

namespace panal {

struct VolumeCreateRequest {
  std::string name, driver;
  std::map<std::string, std::string> options, labels;
};
template <class A>
void fields(A& a, VolumeCreateRequest& request) {
  a("Name", request.name);
  a("Driver", request.driver);
  a("DriverOpts", request.options);
  a("Labels", request.labels);
  a.reject("ClusterVolumeSpec");
}

static Json volume_json(const Volume& volume) {
  return JsonObject{{"CreatedAt", rfc3339(volume.created)},
                    {"Driver", volume.driver},
                    {"Labels", volume.labels.empty() ? Json(nullptr) : to_json(volume.labels)},
                    {"Mountpoint", volume.mountpoint},
                    {"Name", volume.name},
                    {"Options", volume.options.empty() ? Json(nullptr) : to_json(volume.options)},
                    {"Scope", "local"}};
}

static Task<Result<>> list_volumes(Api& api, Call& call) {
  ApiDeps& deps = api.deps();
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"dangling", "driver", "label", "name"}));
  CO_TRY(const auto dangling, filters.get_bool("dangling"));
  JsonArray out;
  for (const auto& [name, volume] : deps.volumes.all()) {
    const bool matches =
        filters.matches_exactly("driver", volume.driver) && filters.matches_labels("label", volume.labels) &&
        filters.matches_regex("name", name) &&
        (!dangling || *dangling == deps.containers.records().containers_using_volume(name).empty());
    if (matches) out.push_back(volume_json(volume));
  }
  co_await call.http.reply(200, dump(JsonObject{{"Volumes", out}, {"Warnings", nullptr}}));
  co_return Result<>{};
}

static Task<Result<>> create_volume(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(auto request, from_json<VolumeCreateRequest>(json));
  bool created = false;
  CO_TRY(const Volume* volume, co_await api.deps().volumes.ensure(request.name, request.driver,
                                                                  request.labels, request.options, created));
  const Json response = volume_json(*volume);
  // The volume must survive a power loss once the client has the response. The response is built first,
  // because the volume may be removed during this wait.
  CO_TRYV(co_await api.deps().volumes.sync());
  co_await call.http.reply(201, dump(response));
  co_return Result<>{};
}

static Task<Result<>> inspect_volume(Api& api, Call& call) {
  CO_TRY(const Volume* volume, api.deps().volumes.find(call.arg()));
  co_await call.http.reply(200, dump(volume_json(*volume)));
  co_return Result<>{};
}

// Only cluster volumes can be updated, and Panal has none. The errors are Docker's.
static Task<Result<>> update_volume(Api& api, Call& call) {
  const SwarmNode* swarm = api.deps().swarm;
  if (!swarm || !swarm->manager())
    co_return fail(Code::kUnavailable,
                   "volume update only valid for cluster volumes, but swarm is unavailable");
  const std::string version = call.request().param("version");
  if (const auto number = parse_int(version); !number || *number < 0)
    co_return fail(Code::kInvalid, "invalid swarm object version '" + version + "'");
  co_return fail(Code::kNotFound, "volume " + call.arg() + " not found");
}

static Task<Result<>> remove_volume(Api& api, Call& call) {
  ApiDeps& deps = api.deps();
  const auto users = deps.containers.records().containers_using_volume(call.arg());
  if (!users.empty()) {
    std::string user_list;
    for (const auto& id : users) user_list += (user_list.empty() ? "" : ", ") + id;
    co_return fail(Code::kConflict, "remove " + call.arg() + ": volume is in use - [" + user_list + "]");
  }
  co_return co_await deps.volumes.remove(call.arg(), call.request().flag("force"));
}

static Task<Result<>> prune_volumes(Api& api, Call& call) {
  ApiDeps& deps = api.deps();
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"all", "label", "label!"}));
  CO_TRY(const auto all_filter, filters.get_bool("all"));
  // Before API 1.42, there was no "all" filter and a prune also removed named volumes.
  const bool all = all_filter.value_or(api_minor_version(call.request()) < 42);
  // Like Docker, skip volumes with driver options. Their data is usually stored elsewhere.
  std::vector<Volume> candidates;
  for (const auto& [name, volume] : deps.volumes.all())
    if ((all || volume.anonymous) && volume.options.empty() &&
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

void add_volume_routes(Api& api) {
  api.route("GET", "/volumes", [&api](Call& call) { return list_volumes(api, call); });
  api.route("POST", "/volumes/create", [&api](Call& call) { return create_volume(api, call); });
  api.route("POST", "/volumes/prune", [&api](Call& call) { return prune_volumes(api, call); });
  api.route("GET", "/volumes/{}", [&api](Call& call) { return inspect_volume(api, call); });
  api.route("PUT", "/volumes/{}", [&api](Call& call) { return update_volume(api, call); });
  api.route("DELETE", "/volumes/{}", [&api](Call& call) { return remove_volume(api, call); });
}

}  // namespace panal
