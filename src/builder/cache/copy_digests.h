// Caches the digests of COPY sources that have a stable identity (an image ID or a context digest), so that
// later builds do not read those files again. It keeps the most recently added entries, in memory only.
#pragma once
#include <deque>
#include <map>
#include <string>

#include "io/rootfs_files.h"

namespace panal {

class CopyDigestCache {
 public:
  const CopyDigest* find(const std::string& key) const;
  void insert(std::string key, CopyDigest digest);

 private:
  std::map<std::string, CopyDigest> digests_;
  std::deque<std::string> order_;  // insertion order, for eviction
};

}  // namespace panal
