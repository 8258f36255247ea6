// GET /system/df reports the disk usage of images, containers, volumes and the build cache. GET /panal/disk
// accounts for the whole disk of the data root.
#include <algorithm>

#include "api/access/gate.h"
#include "api/api.h"
#include "api/containers/view.h"
#include "api/images/manifests.h"
#include "base/json.h"
#include "base/json_path.h"
#include "builder/buildkit/server.h"
#include "engine/disk/disk_usage.h"
#include "io/shares.h"

namespace panal {

namespace {

struct LayerUsage {
  int64_t size_bytes = 0;  // unpacked layer plus its archive
  int images = 0;          // images that use it, including intermediate ones
};
using LayerUsages = std::map<std::string, LayerUsage>;  // keyed by chain ID

}  // namespace

// The layers of all variants of the image.
static std::set<std::string> chain_ids_of(ApiDeps& deps, const NamedImage& image) {
  std::set<std::string> chain_ids;
  for (const NamedImage& variant : deps.images.catalog().variants_of(image))
    chain_ids.insert(variant.image->chain_ids.begin(), variant.image->chain_ids.end());
  return chain_ids;
}

// Counts the images that use each layer, and measures each layer once.
static LayerUsages layer_usages(ApiDeps& deps) {
  LayerUsages layers;
  for (const NamedImage& image : deps.images.catalog().list())
    for (const auto& chain_id : chain_ids_of(deps, image)) {
      LayerUsage& usage = layers[chain_id];
      if (const Layer* layer = deps.images.layer(chain_id); ++usage.images == 1 && layer)
        usage.size_bytes = layer->size_bytes + archive_bytes(deps.layers, *layer);
    }
  return layers;
}

// Returns an image's entry. Its shared size is that of the layers which another image also uses.
static Json image_usage(ApiDeps& deps, const NamedImage& named, const LayerUsages& layers) {
  const Image& image = *named.image;
  int64_t size = 0;
  int64_t shared_size = 0;
  for (const auto& chain_id : chain_ids_of(deps, named)) {
    const LayerUsage& layer = layers.at(chain_id);
    size += layer.size_bytes;
    if (layer.images > 1) shared_size += layer.size_bytes;
  }
  return JsonObject{{"Id", named.id()},
                    {"ParentId", ""},
                    {"RepoTags", to_json(named.tags())},
                    {"RepoDigests", to_json(named.repo_digests())},
                    {"Created", image.created_at.time_since_epoch() / 1s},
                    {"Size", size},
                    {"SharedSize", shared_size},
                    {"Labels", null_if_empty(image.config.labels)},
                    {"Containers", count_containers(deps, named)}};
}

// Returns the visible images, and adds the size of their layers to `layers_size`, counting each layer once.
static Json image_usages(ApiDeps& deps, int64_t& layers_size) {
  JsonArray out;
  const LayerUsages layers = layer_usages(deps);
  std::set<std::string> counted;
  for (const NamedImage& image : deps.images.catalog().list()) {
    if (image.is_hidden()) continue;
    for (const auto& chain_id : chain_ids_of(deps, image))
      if (counted.insert(chain_id).second) layers_size += layers.at(chain_id).size_bytes;
    out.push_back(image_usage(deps, image, layers));
  }
  return out;
}

// Adds the size of the container's logs to SizeRw and SizeRootFs. Clients sum SizeRw, so they would otherwise
// not count the logs.
static Task<void> add_log_size(ApiDeps& deps, LivePtr container, Json& summary) {
  const int64_t bytes = co_await log_bytes(deps.loop, deps.containers, container->record);
  for (const char* name : {"SizeRw", "SizeRootFs"})
    summary.get_object()[name] = summary.at(name).as_int64() + bytes;
}

static Task<Json> container_usages(ApiDeps& deps, const ApiUser* user, int minor) {
  std::vector<LivePtr> snapshot;  // Copy the list, because it may change while directories are measured.
  for (const auto& [id, container] : deps.containers.all())
    if (!container->record.is_system && sees_container(rights_of(deps, user), container->record))
      snapshot.push_back(container);
  JsonArray out;
  const LinkNames links = deps.containers.links().names();
  for (const auto& container : snapshot) {
    Json summary = container_summary(deps, container->record, links);
    // API 1.52 added Health to each entry.
    if (minor >= 52) adapt_container_summary(container->record, minor, summary);
    co_await add_sizes(deps, container, summary);
    co_await add_log_size(deps, container, summary);
    if (!container->removed) out.push_back(std::move(summary));
  }
  co_return out;
}

static Task<Json> volume_usages(ApiDeps& deps, const ApiUser* user) {
  std::vector<Volume> snapshot;
  // Like Docker, skip volumes with driver options and those of plugins. They may be on an unresponsive
  // server.
  for (const auto& [name, volume] : deps.volumes.all())
    if (volume.options.empty() && !deps.volumes.is_plugin(volume.driver) &&
        rights_of(deps, user).sees(volume.labels, name))
      snapshot.push_back(volume);
  JsonArray out;
  for (const auto& volume : snapshot) {
    int64_t size = -1;  // unknown
    if (co_await deps.volumes.shares().reach({UserPath::tree(volume.mountpoint)}))
      size = co_await deps.layers.disk_usage(volume.mountpoint);
    // The volume may have been removed while it was measured.
    if (!deps.volumes.all().contains(volume.name)) continue;
    out.push_back(JsonObject{
        {"Name", volume.name},
        {"Driver", volume.driver},
        {"Mountpoint", volume.mountpoint},
        {"Labels", null_if_empty(volume.labels)},
        {"Scope", "local"},
        {"Options", null_if_empty(volume.options)},
        {"CreatedAt", rfc3339(volume.created)},
        {"UsageData",
         JsonObject{{"Size", size},
                    {"RefCount", deps.containers.records().containers_using_volume(volume.name).size()}}}});
  }
  co_return out;
}

// Cache mounts and copies of build contexts have no creation time, so they report the current time.
static Task<Json> build_cache_usages(ApiDeps& deps, const ApiUser* user) {
  JsonArray out;
  // The descriptions have the commands and arguments of all builds.
  if (rights_of(deps, user).is_limited()) co_return out;
  for (const auto& usage : co_await deps.buildkit.cache().list_usage()) {
    JsonObject entry{
        {"ID", usage.id},
        {"Type", usage.type},
        {"Description", usage.description},
        {"InUse", usage.in_use},
        {"Shared", usage.shared},
        {"Size", usage.size_bytes},
        {"CreatedAt", rfc3339(usage.created == WallTime{} ? deps.loop.wall_now() : usage.created)},
        {"LastUsedAt", usage.last_used ? Json(rfc3339(*usage.last_used)) : Json(nullptr)},
        {"UsageCount", usage.usage_count}};
    if (!usage.parent.empty()) entry["Parents"] = JsonArray{usage.parent};
    out.push_back(std::move(entry));
  }
  co_return out;
}

// ---- The summaries that API 1.52 added

namespace {

// Where the response lists the objects themselves.
enum class DiskUsageItems { kOmitted, kInSections, kAtTopLevel };

struct ItemUsage {
  bool is_active = false;
  int64_t size_bytes = 0;
  int64_t unshared_bytes = 0;  // what removing the item would free
};

ItemUsage image_item_usage(const Json& image) {
  const int64_t size = int_at(image, {"Size"});
  return {int_at(image, {"Containers"}) > 0, size, size - int_at(image, {"SharedSize"})};
}

ItemUsage container_item_usage(const Json& container) {
  const std::string state = string_at(container, {"State"});
  const int64_t size = int_at(container, {"SizeRw"});
  return {state == "running" || state == "paused" || state == "restarting", size, size};
}

ItemUsage volume_item_usage(const Json& volume) {
  const int64_t size = int_at(volume, {"UsageData", "Size"});
  return {int_at(volume, {"UsageData", "RefCount"}) > 0, size, size};
}

// A build cache record with "Shared" set frees no space when it is removed.
ItemUsage cache_item_usage(const Json& record) {
  const int64_t size = int_at(record, {"Size"});
  return {bool_at(record, {"InUse"}), size, bool_at(record, {"Shared"}) ? 0 : size};
}

struct UsageSection {
  const char* list_key;
  const char* key;
  ItemUsage (*usage_of)(const Json& item);
  const char* total_key = nullptr;  // holds the total size if items share data
};
constexpr UsageSection kUsageSections[] = {{"Images", "ImageUsage", image_item_usage, "LayersSize"},
                                           {"Containers", "ContainerUsage", container_item_usage},
                                           {"Volumes", "VolumeUsage", volume_item_usage},
                                           {"BuildCache", "BuildCacheUsage", cache_item_usage}};

// Returns the counts and sizes of one section. Only inactive items count as reclaimable.
JsonObject summarize(const JsonArray& items, const UsageSection& section) {
  int64_t active_count = 0, total_bytes = 0, reclaimable_bytes = 0;
  for (const Json& item : items) {
    const ItemUsage usage = section.usage_of(item);
    active_count += usage.is_active ? 1 : 0;
    total_bytes += usage.size_bytes;
    reclaimable_bytes += usage.is_active ? 0 : usage.unshared_bytes;
  }
  return {{"ActiveCount", active_count},
          {"TotalCount", items.size()},
          {"Reclaimable", reclaimable_bytes},
          {"TotalSize", total_bytes}};
}

}  // namespace

// Returns the response with a summary section for each type. `lists` is the response of API 1.51, in which a
// type that the client did not request is null.
static JsonObject add_usage_summaries(JsonObject lists, DiskUsageItems placement) {
  JsonObject out;
  for (const UsageSection& section : kUsageSections) {
    Json& items = lists.at(section.list_key);
    if (items.is_null()) continue;
    JsonObject summary = summarize(items.get_array(), section);
    // Images share layers, so their total is not the sum of their sizes.
    if (section.total_key) summary["TotalSize"] = lists.at(section.total_key);

    if (placement == DiskUsageItems::kInSections) {
      summary["Items"] = std::move(items);
    } else if (placement == DiskUsageItems::kAtTopLevel) {
      out[section.list_key] = std::move(items);
      if (section.total_key) out[section.total_key] = lists.at(section.total_key);
    }
    out[section.key] = std::move(summary);
  }
  return out;
}

static Task<Result<>> handle_disk_usage(ApiDeps& deps, Call& call) {
  const int minor = api_minor_version(call.request());
  // API 1.42 added the parameter.
  const auto types = minor < 42 ? std::vector<std::string>() : query_values(call.request(), "type");
  for (const std::string& type : types)
    if (type != "container" && type != "image" && type != "volume" && type != "build-cache")
      co_return fail(Code::kInvalid, "unknown object type: " + type);
  const auto is_requested = [&](const char* type) {
    return types.empty() || std::ranges::count(types, type) > 0;
  };
  JsonObject out{{"LayersSize", 0},
                 {"Images", nullptr},
                 {"Containers", nullptr},
                 {"Volumes", nullptr},
                 {"BuildCache", nullptr}};
  if (is_requested("image")) {
    int64_t layers_size = 0;
    out["Images"] = image_usages(deps, layers_size);
    out["LayersSize"] = layers_size;
    // API 1.44 removed VirtualSize.
    if (minor < 44)
      for (Json& image : out["Images"].get_array())
        image.get_object().emplace("VirtualSize", Json(image.at("Size")));
  }
  if (is_requested("container")) out["Containers"] = co_await container_usages(deps, call.user, minor);
  if (is_requested("volume")) out["Volumes"] = co_await volume_usages(deps, call.user);
  if (is_requested("build-cache")) out["BuildCache"] = co_await build_cache_usages(deps, call.user);
  // API 1.52 added a summary for each type, which lists the items only with `verbose`. Without it, 1.52 keeps
  // the earlier lists at the top level, and later versions omit them.
  const DiskUsageItems placement = call.request().flag("verbose") ? DiskUsageItems::kInSections
                                   : minor == 52                  ? DiskUsageItems::kAtTopLevel
                                                                  : DiskUsageItems::kOmitted;
  if (minor >= 52) out = add_usage_summaries(std::move(out), placement);
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_disk_consumers(ApiDeps& deps, Call& call) {
  std::vector<DiskConsumer> measured = co_await deps.disk.measure();
  CO_TRY(const DiskSpace space, disk_space(deps.system_info.data_root));
  JsonArray consumers;
  for (const DiskConsumer& consumer : rank_disk_consumers(space, std::move(measured))) {
    JsonArray largest;
    for (const DiskObject& object : consumer.largest)
      largest.push_back(JsonObject{{"Name", object.name}, {"SizeBytes", object.size_bytes}});
    consumers.push_back(JsonObject{
        {"Kind", consumer.key}, {"SizeBytes", consumer.size_bytes}, {"Largest", std::move(largest)}});
  }
  const JsonObject out{{"UsedBytes", space.used_bytes},
                       {"AvailableBytes", space.available_bytes},
                       {"Consumers", std::move(consumers)}};
  co_return co_await call.reply_json(200, out);
}

void add_disk_usage_routes(Api& api) {
  api.route("GET", "/system/df", Access::kRead, handle_disk_usage);
  api.route("GET", "/panal/disk", Access::kAdmin, handle_disk_consumers);
}

}  // namespace panal
