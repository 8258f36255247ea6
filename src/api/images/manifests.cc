#include "api/images/manifests.h"

#include <algorithm>
#include <filesystem>

#include "engine/containers/image_use.h"
#include "image/index_entries.h"

namespace panal {

Json platform_json(const ImagePlatform& platform) {
  JsonObject out{{"architecture", platform.architecture}, {"os", platform.os}};
  if (!platform.variant.empty()) out["variant"] = platform.variant;
  return out;
}

static JsonObject entry_json(const IndexEntry& entry) {
  JsonObject out{{"mediaType", entry.media_type}, {"digest", entry.digest}, {"size", entry.size_bytes}};
  if (!entry.platform.os.empty()) out["platform"] = platform_json(entry.platform);
  return out;
}

Json index_descriptor_json(const NamedImage& image) {
  return entry_json(make_index_entry(image.multi->index, image.multi->id, {}));
}

Json variant_descriptor_json(const NamedImage& image) {
  const std::vector<IndexEntry> entries = list_images(image.multi->index);
  const auto listed = std::ranges::find(entries, image.variant->digest, &IndexEntry::digest);
  IndexEntry entry = listed == entries.end() ? IndexEntry{} : *listed;  // Only a damaged record lacks it.
  // The entry may have no platform, and the index may list one digest for several platforms.
  entry.platform = image.platform();
  return entry_json(entry);
}

int64_t count_containers(ApiDeps& deps, const NamedImage& image) {
  return std::ranges::count_if(deps.containers.all(), [&image](const auto& entry) {
    return is_created_from(entry.second->record, image);
  });
}

// Returns the total size of these blobs on disk. A blob that this node does not store counts as 0.
static int64_t stored_bytes(const LayerStore& layers, const std::vector<std::string>& digests) {
  int64_t total = 0;
  for (const auto& digest : digests) {
    std::error_code error;
    const auto size = std::filesystem::file_size(layers.blob_path(digest), error);
    if (!error) total += static_cast<int64_t>(size);
  }
  return total;
}

// Renders one platform's entry in the Manifests field. `variant` is null if this node lacks its content.
static Json image_manifest_json(ApiDeps& deps, IndexEntry entry, const NamedImage* variant) {
  int64_t content = 0;
  int64_t unpacked = 0;
  JsonArray containers;
  if (variant) {
    // The index names no platform for this entry, so the image's own is shown.
    if (entry.any_platform) entry.platform = variant->platform();
    content = entry.size_bytes + std::ssize(variant->image->config_json) +
              stored_bytes(deps.layers, variant->variant->layer_digests);
    unpacked = variant->image->size_bytes;
    for (const auto& [id, live] : deps.containers.all())
      if (live->record.image_id == variant->image->id && is_created_from(live->record, *variant))
        containers.push_back(Json(id));
  }
  return JsonObject{{"ID", entry.digest},
                    {"Descriptor", entry_json(entry)},
                    {"Available", variant != nullptr},
                    {"Size", JsonObject{{"Content", content}, {"Total", content + unpacked}}},
                    {"Kind", "image"},
                    {"ImageData", JsonObject{{"Platform", platform_json(entry.platform)},
                                             {"Containers", std::move(containers)},
                                             {"Size", JsonObject{{"Unpacked", unpacked}}}}}};
}

static Json attestation_manifest_json(const LayerStore& layers, const ImageAttestation& attestation) {
  // An index lists an attestation under the platform unknown/unknown, so that no client runs it.
  const IndexEntry entry =
      make_index_entry(attestation.manifest, attestation.digest, {"unknown", "unknown", ""});
  const int64_t content = entry.size_bytes + stored_bytes(layers, attestation.blobs);
  return JsonObject{{"ID", entry.digest},    {"Descriptor", entry_json(entry)},
                    {"Available", true},     {"Size", JsonObject{{"Content", content}, {"Total", content}}},
                    {"Kind", "attestation"}, {"AttestationData", JsonObject{{"For", attestation.subject}}}};
}

JsonArray manifests_json(ApiDeps& deps, const NamedImage& image) {
  const std::vector<NamedImage> variants = deps.images.catalog().variants_of(image);
  JsonArray out;
  for (const IndexEntry& entry : list_images(image.multi->index)) {
    const auto variant = std::ranges::find(variants, entry.digest,
                                           [](const NamedImage& named) { return named.variant->digest; });
    out.push_back(image_manifest_json(deps, entry, variant == variants.end() ? nullptr : &*variant));
  }
  for (const ImageAttestation& attestation : image.multi->attestations)
    out.push_back(attestation_manifest_json(deps.layers, attestation));
  return out;
}

}  // namespace panal
