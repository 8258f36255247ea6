#include "engine/images/peer_location.h"

#include <algorithm>

#include "base/json.h"
#include "engine/images/multi_platform_store.h"
#include "image/index_entries.h"
#include "image/reference.h"

namespace panal {

using Location = ImagePeers::Location;

struct FindImageResponse {
  std::string manifest, config, index;
  bool from_registry = false;
  std::string pushed;
  // For a lookup by tag: when a user gave the image that tag, in Unix seconds, or 0 if the node only holds a
  // copy.
  int64_t tagged = 0;
  std::vector<std::string> platforms;
  bool lacks_name = false;
};
template <class A>
void fields(A& a, FindImageResponse& f) {
  a("Manifest", f.manifest);
  a("Config", f.config);
  a.opt("Index", f.index);
  a.opt("FromRegistry", f.from_registry);
  a.opt("Pushed", f.pushed);
  a.opt("Tagged", f.tagged);
  a.opt("Platforms", f.platforms);
  a.opt("LacksName", f.lacks_name);
}
template <class A>
void fields(A& a, FindVariantRequest& r) {
  a("Reference", r.reference);
  a("Platform", r.platform);
}

std::string encode_request(const FindVariantRequest& request) { return encode_json(request); }

Result<FindVariantRequest> decode_find_variant_request(const std::string& text) {
  return decode_json<FindVariantRequest>(text);
}

// Returns the platform in an image config. The architecture is empty if the config cannot be parsed or names
// none.
static ImagePlatform config_platform(const std::string& config) {
  const auto json = parse_json(config);
  if (!json || !json->is_object()) return {};
  const auto text = [&](const char* name) {
    const Json* value = json->get_object().if_contains(name);
    return value ? str(*value) : "";
  };
  return {text("os").empty() ? "linux" : text("os"), text("architecture"), text("variant")};
}

static bool runs_here(const ImagePlatform& platform) {
  return platform.architecture.empty() || is_platform_compatible(platform, best_host_platform());
}

// Sets `is_compatible` and `platforms`. The index takes precedence over the config, which names the builder's
// platform if the last stage was based on $BUILDPLATFORM.
static void read_platforms(Location& location, const LayerStore& layers) {
  const ImagePlatform own = config_platform(location.config);
  const std::string digest = layers.sha256(location.manifest);
  const std::string pushed_digest = location.pushed.empty() ? "" : layers.sha256(location.pushed);
  std::vector<ImagePlatform> listed_as;  // An index may list one manifest for several platforms.
  for (const IndexEntry& entry : list_images(location.index)) {
    // `any_platform` means that the entry names no platform, so the config's is used for it.
    location.platforms.push_back(entry.any_platform ? own : entry.platform);
    if (entry.digest == digest || entry.digest == pushed_digest)
      listed_as.push_back(location.platforms.back());
  }
  location.is_compatible = listed_as.empty() ? runs_here(own) : std::ranges::any_of(listed_as, runs_here);
  if (location.platforms.empty()) location.platforms = {own};
}

// Whether a node could pull the image's other platforms as `reference`. It cannot if a user has tagged a
// pulled image for another repository. A digest may also be in a repository that this node has never used.
static bool can_pull_other_platforms(const NamedImage& named, const std::string& reference) {
  const auto ref = parse_tagged_reference(reference);
  return ref && std::ranges::any_of(named.repo_digests(), [&ref](const std::string& name) {
           return !ref->digest.empty() || name.starts_with(ref->familiar_name() + "@");
         });
}

// Whether `reference` stands for the index that a single-platform image was pulled from. Otherwise the swarm
// must know the image by its manifest, because the catalog finds that index only by a repository digest.
static bool names_source_index(const NamedImage& named, const std::string& reference) {
  const auto ref = parse_tagged_reference(reference);
  return ref && !named.image->has_digest(ref->digest) && can_pull_other_platforms(named, reference);
}

static bool is_in_repository(const NamedImage& named, const std::string& reference) {
  const auto ref = parse_tagged_reference(reference);
  const auto matches = [&ref](const std::string& name) {
    const auto own = parse_reference(name);
    return own && own->familiar_name() == ref->familiar_name();
  };
  return ref &&
         (std::ranges::any_of(named.tags(), matches) || std::ranges::any_of(named.repo_digests(), matches));
}

Location locate(const NamedImage& named, const std::string& reference, const LayerStore& layers) {
  const Image image = stored_content(named, layers);
  Location location{image.manifest, image.config_json, image.index, image.pushed_manifest};
  location.from_registry = !named.repo_digests().empty();
  location.has_name = is_in_repository(named, reference);
  // The peer needs the recorded manifest if it asks for that digest, even if it lists other blobs.
  if (!named.multi && image.manifest != named.image->manifest &&
      reference.ends_with("@" + named.image->manifest_digest))
    location.pushed = named.image->manifest;
  // A push may have rewritten the index. The peer needs the form that has the digest that it asked for.
  if (named.multi && !named.multi->pushed_index.empty() &&
      reference.ends_with("@" + named.multi->pushed_digest))
    location.index = named.multi->pushed_index;
  if (!named.multi && !names_source_index(named, reference)) location.index.clear();
  read_platforms(location, layers);
  // A copy from another node keeps `tagged_at` at zero, so it ranks below every original in a lookup by tag.
  if (named.is_from_peer()) return location;

  // The time is sent in whole seconds and 0 marks a copy, so an original reports at least 1.
  location.tagged_at = std::max({named.tagged_at(), image.created_at, WallTime(1s)});
  // Without a registry, the swarm has no source for the platforms that are not stored here.
  if (named.multi && !can_pull_other_platforms(named, reference))
    location.platforms = named.multi->platforms();
  return location;
}

std::string encode_location(const Location& location) {
  FindImageResponse response{location.manifest,
                             location.config,
                             location.index,
                             location.from_registry,
                             location.pushed,
                             location.tagged_at.time_since_epoch() / 1s,
                             {},
                             !location.has_name};
  for (const ImagePlatform& platform : location.platforms) response.platforms.push_back(platform.text());
  return encode_json(response);
}

Result<Location> decode_location(const std::string& response, const LayerStore& layers) {
  TRY(const auto decoded, decode_json<FindImageResponse>(response));
  Location location{decoded.manifest,     decoded.config, decoded.index, decoded.pushed, "",
                    decoded.from_registry};
  constexpr int64_t kMaxSeconds = WallTime::max().time_since_epoch() / 1s;
  location.tagged_at = WallTime(std::chrono::seconds(std::clamp<int64_t>(decoded.tagged, 0, kMaxSeconds)));
  location.has_name = !decoded.lacks_name;
  read_platforms(location, layers);

  std::vector<ImagePlatform> reported;
  for (const std::string& text : decoded.platforms)
    if (auto platform = parse_platform(text)) reported.push_back(std::move(*platform));
  if (!reported.empty()) location.platforms = std::move(reported);
  return location;
}

bool lacks_host_platform_variant(const Location& location) {
  return !location.is_compatible && choose_platform(list_images(location.index), best_host_platform());
}

}  // namespace panal
