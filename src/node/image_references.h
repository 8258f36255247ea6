// The image references in service and task specs, and whether they refer to a given image. Pure.
#pragma once
#include <set>
#include <string>

#include "engine/images/peers.h"
#include "store/store.h"

namespace panal {

class ImageReferences {
 public:
  /// A name, a name with a digest, or an image ID. A digest overrides the tag next to it.
  void add(const std::string& reference);
  /// The task's own image and the images that it mounts.
  void add(const TaskSpec& spec);
  bool matches(const ImagePeers::ImageNames& image) const;

 private:
  std::set<std::string> seen_;
  std::set<std::string> digests_;
  std::set<std::string> tags_;
  std::set<std::string> id_prefixes_;
};

/// The references in every service's spec and previous spec, and in every task that has not ended.
ImageReferences references_in_use(const Store& store);

}  // namespace panal
