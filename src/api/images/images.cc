// Handlers that list, inspect, load, save, tag and remove local images. The handlers that contact a registry
// are in pull_push_import.cc.
#include "api/images/images.h"

#include <fnmatch.h>

#include <algorithm>

#include "api/access/gate.h"
#include "api/api.h"
#include "api/body.h"
#include "api/images/manifests.h"
#include "api/images/platform_param.h"
#include "api/images/provenance.h"
#include "base/text.h"
#include "engine/images/load.h"
#include "engine/images/multi_platform_store.h"
#include "engine/images/save.h"
#include "image/progress.h"
#include "image/reference.h"
#include "model/image_json.h"
#include "recovery/backups.h"
#include "recovery/node/ledger.h"

namespace panal {

// Returns the RepoDigests field: the digests in the repositories of `tags`, and any other digest that
// `include` accepts. A repository that was never pushed or pulled gets the local manifest digest, by which
// the swarm knows the image.
static Json repo_digests_json(const NamedImage& image, const std::vector<std::string>& tags,
                              const std::function<bool(const std::string&)>& include) {
  std::set<std::string> out;
  for (const auto& digest : image.repo_digests())
    if (include(digest)) out.insert(digest);
  for (const auto& tag : tags) {
    const std::string name = tag.substr(0, tag.rfind(':')) + "@";
    for (const auto& digest : image.repo_digests())
      if (digest.starts_with(name)) out.insert(digest);
    if (std::ranges::none_of(image.repo_digests(),
                             [&](const std::string& digest) { return digest.starts_with(name); }))
      out.insert(name + image.local_digest());
  }
  return json_array(out);
}

// Returns whether a name such as "alpine:3" or "alpine@sha256:..." passes the `reference` filter. A pattern
// may match the short or the fully qualified name, with or without the tag or digest. No wildcard matches a
// slash.
static bool matches_reference_filter(const Filters& filters, const std::string& name) {
  if (!filters.has("reference")) return true;
  const auto ref = parse_reference(name);
  if (!ref) return false;
  const std::string forms[] = {name, ref->familiar_name(), ref->full(), ref->domain + "/" + ref->path};
  return filters.matches_any("reference", [&](const std::string& pattern) {
    return std::ranges::any_of(forms, [&](const std::string& form) {
      return ::fnmatch(pattern.c_str(), form.c_str(), FNM_PATHNAME) == 0;
    });
  });
}

std::vector<std::string> sort_by_full_name(std::vector<std::string> tags) {
  const auto full = [](const std::string& tag) {
    const auto ref = parse_tagged_reference(tag);
    return ref ? ref->full() : tag;
  };
  std::ranges::sort(tags, {}, full);
  return tags;
}

// Returns one entry of GET /images/json. It lists only the tags that pass the `reference` filter.
static JsonObject image_summary(ApiDeps& deps, const HttpRequest& request, const Filters& filters,
                                const NamedImage& named) {
  const int minor = api_minor_version(request);
  const Image& image = *named.image;
  const int64_t size = deps.images.size(named);
  const auto passes_filter = [&filters](const std::string& name) {
    return matches_reference_filter(filters, name);
  };
  std::vector<std::string> tags = named.tags();
  std::erase_if(tags, std::not_fn(passes_filter));
  // In SharedSize and Containers, -1 means that the value was not computed.
  // Containers is computed from API 1.51 on.
  JsonObject row{{"Id", named.id()},
                 {"ParentId", named.multi ? "" : image.parent},
                 {"RepoTags", to_json(sort_by_full_name(tags))},
                 {"RepoDigests", repo_digests_json(named, tags, passes_filter)},
                 {"Created", image.created_at.time_since_epoch() / 1s},
                 {"Size", size},
                 {"SharedSize", request.flag("shared-size") ? deps.images.shared_size(named) : -1},
                 {"Labels", to_json(image.config.labels)},
                 {"Containers", minor < 51 ? -1 : count_containers(deps, named)}};
  // API 1.44 removed this field.
  if (minor < 44) row["VirtualSize"] = size;
  // Before API 1.43, an image without a name had these placeholders instead of empty lists.
  if (minor < 43 && tags.empty() && row["RepoDigests"].get_array().empty()) {
    row["RepoTags"] = JsonArray{"<none>:<none>"};
    row["RepoDigests"] = JsonArray{"<none>@<none>"};
  }
  // API 1.47 added Manifests, 1.48 Descriptor and 1.54 the identities.
  if (named.multi && minor >= 48) row["Descriptor"] = index_descriptor_json(named);
  if (named.multi && minor >= 47 && request.flag("manifests")) {
    JsonArray manifests = manifests_json(deps, named);
    if (minor >= 54 && request.flag("identity")) add_manifest_identities(deps, named, manifests);
    row["Manifests"] = std::move(manifests);
  }
  return row;
}

static Task<Result<>> handle_list_images(ApiDeps& deps, Call& call) {
  CO_TRY(const Filters filters,
         Filters::parse(call.request(), {"before", "dangling", "label", "reference", "since", "until"}));
  // API 1.54 added "identity", whose result is part of each entry in Manifests.
  if (api_minor_version(call.request()) >= 54 && call.request().flag("identity") &&
      !call.request().flag("manifests"))
    co_return fail(Code::kInvalid, "conflicting options: identity requires manifests=1");
  std::optional<WallTime> before, since;
  for (auto [key, bound] : {std::pair{"before", &before}, {"since", &since}})
    if (filters.has(key)) {
      CO_TRY(const Image* boundary_image, deps.images.find(filters.get(key)[0]));
      *bound = boundary_image->created_at;
    }
  CO_TRY(const auto dangling, filters.get_bool("dangling"));
  std::optional<WallTime> until;  // the earliest, if there are several
  for (const auto& text : filters.get("until")) {
    CO_TRY(const WallTime time, parse_time_parameter(text, deps.loop.wall_now()));
    until = std::min(until.value_or(time), time);
  }
  const bool all = call.request().flag("all");
  const auto passes_filter = [&filters](const std::string& name) {
    return matches_reference_filter(filters, name);
  };
  std::vector<NamedImage> found;
  for (const NamedImage& named : deps.images.catalog().list()) {
    const Image& image = *named.image;
    // A hidden image is the untagged result of a build step.
    if ((named.is_hidden() && !all) || (dangling && *dangling != named.tags().empty()) ||
        (until && image.created_at >= *until))
      continue;
    if (!filters.matches_labels("label", image.config.labels)) continue;
    if ((before && image.created_at >= *before) || (since && image.created_at <= *since)) continue;
    if (!filters.has("reference") || std::ranges::any_of(named.tags(), passes_filter) ||
        std::ranges::any_of(named.repo_digests(), passes_filter))
      found.push_back(named);
  }
  std::ranges::stable_sort(found, std::greater(),
                           [](const NamedImage& named) { return named.image->created_at; });
  JsonArray out;
  for (const NamedImage& named : found) out.push_back(image_summary(deps, call.request(), filters, named));
  co_return co_await call.reply_json(200, out);
}

// Returns the GraphDriver data: the directories of the unpacked layers, topmost first.
static Json graph_driver_data(ApiDeps& deps, const Image& image) {
  std::vector<std::string> directories;
  for (const int64_t number : deps.images.layers().numbers(image))
    directories.insert(directories.begin(), deps.layers.layer_dir(number));
  JsonObject out;
  if (!directories.empty()) out["UpperDir"] = directories[0];
  if (directories.size() > 1)
    out["LowerDir"] = join(std::vector<std::string>(directories.begin() + 1, directories.end()), ":");
  return out;
}

// Returns the variant that inspect and history describe. By default, it is the one that was pulled last, so
// that a name can be inspected right after a pull for another platform.
static Result<NamedImage> described_variant(const ImageCatalog& catalog, const std::string& name,
                                            const std::optional<ImagePlatform>& platform) {
  TRY(const NamedImage named, catalog.resolve(name));
  if (platform) {
    const auto selected = catalog.select_platform(named, *platform);
    if (!selected) return missing_platform_error(name, named, *platform);
    return *selected;
  }
  for (const NamedImage& variant : catalog.variants_of(named))
    if (named.multi && variant.variant->digest == named.multi->last_pulled) return variant;
  return named;
}

// Converts an inspect response to the form of API 1.52, which omits empty fields and keeps only the
// image-related fields of Config.
static void omit_empty_fields(JsonObject& image) {
  for (const char* key : {"Parent", "Comment", "DockerVersion", "Author"})
    if (is_blank(image.at(key))) image.stable_erase(key);
  JsonObject config;
  for (const char* key : {"User", "ExposedPorts", "Env", "Entrypoint", "Cmd", "Volumes", "WorkingDir",
                          "Labels", "StopSignal", "Healthcheck", "OnBuild", "Shell"}) {
    const Json* value = image.at("Config").get_object().if_contains(key);
    if (!value || value->is_null() || *value == "" || *value == JsonArray{} || *value == JsonObject{})
      continue;
    config[key] = *value;
  }
  image["Config"] = std::move(config);
}

static Task<Result<>> inspect_image(ApiDeps& deps, Call& call) {
  const int minor = api_minor_version(call.request());
  // API 1.49 added the parameter.
  CO_TRY(const auto platform, read_platform_param(call.request(), 49));
  if (platform && call.request().flag("manifests"))
    co_return fail(Code::kInvalid, "conflicting options: manifests and platform options cannot both be set");
  CO_TRY(const NamedImage named, described_variant(deps.images.catalog(), call.arg(), platform));
  const Image* image = named.image;
  // A multi-platform image (`multi`) has the ID of its index, unless the request selects one platform.
  JsonObject out{
      {"Id", platform ? image->id : named.id()},
      {"RepoTags", to_json(sort_by_full_name(named.tags()))},
      {"RepoDigests", repo_digests_json(named, named.tags(), [](const std::string&) { return true; })},
      {"Parent", named.multi ? "" : image->parent},
      {"Comment", image->comment},
      {"Created", image->created},
      {"DockerVersion", ""},
      {"Author", image->author},
      {"Config", to_json(image->config)},
      {"Architecture", image->architecture},
      {"Os", image->os},
      {"Size", image->size_bytes},
      {"GraphDriver", JsonObject{{"Name", "overlay2"}, {"Data", graph_driver_data(deps, *image)}}},
      {"RootFS", JsonObject{{"Type", "layers"}, {"Layers", json_array(image->diff_ids)}}},
      {"Metadata", JsonObject{{"LastTagTime", rfc3339(named.tagged_at())}}}};
  // to_json() omits an empty OnBuild, which Docker reports as null.
  if (image->config.on_build.empty()) out["Config"].get_object()["OnBuild"] = nullptr;
  if (!image->variant.empty()) out["Variant"] = image->variant;
  // API 1.44 removed this field.
  if (minor < 44) out["VirtualSize"] = image->size_bytes;
  if (named.multi && minor >= 48) {  // API 1.48 added these fields.
    out["Descriptor"] = platform ? variant_descriptor_json(named) : index_descriptor_json(named);
    if (call.request().flag("manifests")) out["Manifests"] = manifests_json(deps, named);
  }
  // API 1.45 removed this field, but docker-compose 1.29 requests the newest version and reads volumes from
  // it.
  out["ContainerConfig"] = to_json(image->config);
  // API 1.52 omits empty fields, and API 1.53 added Identity.
  if (minor >= 52) omit_empty_fields(out);
  if (minor >= 53) add_identity(named, out);
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> get_image_history(ApiDeps& deps, Call& call) {
  // API 1.48 added the parameter.
  CO_TRY(const auto platform, read_platform_param(call.request(), 48));
  CO_TRY(const NamedImage named, described_variant(deps.images.catalog(), call.arg(), platform));
  const Image* image = named.image;
  JsonArray out;
  // Each history entry that is not marked as empty belongs to the next layer. Docker shows "<missing>" for a
  // step without an image ID, which here is every step but the newest.
  size_t layer = 0;
  for (const auto& entry : image->history) {
    int64_t size = 0;
    if (!entry.empty_layer && layer < image->chain_ids.size()) {
      if (const Layer* record = deps.images.layer(image->chain_ids[layer])) size = record->size_bytes;
      ++layer;
    }
    const auto created = parse_rfc3339(entry.created);
    out.push_back(JsonObject{{"Id", "<missing>"},
                             {"Created", created ? created->time_since_epoch() / 1s : 0},
                             {"CreatedBy", entry.created_by},
                             {"Tags", nullptr},
                             {"Size", size},
                             {"Comment", entry.comment}});
  }
  std::ranges::reverse(out);
  if (!out.empty()) {
    out[0].get_object()["Id"] = named.id();
    out[0].get_object()["Tags"] = to_json(named.tags());
  }
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> load_images(ApiDeps& deps, Call& call) {
  CO_TRY(const auto platforms, read_archive_platforms(call.request()));
  const auto check_name = [&](const std::string& name) {
    call.object = name;
    return check_image_name(deps, call.user, name);
  };
  const auto lines =
      co_await load_image_archive(deps.images, deps.layers, call.body_source(), platforms, check_name);
  if (!lines && lines.error().is(access::kAccessDenied)) co_return fail(lines.error());
  CO_TRYV(co_await call.http.begin_chunked(200, "application/json"));
  // As in Docker, a failed load has status 200, and the error is a message in the stream.
  if (!lines) {
    CO_TRYV(co_await call.http.write(progress_error_json(lines.error().message)));
    co_return co_await call.http.end_chunked();
  }
  for (const auto& line : *lines)
    CO_TRYV(co_await call.http.write(dump(JsonObject{{"stream", line + "\n"}}) + "\r\n"));
  co_return co_await call.http.end_chunked();
}

static Task<Result<>> save_images(ApiDeps& deps, Call& call, std::vector<std::string> names) {
  CO_TRY(const auto platforms, read_archive_platforms(call.request()));
  names = deps.images.catalog().expand_repositories(names);
  if (names.empty()) co_return fail(Code::kInvalid, "no image specified: give at least one image name");
  CO_TRY(auto entries, archive_entries_for(deps.images, deps.layers, names, platforms));
  CO_TRYV(co_await call.http.begin_chunked(200, "application/x-tar"));
  const Sink sink = [&call](std::string_view data) { return call.http.write(data); };
  CO_TRYV(co_await save_image_archive(deps.images, deps.layers, std::move(entries), sink));
  co_return co_await call.http.end_chunked();
}

static Task<Result<>> save_images_by_query(ApiDeps& deps, Call& call) {
  std::vector<std::string> names;
  for (const std::string& value : query_values(call.request(), "names"))
    for (const auto& name : split(value, ',')) names.push_back(name);
  co_return co_await save_images(deps, call, names);
}

static Task<Result<>> save_image(ApiDeps& deps, Call& call) { return save_images(deps, call, {call.arg()}); }

static Task<Result<>> tag_image(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  const std::string target =
      request.param("repo") + (request.param("tag").empty() ? "" : ":" + request.param("tag"));
  call.object = target;
  if (call.user) {
    CO_TRY(const ImageRef name, parse_tagged_reference(target));
    CO_TRYV(check_image_name(deps, call.user, name.familiar()));
  }
  CO_TRYV(deps.images.tag(call.arg(), target));
  co_return co_await call.reply(201);
}

void append_removal(const ImageRemoval& removal, JsonArray& out) {
  for (const auto& name : removal.untagged) out.push_back(JsonObject{{"Untagged", name}});
  for (const auto& id : removal.deleted) out.push_back(JsonObject{{"Deleted", id}});
}

static Task<Result<>> remove_image(ApiDeps& deps, Call& call) {
  if (trim(call.arg()).empty()) co_return fail(Code::kInvalid, "image name cannot be blank");
  // API 1.50 added the parameter.
  CO_TRY(const auto platforms, read_platform_params(call.request(), 50, "platforms"));
  const Images::InUse in_use = [&deps](const std::string& id, bool& running) {
    return deps.containers.records().container_using_image(id, running);
  };
  const bool force = call.request().flag("force");
  const auto parents = call.request().flag("noprune") ? Images::Parents::kKeep : Images::Parents::kRemove;
  MultiPlatformStore store(deps.images, deps.layers);
  const MultiPlatformStore::RemoveOptions options{force, parents, in_use};
  auto removal = platforms.empty() ? deps.images.remove(call.arg(), force, parents, in_use)
                                   : store.remove_platforms(call.arg(), platforms, options);
  CO_TRY(const ImageRemoval removed, co_await std::move(removal));
  for (const auto* names : {&removed.untagged, &removed.deleted})
    for (const std::string& name : *names)
      record_discarded(deps.backups->context().engine, {.kind = BackupKind::kImage, .name = name});
  JsonArray out;
  append_removal(removed, out);
  co_return co_await call.reply_json(200, out);
}

void add_image_routes(Api& api) {
  api.route("GET", "/images/json", Access::kRead, handle_list_images);
  api.route("POST", "/images/load", Access::kDeploy, load_images);
  api.route("GET", "/images/get", Access::kDeploy, save_images_by_query);
  api.route("GET", "/images/{*}/get", Access::kDeploy, save_image);
  api.route("GET", "/images/{*}/json", Access::kRead, inspect_image);
  api.route("GET", "/images/{*}/history", Access::kRead, get_image_history);
  api.route("GET", "/images/{*}/attestations", Access::kDeploy, list_attestations);
  api.route("POST", "/images/{*}/tag", Access::kDeploy, tag_image);
  api.route("DELETE", "/images/{*}", {Access::kDeploy, Subject::kImage}, remove_image);
}

}  // namespace panal
