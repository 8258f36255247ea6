// The records of a node's single-platform and multi-platform images, in memory and in the database. The
// catalog resolves names to images, and guarantees that every variant of a multi-platform image has an image
// record. It never touches layers or blobs, and no method suspends.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "base/result.h"
#include "engine/images/named_image.h"
#include "io/database.h"
#include "model/image.h"

namespace panal {

class ImageCatalog {
 public:
  explicit ImageCatalog(Database& db) : db_(db) {}

  // Returns false if a record was unreadable.
  Result<bool> load();

  const std::map<std::string, Image>& all() const { return images_; }
  // Returns the image with exactly this ID, or null.
  const Image* get(const std::string& id) const;
  // Finds an image by ID, reference or unique ID prefix, in that order. The error is Docker's "No such image:
  // NAME". A multi-platform image has its default variant selected.
  Result<NamedImage> resolve(const std::string& name) const;
  // Like resolve(), but returns only the image that a container would run.
  Result<const Image*> find(const std::string& name) const;
  // Like resolve(), but also matches the digest of a reference regardless of the image's current name. A
  // service keeps its image when the tag moves to another one.
  Result<NamedImage> resolve_content(const std::string& name) const;
  Result<const Image*> find_content(const std::string& name) const;
  // Selects the variant that runs best on `platform`. Returns nullopt if the image has none.
  std::optional<NamedImage> select_platform(const NamedImage& named, const ImagePlatform& platform) const;
  // Returns the image once for each of its variants.
  std::vector<NamedImage> variants_of(const NamedImage& named) const;
  // Returns all images, except those that exist only as a variant of a multi-platform image.
  std::vector<NamedImage> list() const;
  // Returns the multi-platform images that have this image as a variant, with that variant selected.
  std::vector<NamedImage> containing(const std::string& image_id) const;
  const std::map<std::string, MultiPlatformImage>& multi_platform() const { return multi_platform_; }
  // Returns the image whose local or pushed manifest has this digest, or null.
  const Image* find_by_manifest_digest(const std::string& digest) const;
  // Replaces each bare repository name with all of its tags, as `docker save` does.
  std::vector<std::string> expand_repositories(const std::vector<std::string>& names) const;
  bool has_children(const std::string& id) const;
  // Returns whether any image refers to this chain ID or blob digest.
  bool references(const std::string& name) const;

  // Adds or replaces a record. After a failure, the previous record remains.
  Result<> put(Image image);
  // Removes these tags and repository digests from every other image, because a name refers to only one.
  Result<> remove_names_from_others(const std::string& owner_id, const std::vector<std::string>& names);
  // Changes a record in place, and stores it if `change` returns true. If the write fails, the change remains
  // in memory.
  Result<> update(const std::string& id, const std::function<bool(Image&)>& change);
  // Deletes a record and returns it. Multi-platform images lose it as a variant.
  Result<Image> erase(const std::string& id);
  // Adds or replaces a record. A record without variants is deleted instead.
  Result<> put(MultiPlatformImage image);

 private:
  NamedImage select(const MultiPlatformImage& multi, const ImageVariant& variant) const;
  std::optional<NamedImage> find_by_id(const std::string& id) const;
  std::optional<NamedImage> find_by_reference(const ImageRef& ref) const;
  Result<std::optional<NamedImage>> find_by_id_prefix(const std::string& name) const;
  Result<> store(const Image& image);

  Database& db_;
  std::map<std::string, Image> images_;                       // by ID
  std::map<std::string, MultiPlatformImage> multi_platform_;  // by ID
};

}  // namespace panal
