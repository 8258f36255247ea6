#include "builder/cache/copy_digests.h"

namespace panal {

const CopyDigest* CopyDigestCache::find(const std::string& key) const {
  const auto it = digests_.find(key);
  return it == digests_.end() ? nullptr : &it->second;
}

void CopyDigestCache::insert(std::string key, CopyDigest digest) {
  static constexpr size_t kMaxEntries = 1024;
  if (!digests_.insert_or_assign(key, std::move(digest)).second) return;
  order_.push_back(std::move(key));
  if (order_.size() <= kMaxEntries) return;
  digests_.erase(order_.front());
  order_.pop_front();
}

}  // namespace panal
