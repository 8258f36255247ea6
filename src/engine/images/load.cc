#include "engine/images/load.h"

#include "base/fd.h"
#include "image/archive.h"
#include "image/reference.h"

namespace panal {

// The archive's manifest is kept, which preserves its digest, unless it refers to other blobs.
static Task<Result<std::string>> load_archived_image(Images& images, LayerStore& layers,
                                                     ArchiveImage archived,
                                                     std::optional<ImagePlatform> platform) {
  CO_TRY(const std::string config, read_file(archived.config.file, 8 << 20));
  CO_TRY(Image image, image_from_config(config, layers.sha256(config), layers));
  if (platform && !is_platform_compatible(platform_of(image), *platform))
    co_return fail(Code::kNotFound, "requested platform (" + platform->text() + ") not found: image is for " +
                                        platform_of(image).text());
  std::vector<LayerBlob> blobs;
  for (const auto& file : archived.layers) {
    image.layer_digests.push_back(file.digest);
    blobs.push_back(describe_layer_blob(exists(file.file) ? file.file : layers.blob_path(file.digest),
                                        file.digest, file.size_bytes));
  }
  const auto archived_manifest = parse_manifest(archived.manifest);
  const bool matches = archived_manifest && archived_manifest->config_digest == image.id &&
                       archived_manifest->layer_digests == image.layer_digests;
  image.manifest = matches ? archived.manifest : make_manifest(image.id, config.size(), blobs);
  image.manifest_digest = layers.sha256(image.manifest);
  co_return co_await images.add(std::move(image), std::move(archived.layers), std::move(archived.tags));
}

Task<Result<std::vector<std::string>>> load_image_archive(Images& images, LayerStore& layers, Source source,
                                                          std::optional<ImagePlatform> platform) {
  const std::string dir = layers.new_ingest_dir();
  std::vector<std::string> lines;
  auto work = [&]() -> Task<Result<>> {
    CO_TRY(const auto files, co_await layers.open_archive(std::move(source), dir));
    CO_TRY(const auto found, images_in_archive(files, platform));
    for (const auto& archived : found) {
      CO_TRY(const std::string id, co_await load_archived_image(images, layers, archived, platform));
      if (archived.tags.empty()) lines.push_back("Loaded image ID: " + id);
      for (const auto& tag : archived.tags) {
        auto ref = parse_tagged_reference(tag);
        lines.push_back("Loaded image: " + (ref ? ref->familiar() : tag));
        images.publish_event("load", id, tag);
      }
    }
    co_return Result<>{};
  };
  auto result = co_await work();
  co_await layers.remove_ingest_dir(dir);
  if (!result) co_return std::unexpected(result.error());
  co_return lines;
}

}  // namespace panal
