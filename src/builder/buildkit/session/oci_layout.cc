#include "builder/buildkit/session/oci_layout.h"

#include <fcntl.h>

#include <filesystem>

#include "base/fd.h"
#include "base/json.h"
#include "engine/images/ingest_blob.h"
#include "engine/images/multi_platform_store.h"
#include "io/file_source.h"

namespace panal {

std::string descriptor_json(const IndexEntry& entry) {
  return dump(
      JsonObject{{"mediaType", entry.media_type}, {"digest", entry.digest}, {"size", entry.size_bytes}});
}

Task<Result<std::optional<std::vector<IndexEntry>>>> ClientOciLayout::read_index(std::string digest) const {
  CO_TRY(const std::string text, co_await content_.read_text(std::move(digest)));
  co_return parse_index(text);
}

Task<Result<CacheImage>> ClientOciLayout::read_image(std::string digest) const {
  CO_TRY(const std::string manifest, co_await content_.read_text(digest));
  CO_TRY(const ManifestInfo manifest_info, parse_manifest(manifest));
  CO_TRY(const std::string config, co_await content_.read_text(manifest_info.config_digest));
  if (layers_.sha256(manifest) != digest || layers_.sha256(config) != manifest_info.config_digest)
    co_return fail(Code::kInvalid, "the OCI layout is damaged: " + digest + " does not match its content");
  CO_TRY(Image image, image_from_config(config, manifest_info.config_digest, layers_));
  image.layer_digests = manifest_info.layer_digests;
  image.manifest = manifest;
  // The function runs later, so it holds its own copy of this object.
  const auto fetch_layers = [*this, image] { return fetch_image(image); };
  co_return CacheImage{image, fetch_layers};
}

// Transfers the missing layers and adds the image to the build cache. The pin protects the blobs from garbage
// collection until the image refers to them.
Task<Result<>> ClientOciLayout::fetch_image(Image image) const {
  std::vector<std::string> blobs = image.layer_digests;
  blobs.push_back(image.id);
  const Images::Pin pin(images_, blobs);
  for (const auto& digest : image.layer_digests) {
    if (layers_.has_blob(digest)) continue;
    CO_TRYV(co_await ingest_blob(layers_, content_.read_blob(digest), digest, "the OCI layout"));
  }
  Images::IncomingImage incoming;
  incoming.manifest = image.manifest;
  incoming.config = image.config_json;
  incoming.for_builds = true;
  CO_TRYV(co_await images_.add_incoming(std::move(incoming)));
  co_return Result<>{};
}

Task<Result<std::string>> ClientOciLayout::import_image(std::string digest, ImagePlatform platform) const {
  CO_TRY(const auto entries, co_await read_index(digest));
  if (entries) {
    const IndexEntry* entry = choose_platform(*entries, platform);
    if (!entry) co_return fail(Code::kNotFound, "the OCI layout has no image for " + platform.text());
    digest = entry->digest;
  }
  CO_TRY(const CacheImage found, co_await read_image(digest));
  if (!images_.find(found.image.id)) CO_TRYV(co_await fetch_image(found.image));
  co_return found.image.id;
}

// Stores the text as a blob and returns its digest.
Task<Result<std::string>> ClientOciLayout::write_text(std::string text) {
  const std::string digest = layers_.sha256(text);
  const auto size = static_cast<int64_t>(text.size());
  // The source yields the whole text once, and then "" for the end.
  const Source source = [&text]() -> Task<Result<std::string>> { co_return std::exchange(text, ""); };
  CO_TRYV(co_await content_.write_blob(digest, size, source));
  co_return digest;
}

Task<Result<IndexEntry>> ClientOciLayout::write_image(std::string id) {
  CO_TRY(const Image* found, images_.find(id));
  // The record is copied, because it may be removed while this coroutine is suspended.
  const Image image = stored_content({found}, layers_);
  for (const auto& digest : image.layer_digests) {
    const std::string file = layers_.blob_path(digest);
    const auto fd = std::make_shared<Fd>(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!*fd) co_return fail(sys_error(errno, "open", file));
    std::error_code error;
    const auto size = std::filesystem::file_size(file, error);
    CO_TRYV(co_await content_.write_blob(digest, static_cast<int64_t>(size), file_source(loop_, fd)));
  }
  CO_TRYV(co_await write_text(image.config_json));
  CO_TRY(const std::string manifest, manifest_with_annotations(image.manifest, image.annotations));
  CO_TRY(const std::string digest, co_await write_text(manifest));
  co_return make_index_entry(manifest, digest, platform_of(image));
}

Task<Result<IndexEntry>> ClientOciLayout::write_index(std::vector<std::string> ids,
                                                      std::map<std::string, std::string> annotations) {
  std::vector<IndexEntry> entries;
  for (const auto& id : ids) {
    CO_TRY(IndexEntry entry, co_await write_image(id));
    entries.push_back(std::move(entry));
  }
  CO_TRY(const std::string index, manifest_with_annotations(make_index(entries), annotations));
  CO_TRY(const std::string digest, co_await write_text(index));
  co_return IndexEntry{kOciIndexMediaType, digest, static_cast<int64_t>(index.size()), {}};
}

}  // namespace panal
