// The routes that show what this node's volumes contain: their sizes and users, their directories and files.
#include <algorithm>

#include "agent/volumes/operations.h"
#include "api/api.h"
#include "base/text.h"
#include "engine/volumes/file_browser.h"
#include "model/stack.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr size_t kMaxVolumePathBytes = 4096;
static constexpr int64_t kMaxListedFiles = 10'000;

// The data of a plugin or a device is present only while a container has it mounted.
static bool is_external(ApiDeps& deps, const Volume& volume) {
  return deps.volumes.is_plugin(volume.driver) || volume.options.contains("device");
}

static std::vector<LivePtr> containers_of_volume(ApiDeps& deps, const std::string& name) {
  std::vector<LivePtr> out;
  for (const std::string& id : deps.containers.records().containers_using_volume(name))
    if (const auto live = deps.containers.find(id)) out.push_back(*live);
  return out;
}

// Returns the directory that has the volume's current data. A stale copy or a bare mount point would pass for
// it.
static Result<std::string> find_data_directory(ApiDeps& deps, const std::string& name) {
  TRY(const Volume* volume, deps.volumes.find(name));
  if (volume->driver == kClusterVolumeDriver) {
    // A copy that no swarm manages has no primary.
    const auto status = deps.volume_operations.local_status(name);
    if (!status || (!status->reports.contains("") && status->volume.primary != deps.swarm.node_id()))
      return fail(Code::kConflict, "this node is not the primary of volume " + name);
  }
  const auto is_running = [](const LivePtr& live) { return is_up(live->record.state.phase); };
  if (is_external(deps, *volume) && std::ranges::none_of(containers_of_volume(deps, name), is_running))
    return fail(Code::kConflict, "volume " + name + " is not mounted: start a container that uses it");
  return volume->mountpoint;
}

// ---- Usage

static Json volume_user_json(const Container& container) {
  const Labels& labels = container.config.labels;
  const auto service = labels.find("com.docker.swarm.service.name");
  const std::string* project = find_owner_label(labels);
  return JsonObject{{"Id", container.id},
                    {"Name", container.name},
                    {"Running", is_up(container.state.phase)},
                    {"Service", container.managed_by_swarm && service != labels.end() ? service->second : ""},
                    {"Project", project ? *project : ""}};
}

// Returns null if the size is unknown. As in `system df`, data on a server is not measured.
static Task<Json> measure_volume(ApiDeps& deps, Volume volume) {
  const auto directory = find_data_directory(deps, volume.name);
  if (!directory || is_external(deps, volume)) co_return nullptr;
  if (!co_await deps.volumes.shares().reach({UserPath::tree(*directory)})) co_return nullptr;
  co_return co_await deps.layers.disk_usage(*directory);
}

static Task<Result<>> handle_volume_usage(ApiDeps& deps, Call& call) {
  JsonArray out;
  // Volumes may come and go during a measurement.
  const std::map<std::string, Volume> volumes = deps.volumes.all();
  for (const auto& [name, volume] : volumes) {
    const Json size = co_await measure_volume(deps, volume);
    if (!deps.volumes.all().contains(name)) continue;
    JsonArray users;
    for (const LivePtr& live : containers_of_volume(deps, name))
      users.push_back(volume_user_json(live->record));
    out.push_back(JsonObject{{"Name", name},
                             {"Driver", volume.driver},
                             {"Anonymous", volume.anonymous},
                             {"CreatedAt", rfc3339(volume.created)},
                             {"Labels", to_json(volume.labels)},
                             {"SizeBytes", size},
                             {"Containers", std::move(users)}});
  }
  co_return co_await call.reply_json(200, out);
}

// ---- Files

static Result<std::string> volume_path_param(const HttpRequest& request) {
  std::string path = request.param("path", "/");
  if (path.size() > kMaxVolumePathBytes || path.contains('\0'))
    return fail(Code::kInvalid, "a path must have at most 4096 bytes, and no NUL byte");
  if (std::ranges::count(split(path, '/'), "..") > 0)
    return fail(Code::kInvalid, "a path must not contain \"..\"");
  return path;
}

static const char* file_type_name(const FileInfo& info) {
  if (info.is_directory()) return "directory";
  if (info.is_regular()) return "file";
  return info.is_symlink() ? "symlink" : "other";
}

static Task<Result<>> handle_list_volume_files(ApiDeps& deps, Call& call) {
  CO_TRY(const std::string path, volume_path_param(call.request()));
  const int64_t limit = parse_int(call.request().param("limit", "1000")).value_or(0);
  if (limit < 1 || limit > kMaxListedFiles)
    co_return fail(Code::kInvalid, "limit must be a number from 1 to 10000");
  CO_TRY(const std::string root, find_data_directory(deps, call.arg()));
  CO_TRY(const VolumeListing listing,
         co_await list_volume_directory(deps.volumes.shares(), root, path, static_cast<size_t>(limit)));
  JsonArray entries;
  for (const VolumeEntry& entry : listing.entries)
    entries.push_back(JsonObject{{"Name", to_utf8(entry.name)},
                                 {"Type", file_type_name(entry.info)},
                                 {"SizeBytes", entry.info.size_bytes},
                                 {"ModifiedAt", rfc3339(entry.modified)},
                                 {"Mode", entry.info.permissions()},
                                 {"UID", entry.info.uid},
                                 {"GID", entry.info.gid},
                                 {"LinkTarget", to_utf8(entry.link_target)}});
  co_return co_await call.reply_json(
      200, JsonObject{{"Entries", std::move(entries)}, {"Truncated", listing.is_truncated}});
}

// A container controls the content, so a browser must save it and never show it.
static Task<Result<>> handle_download_volume_file(ApiDeps& deps, Call& call) {
  CO_TRY(const std::string path, volume_path_param(call.request()));
  CO_TRY(const std::string root, find_data_directory(deps, call.arg()));
  const Sink sink = [&call, &path](std::string_view data) -> Task<Result<>> {
    if (!call.http.has_started()) {
      const std::string name = to_utf8(path.substr(path.rfind('/') + 1));
      call.http.add_header("Content-Disposition", "attachment; filename*=UTF-8''" + url_encode(name));
      call.http.add_header("X-Content-Type-Options", "nosniff");
      CO_TRYV(co_await call.http.begin_chunked(200, "application/octet-stream"));
    }
    if (data.empty()) co_return Result<>{};
    co_return co_await call.http.write(data);
  };
  CO_TRYV(co_await read_volume_file(deps.volumes.shares(), root, path, sink));
  co_return co_await call.http.end_chunked();
}

void add_volume_content_routes(Api& api) {
  api.route("GET", "/panal/volume-usage", Access::kAdmin, handle_volume_usage);
  api.route("GET", "/panal/volumes/{}/files", Access::kAdmin, handle_list_volume_files);
  // A read-only socket proxy passes only GET requests.
  api.route("POST", "/panal/volumes/{}/download", Access::kAdmin, handle_download_volume_file);
}

}  // namespace panal
