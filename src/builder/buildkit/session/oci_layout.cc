#include "builder/buildkit/session/oci_layout.h"

#include <fcntl.h>

#include <filesystem>

#include "base/fd.h"
#include "base/json.h"
#include "buildkit.pb.h"
#include "engine/images/ingest_blob.h"
#include "engine/images/multi_platform_store.h"
#include "io/file_source.h"

namespace panal {

// ---- Blobs

static constexpr size_t kMaxTextBytes = 8 << 20;  // for a manifest or an image config
static constexpr size_t kChunkBytes = 1 << 20;    // gRPC servers accept messages of up to 4 MB

Result<std::unique_ptr<RpcStream>> ClientContentStore::open_stream(const char* method) const {
  return session_->open(std::string("/containerd.services.content.v1.Content/") + method,
                        {{"buildkit-attachable-store-id", id_}});
}

Task<Result<>> ClientContentStore::write_blob(std::string digest, int64_t size_bytes, Source data) {
  CO_TRY(const auto stream, open_stream("Write"));
  buildkit::BlobWrite request;
  request.set_name("panal-" + digest);
  request.set_total(size_bytes);
  request.set_expected(digest);
  const auto send = [&]() -> Task<Result<buildkit::BlobWritten>> {
    CO_TRYV(co_await stream->write(request.SerializeAsString()));
    CO_TRY(const auto response, co_await stream->read());
    buildkit::BlobWritten written;
    if (!response || !written.ParseFromString(*response))
      co_return fail(Code::kInvalid, "the client did not accept blob " + digest);
    co_return written;
  };
  // The first request has no data. It only opens the write, or finds that the blob exists.
  const auto started = co_await send();  // an interrupted write restarts at offset 0
  // kConflict means that the store already has the blob.
  if (!started && started.error().code == Code::kConflict) co_return Result<>{};
  CO_TRYV(started);
  request.set_action(buildkit::BlobWrite::WRITE);
  int64_t offset = 0;
  for (;;) {
    CO_TRY(const std::string chunk, co_await data());
    if (chunk.empty()) break;
    for (size_t pos = 0; pos < chunk.size(); pos += kChunkBytes) {
      request.set_offset(offset);
      request.set_data(chunk.substr(pos, kChunkBytes));
      CO_TRYV(co_await send());
      offset += static_cast<int64_t>(request.data().size());
    }
  }
  request.set_action(buildkit::BlobWrite::COMMIT);
  request.set_offset(offset);
  request.clear_data();
  const auto committed = co_await send();
  if (!committed && committed.error().code != Code::kConflict) co_return std::unexpected(committed.error());
  stream->finish();
  co_return Result<>{};
}

Source ClientContentStore::read_blob(std::string digest) const {
  // The stream is opened on the first read, and all copies of the source share it.
  const auto stream = std::make_shared<std::unique_ptr<RpcStream>>();
  return [*this, stream, digest]() -> Task<Result<std::string>> {
    if (!*stream) {
      CO_TRY(*stream, open_stream("Read"));
      buildkit::BlobRead request;
      request.set_digest(digest);
      CO_TRYV(co_await (*stream)->write(request.SerializeAsString()));
      (*stream)->finish();
    }
    co_return co_await read_data_chunk<buildkit::BlobChunk>(**stream, "blob");
  };
}

Task<Result<std::string>> ClientContentStore::read_text(std::string digest) const {
  std::string out;
  const Source source = read_blob(digest);
  for (;;) {
    CO_TRY(const std::string chunk, co_await source());
    if (chunk.empty()) co_return out;
    out += chunk;
    if (out.size() > kMaxTextBytes)
      co_return fail(Code::kInvalid, "blob " + digest + " is too large to be a manifest or an image config");
  }
}

// ---- Images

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
