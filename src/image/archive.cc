#include "image/archive.h"

#include "base/fd.h"
#include "base/json.h"

namespace panal {

struct LayoutEntry {
  std::string digest;
  std::map<std::string, std::string> annotations;
};
template <class A>
void fields(A& a, LayoutEntry& entry) {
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
    while (path.starts_with("./")) path = path.substr(2);
    for (int hops = 0; hops < 8; ++hops) {
      auto it = by_path_.find(path);
      if (it == by_path_.end()) return nullptr;
      if (!it->second->file.empty()) return it->second;
      path = it->second->link;
    }
    return nullptr;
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

// Returns the image of a descriptor. It follows up to three nested indexes, which `depth` counts.
static Result<ArchiveImage> from_oci_manifest(const ArchiveIndex& archive, const LayoutEntry& descriptor,
                                              const std::optional<ImagePlatform>& platform, int depth) {
  TRY(const ArchiveFile file, archive.blob(descriptor.digest));
  TRY(const std::string text, read_file(file.file, 4 << 20));
  TRY(const auto entries, parse_index(text));
  if (entries && depth < 3) {
    const IndexEntry* best = choose_platform(*entries, platform.value_or(best_host_platform()));
    if (!best && !platform && entries->size() == 1) best = &entries->front();
    if (!best)
      return fail(Code::kNotFound, "no suitable image for platform " +
                                       platform.value_or(host_platform()).text() + " in the archive");
    return from_oci_manifest(archive, {best->digest, {}}, platform, depth + 1);
  }
  TRY(const ManifestInfo info, parse_manifest(text));
  ArchiveImage image;
  image.manifest = text;
  TRY(image.config, archive.blob(info.config_digest));
  for (const auto& digest : info.layer_digests) {
    TRY(auto found, archive.blob(digest));
    image.layers.push_back(found);
  }
  return image;
}

static Result<std::vector<ArchiveImage>> from_oci_layout(const ArchiveIndex& archive,
                                                         const ArchiveFile& index,
                                                         const std::optional<ImagePlatform>& platform) {
  TRY(const std::string text, read_file(index.file, 4 << 20));
  TRY(const auto parsed, decode_json<LayoutIndex>(text));
  std::vector<ArchiveImage> out;
  std::map<std::string, size_t> image_indexes;  // an image may be listed under several names
  for (const auto& descriptor : parsed.manifests) {
    const auto [it, is_new] = image_indexes.emplace(descriptor.digest, out.size());
    if (is_new) {
      TRY(auto image, from_oci_manifest(archive, descriptor, platform, 0));
      out.push_back(std::move(image));
    }
    auto& tags = out[it->second].tags;
    // A value without ":" or "/" is only a tag, such as "latest", and cannot name the image.
    for (const char* key : {"io.containerd.image.name", "org.opencontainers.image.ref.name"})
      if (auto it = descriptor.annotations.find(key);
          it != descriptor.annotations.end() && it->second.find_first_of(":/") != std::string::npos) {
        tags.push_back(it->second);
        break;
      }
  }
  return out;
}

Result<std::vector<ArchiveImage>> images_in_archive(const std::vector<ArchiveFile>& files,
                                                    const std::optional<ImagePlatform>& platform) {
  const ArchiveIndex archive(files);
  const ArchiveFile *list = archive.find("manifest.json"), *index = archive.find("index.json");
  if (!list && !index) return fail(Code::kInvalid, "invalid archive: does not contain a manifest.json");
  if (!list) return from_oci_layout(archive, *index, platform);
  // OCI manifests by config file, if the archive has both formats
  std::map<std::string, std::string> manifests;
  if (index)
    if (const auto oci_images = from_oci_layout(archive, *index, platform))
      for (const auto& image : *oci_images) manifests[image.config.file] = image.manifest;
  std::vector<ArchiveImage> out;
  TRY(const std::string text, read_file(list->file, 4 << 20));
  TRY(const auto saved, decode_json<std::vector<SavedImage>>(text));
  for (const auto& s : saved) {
    ArchiveImage image;
    image.tags = s.tags;
    TRY(image.config, require_file(archive.find(s.config), s.config));
    for (const auto& layer : s.layers) {
      TRY(auto found, require_file(archive.find(layer), layer));
      image.layers.push_back(found);
    }
    if (auto it = manifests.find(image.config.file); it != manifests.end()) image.manifest = it->second;
    out.push_back(std::move(image));
  }
  return out;
}

}  // namespace panal
