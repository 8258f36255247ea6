// Remembers the platforms of the digests that this node has recently resolved for clients. A client resolves
// a tag just before it writes a service, so the daemon need not ask the registry or other nodes again.
#pragma once
#include <map>

#include "image/index.h"

namespace panal {

class PlatformCache {
 public:
  void put(const std::string& digest, std::vector<ImagePlatform> platforms) {
    if (platforms_.size() >= kMaxDigests) platforms_.clear();
    platforms_[digest] = std::move(platforms);
  }
  // Returns an empty list if the digest is unknown.
  std::vector<ImagePlatform> find(const std::string& digest) const {
    const auto found = platforms_.find(digest);
    return found == platforms_.end() ? std::vector<ImagePlatform>{} : found->second;
  }

 private:
  static constexpr size_t kMaxDigests = 256;
  std::map<std::string, std::vector<ImagePlatform>> platforms_;
};

}  // namespace panal
