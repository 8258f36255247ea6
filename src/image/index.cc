#include "image/index.h"

#include <algorithm>

#include "base/json.h"
#include "base/text.h"
#include "image/reference.h"

namespace panal {

namespace {

struct PlatformJson {
  std::string os, architecture, variant;
};
template <class A>
void fields(A& a, PlatformJson& p) {
  a("os", p.os);
  a("architecture", p.architecture);
  a("variant", p.variant);
}
struct IndexEntryJson {
  std::string media_type, digest;
  int64_t size = 0;
  std::optional<PlatformJson> platform;
};
template <class A>
void fields(A& a, IndexEntryJson& e) {
  a("mediaType", e.media_type);
  a("digest", e.digest);
  a("size", e.size);
  a("platform", e.platform);
}
struct IndexJson {
  int schema = 2;
  std::string media_type;
  std::optional<std::vector<IndexEntryJson>> manifests;
  Json layers, fs_layers;
};
template <class A>
void fields(A& a, IndexJson& i) {
  a("schemaVersion", i.schema);
  a("mediaType", i.media_type);
  a("manifests", i.manifests);
  a("layers", i.layers);
  a("fsLayers", i.fs_layers);
}

}  // namespace

std::string manifest_media_type(std::string_view json) {
  const auto parsed = decode_json<IndexJson>(json);
  if (parsed && !parsed->media_type.empty()) return parsed->media_type;
  return parsed && parsed->manifests ? kOciIndexMediaType : "application/vnd.oci.image.manifest.v1+json";
}

IndexEntry make_index_entry(const std::string& manifest, std::string digest, ImagePlatform platform) {
  return {manifest_media_type(manifest), std::move(digest), static_cast<int64_t>(manifest.size()),
          std::move(platform)};
}

std::string make_index(const std::vector<IndexEntry>& entries) {
  JsonArray manifests;
  for (const auto& entry : entries) {
    JsonObject platform{{"os", entry.platform.os}, {"architecture", entry.platform.architecture}};
    if (!entry.platform.variant.empty()) platform["variant"] = entry.platform.variant;
    manifests.push_back(JsonObject{{"mediaType", entry.media_type},
                                   {"digest", entry.digest},
                                   {"size", entry.size_bytes},
                                   {"platform", platform}});
  }
  return dump(JsonObject{{"schemaVersion", 2}, {"mediaType", kOciIndexMediaType}, {"manifests", manifests}});
}

Result<std::optional<std::vector<IndexEntry>>> parse_index(std::string_view json) {
  TRY(const auto parsed, decode_json<IndexJson>(json));
  if (parsed.schema == 1 || !parsed.fs_layers.is_null())
    return fail(
        Code::kUnsupported,
        "Docker Image Format v1 and Docker Image manifest version 2, schema 1 are not supported: push "
        "the image again with a newer client");
  if (parsed.schema != 2)
    return fail(Code::kInvalid, "unsupported manifest schema version " + std::to_string(parsed.schema));
  if (!parsed.manifests) return std::optional<std::vector<IndexEntry>>();
  if (!parsed.layers.is_null())
    return fail(Code::kInvalid,
                "invalid manifest: it has both \"manifests\" and \"layers\"");  // CVE-2021-41190
  std::vector<IndexEntry> out;
  for (const auto& e : *parsed.manifests) {
    if (!is_valid_digest(e.digest)) return fail(Code::kInvalid, "image index: invalid digest");
    IndexEntry entry{e.media_type, e.digest, e.size, {}};
    entry.any_platform = !e.platform || (e.platform->os.empty() && e.platform->architecture.empty());
    entry.platform = entry.any_platform
                         ? host_platform()
                         : ImagePlatform{e.platform->os, e.platform->architecture, e.platform->variant};
    if (entry.platform.os == "unknown") continue;  // attestations
    out.push_back(std::move(entry));
  }
  return std::optional(std::move(out));
}

// An entry that names no platform is used only if no other entry is compatible.
const IndexEntry* choose_platform(const std::vector<IndexEntry>& entries, const ImagePlatform& wanted) {
  const IndexEntry* best = nullptr;
  int best_score = 0;
  for (const auto& entry : entries) {
    const int score = entry.any_platform ? 0 : platform_match_score(entry.platform, wanted);
    if (score <= best_score) continue;
    best = &entry;
    best_score = score;
  }
  if (best) return best;
  const auto fallback = std::ranges::find_if(entries, &IndexEntry::any_platform);
  return fallback == entries.end() ? nullptr : &*fallback;
}

}  // namespace panal
