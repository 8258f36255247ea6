#include "engine/images/save.h"

#include <algorithm>

#include "base/fd.h"
#include "base/json.h"
#include "engine/images/multi_platform_store.h"
#include "image/config.h"
#include "image/index_entries.h"
#include "image/reference.h"

namespace panal {

namespace {

// Collects the documents of an archive and the blobs that they refer to.
class ImageArchive {
 public:
  ImageArchive(LayerStore& layers, std::string dir) : layers_(layers), dir_(std::move(dir)) {}

  // Lists one entry in both manifest.json and index.json.
  Result<> add(const ImageArchiveEntry& entry) {
    const std::set<std::string>& tags = entry.tags;
    has_docker_format_ &= entry.fallback.has_value();
    // index.json points to the entry's index if it has one, and otherwise to its only manifest.
    IndexEntry top;
    for (size_t i = 0; i < entry.images.size(); ++i) {
      const Image& image = entry.images[i];
      JsonArray layers, names;
      for (const auto& digest : image.layer_digests) layers.push_back(Json(add_blob(digest)));
      for (const auto& tag : tags) names.push_back(Json(tag));
      JsonObject saved{{"Config", add_blob(image.id)}, {"RepoTags", names}, {"Layers", layers}};
      if (entry.fallback == i) docker_manifests_.push_back(std::move(saved));
      TRY(const std::string manifest, manifest_with_annotations(image.manifest, image.annotations));
      TRY(top, add_manifest(manifest));
    }
    for (const ImageAttestation& attestation : entry.attestations) {
      for (const auto& digest : attestation.blobs) add_blob(digest);
      TRYV(add_manifest(attestation.manifest));
    }
    if (!entry.index.empty()) {
      TRY(top, add_manifest(entry.index));
    }

    const JsonObject descriptor{
        {"mediaType", top.media_type}, {"digest", top.digest}, {"size", top.size_bytes}};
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
    if (has_docker_format_) TRYV(add_document("manifest.json", dump(docker_manifests_)));
    TRYV(add_document("index.json", dump(JsonObject{{"schemaVersion", 2},
                                                    {"mediaType", kOciIndexMediaType},
                                                    {"manifests", oci_manifests_}})));
    TRYV(add_document("oci-layout", R"({"imageLayoutVersion":"1.0.0"})"));
    return std::move(files_);
  }
  const std::set<std::string>& blobs() const { return blobs_; }

 private:
  // Adds a manifest or an index. The content store lacks some of them, such as those with annotations.
  Result<IndexEntry> add_manifest(const std::string& text) {
    const std::string digest = layers_.sha256(text);
    if (layers_.has_blob(digest))
      add_blob(digest);
    else
      TRYV(add_document("blobs/sha256/" + digest.substr(7), text));
    return make_index_entry(text, digest, {});
  }
  // Adds a blob of the content store unless it is already included, and returns its path in the archive.
  std::string add_blob(const std::string& digest) {
    const std::string path = "blobs/sha256/" + digest.substr(7);
    if (blobs_.insert(digest).second) files_.push_back({path, "", layers_.blob_path(digest), digest, 0});
    return path;
  }
  // Adds generated text to the archive at the path `name`. The text is written to a file in `dir_` first.
  Result<> add_document(const std::string& name, const std::string& text) {
    const std::string file = dir_ + "/" + name.substr(name.rfind('/') + 1);
    // Several images may share a manifest, which the archive then contains only once.
    if (exists(file)) return {};
    files_.push_back({name, "", file, "", 0});
    return write_file(file, text);
  }

  LayerStore& layers_;
  std::string dir_;  // holds the generated documents
  JsonArray docker_manifests_, oci_manifests_;
  std::vector<ArchiveFile> files_;
  std::set<std::string> blobs_;
  bool has_docker_format_ = true;
};

}  // namespace

// Returns the best variant for each of `platforms`, in the order of the index. An empty list selects all.
static std::vector<NamedImage> select_variants(const ImageCatalog& catalog, const NamedImage& named,
                                               const std::vector<ImagePlatform>& platforms) {
  std::vector<NamedImage> variants = catalog.variants_of(named);
  if (platforms.empty()) return variants;
  std::erase_if(variants, [&](const NamedImage& variant) {
    return std::ranges::none_of(platforms, [&](const ImagePlatform& platform) {
      const auto selected = catalog.select_platform(named, platform);
      return selected && selected->variant == variant.variant;
    });
  });
  return variants;
}

// Returns the archive entry for these variants of `named`. `is_whole` means that the client requested no
// particular platforms. An archive of the whole image has the original index, even if this node lacks some of
// its platforms. An archive of some platforms has an index of those, and an archive of one has only its
// manifest.
static Result<ImageArchiveEntry> make_entry(const LayerStore& layers, const NamedImage& named,
                                            const std::vector<NamedImage>& variants, bool is_whole) {
  ImageArchiveEntry entry;
  for (const NamedImage& variant : variants) {
    // The fallback is the variant that an engine without multi-platform images loads.
    if (variant.variant == named.variant) entry.fallback = entry.images.size();
    entry.images.push_back(stored_content(variant, layers));
    for (const std::string& digest : entry.images.back().layer_digests)
      if (!layers.has_blob(digest))
        return fail(Code::kInternal,
                    "blob " + digest + " is missing from the content store: pull or build the image again");
  }
  if (!named.multi || (!is_whole && variants.size() == 1)) return entry;

  // `kept` maps the digests in the original index to the manifests that the archive has. A stored manifest
  // can have another digest than the index lists, and the index must then be rewritten.
  std::map<std::string, IndexEntry> kept;
  bool is_as_listed = true;
  for (size_t i = 0; i < variants.size(); ++i) {
    const Image& image = entry.images[i];
    kept[variants[i].variant->digest] = make_index_entry(image.manifest, image.manifest_digest, {});
    is_as_listed &= variants[i].variant->digest == image.manifest_digest;
  }
  for (const ImageAttestation& attestation : named.multi->attestations) {
    if (!kept.contains(attestation.subject)) continue;
    kept[attestation.digest] = make_index_entry(attestation.manifest, attestation.digest, {});
    entry.attestations.push_back(attestation);
  }
  entry.index = named.multi->index;
  if (is_whole && is_as_listed) return entry;
  TRY(entry.index, rewrite_index(entry.index, kept));
  return entry;
}

static std::unexpected<Error> no_export_target(const ImagePlatform& platform) {
  return fail(Code::kInternal, "no suitable export target found for platform " + platform.text());
}

Result<std::vector<ImageArchiveEntry>> archive_entries_for(const Images& images, const LayerStore& layers,
                                                           const std::vector<std::string>& names,
                                                           const std::vector<ImagePlatform>& platforms) {
  const ImageCatalog& catalog = images.catalog();
  std::map<std::string, ImageArchiveEntry> entries_by_id;
  std::vector<ImagePlatform> unmatched = platforms;
  for (const auto& name : names) {
    TRY(const NamedImage named, catalog.resolve(name));
    const std::vector<NamedImage> variants = select_variants(catalog, named, platforms);
    if (variants.empty()) return no_export_target(platforms[0]);
    std::erase_if(unmatched,
                  [&](const ImagePlatform& p) { return catalog.select_platform(named, p).has_value(); });
    if (!entries_by_id.contains(named.id())) {
      TRY(entries_by_id[named.id()], make_entry(layers, named, variants, /*is_whole=*/platforms.empty()));
    }
    // A name that is not a tag of the image, such as its ID, adds no tag to the archive.
    if (auto ref = parse_tagged_reference(name); ref && std::ranges::count(named.tags(), ref->familiar()) > 0)
      entries_by_id[named.id()].tags.insert(ref->familiar());
  }
  if (!unmatched.empty()) return no_export_target(unmatched[0]);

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
      for (const Image& image : entry.images) CO_TRYV(images.find(image.id));  // It may have been removed.
      CO_TRYV(archive.add(entry));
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
