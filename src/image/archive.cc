#include "image/archive.h"

#include <algorithm>

#include "base/fd.h"
#include "base/json.h"
#include "base/path.h"
#include "image/index_entries.h"

namespace panal {

struct LayoutEntry {
  std::string media_type, digest;
  std::map<std::string, std::string> annotations;
};
template <class A>
void fields(A& a, LayoutEntry& entry) {
  a.opt("mediaType", entry.media_type);
  a("digest", entry.digest);
  a.opt("annotations", entry.annotations);
}
struct LayoutIndex {
  std::vector<LayoutEntry> manifests;
};
template <class A>
void fields(A& a, LayoutIndex& index) {
  a.opt("manifests", index.manifests);
}

struct SavedImage {
  std::string config;
  std::vector<std::string> tags, layers;
};
template <class A>
void fields(A& a, SavedImage& s) {
  a("Config", s.config);
  a("RepoTags", s.tags);
  a("Layers", s.layers);
}

namespace {

class ArchiveIndex {
 public:
  explicit ArchiveIndex(const std::vector<ArchiveFile>& files) {
    for (const auto& f : files) by_path_[f.path] = &f;
  }
  // Follows links inside the archive. Older versions of `docker save` link repeated layers.
  const ArchiveFile* find(std::string path) const {
    path = clean_path(path);
    for (int hops = 0; hops < 8; ++hops) {
      auto it = by_path_.find(path);
      if (it == by_path_.end()) return nullptr;
      // An entry without a file on disk is a link.
      if (!it->second->file.empty()) return it->second;
      path = it->second->link;
    }
    return nullptr;
  }
  bool has_blob(const std::string& digest) const {
    return is_sha256(digest) && find("blobs/sha256/" + digest.substr(7));
  }
  // Fails with kInvalid if the blob is missing or does not match its digest.
  Result<ArchiveFile> blob(const std::string& digest) const {
    const ArchiveFile* file = is_sha256(digest) ? find("blobs/sha256/" + digest.substr(7)) : nullptr;
    if (!file) return fail(Code::kInvalid, "invalid archive: " + digest + " is missing");
    if (file->digest != digest)
      return fail(Code::kInvalid,
                  "invalid archive: the content of " + digest + " has a different digest, " + file->digest);
    return *file;
  }

 private:
  static bool is_sha256(const std::string& digest) {
    return digest.size() == 71 && digest.starts_with("sha256:");
  }
  std::map<std::string, const ArchiveFile*> by_path_;
};

}  // namespace

static Result<ArchiveFile> require_file(const ArchiveFile* file, const std::string& name) {
  if (!file) return fail(Code::kInvalid, "invalid archive: " + name + " is missing");
  return *file;
}

static constexpr size_t kMaxDocumentBytes = 4 << 20;
static constexpr size_t kMaxVariants = 256;
static constexpr int kMaxNestedIndexes = 3;

// An index, or a variant that the archive contains, cannot be read. Loading the single platform of
// manifest.json instead would silently lose the others.
static constexpr ErrorReason kDamagedIndex{"damaged image index"};

static Result<std::string> read_document(const ArchiveIndex& archive, const std::string& digest) {
  TRY(const ArchiveFile file, archive.blob(digest));
  return read_file(file.file, kMaxDocumentBytes);
}

static Result<ArchiveImage> from_manifest(const ArchiveIndex& archive, const std::string& manifest) {
  TRY(const ManifestInfo info, parse_manifest(manifest));
  ArchiveImage image;
  image.manifest = manifest;
  TRY(image.config, archive.blob(info.config_digest));
  for (const auto& digest : info.layer_digests) {
    TRY(auto found, archive.blob(digest));
    image.layers.push_back(found);
  }
  return image;
}

// Returns whether the archive has the manifest with its config and all of its layers. Docker saves the whole
// index of an image, but only the content of the platforms that it has pulled.
static bool has_content(const ArchiveIndex& archive, const std::string& manifest_digest) {
  if (!archive.has_blob(manifest_digest)) return false;
  const auto manifest = read_document(archive, manifest_digest);
  if (!manifest) return true;  // Loading it reports the damage.
  const auto info = parse_manifest(*manifest);
  const auto has_blob = [&archive](const std::string& digest) { return archive.has_blob(digest); };
  return info && has_blob(info->config_digest) && std::ranges::all_of(info->layer_digests, has_blob);
}

static Result<ArchiveAttestation> read_attestation(const ArchiveIndex& archive,
                                                   const AttestationEntry& entry) {
  TRY(const std::string manifest, read_document(archive, entry.digest));
  TRY(const ArchiveImage content, from_manifest(archive, manifest));
  ArchiveAttestation out{{entry.digest, manifest, entry.subject, {}}, {content.config}};
  out.blobs.insert(out.blobs.end(), content.layers.begin(), content.layers.end());
  for (const ArchiveFile& blob : out.blobs) out.record.blobs.push_back(blob.digest);
  return out;
}

// Reads one platform's image of an index, with those of `attestations` that describe it and are present.
static Result<ArchiveImage> read_variant(const ArchiveIndex& archive, const std::string& digest,
                                         const std::vector<AttestationEntry>& attestations) {
  TRY(const std::string manifest, read_document(archive, digest));
  TRY(ArchiveImage image, from_manifest(archive, manifest));
  for (const AttestationEntry& attestation : attestations) {
    if (attestation.subject != digest || !has_content(archive, attestation.digest)) continue;
    TRY(image.attestations.emplace_back(), read_attestation(archive, attestation));
  }
  return image;
}

// Returns the selected variants of an index, or nothing if the archive has none of them.
static Result<std::vector<ArchiveImage>> from_multi_platform_index(
    const ArchiveIndex& archive, const std::string& index, std::vector<IndexEntry> entries,
    const std::vector<ImagePlatform>& platforms) {
  const std::vector<AttestationEntry> attestations = list_attestations(index);
  if (entries.size() > kMaxVariants || attestations.size() > kMaxVariants)
    return fail(Code::kTooLarge, "the image index has more than 256 entries");
  std::erase_if(entries, [&archive](const IndexEntry& entry) {
    return entry.platform.os != "linux" || !has_content(archive, entry.digest);
  });

  std::vector<ArchiveImage> out;
  for (const IndexEntry& entry : entries) {
    const auto selects_entry = [&](const ImagePlatform& p) { return choose_platform(entries, p) == &entry; };
    if (!platforms.empty() && std::ranges::none_of(platforms, selects_entry)) continue;
    auto image = read_variant(archive, entry.digest, attestations);
    if (!image)
      return fail(with_reason(
          kDamagedIndex, wrap("failed to load the " + entry.platform.text() + " variant", image.error())));
    image->index = index;
    out.push_back(std::move(*image));
  }
  return out;
}

// Returns the images of a manifest or an index. `depth` counts the indexes that enclose it.
static Result<std::vector<ArchiveImage>> from_document(const ArchiveIndex& archive, const std::string& digest,
                                                       const std::vector<ImagePlatform>& platforms,
                                                       int depth) {
  TRY(const std::string text, read_document(archive, digest));
  TRY(const auto entries, parse_index(text));
  // A document that is not an index is parsed as a manifest. So is one at the nesting limit.
  if (!entries || depth == kMaxNestedIndexes) {
    TRY(ArchiveImage image, from_manifest(archive, text));
    return std::vector{std::move(image)};
  }
  // An index with several entries is loaded as a multi-platform image. If that yields no variant, or the
  // index has one entry, the best entry is followed, which may be another index.
  if (entries->size() > 1) {
    TRY(auto variants, from_multi_platform_index(archive, text, *entries, platforms));
    if (!variants.empty()) return variants;
  }
  const IndexEntry* best = platforms.empty() ? choose_platform(*entries, best_host_platform()) : nullptr;
  for (const ImagePlatform& platform : platforms)
    if (!best) best = choose_platform(*entries, platform);
  // Unless the caller has selected platforms, the only image is loaded even if this host cannot run it.
  if (!best && platforms.empty() && entries->size() == 1) best = &entries->front();
  if (!best)
    return fail(Code::kNotFound, "no suitable image for platform " +
                                     (platforms.empty() ? host_platform() : platforms[0]).text() +
                                     " in the archive");
  return from_document(archive, best->digest, platforms, depth + 1);
}

// Returns the image reference in an entry's annotations, or "" if there is none. A value without ":" or "/"
// does not count, because it is only a tag, such as "latest".
static std::string image_name(const LayoutEntry& entry) {
  for (const char* key : {"io.containerd.image.name", "org.opencontainers.image.ref.name"})
    if (const auto it = entry.annotations.find(key);
        it != entry.annotations.end() && it->second.find_first_of(":/") != std::string::npos)
      return it->second;
  return "";
}

static Result<std::vector<ArchiveImage>> from_oci_layout(const ArchiveIndex& archive,
                                                         const ArchiveFile& index,
                                                         const std::vector<ImagePlatform>& platforms) {
  TRY(const std::string text, read_file(index.file, kMaxDocumentBytes));
  TRY(const auto parsed, decode_json<LayoutIndex>(text));
  // An image may be listed under several names.
  std::map<std::string, std::vector<std::string>> names;
  for (const LayoutEntry& entry : parsed.manifests) {
    std::vector<std::string>& known = names[entry.digest];
    if (std::string name = image_name(entry); !name.empty()) known.push_back(std::move(name));
  }
  std::vector<ArchiveImage> out;
  for (const LayoutEntry& entry : parsed.manifests) {
    const auto tags = names.extract(entry.digest);
    if (tags.empty()) continue;  // read under an earlier name
    // An index that is present but corrupt gets a reason of its own, so that the caller does not fall back to
    // manifest.json.
    if (entry.media_type == kOciIndexMediaType && archive.has_blob(entry.digest))
      if (const auto blob = archive.blob(entry.digest); !blob)
        return fail(with_reason(kDamagedIndex, blob.error()));
    TRY(auto images, from_document(archive, entry.digest, platforms, 0));
    for (ArchiveImage& image : images) {
      image.tags = tags.mapped();
      out.push_back(std::move(image));
    }
  }
  return out;
}

Result<std::vector<ArchiveImage>> images_in_archive(const std::vector<ArchiveFile>& files,
                                                    const std::vector<ImagePlatform>& platforms) {
  const ArchiveIndex archive(files);
  const ArchiveFile *list = archive.find("manifest.json"), *index = archive.find("index.json");
  if (!list && !index) return fail(Code::kInvalid, "invalid archive: does not contain a manifest.json");
  // An archive may have both files. manifest.json then supplies the images and their tags, and index.json
  // adds their manifests, unless it has a multi-platform image.
  if (!list) return from_oci_layout(archive, *index, platforms);
  // OCI manifests by config file, if the archive has both formats
  std::map<std::string, std::string> manifests;
  if (index) {
    auto oci_images = from_oci_layout(archive, *index, platforms);
    // After any other error, manifest.json may still describe a complete image.
    if (!oci_images && oci_images.error().is(kDamagedIndex)) return oci_images;
    if (oci_images)
      for (const auto& image : *oci_images) {
        if (!image.index.empty()) return oci_images;  // manifest.json lists only one platform
        manifests[image.config.file] = image.manifest;
      }
  }
  std::vector<ArchiveImage> out;
  TRY(const std::string text, read_file(list->file, kMaxDocumentBytes));
  TRY(const auto saved, decode_json<std::vector<SavedImage>>(text));
  for (const auto& s : saved) {
    ArchiveImage image;
    image.tags = s.tags;
    TRY(image.config, require_file(archive.find(s.config), s.config));
    for (const auto& layer : s.layers) {
      const ArchiveFile* found = archive.find(layer);
      image.layers.push_back(found ? *found : ArchiveFile{.path = layer});
    }
    if (auto it = manifests.find(image.config.file); it != manifests.end()) image.manifest = it->second;
    out.push_back(std::move(image));
  }
  return out;
}

}  // namespace panal
