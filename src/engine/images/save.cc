#include "engine/images/save.h"

#include <algorithm>

#include "base/fd.h"
#include "base/json.h"
#include "image/config.h"
#include "image/index.h"
#include "image/reference.h"

namespace panal {

namespace {

// Collects the documents of an archive and the blobs that they refer to.
class ImageArchive {
 public:
  ImageArchive(LayerStore& layers, std::string dir) : layers_(layers), dir_(std::move(dir)) {}

  // Lists one entry in both manifest.json and index.json. Several `images` are the platforms of one image,
  // and get an index of their own.
  Result<> add(const std::vector<const Image*>& images, const ImageArchiveEntry& entry) {
    const std::set<std::string>& tags = entry.tags;
    has_index_ |= images.size() > 1;
    for (const Image* image : images) {
      JsonArray layers, names;
      for (const auto& digest : image->layer_digests) layers.push_back(Json(add_blob(digest)));
      for (const auto& tag : tags) names.push_back(Json(tag));
      docker_manifests_.push_back(
          JsonObject{{"Config", add_blob(image->id)}, {"RepoTags", names}, {"Layers", layers}});
    }
    std::vector<IndexEntry> entries;
    for (const Image* image : images) {
      TRY(IndexEntry manifest, add_manifest(*image));
      entries.push_back(std::move(manifest));
    }
    JsonObject descriptor{
        {"mediaType", entries[0].media_type}, {"digest", entries[0].digest}, {"size", entries[0].size_bytes}};
    if (images.size() > 1) {
      TRY(const std::string text, manifest_with_annotations(make_index(entries), entry.index_annotations));
      const std::string digest = layers_.sha256(text);
      TRYV(add_document("blobs/sha256/" + digest.substr(7), text));
      descriptor = JsonObject{{"mediaType", kOciIndexMediaType}, {"digest", digest}, {"size", text.size()}};
    }
    if (tags.empty()) oci_manifests_.push_back(descriptor);
    for (const auto& tag : tags) {
      JsonObject tagged = descriptor;
      tagged["annotations"] =
          JsonObject{{"io.containerd.image.name", parse_tagged_reference(tag)->full()},
                     {"org.opencontainers.image.ref.name", tag.substr(tag.rfind(':') + 1)}};
      oci_manifests_.push_back(std::move(tagged));
    }
    return {};
  }

  // Writes the top-level documents and returns all files of the archive. Call it once, after the last add().
  Result<std::vector<ArchiveFile>> files() {
    // Docker's format cannot represent several platforms.
    if (!has_index_) TRYV(add_document("manifest.json", dump(docker_manifests_)));
    TRYV(add_document("index.json", dump(JsonObject{{"schemaVersion", 2},
                                                    {"mediaType", kOciIndexMediaType},
                                                    {"manifests", oci_manifests_}})));
    TRYV(add_document("oci-layout", R"({"imageLayoutVersion":"1.0.0"})"));
    return std::move(files_);
  }
  const std::set<std::string>& blobs() const { return blobs_; }

 private:
  // A manifest with annotations differs from the one in the content store, so it is written as a document.
  Result<IndexEntry> add_manifest(const Image& image) {
    TRY(const std::string text, manifest_with_annotations(image.manifest, image.annotations));
    const std::string digest = text == image.manifest ? image.manifest_digest : layers_.sha256(text);
    if (text == image.manifest)
      add_blob(digest);
    else
      TRYV(add_document("blobs/sha256/" + digest.substr(7), text));
    return make_index_entry(text, digest, platform_of(image));
  }
  // Adds a blob of the content store unless it is already included, and returns its path in the archive.
  std::string add_blob(const std::string& digest) {
    const std::string path = "blobs/sha256/" + digest.substr(7);
    if (blobs_.insert(digest).second) files_.push_back({path, "", layers_.blob_path(digest), digest, 0});
    return path;
  }
  Result<> add_document(const std::string& name, const std::string& text) {
    const std::string file = dir_ + "/" + name.substr(name.rfind('/') + 1);
    if (exists(file)) return {};
    files_.push_back({name, "", file, "", 0});
    return write_file(file, text);
  }

  LayerStore& layers_;
  std::string dir_;  // holds the generated documents
  JsonArray docker_manifests_, oci_manifests_;
  std::vector<ArchiveFile> files_;
  std::set<std::string> blobs_;
  bool has_index_ = false;
};

}  // namespace

Result<std::vector<ImageArchiveEntry>> archive_entries_for(const Images& images,
                                                           const std::vector<std::string>& names) {
  std::map<std::string, ImageArchiveEntry> entries_by_id;
  for (const auto& name : names) {
    TRY(const Image* image, images.find(name));
    ImageArchiveEntry& entry = entries_by_id[image->id];
    entry.ids = {image->id};
    if (auto ref = parse_tagged_reference(name);
        ref && std::ranges::find(image->tags, ref->familiar()) != image->tags.end())
      entry.tags.insert(ref->familiar());
  }
  std::vector<ImageArchiveEntry> all;
  all.reserve(entries_by_id.size());
  for (auto& [id, entry] : entries_by_id) all.push_back(std::move(entry));
  return all;
}

Task<Result<>> save_image_archive(Images& images, LayerStore& layers, std::vector<ImageArchiveEntry> entries,
                                  Sink sink) {
  const std::string dir = layers.new_ingest_dir();
  ImageArchive archive(layers, dir);
  const auto work = [&]() -> Task<Result<>> {
    for (const auto& entry : entries) {
      std::vector<const Image*> members;
      for (const auto& id : entry.ids) {
        CO_TRY(const Image* image, images.find(id));
        members.push_back(image);
      }
      CO_TRYV(archive.add(members, entry));
    }
    CO_TRY(auto files, archive.files());
    const Images::Pin pin(images, {archive.blobs().begin(), archive.blobs().end()});
    co_return co_await layers.write_archive(std::move(files), std::move(sink));
  };
  auto result = co_await work();
  co_await layers.remove_ingest_dir(dir);
  co_return result;
}

}  // namespace panal
