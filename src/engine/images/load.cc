#include "engine/images/load.h"

#include <algorithm>
#include <filesystem>
#include <span>

#include "base/fd.h"
#include "engine/images/multi_platform_store.h"
#include "image/archive.h"
#include "image/index_entries.h"
#include "image/reference.h"

namespace panal {

namespace {

class ArchiveLoader {
 public:
  ArchiveLoader(Images& images, LayerStore& layers, std::vector<ImagePlatform> platforms)
      : images_(images), layers_(layers), store_(images, layers), platforms_(std::move(platforms)) {}

  Task<Result<std::vector<std::string>>> load(std::vector<ArchiveFile> files,
                                              const CheckImageName& check_name) {
    CO_TRY(const std::vector<ArchiveImage> found, images_in_archive(files, platforms_));
    for (const ArchiveImage& image : found)
      for (const std::string& tag : image.tags)
        if (check_name) CO_TRYV(check_name(tag));
    // With a single platform, each image is checked against it anyway.
    if (platforms_.size() > 1) CO_TRYV(check_all_requested(found));
    std::vector<std::string> lines;
    for (auto first = found.begin(); first != found.end();) {
      // Consecutive images with the same index are the variants of one multi-platform image.
      const auto end = std::find_if(first + 1, found.end(), [&first](const ArchiveImage& next) {
        return next.index.empty() || next.index != first->index;
      });
      std::string id;
      if (first->index.empty()) {
        CO_TRY(id, co_await load_image(*first, first->tags));
      } else {
        CO_TRY(id, co_await load_variants(std::span(first, end)));
      }
      report(id, first->tags, lines);
      first = end;
    }
    co_return lines;
  }

 private:
  // Appends the output lines for a loaded image, and publishes a "load" event for each of its tags.
  void report(const std::string& id, const std::vector<std::string>& tags, std::vector<std::string>& lines) {
    if (tags.empty()) lines.push_back("Loaded image ID: " + id);
    for (const auto& tag : tags) {
      const auto ref = parse_tagged_reference(tag);
      lines.push_back("Loaded image: " + (ref ? ref->familiar() : tag));
      images_.publish_event("load", id, tag);
    }
  }

  Result<Image> read_config(const ArchiveImage& archived) const {
    TRY(const std::string config, read_file(archived.config.file, 8 << 20));
    return image_from_config(config, layers_.sha256(config), layers_);
  }

  // Fails unless each requested platform can run one of the images.
  Result<> check_all_requested(const std::vector<ArchiveImage>& found) const {
    // A single-platform image states its platform in its config, and a variant in its entry of the index.
    std::vector<IndexEntry> available;
    for (const ArchiveImage& archived : found) {
      if (archived.index.empty()) {
        TRY(const Image image, read_config(archived));
        available.push_back({.platform = platform_of(image)});
        continue;
      }
      const std::string digest = layers_.sha256(archived.manifest);
      for (const IndexEntry& entry : list_images(archived.index))
        if (entry.digest == digest) available.push_back(entry);
    }
    for (const ImagePlatform& platform : platforms_)
      if (!choose_platform(available, platform))
        return fail(Code::kNotFound, "requested platform (" + platform.text() + ") not found in the archive");
    return {};
  }

  // Fails if the user has requested platforms and the image matches none of them.
  Result<> check_requested(const Image& image) const {
    const auto matches = [&image](const ImagePlatform& p) {
      return is_platform_compatible(platform_of(image), p);
    };
    if (platforms_.empty() || std::ranges::any_of(platforms_, matches)) return {};
    return fail(Code::kNotFound, "requested platform (" + platforms_[0].text() +
                                     ") not found: image is for " + platform_of(image).text());
  }

  // An archive may omit a layer that this node has, or hold an empty file for it. Returns the stored blob in
  // that case, and otherwise `file`, which Images::add() checks.
  Result<ArchiveFile> with_stored_blob(const Image& image, size_t index, const ArchiveFile& file) const {
    if (file.size_bytes > 0) return file;
    const Layer* layer = index < image.chain_ids.size() ? images_.layer(image.chain_ids[index]) : nullptr;
    if (layer) {
      std::error_code error;
      const auto size = std::filesystem::file_size(layers_.blob_path(layer->blob_digest), error);
      if (!error) return ArchiveFile{.digest = layer->blob_digest, .size_bytes = static_cast<int64_t>(size)};
    }
    if (!file.file.empty()) return file;
    return fail(Code::kInvalid,
                "invalid archive: " + (file.path.empty() ? "layer " + std::to_string(index + 1) : file.path) +
                    " is missing");
  }

  // Adds one single-platform image of the archive to the store, and returns its ID. The archive's manifest is
  // kept, which preserves its digest, unless it refers to other blobs.
  Task<Result<std::string>> load_image(ArchiveImage archived, std::vector<std::string> tags) {
    CO_TRY(Image image, read_config(archived));
    // images_in_archive() has already selected the variants of a multi-platform image by platform.
    if (archived.index.empty()) CO_TRYV(check_requested(image));
    std::vector<LayerBlob> blobs;
    for (size_t i = 0; i < archived.layers.size(); ++i) {
      CO_TRY(archived.layers[i], with_stored_blob(image, i, archived.layers[i]));
      const ArchiveFile& file = archived.layers[i];
      image.layer_digests.push_back(file.digest);
      // An earlier image of the archive may have moved the file into the content store.
      blobs.push_back(describe_layer_blob(exists(file.file) ? file.file : layers_.blob_path(file.digest),
                                          file.digest, file.size_bytes));
    }
    const auto archived_manifest = parse_manifest(archived.manifest);
    const bool matches = archived_manifest && archived_manifest->config_digest == image.id &&
                         archived_manifest->layer_digests == image.layer_digests;
    image.manifest = matches ? archived.manifest : make_manifest(image.id, image.config_json.size(), blobs);
    image.manifest_digest = layers_.sha256(image.manifest);
    co_return co_await images_.add(std::move(image), std::move(archived.layers), std::move(tags));
  }

  // Adds the images of one index, and returns the ID of the image that gets their tags. The tags move with
  // the last variant, so that a name never refers to a half-loaded image.
  Task<Result<std::string>> load_variants(std::span<const ArchiveImage> variants) {
    const MultiPlatformStore::Source untagged{.index = variants[0].index};
    MultiPlatformStore::Source tagged{.index = untagged.index, .selects_variant = variants.size() == 1};
    for (const auto& tag : variants[0].tags) {
      CO_TRY(const ImageRef ref, parse_tagged_reference(tag));
      tagged.tags.push_back(ref.familiar());
    }

    std::string id;
    for (const ArchiveImage& variant : variants) {
      CO_TRY(const std::string image_id, co_await load_image(variant, {}));
      const bool is_last = &variant == &variants.back();
      CO_TRY(id, is_last ? store_.assign_names(tagged, image_id) : store_.add_variant(untagged, image_id));
      // The IDs are equal if the image was stored as a single-platform one, which has no attestations.
      if (id != image_id) CO_TRYV(add_attestations(id, variant));
    }
    co_return id;
  }

  Result<> add_attestations(const std::string& id, const ArchiveImage& variant) {
    for (const ArchiveAttestation& attestation : variant.attestations) {
      for (const ArchiveFile& blob : attestation.blobs)
        if (!layers_.has_blob(blob.digest)) TRYV(layers_.adopt_blob(blob.file, blob.digest));
      TRYV(store_.add_attestation(id, attestation.record));
    }
    return {};
  }

  Images& images_;
  LayerStore& layers_;
  MultiPlatformStore store_;
  std::vector<ImagePlatform> platforms_;
};

}  // namespace

Task<Result<std::vector<std::string>>> load_image_archive(Images& images, LayerStore& layers, Source source,
                                                          std::vector<ImagePlatform> platforms,
                                                          CheckImageName check_name) {
  const std::string dir = layers.new_ingest_dir();
  ArchiveLoader loader(images, layers, std::move(platforms));
  const auto work = [&]() -> Task<Result<std::vector<std::string>>> {
    CO_TRY(auto files, co_await layers.open_archive(std::move(source), dir));
    co_return co_await loader.load(std::move(files), check_name);
  };
  auto lines = co_await work();
  co_await layers.remove_ingest_dir(dir);
  co_return lines;
}

}  // namespace panal
