// Collects the image references of service and task specs, and matches them against a local image. It does no
// I/O.
#pragma once
#include <set>
#include <string>

#include "engine/images/peers.h"
#include "store/store.h"

namespace panal {

class ImageReferences {
 public:
  // Adds a name, a name with a digest, or an image ID. A digest overrides the tag next to it.
  void add(const std::string& reference);
  // Adds the task's image and the images that it mounts.
  void add(const TaskSpec& spec);
  bool matches(const ImagePeers::ImageNames& image) const;

 private:
  std::set<std::string> seen_;
  std::set<std::string> digests_;
  std::set<std::string> tags_;
  std::set<std::string> id_prefixes_;
};

// Returns the references in the current and previous spec of every service, in the latest revisions of every
// stack, and in every task that is not in a terminal state. With `among`, the result is valid only for images
// whose digests are all in it.
ImageReferences references_in_use(const Store& store, const std::set<std::string>* among = nullptr);

}  // namespace panal
