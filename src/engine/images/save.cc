// docker save: an archive that Docker and every OCI tool reads.
#include <algorithm>

#include "base/fd.h"
#include "base/json.h"
#include "engine/images/images.h"
#include "image/config.h"
#include "image/index.h"
#include "image/reference.h"

namespace panal {

namespace {

/// The documents of an archive, and the blobs that they name.
class Archive {
 public:
  Archive(Layers& layers, std::string dir) : layers_(layers), dir_(std::move(dir)) {}

  Result<> add(const std::vector<const Image*>& images, const Images::Saved& saved) {
    const std::set<std::string>& tags = saved.tags;
    has_index_ |= images.size() > 1;
    for (const Image* image : images) {
      JsonArray layers, names;
      for (const auto& digest : image->layer_digests) layers.push_back(Json(blob(digest)));
      for (const auto& tag : tags) names.push_back(Json(tag));
      list_.push_back(JsonObject{{"Config", blob(image->id)}, {"RepoTags", names}, {"Layers", layers}});
    }
    std::vector<IndexEntry> entries;
    for (const Image* image : images) {
      TRY(const IndexEntry entry, manifest_of(*image));
      entries.push_back(entry);
    }
    JsonObject descriptor{
        {"mediaType", entries[0].media_type}, {"digest", entries[0].digest}, {"size", entries[0].size_bytes}};
    if (images.size() > 1) {
      TRY(const std::string text, annotated_manifest(make_index(entries), saved.index_annotations));
      const std::string digest = layers_.sha256(text);
      TRYV(document("blobs/sha256/" + digest.substr(7), text));
      descriptor = JsonObject{{"mediaType", kIndexType}, {"digest", digest}, {"size", text.size()}};
    }
    if (tags.empty()) index_.push_back(descriptor);
    for (const auto& tag : tags) {
      JsonObject named = descriptor;
      named["annotations"] =
          JsonObject{{"io.containerd.image.name", parse_tagged(tag)->full()},
                     {"org.opencontainers.image.ref.name", tag.substr(tag.rfind(':') + 1)}};
      index_.push_back(std::move(named));
    }
    return {};
  }

  Result<std::vector<ArchiveFile>> files() {
    if (!has_index_) TRYV(document("manifest.json", dump(list_)));  // it knows no platforms
    TRYV(document("index.json",
                  dump(JsonObject{{"schemaVersion", 2}, {"mediaType", kIndexType}, {"manifests", index_}})));
    TRYV(document("oci-layout", R"({"imageLayoutVersion":"1.0.0"})"));
    return std::move(files_);
  }
  const std::set<std::string>& blobs() const { return blobs_; }

 private:
  // One with annotations is written here: it is another than the one in the content store.
  Result<IndexEntry> manifest_of(const Image& image) {
    TRY(const std::string text, annotated_manifest(image.manifest, image.annotations));
    const std::string digest = text == image.manifest ? image.manifest_digest : layers_.sha256(text);
    if (text == image.manifest)
      blob(digest);
    else
      TRYV(document("blobs/sha256/" + digest.substr(7), text));
    return index_entry(text, digest, platform_of(image));
  }
  std::string blob(const std::string& digest) {
    const std::string path = "blobs/sha256/" + digest.substr(7);
    if (blobs_.insert(digest).second) files_.push_back({path, "", layers_.blob_path(digest), digest, 0});
    return path;
  }
  Result<> document(const std::string& name, const std::string& text) {
    const std::string file = dir_ + "/" + name.substr(name.rfind('/') + 1);
    if (exists(file)) return {};
    files_.push_back({name, "", file, "", 0});
    return write_file(file, text);
  }

  Layers& layers_;
  std::string dir_;  // for documents
  JsonArray list_, index_;
  std::vector<ArchiveFile> files_;
  std::set<std::string> blobs_;
  bool has_index_ = false;
};

}  // namespace

Task<Result<>> Images::save(std::vector<std::string> names, Sink sink) {
  std::map<std::string, Saved> chosen;
  for (const auto& name : names) {
    CO_TRY(const Image* image, find(name));
    Saved& saved = chosen[image->id];
    saved.ids = {image->id};
    if (auto ref = parse_tagged(name);
        ref && std::ranges::find(image->tags, ref->familiar()) != image->tags.end())
      saved.tags.insert(ref->familiar());
  }
  std::vector<Saved> all;
  for (auto& [id, saved] : chosen) all.push_back(std::move(saved));
  co_return co_await pack(std::move(all), std::move(sink));
}

Task<Result<>> Images::pack(std::vector<Saved> what, Sink sink) {
  const std::string dir = layers_.new_ingest_dir();
  Archive archive(layers_, dir);
  const auto work = [&]() -> Task<Result<>> {
    for (const auto& saved : what) {
      std::vector<const Image*> images;
      for (const auto& id : saved.ids) {
        CO_TRY(const Image* image, find(id));
        images.push_back(image);
      }
      CO_TRYV(archive.add(images, saved));
    }
    CO_TRY(auto files, archive.files());
    const Pin pin(*this, {archive.blobs().begin(), archive.blobs().end()});
    co_return co_await layers_.pack(std::move(files), std::move(sink));
  };
  auto done = co_await work();
  co_await layers_.drop_ingest(dir);
  co_return done;
}

}  // namespace panal
