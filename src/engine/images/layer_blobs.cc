#include "engine/images/layer_blobs.h"

#include <algorithm>
#include <fstream>

#include "base/log.h"
#include "base/text.h"

namespace panal {

bool is_checked_blob(const Images& images, const Image& image, size_t index) {
  // A chain ID covers all layers below it, so it has the same position in every image.
  return std::ranges::any_of(images.all(), [&](const auto& entry) {
    const Image& other = entry.second;
    return index < other.chain_ids.size() && other.chain_ids[index] == image.chain_ids[index] &&
           other.layer_digests[index] == image.layer_digests[index];
  });
}

namespace {

// Whether a compressed blob of this size is too small for the layer.
bool is_too_small(int64_t size_bytes, const Layer& layer) {
  constexpr int64_t kEmptyGzipBytes = 20, kMaxEmptyTarGzipBytes = 48;
  return size_bytes <= (layer.size_bytes > 0 ? kMaxEmptyTarGzipBytes : kEmptyGzipBytes);
}

// Whether the blob certainly does not hold the layer. This reads only its first block, because it runs for
// every layer at startup.
bool is_placeholder(const LayerStore& files, const std::string& digest, const Layer& layer) {
  if (digest == layer.diff_id) return false;
  constexpr size_t kTarBlockBytes = 512, kTarMagicOffset = 257;
  std::ifstream in(files.blob_path(digest), std::ios::binary);
  if (!in) return false;
  std::string block(kTarBlockBytes, '\0');
  in.read(block.data(), static_cast<std::streamsize>(block.size()));
  if (in.bad()) return false;
  // The digest of an uncompressed layer is its diff ID.
  const bool is_uncompressed = block.find_first_not_of('\0') == std::string::npos ||
                               (std::string_view(block).substr(kTarMagicOffset).starts_with("ustar") &&
                                describe_layer_blob(files.blob_path(digest), digest, 0).compression.empty());
  return is_uncompressed || is_too_small(in.gcount(), layer);
}

class BlobRepair {
 public:
  BlobRepair(Images& images, const LayerStore& files) : images_(images), files_(files) {}

  // Replaces the placeholders among the blobs of `image`, and returns whether that has changed them.
  bool repair(const Image& image, std::vector<std::string>& digests) {
    bool changed = false;
    for (size_t i = 0; i < digests.size() && i < image.chain_ids.size(); ++i) {
      const Layer* layer = images_.layer(image.chain_ids[i]);
      if (!layer || !needs_repair(digests[i], *layer)) continue;
      const std::string blob = find_blob(*layer);
      changed |= std::exchange(digests[i], blob) != blob;
      images_.layers().record_pushed(layer->diff_id, {});
      if (!files_.has_blob(blob))
        log::error(
            "an image lacks a layer's archive, so it cannot be pushed, saved or shared; pull or load "
            "its base image and restart the daemon",
            {{"image", image.id}, {"tags", join(image.tags, ",")}, {"layer", layer->diff_id}});
    }
    return changed;
  }

  void repair(const Layer& layer) {
    if (needs_repair(layer.blob_digest, layer)) images_.layers().set_blob(layer.chain_id, find_blob(layer));
    // After a push of a placeholder, every image with this layer would be pushed with that blob.
    if (!layer.pushed_digest.empty() && is_too_small(layer.pushed_bytes, layer))
      images_.layers().record_pushed(layer.diff_id, {});
  }

 private:
  bool needs_repair(const std::string& digest, const Layer& layer) {
    const auto [known, is_new] = verdicts_.try_emplace({digest, layer.diff_id});
    if (is_new)
      known->second =
          digest == layer.diff_id ? !files_.has_blob(digest) : is_placeholder(files_, digest, layer);
    return known->second;
  }

  // Returns the digest of a stored blob with the layer's content, or else the layer's diff ID.
  std::string find_blob(const Layer& layer) {
    const auto is_sound = [&](const std::string& digest) {
      return files_.has_blob(digest) && !needs_repair(digest, layer);
    };
    if (is_sound(layer.blob_digest)) return layer.blob_digest;
    for (const auto& [id, image] : images_.all())
      for (size_t i = 0; i < image.chain_ids.size(); ++i)
        if (image.chain_ids[i] == layer.chain_id && is_sound(image.layer_digests[i]))
          return image.layer_digests[i];
    return layer.diff_id;
  }

  Images& images_;
  const LayerStore& files_;
  std::map<std::pair<std::string, std::string>, bool> verdicts_;  // of needs_repair(), by digest and diff ID
};

}  // namespace

void repair_layer_blobs(Images& images, const LayerStore& files) {
  BlobRepair blobs(images, files);
  for (const auto& [chain_id, layer] : images.layers().all()) blobs.repair(layer);

  // If a record cannot be stored, the next startup repairs it again.
  ImageCatalog& catalog = images.catalog();
  for (const auto& [id, stored] : catalog.all())
    (void)catalog.update(id, [&blobs](Image& image) {
      if (!blobs.repair(image, image.layer_digests)) return false;
      log::warn("replaced the empty layers of an image; push or save it again if you have done so before",
                {{"image", image.id}, {"tags", join(image.tags, ",")}});
      return true;
    });
  for (auto [id, record] : catalog.multi_platform()) {
    bool changed = false;
    for (ImageVariant& variant : record.variants)
      changed |= blobs.repair(*catalog.get(variant.image_id), variant.layer_digests);
    if (changed) (void)catalog.put(std::move(record));
  }
}

}  // namespace panal
