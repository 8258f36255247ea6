#include "build/buildkit/remote_cache.h"

#include <algorithm>

#include "base/text.h"
#include "image/reference.h"

namespace panal {

namespace {

constexpr size_t kMostImages = 256;  // in one cache: stages of one Dockerfile

// The other options choose an encoding or are the client's own. None of them changes which steps are cached.
Result<KitCacheWish> parse_cache(const kit::Typed& entry) {
  KitCacheWish out;
  out.local = entry.type() == "local";
  if (!out.local && entry.type() != "registry") {
    out.unknown_type = entry.type().empty() ? "\"\"" : entry.type().substr(0, 64);
    out.place = out.unknown_type;
    return out;
  }
  for (const auto& [name, value] : entry.attributes()) {
    if (name == "ref" || name == "dest" || name == "src") out.place = value;
    if (name == "digest") out.digest = value;
    if (name == "ignore-error") out.may_fail = parse_bool(value) == true;
    if (name != "mode") continue;
    if (value != "min" && value != "max")
      return fail(Code::kInvalid, "invalid cache mode " + value.substr(0, 64));
    out.all_stages = value == "max";
  }
  return out;
}

}  // namespace

Result<std::vector<KitCacheWish>> kit_cache_exports(const kit::SolveRequest& request) {
  std::vector<KitCacheWish> out;
  for (const auto& entry : request.caches().exports()) {
    if (entry.type() == "inline") continue;
    TRY(KitCacheWish cache, parse_cache(entry));
    if (!cache.unknown_type.empty())
      return fail(Code::kUnsupported, "--cache-to type=" + cache.unknown_type + " is not supported");
    if (!cache.local) TRYV(parse_reference(cache.place));
    out.push_back(std::move(cache));
  }
  return out;
}

Result<std::vector<KitCacheWish>> kit_cache_imports(const kit::SolveRequest& request,
                                                    const std::string& cache_from) {
  std::vector<KitCacheWish> out;
  for (const auto& entry : request.caches().imports()) {
    if (entry.type() == "inline") continue;
    TRY(KitCacheWish cache, parse_cache(entry));
    out.push_back(std::move(cache));
  }
  for (const auto& name : split(cache_from, ','))
    if (!name.empty() && std::ranges::find(out, name, &KitCacheWish::place) == out.end())
      out.push_back({.place = name});
  return out;
}

ClientLayout KitCaches::layout(const KitCacheWish& wish) const {
  return {p_.loop, p_.images, p_.layers, KitContent(session_, "local:" + wish.place)};
}

// ---- reading

Task<std::vector<CacheImage>> KitCaches::find(std::vector<KitCacheWish> wishes) {
  std::vector<CacheImage> out;
  for (const auto& wish : wishes) {
    if (!wish.unknown_type.empty()) {
      progress_.done(progress_.open("importing cache manifest from " + wish.place),
                     "unknown cache importer: " + wish.unknown_type);
      continue;
    }
    const auto here = wish.local ? fail(Code::kNotFound, "") : p_.images.find(wish.place);
    if (here) {
      out.push_back({**here, {}});
      continue;
    }
    const std::string vertex = progress_.open("importing cache manifest from " + wish.place);
    auto found = wish.local ? co_await in_folder(wish) : co_await in_registry(wish);
    progress_.done(vertex, found ? "" : found.error().message);
    if (!found) continue;
    for (auto& image : *found) out.push_back(std::move(image));
  }
  co_return out;
}

Task<Result<std::vector<CacheImage>>> KitCaches::in_registry(const KitCacheWish& wish) {
  CO_TRY(const ImageRef ref, parse_tagged(wish.place));
  const RegistryAuth auth = (co_await credentials_(ref.domain)).value_or(RegistryAuth{});
  CO_TRY(const auto images, co_await p_.pull.look(ref, auth, session_->gone()));
  std::vector<CacheImage> out;
  for (const auto& image : images) {
    ImageRef one = ref;
    one.tag.clear();
    one.digest = image.manifest_digest;
    const auto bring = [this, one, auth]() -> Task<Result<>> {
      PullOptions options{.auth = auth, .halt = session_->gone(), .for_builds = true};
      CO_TRYV(co_await p_.pull.pull(one, options, [](const ProgressLine&) {}));
      co_return Result<>{};
    };
    out.push_back({image, bring});
  }
  co_return out;
}

Task<Result<std::vector<CacheImage>>> KitCaches::in_folder(const KitCacheWish& wish) {
  const ClientLayout directory = layout(wish);
  CO_TRY(const auto entries, co_await directory.read_index(wish.digest));
  if (!entries || entries->size() > kMostImages)
    co_return fail(Code::kUnsupported,
                   "this cache was exported by a different builder and cannot be imported");
  std::vector<CacheImage> out;
  for (const auto& entry : *entries) {
    CO_TRY(out.emplace_back(), co_await directory.read_image(entry.digest));
  }
  co_return out;
}

// ---- writing

Task<Result<>> KitCaches::keep(KitCacheWish wish, std::vector<std::string> result,
                               std::vector<std::string> stages, kit::SolveResponse& out) {
  const std::string vertex =
      progress_.open(wish.local ? "exporting cache to client directory" : "exporting cache to registry");
  std::vector<std::string> ids = std::move(result);
  for (auto& id : stages)
    if (wish.all_stages && !id.empty() && std::ranges::find(ids, id) == ids.end()) ids.push_back(id);
  auto done = wish.local ? co_await write(wish, ids, out) : co_await push(wish, ids, vertex);
  progress_.done(vertex, done ? "" : done.error().message);
  if (!done && !wish.may_fail) co_return done;
  co_return Result<>{};
}

Task<Result<>> KitCaches::push(const KitCacheWish& wish, const std::vector<std::string>& ids,
                               const std::string& vertex) {
  CO_TRY(const ImageRef ref, parse_tagged(wish.place));
  const RegistryAuth auth = (co_await credentials_(ref.domain)).value_or(RegistryAuth{});
  const auto report = [&](const ProgressLine& line) { progress_.layer(vertex, "writing layer", line); };
  std::vector<ImagePush::PlatformImage> images;
  for (const auto& id : ids) {
    CO_TRY(const Image* image, p_.images.find(id));
    images.push_back({id, platform_of(*image)});
  }
  CO_TRYV(co_await p_.push.push_index(std::move(images), ref, auth, session_->gone(), report));
  co_return Result<>{};
}

Task<Result<>> KitCaches::write(const KitCacheWish& wish, const std::vector<std::string>& ids,
                                kit::SolveResponse& out) {
  ClientLayout directory = layout(wish);
  CO_TRY(const IndexEntry index, co_await directory.write_index(ids, {}));
  (*out.mutable_exported())["cache.manifest"] = descriptor_json(index);
  co_return Result<>{};
}

}  // namespace panal
