#include "builder/buildkit/remote_cache.h"

#include <algorithm>

#include "base/text.h"
#include "builder/buildkit/session/services.h"
#include "image/reference.h"

namespace panal {

namespace {

constexpr size_t kMaxCacheImages = 256;  // one for each stage

// Parses one --cache-to or --cache-from entry. Options that are not read here are ignored. They choose an
// encoding or concern only the client, and none of them changes which steps are cached.
Result<RemoteCacheOptions> parse_cache_options(const buildkit::Typed& entry) {
  RemoteCacheOptions out;
  out.local = entry.type() == "local";
  if (!out.local && entry.type() != "registry") {
    out.unknown_type = entry.type().empty() ? "\"\"" : entry.type().substr(0, 64);
    out.location = out.unknown_type;
    return out;
  }
  for (const auto& [name, value] : entry.attributes()) {
    // A registry cache has "ref". A local cache has "dest" for an export and "src" for an import.
    if (name == "ref" || name == "dest" || name == "src") out.location = value;
    if (name == "digest") out.digest = value;
    if (name == "ignore-error") out.ignore_error = parse_bool(value) == true;
    if (name != "mode") continue;
    if (value != "min" && value != "max")
      return fail(Code::kInvalid, "invalid cache mode " + value.substr(0, 64));
    out.all_stages = value == "max";
  }
  return out;
}

}  // namespace

Result<std::vector<RemoteCacheOptions>> parse_cache_exports(const buildkit::SolveRequest& request) {
  std::vector<RemoteCacheOptions> out;
  for (const auto& entry : request.caches().exports()) {
    if (entry.type() == "inline") continue;
    TRY(RemoteCacheOptions cache, parse_cache_options(entry));
    if (!cache.unknown_type.empty())
      return fail(Code::kUnsupported, "--cache-to type=" + cache.unknown_type + " is not supported");
    // The reference is parsed only to reject an invalid one before the build starts.
    if (!cache.local) TRYV(parse_reference(cache.location));
    out.push_back(std::move(cache));
  }
  return out;
}

Result<std::vector<RemoteCacheOptions>> parse_cache_imports(const buildkit::SolveRequest& request,
                                                            const std::string& cache_from) {
  std::vector<RemoteCacheOptions> out;
  for (const auto& entry : request.caches().imports()) {
    // An inline cache is part of an image, so it has no location of its own to import from.
    if (entry.type() == "inline") continue;
    TRY(RemoteCacheOptions cache, parse_cache_options(entry));
    out.push_back(std::move(cache));
  }
  for (const auto& name : split(cache_from, ','))
    if (!name.empty() && std::ranges::find(out, name, &RemoteCacheOptions::location) == out.end())
      out.push_back({.location = name});
  return out;
}

// The client serves a cache directory as the content store "local:DIRECTORY".
ClientOciLayout RemoteCaches::open_layout(const RemoteCacheOptions& cache) const {
  return {deps_.loop, deps_.images, deps_.layers, ClientContentStore(session_, "local:" + cache.location)};
}

// ---- Import

Task<std::vector<CacheImage>> RemoteCaches::import_all(std::vector<RemoteCacheOptions> caches) {
  std::vector<CacheImage> out;
  for (const auto& cache : caches) {
    if (!cache.unknown_type.empty()) {
      progress_.finish_vertex(progress_.start_vertex("importing cache manifest from " + cache.location),
                              "unknown cache importer: " + cache.unknown_type);
      continue;
    }
    // A registry reference that names an image in the local store is used without contacting the registry.
    const auto local_image = cache.local ? fail(Code::kNotFound, "") : deps_.images.resolve(cache.location);
    if (local_image) {
      for (const NamedImage& variant : deps_.images.catalog().variants_of(*local_image))
        out.push_back({*variant.image, {}});
      continue;
    }
    const std::string vertex = progress_.start_vertex("importing cache manifest from " + cache.location);
    auto found = cache.local ? co_await import_from_directory(cache) : co_await import_from_registry(cache);
    progress_.finish_vertex(vertex, found ? "" : found.error().message);
    if (!found) continue;
    for (auto& image : *found) out.push_back(std::move(image));
  }
  co_return out;
}

Task<Result<std::vector<CacheImage>>> RemoteCaches::import_from_registry(const RemoteCacheOptions& cache) {
  CO_TRY(const ImageRef ref, parse_tagged_reference(cache.location));
  const RegistryAuth auth =
      (co_await get_session_credentials(*session_, ref.domain)).value_or(RegistryAuth{});
  CO_TRY(const auto images, co_await deps_.pull.fetch_configs(ref, auth, session_->closed()));
  std::vector<CacheImage> out;
  // Only the configs have been fetched. An image's layers are pulled, untagged, when a step first needs them.
  for (const auto& image : images) {
    ImageRef by_digest = ref;
    by_digest.tag.clear();
    by_digest.digest = image.manifest_digest;
    const auto fetch_layers = [this, by_digest, auth]() -> Task<Result<>> {
      PullOptions options{.auth = auth, .cancel = session_->closed(), .for_builds = true};
      CO_TRYV(co_await deps_.pull.pull(by_digest, options, [](const ProgressLine&) {}));
      co_return Result<>{};
    };
    out.push_back({image, fetch_layers});
  }
  co_return out;
}

Task<Result<std::vector<CacheImage>>> RemoteCaches::import_from_directory(const RemoteCacheOptions& cache) {
  const ClientOciLayout directory = open_layout(cache);
  CO_TRY(const auto entries, co_await directory.read_index(cache.digest));
  // This builder always exports an index, with at most one image for each stage.
  if (!entries || entries->size() > kMaxCacheImages)
    co_return fail(Code::kUnsupported,
                   "this cache was exported by a different builder and cannot be imported");
  std::vector<CacheImage> out;
  for (const auto& entry : *entries) {
    CO_TRY(out.emplace_back(), co_await directory.read_image(entry.digest));
  }
  co_return out;
}

// ---- Export

Task<Result<>> RemoteCaches::export_cache(RemoteCacheOptions cache, std::vector<std::string> result_ids,
                                          std::vector<std::string> stage_ids, buildkit::SolveResponse& out) {
  const std::string vertex = progress_.start_vertex(cache.local ? "exporting cache to client directory"
                                                                : "exporting cache to registry");
  std::vector<std::string> ids = std::move(result_ids);
  for (auto& id : stage_ids)
    if (cache.all_stages && !id.empty() && std::ranges::find(ids, id) == ids.end()) ids.push_back(id);
  auto exported = cache.local ? co_await export_to_directory(cache, ids, out)
                              : co_await export_to_registry(cache, ids, vertex);
  progress_.finish_vertex(vertex, exported ? "" : exported.error().message);
  if (!exported && !cache.ignore_error) co_return exported;
  co_return Result<>{};
}

Task<Result<>> RemoteCaches::export_to_registry(const RemoteCacheOptions& cache,
                                                const std::vector<std::string>& ids,
                                                const std::string& vertex) {
  CO_TRY(const ImageRef ref, parse_tagged_reference(cache.location));
  const RegistryAuth auth =
      (co_await get_session_credentials(*session_, ref.domain)).value_or(RegistryAuth{});
  const auto report = [&](const ProgressLine& line) {
    progress_.report_layer(vertex, "writing layer", line);
  };
  std::vector<ImagePusher::PlatformImage> images;
  for (const auto& id : ids) {
    CO_TRY(const Image* image, deps_.images.find(id));
    images.push_back({id, platform_of(*image)});
  }
  CO_TRYV(co_await deps_.push.push_index(std::move(images), ref, auth, session_->closed(), report));
  co_return Result<>{};
}

Task<Result<>> RemoteCaches::export_to_directory(const RemoteCacheOptions& cache,
                                                 const std::vector<std::string>& ids,
                                                 buildkit::SolveResponse& out) {
  ClientOciLayout directory = open_layout(cache);
  CO_TRY(const IndexEntry index, co_await directory.write_index(ids, {}));
  // The daemon writes only blobs. The response names the one that is the index of the cache.
  (*out.mutable_exported())["cache.manifest"] = descriptor_json(index);
  co_return Result<>{};
}

}  // namespace panal
