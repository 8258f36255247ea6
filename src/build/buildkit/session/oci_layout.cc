#include "build/buildkit/session/oci_layout.h"

#include <fcntl.h>

#include <filesystem>

#include "base/fd.h"
#include "base/json.h"
#include "engine/images/ingest_blob.h"
#include "io/file_source.h"

namespace panal {

std::string descriptor_json(const IndexEntry& entry) {
  return dump(
      JsonObject{{"mediaType", entry.media_type}, {"digest", entry.digest}, {"size", entry.size_bytes}});
}

Task<Result<std::optional<std::vector<IndexEntry>>>> ClientLayout::read_index(std::string digest) const {
  CO_TRY(const std::string text, co_await content_.text(std::move(digest)));
  co_return parse_index(text);
}

Task<Result<CacheImage>> ClientLayout::read_image(std::string digest) const {
  CO_TRY(const std::string manifest, co_await content_.text(digest));
  CO_TRY(const ManifestParts parts, parse_manifest(manifest));
  CO_TRY(const std::string config, co_await content_.text(parts.config_digest));
  if (layers_.sha256(manifest) != digest || layers_.sha256(config) != parts.config_digest)
    co_return fail(Code::kInvalid, "the OCI layout is damaged: " + digest + " does not match its content");
  CO_TRY(Image image, image_from_config(config, parts.config_digest, layers_));
  image.layer_digests = parts.layer_digests;
  image.manifest = manifest;
  const auto bring = [*this, image] { return transfer(image); };
  co_return CacheImage{image, bring};
}

Task<Result<>> ClientLayout::transfer(Image image) const {
  std::vector<std::string> blobs = image.layer_digests;
  blobs.push_back(image.id);
  const Images::Pin pin(images_, blobs);
  for (const auto& digest : image.layer_digests) {
    if (layers_.has_blob(digest)) continue;
    CO_TRYV(co_await take_blob(layers_, content_.get(digest), digest, "the OCI layout"));
  }
  Images::Arrival arrival;
  arrival.manifest = image.manifest;
  arrival.config = image.config_json;
  arrival.for_builds = true;
  CO_TRYV(co_await images_.adopt(std::move(arrival)));
  co_return Result<>{};
}

Task<Result<std::string>> ClientLayout::import_image(std::string digest, ImagePlatform platform) const {
  CO_TRY(const auto entries, co_await read_index(digest));
  if (entries) {
    const IndexEntry* entry = choose_platform(*entries, platform);
    if (!entry) co_return fail(Code::kNotFound, "the OCI layout has no image for " + platform.text());
    digest = entry->digest;
  }
  CO_TRY(const CacheImage found, co_await read_image(digest));
  if (!images_.find(found.image.id)) CO_TRYV(co_await transfer(found.image));
  co_return found.image.id;
}

Task<Result<std::string>> ClientLayout::write_text(std::string text) {
  const std::string digest = layers_.sha256(text);
  const auto size = static_cast<int64_t>(text.size());
  const Source source = [&text]() -> Task<Result<std::string>> { co_return std::exchange(text, ""); };
  CO_TRYV(co_await content_.put(digest, size, source));
  co_return digest;
}

Task<Result<IndexEntry>> ClientLayout::write_image(std::string id) {
  CO_TRY(const Image* found, images_.find(id));
  const Image image = *found;
  for (const auto& digest : image.layer_digests) {
    const std::string file = layers_.blob_path(digest);
    const auto opened = std::make_shared<Fd>(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!*opened) co_return fail(sys_error(errno, "open", file));
    std::error_code error;
    const auto size = std::filesystem::file_size(file, error);
    CO_TRYV(co_await content_.put(digest, static_cast<int64_t>(size), file_source(loop_, opened)));
  }
  CO_TRYV(co_await write_text(image.config_json));
  CO_TRY(const std::string manifest, annotated_manifest(image.manifest, image.annotations));
  CO_TRY(const std::string digest, co_await write_text(manifest));
  co_return index_entry(manifest, digest, platform_of(image));
}

Task<Result<IndexEntry>> ClientLayout::write_index(std::vector<std::string> ids,
                                                   std::map<std::string, std::string> annotations) {
  std::vector<IndexEntry> entries;
  for (const auto& id : ids) {
    CO_TRY(IndexEntry entry, co_await write_image(id));
    entries.push_back(std::move(entry));
  }
  CO_TRY(const std::string index, annotated_manifest(make_index(entries), annotations));
  CO_TRY(const std::string digest, co_await write_text(index));
  co_return IndexEntry{kIndexType, digest, static_cast<int64_t>(index.size()), {}};
}

}  // namespace panal
