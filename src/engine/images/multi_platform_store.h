// Creates, extends and removes the multi-platform images of the image store. Each variant is stored as an
// image before the record that lists it, and is removed after it, so a crash leaves at most an untagged
// image.
//
// An image from a registry or an archive stays a single-platform image until a second variant of its index
// arrives under the same name.
//
// A push may compress layers that are stored uncompressed. The resulting manifest and index are the "pushed"
// forms, and the store recognizes an image by either form.
#pragma once
#include "engine/images/images.h"

namespace panal {

// Returns a copy of the selected image with the manifest and the blobs that belong to the name.
Image stored_content(const NamedImage& named, const LayerStore& layers);
// Returns Docker's error for an image that has no variant for `platform`.
std::unexpected<Error> missing_platform_error(const std::string& name, const NamedImage& named,
                                              const ImagePlatform& platform);

class MultiPlatformStore {
 public:
  MultiPlatformStore(Images& images, LayerStore& layers) : images_(images), layers_(layers) {}

  // An image index, with the names that it arrives under.
  struct Source {
    std::string index;
    std::vector<std::string> tags, repo_digests;  // short references
    bool from_peer = false;
    bool for_tasks = false;  // see Image::pulled_for_tasks
    // A user has requested this one variant; see MultiPlatformImage::last_pulled.
    bool selects_variant = false;
  };
  // Whether `source` lists the manifest, in its stored or its pushed form.
  bool lists(const Source& source, const std::string& manifest, const std::string& pushed_manifest) const;
  // Adds a stored image as a variant, and gives the names to the multi-platform image. Returns its ID.
  Result<std::string> add_variant(const Source& source, const std::string& image_id);
  // Like add_variant(), but gives the names to the image itself if the store has no other variant of the
  // index.
  Result<std::string> assign_names(const Source& source, const std::string& image_id);
  // The attestation's blobs must be in the content store.
  Result<> add_attestation(const std::string& id, ImageAttestation attestation);

  struct BuiltImage {
    std::string id;
    ImagePlatform platform;
  };
  // Creates an untagged image from the results of a build, and returns its ID.
  Result<std::string> create(const std::vector<BuiltImage>& images,
                             const std::map<std::string, std::string>& index_annotations);

  struct RemoveOptions {
    bool force = false;
    Images::Parents parents = Images::Parents::kRemove;
    Images::InUse in_use;
  };
  // Images::remove() for the multi-platform image `id`, which the client has called `name`.
  Task<Result<ImageRemoval>> remove(std::string id, std::string name, RemoveOptions options);
  // Removes variants from all names of an image. Removing the last one removes the image.
  Task<Result<ImageRemoval>> remove_platforms(std::string name, std::vector<ImagePlatform> platforms,
                                              RemoveOptions options);

 private:
  const MultiPlatformImage* find_record(const Source& source, const std::string& image_id) const;
  std::vector<NamedImage> images_named_by(const Source& source) const;
  bool has_other_variant(const Source& source, const std::string& image_id) const;
  Result<> store(MultiPlatformImage record, bool for_tasks);
  bool is_exclusive(const std::string& image_id, const std::string& owner_id) const;
  Task<Result<ImageRemoval>> shrink(MultiPlatformImage remaining, RemoveOptions options);

  Images& images_;
  LayerStore& layers_;
};

}  // namespace panal
