// What a name or an ID refers to: a single-platform image, or a multi-platform image with one of its variants
// selected. A variant is the image for one platform. A NamedImage points into the catalog, so it is valid
// only until the next suspension or change.
#pragma once
#include "image/multi_platform_record.h"

namespace panal {

struct NamedImage {
  const Image* image = nullptr;               // never null
  const MultiPlatformImage* multi = nullptr;  // null for a single-platform image
  const ImageVariant* variant = nullptr;      // the entry of `image` in `multi`

  const std::string& id() const { return multi ? multi->id : image->id; }
  const std::vector<std::string>& tags() const { return multi ? multi->tags : image->tags; }
  const std::vector<std::string>& repo_digests() const {
    return multi ? multi->repo_digests : image->repo_digests;
  }
  // The digest by which a swarm knows the image if no registry has it.
  const std::string& local_digest() const { return multi ? multi->id : image->manifest_digest; }
  WallTime tagged_at() const { return multi ? multi->tagged_at : image->tagged_at; }
  bool is_from_peer() const { return multi ? multi->from_peer : image->from_peer; }
  // Whether it is an untagged build step, which belongs to the build cache and is listed only on request.
  bool is_hidden() const { return !multi && image->is_hidden(); }
  ImagePlatform platform() const { return variant ? variant->platform : platform_of(*image); }
};

}  // namespace panal
